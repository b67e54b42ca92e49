/**
 * One fault in a calm cluster, after the storm. Without other faults, a drill can require that
 * requests end in time, that primaries move, and that replicas stay.
 */
import { status } from "@grpc/grpc-js";

import { snapshotEvents } from "../../../src/master/api/grpc/watch-events.js";
import { assertDefined } from "../../../src/common/base/assert.js";
import type { Random } from "../../../src/common/base/random.js";
import { messages } from "../../../src/common/net/protocol/load.js";
import { CallError } from "../../../src/node/library/call-error.js";
import type { Operation } from "../../../src/node/library/documents.js";
import {
  callGraceMs,
  logAgeMsMin,
  termAgeMsMax,
  trimIntervalMs,
} from "../../../src/node/library/replication/limits.js";
import { withOwnReplica } from "../../../src/node/library/routing/own-replica.js";
import { Router } from "../../../src/node/library/routing/router.js";
import { shardOf } from "../../../src/node/library/routing/routing.js";
import type { RouterDeps } from "../../../src/node/library/routing/shard-calls.js";
import { StateWatch, type Watch } from "../../../src/node/library/routing/state-watch.js";
import { isActive, primaryOf, type ShardRecord } from "../../../src/common/model/model.js";
import { silentLogger } from "../../support/cluster/silent-logger.js";
import type { LibraryNode } from "../../support/node-library/library-node.js";
import { linksOver, routingIn } from "../../support/node-library/simulated-links.js";
import { settledProbe } from "../../support/virtual-clock.js";
import { chance, pick } from "../seeded.js";
import { indexName, type Scene } from "./scene.js";

export type Drill = (scene: Scene, random: Random) => Promise<void>;

const id = "drill";
const write: readonly Operation[] = [{ action: "index", id, source: Buffer.from("x") }];
const query = Buffer.from("all");
const toleranceMs = 1000;

export const drills: Readonly<Record<string, Drill>> = {
  hangingDisk,
  slowReplica,
  silentShard,
  replacedPrimary,
  oldState,
  resetConnection,
  fullPrimary,
};

/** They run in this order in each new cluster with format 2. Its copies must be equal after each. */
export const snapshotDrills: Readonly<Record<string, Drill>> = {
  outdatedCopy,
  emptyCopy,
  interruptedCopy,
};

/** They run if the clients send the state of a replica with each read. */
export const ownReplicaDrills: Readonly<Record<string, Drill>> = { outdatedRead };

/** A primary misses its replacement, and all other nodes still send their reads there. */
async function outdatedRead(scene: Scene): Promise<void> {
  const { state, cluster } = scene;
  const node = nodeOf(scene, "primary");
  cluster.cut(node.nodeId, "master");
  await within(scene, 60_000, () => hasOtherPrimary(scene, node));
  const [outcome] = await routerOf(scene, "successor").write(indexName, write);
  const version = outcome !== undefined && "version" in outcome ? outcome.version : 0;
  const readFrom = async (other: LibraryNode): Promise<void> => {
    const links = withOwnReplica(linksOver(cluster.networkOf("drill"), cluster.clock), other);
    const router = routerOf(scene, other.nodeId, { links, routing: routingIn(() => state) });
    const [read] = await router.read(indexName, [id]);
    if (read === undefined || "reason" in read) return;
    const isCurrent = (read.result === "found" ? read.version : 0) >= version;
    scene.findings.expect(isCurrent, "read", () => `${node.nodeId} omits an acknowledged write`);
  };
  await Promise.all(scene.nodes.filter((other) => other !== node).map(readFrom));
  cluster.cuts.clear();
}

/** A replica returns when no log has the deletion of its documents anymore. */
async function outdatedCopy(scene: Scene): Promise<void> {
  const allow = (value: string | null): Promise<boolean> =>
    scene.propose({
      kind: "cluster.settings",
      changes: { "cluster.routing.allocation.enable": value },
    });
  const router = routerOf(scene, "outdated");
  await router.write(indexName, manyWrites("gone"));
  await allow("primaries");
  const node = nodeOf(scene, "replica");
  node.crash("process");
  await router.write(
    indexName,
    manyWrites("gone").map((one) => ({ action: "delete", id: one.id })),
  );
  await router.write(indexName, manyWrites("kept"));
  await scene.wait(logAgeMsMin + 2 * trimIntervalMs);
  scene.start(node);
  await scene.wait(5000);
  await allow(null);
}

/** Documents change after the first page of a snapshot. */
async function emptyCopy(scene: Scene): Promise<void> {
  await beginEmptyCopy(scene);
  await routerOf(scene, "empty").write(indexName, manyWrites("kept"));
}

/** The primary restarts after the first page, and has changed the documents of that page. */
async function interruptedCopy(scene: Scene): Promise<void> {
  await routerOf(scene, "first").write(indexName, manyWrites("twice"));
  await beginEmptyCopy(scene);
  const node = nodeOf(scene, "primary");
  node.refusedMethod = "Fetch";
  await routerOf(scene, "second").write(indexName, manyWrites("twice").reverse());
  node.refusedMethod = undefined;
  node.crash("process");
  scene.start(node);
}

async function beginEmptyCopy(scene: Scene): Promise<void> {
  const setReplicas = (numberOfReplicas: number): Promise<boolean> =>
    scene.propose({ kind: "index.settings", name: indexName, patch: { numberOfReplicas } });
  const replicasCount = scene.index.settings.numberOfReplicas;
  await setReplicas(0);
  await scene.wait(10_000);
  const begun = new Promise<void>((resolve) => scene.traps.set("recovery: snapshot", resolve));
  await setReplicas(replicasCount);
  await Promise.race([begun, scene.wait(10_000)]);
}

function manyWrites(name: string): Operation[] {
  const source = Buffer.alloc(200, "x");
  return Array.from({ length: 24 }, (_, at) => ({
    action: "index",
    id: `${id} ${name} ${at}`,
    source,
  }));
}

/** The primary moves, with or without a write that finds the hang. */
async function hangingDisk(scene: Scene, random: Random): Promise<void> {
  const node = nodeOf(scene, "primary");
  node.hangDisk(40_000);
  const written = chance(random, 0.5) ? routerOf(scene, "a").write(indexName, write) : undefined;
  const hasMoved = await within(scene, 20_000, () => hasOtherPrimary(scene, node));
  scene.findings.expect(hasMoved, "hanging disk", () => `${node.nodeId} keeps its primary`);
  await written;
  await scene.wait(40_000);
}

async function slowReplica(scene: Scene, random: Random): Promise<void> {
  const node = nodeOf(scene, "replica");
  const { inSync } = shardOfDrill(scene);
  node.diskMsMin = pick(random, [1200, 3000]);
  const [outcome] = await routerOf(scene, "a").write(indexName, write);
  node.diskMsMin = 0;
  const isKept = inSync.every((one) => shardOfDrill(scene).inSync.includes(one));
  scene.findings.expect(isKept, "slow disk", () => `${node.nodeId} has lost its replica`);
  const isWritten = outcome?.result === "created";
  scene.findings.expect(isWritten, "slow disk", () => `the write is ${outcome?.result}`);
}

/** Without writes, a primary on a full disk stays readable when it loses a replica or its log expires. */
async function fullPrimary(scene: Scene): Promise<void> {
  const [node, replica] = [nodeOf(scene, "primary"), nodeOf(scene, "replica")];
  const copy = node.copies.find(({ record }) => record.shard === shardOfDrill(scene).number);
  // A change that has begun before the disk is full may fail.
  await copy?.log.exclusively(() => {
    node.isDiskFull = true;
    return Promise.resolve();
  });
  replica.crash("process");
  // A copy that the masters demote for balance must store its new term.
  const hasFailed = (): boolean => copy?.readable === false && copy.record.role === "primary";
  const isLost = await within(scene, 10_000, hasFailed);
  scene.findings.expect(!isLost, "full disk", () => `${node.nodeId} has closed its primary`);
  node.isDiskFull = false;
  scene.start(replica);
}

/** All nodes of the shard stop responding. */
async function silentShard(scene: Scene): Promise<void> {
  const { copies, number: shard } = shardOfDrill(scene);
  const others = ["master", "drill", ...scene.nodes.map(({ nodeId }) => nodeId)];
  for (const { nodeId } of copies) for (const other of others) scene.cluster.cut(nodeId, other);
  const router = routerOf(scene, "a");
  const name = { indexName, indexUuid: scene.index.uuid, shard, waitMs: 2000 };
  const hasSearched = settledProbe(router.searchShard(name, query));
  const hasWritten = settledProbe(router.write(indexName, write, name.waitMs));
  await scene.wait(name.waitMs + callGraceMs + toleranceMs);
  scene.findings.expect(hasWritten(), "deadline", () => "a write ignores its time limit");
  const hasPrimary = (): boolean => shardOfDrill(scene).copies.some(isActive);
  if (await within(scene, 20_000, () => !hasPrimary())) {
    scene.coverage.count("shard without a primary");
    await scene.wait(toleranceMs);
    scene.findings.expect(hasSearched(), "deadline", () => "a search waits for a lost primary");
  }
  scene.cluster.cuts.clear();
  await within(scene, 30_000, hasSearched);
}

/** A primary misses its replacement, and a client still sends its searches there. */
async function replacedPrimary(scene: Scene): Promise<void> {
  const { state } = scene;
  const node = nodeOf(scene, "primary");
  scene.cluster.cut(node.nodeId, "master");
  await within(scene, 60_000, () => hasOtherPrimary(scene, node));
  const [outcome] = await routerOf(scene, "a").write(indexName, write);
  await scene.wait(termAgeMsMax + toleranceMs);
  const outdated = routerOf(scene, "b", { routing: routingIn(() => state) });
  const result = (await outdated.search(indexName, query))[shardOfDrill(scene).number];
  const isIncomplete = result?.result === "found" && !Buffer.from(result.bytes).includes(id);
  const isWrong = isIncomplete && outcome?.result === "created";
  scene.findings.expect(!isWrong, "search", () => `${node.nodeId} omits an acknowledged write`);
  scene.cluster.cuts.clear();
}

/** A node cannot call the masters. Another node or the leader names a newer version. */
async function oldState(scene: Scene, random: Random): Promise<void> {
  const watch = new StateWatch(scene.cluster.clock);
  const stopping = new AbortController();
  const link = { isCut: false };
  const snapshots: Watch = async function* () {
    await scene.wait(scene.config.delayMsMax);
    for (const bytes of link.isCut ? [] : [...snapshotEvents(scene.state)]) {
      if (bytes !== undefined) yield messages.ClusterStateEvent.deserialize(bytes);
    }
  };
  scene.run("watch", () => watch.follow(snapshots, silentLogger, stopping.signal));
  const untilCurrent = (): Promise<boolean> => watch.untilCurrent();
  const router = routerOf(scene, "a", { routing: watch.view, untilCurrent });
  await scene.wait(toleranceMs);
  link.isCut = true;
  const patch = { custom: { "index.max_result_window": "10" } };
  await scene.propose({ kind: "index.settings", name: indexName, patch });
  if (chance(random, 0.5)) {
    const isConfirmed = await watch.awaitVersion(scene.state.version);
    scene.findings.expect(!isConfirmed, "old state", () => "a missing version is confirmed");
  } else {
    scene.onLeaderVersion = watch.noteLeaderVersion.bind(watch);
    await scene.wait(5000);
  }
  const [early] = await router.write(indexName, write);
  const isRejected = early?.result === "unavailable";
  scene.findings.expect(isRejected, "old state", () => `a write is ${early?.result}`);
  link.isCut = false;
  await scene.wait(toleranceMs);
  const [late] = await router.write(indexName, write);
  const isServed = late?.result === "created";
  scene.findings.expect(isServed, "old state", () => `a later write is ${late?.result}`);
  scene.onLeaderVersion = undefined;
  stopping.abort();
}

/** The connection closes after the primary has applied a write, and the router repeats it. */
async function resetConnection(scene: Scene): Promise<void> {
  const { cluster } = scene;
  const real = linksOver(cluster.networkOf("drill"), cluster.clock);
  let isReset = false;
  const call: typeof real.call = async (...args) => {
    const response = await real.call(...args);
    const { refusal } = response as { readonly refusal?: string };
    if (isReset || refusal !== "REFUSAL_NONE") return response;
    isReset = true;
    throw new CallError(status.UNAVAILABLE, "the connection was reset");
  };
  const [outcome] = await routerOf(scene, "a", { links: { call } }).write(indexName, write);
  const isOnce = outcome?.result === "created";
  scene.findings.expect(isOnce, "repetition", () => `a repeated write is ${outcome?.result}`);
}

function shardOfDrill({ index: { shards } }: Scene): ShardRecord {
  return assertDefined(shards[shardOf(id, shards.length)], "the document has a shard");
}

function nodeOf(scene: Scene, role: "primary" | "replica"): LibraryNode {
  const copy = shardOfDrill(scene).copies.find((one) => one.role === role);
  const node = scene.nodes.find(({ nodeId }) => nodeId === copy?.nodeId);
  return assertDefined(node, `the shard has a ${role}`);
}

function hasOtherPrimary(scene: Scene, { nodeId }: LibraryNode): boolean {
  const primary = primaryOf(shardOfDrill(scene));
  return primary !== undefined && isActive(primary) && primary.nodeId !== nodeId;
}

export function routerOf(scene: Scene, name: string, given: Partial<RouterDeps> = {}): Router {
  const { cluster, config } = scene;
  const deps = {
    routing: routingIn(() => scene.state),
    links: linksOver(cluster.networkOf("drill"), cluster.clock),
    clock: cluster.clock,
    stopping: new AbortController().signal,
    engine: { kind: "memory-1" },
  };
  return new Router({ ...deps, ...given }, `drill ${name}`, config.tuning.batchBytesTarget);
}

async function within(scene: Scene, waitMsMax: number, holds: () => boolean): Promise<boolean> {
  const endMs = scene.nowMs + waitMsMax;
  while (!holds() && scene.nowMs < endMs) await scene.wait(100);
  return holds();
}
