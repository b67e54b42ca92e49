/**
 * Creates the cluster member of a master in Raft mode. It also sets up the code that moves the
 * replicated log of a running cluster from Raft to the Kubernetes API, or back.
 */
import { hostPortText } from "../../common/base/host-port.js";
import type { RunningConfig } from "../../common/config/running.js";
import { RaftMember } from "../cluster/raft-backend/raft-member.js";
import type { MemberOptions, OpenDeps } from "../cluster/raft-backend/member-options.js";
import { WalWatchdog } from "../cluster/raft-backend/replica/wal-watchdog.js";
import { addressesOf } from "../../common/host/addresses.js";
import { randomId, randomShortUuid } from "../../common/host/entropy.js";
import { systemClock as clock } from "../../common/host/system-clock.js";
import type { RaftStatus } from "../api/deps.js";
import { createDisk } from "../storage/disk.js";
import type { DaemonTls } from "./daemon-tls.js";
import {
  foundingGuardOf,
  type ModeDeps,
  type OpenedMember,
  ownPod,
  placeOf,
  type JoinProgress,
  apiAddresses,
  memberDepsOf,
} from "./mode.js";
import { exitCode, FatalError, MasterError } from "../../common/base/errors.js";
import type { MasterConfig } from "../../common/config/model.js";
import { programVersion } from "../../common/config/environment.js";
import { ApiLog } from "../kubernetes/moving/api-log.js";
import { takeOver } from "../kubernetes/moving/takeover.js";
import { MoveToKubernetes } from "../kubernetes/moving/move-to-kubernetes.js";
import { raftSideOf } from "../kubernetes/moving/raft-side.js";
import { KubeClient } from "../kubernetes/client/client.js";
import { logCapacityBytes, memoryLimits } from "../../common/host/memory-capacity.js";

const logBytesMax = logCapacityBytes(memoryLimits());
/** A founder waits this long for a Kubernetes API that could show an earlier cluster. */
const guardPatienceMs = 10_000;

export interface RaftModeDeps extends ModeDeps {
  /** Initial members, from the configuration or from the masters that invited this one. */
  readonly peers: readonly string[];
  /**
   * Called if other masters invite this one to form a cluster, because their `peers` list it. The
   * callback must close the member and open it again with `founders` as its peers.
   */
  readonly onInvited: (founders: readonly string[]) => void;
  readonly tls: DaemonTls;
}

/**
 * @throws FatalError with exit status 78 if the data directory cannot be used, and 79 if it is
 *   damaged or belongs to another member.
 */
export async function openRaftMember(
  running: RunningConfig,
  deps: RaftModeDeps,
): Promise<OpenedMember> {
  const { config } = running;
  const { log, onFatal } = deps;
  const { electionTimeoutMs } = config.raft;
  const guard = foundingGuardOf(config, "raft");
  const member = await RaftMember.open(memberOptions(running, deps), {
    ...openDeps(deps),
    ...(guard && { whyNotFound: () => guard.whyNotFound(guardPatienceMs) }),
    ...(config.fromKubernetes && { takeOver: takeoverOf(config, deps) }),
  });
  const move = new MoveToKubernetes({
    side: raftSideOf(member),
    openLog: () => openLog(config, deps),
    clock,
    logger: log.child({ component: "move" }),
    onFatal,
  });
  let watchdog: WalWatchdog | undefined;
  // Spreading the status would compute its hash.
  const status = (): RaftStatus =>
    Object.assign(statusOf(member), { slowSyncMs: watchdog?.slowSyncMs });
  return {
    member,
    moveAdmin: move,
    electionTimeoutMs,
    stats: { memberStatus: status, raftStatus: status },
    joinCluster: (listening) => {
      const joining = joinCluster(member, listening);
      const { dataDir } = config;
      watchdog = new WalWatchdog(member, { clock, log, onFatal, electionTimeoutMs, dataDir });
      move.start();
      return joining;
    },
    stopBackgroundTasks: () => {
      watchdog?.close();
      move.close();
    },
  };
}

/**
 * `ready` resolves at once if the member has no cluster yet. Otherwise, it resolves when the member
 * has rejoined its cluster, or has left its empty cluster of one to join other masters.
 */
function joinCluster(member: RaftMember, listening: Promise<unknown>): JoinProgress {
  const joined = member.join(listening);
  const restored = Promise.race([joined, member.leftOwnCluster]);
  return { ready: member.clusterUuid === "" ? Promise.resolve() : restored, joined };
}

function openDeps(deps: RaftModeDeps): OpenDeps {
  const { onUnserving, onInvited, onWriteStage, tls, compareWithDataNodes } = deps;
  return {
    ...memberDepsOf(deps, "raft"),
    disk: createDisk(),
    resolveHost: addressesOf,
    security: tls.of("raft"),
    onQuarantine: onUnserving,
    onInvited,
    onWriteStage,
    ...(compareWithDataNodes && { compareWithDataNodes }),
  };
}

function memberOptions(
  running: RunningConfig,
  { advertiseHost, peers }: RaftModeDeps,
): MemberOptions {
  const { config } = running;
  const { raft } = config;
  return {
    nodeId: config.nodeId,
    dataDir: config.dataDir,
    listenAddress: hostPortText({ host: config.bindAddr, port: config.raftPort }),
    peerAddress: hostPortText({ host: advertiseHost, port: config.raftPort }),
    grpcAddress: hostPortText({ host: advertiseHost, port: config.grpcPort }),
    peers,
    clusterUuid: config.clusterUuid,
    join: config.join,
    joinsAsSpare: config.joinsAsSpare,
    zone: config.zone,
    release: programVersion(),
    tickMs: raft.heartbeatIntervalMs,
    electionTimeoutTicks: Math.ceil(raft.electionTimeoutMs / raft.heartbeatIntervalMs),
    adaptsElectionTimeout: !config.electionTimeoutExplicit,
    appendEntriesCountMax: raft.appendEntriesCountMax,
    walSegmentBytes: raft.walSegmentSizeBytes,
    // These are getters, because a reload of the configuration can change the values.
    get diskLowBytes() {
      return running.config.diskLowBytes;
    },
    snapshot: {
      get entriesCount() {
        return running.config.raft.snapshotEntriesCount;
      },
      get logBytes() {
        return Math.min(running.config.raft.snapshotSizeBytes, logBytesMax);
      },
    },
  };
}

function statusOf(member: RaftMember): RaftStatus {
  const { isSuspect, waitsBecause, reachedLeaderId } = member;
  const status = member.status();
  if (status === undefined) return { ...noStatus, isSuspect, waitsBecause, reachedLeaderId };
  return {
    isLeader: status.role === "leader",
    term: status.term,
    commitIndex: status.commitLogIndex,
    appliedIndex: status.appliedLogIndex,
    votersCount: status.votersCount,
    get stateHash() {
      return status.stateHash;
    },
    hashed: status.hashed,
    wal: status.wal,
    droppedMessages: status.droppedMessages,
    isSuspect,
    waitsBecause,
    selfCheck: status.selfCheck,
  };
}

const noStatus: RaftStatus = {
  isLeader: false,
  term: 0,
  commitIndex: 0,
  appliedIndex: 0,
  votersCount: 0,
  stateHash: "",
  wal: undefined,
  droppedMessages: 0,
  isSuspect: false,
  waitsBecause: undefined,
  selfCheck: undefined,
};

function takeoverOf(config: MasterConfig, deps: ModeDeps): NonNullable<OpenDeps["takeOver"]> {
  const grpcAddress = hostPortText({ host: deps.advertiseHost, port: config.grpcPort });
  return (self, waiting) => {
    const log = openLogOrExit(config, deps);
    const parts = { log, clock, newUuid: randomShortUuid, onFatal: deps.onFatal, ...waiting };
    return takeOver({ ...self, grpcAddress }, parts);
  };
}

function openLogOrExit(config: MasterConfig, deps: ModeDeps): ApiLog {
  try {
    return openLog(config, deps);
  } catch (thrown) {
    throw new FatalError(exitCode.config, MasterError.from(thrown).message, {}, thrown);
  }
}

/** @throws MasterError `wrong_state` if the configuration has no Kubernetes API. */
function openLog(config: MasterConfig, { log, soon, onFatal, advertiseHost }: ModeDeps): ApiLog {
  const { access, namespace, cluster } = placeOf(config, ownPod());
  if (access.server === "") {
    const text =
      "this master has no Kubernetes API configured. Set kubernetes_server, kubernetes_ca_file and " +
      "kubernetes_token_file on every master, or run it as a pod, and restart it";
    throw new MasterError("wrong_state", text);
  }
  const addresses = apiAddresses(config, advertiseHost);
  const self = {
    memberId: randomId(),
    nodeId: config.nodeId,
    release: programVersion(),
    ...addresses,
  };
  return new ApiLog({ namespace, cluster }, self, {
    kube: new KubeClient(access, clock),
    clock,
    soon,
    onFatal,
    newUuid: randomShortUuid,
    logger: log.child({ component: "move" }),
  });
}
