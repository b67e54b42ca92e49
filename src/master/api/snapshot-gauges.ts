/** Prometheus gauges about snapshots of documents. Followers fetch the values from the leader. */
import { Gauge } from "prom-client";

import type { ServerDeps } from "./deps.js";

const ages = [
  {
    name: "quidditch_master_snapshot_restorable_age_seconds",
    help: "Age of the newest state that can be restored from a repository; absent if there is none",
    field: "restorable_at_ms",
  },
  {
    name: "quidditch_master_snapshot_test_age_seconds",
    help: "Time since the last successful restore test of a policy; absent before the first one",
    field: "tested_at_ms",
  },
] as const;

export function exposeSnapshots({
  metrics,
  findings,
}: Required<Pick<ServerDeps, "metrics" | "findings">>): void {
  for (const { name, help, field } of ages) {
    new Gauge({
      name,
      help,
      labelNames: ["repository", "policy"],
      registers: [metrics.registry],
      async collect() {
        const { restorePoints = [], nowMs } = await findings(false);
        this.reset();
        for (const { repository, policy, [field]: atMs } of restorePoints) {
          if (atMs > 0) this.set({ repository, policy }, Math.max(0, nowMs - atMs) / 1000);
        }
      },
    });
  }
}
