/**
 * Implements {@link ClusterMember} on Raft: the daemon starts and stops a master through this
 * class. It opens its parts in this order: directory lock, identity, Raft port, cluster discovery,
 * state store, snapshots, log, Raft core, driver.
 *
 * The bootstrap record holds the cluster's UUID and its founders (initial members). A suspicion
 * is the reason why this member's data is not trusted: a running member then stops serving
 * (quarantine), and a starting one takes a new identity and rejoins (healing). A member whose
 * cluster was revived or restored without it (superseded) heals without a restart.
 */
import { StateBackups } from "../backup/state-backups.js";
import { initialState } from "../../../common/model/model.js";
import { acquireProcessLock, type ProcessLock } from "../../../common/host/process-lock.js";
import {
  dataPaths,
  type Identity,
  noteAddresses,
  prepareDataDirectory,
} from "../../storage/data-directory.js";
import { openLevel } from "../../../common/host/level-key-value.js";
import { type Suspicion, writeSuspicion } from "../../storage/set-aside.js";
import type { MemberId } from "../../raft/types.js";
import type { BootstrapRecord, Introduction, RefusalCode, Transport } from "../../peers/types.js";
import {
  outdatedError,
  recordedCluster,
  refuseOtherCluster,
  removedError,
} from "./recovery/cluster-record.js";
import {
  distrustText,
  healDirectory,
  healingText,
  oldCopySuspicion,
  markSuspectTail,
  openDataDirectory,
  type OpenedDirectory,
  Quarantine,
  refuseCopy,
} from "./recovery/data-trust.js";
import { type Directory } from "../machine/member-directory.js";
import { announceCluster, ExistingCluster } from "./recovery/existing-cluster.js";
import {
  type Contact,
  IncarnationWatch,
  introductionOf,
  supersededSuspicion,
} from "./recovery/incarnation-watch.js";
import { findCluster } from "./recovery/cluster-bootstrap.js";
import {
  FounderInvitations,
  holdsNothing,
  leaveOwnCluster,
  seeksOthers,
  withFounders,
} from "./recovery/single-member-cluster.js";
import { takeOverCluster, readOwnCluster } from "./takeover.js";
import {
  closeFiles,
  handOver,
  openMember,
  partsOf,
  quarantined,
  type RunningMember,
  statusOf,
} from "./running-member.js";
import { RaftMemberAdmin, type AdminParts } from "./membership/member-admin.js";
import { RemovalCheck } from "./membership/removal-check.js";
import { RaftUpgradeAdmin } from "./membership/upgrades.js";
import type { MemberOptions, MemberPosition, MemberStatus, OpenDeps } from "./member-options.js";
import { createPeerTransport, featureVersionOf, type PeerHost } from "./peer-handlers.js";
import { reviveCluster } from "./recovery/revival.js";
import { RaftControlPlane } from "./replica/raft-control-plane.js";
import { WatchHub } from "../machine/watch-hub.js";
import { type BackupAdmin, type ClusterMember } from "../member.js";
import { Waiting } from "./waiting.js";
import { type Replication, replicationOf } from "./replica/follower-delays.js";

const removedText = "this member was removed from its cluster; use another one";

export class RaftMember implements ClusterMember {
  readonly controlPlane: RaftControlPlane;
  readonly admin: RaftMemberAdmin;
  readonly upgrade: RaftUpgradeAdmin;
  readonly backups: BackupAdmin;
  readonly #left = Promise.withResolvers<undefined>();
  /**
   * Resolves if the member leaves its empty cluster of one to join other masters
   * (recovery/single-member-cluster.ts).
   */
  readonly leftOwnCluster: Promise<void> = this.#left.promise;
  readonly #options: MemberOptions;
  readonly #deps: OpenDeps;
  readonly #hub: WatchHub;
  readonly #lock: ProcessLock;
  readonly #nonce: number;
  readonly #quarantine: Quarantine;
  /** Replaced when a member with damaged data gets a new identity. */
  #openedDir: OpenedDirectory;
  #transport: Transport;
  readonly #stopped = new AbortController();
  readonly #removalCheck = new RemovalCheck({
    selfId: () => this.#identity.memberId,
    directory: () => this.#running?.replica.directory,
    transport: () => this.#transport,
    signal: this.#stopped.signal,
    stop: () => {
      this.#exit(removedError(this.#identity.memberId, this.#options.nodeId));
    },
  });
  #bootstrapRecord: BootstrapRecord | undefined;
  /** Set while this member waits to set its data aside. */
  #distrustedRecord: BootstrapRecord | undefined;
  #running: RunningMember | undefined;
  /** Set if this member has taken over a cluster from the Kubernetes API. */
  #takenOver: Promise<RunningMember> | undefined;
  readonly #waiting = new Waiting();
  readonly #invitations: FounderInvitations;
  readonly #existing: ExistingCluster;
  readonly #incarnations: IncarnationWatch;
  /** True from the start of Raft until this member is superseded. */
  #isStarted = false;
  #listening: Promise<unknown> | undefined;
  /** Settles when the log and the state are open, or failed to open. */
  #restoring: Promise<unknown> = Promise.resolve();
  #savingAddresses: Promise<void> = Promise.resolve();
  #hasAppliedRemoval = false;
  /**
   * True once the other members reject this member for good, because it was removed or its release
   * is too old.
   */
  #isRejected = false;

  private constructor(
    options: MemberOptions,
    deps: OpenDeps,
    held: Readonly<{ opened: OpenedDirectory; lock: ProcessLock; nonce: number }>,
  ) {
    this.#options = withFounders(options, held.opened.identity);
    this.#deps = deps;
    this.#openedDir = held.opened;
    this.#lock = held.lock;
    this.#nonce = held.nonce;
    const cluster = initialState();
    this.#hub = new WatchHub(cluster);
    const { clock } = deps;
    const waitsBecause = (): string | undefined => this.waitsBecause;
    this.controlPlane = new RaftControlPlane(cluster, { hub: this.#hub, clock, waitsBecause });
    this.admin = new RaftMemberAdmin(clock, () => this.#adminParts(), waitsBecause);
    this.upgrade = new RaftUpgradeAdmin(
      () => (this.#adminParts() === undefined ? undefined : this.#running?.upgrades),
      this.controlPlane,
    );
    this.backups = new StateBackups({
      controlPlane: this.controlPlane,
      admin: this.admin,
      state: () => this.#running?.machine.state,
    });
    this.#invitations = new FounderInvitations({
      ...deps,
      probe: (...args) => this.#transport.probe(...args),
      leavesIfInvited: () => this.#canLeaveOwnCluster && !this.#isStopped(),
      follow: (founders) => deps.onInvited?.(founders),
    });
    this.#existing = new ExistingCluster(clock, options.clusterUuid);
    this.#incarnations = new IncarnationWatch({
      ...deps,
      self: () => this.#introduction(),
      directory: () => this.#running?.replica.directory,
      probe: (...args) => this.#transport.probe(...args),
      onSuperseded: (newer) => {
        this.#onSuperseded(supersededSuspicion(newer));
      },
    });
    this.#quarantine = new Quarantine({
      ...deps,
      dataDir: options.dataDir,
      onBegin: (suspicion) => {
        this.controlPlane.quarantine(distrustText(suspicion));
        deps.onQuarantine?.();
      },
    });
    this.#transport = this.#createTransport();
  }

  /**
   * Locks and opens the data directory. Does not open a port or contact other members.
   *
   * @throws FatalError 78 if the directory cannot be used, 79 if its data must not be used.
   */
  static async open(options: MemberOptions, deps: OpenDeps): Promise<RaftMember> {
    prepareDataDirectory(deps.disk, options.dataDir);
    const acquireLock =
      deps.acquireLock ??
      ((path): Promise<ProcessLock> => acquireProcessLock(path, deps.openKeyValue ?? openLevel));
    const lock = await acquireLock(dataPaths(options.dataDir).lock);
    const nonce = deps.newId();
    try {
      const opened = openDataDirectory(options, nonce, deps);
      return new RaftMember(options, deps, { opened, lock, nonce });
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  /** A member with damaged data must not communicate, so it opens no Raft port. */
  async listen(): Promise<void> {
    if (this.#openedDir.suspicion !== undefined) return;
    if (this.#identity.revives === undefined) {
      this.#bootstrapRecord = readOwnCluster(this.#identity, this.#options, this.#deps);
    }
    await this.#transport.listen();
  }

  /**
   * Finds the cluster and restores the applied state, then starts Raft once the caller's
   * `listening` promise has resolved. A member with damaged data first waits for the leader of its
   * cluster, then joins with a new identity.
   *
   * @throws FatalError 79 if the data must not be used.
   */
  async join(listening?: Promise<unknown>): Promise<void> {
    this.#listening = listening;
    if (this.#openedDir.suspicion !== undefined) await this.#heal(this.#openedDir.suspicion);
    try {
      await this.#joinCluster();
    } catch (thrown) {
      const parts = { options: this.#options, disk: this.#deps.disk };
      const suspicion = markSuspectTail(thrown, this.#openedDir, parts);
      if (suspicion === undefined) throw thrown;
      await this.#heal(suspicion);
      await this.#joinCluster();
    }
  }

  async #heal(suspicion: Suspicion): Promise<void> {
    this.#openedDir = { ...this.#openedDir, suspicion };
    await this.#transport.close();
    // Waits for pending writes of the start counter (`ledger`), because healing moves that file.
    await this.#openedDir.ledger?.close();
    this.#bootstrapRecord = undefined;
    this.#distrustedRecord = recordedCluster(this.#deps.disk, this.#options.dataDir);
    this.#waiting.setReason(distrustText(suspicion));
    if (suspicion.newer !== undefined) this.#incarnations.learn(suspicion.newer);
    const damaged = { identity: this.#identity, suspicion, nonce: this.#nonce };
    await healDirectory(damaged, this.#options, {
      ...this.#contactDeps,
      onWait: (why) => {
        this.#waiting.setReason(healingText(suspicion, why));
      },
    });
    await this.#reopen();
  }

  /**
   * Stops Raft before anything else runs, so that no further write is acknowledged. The mark in the
   * data directory prevents a return to the old cluster after a restart.
   */
  #onSuperseded(suspicion: Suspicion): void {
    const running = this.#running;
    if (running === undefined || !this.#isStarted || this.isSuspect || this.#isStopped()) return;
    if (this.#isRemoved) {
      this.#onSuspicion(suspicion);
      return;
    }
    this.#isStarted = false;
    this.#running = undefined;
    this.#takenOver = undefined;
    this.#openedDir = { ...this.#openedDir, suspicion };
    this.#waiting.setReason(distrustText(suspicion));
    for (const part of partsOf(running).reverse()) part.close();
    this.controlPlane.leave();
    this.#rejoin(running, suspicion).catch((thrown: unknown) => {
      if (!this.#isStopped()) this.#deps.onFatal(thrown);
    });
  }

  async #rejoin(running: RunningMember, suspicion: Suspicion): Promise<void> {
    const closing = Promise.all([this.#savingAddresses, running.receiver.finish()]).then(() =>
      closeFiles(running),
    );
    this.#restoring = closing.catch(() => undefined);
    writeSuspicion(this.#deps.disk, this.#options.dataDir, suspicion);
    await closing;
    await this.#heal(suspicion);
    await this.#joinCluster();
  }

  /** Calls to other masters, in which a master of an older incarnation counts as unreachable. */
  get #contact(): Contact {
    return this.#incarnations.contactThrough(this.#transport);
  }

  get #contactDeps(): OpenDeps & Contact & { readonly signal: AbortSignal } {
    return { ...this.#deps, ...this.#contact, signal: this.#stopped.signal };
  }

  #introduction(): Introduction | undefined {
    const { nodeId, peerAddress: address } = this.#options;
    const bootstrapRecord = this.#bootstrapRecord ?? this.#distrustedRecord;
    const log = this.#running?.replica.driver.durablePosition;
    return introductionOf({ ...this.#openedDir, bootstrapRecord, nodeId, address }, log);
  }

  async #joinCluster(): Promise<void> {
    const bootstrapRecord = this.#bootstrapRecord ?? (await this.#findOrCreateCluster());
    this.#bootstrapRecord = bootstrapRecord;
    this.#waiting.setReason(undefined);
    refuseOtherCluster(this.#options.clusterUuid, bootstrapRecord.clusterUuid);
    if (this.#isStopped()) return;
    const self = { identity: this.#identity, options: this.#options };
    const deps = { ...this.#deps, ...this.#contact };
    const hasLeft = await announceCluster(self, deps, () => this.#restoreAndStart(bootstrapRecord));
    if (hasLeft) await this.#joinCluster();
  }

  /** Returns true if this member has left its cluster of one to join others. */
  async #restoreAndStart(bootstrapRecord: BootstrapRecord): Promise<boolean> {
    const restoring = this.#takenOver ?? this.#restore(bootstrapRecord);
    this.#restoring = restoring.catch(() => undefined);
    const running = await restoring;
    this.#running = running;
    if (this.#isStopped()) return false;
    if (running === undefined) return true;
    if (this.#takenOver === undefined) this.#hub.replace(running.machine.state.cluster);
    const { directory, roster } = running.replica;
    const holder = { ...this.#options, ...this.#identity, nonce: this.#nonce };
    await refuseCopy(holder, directory.members, this.#transport);
    if (this.#isStopped()) return false;
    this.#transport.join({ clusterUuid: bootstrapRecord.clusterUuid, ...roster.peers() });
    this.#start(running);
    this.#incarnations.checkSelf();
    return false;
  }

  #open(bootstrapRecord: BootstrapRecord, isCopy: boolean): Promise<RunningMember> {
    return openMember(bootstrapRecord, {
      isCopy,
      identity: this.#identity,
      options: this.#options,
      deps: this.#deps,
      transport: this.#transport,
      hub: this.#hub,
      controlPlane: this.controlPlane,
      probe: this.#incarnations.probe,
      bootCount: this.#openedDir.boot.count,
      onSuspicion: (suspicion) => {
        this.#onSuspicion(suspicion);
      },
      onMembersChanged: (directory) => {
        this.#onMembersChanged(directory);
      },
    });
  }

  /**
   * Opens the log and the state, or returns undefined after leaving an empty cluster of one because
   * this member is now configured to join others.
   */
  async #restore(bootstrapRecord: BootstrapRecord): Promise<RunningMember | undefined> {
    const running = await this.#open(bootstrapRecord, false);
    await this.#listening;
    const self = { nonce: this.#nonce, transport: this.#transport };
    if (!running.holdsNothing || !(await seeksOthers(this.#options, self))) return running;
    await closeFiles(running);
    await this.#transport.close();
    await this.#openedDir.ledger?.close();
    leaveOwnCluster(this.#options, this.#identity, this.#deps);
    this.#bootstrapRecord = undefined;
    await this.#reopen();
    this.#left.resolve(undefined);
    return undefined;
  }

  #start(running: RunningMember): void {
    const { replica, machine, diskWatch: disk } = running;
    for (const part of partsOf(running)) part.start();
    this.#isStarted = true;
    this.controlPlane.join({ replica, disk });
    this.#onMembersChanged(machine.state.directory);
    const { clusterUuid } = this;
    const { memberId } = this.#identity;
    const { logIndex: appliedLogIndex, cluster } = machine.state;
    const fields = { event: "joined", clusterUuid, memberId, appliedLogIndex };
    this.#deps.logger.info({ ...fields, version: cluster.version }, "joined the cluster");
  }

  async #reopen(): Promise<void> {
    this.#distrustedRecord = undefined;
    this.#removalCheck.reset();
    this.#openedDir = openDataDirectory(this.#options, this.#nonce, this.#deps);
    this.#transport = this.#createTransport();
    await this.#transport.listen();
  }

  get clusterUuid(): string {
    return this.#bootstrapRecord?.clusterUuid ?? "";
  }

  get foundingFeatureVersion(): number {
    return this.#bootstrapRecord?.featureVersion ?? 1;
  }

  get isSuspect(): boolean {
    return this.#openedDir.suspicion !== undefined || this.#quarantine.suspicion !== undefined;
  }

  /** Node ID of the leader that responded last while this member waited to join its cluster. */
  get reachedLeaderId(): string | undefined {
    return this.#waiting.leaderId;
  }

  get waitsBecause(): string | undefined {
    const { suspicion } = this.#quarantine;
    if (suspicion !== undefined) return distrustText(suspicion);
    return this.#isRemoved ? removedText : this.#waiting.because;
  }

  /**
   * This getter, {@link standing} and {@link status} return undefined until the log and the state
   * are open.
   */
  get running(): Pick<RunningMember, "replica" | "machine"> | undefined {
    return this.#running;
  }

  standing(): MemberPosition | undefined {
    return this.#running?.replica.standing();
  }

  status(): MemberStatus | undefined {
    const oldMasters = this.#incarnations.oldMasters();
    return this.#running && statusOf(this.#running, this.#transport, oldMasters);
  }

  /** Undefined unless this member leads. */
  replication(): Replication | undefined {
    return replicationOf(this.#running?.replica.view());
  }

  /** @param candidates Default: all voters. */
  async handOver(waitMs: number, candidates?: readonly MemberId[]): Promise<void> {
    const parts = { controlPlane: this.controlPlane, clock: this.#deps.clock, candidates };
    if (this.#running !== undefined) await handOver(this.#running, parts, waitMs);
  }

  /** Rejects all waiting calls while responses can still be sent. */
  endCalls(): void {
    this.controlPlane.stop(this.#isRemoved ? removedText : undefined);
    this.admin.stop();
  }

  async close(): Promise<void> {
    this.#stopped.abort();
    this.endCalls();
    await this.#restoring;
    const running = this.#running;
    if (running !== undefined) for (const part of partsOf(running).reverse()) part.close();
    await this.#transport.close();
    await this.#openedDir.ledger?.close();
    await this.#savingAddresses;
    if (running !== undefined) await closeFiles(running);
    await this.#lock.release();
  }

  /**
   * A removed member stops serving immediately. It continues to vote until its peers reject it: a
   * rejection shows that the peer has durably recorded the removal and no longer needs this vote.
   */
  #onMembersChanged({ removed, members }: Directory): void {
    this.#saveAddresses(members.map(({ address }) => address));
    if (this.#hasAppliedRemoval || !removed.includes(this.#identity.memberId)) return;
    this.#hasAppliedRemoval = true;
    const text = "this member was removed from the cluster and stops serving";
    this.#deps.logger.error({ event: "removed" }, text);
    this.endCalls();
  }

  #saveAddresses(addresses: readonly string[]): void {
    const { disk, onFatal } = this.#deps;
    this.#savingAddresses = this.#savingAddresses
      .then(() => noteAddresses(disk, this.#options.dataDir, addresses))
      .catch(onFatal);
  }

  #adminParts(): AdminParts | undefined {
    const running = this.#running;
    if (running === undefined || this.#quarantine.suspicion !== undefined) return undefined;
    const { replica, leaderAdmin } = running;
    return { replica, leaderAdmin, transport: this.#transport, clusterUuid: this.clusterUuid };
  }

  get #identity(): Identity {
    return this.#openedDir.identity;
  }

  #createTransport(): Transport {
    const host: PeerHost = {
      options: this.#options,
      opened: this.#openedDir,
      nonce: this.#nonce,
      invitations: this.#invitations,
      existing: this.#existing,
      incarnations: this.#incarnations,
      bootstrapRecord: () => this.#bootstrapRecord,
      introduction: () => this.#introduction(),
      running: () => this.#running,
      trusted: () => (this.isSuspect ? undefined : this.#running),
      mayBeAdded: () => this.#waiting.mayBeAdded,
      leavesIfInvited: () => this.#canLeaveOwnCluster,
      onRefused: (member, code, address) => {
        this.#onRefused(member, code, address);
      },
    };
    return createPeerTransport(host, this.#deps);
  }

  #onSuspicion(suspicion: Suspicion): void {
    const running = this.#running;
    running?.selfCheck.close();
    this.#quarantine.begin(suspicion, running === undefined ? undefined : quarantined(running));
  }

  #onRefused(from: MemberId, code: RefusalCode, address: string): void {
    if (this.#openedDir.suspicion !== undefined) return;
    if (code === "bootRegress") {
      this.#onSuspicion(oldCopySuspicion(from, this.#openedDir.boot));
      return;
    }
    if (code === "removed") this.#removalCheck.onRejected(from, address).catch(this.#deps.onFatal);
    if (code === "outdated")
      this.#exit(outdatedError(this.#options.nodeId, featureVersionOf(this.#options)));
  }

  /** Ends the process, because the other members reject this one for good. */
  #exit(reason: Error): void {
    if (this.#isStopped() || this.#isRejected) return;
    this.#isRejected = true;
    this.endCalls();
    this.#deps.onFatal(reason);
  }

  get #isRemoved(): boolean {
    return this.#hasAppliedRemoval || this.#isRejected;
  }

  #isStopped(): boolean {
    return this.#stopped.signal.aborted;
  }

  async #findOrCreateCluster(): Promise<BootstrapRecord> {
    const { revives } = this.#identity;
    if (revives !== undefined) {
      const deps = { openKeyValue: openLevel, ...this.#contactDeps, onWait: this.#waiting.onWait };
      const revived = await reviveCluster({ ...this.#identity, revives }, this.#options, deps);
      if (revived !== undefined) return revived;
    }
    const { takeOver } = this.#deps;
    // A member that replaces its previous identity already belongs to a cluster.
    if (takeOver !== undefined && this.#identity.replaces === undefined) {
      const takingOver = takeOverCluster(this.#identity, this.#options, {
        ...this.#deps,
        takeOver,
        onWait: this.#waiting.onWait,
        signal: this.#stopped.signal,
        open: async (bootstrapRecord) => {
          const running = await this.#open(bootstrapRecord, true);
          // From now on, watchers follow the state that this member copies from the Kubernetes API.
          this.#hub.replace(running.machine.state.cluster);
          return running;
        },
      });
      this.#restoring = takingOver.catch(() => undefined);
      const { bootstrapRecord, running } = await takingOver;
      this.#takenOver = Promise.resolve(running);
      return bootstrapRecord;
    }
    return findCluster(this.#identity, this.#options, {
      ...this.#contactDeps,
      nonce: this.#nonce,
      featureVersion: featureVersionOf(this.#options),
      existing: this.#existing,
      onWait: this.#waiting.onBootstrapWait,
    });
  }

  /**
   * True if this member has no configured peers and is alone in an empty cluster, which it would
   * leave if other masters invited it to found a cluster with them.
   */
  get #canLeaveOwnCluster(): boolean {
    const state = this.#running?.machine.state;
    if (this.#options.peers.length > 0 || state === undefined) return false;
    return holdsNothing(state, this.#identity.memberId);
  }
}
