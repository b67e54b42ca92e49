/** Metrics that no test reads. They are shared, because `createMetrics` starts real timers. */
import { type ClusterMetrics, createMetrics } from "../../../src/api/metrics.js";

export const unreadMetrics: ClusterMetrics = createMetrics();
