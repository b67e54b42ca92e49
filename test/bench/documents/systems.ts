/** The clusters that the benchmark of documents compares. Both have the same REST API. */
import { rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { ProcessCluster } from "../../support/process-cluster.js";
import { eventually, type ManagedProcess } from "../../support/processes.js";
import type { Run } from "../compare.js";
import type { Lifetime } from "../lifetime.js";
import { type HttpNode, startOpenSearchNodes } from "../opensearch-nodes.js";
import { lifetimeMs } from "../processor-time.js";
import { opensearchProgram } from "../programs.js";
import { callHttp } from "../ready/http-calls.js";
import { mappings } from "./corpus.js";

export interface System {
  readonly name: string;
  readonly nodes: readonly HttpNode[];
  /** Empty for OpenSearch, whose data nodes also manage the cluster. */
  readonly masters: readonly ManagedProcess[];
}

export const patienceMs = 180_000;
/** A system is idle if it uses less than this share of one processor. */
const idleShare = 0.25;
const idleCheckMs = 100;
const pauseMsMax = 650;

/** Starts quidditch-node, and OpenSearch with the options of its program, if the run has one. */
export async function startSystems(
  { lifetime, only, say }: Run,
  nodesCount: 1 | 2 | 3,
  nodeFlags: readonly string[] = [],
): Promise<System[]> {
  say("starting the clusters");
  const cluster = await ProcessCluster.start(nodesCount === 3 ? 3 : 1, nodesCount, { nodeFlags });
  closeAtEnd(lifetime, cluster);
  const own = { name: "quidditch", nodes: cluster.nodes, masters: cluster.masters };
  const peer = only === undefined ? await startOpenSearch(lifetime, nodesCount) : undefined;
  return peer === undefined ? [own] : [own, peer];
}

/** Returns undefined if the run has no program for OpenSearch. */
export async function startOpenSearch(
  lifetime: Lifetime,
  nodesCount: 1 | 2 | 3,
): Promise<System | undefined> {
  if (opensearchProgram === undefined) return undefined;
  const roles = Array.from({ length: nodesCount }, () => "cluster_manager,data");
  const nodes = await startOpenSearchNodes(opensearchProgram, roles, lifetime);
  const peer = { name: "OpenSearch", nodes, masters: [] };
  await untilGreen(peer);
  return peer;
}

export function closeAtEnd(lifetime: Lifetime, cluster: ProcessCluster): void {
  const { nodes, masters } = cluster;
  lifetime.add({
    close: () => cluster.close(),
    killNow: () => {
      for (const one of masters) one.signal("SIGKILL");
      for (const { process } of nodes) process.signal("SIGKILL");
      rmSync(cluster.directory, { recursive: true, force: true });
    },
  });
}

/** Successive numbers select the nodes in turn, as the usual clients do. */
export function urlOf({ nodes }: System, number = 0): string {
  return nodes[number % nodes.length]?.url ?? "";
}

/** By default, both systems sync each write on both copies before they acknowledge it. */
export async function createIndex(system: System, name: string): Promise<void> {
  const settings = { number_of_shards: 3, number_of_replicas: 1 };
  await callHttp("PUT", `${urlOf(system)}/${name}`, { settings, mappings });
  await untilGreen(system);
}

export async function untilGreen({ nodes }: System): Promise<void> {
  const query = `wait_for_status=green&wait_for_nodes=${nodes.length}&wait_for_no_relocating_shards=true`;
  for (const { url } of nodes) {
    const health = (): Promise<string> => callHttp("GET", `${url}/_cluster/health?${query}`);
    await eventually("the cluster is green", health, patienceMs);
  }
}

export function processorMsOf({ nodes, masters }: System): number {
  const processes = [...nodes.map(({ process }) => process), ...masters];
  return processes.reduce((sum, one) => sum + (one.isRunning ? lifetimeMs(one.pid) : 0), 0);
}

/** The compiler of a JVM can stay busy for minutes, and would slow down the other system. */
export async function whileFrozen<Result>(
  systems: readonly System[],
  work: () => Promise<Result>,
): Promise<Result> {
  const processes = systems.flatMap(({ nodes }) => nodes.map(({ process }) => process));
  for (const one of processes) one.signal("SIGSTOP");
  try {
    return await work();
  } finally {
    for (const one of processes) one.signal("SIGCONT");
  }
}

/** Waits for background work, such as merges, so that it does not slow down the next load. */
export async function untilIdle(system: System, waitMsMax = 1000): Promise<void> {
  for (let waitedMs = 0; waitedMs < waitMsMax; waitedMs += idleCheckMs) {
    const beforeMs = processorMsOf(system);
    await sleep(idleCheckMs);
    if (processorMsOf(system) - beforeMs < idleShare * idleCheckMs) return;
  }
}

/** Like {@link untilIdle}, but work can also begin after a pause. Returns the time of its end. */
export async function endOfWorkMs(system: System): Promise<number> {
  let endMs = performance.now();
  while (performance.now() - endMs < pauseMsMax) {
    const beforeMs = processorMsOf(system);
    await sleep(idleCheckMs);
    if (processorMsOf(system) - beforeMs >= 2 * idleShare * idleCheckMs) endMs = performance.now();
  }
  return endMs;
}
