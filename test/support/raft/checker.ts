/**
 * Checks Raft's invariants after every step of a `RaftCoreCluster`: Election Safety, Log Matching,
 * Leader Completeness and State Machine Safety. It also checks that a quorum has each committed
 * entry on disk, and that all members have the same membership at each log index.
 */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import { checkState, checkStep } from "../../../src/master/raft/invariants.js";
import { voteResult } from "../../../src/master/raft/quorum.js";
import type { Entry, MemberId, Membership, RaftView } from "../../../src/master/raft/types.js";
import type { MemberObserver, SimMember } from "./sim-member.js";

/** An entry as it first appeared in any member's log. */
interface KnownEntry {
  readonly data: string;
  /** Term of the preceding entry, if the log still has it. */
  readonly previousTerm: number | undefined;
}

/** Remembers all earlier steps, so a cluster must keep one checker across restarts of members. */
export class ClusterChecker implements MemberObserver {
  readonly #leaderByTerm = new Map<number, MemberId>();
  readonly #entriesByIndexAndTerm = new Map<string, KnownEntry>();
  readonly #committedTermByIndex = new Map<number, number>();
  readonly #membershipByIndex = new Map<number, string>(); // As JSON.
  readonly #appliedByIndex = new Map<number, string>(); // Entries as text.
  readonly #lastViews = new Map<MemberId, RaftView>();
  readonly #memberOf: (id: MemberId) => SimMember | undefined;
  #commitMax = 0;

  constructor(memberOf: (id: MemberId) => SimMember | undefined) {
    this.#memberOf = memberOf;
  }

  /** Highest commit index that any member has reached. */
  get commitMax(): number {
    return this.#commitMax;
  }

  /** Checks a member's Raft state after one of its steps. */
  observe(member: SimMember): void {
    const view = member.node.inspect();
    checkState(view);
    const previous = this.#lastViews.get(view.memberId);
    if (previous !== undefined) checkStep(previous, view);
    this.#lastViews.set(view.memberId, view);
    if (view.role === "leader") this.#checkLeader(member, view, previous);
    this.#checkCommit(member, view, previous);
  }

  /** Discards the last observed state of a crashed member, which may lose unsynced entries. */
  forget(member: MemberId): void {
    this.#lastViews.delete(member);
  }

  /** Checks Log Matching: entries with equal index and term have equal data and previous terms. */
  checkNewEntry(member: SimMember, entry: Entry): void {
    const key = `${String(entry.logIndex)}/${String(entry.term)}`;
    const previousTerm = member.node.termAt(entry.logIndex - 1);
    const data = new TextDecoder("latin1").decode(entry.data);
    const known = this.#entriesByIndexAndTerm.get(key);
    if (known === undefined) {
      this.#entriesByIndexAndTerm.set(key, { data, previousTerm });
      return;
    }
    assert(known.data === data, `logs match at ${key}`);
    if (known.previousTerm === undefined || previousTerm === undefined) return;
    assert(known.previousTerm === previousTerm, `logs match before ${key}`);
  }

  /** Checks that all members apply the same entry at a log index. */
  checkApplied(entry: Entry): void {
    const text = `${String(entry.term)} ${entry.kind} ${entry.data.join()}`;
    const known = this.#appliedByIndex.get(entry.logIndex);
    assert(known === undefined || known === text, `same entry at ${String(entry.logIndex)}`);
    this.#appliedByIndex.set(entry.logIndex, text);
  }

  /** Records the membership at a log index, and checks that all members agree on it. */
  checkMembership(logIndex: number, membership: Membership): void {
    const text = JSON.stringify(membership);
    const known = this.#membershipByIndex.get(logIndex);
    assert(known === undefined || known === text, `same membership at ${String(logIndex)}`);
    this.#membershipByIndex.set(logIndex, text);
  }

  /** Returns the last membership that was recorded at or before `logIndex`. */
  membershipAt(logIndex: number): Membership {
    let at = logIndex;
    while (at > 0 && !this.#membershipByIndex.has(at)) at -= 1;
    const text = this.#membershipByIndex.get(at);
    return JSON.parse(assertDefined(text, "a configuration precedes this log index")) as Membership;
  }

  /** Checks Election Safety, and for a newly elected leader also Leader Completeness. */
  #checkLeader(member: SimMember, view: RaftView, previous: RaftView | undefined): void {
    const known = this.#leaderByTerm.get(view.term);
    assert(known === undefined || known === view.memberId, `one leader in ${String(view.term)}`);
    this.#leaderByTerm.set(view.term, view.memberId);
    const wasAlreadyLeader = previous?.role === "leader" && previous.term === view.term;
    if (wasAlreadyLeader) return;
    for (const [logIndex, term] of this.#committedTermByIndex) {
      const termInLog = member.node.termAt(logIndex);
      const isCompacted = logIndex < view.firstLogIndex;
      assert(isCompacted || termInLog === term, `the leader of ${String(view.term)} is complete`);
    }
  }

  /** Checks that all members commit the same term at each log index. */
  #checkCommit(member: SimMember, view: RaftView, previous: RaftView | undefined): void {
    const lastChecked = Math.max(previous?.commit ?? 0, view.firstLogIndex - 1);
    for (let at = lastChecked + 1; at <= view.commit; at += 1) {
      const term = assertDefined(member.node.termAt(at), "committed entries are in the log");
      const known = this.#committedTermByIndex.get(at);
      assert(known === undefined || known === term, `same committed term at ${String(at)}`);
      this.#committedTermByIndex.set(at, term);
    }
    const hasAdvanced = previous !== undefined && view.commit > previous.commit;
    if (view.role === "leader" && previous?.role === "leader" && hasAdvanced) {
      this.#checkQuorumHasEntry(view, view.commit);
    }
    this.#commitMax = Math.max(this.#commitMax, view.commit);
  }

  #checkQuorumHasEntry(view: RaftView, logIndex: number): void {
    const term = assertDefined(this.#committedTermByIndex.get(logIndex), "the commit was recorded");
    const { voters, votersOutgoing } = view.membership;
    const hasEntry = (id: MemberId): boolean =>
      this.#memberOf(id)?.disk.holds(logIndex, term) ?? false;
    const outcome = voteResult(voters, votersOutgoing, hasEntry); // Each disk counts as a vote.
    assert(outcome === "won", `a quorum has entry ${String(logIndex)} on disk`);
  }
}
