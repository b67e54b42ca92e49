/** Answers read from their bytes equal the output of the generated decoder. */
import { describe, expect, it } from "vitest";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import { nodeResponseOf } from "../../../support/data-nodes/node-response.js";
import { NodeResponseReader } from "../../../../src/master/leader/requests/node-response-reader.js";
import type { DataNodeStats } from "../../../../src/common/generated/quidditch/data/DataNodeStats.js";
import type { ShardStats } from "../../../../src/common/generated/quidditch/data/ShardStats.js";
import { wire } from "../../../../src/common/net/protocol/load.js";

const { responseSerialize, responseDeserialize } = wire.DataService.service.GetNodeStats;

const integers = [0, 1, 127, 128, 300, 2 ** 21, 2 ** 28 - 1, 2 ** 28, 2 ** 31 - 1, 2 ** 45 + 3];
const longs = [...integers, 2 ** 53 - 1, -1, -300, -(2 ** 40) - 7];
const texts = ["", "a", "logs-2026.12.20", "größer", "日本語", "x".repeat(200)];
const states = [0, 1, 2, 3, 4, 9] as const;

function pick<T>(random: Random, list: readonly T[]): T {
  const found = list[random.below(list.length)];
  if (found === undefined) throw new Error("there is something to choose from");
  return found;
}

/** An object with some of these fields. */
function some<T extends object>(random: Random, fields: T): Partial<T> {
  return Object.fromEntries(Object.entries(fields).filter(() => random.below(4) > 0)) as Partial<T>;
}

function drawShard(random: Random): ShardStats {
  return some(random, {
    index_name: pick(random, texts),
    shard_id: pick(random, integers.slice(0, 9)),
    is_primary: random.below(2) === 0,
    docs_count: pick(random, longs),
    docs_deleted: pick(random, longs),
    size_bytes: pick(random, longs),
    search_queries_total: pick(random, longs),
    index_uuid: pick(random, texts),
    allocation_id: pick(random, texts),
    primary_term: pick(random, longs),
    state: pick(random, states) as never,
    shard_version: pick(random, longs),
    failure: pick(random, texts),
    write_block: random.below(2) === 0,
    disk_format: pick(random, [1, 2]),
    converted_docs_count: pick(random, longs),
    conversion_problem: pick(random, ["", "no space"]),
  });
}

function drawStats(random: Random, shards: ShardStats[]): DataNodeStats {
  const fields = {
    node_id: pick(random, texts),
    total_shards: shards.length,
    total_docs: pick(random, longs),
    total_size_bytes: pick(random, longs),
    cpu_usage_percent: random.below(100) / 7,
    memory_usage_percent: random.below(100) / 7,
    disk_usage_percent: random.below(100) / 7,
    uptime_seconds: pick(random, longs),
    cluster_uuid: pick(random, texts),
    epoch: pick(random, longs),
    disk_total_bytes: pick(random, longs),
    disk_used_bytes: pick(random, longs),
    search_queries_per_sec: random.below(100) / 7,
    indexing_rate_per_sec: random.below(100) / 7,
    process_uuid: pick(random, texts),
    coordination_call_age_ms: pick(random, longs),
    load: {
      copies: Array.from({ length: random.below(3) }, () =>
        some(random, {
          index_name: pick(random, texts),
          shard_id: pick(random, integers.slice(0, 9)),
          allocation_id: pick(random, texts),
          search_ms_per_sec: random.below(100) / 7,
          write_ms_per_sec: random.below(100) / 7,
        }),
      ),
    },
    connection_problems: Array.from({ length: random.below(3) }, () =>
      some(random, {
        address: pick(random, texts),
        reason: pick(random, texts),
        remedy: pick(random, texts),
        lasts_ms: pick(random, longs),
        is_master: random.below(2) === 0,
      }),
    ),
  };
  return { ...some(random, fields), shards };
}

describe("the custom decoder for GetNodeStats responses", () => {
  it("matches the generated protobuf decoder on random sequences of responses", () => {
    const random = createRandom(1);
    for (let history = 0; history < 40; history += 1) {
      const reader = new NodeResponseReader();
      let shards: ShardStats[] = [];
      for (let step = 0; step < 20; step += 1) {
        shards = shards.filter(() => random.below(8) > 0);
        shards = shards.map((shard) => (random.below(8) === 0 ? drawShard(random) : shard));
        if (random.below(2) === 0)
          shards.splice(random.below(shards.length + 1), 0, drawShard(random));
        const bytes = responseSerialize(drawStats(random, shards));
        expect(reader.read(bytes)).toEqual(nodeResponseOf(responseDeserialize(bytes)));
      }
    }
  });

  it("keeps only valid per-shard load values, and at most 1000 of them", () => {
    const read = (figures: readonly number[]): number[] | undefined => {
      const copies = figures.map((figure) => ({ write_ms_per_sec: figure }));
      const { workloads } = new NodeResponseReader().read(responseSerialize({ load: { copies } }));
      return workloads?.map(({ writeMsPerSec }) => writeMsPerSec);
    };
    expect(read([NaN, -1, 7, Infinity, 1e300])).toEqual([7]);
    expect(read([])).toEqual([]);
    expect(read(new Array<number>(5_000).fill(1))).toHaveLength(1_000);
    expect(new NodeResponseReader().read(responseSerialize({})).workloads).toBeUndefined();
  });

  it("reuses the objects of shards that are unchanged since the previous response", () => {
    const reader = new NodeResponseReader();
    const shards = Array.from({ length: 20 }, (_, at) => ({
      index_name: `logs-${String(at)}`,
      allocation_id: `a${String(at)}`,
      size_bytes: at,
    }));
    const read = (list: ShardStats[]): readonly unknown[] =>
      reader.read(responseSerialize({ shards: list })).shards;
    const first = read(shards);
    const others = shards.map((shard, at) => (at === 5 ? { ...shard, size_bytes: 99 } : shard));
    others.splice(9, 1);
    const second = read([...others, { index_name: "new" }]);
    const known = second.filter((shard) => first.includes(shard));
    expect(known).toHaveLength(18);
  });

  it("throws a RangeError if a response is truncated inside a field", () => {
    const bytes = responseSerialize({
      node_id: "n1",
      shards: [{ index_name: "logs", shard_id: 3 }],
    });
    const whole = new NodeResponseReader();
    expect(whole.read(bytes).shards).toHaveLength(1);
    for (let length = 1; length < bytes.length; length += 1) {
      const cut = (): unknown => new NodeResponseReader().read(bytes.subarray(0, length));
      const isWhole = length === 4 || length === 6;
      if (isWhole) continue;
      expect(cut, String(length)).toThrow(RangeError);
    }
  });
});
