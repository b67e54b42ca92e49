/** Metrics for tests that ignore them. Shared, because registering metrics is slow. */
import { type ClusterMetrics, createMetrics } from "../../../src/master/api/metrics.js";

export const unreadMetrics: ClusterMetrics = createMetrics();
