/**
 * Creates the cluster member of a master in Kubernetes mode, in which the replicated log is stored
 * in the Kubernetes API and Raft is not used. In both modes (Raft and Kubernetes), this file also
 * publishes the custom resources that show the cluster in `kubectl`.
 */
import type { ServerDeps, MemberStatus } from "../api/deps.js";
import { MemoryGuard } from "../api/memory-guard.js";
import type { MasterConfig } from "../../common/config/model.js";
import { programVersion } from "../../common/config/environment.js";
import { KubernetesMember } from "../kubernetes/log/kubernetes-member.js";
import { leaseRenewMs } from "../kubernetes/limits.js";
import { KubeClient } from "../kubernetes/client/client.js";
import { systemClock } from "../../common/host/system-clock.js";
import {
  type ModeDeps,
  type OpenedMember,
  ownPod,
  placeOf,
  apiAddresses,
  memberDepsOf,
} from "./mode.js";
import type { Audit } from "../../common/security/audit/audit-log.js";
import type { Controller } from "../leader/controller.js";
import { startCustomResources } from "../kubernetes/objects/custom-resources.js";
import { FinalizerRelease } from "../kubernetes/objects/finalizer-release.js";
import { MissingLeader } from "../kubernetes/objects/missing-leader.js";
import type { FindingsMonitor } from "../api/findings/monitor.js";
import type { ProcessLogger } from "../../common/host/logger.js";

export function openKubernetesMember(config: MasterConfig, deps: ModeDeps): OpenedMember {
  const { access, namespace, cluster } = placeOf(config, ownPod());
  const { nodeId, clusterUuid } = config;
  const addresses = apiAddresses(config, deps.advertiseHost);
  const member = new KubernetesMember(
    { namespace, cluster, nodeId, clusterUuid, ...addresses, release: programVersion() },
    { ...memberDepsOf(deps, "kubernetes"), kube: new KubeClient(access, systemClock) },
  );
  return {
    member,
    moveAdmin: member.move,
    electionTimeoutMs: leaseRenewMs,
    stats: {
      memberStatus: () => statusOf(member),
      kubernetesStats: () => member.status(),
    },
    // `ready` does not wait for the Kubernetes API, because Kubernetes checks the readiness of the
    // master separately, over HTTP.
    joinCluster: (listening) => ({
      ready: Promise.resolve(),
      joined: listening.then(() => member.join()),
    }),
    stopBackgroundTasks: () => undefined,
  };
}

function statusOf(member: KubernetesMember): MemberStatus {
  const status = member.status();
  return {
    isLeader: status?.isLeader ?? false,
    appliedIndex: status?.position ?? 0,
    votersCount: status?.mastersCount ?? 0,
    get stateHash() {
      return status?.stateHash ?? "";
    },
    hashed: status?.hashed,
    isSuspect: false,
    waitsBecause: member.waitsBecause,
    selfCheck: undefined,
  };
}

interface KubectlDeps extends Pick<ServerDeps, "controlPlane" | "capacities"> {
  readonly controller: Controller;
  readonly monitor: FindingsMonitor;
  readonly audit: Audit | undefined;
  readonly log: ProcessLogger;
  readonly soon: (callback: () => void) => void;
  readonly onBug: (thrown: unknown) => void;
}

export interface Kubectl {
  /** Must follow the attempt to transfer the leadership. */
  readonly stop: () => Promise<void>;
  /** Must follow the end of the member. */
  readonly close: () => Promise<void>;
}

/**
 * Publishes the custom resources for `kubectl`, if a Kubernetes API is configured. Uses a separate
 * API client, so that no connections are shared with the replicated log.
 */
export function openKubectl(config: MasterConfig, deps: KubectlDeps): Kubectl {
  const { controlPlane, controller, audit, soon, onBug, monitor } = deps;
  const { access, namespace, cluster } = placeOf(config, ownPod());
  if (access.server === "")
    return { stop: () => Promise.resolve(), close: () => Promise.resolve() };
  const kube = new KubeClient(access, systemClock);
  const memory = new MemoryGuard(deps);
  const names = { namespace, clusterName: cluster, nodeId: config.nodeId };
  const log = deps.log.child({ component: "custom-resources" });
  const shared = { ...names, controlPlane, kube, log, onBug, clock: systemClock };
  const finalizers = new FinalizerRelease(shared);
  const missingLeader = new MissingLeader(shared);
  const resources = startCustomResources({
    ...shared,
    admit: (command, propose) => memory.admit(command, propose),
    // The monitor's own checks log its errors.
    findings: async () => (await monitor.report(false).catch(() => undefined))?.findings ?? [],
    defer: soon,
    audit,
    copiesOn: (nodeId) => controller.leader().view()?.load(nodeId).held.size,
    isAwaited: (nodeId) => (controller.leader().view()?.load(nodeId).awaited ?? 0) > 0,
  });
  return {
    stop: async () => {
      resources.close();
      missingLeader.close();
      await Promise.all([missingLeader.noteStop(), finalizers.close()]);
    },
    close: async () => {
      await missingLeader.noteStop();
      kube.close();
    },
  };
}
