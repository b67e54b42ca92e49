/** Empties the data nodes that a lower `dataNodes.replicas` removes, and later forgets them. */
import type { Clock } from "../../common/base/clock.js";
import { exitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { shellWord } from "../../common/base/text.js";
import { pause } from "../../common/host/pause.js";
import { numberOf } from "./master-facts.js";
import { drainKind, intentOf, type Masters, type Progress, isRunning } from "./masters.js";

export interface Scale {
  /** The name of the StatefulSet. Its pods and nodes have this name, a hyphen and a number. */
  readonly name: string;
  readonly count: number;
}

export interface ScalingDeps {
  readonly masters: Masters;
  readonly clock: Clock;
  readonly say: (line: string) => void;
}

const pollMs = 1_000;
/** A copy can be stuck for a moment, for example while another pod restarts. */
const stuckMsMax = 20_000;
const leaderlessMsMax = 60_000;
const stopMsMax = 120_000;

/**
 * Resolves when the surplus nodes have nothing that the cluster needs. It can be repeated.
 *
 * @throws FatalError if a copy cannot leave its node. The drains are then cancelled.
 */
export async function drainSurplus(scale: Scale, deps: ScalingDeps): Promise<void> {
  const { masters, clock, say } = deps;
  let unstuckAtMs = clock.monotonicMs();
  let lastLine = "";
  await repeat(deps, async () => {
    await cancelDrains(masters, (nodeId) => !isSurplus(nodeId, scale));
    const surplus = (await masters.dataNodes()).filter((one) => isSurplus(one.node_id, scale));
    for (const node of surplus.filter((one) => intentOf(one, drainKind) === undefined)) {
      await masters.drain(node.node_id, `dataNodes.replicas is ${scale.count}`);
    }
    const intents = await masters.intents();
    const drains = surplus.map(({ node_id: nodeId }) => ({
      nodeId,
      progress: intents.find(({ intent }) => intent.node_id === nodeId && intent.kind === drainKind)
        ?.progress,
    }));
    const left = drains.filter(({ progress }) => progress?.is_empty !== true);
    const line = left
      .map((one) => `${one.nodeId}: ${one.progress?.copies_left ?? "?"} left`)
      .join();
    if (line !== lastLine) say(line === "" ? "the surplus nodes are empty" : `copies of ${line}`);
    lastLine = line;
    const [stuck] = left.flatMap(({ nodeId, progress }) => whyStuck(nodeId, progress) ?? []);
    const isMoving = left.some(({ progress }) => (progress?.moving_count ?? 0) > 0);
    if (stuck === undefined || isMoving) unstuckAtMs = clock.monotonicMs();
    if (clock.monotonicMs() - unstuckAtMs < stuckMsMax) return left.length === 0;
    await cancelDrains(masters, () => true);
    const text = `cannot lower dataNodes.replicas to ${scale.count}, so no pod is removed: ${stuck}`;
    throw new FatalError(refusedExit, text);
  });
}

/** Waits until the surplus nodes have stopped, and ends all drains that the hooks have begun. */
export async function forgetSurplus(scale: Scale, deps: ScalingDeps): Promise<void> {
  const { masters, clock } = deps;
  const endMs = clock.monotonicMs() + stopMsMax;
  await repeat(deps, async () => {
    await cancelDrains(masters, (nodeId) => !isSurplus(nodeId, scale));
    const surplus = (await masters.dataNodes()).filter((one) => isSurplus(one.node_id, scale));
    const running = surplus.find(isRunning);
    if (running !== undefined && clock.monotonicMs() < endMs) return false;
    if (running !== undefined) {
      throw new FatalError(refusedExit, `${running.node_id} has not stopped, and stays drained`);
    }
    for (const node of surplus) await masters.removeNode(node.node_id);
    await cancelDrains(masters, () => true);
    return true;
  });
}

function isSurplus(nodeId: string, scale: Scale): boolean {
  return numberOf(nodeId, scale) >= scale.count;
}

async function cancelDrains(masters: Masters, isMeant: (nodeId: string) => boolean): Promise<void> {
  for (const { intent, isOwn } of await masters.intents()) {
    if (!isOwn || intent.kind !== drainKind || !isMeant(intent.node_id)) continue;
    await masters.undrain(intent.node_id);
  }
}

function whyStuck(nodeId: string, progress: Progress | null | undefined): string | undefined {
  const { stuck: [stuck] = [], last_copies: [last] = [] } = progress ?? {};
  if (stuck !== undefined) {
    const shard = `[${stuck.copy?.index_name}][${stuck.copy?.shard_id}]`;
    return `${shard} cannot leave ${nodeId}: ${stuck.advice?.text ?? stuck.decision?.text}`;
  }
  if (last === undefined) return undefined;
  const remedy = last.is_deleted
    ? `the index is deleted; to give it up: quidditch-admin index purge -- ${shellWord(last.index_uuid)}`
    : "see quidditch-admin status";
  return `${nodeId} has the last copy of [${last.index_name}][${last.shard_id}]: ${remedy}`;
}

/** Runs the step until it returns true. An election does not end this. */
async function repeat({ clock }: ScalingDeps, step: () => Promise<boolean>): Promise<void> {
  for (let respondedAtMs = clock.monotonicMs(); ;) {
    try {
      if (await step()) return;
      respondedAtMs = clock.monotonicMs();
    } catch (thrown) {
      const isTemporary = thrown instanceof FatalError && thrown.exit === exitCode.temporary;
      if (!isTemporary || clock.monotonicMs() - respondedAtMs > leaderlessMsMax) throw thrown;
    }
    await pause(clock, pollMs);
  }
}
