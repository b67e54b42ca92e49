/**
 * Checks the invariants of Raft after every event, in the members that the event has touched: one
 * leader and one vote per term, matching logs, immutable committed entries, leaders that hold all
 * committed entries, commits that are durable on a quorum, disks that return all durable entries,
 * and equal states at equal positions. It observes log writes, sent messages and the status of the
 * members. No check relies on the product's code.
 */
import { assertDefined } from "../../src/common/base/assert.js";
import type { MemberPosition } from "../../src/master/cluster/raft-backend/member-options.js";
import type { Entry, HardState, MemberId, Message } from "../../src/master/raft/types.js";
import type { RecoveredLog } from "../../src/master/storage/wal/types.js";
import { LogMirror } from "./log-mirror.js";
import type { Reference } from "./reference.js";
import type { Coverage, Findings } from "./violation.js";

/** A batch that is not durable yet. */
export interface WatchedBatch {
  readonly seq: number;
  readonly hardState?: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot?: { readonly logIndex: number; readonly term: number } | undefined;
}

/** The record of one master, across all its processes. */
interface Watched {
  memberId: MemberId;
  /** Entries that the current process has passed to its log. */
  log: LogMirror;
  hardState: HardState;
  pending: WatchedBatch[];
  /** Entries that the log has reported as durable. */
  durable: LogMirror;
  durableHardState: HardState;
  /** Last durable position in each term. A later term may have truncated the log. */
  readonly durableReach: Map<number, number>;
  /** Positions compared with the committed ones. */
  checkedCommit: number;
  appliedSeen: number;
  role: string;
  term: number;
}

interface KnownEntry {
  readonly data: Uint8Array;
  readonly kind: string;
  readonly previousTerm: number | undefined;
}

/** Members are identified by their place. */
export class RaftChecker {
  readonly #findings: Findings;
  readonly #coverage: Coverage;
  readonly #reference: Reference;
  readonly #watched = new Map<number, Watched>();
  readonly #leaders = new Map<number, MemberId>();
  readonly #votes = new Map<string, MemberId>();
  readonly #entries = new Map<string, KnownEntry>();
  /** Last position that was committed in each term. */
  readonly #lastCommits = new Map<number, number>();
  /** Contents of erased disks, by member. */
  readonly #erased = new Map<MemberId, Watched>();
  /** Called with each new membership entry, after the leader at that place has appended it. */
  onMembersProposed: (place: number, entry: Entry) => void = () => undefined;

  constructor(deps: {
    readonly findings: Findings;
    readonly coverage: Coverage;
    readonly reference: Reference;
  }) {
    this.#findings = deps.findings;
    this.#coverage = deps.coverage;
    this.#reference = deps.reference;
  }

  /** Number of terms that had a leader. */
  get leadersCount(): number {
    return this.#leaders.size;
  }

  /** The member at a place, once it has opened its log. */
  memberIdOf(place: number): MemberId | undefined {
    return this.#watched.get(place)?.memberId;
  }

  /** The disk of a place was erased, and another member takes the place. */
  forget(place: number): void {
    const watched = this.#watched.get(place);
    if (watched !== undefined) this.#erased.set(watched.memberId, watched);
    this.#watched.delete(place);
  }

  /** A disk that counted as erased was only missing, and replaces the one at this place. */
  recall(place: number, memberId: MemberId): void {
    const watched = assertDefined(this.#erased.get(memberId), "the disk was missing");
    this.forget(place);
    this.#erased.delete(memberId);
    this.#watched.set(place, watched);
  }

  isErased(memberId: MemberId): boolean {
    return this.#erased.has(memberId);
  }

  /** Returns the durable log of a member. For an erased disk, returns its last contents. */
  diskOf(memberId: MemberId): { readonly log: LogMirror; readonly commit: number } | undefined {
    const found = [...this.#watched.values()].find((one) => one.memberId === memberId);
    const watched = found ?? this.#erased.get(memberId);
    return watched && { log: watched.durable, commit: watched.durableHardState.commit };
  }

  /** The log in the memory of a member. */
  logAt(place: number): LogMirror | undefined {
    return this.#watched.get(place)?.log;
  }

  /** Called when a process has opened its log. */
  onOpened(place: number, memberId: MemberId, recovered: RecoveredLog): void {
    this.#findings.expect(!this.#erased.has(memberId), "erased disk", () => {
      return `m${String(place)} runs as ${String(memberId)} again after its disk was erased`;
    });
    const known = this.#watched.get(place);
    const log = new LogMirror();
    const { floorLogIndex, marker, entries, hardState } = recovered;
    // The disk may have an unreported snapshot, which covers other entries than the known ones.
    const isMarked = marker.logIndex === floorLogIndex;
    const floorTerm = isMarked ? marker.term : known?.durable.termAt(floorLogIndex);
    log.reset(floorLogIndex, floorTerm ?? 0);
    log.append(entries);
    if (known?.memberId === memberId) this.#compareWithDisk(place, known, recovered);
    const same = known?.memberId === memberId ? known : undefined;
    this.checkMembershipCommits(place, recovered);
    this.#watched.set(place, {
      memberId,
      log,
      hardState,
      pending: [],
      durable: log.copy(),
      durableHardState: hardState,
      durableReach: new Map([[hardState.term, recovered.lastLogIndex]]),
      checkedCommit: same?.checkedCommit ?? 0,
      appliedSeen: 0,
      role: "follower",
      term: hardState.term,
    });
  }

  /** Called when a batch is passed to a log. */
  onAppend(place: number, batch: WatchedBatch): void {
    const watched = this.#of(place);
    const { snapshot, entries, hardState } = batch;
    if (snapshot !== undefined) {
      this.#coverage.count("snapshot installed");
      watched.log.reset(snapshot.logIndex, snapshot.term);
    }
    for (const entry of entries) this.#checkMatching(place, watched.log, entry);
    watched.pending.push(batch);
    watched.hardState = hardState ?? watched.hardState;
  }

  /** True while a batch with a membership change is not completely durable. */
  isChangingMembers(place: number): boolean {
    const pending = this.#watched.get(place)?.pending[0];
    return pending?.entries.some(({ kind }) => kind === "membership") === true;
  }

  /** Called when a log reports all batches up to `seq` as durable. */
  onDurable(place: number, seq: number): void {
    const watched = this.#of(place);
    while (watched.pending[0] !== undefined && watched.pending[0].seq <= seq) {
      const batch = assertDefined(watched.pending.shift(), "a batch is pending");
      const { snapshot, entries, hardState } = batch;
      if (snapshot !== undefined) watched.durable.reset(snapshot.logIndex, snapshot.term);
      watched.durable.append(entries);
      watched.durableHardState = hardState ?? watched.durableHardState;
      const { term } = watched.durableHardState;
      const reached = watched.durableReach.get(term) ?? 0;
      watched.durableReach.set(term, Math.max(reached, watched.durable.last));
    }
  }

  /** Called when a member sends messages. */
  onSent(place: number, messages: readonly Message[]): void {
    const watched = this.#watched.get(place);
    if (watched === undefined) return;
    for (const message of messages) {
      this.#checkPromise(place, watched, message);
      switch (message.kind) {
        case "append":
        case "heartbeat":
        case "snapshot":
        case "timeoutNow":
          this.#noteLeader(message.term, message.from);
          break;
        case "voteResponse":
          if (!message.reject) this.#noteVote(message.term, message.from, message.to);
          break;
        default:
      }
    }
  }

  /** Checks a member after an event in its process. */
  check(place: number, status: MemberPosition): void {
    const watched = this.#watched.get(place);
    if (watched === undefined) return;
    if (status.role === "leader") {
      this.#noteLeader(status.term, status.memberId);
      const isNew = watched.role !== "leader" || watched.term !== status.term;
      if (isNew) this.#checkComplete(place, watched, status.term);
    }
    watched.role = status.role;
    watched.term = status.term;
    this.#checkCommit(place, watched, status);
    this.#checkApplied(place, watched, status);
  }

  #of(place: number): Watched {
    return assertDefined(this.#watched.get(place), "the member has opened its log");
  }

  #compareWithDisk(place: number, known: Watched, recovered: RecoveredLog): void {
    const { floorLogIndex, entries, hardState, lastLogIndex } = recovered;
    const { durable, durableHardState } = known;
    for (let at = Math.max(durable.floor, floorLogIndex) + 1; at <= durable.last; at += 1) {
      const found = entries[at - floorLogIndex - 1]?.term;
      const isThere = found === durable.termAt(at) || this.#mayBeReplaced(known, at);
      this.#findings.expect(isThere, "durable log", () => {
        const was = String(durable.termAt(at));
        return `m${String(place)} had ${String(at)} of term ${was} on disk, finds ${String(found)}`;
      });
    }
    this.#findings.expect(
      lastLogIndex >= Math.min(durable.last, ...known.pending.map(firstOf)),
      "durable log",
      () => `m${String(place)} lost the end of its log`,
    );
    this.#findings.expect(hardState.term >= durableHardState.term, "durable term", () => {
      return `m${String(place)} went back to term ${String(hardState.term)}`;
    });
    const sameTerm = hardState.term === durableHardState.term;
    const votes =
      !sameTerm || durableHardState.vote === 0 || hardState.vote === durableHardState.vote;
    this.#findings.expect(votes, "durable vote", () => `m${String(place)} forgot its vote`);
  }

  /**
   * A leader proposes a membership change only after the previous one is committed. If a disk has
   * both but not the commit of the first, the member restarts under voters that are no longer
   * valid, and can elect a leader with them.
   */
  checkMembershipCommits(place: number, { entries, hardState }: RecoveredLog): void {
    const changes = entries.filter(({ kind }) => kind === "membership");
    const previous = changes.at(-2)?.logIndex ?? 0;
    this.#findings.expect(hardState.commit >= previous, "membership commits on disk", () => {
      const last = String(changes.at(-1)?.logIndex);
      const commit = `only the commit of ${String(hardState.commit)}`;
      return `m${String(place)} has the changes at ${String(previous)} and ${last}, ${commit}`;
    });
  }

  /** An unreported batch may still have reached the disk, and replaced entries there. */
  #mayBeReplaced(known: Watched, logIndex: number): boolean {
    return known.pending.some((batch) => batch.snapshot !== undefined || firstOf(batch) < logIndex);
  }

  #checkMatching(place: number, log: LogMirror, entry: Entry): void {
    const previousTerm = log.termAt(entry.logIndex - 1);
    log.append([entry]);
    const key = `${String(entry.logIndex)}/${String(entry.term)}`;
    const known = this.#entries.get(key);
    if (known === undefined) {
      this.#entries.set(key, { data: entry.data, kind: entry.kind, previousTerm });
      this.#reference.note(entry);
      if (entry.kind === "membership") this.onMembersProposed(place, entry);
      return;
    }
    const isSame =
      known.kind === entry.kind &&
      (known.data === entry.data || Buffer.compare(known.data, entry.data) === 0);
    this.#findings.expect(isSame, "log matching", () => `m${String(place)} differs at ${key}`);
    const follows =
      known.previousTerm === undefined ||
      previousTerm === undefined ||
      known.previousTerm === previousTerm;
    this.#findings.expect(follows, "log matching", () => `m${String(place)} differs before ${key}`);
  }

  /** The entries or the vote that a message confirms must be on the sender's disk. */
  #checkPromise(place: number, watched: Watched, message: Message): void {
    const { durableHardState, durable } = watched;
    if (message.kind === "voteResponse" && !message.reject) {
      const isKept =
        durableHardState.term > message.term ||
        (durableHardState.term === message.term && durableHardState.vote === message.to);
      this.#findings.expect(isKept, "promise before disk", () => {
        return `m${String(place)} grants a vote in term ${String(message.term)} that it may forget`;
      });
    }
    if (message.kind === "appendResponse" && !message.reject) {
      this.#findings.expect(isKept(watched, message), "promise before disk", () => {
        const held = `${String(durable.last)} of term ${String(durable.termAt(message.logIndex))}`;
        return `m${String(place)} acknowledges ${String(message.logIndex)}, its disk holds ${held}`;
      });
    }
  }

  #noteLeader(term: number, member: MemberId): void {
    const known = this.#leaders.get(term);
    if (known === undefined) {
      this.#leaders.set(term, member);
      this.#coverage.count("leader elected");
      return;
    }
    this.#findings.expect(known === member, "one leader per term", () => {
      return `${String(known)} and ${String(member)} lead in term ${String(term)}`;
    });
  }

  #noteVote(term: number, voter: MemberId, candidate: MemberId): void {
    const key = `${String(term)}/${String(voter)}`;
    const known = this.#votes.get(key) ?? candidate;
    this.#votes.set(key, known);
    this.#findings.expect(known === candidate, "one vote per term", () => {
      return `${String(voter)} votes twice in term ${String(term)}`;
    });
  }

  #checkComplete(place: number, watched: Watched, term: number): void {
    // A candidate that was paused may become the leader of an earlier term.
    const before = [...this.#lastCommits].filter(([committedIn]) => committedIn < term);
    const last = Math.max(0, ...before.map(([, logIndex]) => logIndex));
    const held = watched.log.termAt(last);
    const isComplete = last <= watched.log.floor || held === this.#reference.termAt(last);
    this.#findings.expect(isComplete, "leader completeness", () => {
      return `m${String(place)} leads term ${String(term)} without the committed ${String(last)}`;
    });
  }

  #checkCommit(place: number, watched: Watched, status: MemberPosition): void {
    const commit = status.commitLogIndex;
    for (let logIndex = watched.checkedCommit + 1; logIndex <= commit; logIndex += 1) {
      const term = watched.log.termAt(logIndex);
      const committed = this.#reference.termAt(logIndex);
      if (committed === undefined) {
        if (term === undefined) {
          this.#findings.add("committed", `m${String(place)} knows ${String(logIndex)} only`);
          return;
        }
        if (status.role === "leader") this.#checkQuorum(logIndex, term, watched.appliedSeen);
        this.#reference.commit(logIndex, term);
        this.#lastCommits.set(status.term, logIndex);
        continue;
      }
      const isSame = term === undefined ? logIndex <= watched.log.floor : term === committed;
      this.#findings.expect(isSame, "committed never changes", () => {
        const terms = `${String(committed)} was committed, m${String(place)} holds ${String(term)}`;
        return `at ${String(logIndex)} term ${terms}`;
      });
    }
    watched.checkedCommit = Math.max(watched.checkedCommit, commit);
    if (watched.log.last - watched.log.floor > 4000) watched.log.forget(commit - 1000);
    if (watched.durable.last - watched.durable.floor > 4000) watched.durable.forget(commit - 1000);
  }

  /** A configuration takes effect when the leader applies it, which may be before or after this. */
  #checkQuorum(logIndex: number, term: number, appliedLogIndex: number): void {
    const holders = new Set<MemberId>();
    // An entry counts even if a disk that held it was erased before the leader committed it.
    for (const { memberId, durable } of [...this.#watched.values(), ...this.#erased.values()]) {
      const holds = durable.floor >= logIndex || durable.termAt(logIndex) === term;
      if (holds) holders.add(memberId);
    }
    const isHeld = [appliedLogIndex, logIndex - 1].some((at) => {
      const { voters, votersOutgoing } = this.#reference.membershipAt(at);
      return isMajority(voters, holders) && isMajority(votersOutgoing, holders);
    });
    this.#findings.expect(isHeld, "commit on a quorum's disks", () => {
      return `${String(logIndex)} counts as committed, on disk with ${String(holders.size)}`;
    });
  }

  #checkApplied(place: number, watched: Watched, status: MemberPosition): void {
    const { appliedLogIndex, stateHash, commitLogIndex } = status;
    if (appliedLogIndex === watched.appliedSeen) return;
    this.#findings.expect(appliedLogIndex > watched.appliedSeen, "applied only grows", () => {
      return `m${String(place)} went from ${String(watched.appliedSeen)} to ${String(appliedLogIndex)}`;
    });
    watched.appliedSeen = appliedLogIndex;
    this.#findings.expect(appliedLogIndex <= commitLogIndex, "applied is committed", () => {
      return `m${String(place)} applied ${String(appliedLogIndex)} before it was committed`;
    });
    const expected = this.#reference.hashAt(appliedLogIndex);
    this.#findings.expect(expected === stateHash, "equal states", () => {
      return `m${String(place)} has another state at ${String(appliedLogIndex)}`;
    });
  }
}

/**
 * True if the disk holds the acknowledged entry, or held it during the term. A former leader may
 * receive the acknowledgement after the next leader has truncated the log. During the term, the
 * durable entry must equal the one in memory: an older entry at that position does not count.
 */
function isKept(
  { log, durable, durableReach, hardState }: Watched,
  { term, logIndex }: Pick<Entry, "term" | "logIndex">,
): boolean {
  if (term !== hardState.term) {
    return Math.max(durable.last, durableReach.get(term) ?? 0) >= logIndex;
  }
  if (durable.last < logIndex) return false;
  if (logIndex < log.floor || logIndex <= durable.floor) return true;
  return durable.termAt(logIndex) === log.termAt(logIndex);
}

/**
 * Returns the position to which a batch may truncate the log. A snapshot replaces the whole log.
 */
function firstOf({ entries, snapshot }: WatchedBatch): number {
  const first = (entries[0]?.logIndex ?? Number.POSITIVE_INFINITY) - 1;
  return Math.min(first, snapshot?.logIndex ?? first);
}

/** True for more than half. An empty set has no majority. */
function isMajority(voters: readonly MemberId[], holders: ReadonlySet<MemberId>): boolean {
  const count = voters.filter((id) => holders.has(id)).length;
  return voters.length === 0 || 2 * count > voters.length;
}
