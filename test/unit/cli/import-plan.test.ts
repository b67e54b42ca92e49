/** Tests which data of a Go master is imported, and the advice for data that is rejected. */
import { describe, expect, it } from "vitest";

import type { HostPort } from "../../../src/common/config/model.js";
import type { GoCluster, GoIndex, GoNodeReport } from "../../../src/cli/tools/go-cluster.js";
import {
  planIndex,
  type PlannedIndex,
  type PlannedNode,
  planNodes,
} from "../../../src/cli/tools/import-plan.js";
import type { IndexMetadata__Output } from "../../../src/common/generated/quidditch/master/IndexMetadata.js";
import type { NodeInfo__Output } from "../../../src/common/generated/quidditch/master/NodeInfo.js";

type Shards = Readonly<Record<string, number>>;

/** Nodes by id; undefined = it does not answer. */
function nodesOf(
  all: Readonly<Record<string, Shards | undefined>>,
): ReadonlyMap<string, PlannedNode> {
  return new Map(
    Object.entries(all).map(([nodeId, shards]) => {
      const shown = shards && { nodeId, shards: new Map(Object.entries(shards)) };
      const at = { host: nodeId, port: 9303 };
      return [nodeId, { nodeId, at, shown, action: "here", problem: "" }];
    }),
  );
}

function indexOf(name: string, nodeIds: readonly string[], replicasCount = 0): GoIndex {
  const metadata = { index_uuid: `uuid-${name}` } as IndexMetadata__Output;
  return { name, metadata, nodeIds, replicasCount };
}

/** `found`: documents that a search finds, by host. */
function plan(
  index: GoIndex,
  nodes: ReadonlyMap<string, PlannedNode>,
  found: Readonly<Record<string, number>> = {},
): Promise<PlannedIndex> {
  const ours = new Map([
    ["here", "uuid-here"],
    ["taken", "other"],
  ]);
  const countDocuments = ({ host }: HostPort): Promise<number | undefined> =>
    Promise.resolve(found[host]);
  return planIndex(index, { ours, nodes, dataNodes: { countDocuments } });
}

describe("importing an index from the legacy master (written in Go)", () => {
  it("keeps that master's shard placement, even if other nodes have copies", async () => {
    const nodes = nodesOf({ a: { "logs/0": 1 }, b: { "logs/0": 900, "logs/1": 0 }, c: undefined });
    const places = ["a", "b", "c"];
    expect(await plan(indexOf("logs", places), nodes)).toEqual({ action: "take", nodeIds: places });
  });

  it("chooses the shard copy that has documents over an empty copy", async () => {
    const nodes = nodesOf({ a: { "logs/0": 0 }, b: { "logs/0": 0 } });
    const index = indexOf("logs", ["a"], 1);
    const found = { a: 0, b: 7 };
    expect(await plan(index, nodes, found)).toEqual({ action: "take", nodeIds: ["b"] });
    expect(await plan(index, nodes, { a: 0, b: 0 })).toEqual({ action: "take", nodeIds: ["a"] });
  });

  it("skips an index that was already imported", async () => {
    expect(await plan(indexOf("here", ["a"]), nodesOf({}))).toEqual({ action: "here" });
  });

  const a = { "logs/0": 1 };
  it.each([
    [
      "the new cluster has another index with that name",
      indexOf("taken", ["a"]),
      { a },
      /another index taken already exists here/,
    ],
    ["the index name is invalid", indexOf("Logs", ["a"]), { a }, /rename the directory Logs/],
    ["the index has no shards", indexOf("logs", []), { a }, /has no shards/],
    [
      "a shard was never assigned to a node",
      indexOf("logs", [""]),
      { a },
      /was never assigned to a node/,
    ],
    ["a shard is assigned to an unknown node", indexOf("logs", ["b"]), { a }, /--node b=HOST:PORT/],
    [
      "a shard is missing from its assigned node",
      indexOf("logs", ["a", "a"]),
      { a },
      /Restore the directory logs\/shard_1/,
    ],
    [
      "a node that may have a replica does not respond",
      indexOf("logs", ["a"], 1),
      { a, b: undefined },
      /these nodes: b/,
    ],
    [
      "two copies of one shard both contain documents",
      indexOf("logs", ["a"], 1),
      { a, b: a },
      /several nodes \(a, b\)/,
    ],
    [
      "one copy of a shard is missing and the others are empty",
      indexOf("logs", ["a"], 1),
      { a: { "logs/0": 0 } },
      /some copies are missing/,
    ],
  ] as const)("fails if %s", async (_, index, nodes, text) => {
    const planned = await plan(index, nodesOf(nodes), { a: 0 });
    expect(planned).toEqual({ action: "refused", problem: expect.stringMatching(text) as unknown });
  });
});

describe("importing a data node from the legacy master (written in Go)", () => {
  const at = (host: string): HostPort => ({ host, port: 9303 });
  const go = (host: string | undefined): GoCluster => {
    return { version: 1, indices: [], nodes: [{ nodeId: "a", host, port: 9303 }] };
  };
  const known = (host: string, status: NodeInfo__Output["status"]): NodeInfo__Output =>
    ({ node_id: "a", bind_addr: host, grpc_port: 9303, status }) as NodeInfo__Output;
  const planned = async (
    cluster: GoCluster,
    ours: readonly NodeInfo__Output[],
    shown: Readonly<Record<string, GoNodeReport>> = {},
    addresses: ReadonlyMap<string, HostPort> = new Map(),
  ): Promise<PlannedNode | undefined> => {
    const dataNodes = {
      show: ({ host }: HostPort): Promise<GoNodeReport | undefined> => Promise.resolve(shown[host]),
    };
    const byId = new Map(ours.map((node) => [node.node_id, node]));
    return (await planNodes({ go: cluster, addresses, ours: byId, dataNodes })).get("a");
  };
  const node = (nodeId: string, ...shards: string[]): GoNodeReport => {
    return { nodeId, shards: new Map(shards.map((shard) => [shard, 1])) };
  };

  it("registers the node if the new cluster does not know it yet", async () => {
    expect(await planned(go("x"), [])).toMatchObject({ action: "register", at: at("x") });
    expect(await planned(go("x"), [known("x", "NODE_STATUS_HEALTHY")])).toMatchObject({
      action: "here",
    });
    const named = new Map([["a", at("y")]]);
    expect(await planned(go(undefined), [], {}, named)).toMatchObject({ at: at("y") });
  });

  it("recognizes an already registered node by its shards if the addresses differ", async () => {
    const here = [known("10.0.0.1", "NODE_STATUS_HEALTHY")];
    const shown = { x: node("a", "logs/0"), "10.0.0.1": node("a", "logs/0") };
    expect(await planned(go("x"), here, shown)).toMatchObject({ action: "here" });
    const other = { ...shown, "10.0.0.1": node("a", "logs/1") };
    expect(await planned(go("x"), here, other)).toMatchObject({
      action: "refused",
      problem: expect.stringContaining("node ID a is used by two nodes") as unknown,
    });
    const gone = [known("10.0.0.1", "NODE_STATUS_OFFLINE")];
    expect(await planned(go("x"), gone, shown)).toMatchObject({ action: "register" });
  });

  it("suggests the flag --node if the node's address is missing or wrong", async () => {
    const nowhere = await planned(go(undefined), []);
    expect(nowhere?.problem).toContain("--node a=HOST:9303");
    const wrong = await planned(go("x"), [], { x: node("b") });
    expect(wrong?.problem).toMatch(/node b answers at x:9303, not a\. .*--node a=HOST:PORT/);
  });
});
