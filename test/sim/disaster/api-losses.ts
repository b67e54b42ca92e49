/**
 * Decides which writes may be lost after objects were deleted or etcd was restored.
 *
 * A command with --accept-data-loss may lose the entries that its master has not applied.
 *
 * A rollback removes the end of the log without a trace, so only a master that has applied the lost
 * entries (a witness) can detect it. Other masters wait for a witness to record its position.
 * Raft masters that serve the cluster are witnesses too, and record their mark instead. If
 * none does so in time, the witnesses alone keep running. If no witness remains before that record,
 * the exception of the guarantees applies: etcd was restored while no master ran.
 */
import { leaseWitnessMs } from "../../../src/master/kubernetes/limits.js";
import { type ClusterState, type Backend, backendOf } from "../../../src/common/model/model.js";
import { isEnabled } from "../../../src/master/state/versions.js";
import { isWaiting } from "../move/operator.js";
import { type Pod, positionOf } from "../site/pod.js";
import type { SiteMaster } from "../site/site-master.js";
import type { Site } from "../site/site.js";
import { isFirstSnapshot, isReserved, StoredObjects } from "./stored-objects.js";
import { heldDeletionsKey } from "../../../src/master/state/settings/held-deletions.js";

/** A rewrite raises the version by much more than this, and a run writes much less. */
const versionGapMin = 1_000_000;
const takeoverMs = 20_000;
const checkMs = 250;
/** Shorter than the wait of a master, even with a fast clock. */
const witnessMs = 0.9 * leaseWitnessMs;

interface Rollback {
  /** End of the log before the rollback. */
  readonly lostPosition: number;
  readonly atMs: number;
  readonly witnesses: Set<SiteMaster>;
  /** Masters that notice the rollback, and know that the witnesses may have applied more. */
  readonly aware: Set<SiteMaster>;
  /** True once the witnesses have missed the time for which other masters wait. */
  isOverdue: boolean;
}

interface Announcement {
  readonly command: string;
  readonly side: Backend;
  /** State that the command keeps. */
  readonly state: ClusterState;
}

export class ApiLosses {
  readonly #site: Site;
  /** Highest position that was stored since the last allowed loss. */
  #endPosition = 0;
  /** Positions of late writes that were stored behind a gap. */
  readonly #strays = new Set<number>();
  /** Time of the last deletion or restore that lets an earlier request take a used position. */
  #reopenedMs = Number.NEGATIVE_INFINITY;
  #rollback: Rollback | undefined;
  #announced: Announcement[] = [];
  #mayStartEmpty = false;
  /** True from feature version 12 on. */
  #reservesObjects = false;

  constructor(site: Site) {
    this.#site = site;
    site.server.onStored = ({ path, type, object }) => {
      if (type === "DELETED") return;
      this.#reservesObjects ||= isReserved(object.spec ?? {});
      if (path.endsWith("/quidditchlogs") && !isReserved(object.spec)) {
        const { position } = object.spec as { readonly position: number };
        // The API accepts such a request, and masters apply it before they can detect the damage.
        const isLate =
          site.server.currentRequestSentMs <= this.#reopenedMs && position <= this.#endPosition;
        if (isLate) site.entries.forgetApiPosition(position);
        this.#endPosition = Math.max(this.#endPosition, position);
        const isStray = site.isApiDamaged && new StoredObjects(site.server).reachFrom(0) < position;
        if (isStray) this.#strays.add(position);
        else this.#strays.delete(position);
      }
      if (isFirstSnapshot(object.spec)) this.#onNewLog();
      this.#releaseIfRecorded();
    };
    site.history.beforeAnswer.push((master, state) => {
      this.#beforeAnswer(master, state);
    });
    site.onEnded.push((place) => {
      const master = site.masters.find((one) => one.place === place);
      if (master === undefined) return;
      this.#rollback?.witnesses.delete(master);
      this.#rollback?.aware.delete(master);
    });
    site.mayStart = (master) =>
      this.#rollback?.isOverdue !== true || !this.#readsLog(master) || this.isMarked;
    this.#checkRegularly();
  }

  /** True if a new master could not read the log to its end. */
  get isLogLost(): boolean {
    return new StoredObjects(this.#site.server).reachFrom(0) < this.#endPosition;
  }

  /**
   * Call this before a command that announces the loss of what `master` has not applied. Call the
   * returned function if the command is rejected.
   */
  announce(command: string, master: SiteMaster): () => void {
    const state = master.member?.controlPlane.local().state;
    const announcement = state && { command, side: master.side, state };
    if (state?.clusterUuid !== this.#site.clusterUuid) this.#mayStartEmpty = true;
    else if (announcement !== undefined) this.#announced.push(announcement);
    return () => {
      this.#announced = this.#announced.filter((one) => one !== announcement);
    };
  }

  /** True if a command may have returned the cluster to Raft, but no answer has shown that yet. */
  get mayHaveReopenedRaft(): boolean {
    return this.#announced.some(({ side }) => side === "raft");
  }

  /** Call this directly after each deletion, and after each restore with the API's downtime. */
  onDestroyed(downMs?: number): void {
    const site = this.#site;
    const isRestore = downMs !== undefined;
    this.#noteReopened(downMs);
    const stored = new StoredObjects(site.server);
    const reach = stored.reachFrom(0);
    if (reach >= this.#endPosition) return;
    const written = stored
      .of("quidditchlogs")
      .filter(({ position }) => !this.#strays.has(position));
    const highest = Math.max(stored.recordedPosition(), written.at(-1)?.position ?? 0);
    // A gap in a restored log was there before the backup, so it says nothing about later entries.
    const hasTrace = isRestore
      ? highest >= this.#endPosition
      : highest > reach || stored.showsGap();
    const lags = (pod: Pod): boolean => stored.reachFrom(positionOf(pod)) < this.#endPosition;
    const running = site.pods.filter(({ isUp }) => isUp);
    const witnesses = new Set(running.filter((pod) => !lags(pod)));
    for (const pod of running.filter(lags)) {
      if (isRestore) site.coverage.count("lagging master during a restore");
      // Before feature version 12, a master that lags takes a deleted object for an unused one.
      else if (!knowsNextObject(pod)) this.#restart(pod);
    }
    // Before feature version 12, a request from before the deletion could create the object again.
    if (!hasTrace && !isRestore && !this.#reservesObjects) {
      site.server.dropsLogCreatesSentUntilMs = site.world.nowMs;
    }
    if (!hasTrace) this.#beginRollback(reach, witnesses, downMs);
  }

  #noteReopened(downMs: number | undefined): void {
    if (downMs === undefined && this.#reservesObjects) return;
    this.#reopenedMs = this.#site.world.nowMs + (downMs ?? 0);
  }

  #beginRollback(reach: number, witnesses: Set<SiteMaster>, downMs = 0): void {
    const site = this.#site;
    site.note(`the log is rolled back from ${String(this.#endPosition)} to ${String(reach)}`);
    site.coverage.count("log rolled back");
    const atMs = site.world.nowMs;
    const mayBeMarked = downMs > 0 && this.#neededMark() !== undefined;
    const isOverdue = (witnesses.size === 0 && !mayBeMarked) || this.#rollback?.isOverdue === true;
    const isAware = (pod: Pod): boolean =>
      positionOf(pod) > reach && pod.member?.status()?.mastersCount === site.pods.length;
    const aware = new Set(downMs > 0 && !isOverdue ? site.pods.filter(isAware) : []);
    const rollback = { lostPosition: this.#endPosition, atMs, witnesses, aware, isOverdue };
    this.#rollback = rollback;
    site.world.after(downMs + witnessMs, () => {
      this.#onOverdue();
    });
    if (isOverdue) this.#onOverdue();
    else if (downMs === 0) this.#stopRaftReaders();
  }

  /** A master that has lost the race for a takeover would win it in the restored log. */
  #removeLosers(): void {
    const site = this.#site;
    if (!site.machines.some((one) => one.hasTakenOver && site.mayServe(one))) return;
    for (const one of site.machines) {
      if (isWaiting(one) && one.hasWrittenLog && !one.hasTakenOver) one.vacate();
    }
  }

  #stopRaftReaders(): void {
    const site = this.#site;
    for (const machine of site.machines) {
      if (isWaiting(machine) && !machine.hasWrittenLog) machine.kill();
      // These masters would still accept a cancellation of their move.
      const isUnaware = machine.moveAdmin?.isMoving !== false;
      if (site.isObsolete(machine) && isUnaware) machine.vacate();
    }
    this.#removeLosers();
  }

  #onOverdue(): void {
    const rollback = this.#rollback;
    if (rollback === undefined) return;
    rollback.isOverdue = true;
    if (this.isMarked) return;
    const { witnesses, aware } = rollback;
    for (const pod of this.#site.pods) if (!witnesses.has(pod) && !aware.has(pod)) pod.kill();
    this.#stopRaftReaders();
  }

  /** Lowest mark that covers each earlier log, if Raft masters serve the cluster. */
  #neededMark(): number | undefined {
    const site = this.#site;
    const leader = site.raftLeader();
    const state = leader?.member?.running?.machine.state.cluster;
    if (leader === undefined || state === undefined || site.isObsolete(leader)) return undefined;
    const { backendMove: move } = state;
    if (backendOf(state) !== "raft") return undefined;
    if (move?.phase === "copying") return move.id;
    return Math.max(move?.id ?? 0, site.movedVersion, site.clients.kubernetesVersion) + 1;
  }

  get isMarked(): boolean {
    const { server, clusterUuid } = this.#site;
    return new StoredObjects(server).markedVersion(clusterUuid) >= (this.#neededMark() ?? Infinity);
  }

  #restart(pod: Pod): void {
    pod.kill();
    this.#site.world.after(checkMs, () => {
      pod.start();
    });
  }

  #readsLog(master: SiteMaster): boolean {
    const machine = this.#site.machines.find((one) => one === master);
    return machine === undefined || (isWaiting(machine) && !machine.hasWrittenLog);
  }

  /** The positions of a new log are lower than before if etcd has lost the old ones. */
  #onNewLog(): void {
    const { server, entries, isApiDamaged } = this.#site;
    if (!isApiDamaged) return;
    const highest = new StoredObjects(server).highestPosition();
    if (this.#rollback === undefined && highest >= this.#endPosition) return;
    this.#endPosition = highest;
    entries.forgetApiLog();
    if (this.#rollback !== undefined) this.#release();
  }

  #releaseIfRecorded(): void {
    if (this.#rollback === undefined) return;
    const recorded = new StoredObjects(this.#site.server).recordedPosition();
    if (recorded >= this.#rollback.lostPosition) this.#release();
  }

  #release(): void {
    this.#rollback = undefined;
    this.#site.world.after(0, () => {
      for (const master of this.#site.masters) if (this.#readsLog(master)) master.start();
    });
  }

  /** A rejected command allows no loss, so wait for an answer that shows its effect. */
  #beforeAnswer(master: SiteMaster, { version, settings }: ClusterState): void {
    const site = this.#site;
    const isEffective = ({ side, state }: Announcement): boolean =>
      side === master.side && (side === "raft" || version > state.version + versionGapMin);
    for (const { command, side, state } of this.#announced.filter(isEffective)) {
      site.allowLoss(command, state);
      if (side === "raft") site.reopen(master);
      else if (!(heldDeletionsKey in settings))
        site.findings.add("old rule", `${master.name} holds no deletions after ${command}`);
    }
    this.#announced = this.#announced.filter((one) => !isEffective(one));
  }

  #checkRegularly(): void {
    this.#site.world.after(checkMs, () => {
      this.#applyException();
      this.#followNewCluster();
      this.#checkRegularly();
    });
  }

  /** Without the mark, pods stay down while Raft may serve, because the old log would be a second cluster. */
  #applyException(): void {
    const site = this.#site;
    if (this.#rollback?.witnesses.size !== 0) return;
    // A master that has not finished its takeover in this time never will.
    if (site.world.nowMs > this.#rollback.atMs + takeoverMs) {
      for (const machine of site.machines)
        if (isWaiting(machine) && machine.hasWrittenLog) machine.vacate();
    }
    // A master whose takeover entry was lost takes over the restored log.
    const isTakingOver = site.machines.some((one) => isWaiting(one) && one.hasWrittenLog);
    if (isTakingOver) site.allowLoss("etcd restored while no master ran", undefined);
    if (site.machines.some((one) => site.mayServe(one))) return;
    site.allowLoss("etcd restored while no master ran", undefined);
    site.entries.forgetApiLog();
    site.forgetVersions();
    this.#endPosition = new StoredObjects(site.server).highestPosition();
    this.#mayStartEmpty = true;
    this.#release();
  }

  /** If the first entries are lost too, the pods found a new cluster. */
  #followNewCluster(): void {
    const site = this.#site;
    const clusterUuid = site.podLeader()?.member?.controlPlane.local().state.clusterUuid ?? "";
    if (!this.#mayStartEmpty || clusterUuid === "") return;
    if (clusterUuid === site.clusterUuid || site.machines.some((one) => site.mayServe(one))) return;
    this.#mayStartEmpty = false;
    site.allowLoss("all entries were lost", undefined);
    site.entries.forgetApiLog();
    site.forgetVersions();
    site.clusterUuid = clusterUuid;
  }
}

function knowsNextObject({ member }: Pod): boolean {
  return member !== undefined && isEnabled(member.controlPlane.local().state, "reservedObjects");
}
