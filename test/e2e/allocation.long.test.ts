/**
 * Placement and movement of copies, with a real master and real data nodes: node restarts, a
 * drain, and a zone that is lost and returns.
 */
import { createHash } from "node:crypto";
import { join } from "node:path";

import { afterEach, describe, expect, it } from "vitest";

import { plainEquipment } from "../../src/node/devnode/simulated-hardware.js";
import { Fleet } from "../../src/node/devnode/fleet.js";
import { silentLogger } from "../support/cluster/silent-logger.js";
import type { ClusterStateResponse__Output } from "../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import type { MoveEntry__Output } from "../../src/common/generated/quidditch/master/MoveEntry.js";
import type { ShardRouting__Output } from "../../src/common/generated/quidditch/master/ShardRouting.js";
import type { WatchDrainResponse__Output } from "../../src/common/generated/quidditch/master/WatchDrainResponse.js";
import { shardOf } from "../../src/node/library/routing/routing.js";
import { AllocationClient } from "../support/allocation-client.js";
import { MasterClient } from "../support/master-client.js";
import { idsFrom } from "../support/node/cluster-requests.js";
import { untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually, type ManagedProcess } from "../support/processes.js";
import { expectOnEachCopy, writeDocuments } from "../support/written-documents.js";

const closing: (() => Promise<void>)[] = [];

/** Registers a cleanup that runs after the test, in reverse order of registration. */
function alsoClose(end: () => Promise<void>): void {
  closing.push(end);
}

afterEach(async () => {
  for (let end = closing.pop(); end !== undefined; end = closing.pop()) await end();
});

interface Started {
  readonly cluster: ProcessCluster;
  readonly asked: MasterClient;
  readonly admin: AllocationClient;
  readonly nodes: ReadonlyMap<string, ManagedProcess>;
}

/** One master and a data node n1, n2, ... for each list of arguments, all registered. */
async function start(argsOfNodes: readonly (readonly string[])[]): Promise<Started> {
  const cluster = await ProcessCluster.create(1);
  cluster.startAll();
  const asked = new MasterClient(cluster.grpcAddress(0));
  const admin = new AllocationClient(cluster.grpcAddress(0));
  alsoClose(async () => {
    asked.close();
    admin.close();
    await cluster.close();
  });
  await eventually("a leader", () => asked.state("CONSISTENCY_LINEARIZABLE", 2000));
  await cluster.ignoreDiskUsage();
  const nodes = new Map<string, ManagedProcess>();
  for (const [at, args] of argsOfNodes.entries()) {
    const node = await cluster.launch(`n${String(at + 1)}`, args);
    nodes.set(node.nodeId, node.process);
  }
  await Promise.all(cluster.nodes.map(untilReady));
  await cluster.untilNodesReported(nodes.size);
  return { cluster, asked, admin, nodes };
}

function healthyCount(state: ClusterStateResponse__Output): number {
  return state.nodes.filter((node) => node.status === "NODE_STATUS_HEALTHY").length;
}

function nodeOf(started: Started, nodeId: string): ManagedProcess {
  const node = started.nodes.get(nodeId);
  if (node === undefined) throw new Error(`no node ${nodeId}`);
  return node;
}

function green(asked: MasterClient, timeoutMs = 30_000): Promise<ClusterStateResponse__Output> {
  return eventually(
    "the cluster is GREEN",
    async () => {
      const state = await asked.state();
      return state.status === "CLUSTER_STATUS_GREEN" ? state : undefined;
    },
    timeoutMs,
  );
}

function shardsOf(state: ClusterStateResponse__Output): (ShardRouting__Output & { key: string })[] {
  return Object.entries(state.routing_table?.indices ?? {}).flatMap(([index, { shards }]) =>
    Object.values(shards).map((shard) => ({ ...shard, key: `${index}/${String(shard.shard_id)}` })),
  );
}

/** The nodes of each shard's started copies, sorted, by shard. */
function placesOf(state: ClusterStateResponse__Output): Record<string, string[]> {
  return Object.fromEntries(
    shardsOf(state).map(({ key, copies }) => [
      key,
      copies
        .filter((copy) => copy.state === "SHARD_STATE_STARTED")
        .map((copy) => copy.node_id)
        .sort(),
    ]),
  );
}

/** Number of copies on a node, including those that are leaving or arriving. */
function countOn(state: ClusterStateResponse__Output, nodeId: string): number {
  return shardsOf(state)
    .flatMap(({ copies }) => copies)
    .filter((copy) => copy.state !== "SHARD_STATE_UNASSIGNED" && copy.node_id === nodeId).length;
}

function isMove({ event }: MoveEntry__Output): boolean {
  return event === "relocating" || event === "moved";
}

function indexOf(key: string): string {
  return key.slice(0, key.indexOf("/"));
}

/** Returns a text without words that needs at least 100 kB, even after a node has compressed it. */
function paddingOf(id: string): string {
  const digits = createHash("shake256", { outputLength: 100_000 }).update(id).digest("hex");
  return digits.replaceAll(/./g, (digit) => "!$%&()+-/<=>?[]^".charAt(Number.parseInt(digit, 16)));
}

/** Writes the same number of documents into each shard, so that all shards have the same size. */
async function fillEvenly(started: Started, index: string, shardsCount: number): Promise<string[]> {
  const byShard = Map.groupBy(idsFrom(0, 50 * shardsCount), (id) => shardOf(id, shardsCount));
  const ids = [...byShard.values()].flatMap((ofShard) => ofShard.slice(0, 10));
  await writeDocuments(started.cluster.node(), index, ids, (id) => ({ padding: paddingOf(id) }));
  return ids;
}

/** Waits until the leader moves nothing any more; it leaves new indices alone for 3 s. */
async function settled(asked: MasterClient): Promise<void> {
  let [version, sinceMs] = [-1, 0];
  await eventually(
    "the state stays the same",
    async () => {
      const state = await asked.state();
      if (state.version !== version) [version, sinceMs] = [state.version, performance.now()];
      return performance.now() - sinceMs > 4_000 ? true : undefined;
    },
    30_000,
  );
}

// Faster: unit/master/leader/allocator, unit/master/placement/histories, e2e/rollout
describe("a rolling restart of data nodes", () => {
  it("moves no shard and loses no data if nodes return within the allocation delay", async () => {
    const started = await start([[], [], [], []]);
    const { asked, admin } = started;
    await asked.createIndex("docs", { shards: 10, replicas: 1 });
    // Otherwise, moves for the first balance would count as results of the restarts.
    const before = await even(started);
    const written = { docs: await writeDocuments(started.cluster.node(), "docs") };
    for (const [at, nodeId] of [...started.nodes.keys()].entries()) {
      const node = nodeOf(started, nodeId);
      // Alternates between a crash and a graceful stop.
      await (at % 2 === 0 ? node.kill() : node.stop());
      await eventually(`${nodeId} is missed`, async () =>
        healthyCount(await asked.state()) === 3 ? true : undefined,
      );
      node.start();
      const back = await eventually(`${nodeId} is back`, async () => {
        const state = await asked.state();
        const isWhole = state.status === "CLUSTER_STATUS_GREEN" && healthyCount(state) === 4;
        return isWhole ? state : undefined;
      });
      expect(placesOf(back)).toEqual(placesOf(before));
    }
    const moves = await admin.movesSince(before.version);
    expect(moves.filter(isMove)).toEqual([]);
    const places = placesOf(before);
    for (const { event, index_name: index, shard_id: shard, to_node: to } of moves) {
      if (event === "assigned") expect(places[`${index}/${String(shard)}`]).toContain(to);
    }
    await expectOnEachCopy(started.cluster, written);
  }, 180_000);
});

/** A drain measures its progress in the bytes that were reported when it started. */
function sizesKnown({ cluster }: Started): Promise<true> {
  const url = `http://127.0.0.1:${cluster.config(0).httpPort}/_cat/shards?h=store&bytes=b&format=json`;
  const areKnown = async (): Promise<true | undefined> => {
    const rows = (await (await fetch(url)).json()) as readonly { readonly store: string | null }[];
    return rows.every(({ store }) => Number(store) >= 1_000_000) || undefined;
  };
  return eventually("the leader knows the size of each copy", areKnown, 90_000);
}

interface Sample {
  readonly said: WatchDrainResponse__Output;
  readonly trueLeft: number;
}

/**
 * Compares a drain's progress with the state until it ends, or until `isEnough`. Each response is
 * paired with the state that was read right after it.
 */
async function sampleDrain(
  { asked, admin }: Started,
  nodeId: string,
  isEnough: (sample: Sample) => boolean = () => false,
): Promise<Sample[]> {
  const samples: Sample[] = [];
  const stream = admin.watchDrain(nodeId);
  try {
    for await (const answer of stream) {
      const said = answer as WatchDrainResponse__Output;
      const sample = { said, trueLeft: countOn(await asked.state(), nodeId) };
      samples.push(sample);
      if (isEnough(sample)) break;
    }
  } finally {
    stream.on("error", () => undefined);
    stream.cancel();
  }
  return samples;
}

// Faster: unit/master/placement/explain/drain-progress, e2e/dashboard/dashboard, e2e/cli
describe("the drain of a data node", () => {
  it("moves all shards, unreplicated ones first, even if the client disconnects", async () => {
    const args = ["--recovery-bytes-per-sec", "400KiB"];
    const started = await start(Array.from({ length: 6 }, () => args));
    const { asked, admin } = started;
    await asked.createIndex("pairs", { shards: 18, replicas: 1 });
    await asked.createIndex("solos", { shards: 12, replicas: 0 });
    await settled(asked);
    const before = await even(started);
    const written = {
      pairs: await fillEvenly(started, "pairs", 18),
      solos: await fillEvenly(started, "solos", 12),
    };
    await sizesKnown(started);
    const atStart = countOn(before, "n3");
    expect(atStart).toBeGreaterThanOrEqual(6);
    expect(new Set(shardsOf(before).map(({ key }) => indexOf(key)))).toEqual(
      new Set(["pairs", "solos"]),
    );

    // Parallel moves of equal copies end together, which would leave too few samples.
    await admin.setClusterSettings({
      "cluster.routing.allocation.cluster_concurrent_recoveries": "1",
    });
    await admin.drain("n3");
    const first = await sampleDrain(started, "n3", ({ trueLeft }) => trueLeft <= atStart - 2);
    // The watcher has exited. The drain continues without it, and finishes under a new watcher.
    const whenGone = first.at(-1)?.trueLeft ?? 0;
    await eventually("it goes on by itself", async () =>
      countOn(await asked.state(), "n3") < whenGone ? true : undefined,
    );
    const second = await sampleDrain(started, "n3");

    const progress = [...first, ...second].filter(({ said }) => said.progress !== null);
    expect(progress.length).toBeGreaterThan(4);
    for (const [at, { said, trueLeft }] of progress.entries()) {
      // The state is read after the answer and may already be ahead of it, so the answer lies between
      // this count and the one before.
      const leftEarlier = progress[at - 1]?.trueLeft ?? atStart;
      const tolerance = Math.max(1, atStart / 10);
      const saidLeft = said.progress?.copies_left ?? 0;
      expect(saidLeft).toBeGreaterThanOrEqual(trueLeft - tolerance);
      expect(saidLeft).toBeLessThanOrEqual(leftEarlier + tolerance);
      const fractionDone = said.progress?.fraction_done ?? 0;
      const share = 0.1 + 1 / atStart;
      expect(fractionDone).toBeGreaterThanOrEqual(1 - leftEarlier / atStart - share);
      expect(fractionDone).toBeLessThanOrEqual(1 - trueLeft / atStart + share);
    }
    expect(second.at(-1)?.said.event).toBe("EVENT_EMPTY");
    const after = await green(asked);
    expect(countOn(after, "n3")).toBe(0);

    const moves = await admin.movesSince(before.version);
    const left = moves.filter(
      ({ event, from_node: from }) => event === "relocating" && from === "n3",
    );
    expect(left).toHaveLength(atStart);
    // Copies that are the only ones of their shard leave first, and nothing moves twice. Moves of one
    // version begin together; their records are in the order of names.
    const versionsOf = (index: string): number[] =>
      left.filter((move) => move.index_name === index).map((move) => move.cluster_version);
    expect(Math.max(...versionsOf("solos"))).toBeLessThanOrEqual(Math.min(...versionsOf("pairs")));
    expect(moves.filter(({ event }) => event === "relocating")).toEqual(left);
    await expectOnEachCopy(started.cluster, written);
  }, 240_000);
});

describe("forced allocation awareness with three zones", () => {
  it("does not rebuild a failed zone's replicas in the other zones", async () => {
    const zones = ["a", "b", "c", "a", "b", "c"];
    const started = await start(zones.map((zone) => ["--zone", zone]));
    const { asked, admin } = started;
    const awareness = "cluster.routing.allocation.awareness";
    await admin.setClusterSettings({
      [`${awareness}.attributes`]: "zone",
      [`${awareness}.force.zone.values`]: "a,b,c",
    });
    await asked.createIndex("docs", { shards: 6, replicas: 2, delayedTimeoutMs: 500 });
    const before = await even(started);
    const written = { docs: await writeDocuments(started.cluster.node(), "docs") };

    await Promise.all(["n3", "n6"].map((nodeId) => nodeOf(started, nodeId).kill()));
    const lost = await eventually("the zone is gone and its copies are given up", async () => {
      const state = await asked.state();
      const isGone = healthyCount(state) === 4 && countOn(state, "n3") + countOn(state, "n6") === 0;
      const isDue = shardsOf(state).every(({ copies }) => copies.every(isNoLongerDelayed));
      return isGone && isDue ? state : undefined;
    });
    expect(lost.status).toBe("CLUSTER_STATUS_YELLOW");
    for (const nodeId of ["n1", "n2", "n4", "n5"]) expect(countOn(lost, nodeId)).toBe(3);

    const baseline = lost.version;
    for (const nodeId of ["n3", "n6"]) nodeOf(started, nodeId).start();
    const back = await even(started);
    const moves = await admin.movesSince(baseline);
    const count = (event: string, nodeId?: string): number =>
      moves.filter((one) => one.event === event && (nodeId ?? one.to_node) === one.to_node).length;
    // The first node to return may borrow copies of the other's share; nothing else moves.
    const borrowed = Math.max(0, ...["n3", "n6"].map((nodeId) => count("assigned", nodeId) - 3));
    expect(count("relocating")).toBeLessThanOrEqual(borrowed + 1);
    for (const { key, copies } of shardsOf(back)) {
      const zonesOf = copies.map((copy) => zones[Number(copy.node_id.slice(1)) - 1]).sort();
      expect({ key, zonesOf }).toEqual({ key, zonesOf: ["a", "b", "c"] });
    }
    expect(before.version).toBeLessThan(baseline);
    await expectOnEachCopy(started.cluster, written);
  }, 240_000);
});

describe("a fleet of 200 data nodes", () => {
  it("returns to green after 10 nodes are drained and 20 are killed and restarted", async () => {
    const started = await start([]);
    const { asked, admin, cluster } = started;
    const fleet = await Fleet.start(
      {
        nodeId: "f",
        bindAddr: "127.0.0.1",
        grpcPort: 0,
        masters: cluster.configs.map((_, at) => cluster.grpcAddress(at)),
        dataDir: join(cluster.directory, "fleet"),
        tier: "",
        maxShards: 0,
        labels: {},
        version: "1.0.0",
        equipment: { ...plainEquipment, diskBytes: 2 ** 36 },
        mode: "reference",
      },
      { count: 200, zones: ["a", "b", "c", "d"] },
      { logger: silentLogger },
    );
    alsoClose(() => fleet.stop());
    // Copies go only to nodes that have reported their copies.
    await eventually(
      "200 nodes are ready",
      async () => ((await admin.readyNodesCount()) === 200 ? true : undefined),
      30_000,
    );
    await asked.createIndex("docs", { shards: 200, replicas: 1, delayedTimeoutMs: 1_000 });
    const ids = fleet.nodes.map(({ nodeId }) => nodeId);
    // A briefly absent node got fewer copies at first. Balancing corrects that.
    await eventually(
      "each node has its two copies, but for one",
      async () => {
        const state = await green(asked, 60_000);
        const counts = ids.map((nodeId) => countOn(state, nodeId));
        return counts.every((count) => Math.abs(count - 2) <= 1) ? true : undefined;
      },
      60_000,
    );

    const drained = ids.slice(0, 10);
    await Promise.all(drained.map((nodeId) => admin.drain(nodeId)));
    await eventually(
      "ten nodes are empty",
      async () => {
        const state = await asked.state();
        return drained.every((nodeId) => countOn(state, nodeId) === 0) ? true : undefined;
      },
      60_000,
    );
    await green(asked, 60_000);
    const killed = ids.slice(180);
    await fleet.kill(killed);
    await eventually("twenty nodes are missed", async () =>
      healthyCount(await asked.state()) === 180 ? true : undefined,
    );
    await eventually(
      "each shard with an in-sync copy elsewhere is usable",
      async () => {
        const lost = shardsOf(await asked.state()).filter(
          ({ allocation }) => allocation?.state !== "SHARD_STATE_STARTED",
        );
        const complete = lost.flatMap(({ copies, in_sync_allocation_ids: inSync }) =>
          copies.filter((copy) => inSync.includes(copy.allocation_id)),
        );
        return complete.every((copy) => killed.includes(copy.node_id)) ? true : undefined;
      },
      30_000,
    );
    await fleet.start(killed);
    const healed = await green(asked, 60_000);
    for (const nodeId of drained) expect(countOn(healed, nodeId)).toBe(0);
  }, 150_000);
});

type Copy = ShardRouting__Output["copies"][number];

/** Placed, or waiting for longer than the index's delay. */
function isNoLongerDelayed(copy: Copy): boolean {
  if (copy.state !== "SHARD_STATE_UNASSIGNED") return true;
  const sinceMs = (copy.unassigned_since?.seconds ?? 0) * 1000;
  return Date.now() - sinceMs > 3_000;
}

/** Waits until all copies are started and evenly spread, so that none moves automatically. */
function even({ asked, nodes }: Started): Promise<ClusterStateResponse__Output> {
  return eventually(
    "each node has its share",
    async () => {
      const state = await asked.state();
      const counts = [...nodes.keys()].map((nodeId) => countOn(state, nodeId));
      const isEven = counts.every((count) => count === counts[0]);
      return state.status === "CLUSTER_STATUS_GREEN" && isEven ? state : undefined;
    },
    60_000,
  );
}
