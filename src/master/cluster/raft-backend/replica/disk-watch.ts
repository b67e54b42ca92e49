/** Reacts to a full disk. */
import type { Clock } from "../../../../common/base/clock.js";
import type { Logger } from "../../../../common/base/log.js";
import type { MemberId, Membership, Message, ProgressView, RaftView } from "../../../raft/types.js";
import type { Disk } from "../../../storage/disk.js";
import type { StateReport } from "../../../peers/types.js";
import {
  diskCriticalPercent,
  diskEnoughPercent,
  reportFreshMs,
  successorLagEntriesMax,
} from "../../limits.js";
import { assert } from "../../../../common/base/assert.js";
import { voteResult } from "../../../raft/quorum.js";

export interface DiskWatchDeps {
  readonly directory: string;
  /** Free space below which the disk counts as nearly full. */
  readonly lowBytes: number;
  readonly disk: Pick<Disk, "freeBytes">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly view: () => RaftView;
  readonly handOver: (to: MemberId) => void;
  /**
   * Called when this member starts to drop the log entries that the leader sends, so that clients
   * that watch its state reconnect to another member.
   */
  readonly onFallingBehind: () => void;
}

export type DiskReport = Pick<StateReport, "diskLow" | "diskCritical">;

/**
 * Advice in errors about full disks. The path of the data directory is not enough to identify the
 * machine, because the error may reach a client of another member.
 */
const advice = "'quidditch-admin status' shows where to free disk space";

/**
 * Protects the cluster from full disks. A leader with a nearly full disk transfers its leadership
 * to a member with enough space. If there is none, or if the members with enough space are not a
 * quorum, the leader rejects writes. A follower with a nearly full disk drops incoming log entries
 * while the others have a quorum without it. Votes, heartbeats and reads continue. Nothing is
 * deleted: space becomes free when a snapshot allows the log to be shortened, or when an
 * administrator frees it.
 */
export class DiskWatch {
  readonly #deps: DiskWatchDeps;
  readonly #reports = new Map<MemberId, DiskReport & { readonly atMs: number }>();
  #level: DiskLevel = "room";
  #freeBytes: number | undefined;
  #refusal: string | undefined;
  #isDropping = false;
  #droppedCount = 0;
  #isSpaceUnknown = false;

  constructor(deps: DiskWatchDeps) {
    this.#deps = deps;
  }

  get isLow(): boolean {
    return this.#level !== "room";
  }

  get isCritical(): boolean {
    return this.#level === "critical";
  }

  get freeBytes(): number | undefined {
    return this.#freeBytes;
  }

  get droppedCount(): number {
    return this.#droppedCount;
  }

  /**
   * Reason why this member rejects writes, or undefined. A leader rejects them if it lacks the disk
   * space to commit them, on its own disk or in a quorum. A follower rejects them while it drops
   * log entries, because it would never learn their results.
   */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  /** True if this member drops log entries, so that its state will soon be too old for reads. */
  get fallsBehind(): boolean {
    return this.#isDropping;
  }

  check(): void {
    const { disk, directory, lowBytes } = this.#deps;
    try {
      this.#freeBytes = disk.freeBytes(directory);
      this.#isSpaceUnknown = false;
    } catch (thrown) {
      this.#onSpaceUnknown(thrown);
      return;
    }
    const before = this.#level;
    this.#level = diskLevel(before, this.#freeBytes, lowBytes);
    this.#logLevelChange(before);
    this.#act();
  }

  /**
   * A member that becomes the leader stops dropping log entries, and immediately rejects writes if
   * no quorum has enough space to commit them. It can transfer leadership only after the other
   * members have responded.
   */
  onLeaderChange(): void {
    if (this.#freeBytes === undefined) return;
    const view = this.#deps.view();
    if (view.role === "leader") this.#isDropping = false;
    if (view.role === "leader" && hasQuorumWithSpace(this.#disksOf(view))) {
      // If this member rejected writes because it dropped log entries as a follower, that reason
      // has ended.
      this.#refusal = undefined;
      return;
    }
    this.#act();
  }

  /** If the lost peer had enough space, the quorum may now need this member to accept entries. */
  onPeerLost(member: MemberId): void {
    if (this.#reports.get(member)?.diskLow !== false || this.#freeBytes === undefined) return;
    this.#reports.delete(member);
    if (this.#isDropping) this.#act();
  }

  onReport(member: MemberId, { diskLow, diskCritical }: DiskReport): void {
    this.#reports.set(member, { diskLow, diskCritical, atMs: this.#deps.clock.monotonicMs() });
  }

  /** True if the message must be dropped because it would fill the disk. */
  drops(message: Message): boolean {
    if (!this.#isDropping) return false;
    const fills = message.kind === "append" && message.entries.length > 0;
    if (!fills && message.kind !== "snapshot") return false;
    this.#droppedCount += 1;
    return true;
  }

  #act(): void {
    const view = this.#deps.view();
    const disks = this.#disksOf(view);
    const wasDropping = this.#isDropping;
    this.#isDropping = view.role !== "leader" && dropsEntries(disks);
    if (this.#isDropping && !wasDropping) this.#deps.onFallingBehind();
    const action: LeaderAction =
      view.role === "leader"
        ? selectLeaderAction(disks, view.progress, view.lastLogIndex)
        : { kind: this.#isDropping ? "refuse" : "go" };
    const wasRefusing = this.#refusal !== undefined;
    this.#refusal = action.kind === "refuse" ? this.#describe(disks) : undefined;
    if (!wasRefusing && this.#refusal !== undefined) {
      this.#deps.logger.error(
        { event: "writes-refused", reason: this.#refusal },
        "rejecting writes: disk almost full",
      );
    }
    if (wasRefusing && this.#refusal === undefined) {
      this.#deps.logger.info(
        { event: "writes-accepted" },
        "accepting writes again: the disks have enough space",
      );
    }
    if (action.kind !== "handOver") return;
    const freeBytes = this.#freeBytes ?? 0;
    this.#deps.logger.warn(
      { event: "hand-over-for-room", to: action.to, freeBytes },
      "transferring leadership to a member with more disk space",
    );
    this.#deps.handOver(action.to);
  }

  #disksOf({ memberId, membership }: RaftView): DisksView {
    const sinceMs = this.#deps.clock.monotonicMs() - reportFreshMs;
    for (const [member, { atMs }] of [...this.#reports]) {
      if (atMs < sinceMs) this.#reports.delete(member);
    }
    const peersWith = (is: (report: DiskReport) => boolean): ReadonlySet<MemberId> =>
      new Set([...this.#reports].flatMap(([member, report]) => (is(report) ? [member] : [])));
    return {
      self: memberId,
      level: this.#level,
      membership,
      lowPeers: peersWith(({ diskLow }) => diskLow),
      criticalPeers: peersWith(({ diskCritical }) => diskCritical),
      peersWithSpace: peersWith(({ diskLow }) => !diskLow),
    };
  }

  #describe(disks: DisksView): string {
    const { directory, lowBytes } = this.#deps;
    if (this.isLow) {
      return (
        `the disk of ${directory} is nearly full: ${String(this.#freeBytes)} bytes are free, ` +
        `writes require ${String(enoughSpaceBytes(lowBytes))}; ${advice}`
      );
    }
    const low = lowVoters(disks).map((member) => String(member));
    return (
      `the disks of members ${low.join(", ")} are nearly full, and the other members are not a ` +
      `quorum: writes require ${String(enoughSpaceBytes(lowBytes))} free bytes in each data directory ` +
      `(${directory} on this member has ${String(this.#freeBytes)}); ${advice}`
    );
  }

  #logLevelChange(before: DiskLevel): void {
    if (before === this.#level) return;
    const { directory, lowBytes, logger } = this.#deps;
    const room = { freeBytes: this.#freeBytes ?? 0, lowBytes, diskLevel: this.#level };
    const fields = { directory, ...room };
    if (this.#level === "room") {
      logger.info(
        { event: "disk-has-room", ...fields },
        "the disk of the data directory has enough space again",
      );
    } else {
      logger.error(
        { event: "disk-low", ...fields },
        "the disk of the data directory is nearly full",
      );
    }
  }

  #onSpaceUnknown(thrown: unknown): void {
    if (this.#isSpaceUnknown) return;
    this.#isSpaceUnknown = true;
    const { directory, logger } = this.#deps;
    const fields = { event: "disk-unknown", directory, reason: String(thrown) };
    logger.warn(fields, "cannot determine the free disk space of the data directory");
  }
}

/**
 * "room" means enough free space. A "critical" disk also counts as low, and a follower with such a
 * disk drops log entries even if the quorum needs it.
 */
type DiskLevel = "room" | "low" | "critical";

/** Has hysteresis: a disk leaves the level "low" only well above `lowBytes`. */
export function diskLevel(before: DiskLevel, freeBytes: number, lowBytes: number): DiskLevel {
  assert(lowBytes > 0, "the low mark is positive");
  if (freeBytes < (lowBytes * diskCriticalPercent) / 100) return "critical";
  if (freeBytes < lowBytes) return "low";
  return before !== "room" && freeBytes < enoughSpaceBytes(lowBytes) ? "low" : "room";
}

function enoughSpaceBytes(lowBytes: number): number {
  return Math.ceil((lowBytes * diskEnoughPercent) / 100);
}

export interface DisksView {
  readonly self: MemberId;
  readonly level: DiskLevel;
  readonly membership: Pick<Membership, "voters" | "votersOutgoing">;
  readonly lowPeers: ReadonlySet<MemberId>;
  /** Other members whose disk is critical, so that they drop all log entries. */
  readonly criticalPeers: ReadonlySet<MemberId>;
  /** Connected members that report enough space. */
  readonly peersWithSpace: ReadonlySet<MemberId>;
}

function lowVoters(view: DisksView): readonly MemberId[] {
  const { voters, votersOutgoing } = view.membership;
  return [...new Set([...voters, ...votersOutgoing])].filter((voter) => isLow(view, voter));
}

export function hasQuorumWithSpace(view: DisksView): boolean {
  const { voters, votersOutgoing } = view.membership;
  return voteResult(voters, votersOutgoing, (voter) => !isLow(view, voter)) === "won";
}

export function dropsEntries(view: DisksView): boolean {
  if (view.level !== "low") return view.level === "critical";
  // With a low disk, this member drops entries only if the connected members with enough space are
  // a quorum. Otherwise, nothing could be committed, not even the first entry of a new leader.
  const { voters, votersOutgoing } = view.membership;
  return voteResult(voters, votersOutgoing, (voter) => view.peersWithSpace.has(voter)) === "won";
}

type LeaderAction =
  | { readonly kind: "go" }
  | { readonly kind: "handOver"; readonly to: MemberId }
  | { readonly kind: "refuse" };

export function selectLeaderAction(
  view: DisksView,
  progress: readonly ProgressView[],
  lastLogIndex: number,
): LeaderAction {
  if (!hasQuorumWithSpace(view) || needsFullDisks(view, progress)) return { kind: "refuse" };
  if (view.level === "room") return { kind: "go" };
  const successors = progress
    .filter(({ member, isLearner, recentActive }) => {
      return member !== view.self && !isLearner && recentActive && !isLow(view, member);
    })
    .sort((a, b) => b.match - a.match || a.member - b.member);
  const successor = successors[0];
  // Rejecting writes lets slower members catch up, so that one of them can become the leader.
  return successor === undefined || lastLogIndex - successor.match > successorLagEntriesMax
    ? { kind: "refuse" }
    : { kind: "handOver", to: successor.member };
}

/** True if the reachable voters are a quorum, but not without those whose disk is critical. */
function needsFullDisks(
  { self, membership, criticalPeers }: DisksView,
  progress: readonly ProgressView[],
): boolean {
  const { voters, votersOutgoing } = membership;
  const reachable = new Set(progress.filter((one) => one.recentActive).map((one) => one.member));
  const isReachable = (voter: MemberId): boolean => voter === self || reachable.has(voter);
  const accepts = (voter: MemberId): boolean => isReachable(voter) && !criticalPeers.has(voter);
  return (
    voteResult(voters, votersOutgoing, isReachable) === "won" &&
    voteResult(voters, votersOutgoing, accepts) !== "won"
  );
}

function isLow(view: DisksView, member: MemberId): boolean {
  return member === view.self ? view.level !== "room" : view.lowPeers.has(member);
}
