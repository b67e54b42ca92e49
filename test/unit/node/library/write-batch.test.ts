import { expect, it } from "vitest";

import type { ShardLog } from "../../../../src/node/library/replication/shard-log.js";
import { WriteBatch } from "../../../../src/node/library/replication/write-batch.js";
import { outcomeOf } from "../../../../src/node/library/routing/shard-writer.js";

it("an update that changes nothing still counts towards the size limit of a batch", async () => {
  const stored = { id: "a", sequence: 0, term: 1, version: 1, body: Buffer.alloc(400_000) };
  const log = { progress: { end: {} }, use: () => Promise.resolve([stored]) };
  const batch = new WriteBatch({
    log: log as unknown as ShardLog,
    prepare: () => ({ kind: "unchanged" }),
    ...{ runId: "run", term: 1, timeMs: 0, bytesTarget: 1_000_000 },
  });
  const update = { action: "update", id: "a", source: Buffer.from("{}") };
  const operations = Array.from({ length: 1000 }, () => update);
  const request = { request_id: "r", is_retry: false, after_position: 0, operations };
  await batch.load(request.operations.map(({ id }) => id));
  expect(await batch.add(request as never)).toHaveLength(3);
});

it("consecutive outcomes share an object only if they have the same error", () => {
  const wire = {
    result: "invalid",
    sequence: 0,
    term: 0,
    version: 0,
    error_type: "a",
    reason: "b",
  };
  const first = outcomeOf(wire);
  expect(outcomeOf(wire, first)).toBe(first);
  expect(outcomeOf({ ...wire, reason: "c" }, first)).toEqual({ ...first, reason: "c" });
  expect(outcomeOf({ ...wire, error_type: "c" }, first)).toEqual({ ...first, type: "c" });
});
