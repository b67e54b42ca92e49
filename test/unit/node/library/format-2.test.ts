/** Conversions and guessed fields, with the real leader and the real handlers. */
import { describe, expect, it } from "vitest";

import { listConversions } from "../../../../src/master/api/operations/conversions.js";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { checkDataDirectory } from "../../../../src/node/library/data-directory.js";
import {
  guessesCountMax,
  guessesLengthMax,
} from "../../../../src/node/library/replication/limits.js";
import { limits } from "../../../../src/common/model/limits.js";
import type { IndexRecord } from "../../../../src/common/model/model.js";
import { dataDirectory } from "../../../support/devnode/simulated-node.js";
import { mappedFields } from "../../../support/node-library/guessing.js";
import type { Format2Options, LibraryNode } from "../../../support/node-library/library-node.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";

const format2: Format2Options = {
  fieldOf: (body) => body.split(":"),
  conversionMs: 3000,
  onUnmarked: expect.unreachable,
};
const upgrade = { kind: "cluster.upgrade", featureVersion: 21 } as const;

async function open(nodesCount: number, featureVersion = 21): Promise<ScriptedShard> {
  const shard = await ScriptedShard.open(nodesCount, {}, { format2, featureVersion });
  await shard.cluster.clock.advance(1000);
  return shard;
}

const indexOf = ({ cluster }: ScriptedShard): IndexRecord => cluster.plane.fixture.index("books");
const namesIn = (shard: ScriptedShard): string[] => Object.keys(mappedFields(indexOf(shard)));
const formatsOn = ({ copies }: LibraryNode): number[] => copies.map(({ log }) => log.format);
const untilSwitched = (shard: ScriptedShard): Promise<void> =>
  shard.until(() => indexOf(shard).formats !== undefined);

/** Writes one document for each `name:type`, and returns the duration. */
async function write(shard: ScriptedShard, ...fields: readonly string[]): Promise<number> {
  const { clock } = shard.cluster;
  const startMs = clock.monotonicMs();
  const outcomes = await shard.write(
    fields.map((text) => ({ action: "index", id: text, source: Buffer.from(text) })),
  );
  for (const { result } of outcomes) expect(result).toMatch(/created|updated/);
  return clock.monotonicMs() - startMs;
}

function conversionsOf({
  cluster,
}: ScriptedShard): ReturnType<typeof listConversions>["conversions"] {
  const leader = cluster.controller.leader();
  return listConversions(assertDefined(leader.view(), "there is a leader"), leader, 10).conversions;
}

describe("disk format 2", () => {
  it("is the format of a new cluster, whose directories an older engine refuses", async () => {
    const shard = await open(2);
    expect(indexOf(shard).formats).toEqual({ current: 2, created: 2 });
    expect(shard.nodes.flatMap(formatsOn)).toEqual([2, 2]);
    const node = shard.primary;
    node.crash("power");
    const files = node.files.mount();
    await expect(
      shard.resultOf(checkDataDirectory(files, dataDirectory, "memory-1")),
    ).rejects.toThrow("it has format 2");
    await shard.resultOf(checkDataDirectory(files, dataDirectory, "memory-1", 2));
  });

  it("follows the upgrade without a restart, one copy at a time, and maps old documents", async () => {
    const shard = await open(1, 20);
    await shard.cluster.createIndex("other", 2, 0);
    await write(shard, "old:long");
    await shard.cluster.clock.advance(20_000);
    expect([shard.primary.isMarked, namesIn(shard)]).toEqual([false, []]);
    await shard.cluster.propose({ kind: "index.state", name: "other", state: "closed" });
    await shard.cluster.propose(upgrade);
    await shard.until(() => conversionsOf(shard).some((one) => one.docs_done !== undefined));
    expect(conversionsOf(shard).map((one) => one.docs_done)).toEqual([0, undefined, undefined]);
    await shard.until(() => namesIn(shard).includes("old"));
    expect(indexOf(shard).formats).toEqual({ current: 2, created: 1 });
    await shard.until(() => shard.cluster.plane.fixture.index("other").formats !== undefined);
  });

  it("waits for disk space on a replica, and shows the reason", async () => {
    const shard = await open(2, 20);
    const { replica } = shard;
    replica.lacksSpaceToConvert = true;
    await shard.cluster.propose(upgrade);
    await shard.cluster.clock.advance(60_000);
    expect(conversionsOf(shard)).toMatchObject([
      { node_id: replica.nodeId, problem: "no space left on device" },
    ]);
    expect([indexOf(shard).formats, shard.cluster.isComplete("books")]).toEqual([undefined, true]);
    replica.lacksSpaceToConvert = false;
    await untilSwitched(shard);
  });

  it("rebuilds a copy whose conversion finds damage", async () => {
    const shard = await open(2, 20);
    const { replica } = shard;
    for (const store of replica.stores) store.isDamaged = true;
    await shard.cluster.propose(upgrade);
    await untilSwitched(shard);
    await shard.untilAllStarted();
    expect(replica.stores.map(({ format }) => format)).toEqual([1, 2]);
  });

  it("converts outdated files before they join an index that has switched", async () => {
    const shard = await open(2, 20);
    const { replica } = shard;
    await shard.cluster.propose(upgrade);
    await shard.until(() => replica.isMarked);
    replica.crash("power");
    await write(shard, "a:long");
    await untilSwitched(shard);
    shard.start(replica);
    await shard.untilAllStarted();
    expect(formatsOn(replica)).toEqual([2]);
  });
});

describe("guessed fields", () => {
  it("of a batch take one call, and are in the mapping when the write ends", async () => {
    const shard = await open(2);
    await write(shard, "a:long", "b:keyword", "a:long");
    expect([namesIn(shard), shard.primary.fieldCallsCount]).toEqual([["a", "b"], 1]);
    await write(shard, "a:keyword");
    expect(mappedFields(indexOf(shard))["a"]).toEqual({ type: "long", meta: { guessed: "mixed" } });
  });

  it("delay only one write while the masters hang, and are added afterwards", async () => {
    const shard = await open(1);
    await write(shard, "a:long");
    shard.cluster.pauseLeader(20_000);
    const first = shard.client.write("books", [
      { action: "index", id: "b", source: Buffer.from("b:long") },
    ]);
    await shard.cluster.clock.advance(100);
    expect(await write(shard, "a:long")).toBeLessThan(200);
    await shard.cluster.clock.advance(2000);
    expect(await first).toMatchObject([{ result: "created" }]);
    expect(await write(shard, "c:long")).toBeLessThan(200);
    await shard.until(() => namesIn(shard).length === 3);
  });

  it("become mixed after an outage of the masters, even if a scan misses the value", async () => {
    const shard = await open(1);
    await write(shard, "a:long", "b:long");
    shard.cluster.pauseLeader(20_000);
    for (const name of ["a", "b"]) {
      const id = `${name}:keyword`;
      await write(shard, id);
      await shard.write([{ action: "index", id, source: Buffer.from(`${name}:long`) }]);
    }
    await shard.cluster.clock.advance(60_000);
    const mixed = { type: "long", meta: { guessed: "mixed" } };
    expect(mappedFields(indexOf(shard))).toEqual({ a: mixed, b: mixed });
  });

  it("are added by a promoted replica", async () => {
    const shard = await open(2);
    shard.cluster.cut(shard.primary.nodeId, "master");
    const { primary } = shard;
    await write(shard, "a:long");
    primary.crash("power");
    await shard.until(() => namesIn(shard).includes("a"));
  });

  it.each([
    ["beyond the limit", "long", "1"],
    ["with an invalid type", "none", "100"],
  ])("%s cause few calls and no log entries", async (_, type, limit) => {
    const shard = await open(1);
    await shard.cluster.setCustomSettings("books", { "index.mapping.total_fields.limit": limit });
    await write(shard, "a:long");
    for (let at = 0; at < 50; at += 1) await write(shard, `f${at}:${type}`);
    await shard.cluster.clock.advance(30_000);
    expect(shard.primary.fieldCallsCount).toBeLessThanOrEqual(6);
    expect(
      shard.cluster.plane.appliedCommands.filter(({ kind }) => kind === "index.guess"),
    ).toHaveLength(1);
    await write(shard, "later:long");
    await shard.cluster.setCustomSettings("books", { "index.mapping.total_fields.limit": "200" });
    await shard.until(() => namesIn(shard).includes("later"));
  });

  it("are split into calls that the masters accept", async () => {
    expect(limits).toMatchObject({ guessesCountMax, guessesLengthMax });
    const shard = await open(1);
    await write(shard, ...Array.from({ length: 400 }, (_, at) => `${"x".repeat(400)}${at}:long`));
    expect([namesIn(shard).length, shard.primary.fieldCallsCount]).toEqual([400, 2]);
  });

  it("yield to a declared type that a node brings back after a restore", async () => {
    const shard = await open(1);
    const { cluster, primary } = shard;
    const backup = cluster.plane.fixture.state;
    const put = (mapping: string): Promise<void> =>
      cluster.propose({ kind: "index.mappings", name: "books", mapping });
    await put('{"properties":{"a":{"type":"keyword"}}}');
    await write(shard, "b:long");
    await cluster.clock.advance(1000);
    primary.crash("power");
    await shard.resultOf(
      cluster.restore(
        backup,
        { epoch: 1.7e15, version: 1.7e15 },
        { lostNodeIds: [primary.nodeId] },
      ),
    );
    await put('{"properties":{"a":{"meta":{"guessed":"true"},"type":"long"}}}');
    shard.start(primary);
    await shard.until(() => namesIn(shard).includes("b"));
    expect(mappedFields(indexOf(shard))["a"]).toEqual({ type: "keyword" });
  });
});
