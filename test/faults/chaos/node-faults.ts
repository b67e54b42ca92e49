/** Faults of data nodes. The plan has one at a time. */
import { setTimeout as wait } from "node:timers/promises";

import { eventually } from "../../support/processes.js";
import type { DataNode } from "./data-nodes.js";
import type { FaultContext } from "./fault-context.js";
import { backOffMs, formWithinMs, promotionPollMs, promotionWithinMs } from "./limits.js";
import { registrationSuspendAfterMs, servingMs } from "./limits.js";
import type { Fault, NodeFaultKind } from "./plan.js";
import { isSameShard, replicatedShards, type ShardPlace } from "./shard-routing.js";

type Context = Pick<FaultContext, "nodes" | "cluster" | "over" | "suspension">;
type Hold = (durationMs: number) => Promise<void>;

/** Affects data nodes until `hold` resolves. Returns a description, or undefined if it failed. */
export async function onDataNodes(
  fault: Fault<NodeFaultKind>,
  context: Context,
  hold: Hold,
): Promise<string | undefined> {
  const { kind, choice, durationMs } = fault;
  const { nodes } = context;
  await untilServing(context);
  await hold(servingMs);
  if (context.over.aborted || context.suspension.isActive) return undefined;
  if (kind === "node-restart") return restartUnnoticed(fault, context);
  if (kind === "node-kill-twice") return killTwice(fault, context, hold);
  const { all } = nodes;
  const one = all.slice(choice % all.length).slice(0, 1);
  const targets = kind === "node-kill-all" || kind === "node-power" ? all : one;
  if (kind === "node-pause") {
    for (const { process } of targets) process.signal("SIGSTOP");
    await hold(durationMs);
    for (const { process } of targets) process.signal("SIGCONT");
    return describe(targets, durationMs);
  }
  if (kind === "node-power") {
    for (const { process } of targets) process.signal("SIGSTOP");
    for (const { disk, process } of targets) disk.cutPower(process.pid);
  }
  const wereRunning = await Promise.all(targets.map((node) => nodes.kill(node)));
  await hold(durationMs);
  for (const node of targets) nodes.start(node);
  return wereRunning.every(Boolean) ? describe(targets, durationMs) : undefined;
}

/** On a slow machine, the planned pause can end before the nodes have served a request. */
async function untilServing(context: Context): Promise<void> {
  const { nodes, over } = context;
  await nodes.untilListening();
  const endMs = performance.now() + promotionWithinMs;
  while (performance.now() < endMs && !over.aborted) {
    if ((await readShards(context)).every(({ primary }) => primary !== undefined)) return;
    await wait(backOffMs);
  }
}

/**
 * A refused connection would reveal the crash, so no packet of a data node reaches a master
 * meanwhile. The leader waits longer if all nodes are silent.
 */
async function restartUnnoticed({ choice }: Fault, context: Context): Promise<string | undefined> {
  const { nodes, cluster, suspension } = context;
  const before = await chooseShard(choice, context);
  if (before?.primary === undefined) return undefined;
  const node = nodes.named(before.primary);
  const silence = { kind: "mute", for: cluster.places.all.map(({ address }) => address) } as const;
  const registrationsCount = nodes.countInLog(node, "registered");
  for (const { place } of nodes.all) cluster.places.addFault(place, silence);
  try {
    await nodes.kill(node);
    nodes.start(node);
    await nodes.untilListening();
  } finally {
    for (const { place } of nodes.all) cluster.places.removeFault(place, silence);
  }
  const isRegistered = (): true | undefined =>
    nodes.countInLog(node, "registered") > registrationsCount || undefined;
  await suspension.ifSlow(
    () => eventually(`${node.nodeId} registers again`, isRegistered, formWithinMs),
    registrationSuspendAfterMs,
  );
  const after = (await readShards(context)).find((one) => isSameShard(one, before));
  if (after?.term !== before.term) return undefined;
  return `${node.nodeId} is still the primary of ${nameOf(before)} in term ${String(after.term)}`;
}

/** Kills a primary, and its successor as soon as a master names it. */
async function killTwice(
  { choice, durationMs }: Fault,
  context: Context,
  hold: Hold,
): Promise<string | undefined> {
  const { nodes, over } = context;
  const before = await chooseShard(choice, context);
  if (before?.primary === undefined) return undefined;
  const first = nodes.named(before.primary);
  await nodes.kill(first);
  const endMs = performance.now() + promotionWithinMs;
  let successor: string | undefined;
  while (successor === undefined && performance.now() < endMs && !over.aborted) {
    await hold(promotionPollMs);
    const after = (await readShards(context)).find((one) => isSameShard(one, before));
    if (after?.primary !== first.nodeId) successor = after?.primary;
  }
  const targets = successor === undefined ? [first] : [first, nodes.named(successor)];
  await Promise.all(targets.map((node) => nodes.kill(node)));
  await hold(durationMs);
  for (const node of targets) nodes.start(node);
  if (successor === undefined) return undefined;
  return `the primaries of ${nameOf(before)}: ${describe(targets, durationMs)}`;
}

/** Waits for a shard with a primary and a started replica. Prefers those with more replicas. */
async function chooseShard(choice: number, context: Context): Promise<ShardPlace | undefined> {
  const endMs = performance.now() + promotionWithinMs;
  while (performance.now() < endMs && !context.over.aborted) {
    const all = await readShards(context);
    const shards = all.filter(({ primary }) => primary !== undefined);
    const most = Math.max(2, ...shards.map(({ started }) => started.length));
    const best = shards.filter(({ started }) => started.length === most);
    if (best.length > 0) return best[choice % best.length];
    await wait(backOffMs);
  }
  return undefined;
}

function readShards({ cluster, suspension }: Context): Promise<ShardPlace[]> {
  return suspension.ifSlow(() => replicatedShards(cluster));
}

function nameOf({ index, shard }: ShardPlace): string {
  return `${index}:${String(shard)}`;
}

function describe(nodes: readonly DataNode[], durationMs: number): string {
  return `${nodes.map(({ nodeId }) => nodeId).join(", ")} for ${String(durationMs)} ms`;
}
