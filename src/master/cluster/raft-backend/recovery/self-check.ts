/**
 * Periodic checks of a running member: free disk space, the lag of followers, and whether its state
 * hash matches those of its peers.
 */
import type { Change } from "../../../state/changes.js";
import { encodedLength } from "../../../state/encoding/state-size.js";
import { type Suspicion } from "../../../storage/set-aside.js";
import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import type { Logger } from "../../../../common/base/log.js";
import { compareNumbers } from "../../../../common/base/sorted.js";
import { allMembers } from "../../../raft/membership.js";
import type { MemberId, Membership, RaftView } from "../../../raft/types.js";
import type { DurablePosition, StateReport, Transport } from "../../../peers/types.js";
import type { DiskWatch, DiskReport } from "../replica/disk-watch.js";
import {
  comparedChangesMax,
  comparedRecordLength,
  longChangeLength,
  comparedChecksCount,
  comparedPositionsCount,
  lagSamplesCount,
  rememberedReportsCount,
  selfCheckIntervalMs,
  undecidedChecksCount,
} from "../../limits.js";
import type { ComparablePosition } from "../../machine/machine-codec.js";
import type { SelfCheckStats, MemberLag } from "../../member.js";
import { assert } from "../../../../common/base/assert.js";
import { voteResult } from "../../../raft/quorum.js";
import { entriesBehind } from "../replica/entries-behind.js";

export interface SelfCheckDeps {
  readonly disk: DiskWatch;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly transport: Pick<Transport, "sendReport">;
  readonly bootCount: number;
  readonly view: () => RaftView;
  readonly durablePosition?: () => DurablePosition;
  /**
   * Called once if the state of this member differs from that of most voters, to stop the member.
   */
  readonly onSuspicion: (suspicion: Suspicion) => void;
}

/**
 * Once per second, updates the disk status and sends log positions and the state hash to the peers,
 * which compare that hash with their own.
 */
export class SelfCheck {
  readonly #deps: SelfCheckDeps;
  readonly #hashes: StateHashes;
  readonly #lagSamples: { readonly atMs: number; readonly lastLogIndex: number }[] = [];
  /** Applied positions at the last checks, oldest first. */
  readonly #appliedPositions: number[] = [];
  #timer: TimerHandle | undefined;
  /** Log position, selected by the leader, at which all members report their hash. */
  #reportedPosition = 0;
  /** Members whose state hash differed from this member's at their last comparison. */
  readonly #differing = new Set<MemberId>();
  /** Members in `#differing` whose state hash also differs from that of most voters. */
  readonly #outvoted = new Set<MemberId>();
  #undecided: { readonly members: string; readonly checksCount: number } = {
    members: "",
    checksCount: 0,
  };
  #hasDiverged = false;
  readonly #disks = new Map<MemberId, DiskReport>();

  constructor(position: ComparablePosition, deps: SelfCheckDeps) {
    this.#deps = deps;
    this.#hashes = new StateHashes(deps.view().memberId);
    this.onApplied(position);
  }

  start(): void {
    this.#check();
    this.#timer = this.#deps.clock.after(selfCheckIntervalMs, () => {
      this.start();
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  onApplied({ logIndex, readHash, isQuick }: ComparablePosition, changesCount = 0): void {
    this.#hashes.onApplied(logIndex, { changesCount, read: readHash, isQuick });
  }

  onReport(member: MemberId, report: StateReport): void {
    this.#deps.disk.onReport(member, report);
    const { diskLow, diskCritical } = report;
    this.#disks.set(member, { diskLow, diskCritical });
    const { leader, memberId } = this.#deps.view();
    if (member === leader && leader !== memberId) this.#reportedPosition = report.hashLogIndex;
    this.#hashes.onReport(member, { logIndex: report.hashLogIndex, hash: report.stateHash });
    this.#compareAt(report.hashLogIndex);
  }

  diskOf(member: MemberId): Partial<DiskReport> {
    const { disk, view } = this.#deps;
    if (member !== view().memberId) return this.#disks.get(member) ?? {};
    return { diskLow: disk.isLow, diskCritical: disk.isCritical };
  }

  stats(): SelfCheckStats {
    const { disk } = this.#deps;
    return {
      diskFreeBytes: disk.freeBytes,
      diskLow: disk.isLow,
      diskCritical: disk.isCritical,
      fallsBehind: disk.fallsBehind,
      droppedAppendsCount: disk.droppedCount,
      differingMembersCount: this.#differing.size,
      lags: this.#lags(),
    };
  }

  #lags(): readonly MemberLag[] {
    const view = this.#deps.view();
    const { role, memberId, progress } = view;
    if (role !== "leader") return [];
    const nowMs = this.#deps.clock.monotonicMs();
    return progress
      .filter(({ member }) => member !== memberId)
      .map(({ member, match }) => {
        const entriesCount = entriesBehind(view, match);
        // Each check samples the end of the leader's log, and the lag in seconds is the age of the
        // newest sample that the member has reached.
        const caughtUp = this.#lagSamples.findLast((sample) => sample.lastLogIndex <= match);
        const sinceMs = caughtUp?.atMs ?? this.#lagSamples[0]?.atMs ?? nowMs;
        const seconds = entriesCount === 0 ? 0 : (nowMs - sinceMs) / 1000;
        return { memberId: member, entriesCount, seconds };
      });
  }

  #check(): void {
    const { disk, clock, transport, bootCount } = this.#deps;
    disk.check();
    const view = this.#deps.view();
    const { term, lastLogIndex, commit, applied, membership } = view;
    this.#forgetRemoved(allMembers(membership));
    this.#lagSamples.push({ atMs: clock.monotonicMs(), lastLogIndex });
    if (this.#lagSamples.length > lagSamplesCount) this.#lagSamples.shift();
    this.#appliedPositions.push(applied);
    if (this.#appliedPositions.length > comparedChecksCount) {
      this.#hashes.forgetBefore(this.#appliedPositions.shift() ?? 0);
    }
    const leads = view.role === "leader";
    const { logIndex, hash } = this.#hashes.toReport(leads ? applied : this.#reportedPosition);
    transport.sendReport({
      term,
      lastLogIndex,
      commitLogIndex: commit,
      appliedLogIndex: applied,
      hashLogIndex: logIndex,
      stateHash: hash,
      bootCount,
      diskLow: disk.isLow,
      diskCritical: disk.isCritical,
      durable: this.#deps.durablePosition?.(),
    });
    this.#logUndecided();
  }

  #forgetRemoved(members: readonly MemberId[]): void {
    this.#hashes.retain(members);
    for (const perMember of [this.#disks, this.#differing, this.#outvoted]) {
      for (const known of [...perMember.keys()])
        if (!members.includes(known)) perMember.delete(known);
    }
  }

  #compareAt(logIndex: number): void {
    const comparison = this.#hashes.compare(logIndex, this.#deps.view().membership);
    if (comparison === undefined || this.#hasDiverged) return;
    const { self, hashes } = comparison;
    for (const [member, hash] of hashes) {
      if (hash !== hashes.get(self)) this.#differing.add(member);
      else {
        this.#differing.delete(member);
        this.#outvoted.delete(member);
      }
    }
    const verdict = compareStates(comparison);
    if (verdict.kind === "peersDiffer") this.#onPeersDiffer(verdict.members, logIndex);
    if (verdict.kind === "selfDiffers") this.#onSelfDiffers(verdict.majority, comparison, logIndex);
  }

  #onSelfDiffers(majority: readonly MemberId[], { self, hashes }: Comparison, at: number): void {
    this.#hasDiverged = true;
    const theirs = hashes.get(majority[0] ?? self) ?? "";
    const detail =
      `at log position ${String(at)} this member's state hashes to ${hashes.get(self) ?? ""}, ` +
      `but the state of members ${majority.join(", ")} hashes to ${theirs}`;
    this.#deps.onSuspicion({ reason: "state-diverged", detail });
  }

  #onPeersDiffer(members: readonly MemberId[], logIndex: number): void {
    const isKnown = members.every((member) => this.#outvoted.has(member));
    for (const member of members) this.#outvoted.add(member);
    if (isKnown) return;
    this.#deps.logger.error(
      { event: "peer-state-differs", members: members.join(","), logIndex },
      "members have a different state than the majority; they will recover automatically",
    );
  }

  /**
   * Logs an error if the state hashes of members differ and no hash has a majority. Waits for
   * several checks first, because the next report of a peer often completes a majority.
   */
  #logUndecided(): void {
    const unexplained = [...this.#differing].filter((member) => !this.#outvoted.has(member));
    const members = unexplained.sort(compareNumbers).join(",");
    const checksCount = members === this.#undecided.members ? this.#undecided.checksCount + 1 : 1;
    this.#undecided = { members, checksCount };
    if (members === "" || checksCount !== undecidedChecksCount) return;
    this.#deps.logger.error(
      { event: "states-differ", members, logIndex: this.#reportedPosition },
      "members have different states, and no state has a majority: compare GET /_health of all " +
        "members, and replace the wrong one",
    );
  }
}

interface Comparison {
  readonly self: MemberId;
  readonly membership: Pick<Membership, "voters" | "votersOutgoing">;
  /** Hashes by member, including this one. */
  readonly hashes: ReadonlyMap<MemberId, string>;
}

/** Each list of members is sorted by ID. */
type ComparisonVerdict =
  | { readonly kind: "equal" }
  /** Most voters have the same hash, but this member has another one. */
  | { readonly kind: "selfDiffers"; readonly majority: readonly MemberId[] }
  /** Most voters have this member's hash, but these members do not. */
  | { readonly kind: "peersDiffer"; readonly members: readonly MemberId[] }
  /** These members differ from this one, and no hash has a known majority. */
  | { readonly kind: "undecided"; readonly members: readonly MemberId[] };

export function compareStates({ self, membership, hashes }: Comparison): ComparisonVerdict {
  const own = hashes.get(self);
  assert(own !== undefined, "the compared hashes include this member's hash");
  const members = [...hashes.keys()].sort(compareNumbers);
  const differing = members.filter((member) => hashes.get(member) !== own);
  if (differing.length === 0) return { kind: "equal" };
  const holders = (hash: string): MemberId[] => members.filter((m) => hashes.get(m) === hash);
  if (isMajority(holders(own), membership)) return { kind: "peersDiffer", members: differing };
  for (const hash of new Set(differing.map((member) => hashes.get(member) ?? ""))) {
    const majority = holders(hash);
    if (isMajority(majority, membership)) return { kind: "selfDiffers", majority };
  }
  return { kind: "undecided", members: differing };
}

function isMajority(
  members: readonly MemberId[],
  { voters, votersOutgoing }: Comparison["membership"],
): boolean {
  const vote = voteResult(voters, votersOutgoing, (member) => members.includes(member));
  return voters.length > 0 && vote === "won";
}

interface PositionHash {
  readonly logIndex: number;
  readonly hash: string;
}

/** State hash of this member at a log position. It is computed on demand, which is rare. */
class OwnHash implements PositionHash {
  readonly logIndex: number;
  /**
   * Number of state records (such as indices or shards) that the entry at `logIndex` changed. These
   * records stay in memory until the hash is computed.
   */
  readonly changesCount: number;
  #source: HashSource | undefined;
  #hash = "";

  constructor(logIndex: number, source: HashSource) {
    this.logIndex = logIndex;
    this.changesCount = source.changesCount;
    this.#source = source;
  }

  get isQuick(): boolean {
    return this.#source?.isQuick?.() !== false;
  }

  get hash(): string {
    if (this.#source !== undefined) this.#hash = this.#source.read();
    this.#source = undefined;
    return this.#hash;
  }
}

/** The number of changed records, in which long values count as further records. */
export function weightOfChanges(entryBytes: number, changes: readonly Change[] = []): number {
  const length = entryBytes + encodedLength(changes);
  return (
    changes.length + (length < longChangeLength ? 0 : Math.floor(length / comparedRecordLength))
  );
}

interface HashSource {
  readonly changesCount: number;
  readonly read: () => string;
  readonly isQuick?: () => boolean;
}

/**
 * State hashes of this member and its peers at recent log positions. A position is skipped while
 * its hash would block the event loop. A later position still shows a difference.
 */
export class StateHashes {
  readonly #self: MemberId;
  /** By position, ascending. */
  readonly #own = new Map<number, OwnHash>();
  /** Continues after `#oldest`, because a new iterator would first skip all deleted positions. */
  readonly #positions = this.#own.keys();
  #oldest: number | undefined;
  /** Total number of records that the entries at the positions in `#own` changed. */
  #changesCount = 0;
  readonly #reports = new Map<MemberId, readonly PositionHash[]>();
  #last = new OwnHash(0, { changesCount: 0, read: () => "" });
  #reported: PositionHash = { logIndex: 0, hash: "" };

  constructor(self: MemberId) {
    this.#self = self;
  }

  /**
   * Remembers the hash at `logIndex`, and drops the oldest hashes while they are too old or keep
   * too many changed records in memory. Positions that a snapshot has skipped are never compared.
   */
  onApplied(logIndex: number, source: HashSource): void {
    assert(logIndex >= this.#last.logIndex, "the applied log position never decreases");
    const at = new OwnHash(logIndex, source);
    this.#own.set(logIndex, at);
    this.#changesCount += at.changesCount;
    this.#last = at;
    this.#oldest ??= this.#positions.next().value;
    this.forgetBefore(logIndex - comparedPositionsCount + 1);
  }

  forgetBefore(logIndex: number): void {
    while (this.#oldest !== undefined && this.#oldest < this.#last.logIndex) {
      if (this.#oldest >= logIndex && this.#changesCount <= comparedChangesMax) return;
      this.#changesCount -= this.#own.get(this.#oldest)?.changesCount ?? 0;
      this.#own.delete(this.#oldest);
      this.#oldest = this.#positions.next().value;
    }
  }

  toReport(requestedLogIndex: number): PositionHash {
    const known = requestedLogIndex === 0 ? undefined : this.#own.get(requestedLogIndex);
    const own = known ?? this.#last;
    if (own.isQuick) this.#reported = { logIndex: own.logIndex, hash: own.hash };
    return this.#reported;
  }

  onReport(member: MemberId, at: PositionHash): void {
    const known = this.#reports.get(member) ?? [];
    const others = known.filter(({ logIndex }) => logIndex !== at.logIndex);
    this.#reports.set(member, [at, ...others].slice(0, rememberedReportsCount));
  }

  retain(members: readonly MemberId[]): void {
    for (const known of [...this.#reports.keys()]) {
      if (!members.includes(known)) this.#reports.delete(known);
    }
  }

  compare(logIndex: number, membership: Comparison["membership"]): Comparison | undefined {
    const own = this.#own.get(logIndex);
    if (own?.isQuick !== true || logIndex === 0) return undefined;
    const hashes = new Map([[this.#self, own.hash]]);
    for (const [member, reports] of this.#reports) {
      const report = reports.find((one) => one.logIndex === logIndex);
      if (report !== undefined) hashes.set(member, report.hash);
    }
    return { self: this.#self, membership, hashes };
  }
}
