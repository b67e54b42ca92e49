/**
 * Data nodes of another build are replaced by this build, one after the other, and then the other
 * way around, while clients create indices and write documents to them at once. The masters are
 * upgraded in between, so the nodes of each build meet the masters of each build. At last,
 * `quidditch-node` is upgraded for good, and converts its copies if they have disk format 1.
 */
import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

import { setTimeout as wait } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { exitCode } from "../../../src/common/base/errors.js";
import { markedFormat } from "../../../src/node/library/data-directory.js";
import { diskFiles } from "../../../src/node/library/files.js";
import { featureVersions } from "../../../src/master/state/versions.js";
import { MasterClient } from "../../support/master-client.js";
import { finishUpgrade, untilFormat2 } from "../../support/node/cluster-requests.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { send } from "../../support/node/http-requests.js";
import {
  eventually,
  freePorts,
  masterProgram,
  type ManagedProcess,
} from "../../support/processes.js";
import { DocumentWriters } from "./document-writers.js";
import { requireNoIgnoredOptions } from "./new-features.js";
import { featureVersionsOf } from "./feature-versions.js";
import { HttpWriters } from "./http-writers.js";
import { requireNewFeatures, requireNodeHint, requireUpgradeHints } from "./new-features.js";
import type { RollingOptions } from "./rolling.js";
import { UnmappedKeys } from "./unmapped-keys.js";
import type { Writers } from "./writers.js";
import { checkLimitedTokens } from "./limited-tokens.js";

const nodeIds = ["n1", "n2", "n3"];
const documentsPerStepCountMin = 30;
const patienceMs = 120_000;
/** Lines that a data node logs if its files are damaged or incomplete. */
const badEvents =
  /"event":"(shard-damaged|shard-failed|shard-not-loaded|new-copies-unreadable|server-failed|conversion-failed)"/;

interface Started {
  readonly nodes: readonly ManagedProcess[];
  readonly clients: Writers;
}

/** Starts the nodes with `program`, and the clients that fit them. */
type Start = (cluster: ProcessCluster, program: string) => Promise<Started>;

const startByProgram: Readonly<Record<string, Start>> = {
  "quidditch-node": async (cluster, program) => {
    cluster.nodeProgram = program;
    for (const nodeId of nodeIds) await cluster.launch(nodeId);
    const nodes = cluster.nodes.map((node) => node.process);
    return { nodes, clients: new HttpWriters(cluster.nodes) };
  },
  "quidditch-devnode": async (cluster, program) => {
    const ports = await freePorts(nodeIds.length);
    cluster.nodeProgram = program;
    const nodes = nodeIds.map((nodeId, at) => cluster.addNode(nodeId, ports[at] ?? 0));
    const clients = new DocumentWriters({
      masters: cluster.configs.map((_, at) => cluster.grpcAddress(at)),
      nodes: new Map(nodes.map(({ name }, at) => [name, ports[at] ?? 0])),
    });
    return { nodes, clients };
  },
};

/** Runs once for each data node that the old build has. Returns what went wrong. */
export async function rollNodes(options: RollingOptions): Promise<readonly string[]> {
  const problems: string[] = [];
  let isFrom07 = false;
  for (const [name, start] of Object.entries(startByProgram)) {
    const oldNode = join(dirname(options.oldProgram), name);
    if (!existsSync(oldNode)) continue;
    const cluster = await ProcessCluster.create();
    let started: Started | undefined;
    options.onExit(() => {
      for (const child of [...cluster.masters, ...(started?.nodes ?? [])]) child.signal("SIGKILL");
      rmSync(cluster.directory, { recursive: true, force: true });
    });
    try {
      for (const master of cluster.masters) master.program = options.oldProgram;
      cluster.startAll();
      started = await start(cluster, oldNode);
      await untilGreen(cluster);
      const { current } = await featureVersionsOf([cluster.grpcAddress(0)]);
      isFrom07 ||= current >= featureVersions.diskFormats;
      problems.push(...(await rollThrough(cluster, started, name, options)));
    } finally {
      await started?.clients.stop();
      started?.clients.close();
      await cluster.close();
    }
  }
  if (isFrom07) {
    await checkLimitedTokens(options);
    options.say("the old masters and nodes reject a limited token");
  }
  return problems;
}

async function rollThrough(
  cluster: ProcessCluster,
  { nodes, clients }: Started,
  name: string,
  { oldProgram, steadyMs, say }: RollingOptions,
): Promise<readonly string[]> {
  const exchange = async (node: ManagedProcess, master: string): Promise<void> => {
    await node.stop();
    node.program = join(dirname(master), name);
    await startAgain(cluster, node);
    await wait(steadyMs);
    await untilMoreAcknowledged(clients);
  };
  await untilGreen(cluster);
  await untilMoreAcknowledged(clients);
  say(`three nodes run ${name} of the old build`);
  const { current } = await featureVersionsOf([cluster.grpcAddress(0)]);
  const hasFormat2 = name === "quidditch-node" && current >= featureVersions.diskFormats;
  const exchangeAll = async (program: string): Promise<void> => {
    for (const node of nodes) await exchange(node, program);
  };
  await exchangeAll(masterProgram);
  say(`three nodes run ${name} of this build; ${countsOf(clients)}`);
  for (const [at, master] of cluster.masters.entries()) {
    await master.stop();
    master.program = masterProgram;
    master.start();
    await untilGreen(cluster, at);
    if (current < featureVersions.snapshots) await requireUpgradeHints(cluster, at);
  }
  say("the masters run this build");
  const keys = hasFormat2 ? await UnmappedKeys.write(cluster) : undefined;
  for (const [at, node] of nodes.entries()) {
    const isKilled = at === 1;
    if (isKilled) await node.kill();
    // An older devnode does not find all new copies that a killed one leaves: see
    // docs/go-nodes-and-protocol.md. An older quidditch-node logs an error for an unfinished copy.
    if (isKilled && (name === "quidditch-devnode" || hasUnfinishedCopy(cluster, node))) {
      await startAgain(cluster, node);
    }
    await exchange(node, oldProgram);
    await keys?.requireFound(cluster.node(at));
    say(`${node.name} ${isKilled ? "was killed" : "stopped"} and runs the old build again`);
  }
  if (keys !== undefined) {
    await finishUpgrade(cluster);
    await upgradeFrom07(cluster, nodes, (node) => exchange(node, masterProgram));
    say("empty copies have recovered between nodes of both builds");
    await keys.requireFound(cluster.node());
    say("both builds find each document by keys outside its mapping");
  } else if (name === "quidditch-node") {
    await convert(cluster, nodes, (node) => exchange(node, masterProgram));
    await untilMoreAcknowledged(clients);
    say("all indices have format 2, and the old build refuses a converted directory");
  }
  await clients.stop();
  await untilGreen(cluster);
  say(countsOf(clients));
  const found = nodes.flatMap(badEventsOf);
  return [...(await clients.judge()), ...found];
}

function badEventsOf(node: ManagedProcess): string[] {
  const lines = node.log().split("\n");
  return lines.filter((line) => badEvents.test(line)).map((line) => `${node.name} logged ${line}`);
}

function hasUnfinishedCopy(cluster: ProcessCluster, node: ManagedProcess): boolean {
  const shards = join(cluster.directory, node.name, "shards");
  return readdirSync(shards).some((name) => !existsSync(join(shards, name, "shard.json")));
}

/** Upgrades nodes of the old build, and kills one of them after its first conversion. */
async function convert(
  cluster: ProcessCluster,
  nodes: readonly ManagedProcess[],
  upgrade: (node: ManagedProcess) => Promise<void>,
): Promise<void> {
  const [killed, last] = [assertDefined(nodes[0], "a node"), assertDefined(nodes.at(-1), "a node")];
  const [oldProgram, dataDir] = [killed.program, join(cluster.directory, killed.name)];
  await finishUpgrade(cluster);
  for (const node of nodes.slice(0, -1)) await upgrade(node);
  if ((await markedFormat(diskFiles, dataDir)) !== 1) {
    throw new Error(`${killed.name} uses format 2 although ${last.name} runs the old build`);
  }
  await requireNodeHint(cluster, last.name);
  const interrupt = async (): Promise<void> => {
    const hasBegun = (): true | undefined => killed.log().includes("conversion-done") || undefined;
    await eventually(`${killed.name} has converted a copy`, hasBegun, patienceMs);
    await killed.kill();
    await requireRefusal(killed, oldProgram, dataDir);
    await startAgain(cluster, killed);
  };
  await Promise.all([upgrade(last), interrupt()]);
  await untilFormat2(cluster);
  await requireNewFeatures(cluster);
}

async function requireRefusal(
  node: ManagedProcess,
  oldProgram: string,
  dataDir: string,
): Promise<void> {
  const listing = (): string =>
    ["", ...readdirSync(dataDir, { recursive: true, encoding: "utf8" })]
      .map((name) => `${name} ${statSync(join(dataDir, name)).ctimeMs}`)
      .join();
  const [before, program] = [listing(), node.program];
  node.program = oldProgram;
  node.start();
  await eventually("the old build has exited", () => !node.isRunning || undefined, patienceMs);
  const { code } = await node.exit();
  if (code !== exitCode.dataRefused)
    throw new Error(`the old build exited with status ${String(code)}`);
  if (listing() !== before) throw new Error("the old build has changed a converted directory");
  node.program = program;
}

/** Waits for the registration first, because the masters may not have noticed the absence. */
async function startAgain(cluster: ProcessCluster, node: ManagedProcess): Promise<void> {
  const startsCount = registrationsOf(node);
  node.start();
  const isBack = (): true | undefined => registrationsOf(node) > startsCount || undefined;
  await eventually(`${node.name} is back`, isBack, patienceMs);
  await untilGreen(cluster);
}

async function untilGreen(cluster: ProcessCluster, masterAt = 0): Promise<void> {
  const client = new MasterClient(cluster.grpcAddress(masterAt));
  const isGreen = async (): Promise<true | undefined> => {
    const state = await client.state("CONSISTENCY_LINEARIZABLE", 3_000);
    const healthy = state.nodes.filter(({ status }) => status === "NODE_STATUS_HEALTHY");
    const isWhole = state.status === "CLUSTER_STATUS_GREEN" && healthy.length === nodeIds.length;
    return isWhole || undefined;
  };
  try {
    await eventually("all copies are started", isGreen, patienceMs);
  } finally {
    client.close();
  }
}

/** Ensures that each mix of builds has stored documents. */
async function untilMoreAcknowledged(clients: Writers): Promise<void> {
  const count = clients.documentsCount + documentsPerStepCountMin;
  const isReached = (): true | undefined => clients.documentsCount >= count || undefined;
  await eventually("more documents are acknowledged", isReached, patienceMs);
}

function registrationsOf(node: ManagedProcess): number {
  return node.log().split('"event":"registered"').length - 1;
}

function countsOf({ indicesCount, documentsCount }: Writers): string {
  return `${String(documentsCount)} documents were acknowledged in ${String(indicesCount)} indices`;
}

async function upgradeFrom07(
  cluster: ProcessCluster,
  nodes: readonly ManagedProcess[],
  upgrade: (node: ManagedProcess) => Promise<unknown>,
): Promise<void> {
  for (const node of nodes) {
    await upgrade(node);
    await renewReplicas(cluster);
    if (node === nodes[0]) await requireNoIgnoredOptions(cluster);
  }
}

/** Each node gets empty copies from both others. Only two nodes with format 3 can use an image. */
async function renewReplicas(cluster: ProcessCluster): Promise<void> {
  for (const count of [0, nodeIds.length - 1, 1]) {
    await send(cluster.node(), "PUT /_all/_settings", { number_of_replicas: count });
    await untilGreen(cluster);
  }
}
