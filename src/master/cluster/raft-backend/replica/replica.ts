/**
 * Connects the Raft driver (driver.ts) to the proposals, reads and watchers of this member. It also
 * tracks the peers ({@link Roster}) and starts fast elections ({@link Failover}).
 */
import type { Clock } from "../../../../common/base/clock.js";
import type { Random } from "../../../../common/base/random.js";
import {
  type Entry,
  type LocalInput,
  type MemberId,
  type Message,
  noMember,
  type RaftView,
  type ReadState,
  type SoftState,
} from "../../../raft/types.js";
import type { PeerSet, StateReport, Transport } from "../../../peers/types.js";
import type { CommandBytes } from "../../machine/log-entry.js";
import {
  hashed,
  type AppliedEntry,
  ClusterTime,
  type EpochLeader,
  type MachineState,
  movedTo,
} from "../../machine/machine.js";
import { type Directory, noteOfEntry, recordOf } from "../../machine/member-directory.js";
import type { WatchHub } from "../../machine/watch-hub.js";
import { type LeaderView, type ReadView, unknownLeader } from "../../control-plane.js";
import type { MemberPosition } from "../member-options.js";
import type { DiskWatch } from "./disk-watch.js";
import { Driver, type DriverDeps, type DriverEvents, type LogEnd } from "./driver.js";
import { type OnWriteStage, WriteTimer } from "./write-timer.js";
import { LeaderRoute, type MemberIdentity, type Proposals, type RouteDeps } from "./proposals.js";
import type { Reads } from "./reads.js";
import { Failover } from "./failover.js";
import { SilenceWatch } from "./silence-watch.js";
import { foundersCheckIntervalMs } from "../../limits.js";
import { ElectionPace } from "./election-pace.js";

/** Callbacks through which {@link Replica} synchronously notifies other parts of the member. */
export interface ReplicaEvents extends Omit<
  DriverEvents,
  "onSoftState" | "onMembershipDurable" | "onReadState" | "onVoteGranted"
> {
  onLeaderChange(): void;
  /** Called once the log has durably recorded a membership change. */
  onMembersChanged(directory: Directory): void;
}

/**
 * The list of members (the directory) as of a log position. The members are "settled" once the log
 * has durably recorded them.
 */
export interface SettledDirectory {
  readonly logIndex: number;
  readonly directory: Directory;
}

export interface ReplicaDeps extends Omit<
  DriverDeps,
  "send" | "onTick" | "takeTick" | "beforeReady" | "events" | "writeTimer"
> {
  /** Last entry of the log at the start. The default is an empty log. */
  readonly logEnd?: LogEnd;
  /** The core's election timeout, if this member may adapt it in both directions. */
  readonly adaptsFromMs: number | undefined;
  readonly transport: Transport;
  readonly hub: WatchHub;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly random: Random;
  readonly newUuid: () => string;
  readonly disk: Pick<DiskWatch, "drops" | "refusal" | "fallsBehind">;
  readonly refuseUpgrade: RouteDeps["refuseUpgrade"];
  readonly onWriteStage: OnWriteStage;
  readonly events: ReplicaEvents;
}

/**
 * Owns the driver and handles its events: delivers each applied entry to watchers and to the
 * waiting proposal, and reports new leaders, snapshots and members.
 */
export class Replica implements DriverEvents {
  readonly identity: MemberIdentity;
  readonly driver: Driver;
  readonly roster: Roster;
  readonly route: LeaderRoute;
  readonly time: ClusterTime;
  readonly #deps: ReplicaDeps;
  readonly #failover: Failover;
  readonly #silenceWatch: SilenceWatch | undefined;
  readonly #pace: ElectionPace | undefined;
  #lastGrantMs = Number.NEGATIVE_INFINITY;
  readonly #progressListeners = new Set<() => void>();
  readonly #entryListeners = new Set<(entry: Entry) => void>();
  #settled: SettledDirectory;
  #unsettled: SettledDirectory[] = [];
  #ledSinceMs = 0;
  #term: number;
  #lastView:
    | { readonly view: ReadView; readonly softState: SoftState; readonly named: EpochLeader }
    | undefined;
  /**
   * Highest epoch (Raft term) that {@link leader} has returned, so that the epoch never decreases
   * when the leader is lost.
   */
  #highestEpoch = 0;
  #stopped = false;

  constructor(identity: MemberIdentity, deps: ReplicaDeps) {
    this.identity = identity;
    this.#deps = deps;
    const { clock, transport, machine, node, reads } = deps;
    const { logIndex, directory } = machine.state;
    this.#settled = { logIndex, directory };
    this.roster = new Roster(directory, { selfId: identity.memberId, transport, clock });
    const send = (messages: readonly Message[]): void => {
      transport.send(messages);
    };
    const beforeReady = (): void => {
      reads.startRound();
    };
    const onTick = (): void => {
      this.#silenceWatch?.onTick();
      if (this.#pace?.awaitsFirstResponses === true) this.#stepLocal({ kind: "awaitResponses" });
    };
    const takeTick = (): boolean => this.#pace?.takeTick() ?? true;
    const { term, vote, commit } = node.inspect();
    this.#term = term;
    const writeTimer = new WriteTimer(clock, deps.onWriteStage);
    this.driver = new Driver(
      { ...deps, send, beforeReady, onTick, takeTick, writeTimer, events: this },
      { term, vote, commit },
      deps.logEnd,
    );
    this.time = new ClusterTime(clock, machine);
    this.route = new LeaderRoute(identity, { ...deps, driver: this.driver, time: this.time });
    this.#failover = this.#createFailover();
    this.#silenceWatch = this.#createSilenceWatch();
    this.#pace = this.#createPace();
  }

  start(): void {
    this.driver.start();
    const { voters, votersOutgoing } = this.directory.membership;
    if (!voters.includes(this.identity.memberId)) return;
    if (voters.length === 1 && votersOutgoing.length === 0) this.#stepLocal({ kind: "hup" });
    else if (this.view().lastLogIndex === 0) this.#electFirstLeader();
  }

  close(): void {
    this.#stopped = true;
    this.#failover.close();
    this.#silenceWatch?.close();
    this.driver.stop();
  }

  get commands(): CommandBytes {
    return this.#deps.machine.commands;
  }

  get directory(): Directory {
    return this.#deps.machine.state.directory;
  }

  view(): RaftView {
    return this.#deps.node.inspect();
  }

  standing(): MemberPosition {
    const { memberId, role, term, commit, lastLogIndex } = this.#deps.node.standing();
    const { state } = this.#deps.machine;
    return {
      memberId,
      role,
      term,
      commitLogIndex: commit,
      appliedLogIndex: state.logIndex,
      lastLogIndex,
      get stateHash() {
        return state.hash;
      },
      hashed: () => hashed(state),
    };
  }

  /** Like {@link leader}, but reports no leader if the cluster has moved to Kubernetes. */
  leaderOfCluster(): LeaderView {
    const backend = movedTo(this.#deps.machine.state, "raft");
    if (backend === undefined) return this.leader();
    const { epoch } = this.leader();
    return { ...unknownLeader, epoch, movedTo: backend };
  }

  /**
   * Reports `isSelf` only once this member has applied the first entry of its epoch (Raft term).
   */
  leader(): LeaderView {
    const { leader: memberId, term } = this.driver.softState;
    const known = this.#deps.machine.state.leader;
    const newest = memberId === noMember ? known.epoch : term;
    this.#highestEpoch = Math.max(this.#highestEpoch, newest);
    if (memberId === noMember) {
      return { ...unknownLeader, epoch: this.#highestEpoch };
    }
    if (known.epoch === term) {
      const { nodeId, grpcAddress, electedAtMs } = known;
      const isSelf = this.driver.softState.role === "leader";
      return { epoch: term, nodeId, grpcAddress, electedAtMs, isSelf };
    }
    const reported = this.#deps.transport.factsOf(memberId);
    const nodeId = reported?.nodeId ?? this.roster.nodeIdOf(memberId);
    const grpcAddress = reported?.grpcAddress ?? "";
    return { epoch: term, nodeId, grpcAddress, electedAtMs: 0, isSelf: false };
  }

  /** Returns the applied state and the leader, as the same object until something changes. */
  local(stale: boolean): ReadView {
    const { cluster, leader: named } = this.#deps.machine.state;
    const { softState } = this.driver;
    const last = this.#lastView;
    const isSame =
      last?.view.state === cluster &&
      last.view.stale === stale &&
      last.softState === softState &&
      last.named === named;
    // Until the first entry of a leader is applied, the leader's name comes from the transport and
    // can change, so the cached view is not used.
    if (isSame && named.epoch === softState.term) return last.view;
    const view = { state: cluster, leader: this.leaderOfCluster(), stale };
    this.#lastView = { view, softState, named };
    return view;
  }

  get settled(): SettledDirectory {
    return this.#settled;
  }

  /** Monotonic time at which this member became the leader. */
  get ledSinceMs(): number {
    return this.#ledSinceMs;
  }

  /** Calls the listener when the members or the leader change. */
  onProgress(listener: () => void): () => void {
    this.#progressListeners.add(listener);
    return () => this.#progressListeners.delete(listener);
  }

  onEntry(listener: (entry: Entry) => void): () => void {
    this.#entryListeners.add(listener);
    return () => this.#entryListeners.delete(listener);
  }

  onMessages(messages: readonly Message[]): void {
    const from = messages[0]?.from;
    if (from !== undefined) this.roster.onMessage(from);
    for (const message of messages) this.#silenceWatch?.onMessage(message);
    this.driver.onMessages(messages.filter((message) => !this.#deps.disk.drops(message)));
  }

  onPeerLost(member: MemberId): void {
    this.roster.onLost(member);
    if (member !== this.driver.leader) return;
    this.#failover.onLeaderLost(this.roster.candidacyRank(member));
  }

  onUnreachable(member: MemberId): void {
    this.#stepLocal({ kind: "unreachable", member });
  }

  onSoftState(soft: SoftState): void {
    const { logger, clock, reads } = this.#deps;
    const leader = this.roster.nodeIdOf(soft.leader);
    logger.info(
      { event: "leadership", role: soft.role, term: soft.term, leader },
      "role or leader changed",
    );
    if (soft.role === "leader") this.#ledSinceMs = clock.monotonicMs();
    if (soft.term > this.#term && soft.leader === noMember) this.#failover.onElection();
    this.#pace?.onSoftState(soft);
    this.#term = soft.term;
    this.route.onSoftState(soft);
    reads.retry("all");
    this.#onLeaderChange();
    this.#onProgress();
    this.driver.wake();
  }

  onBatchApplied(state: MachineState): void {
    this.time.update();
    this.#deps.reads.onApplied(state.logIndex);
    this.#deps.events.onBatchApplied(state);
  }

  onInstallDurable(): void {
    this.#deps.events.onInstallDurable();
    const { logIndex, directory } = this.#deps.machine.state;
    this.#settleMembers([{ logIndex, directory }], logIndex);
  }

  onMembershipDurable(logIndex: number): void {
    this.#settleMembers(this.#unsettled, logIndex);
  }

  onReadState(response: ReadState): void {
    this.#deps.reads.onReadState(response);
  }

  onVoteGranted(candidate: MemberId): void {
    this.#lastGrantMs = this.#deps.clock.monotonicMs();
    if (candidate < this.identity.memberId) this.#failover.onGrantedToEarlier();
  }

  onApplied(entry: Entry, applied: AppliedEntry): void {
    const { machine, hub, events } = this.#deps;
    if (applied.isMembership) {
      const { logIndex, directory } = machine.state;
      this.#unsettled.push({ logIndex, directory });
      const { what = "", origin = "" } = noteOfEntry(entry.data) ?? {};
      const fields = { event: "members-applied", what, origin, logIndex, term: entry.term };
      if (origin !== "") this.#deps.logger.info(fields, "applied a change of the members");
    }
    const { tag, result, delta } = applied;
    if (delta !== undefined) {
      hub.publish(delta);
      if (delta.before.home !== delta.after.home) events.onLeaderChange();
    }
    const isOwn = tag?.member === this.identity.memberId && tag.boot === this.identity.boot;
    if (isOwn && result !== undefined) {
      this.#deps.proposals.onApplied(tag, machine.state.cluster.version, result);
    }
    if (applied.isEpochStart) {
      this.#deps.proposals.onEpochApplied(machine.state.leader.epoch);
      this.#onLeaderChange();
    }
    events.onApplied(entry, applied);
    for (const listener of this.#entryListeners) listener(entry);
  }

  onInstalled(state: MachineState): void {
    this.#deps.hub.replace(state.cluster);
    this.#deps.proposals.onSnapshotInstalled();
    this.#deps.reads.onApplied(state.logIndex);
    this.#deps.events.onInstalled(state);
    this.#onLeaderChange();
  }

  /**
   * Passes on the newest list of members in `applied` that is durable, now that the log is durable
   * up to `logIndex`.
   */
  #settleMembers(applied: readonly SettledDirectory[], logIndex: number): void {
    const settled = applied.findLast((one) => one.logIndex <= logIndex);
    this.#unsettled = this.#unsettled.filter((one) => one.logIndex > logIndex);
    if (settled === undefined || settled.logIndex <= this.#settled.logIndex) return;
    this.#settled = settled;
    if (this.#stopped) return;
    this.roster.follow(settled.directory);
    this.#deps.events.onMembersChanged(settled.directory);
    this.#onProgress();
  }

  #onProgress(): void {
    for (const listener of [...this.#progressListeners]) listener();
  }

  #onLeaderChange(): void {
    this.#deps.proposals.onLeaderChange();
    this.#deps.events.onLeaderChange();
  }

  /** Starts the first election of a new cluster once all founders are connected. */
  #electFirstLeader(): void {
    if (this.#stopped || this.driver.leader !== noMember) return;
    const { clock, transport } = this.#deps;
    const others = this.directory.members.filter(
      ({ memberId }) => memberId !== this.identity.memberId,
    );
    if (others.every(({ memberId }) => transport.connectedAt(memberId) !== undefined)) {
      this.#failover.onLeaderLost(this.roster.candidacyRank(noMember));
      return;
    }
    clock.after(foundersCheckIntervalMs, () => {
      this.#electFirstLeader();
    });
  }

  #createFailover(): Failover {
    const { clock, random } = this.#deps;
    return new Failover(
      {
        isLeaderless: () => this.driver.leader === noMember,
        awaitsVotes: () => this.#pace?.awaitsVotes === true,
        forgetLeader: () => {
          this.#stepLocal({ kind: "forgetLeader" });
        },
        campaign: () => {
          this.#stepLocal({ kind: "hup" });
        },
        withdraw: () => {
          this.#stepLocal({ kind: "withdraw" });
        },
        lastGrantMs: () => this.#lastGrantMs,
      },
      clock,
      random,
    );
  }

  #createSilenceWatch(): SilenceWatch | undefined {
    const { clock, logger, tickMs, adaptsFromMs } = this.#deps;
    if (adaptsFromMs === undefined) return undefined;
    return new SilenceWatch({
      clock,
      logger,
      tickMs,
      fixedTimeoutMs: adaptsFromMs,
      leader: () => this.driver.leader,
      onSilent: (leader) => {
        this.#failover.onLeaderLost(this.roster.candidacyRank(leader));
      },
    });
  }

  #createPace(): ElectionPace | undefined {
    const { clock, logger, tickMs, adaptsFromMs: fixedTimeoutMs } = this.#deps;
    if (fixedTimeoutMs === undefined) return undefined;
    const isVoteDurable = (): boolean => this.driver.isVoteDurable;
    return new ElectionPace({ clock, logger, tickMs, fixedTimeoutMs, isVoteDurable }, this.#term);
  }

  #stepLocal(input: LocalInput): void {
    this.driver.withNode((node) => {
      node.stepLocal(input);
    });
  }
}

interface RosterDeps {
  readonly selfId: MemberId;
  readonly transport: Transport;
  readonly clock: Clock;
}

/**
 * The other members as this one sees them: addresses, last contact and last report. It uses the
 * members that the log has durably recorded, and passes them to the transport.
 */
class Roster {
  readonly #deps: RosterDeps;
  readonly #lastMessageMs = new Map<MemberId, number>();
  readonly #reports = new Map<MemberId, StateReport>();
  /** Time of the last report of each member, or else the time at which it became known. */
  readonly #lastReportMs = new Map<MemberId, number>();
  /** Members whose connection was lost, and that have sent no message since. */
  readonly #lost = new Set<MemberId>();

  #directory: Directory;

  constructor(directory: Directory, deps: RosterDeps) {
    this.#directory = directory;
    this.#deps = deps;
    this.#noteNewMembers();
  }

  peers(): PeerSet {
    const { members, removed } = this.#directory;
    const addresses = members.map(({ memberId, nodeId, address }) => ({
      memberId,
      nodeId,
      address,
    }));
    return { members: addresses, removed };
  }

  follow(directory: Directory): void {
    this.#directory = directory;
    this.#deps.transport.setPeers(this.peers());
    const known = new Set(directory.members.map((member) => member.memberId));
    for (const perMember of [this.#lastMessageMs, this.#reports, this.#lastReportMs, this.#lost]) {
      for (const member of [...perMember.keys()]) if (!known.has(member)) perMember.delete(member);
    }
    this.#noteNewMembers();
  }

  #noteNewMembers(): void {
    const nowMs = this.#deps.clock.monotonicMs();
    for (const { memberId } of this.#directory.members) {
      if (!this.#lastReportMs.has(memberId)) this.#lastReportMs.set(memberId, nowMs);
    }
  }

  /** Followers exchange only reports, so this works on each member, unlike {@link heardMs}. */
  silentMs(member: MemberId): number {
    const lastMs = Math.max(this.#lastReportMs.get(member) ?? 0, this.heardMs(member) ?? 0);
    return this.#deps.clock.monotonicMs() - lastMs;
  }

  onMessage(member: MemberId): void {
    this.#lastMessageMs.set(member, this.#deps.clock.monotonicMs());
    this.#lost.delete(member);
  }

  onLost(member: MemberId): void {
    this.#lost.add(member);
  }

  isReachable(member: MemberId, withinMs: number): boolean {
    const lastMessageMs = this.#lastMessageMs.get(member);
    if (lastMessageMs === undefined || this.#lost.has(member)) return false;
    return this.#deps.clock.monotonicMs() - lastMessageMs <= withinMs;
  }

  /** Monotonic time of the last message of a member. */
  heardMs(member: MemberId): number | undefined {
    return this.#lastMessageMs.get(member);
  }

  onReport(member: MemberId, report: StateReport): void {
    this.#reports.set(member, report);
    this.#lastReportMs.set(member, this.#deps.clock.monotonicMs());
  }

  reportOf(member: MemberId): StateReport | undefined {
    return this.#reports.get(member);
  }

  nodeIdOf(member: MemberId): string {
    return recordOf(this.#directory, member)?.nodeId ?? "";
  }

  addressOf(member: MemberId): string | undefined {
    return recordOf(this.#directory, member)?.address;
  }

  /** Number of voters that campaign before this one: those with a lower ID, except `lost`. */
  candidacyRank(lost: MemberId): number {
    const { voters, votersOutgoing } = this.#directory.membership;
    const others = new Set([...voters, ...votersOutgoing]);
    others.delete(lost);
    return [...others].filter((member) => member < this.#deps.selfId).length;
  }
}
