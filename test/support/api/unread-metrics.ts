/** Metrics that no test reads. Simulated clusters share them, because each set has real timers. */
import { type ClusterMetrics, createMetrics } from "../../../src/api/metrics.js";

export const unreadMetrics: ClusterMetrics = createMetrics();
