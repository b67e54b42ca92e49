/** The Prometheus gauge about lifecycle policies. Only the leader has its values. */
import { Gauge, type Registry } from "prom-client";

import type { LifecycleHealth } from "../leader/controller.js";

export function exposeLifecycle(
  registry: Registry,
  health: () => LifecycleHealth | undefined,
): void {
  new Gauge({
    name: "quidditch_master_lifecycle_indices",
    help: "Indices with a lifecycle policy, by status; 0 on followers",
    labelNames: ["status"],
    registers: [registry],
    collect() {
      const { managedCount = 0, blocked = [], lateDeletions = [], paused = [] } = health() ?? {};
      const othersCount = managedCount - blocked.length - lateDeletions.length - paused.length;
      this.set({ status: "ok" }, othersCount);
      this.set({ status: "blocked" }, blocked.length);
      this.set({ status: "late_deletion" }, lateDeletions.length);
      this.set({ status: "paused" }, paused.length);
    },
  });
}
