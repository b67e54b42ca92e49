/** Metrics that no test reads. Simulations share them, because each set starts real timers. */
import { type ClusterMetrics, createMetrics } from "../../../src/api/metrics.js";

export const unreadMetrics: ClusterMetrics = createMetrics();
