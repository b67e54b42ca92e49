import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import {
  shardCodec,
  type ShardCopy,
  type ShardRecord,
} from "../../../../src/common/model/model.js";
import { parseSettledShard } from "../../../../src/master/state/encoding/items.js";

function readAgain(shard: ShardRecord): ShardRecord | undefined {
  return parseSettledShard(shardCodec.text(shard));
}

function started(slot: number, role: ShardCopy["role"], name: string): ShardCopy {
  return { slot, role, state: "STARTED", nodeId: `n-${name}`, allocationId: name };
}

function shardOf(copies: readonly ShardCopy[], others: Partial<ShardRecord> = {}): ShardRecord {
  const inSync = copies.flatMap((copy) => ("allocationId" in copy ? [copy.allocationId] : []));
  return {
    number: 7,
    version: 12,
    primaryTerm: 3,
    inSync: inSync.sort(),
    everStarted: true,
    copies,
    superseded: [],
    lastMoveSeq: 5,
    ...others,
  };
}

describe("the fast-path decoder for stored shard records", () => {
  it("reads shards whose copies are all started and in-sync", () => {
    const one = shardOf([started(0, "primary", "a")]);
    const three = shardOf([
      started(1, "replica", "z"),
      started(2, "primary", "b"),
      started(4, "replica", "ü"),
    ]);
    const revived = { ...one, version: 1_798_295_925_794_421 };
    expect(readAgain(one)).toEqual(one);
    expect(readAgain(revived)).toEqual(revived);
    expect(readAgain(three)).toEqual(three);
  });

  it("leaves shards that are not in a steady state to the general decoder", () => {
    const [a, b] = [started(0, "primary", "a"), started(1, "replica", "b")];
    const others: readonly ShardRecord[] = [
      shardOf([a, b], { inSync: ["a"] }),
      shardOf([a, b], { inSync: ["a", "b", "c"] }),
      shardOf([a, b], { everStarted: false }),
      shardOf([a, b], { superseded: [{ nodeId: "n", allocationId: "old" }] }),
      shardOf([a, { ...b, state: "RELOCATING", targetSlot: 2 }]),
      shardOf([]),
    ];
    for (const shard of others) expect(readAgain(shard)).toBeUndefined();
  });

  it("agrees with the general decoder on shards with random IDs", async () => {
    const name = fc.oneof(fc.string({ unit: "binary", maxLength: 6 }), fc.constantFrom("a", "b"));
    const copies = fc.array(fc.tuple(fc.nat(3), fc.constantFrom("primary", "replica"), name), {
      maxLength: 3,
    });
    await fc.assert(
      fc.property(copies, fc.nat(), (of, version) => {
        const shard = shardOf(
          of.map(([slot, role, id]) => started(slot, role, id)),
          { version },
        );
        const read = readAgain(shard);
        if (read !== undefined) expect(read).toEqual(shardCodec.parse(shardCodec.text(shard)));
      }),
      { seed: 1, numRuns: 500 },
    );
  });
});
