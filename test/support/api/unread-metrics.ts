/** Metrics that no test reads. All simulated clusters share them, because each set keeps real timers. */
import { type ClusterMetrics, createMetrics } from "../../../src/api/metrics.js";

export const unreadMetrics: ClusterMetrics = createMetrics();
