/**
 * Describes the changes of the members as events for the journal. Only the leader reports them,
 * because a follower may learn of a change much later, and does not know which members respond.
 */
import type { LeaderView } from "../../cluster/control-plane.js";
import { isPlaceholderId, type MembersView, type MemberView } from "../../cluster/member.js";
import type { JournalEvent } from "../event-journal.js";
import { memberSilentMs } from "../limits.js";

export class MemberEvents {
  /** Undefined before the first view. */
  #members: ReadonlyMap<number, MemberView> | undefined;
  /** IDs of the members that this master has reported as silent during its leadership. */
  readonly #silentIds = new Set<number>();
  /** Time at which the last member was added, which needs a moment for its first message. */
  #lastAddedMs = 0;

  /** Returns the events since the previous call. Followers call it, too, as they may be elected. */
  next(view: MembersView, leader: LeaderView, nowMs: number): JournalEvent[] {
    const changes = this.changes(view, nowMs);
    const members = realMembers(view);
    for (const id of this.#silentIds)
      if (!leader.isSelf || this.#members?.has(id) !== true) this.#silentIds.delete(id);
    if (!leader.isSelf) return [];
    const silentMs = memberSilentMs[view.backend ?? "raft"];
    return [
      ...changes,
      ...members.flatMap((member) => this.#contactEvents(member, leader, { nowMs, silentMs })),
    ];
  }

  /** Returns the changes of the list of members since the previous view, and remembers this one. */
  changes(view: MembersView, nowMs: number): JournalEvent[] {
    const members = realMembers(view);
    const after = new Map(members.map((member) => [member.memberId, member]));
    const before = this.#members ?? after;
    this.#members = after;
    if (members.some(({ memberId }) => !before.has(memberId))) this.#lastAddedMs = nowMs;
    const removed = [...before.values()].filter(({ memberId }) => !after.has(memberId));
    return [
      ...removed.map((member) => eventOf(member, removalText(member, members), nowMs)),
      ...members.map((one) => eventOf(one, changeText(before.get(one.memberId), one), nowMs)),
    ].filter(({ text }) => text !== "");
  }

  #contactEvents(
    member: MemberView,
    leader: LeaderView,
    { nowMs, silentMs }: { readonly nowMs: number; readonly silentMs: number },
  ): JournalEvent[] {
    const { memberId, isLeader, lastContactMs } = member;
    if (isLeader || (lastContactMs ?? Infinity) < silentMs)
      return this.#silentIds.delete(memberId) ? [eventOf(member, "responds again", nowMs)] : [];
    const silenceMs = lastContactMs ?? nowMs - Math.max(leader.electedAtMs, this.#lastAddedMs);
    if (silenceMs < silentMs || this.#silentIds.has(memberId)) return [];
    this.#silentIds.add(memberId);
    return [eventOf(member, `does not respond to the leader ${leader.nodeId}`, nowMs)];
  }
}

function realMembers({ members }: MembersView): MemberView[] {
  return members.filter(({ memberId }) => !isPlaceholderId(memberId));
}

function eventOf({ nodeId }: MemberView, text: string, atMs: number): JournalEvent {
  return { atMs, kind: "master", subject: nodeId, text };
}

function removalText({ nodeId }: MemberView, remaining: readonly MemberView[]): string {
  const isReplaced = remaining.some((one) => one.nodeId === nodeId);
  return isReplaced
    ? "was removed under its previous identity, and has a new one"
    : "was removed from the cluster";
}

function changeText(before: MemberView | undefined, after: MemberView): string {
  if (before === undefined) return `was added as a ${roleOf(after)}`;
  if (roleOf(before) !== roleOf(after)) return `became a ${roleOf(after)}`;
  return before.peerAddress === after.peerAddress ? "" : `moved to ${after.peerAddress}`;
}

export function roleOf({ spare, suffrage }: MemberView): "voter" | "learner" | "spare" {
  return spare === true ? "spare" : suffrage;
}
