/**
 * One replacement as an operator does it, of a member that runs or has lost its disk: starts a
 * newcomer that waits to join, asks for it to take the old one's place, waits until it has, and
 * clears the place of the old one. Whatever else goes
 * wrong meanwhile, the outcome is read from the cluster's own list, never guessed.
 */
import { setTimeout as wait } from "node:timers/promises";

import { eventually } from "../support/processes.js";
import type { ChaosCluster, Member } from "./cluster.js";
import { adminTimeoutMs, healWithinMs, replaceWithinMs } from "./limits.js";
import type { FaultContext } from "./fault-context.js";
import { listMembers, replaceMember, textOf, type ListedMember } from "./operator.js";

const lookEveryMs = 300;
const calmAfterMs = 12_000;

/** Replaces `old`; what was done, or undefined when it could not be and nothing has changed. */
export async function replace(old: Member, context: FaultContext): Promise<string | undefined> {
  const { cluster, say, over } = context;
  const place = cluster.sparePlace();
  if (place === undefined) return undefined;
  const newcomer = cluster.join(place);
  const shouldContinue = (tookMs: number): boolean => tookMs < replaceWithinMs && !over.aborted;
  const why = await askUntilListed({ old, newcomer, cluster, shouldContinue });
  if (why === undefined) return finish(old, newcomer, context);
  // An answer that was lost may still have been a yes.
  await settleUnanswered();
  const members = await listedForSure(context);
  if (members.some((member) => member.node_id === newcomer.nodeId)) {
    return finish(old, newcomer, context);
  }
  old.leaving = false;
  await cluster.discard(newcomer);
  say(`${old.nodeId} was not replaced: ${why}`);
  return undefined;
}

/**
 * Wipes the disk of `old` and starts it under its name. It has forgotten what it promised, so it
 * must end without ever taking part; then a newcomer replaces it, however long that takes.
 */
export async function replaceWiped(
  old: Member,
  context: FaultContext,
): Promise<string | undefined> {
  const { cluster, calm } = context;
  const place = cluster.sparePlace();
  if (place === undefined) return undefined;
  const newcomer = cluster.join(place);
  const wiped = await cluster.wipe(old);
  const ended = `${old.nodeId} with a wiped disk ends for good`;
  await eventually(ended, () => (wiped.gone ? true : undefined), healWithinMs);
  if (cluster.hasLog(wiped)) cluster.addFinding(`${old.nodeId} took part after its disk was wiped`);
  const shouldContinue = (tookMs: number): boolean => {
    calm.wanted = tookMs > calmAfterMs;
    return tookMs < healWithinMs;
  };
  const why = await askUntilListed({ old: wiped, newcomer, cluster, shouldContinue });
  calm.wanted = false;
  if (why !== undefined) throw new Error(`${old.nodeId}, wiped, was never replaced: ${why}`);
  return finish(wiped, newcomer, context);
}

/** Asks until the newcomer is one of the members; why it is not when that does not go on. */
async function askUntilListed(replacement: {
  readonly old: Member;
  readonly newcomer: Member;
  readonly cluster: ChaosCluster;
  readonly shouldContinue: (tookMs: number) => boolean;
}): Promise<string | undefined> {
  const { old, newcomer, cluster, shouldContinue } = replacement;
  const startMs = performance.now();
  let why = "the members could not be listed";
  while (shouldContinue(performance.now() - startMs)) {
    const members = await listed(cluster);
    if (members?.some((member) => member.node_id === newcomer.nodeId) === true) return undefined;
    const record = members?.find((member) => member.node_id === old.nodeId);
    if (record !== undefined) {
      old.leaving = true;
      why = await ask(cluster, record.member_id, newcomer);
    }
    await wait(lookEveryMs);
  }
  return why;
}

/**
 * Waits until the newcomer has the old one's place. It has to keep up for a while under one leader
 * first, so after some time other faults hold off.
 */
async function finish(old: Member, newcomer: Member, context: FaultContext): Promise<string> {
  const { cluster, calm } = context;
  const startMs = performance.now();
  try {
    while (!(await hasTakenOver(old, newcomer, cluster))) {
      const tookMs = performance.now() - startMs;
      if (tookMs > calmAfterMs) calm.wanted = true;
      if (tookMs > calmAfterMs + healWithinMs) {
        throw new Error(`${newcomer.nodeId} was taken in and never got the place of ${old.nodeId}`);
      }
      await wait(lookEveryMs);
    }
  } finally {
    calm.wanted = false;
  }
  await cluster.discard(old);
  return `${old.nodeId} by ${newcomer.nodeId}`;
}

async function hasTakenOver(
  old: Member,
  newcomer: Member,
  cluster: ChaosCluster,
): Promise<boolean> {
  const members = (await listed(cluster)) ?? [];
  const isIn = members.some(
    (member) => member.node_id === newcomer.nodeId && member.suffrage === "SUFFRAGE_VOTER",
  );
  return isIn && members.every((member) => member.node_id !== old.nodeId);
}

async function ask(cluster: ChaosCluster, memberId: number, newcomer: Member): Promise<string> {
  for (const { place } of cluster.members) {
    if (place === newcomer.place) continue;
    try {
      await replaceMember(place, memberId, newcomer.place);
      return "it was accepted, and did not show";
    } catch (thrown) {
      // Another member may answer; the next look at the list tells whether this one has acted.
      return textOf(thrown);
    }
  }
  return "there is nobody to ask";
}

/** The members as whoever answers first lists them; undefined when nobody does. */
async function listed(cluster: ChaosCluster): Promise<readonly ListedMember[] | undefined> {
  for (const member of cluster.members) {
    if (!member.process.isRunning) continue;
    const members = await listMembers(member.place).catch(() => undefined);
    if (members !== undefined && members.length > 0) return members;
  }
  return undefined;
}

/** The members; other faults hold off until somebody lists them. */
async function listedForSure({ cluster, calm }: FaultContext): Promise<readonly ListedMember[]> {
  calm.wanted = true;
  try {
    return await eventually("the members are listed", () => listed(cluster), healWithinMs);
  } finally {
    calm.wanted = false;
  }
}

/** A call whose answer was lost has had its budget and can change nothing any more. */
async function settleUnanswered(): Promise<void> {
  await wait(adminTimeoutMs);
}
