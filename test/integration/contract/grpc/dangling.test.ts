/** AdoptIndex and DiscardIndex over a real connection: which shards they find, and what they refuse. */
import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { NodeReportedCopy } from "../../../../src/master/placement/view/leader-stats.js";
import { limits } from "../../../../src/common/model/limits.js";
import type { DanglingShard } from "../../../../src/common/model/model.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { AllocationOutcomeClient } from "../../../support/api/allocation-outcome-client.js";
import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { nodeRegister } from "../../../support/state/commands.js";

let harness: GrpcHarness;
let scene: AllocationSetup;
let client: AllocationOutcomeClient;

beforeEach(async () => {
  harness = new GrpcHarness();
  scene = new AllocationSetup(harness.controlPlane);
  scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  scene.registerNodes("n1", "n2", "n3");
  await harness.start();
  client = new AllocationOutcomeClient(harness.port);
});

afterEach(async () => {
  client.close();
  await harness.stop();
});

const copy = (more: Partial<NodeReportedCopy> = {}): NodeReportedCopy => ({
  indexUuid: "u",
  allocationId: "a",
  primaryTerm: 1,
  isPrimary: true,
  phase: "started",
  docsCount: 1,
  failure: "",
  ...more,
});

/** A node shows these shards, by their keys, and the state lists them as dangling, or `listed`. */
function show(
  nodeId: string,
  shown: Readonly<Record<string, NodeReportedCopy>>,
  listed?: readonly DanglingShard[],
): void {
  const shards = Object.entries(shown).map(([key, one]) => {
    const [indexName = "", shard] = key.split("/");
    return { ...one, indexName, shard: Number(shard) };
  });
  harness.deps.leaderQueries.report(nodeId, shards);
  const all = shards.map(({ indexName, indexUuid, shard }) => ({ indexName, indexUuid, shard }));
  const { epoch } = harness.controlPlane.leader();
  scene.commit({ kind: "node.dangling", epoch, nodeId, dangling: listed ?? all });
}

/** The maximum number of dangling shards in the state, with a name that sorts first. */
const fullList = Array.from({ length: limits.danglingShardsPerNodeMax }, (_, shard) => ({
  indexName: "archive",
  indexUuid: "",
  shard,
}));

describe("importing a dangling index (AdoptIndex)", () => {
  it("uses the copy with the highest primary term for each shard", async () => {
    show("n1", { "books/0": copy({ allocationId: "old", docsCount: 9 }) });
    show("n2", { "books/0": copy({ allocationId: "new", primaryTerm: 2 }), "books/1": copy() });
    const request = {
      index_name: "books",
      settings: { number_of_shards: 2, number_of_replicas: 1 },
    };
    const tried = await client.ok("AdoptIndex", { ...request, dry_run: true });
    expect(harness.controlPlane.state.indices.size).toBe(0);
    const startMs = Math.floor(harness.controlPlane.nowMs());
    const answer = await client.ok("AdoptIndex", request);
    expect(answer.shards).toEqual(tried.shards);
    expect(answer).toMatchObject({
      index_uuid: "u",
      cluster_version: harness.controlPlane.state.version,
      shards: [
        { shard_id: 0, node_id: "n2", is_away: false },
        { shard_id: 1, node_id: "n2", is_away: false },
      ],
    });
    const index = harness.controlPlane.state.indices.get("books");
    expect(index?.shards.map(({ inSync }) => inSync)).toEqual([["new"], ["a"]]);
    for (const { primaryTerm } of index?.shards ?? []) {
      expect(primaryTerm / 1000).toBeGreaterThanOrEqual(startMs);
      expect(primaryTerm / 1000).toBeLessThanOrEqual(harness.controlPlane.nowMs() + 1);
    }
    expect(scene.copiesOf("books")).toEqual(["primary UNASSIGNED n2", "replica UNASSIGNED n1"]);
  });

  it.each([
    ["not set", 0],
    ["2", 2],
  ])(
    "imports one shard per entry in the request's node list (number_of_shards is %s)",
    async (_, count) => {
      show("n1", { "books/0": copy(), "books/1": copy() });
      const settings = { number_of_shards: count };
      const request = { index_name: "books", node_ids: ["n1", "n1"], settings };
      expect((await client.ok("AdoptIndex", request)).shards).toHaveLength(2);
    },
  );

  it("also finds dangling shards that the cluster state does not list", async () => {
    scene.commit(nodeRegister("g1", { capabilities: [] }));
    const nameless = copy({ indexUuid: "", allocationId: "", primaryTerm: 0 });
    show("g1", { "books/0": nameless, "books/2": nameless }, fullList);
    show("n1", { "books/1": copy({ indexUuid: "" }) });
    const answer = await client.ok("AdoptIndex", { index_name: "books", accept_data_loss: true });
    expect(answer.shards.map((one) => one.node_id)).toEqual(["g1", "n1", "g1"]);
  });

  it("fails if a node with a copy does not respond, unless accept_data_loss is set", async () => {
    show("n1", { "books/0": copy() });
    show("n2", { "books/0": copy({ primaryTerm: 2 }) });
    harness.deps.leaderQueries.copiesByNode.delete("n2");
    const request = { index_name: "books", settings: { number_of_shards: 1 } };
    const refused = await client.refused("AdoptIndex", request);
    expect(refused.text).toMatch(/also on node \[n2\], which does not answer/);
    const { shards } = await client.ok("AdoptIndex", { ...request, accept_data_loss: true });
    expect(shards).toMatchObject([{ node_id: "n1" }]);
  });

  it.each([
    ["one shard has", "", "--accept-data-loss, which leaves this shard red"],
    ["every shard has", "disk broke", "discard the index"],
  ])("fails with the disk error if %s only a failed copy", async (_which, failure, remedy) => {
    show("n1", { "books/0": copy({ failure: "disk broke" }), "books/1": copy({ failure }) });
    const request = { index_name: "books", settings: { number_of_shards: 2 } };
    const { text } = await client.refused("AdoptIndex", request);
    expect(text).toMatch(/\[books\]\[0\] has failed on node \[n1\] \(disk broke\)/);
    expect(text).toContain(remedy);
  });

  it.each([
    [
      "an index that no node reports as dangling",
      { index_name: "none" },
      /no data node reports a dangling/,
    ],
    ["a request without index_name", {}, /index_name is required/],
    [
      "a request without a shard count",
      { index_name: "books" },
      /specify how many shards index \[books\] had/,
    ],
    [
      "a shard count below the number of shards found",
      { index_name: "books", settings: { number_of_shards: 1 } },
      /had 2 shards or more, not 1/,
    ],
    [
      "an index with a shard that no node has",
      { index_name: "books", settings: { number_of_shards: 3 } },
      /\[books\]\[2\] is on no data node that responds/,
    ],
    [
      "to choose between two shard copies with the same primary term",
      { index_name: "twice", settings: { number_of_shards: 1 } },
      /is on n1 and n2, but it is unknown if one copy has all documents.*--accept-data-loss/,
    ],
    [
      "a node in node_ids that does not have the shard",
      { index_name: "books", node_ids: ["n3"] },
      /is not on node \[n3\]/,
    ],
    [
      "a request that lists fewer source nodes than shards",
      { index_name: "books", node_ids: ["n1", "n1"], settings: { number_of_shards: 5 } },
      /node_ids must have one entry for each shard: 5, not 2/,
    ],
    [
      "a request that lists more source nodes than shards",
      { index_name: "books", node_ids: ["n1", "n1"], settings: { number_of_shards: 1 } },
      /node_ids must have one entry for each shard: 1, not 2/,
    ],
  ])("refuses %s", async (_, request, text) => {
    show("n1", { "books/0": copy(), "books/1": copy(), "twice/0": copy({ indexUuid: "t" }) });
    show("n2", { "twice/0": copy({ indexUuid: "t" }) });
    show("n3", {});
    const refused = await client.refused("AdoptIndex", request);
    expect(refused.text).toMatch(text);
    expect(harness.controlPlane.state.indices.size).toBe(0);
  });
});

describe("deleting a dangling index (DiscardIndex)", () => {
  const accepted = { accept_data_loss: true };

  it("names the documents that a copy has received since its last report", async () => {
    show("n1", { "books/0": copy({ docsCount: 2 }) });
    const { copiesByNode, clients } = harness.deps.leaderQueries;
    copiesByNode.set("n1", { "books/0": [copy({ docsCount: 0, logPosition: 0 })] });
    const request = { index_name: "books", dry_run: true };
    const lostText = async (): Promise<unknown> =>
      (await client.ok("DiscardIndex", request)).shards[0]?.lost_text;
    expect(await lostText()).toBe("the 2 documents");
    clients.clear();
    expect(await lostText()).toBe("an unknown part of the documents");
  });

  it("discards its shards on all nodes, or only on the named nodes", async () => {
    show("n1", { "books/0": copy(), "other/0": copy({ indexUuid: "o" }) });
    show("n2", { "books/1": copy() });
    const request = { index_name: "books", node_ids: ["n2"], dry_run: true };
    const tried = await client.ok("DiscardIndex", request);
    expect(tried.shards).toMatchObject([
      { node_id: "n2", shard_id: 1, lost_text: "the 1 document" },
    ]);
    expect(harness.controlPlane.state.tombstones.size).toBe(0);
    const answer = await client.ok("DiscardIndex", { index_name: "u", ...accepted });
    expect(answer).toMatchObject({ index_uuid: "u", shards: [{ node_id: "n1" }, { shard_id: 1 }] });
    const { holders } = harness.controlPlane.state.tombstones.get("u") ?? {};
    expect(holders).toEqual({ n1: [0], n2: [1] });
  });

  it("discards only the named shard", async () => {
    show("n1", { "books/0": copy(), "books/1": copy() });
    await client.ok("DiscardIndex", { index_name: "books", shard_id: 0, ...accepted });
    expect(harness.controlPlane.state.tombstones.get("u")?.holders).toEqual({ n1: [0] });
  });

  it("discards a leftover shard copy of a live index without deleting that index", async () => {
    scene.createStartedIndex("books", ["n1"]);
    const indexUuid = harness.controlPlane.state.indices.get("books")?.uuid ?? "";
    const held = { "books/0": copy({ indexUuid, docsCount: 4 }) };
    harness.deps.leaderQueries.copiesByNode.set("n1", {
      "books/0": [copy({ indexUuid, docsCount: 3 })],
    });
    show("n2", held);
    const asked = { index_name: "books", shard_id: 0 };
    const { unserved } = await client.ok("ExplainShard", asked);
    expect(unserved).toEqual([
      expect.objectContaining({ node_id: "n2", docs_count: 4, primary_docs_count: 3 }),
    ]);
    await client.ok("DiscardIndex", { index_name: "books", ...accepted });
    expect(scene.shard("books").superseded).toEqual([{ nodeId: "n2", allocationId: "a" }]);
    expect(harness.controlPlane.state.indices.has("books")).toBe(true);
  });

  it.each([
    ["a request without accept_data_loss", { index_name: "books" }, /accept_data_loss must be set/],
    ["a request without index_name", { ...accepted }, /index_name is required/],
    [
      "an index that no node has",
      { index_name: "none", ...accepted },
      /no data node holds dangling/,
    ],
    [
      "a name that two dangling indices share",
      { index_name: "twice", ...accepted },
      /specify one of their UUIDs: t, u/,
    ],
    [
      "dangling shards without an index UUID",
      { index_name: "plain", ...accepted },
      /node \[g1\] identifies shards/,
    ],
    [
      "to delete shards that are on an unreachable node",
      { index_name: "away", ...accepted },
      /\[n3\] does not answer/,
    ],
  ])("refuses %s", async (_, request, text) => {
    scene.commit(nodeRegister("g1", { capabilities: [] }));
    show("n1", { "books/0": copy(), "twice/0": copy() });
    show("n2", { "twice/0": copy({ indexUuid: "t" }) });
    show("g1", { "plain/0": copy({ indexUuid: "" }) });
    show("n3", { "away/0": copy() });
    harness.deps.leaderQueries.copiesByNode.delete("n3");
    const { code, text: said } = await client.refused("DiscardIndex", request);
    expect(said).toMatch(text);
    expect(code).not.toBe(status.INTERNAL);
    expect(harness.controlPlane.state.tombstones.size).toBe(0);
  });
});

describe("a dangling shard copy", () => {
  it("replaces a started primary only on explicit request", async () => {
    scene.createStartedIndex("books", ["n1", "n2"]);
    const indexUuid = harness.controlPlane.state.indices.get("books")?.uuid ?? "";
    const stale = { index_name: "books", shard_id: 0, node_id: "n3", accept_data_loss: true };
    const reroute = async (more: object): Promise<string> => {
      const commands = [{ allocate_stale_primary: { ...stale, ...more } }];
      const { answers } = await client.ok("Reroute", { commands, owner: "eve" });
      return answers.map(({ text }) => text).join();
    };
    expect(await reroute({ replaces_active: true })).toContain(
      "only a dangling copy can replace copies in use",
    );
    show("n3", { "books/0": copy({ indexUuid }) });
    expect(await reroute({})).toContain("--replace-active");
    expect(scene.copiesOf("books")).toEqual(["primary STARTED n1", "replica STARTED n2"]);
    await reroute({ replaces_active: true });
    expect(scene.copiesOf("books")).toEqual(["primary INITIALIZING n3", "replica UNASSIGNED n2"]);
  });
});
