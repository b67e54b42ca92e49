/**
 * Replaces a running or diskless member as an operator would: starts a new member that waits to
 * join, requests the replacement, waits until it is complete, and clears the old member's place.
 * Even under other faults, the outcome is read from the cluster's member list, never guessed.
 */
import { setTimeout as wait } from "node:timers/promises";

import { eventually } from "../../support/processes.js";
import type { ChaosCluster, Member } from "./cluster.js";
import { adminTimeoutMs, suspendAfterMs, healWithinMs, replaceWithinMs } from "./limits.js";
import type { FaultContext } from "./fault-context.js";
import { listMembers, replaceMember, textOf, type ListedMember } from "./operator.js";

const lookEveryMs = 300;

/** Replaces `old`. Returns a description, or undefined if it failed and nothing changed. */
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
 * Wipes the disk of `old` and starts it under its name. It has lost its votes and its log, so it
 * must exit without participating. A new member then replaces it, however long that takes.
 */
export async function replaceWiped(
  old: Member,
  context: FaultContext,
): Promise<string | undefined> {
  const { cluster, suspension } = context;
  const place = cluster.sparePlace();
  if (place === undefined) return undefined;
  const newcomer = cluster.join(place);
  const wiped = await cluster.wipe(old);
  const ended = `${old.nodeId} with a wiped disk ends for good`;
  await suspension.ifSlow(() => eventually(ended, () => wiped.gone || undefined, healWithinMs));
  if (cluster.hasLog(wiped)) cluster.addFinding(`${old.nodeId} took part after its disk was wiped`);
  const shouldContinue = (tookMs: number): boolean => tookMs < healWithinMs;
  const why = await suspension.ifSlow(() =>
    askUntilListed({ old: wiped, newcomer, cluster, shouldContinue }),
  );
  if (why !== undefined) throw new Error(`${old.nodeId}, wiped, was never replaced: ${why}`);
  return finish(wiped, newcomer, context);
}

/** Repeats the request until the new member is listed. Returns the reason if it gives up. */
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
  const { cluster, suspension } = context;
  const endMs = performance.now() + suspendAfterMs + healWithinMs;
  await suspension.ifSlow(async () => {
    while (!(await hasTakenOver(old, newcomer, cluster))) {
      if (performance.now() > endMs) {
        throw new Error(`${newcomer.nodeId} was taken in and never got the place of ${old.nodeId}`);
      }
      await wait(lookEveryMs);
    }
  });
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
      // Another member may respond. The next read of the list shows if this call took effect.
      return textOf(thrown);
    }
  }
  return "there is nobody to ask";
}

/** The member list from the first member that responds; undefined if none responds. */
async function listed(cluster: ChaosCluster): Promise<readonly ListedMember[] | undefined> {
  for (const member of cluster.members) {
    if (!member.process.isRunning) continue;
    const members = await listMembers(member.place).catch(() => undefined);
    if (members !== undefined && members.length > 0) return members;
  }
  return undefined;
}

/** Waits until a member responds with the list of members. */
function listedForSure({ cluster, suspension }: FaultContext): Promise<readonly ListedMember[]> {
  return suspension.ifSlow(() =>
    eventually("the members are listed", () => listed(cluster), healWithinMs),
  );
}

/** Waits until a call with a lost response has timed out and can have no more effect. */
async function settleUnanswered(): Promise<void> {
  await wait(adminTimeoutMs);
}
