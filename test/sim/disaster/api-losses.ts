/**
 * Decides which writes may be lost after objects were deleted or etcd was restored.
 *
 * A rewrite may lose only entries that its master cannot read from the API any more.
 *
 * A rollback removes the end of the log without a trace, so only a master that has applied the lost
 * entries (a witness) can detect it. Then the witnesses alone keep running until the log is
 * replaced, as docs/kubernetes.md requires. If no witness remains, the exception of the guarantees
 * applies: etcd was restored while no master ran.
 */
import type { ClusterState } from "../../../src/state/model.js";
import { isWaiting } from "../move/operator.js";
import type { Pod } from "../site/pod.js";
import type { SiteMaster } from "../site/site-master.js";
import type { Site } from "../site/site.js";
import { StoredObjects } from "./stored-objects.js";

/** A rewrite raises the version by much more than this, and a run writes much less. */
const versionGapMin = 1_000_000;
const checkMs = 250;

interface Rollback {
  /** End of the log before the rollback. */
  readonly lostPosition: number;
  readonly witnesses: Set<SiteMaster>;
}

export class ApiLosses {
  readonly #site: Site;
  /** Highest position that was stored since the last allowed loss. */
  #endPosition = 0;
  #rollback: Rollback | undefined;
  /** The oldest state from which a rewrite may have started a log that lacks entries. */
  #rewritten: ClusterState | undefined;
  readonly #rewriting = new Set<{ readonly pod: Pod }>();
  #version = 0;
  #mayStartEmpty = false;

  constructor(site: Site) {
    this.#site = site;
    site.server.onStored = ({ path, type, object }) => {
      if (type === "DELETED" || !path.endsWith("/quidditchlogs")) return;
      this.#onWritten((object.spec as { readonly position: number }).position);
    };
    site.history.beforeAnswer.push((_, state) => {
      this.#beforeAnswer(state);
    });
    site.onEnded.push((place) => {
      const master = site.masters.find((one) => one.place === place);
      if (master !== undefined) this.#rollback?.witnesses.delete(master);
    });
    site.mayStart = (master) => this.#rollback === undefined || !this.#readsLog(master);
    this.#checkRegularly();
  }

  /** Returns the function to call when the command has ended. */
  onRewrite(pod: Pod): () => void {
    const call = { pod };
    this.#rewriting.add(call);
    this.#permitRewrite(pod);
    return () => this.#rewriting.delete(call);
  }

  /** Call this directly after each deletion and restore. */
  onDestroyed(): void {
    const site = this.#site;
    for (const { pod } of this.#rewriting) this.#permitRewrite(pod);
    const stored = new StoredObjects(site.server);
    const reach = stored.reachFrom(0);
    if (reach >= this.#endPosition) return;
    const hasTrace = stored.highestPosition() > reach;
    // A master that trusts its watch has no reason to search for a trace before it writes.
    for (const pod of site.pods) {
      const position = pod.member?.status()?.position ?? 0;
      const missesEntries = stored.reachFrom(position) < this.#endPosition;
      if (pod.isUp && missesEntries && stored.reachFrom(position) >= reach) this.#restart(pod);
    }
    if (!hasTrace) this.#beginRollback(reach);
  }

  #beginRollback(reach: number): void {
    const site = this.#site;
    site.note(`the log is rolled back from ${String(this.#endPosition)} to ${String(reach)}`);
    site.coverage.count("log rolled back");
    const witnesses = new Set(site.pods.filter(({ isUp }) => isUp));
    this.#rollback = { lostPosition: this.#endPosition, witnesses };
    for (const machine of site.machines) {
      if (isWaiting(machine) && !machine.hasWrittenLog) machine.kill();
      // These masters would still accept a cancellation of their move.
      const isUnaware = machine.moveAdmin?.isMoving !== false;
      if (site.isObsolete(machine) && isUnaware) machine.vacate();
    }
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

  #onWritten(position: number): void {
    this.#endPosition = Math.max(this.#endPosition, position);
    if (this.#rollback !== undefined && position > this.#rollback.lostPosition) this.#release();
  }

  #release(): void {
    this.#rollback = undefined;
    this.#site.world.after(0, () => {
      for (const master of this.#site.masters) if (this.#readsLog(master)) master.start();
    });
  }

  #permitRewrite({ member }: Pod): void {
    const position = member?.status()?.position;
    const state = member?.controlPlane.local().state;
    if (position === undefined || state === undefined) return;
    if (new StoredObjects(this.#site.server).reachFrom(position) >= this.#endPosition) return;
    if (state.clusterUuid !== this.#site.clusterUuid) this.#mayStartEmpty = true;
    else if (state.version < (this.#rewritten?.version ?? Infinity)) this.#rewritten = state;
  }

  /** A rejected rewrite allows no loss, so wait until an answer shows that it took effect. */
  #beforeAnswer({ version }: ClusterState): void {
    const isRewritten = version > this.#version + versionGapMin;
    this.#version = Math.max(this.#version, version);
    if (!isRewritten || this.#rewritten === undefined) return;
    if (!this.#site.history.isComplete(this.#rewritten))
      this.#site.coverage.count("rewrite lost writes");
    this.#site.allowLoss("cluster rewrite", this.#rewritten);
    this.#rewritten = undefined;
  }

  #checkRegularly(): void {
    this.#site.world.after(checkMs, () => {
      this.#applyException();
      this.#followNewCluster();
      this.#checkRegularly();
    });
  }

  /** Pods stay down while Raft may serve, because the old log would be a second cluster. */
  #applyException(): void {
    const site = this.#site;
    if (this.#rollback?.witnesses.size !== 0) return;
    const mayServe = site.machines.some(
      (one) => !one.isUnused && !this.#readsLog(one) && !site.isObsolete(one),
    );
    if (mayServe) return;
    site.allowLoss("etcd restored while no master ran", undefined);
    site.entries.forgetApiLog();
    site.forgetVersions();
    this.#endPosition = new StoredObjects(site.server).highestPosition();
    this.#version = 0;
    this.#mayStartEmpty = true;
    this.#release();
  }

  /** If the first entries are lost too, the pods found a new cluster. */
  #followNewCluster(): void {
    const site = this.#site;
    const clusterUuid = site.podLeader()?.member?.controlPlane.local().state.clusterUuid ?? "";
    if (!this.#mayStartEmpty || clusterUuid === "") return;
    if (clusterUuid === site.clusterUuid || site.clients.side !== "kubernetes") return;
    this.#mayStartEmpty = false;
    site.allowLoss("all entries were lost", undefined);
    site.entries.forgetApiLog();
    site.forgetVersions();
    site.clusterUuid = clusterUuid;
  }
}
