/**
 * A master in Kubernetes mode, where the replicated log is stored in the Kubernetes API instead of
 * Raft. It has no data directory and no vote. When it starts, it checks its permissions, reads the
 * log and joins the election. When it stops, it hands over the Lease, which selects the leader, and
 * removes its entry from the list of masters.
 */
import type { BackupAdmin, ClusterMember, LogAdmin, WriteStats } from "../../cluster/member.js";
import { pause } from "../../../common/host/pause.js";
import { exitCode, FatalError, MasterError } from "../../../common/base/errors.js";
import { StateBackups } from "../../cluster/backup/state-backups.js";
import { retryAfterMsOf } from "../client/retry-after.js";
import { featureVersionMax } from "../../state/versions.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import { hashed } from "../../cluster/machine/machine.js";
import { checkAccess } from "./access-check.js";
import { KubernetesAdmin } from "./kubernetes-admin.js";
import { type ControlPlaneDeps, KubernetesControlPlane } from "./kubernetes-control-plane.js";
import {
  joinRetryMs,
  leaseDurationMs,
  leaseRenewMs,
  leaseRetryMs,
  leaseWitnessMs,
  requestTimeoutMs,
  ringObjectsCount,
  stopRequestsMs,
} from "../limits.js";
import { type LeaseRecords, readLeaseRecords } from "./lease-records.js";
import { unusableAtStartText } from "./log-damage.js";
import { LogRewriter } from "./log-rewrite.js";
import { type ListedMaster, MasterList } from "./master-list.js";
import { MasterReports } from "./master-reports.js";
import { MoveToRaft } from "./move-to-raft.js";
import { TakeoverNotice } from "./takeover-notice.js";
import type { KubeApi } from "../client/types.js";
import type { ObjectPlace } from "../client/paths.js";

export class KubernetesMember implements ClusterMember {
  readonly #options: KubernetesMemberOptions;
  readonly #deps: KubernetesMemberDeps;
  readonly #memberId: number;
  readonly #plane: KubernetesControlPlane;
  readonly #masters: MasterList;
  readonly #reports = new MasterReports();
  readonly admin: KubernetesAdmin;
  readonly upgrade: KubernetesAdmin;
  readonly log: LogAdmin;
  readonly backups: BackupAdmin;
  readonly move: MoveToRaft;
  /**
   * UUID for a new cluster, used if this member becomes its first leader and none is configured.
   */
  readonly #newUuid: string;
  #hasJoined = false;
  #isStopped = false;
  #waitReason: string | undefined;

  constructor(options: KubernetesMemberOptions, deps: KubernetesMemberDeps) {
    const { namespace, cluster, nodeId, grpcAddress, httpAddress, release } = options;
    const { ringSize = ringObjectsCount } = options;
    const { clock, logger } = deps;
    this.#options = options;
    this.#deps = deps;
    this.#memberId = deps.newId();
    this.#newUuid = deps.newClusterUuid();
    const self = { memberId: this.#memberId, nodeId, grpcAddress };
    const place = { namespace, cluster, requestTimeoutMs };
    const times = { durationMs: leaseDurationMs, renewMs: leaseRenewMs, retryMs: leaseRetryMs };
    const plane = new KubernetesControlPlane(
      { ...place, self, ringSize, times },
      {
        ...deps,
        onStandingChanged: () => {
          this.#publishPosition();
        },
      },
    );
    this.#plane = plane;
    const { kube } = plane;
    this.#masters = new MasterList(
      {
        kube,
        clock,
        logger,
        nowMs: () => plane.serverTime.wallMs(),
        position: () => plane.follower.position,
        isDamaged: () => plane.follower.damage !== undefined,
        leads: () => plane.leader().isSelf,
        onListed: (masters, requestedMs) => {
          this.#onListed(masters, requestedMs);
        },
      },
      { ...self, httpAddress, release, featureVersionMax: this.#featureVersion },
      place,
    );
    this.admin = new KubernetesAdmin({
      masters: this.#masters,
      controlPlane: plane,
      lease: plane.lease,
      nodeId,
      clock,
      hasJoined: () => this.#hasJoined,
    });
    this.upgrade = this.admin;
    const { machine } = plane;
    this.backups = new StateBackups({
      controlPlane: plane,
      admin: this.admin,
      state: () => (this.#hasJoined ? machine.state : undefined),
    });
    this.log = this.#createRewriter(() => readLeaseRecords(kube, place));
    const notice = new TakeoverNotice(kube, place, () => plane.serverTime.wallMs());
    this.move = new MoveToRaft({ controlPlane: plane, notice, clock, logger });
  }

  #createRewriter(leaseRecords: () => Promise<LeaseRecords>): LogRewriter {
    const plane = this.#plane;
    const { store, machine, follower, witnessedAtMs } = plane;
    const { logger, clock } = this.#deps;
    return new LogRewriter({
      store: { ...store, masters: this.#masters, leaseRecords },
      machine,
      follower,
      logger,
      clock,
      nowMs: () => plane.nowMs(),
      witnessedAtMs,
      unreported: () => this.#reports.missingSince(this.#outageEndMs),
      isStopping: () => this.#isStopped,
    });
  }

  get #outageEndMs(): number {
    return this.#plane.witnessedAtMs() - leaseWitnessMs;
  }

  #onListed(masters: readonly ListedMaster[], requestedMs: number): void {
    const { damage, isWitnessed } = this.#plane.follower;
    const others = masters.filter(({ nodeId }) => nodeId !== this.#options.nodeId);
    this.#reports.onListed(others, {
      requestedMs,
      nowMs: this.#deps.clock.monotonicMs(),
      outageEndMs: this.#outageEndMs,
      isLogIntact: isWitnessed && damage === undefined,
    });
  }

  get controlPlane(): ControlPlane {
    return this.#plane;
  }

  /**
   * The first leader chooses the UUID. Other masters return "" until they have read the UUID in the
   * log.
   */
  get clusterUuid(): string {
    const { clusterUuid } = this.#plane.local().state;
    if (clusterUuid !== "") return clusterUuid;
    return this.#plane.leader().isSelf ? (this.#options.clusterUuid ?? this.#newUuid) : "";
  }

  /** Feature version for a new cluster: the newest one that all current masters support. */
  get foundingFeatureVersion(): number {
    const known = this.#masters.known.map((one) => one.featureVersionMax);
    return Math.min(this.#featureVersion, ...known);
  }

  get waitsBecause(): string | undefined {
    const { damage, trouble } = this.#plane.follower;
    return damage?.text ?? this.#waitReason ?? trouble.lastingText;
  }

  status(): KubernetesStatus | undefined {
    if (!this.#hasJoined) return undefined;
    const { machine, follower, writer } = this.#plane;
    const { state } = machine;
    const { epoch, isSelf } = this.#plane.leader();
    return {
      memberId: this.#memberId,
      isLeader: isSelf,
      epoch,
      position: follower.position,
      get stateHash() {
        return state.hash;
      },
      hashed: () => hashed(state),
      mastersCount: this.#masters.known.length,
      writes: writer.stats,
    };
  }

  /** Masters replicate only through the Kubernetes API, so there is no Raft port to open. */
  listen(): Promise<void> {
    return Promise.resolve();
  }

  async join(): Promise<void> {
    await this.#tryUntilDone(() => checkAccess(this.#plane.kube, this.#options));
    await this.#tryUntilDone(() => this.#masters.start());
    await this.#tryUntilDone(() => this.#plane.start());
    if (this.#isStopped) return;
    const { version, clusterUuid } = this.#plane.local().state;
    refuseOtherCluster(this.#options, clusterUuid);
    this.#hasJoined = true;
    this.#publishPosition();
    this.move.start();
    const { position } = this.#plane.follower;
    const fields = { event: "joined", clusterUuid, memberId: this.#memberId, position, version };
    this.#deps.logger.info(fields, "joined the cluster");
  }

  /** A move and a rewrite depend on it. After a failure, the next renewal publishes it. */
  #publishPosition(): void {
    this.#masters.renew().catch(() => undefined);
  }

  async #tryUntilDone(step: () => Promise<void>): Promise<void> {
    while (!this.#isStopped) {
      try {
        await step();
        break;
      } catch (thrown) {
        if (!(thrown instanceof MasterError)) throw thrown;
        const { code, message } = thrown;
        if (code === "corrupt")
          throw new FatalError(exitCode.dataRefused, unusableAtStartText(message));
        if (this.#waitReason === undefined) {
          this.#deps.logger.warn({ event: "kubernetes-api-unusable", code }, message);
        }
        this.#waitReason = message;
        await pause(this.#deps.clock, Math.max(joinRetryMs, retryAfterMsOf(thrown)));
      }
    }
    this.#waitReason = undefined;
  }

  /** Releases the Lease, and waits at most `waitMs` until another master takes it and leads. */
  async handOver(waitMs: number): Promise<void> {
    const { isSelf: leads } = this.#plane.leader();
    // Other masters wait for a Lease that this one keeps, or takes while it stops. It can also hold
    // one after a move, without leading.
    const isAlone = !leads || this.#masters.known.every((one) => one.memberId === this.#memberId);
    const hasNewLeader = new Promise<void>((resolve) => {
      const done = (): void => {
        timer.cancel();
        subscription.close();
        resolve();
      };
      const timer = this.#deps.clock.after(waitMs, done);
      const subscription = this.#plane.onLeaderChange(({ isSelf, nodeId }) => {
        if (!isSelf && nodeId !== "") done();
      });
    });
    const resigned = this.#plane.lease.resign().catch(() => undefined);
    await Promise.race([isAlone ? resigned : hasNewLeader, pause(this.#deps.clock, waitMs)]);
  }

  endCalls(): void {
    this.#isStopped = true;
    this.move.close();
    this.#plane.endCalls();
  }

  async close(): Promise<void> {
    this.endCalls();
    this.#plane.stop();
    await Promise.race([
      this.#masters.stop().catch(() => undefined),
      pause(this.#deps.clock, stopRequestsMs),
    ]);
    this.#deps.kube.close();
  }

  get #featureVersion(): number {
    return this.#options.featureVersion ?? featureVersionMax;
  }
}

function refuseOtherCluster(options: KubernetesMemberOptions, actual: string): void {
  const { clusterUuid: wanted, cluster, namespace } = options;
  if (wanted === undefined || actual === "" || wanted === actual) return;
  const text =
    `the log ${cluster} in namespace ${namespace} belongs to cluster ${actual}, but ${wanted} is ` +
    "configured: correct cluster_uuid, or set another cluster_name or kubernetes_namespace";
  throw new FatalError(exitCode.dataRefused, text);
}

/** Addresses are host:port. */
export interface KubernetesMemberOptions extends ObjectPlace {
  readonly nodeId: string;
  readonly grpcAddress: string;
  readonly httpAddress: string;
  /** Release of this program, only for display. */
  readonly release: string;
  /** UUID of the only cluster that this member may belong to, if configured. */
  readonly clusterUuid: string | undefined;
  /**
   * Newest feature version that this member reports. Absent = the newest one that this release
   * supports.
   */
  readonly featureVersion?: number;
  /** Number of objects in the log, if not `ringObjectsCount`. Only tests set it. */
  readonly ringSize?: number;
}

export interface KubernetesMemberDeps extends Omit<ControlPlaneDeps, "onStandingChanged"> {
  /** The member closes this client in its own `close`. */
  readonly kube: KubeApi;
  /** Returns a random positive safe integer. */
  readonly newId: () => number;
  readonly newClusterUuid: () => string;
}

export interface KubernetesStatus {
  readonly memberId: number;
  readonly isLeader: boolean;
  readonly epoch: number;
  /** Last applied position of the log. */
  readonly position: number;
  /** Computed when it is read, which can take long before `hashed` resolves. */
  readonly stateHash: string;
  readonly hashed?: () => Promise<void>;
  /** Number of active masters, including this one. */
  readonly mastersCount: number;
  readonly writes: WriteStats;
}
