/**
 * Data nodes of another build are replaced by this build, one after the other, and then the other
 * way around, while clients create indices and write documents to them at once.
 */
import { rmSync } from "node:fs";
import { dirname, join } from "node:path";

import { setTimeout as wait } from "node:timers/promises";

import { ProcessCluster } from "../support/process-cluster.js";
import { devnodeProgram, eventually, freePorts } from "../support/processes.js";
import type { ManagedProcess } from "../support/processes.js";
import { DocumentWriters } from "./document-writers.js";
import type { RollingOptions } from "./rolling.js";

const nodesCount = 3;
const patienceMs = 120_000;
/** Lines that a data node logs if its files are damaged or incomplete. */
const badEvents = /"event":"(shard-damaged|shard-not-loaded|new-copies-unreadable|server-failed)"/;

/** Returns what went wrong. */
export async function rollNodes(options: RollingOptions): Promise<readonly string[]> {
  const cluster = await ProcessCluster.create();
  options.onExit(() => {
    for (const master of cluster.masters) master.signal("SIGKILL");
    rmSync(cluster.directory, { recursive: true, force: true });
  });
  try {
    return await rollThrough(cluster, options);
  } finally {
    await cluster.close();
  }
}

async function rollThrough(
  cluster: ProcessCluster,
  { oldProgram, steadyMs, say }: RollingOptions,
): Promise<readonly string[]> {
  const oldNode = join(dirname(oldProgram), "quidditch-devnode");
  cluster.startAll();
  const ports = await freePorts(nodesCount);
  cluster.nodeProgram = oldNode;
  const nodes = ports.map((port, at) => cluster.addNode(`n${String(at + 1)}`, port));
  const clients = new DocumentWriters({
    masters: cluster.configs.map((_, at) => cluster.grpcAddress(at)),
    nodes: new Map(nodes.map(({ name }, at) => [name, ports[at] ?? 0])),
  });
  const isGreen = async (): Promise<true | undefined> => {
    const state = await clients.state();
    const healthy = state.nodes.filter(({ status }) => status === "NODE_STATUS_HEALTHY");
    const isWhole = state.status === "CLUSTER_STATUS_GREEN" && healthy.length === nodesCount;
    return isWhole || undefined;
  };
  const untilGreen = (): Promise<true> => eventually("all copies are started", isGreen, patienceMs);
  const exchange = async (
    node: ManagedProcess,
    program: string,
    isKilled: boolean,
  ): Promise<void> => {
    await untilGreen();
    if (isKilled) {
      // The older release does not find all new copies that a killed node leaves: see docs/upgrade.md.
      const startsCount = registrationsOf(node);
      await node.kill();
      node.start();
      // The masters may not have noticed yet that the node was away.
      await eventually(
        `${node.name} is back`,
        () => registrationsOf(node) > startsCount || undefined,
        patienceMs,
      );
      await untilGreen();
    }
    await node.stop();
    node.program = program;
    node.start();
    await wait(steadyMs);
  };
  try {
    await untilGreen();
    say("three data nodes of the old build serve");
    for (const node of nodes) await exchange(node, devnodeProgram, false);
    await untilGreen();
    say(`three data nodes of this build serve; ${countsOf(clients)}`);
    for (const [at, node] of nodes.entries()) {
      const isKilled = at === 1;
      await exchange(node, oldNode, isKilled);
      say(`${node.name} ${isKilled ? "was killed" : "stopped"} and runs the old build again`);
    }
    await clients.stop();
    await untilGreen();
    say(countsOf(clients));
    const found = nodes.flatMap((node) =>
      node
        .log()
        .split("\n")
        .filter((line) => badEvents.test(line))
        .map((line) => `${node.name} logged ${line}`),
    );
    return [...(await clients.judge()), ...found];
  } finally {
    await clients.stop();
    clients.close();
  }
}

function registrationsOf(node: ManagedProcess): number {
  return node.log().split('"event":"registered"').length - 1;
}

function countsOf({ indicesCount, documentsCount }: DocumentWriters): string {
  return `${String(documentsCount)} documents were acknowledged in ${String(indicesCount)} indices`;
}
