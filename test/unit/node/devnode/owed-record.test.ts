/** A change of a copy's record that is only in memory becomes durable with the next document. */
import { expect, it } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import { ShardRegistry } from "../../../../src/node/devnode/shard-registry.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { MemoryFiles } from "../../../support/devnode/memory-files.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const dataDir = "/data";
const record = {
  indexName: "books",
  indexUuid: "books",
  shard: 0,
  allocationId: "a1",
  primaryTerm: 1,
  role: "replica",
  state: "STARTED",
  shardVersion: 0,
  everStarted: false,
  createdAtMs: 1,
  source: null,
} as const;

it("a pending change of shard metadata becomes durable with the next document write", async () => {
  const lost: number[] = [];
  // Each microtask continues the creation by one step at most.
  for (let steps = 0; steps < 100; steps += 1) {
    const clock = VirtualClock.repeatable();
    const disk = new MemoryFiles({ clock, random: createRandom(1), syncMs: () => 0 });
    const files = disk.mount();
    const registry = await ShardRegistry.open(files, dataDir, silentLogger);
    const copy = await registry.create(record, "empty");
    copy.createFolder().catch(() => undefined);
    for (let step = 0; step < steps; step += 1) await Promise.resolve();
    copy.changeWithNextDocument({ everStarted: true });
    await copy.put({ id: "a", body: Buffer.from("a"), term: 1, sequence: 1 });
    disk.crash("power");
    const found = await ShardRegistry.open(disk.mount(), dataDir, silentLogger);
    if (found.find("books", 0)?.record.everStarted !== true) lost.push(steps);
  }
  expect(lost).toEqual([]);
});
