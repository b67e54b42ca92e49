/** Metrics for tests that ignore them. Shared, because each instance starts real timers. */
import { type ClusterMetrics, createMetrics } from "../../../src/api/metrics.js";

export const unreadMetrics: ClusterMetrics = createMetrics();
