/** The Prometheus gauge about lifecycle policies. Only the leader has its values. */
import { Gauge } from "prom-client";

import type { ServerDeps } from "./deps.js";

export function exposeLifecycle(deps: Pick<ServerDeps, "metrics" | "leaderQueries">): void {
  new Gauge({
    name: "quidditch_master_lifecycle_indices",
    help: "Indices with a lifecycle policy, by status; 0 on followers",
    labelNames: ["status"],
    registers: [deps.metrics.registry],
    collect() {
      const health = deps.leaderQueries.lifecycle()?.health();
      const { managedCount = 0, blocked = [], lateDeletions = [], paused = [] } = health ?? {};
      const othersCount = managedCount - blocked.length - lateDeletions.length - paused.length;
      this.set({ status: "ok" }, othersCount);
      this.set({ status: "blocked" }, blocked.length);
      this.set({ status: "late_deletion" }, lateDeletions.length);
      this.set({ status: "paused" }, paused.length);
    },
  });
}
