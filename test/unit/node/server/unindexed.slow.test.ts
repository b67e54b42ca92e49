import { join } from "node:path";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";

import { emptyRules } from "../../../../src/node/search/fields/index-rules.js";
import { Mapping } from "../../../../src/node/server/format-1/mapping.js";
import { Connection } from "../../../../src/node/server/database/connection.js";
import { readState } from "../../../../src/node/server/format-1/reading.js";
import { databaseNameOf } from "../../../../src/node/server/database/files.js";
import { search } from "../../../../src/node/server/format-1/searching.js";
import { indexAll } from "../../../../src/node/server/format-1/writing.js";
import { testEngine, TestShard } from "../../../support/node/test-shard.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";

const engine = testEngine();
afterAll(() => engine.stop());

const mapping = new Mapping(emptyRules);
const red = { match: { color: "red" } };

async function shardWithReader(): Promise<{ shard: TestShard; reader: Connection }> {
  const folder = scratchDirectory();
  const shard = await TestShard.open(engine, folder, 1);
  const reader = new Connection(join(folder, databaseNameOf(1)));
  onTestFinished(() => {
    reader.database.close();
  });
  return { shard, reader };
}

describe("documents that format 1 has stored but not yet indexed", () => {
  it("are found by the next search, also after a restart", async () => {
    const folder = scratchDirectory();
    const first = await TestShard.open(engine, folder, 1);
    await first.put({ a: { color: "red" } });
    expect(await first.find(red)).toEqual(["a"]);
    await first.put({ b: { color: "red" } });
    await first.store.close();
    const second = await TestShard.open(engine, folder, 1);
    expect(await second.find(red, "_id")).toEqual(["a", "b"]);
  });

  it("can be replaced and deleted", async () => {
    const { shard, reader } = await shardWithReader();
    await shard.put({ a: { color: "red" }, b: { color: "red" }, c: { color: "red" } });
    expect(readState(reader).unindexedCount).toBe(3);
    await shard.put({ c: { color: "blue" } });
    await shard.put({ d: { color: "red" }, e: { color: "red" } });
    await shard.put({ e: undefined });
    expect(await shard.find(red, "_id")).toEqual(["a", "b", "d"]);
    await shard.store.check();
  });

  it("are indexed as soon as the backlog exceeds a count or size limit", async () => {
    const { shard, reader } = await shardWithReader();
    for (let at = 0; at < 64; at += 1) await shard.put({ [at]: {} });
    expect(readState(reader).unindexedCount).toBe(64);
    await shard.put({ next: {} });
    expect(readState(reader).unindexedCount).toBe(0);
    await shard.put({ large: { text: "a ".repeat(10_000) } });
    expect(readState(reader).unindexedCount).toBe(0);
  });

  it("can be searched without a disk write", async () => {
    const { shard, reader } = await shardWithReader();
    await shard.put({ a: { color: "red" }, b: { color: "red" } });
    for (const query of [red, { match_all: {} }, { term: { "color.keyword": "red" } }]) {
      const request = { query, size: 1, includesSources: false };
      const result = search(reader, request, mapping, {
        untilMs: Infinity,
        includesUnindexed: true,
      });
      expect(result).toMatchObject({ total: 2, hits: [{ id: "a" }] });
    }
    expect(readState(reader).unindexedCount).toBe(2);
    indexAll(reader);
    expect(await shard.find(red, "_id")).toEqual(["a", "b"]);
    await shard.store.check();
  });

  it("are not found by a search that began before they were written", async () => {
    const { shard, reader } = await shardWithReader();
    await shard.put({ old: { color: "blue" } });
    await shard.find(red);
    await shard.put({ late: { color: "red" } });
    const queries = [
      { match_all: {} },
      { ids: { values: ["old", "late"] } },
      { bool: { must_not: red } },
    ];
    for (const query of queries) {
      const request = { query, size: 1, includesSources: false };
      const result = search(reader, request, mapping, {
        includesUnindexed: false,
        untilMs: Infinity,
      });
      expect(result).toMatchObject({ total: 1, hits: [{ id: "old" }] });
    }
  });
});
