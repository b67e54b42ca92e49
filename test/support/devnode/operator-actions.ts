/** A human operator's actions on a `DevNodeCluster`. Most of them advance the virtual time. */
import type { FindingsReport } from "../../../src/master/api/findings-report.js";
import type { ClusterState, NodeIntent } from "../../../src/common/model/model.js";
import { runSimulatedAdmin, serviceOf } from "../cli/simulated-admin.js";
import { inBackground } from "../cli/simulated-rollout.js";
import { anyTier, indexCreate } from "../state/commands.js";
import { reportAsOpening } from "./opening-copies.js";
import type { DevNodeCluster } from "./dev-node-cluster.js";
import { findingsMonitorOf } from "./simulated-findings.js";
import type { SimulatedMachine } from "./simulated-node.js";

export async function joinNode(
  cluster: DevNodeCluster,
  nodeId: string,
  machine: SimulatedMachine = {},
): Promise<void> {
  inBackground(cluster.addNode(nodeId, machine).start());
  await cluster.clock.advance(2_000);
}

/** Starts a stopped node, which reports its shard copies as initializing for `openingMs`. */
export async function startNode(
  cluster: DevNodeCluster,
  nodeId: string,
  openingMs = 0,
): Promise<void> {
  const { clock } = cluster;
  const node = cluster.node(nodeId);
  const openingEndsAtMs = clock.monotonicMs() + openingMs;
  reportAsOpening(node, () => clock.monotonicMs() < openingEndsAtMs);
  inBackground(node.start());
  await clock.advance(5_000);
}

export function stopNode(cluster: DevNodeCluster, nodeId: string): Promise<void> {
  return cluster.runUntilDone(cluster.node(nodeId).stop());
}

/** Writes a document to shard 0. Throws unless the write is acknowledged. */
export async function writeDocument(
  cluster: DevNodeCluster,
  indexName: string,
  id: string,
): Promise<void> {
  const write = cluster.write(indexName, 0, { id, body: id });
  const isAcknowledged = await cluster.runUntilDone(write);
  if (!isAcknowledged) throw new Error(`${id} was not acknowledged`);
}

/** Restores the masters from a backup, and waits until the nodes have reported their shards. */
export async function restoreBackup(cluster: DevNodeCluster, backup: ClusterState): Promise<void> {
  await cluster.runUntilDone(cluster.restore(backup), 400_000);
  await cluster.clock.advance(15_000);
}

/** Runs the command-line tool quidditch-admin against the cluster. */
export function runCommand(
  cluster: DevNodeCluster,
  argumentsText: string,
): ReturnType<typeof runSimulatedAdmin> {
  return cluster.runUntilDone(runSimulatedAdmin(cluster, argumentsText));
}

/** Creates an index without waiting for its copies. */
export function requestIndex(
  cluster: DevNodeCluster,
  name: string,
  numberOfShards: number,
  numberOfReplicas: number,
): Promise<void> {
  return cluster.propose(indexCreate(name, { numberOfShards, numberOfReplicas, tiering: anyTier }));
}

/** Creates an index, and advances the time until all its copies are started. */
export async function startIndex(
  cluster: DevNodeCluster,
  name: string,
  shardsCount: number,
  replicasCount: number,
): Promise<void> {
  await requestIndex(cluster, name, shardsCount, replicasCount);
  if (!(await cluster.untilComplete(name))) throw new Error(`${name} does not start`);
}

/** Announces a planned action, such as a drain, as user "eve". It never expires by default. */
export function setIntent(
  cluster: DevNodeCluster,
  intent: NodeIntent["kind"],
  nodeId: string,
  expiresAtMs = 0,
): Promise<void> {
  const details = { replacementId: "", owner: "eve", reason: "", expiresAtMs };
  return cluster.propose({ kind: "node.intent", nodeId, intent, ...details });
}

/** Calls a method of the master's gRPC API, and advances the time until it responds. */
export function callMaster<Response>(
  cluster: DevNodeCluster,
  method: string,
  request: object = {},
): Promise<Response> {
  const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
  const callHandler = serviceOf(cluster);
  return cluster.runUntilDone(callHandler(method, request, caller) as Promise<Response>);
}

/** Returns the problems that the master currently diagnoses in the cluster. */
export async function findingsOf(cluster: DevNodeCluster): Promise<FindingsReport> {
  const monitor = findingsMonitorOf(cluster);
  const isForwarded = false; // The caller is a client, not another master.
  try {
    return await cluster.runUntilDone(monitor.report(isForwarded));
  } finally {
    monitor.close();
  }
}
