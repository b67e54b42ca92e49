/** A process creates new metrics each time that its master starts, as after an invitation. */
import { Gauge } from "prom-client";
import { expect, it } from "vitest";

import { createMetrics } from "../../../../src/master/api/metrics.js";
import { collectGarbage } from "../../../support/garbage.js";

/** Returns a weak reference to an object that only a gauge of new metrics refers to. */
function abandonMaster(): WeakRef<object> {
  const master = { indicesCount: 3 };
  new Gauge({
    name: "indices",
    help: "Indices",
    registers: [createMetrics().registry],
    collect() {
      this.set(master.indicesCount);
    },
  });
  return new WeakRef(master);
}

it("the metrics of a stopped master do not keep it in memory", async () => {
  const masters = [abandonMaster(), abandonMaster()];
  await collectGarbage();
  expect(masters.map((master) => master.deref())).toEqual([undefined, undefined]);
});

it("each registry has the metrics of the process, and its own counters", async () => {
  const registries = [createMetrics(() => 0).registry, createMetrics(() => 1).registry];
  for (const [droppedCount, registry] of registries.entries()) {
    const text = await registry.metrics();
    expect(text).toMatch(/^process_open_fds [1-9]/m);
    expect(text).toMatch(/^process_cpu_seconds_total \d/m);
    expect(text).toMatch(/^nodejs_eventloop_lag_seconds \d/m);
    expect(text).toContain(`\nquidditch_master_log_lines_dropped_total ${droppedCount}\n`);
  }
});
