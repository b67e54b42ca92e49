/**
 * Decides at startup whether the master stores its log with Raft or in the Kubernetes API, finds
 * the address and credentials of that API, and defines the interface through which serve.ts uses
 * both modes.
 */
import { existsSync, readFileSync, statSync } from "node:fs";

import type {
  ControlPlaneMode,
  EffectiveSetting,
  MasterConfig,
} from "../../common/config/model.js";
import { exitCode, FatalError, MasterError } from "../../common/base/errors.js";
import { exposureOf } from "../../common/base/files.js";
import { kubernetesService } from "../../common/config/environment.js";
import type { ServeInvocation } from "../../common/config/running.js";
import { checkAccess } from "../kubernetes/log/access-check.js";
import { KubeClient } from "../kubernetes/client/client.js";
import {
  type KubeAccess,
  podAccess,
  serviceAccountFolder,
} from "../kubernetes/client/credentials.js";
import { clusterObjectName } from "../kubernetes/client/paths.js";
import type { KubeApi } from "../kubernetes/client/types.js";
import { type Founder, FoundingGuard } from "../kubernetes/objects/earlier-cluster.js";
import { systemClock } from "../../common/host/system-clock.js";
import { holdsCluster } from "../storage/data-directory.js";
import { createDisk, systemCode } from "../storage/disk.js";
import type { Random } from "../../common/base/random.js";
import type { ClusterMember, MoveAdmin } from "../cluster/member.js";
import type { OpenDeps } from "../cluster/raft-backend/member-options.js";
import type { ProcessLogger } from "../../common/host/logger.js";
import type { ServerDeps, SelfView } from "../api/deps.js";
import type { MemberDeps } from "../cluster/machine/member-deps.js";
import { randomClusterUuid, randomId, randomShortUuid } from "../../common/host/entropy.js";
import { hostPortText } from "../../common/base/host-port.js";

/** The settings and observations of the environment from which `chooseMode` decides. */
export interface ModeFacts {
  readonly asked: ControlPlaneMode;
  /**
   * Source of `asked`, the value of the setting `control_plane_mode`: a flag, an environment
   * variable, a line of the configuration file, or `default`.
   */
  readonly askedAt: string;
  readonly dataDir: string;
  /** True if `dataDir` belongs to a Raft cluster, but always false if `asked` is `raft`. */
  readonly holdsCluster: boolean;
  readonly peersCount: number;
  readonly join: boolean;
  /** True if KUBERNETES_SERVICE_HOST is set. */
  readonly isPod: boolean;
  /** Path of the CA or token file for the Kubernetes API, if that file does not exist. */
  readonly missingFile: string | undefined;
  /** Warning if the permissions of the token file expose the Kubernetes token to other users. */
  readonly exposure?: string | undefined;
  readonly kubernetesKeys: readonly string[];
  /**
   * Reason why the log in the Kubernetes API cannot be used, and how to fix the problem. Undefined
   * if the log is usable, or if the API does not respond, in which case the member waits for the
   * API.
   */
  readonly logProblem: string | undefined;
}

export interface ModeChoice {
  readonly mode: "raft" | "kubernetes" | "refused";
  readonly why: string;
  readonly warning?: string;
}

/**
 * The mode of an existing cluster never changes automatically. In the mode `auto`, Raft is chosen
 * if the data directory belongs to a Raft cluster, or if `peers` is not empty. If the Kubernetes
 * API is configured but unusable, that is an error: the master never creates another cluster
 * instead.
 */
export function chooseMode(facts: ModeFacts): ModeChoice {
  const { asked, askedAt, dataDir, holdsCluster } = facts;
  if (asked === "auto") return chooseAutomatically(facts);
  const isDefault = askedAt === "default";
  const reason = isDefault ? "it is the default" : `control_plane_mode is set (${askedAt})`;
  if (asked === "raft") return { mode: "raft", why: reason };
  if (!holdsCluster) return onKubernetes(facts, reason);
  return refused(
    `control_plane_mode is kubernetes (${askedAt}), but ${dataDir} belongs to a Raft cluster. To move ` +
      "that cluster: quidditch-admin cluster move --to kubernetes. For another cluster, change data_dir",
  );
}

function chooseAutomatically(facts: ModeFacts): ModeChoice {
  const { dataDir, holdsCluster, peersCount, join, isPod, kubernetesKeys } = facts;
  if (holdsCluster) return { mode: "raft", why: `${dataDir} belongs to a Raft cluster` };
  if (peersCount > 0) return { mode: "raft", why: "peers contains members of a Raft cluster" };
  if (join) return { mode: "raft", why: "this member joins a Raft cluster" };
  const [key] = kubernetesKeys;
  if (key !== undefined) return onKubernetes(facts, `${key} is set`);
  if (isPod) return onKubernetes(facts, "this is a pod");
  return { mode: "raft", why: "this is not a pod, and no Kubernetes API is configured" };
}

function onKubernetes(facts: ModeFacts, why: string): ModeChoice {
  const { isPod, missingFile, exposure, kubernetesKeys, logProblem } = facts;
  const raftHint = ". To use the disks of the masters, set control_plane_mode: raft";
  if (!isPod && !kubernetesKeys.includes("kubernetes_server")) {
    const remedy = "set kubernetes_server, kubernetes_ca_file and kubernetes_token_file";
    return refused(
      `the mode is kubernetes, because ${why}, but this is not a pod: ${remedy}${raftHint}`,
    );
  }
  if (missingFile !== undefined) {
    const podRemedy = "give the pod a serviceAccountName, and automountServiceAccountToken: true";
    const remedy = isPod ? podRemedy : "correct kubernetes_ca_file or kubernetes_token_file";
    return refused(
      `${missingFile} is missing, which is needed for the Kubernetes API: ${remedy}${raftHint}`,
    );
  }
  if (logProblem !== undefined) return refused(`${logProblem}${raftHint}`);
  // Earlier releases accepted a token file with unsafe permissions, so this is only a warning.
  const warning = exposure && `kubernetes_token_file: ${exposure}`;
  return { mode: "kubernetes", why, ...(warning !== undefined && { warning }) };
}

function refused(why: string): ModeChoice {
  return { mode: "refused", why };
}

const namespaceDefault = "default";

export interface KubernetesLocation {
  readonly access: KubeAccess;
  readonly namespace: string;
  /** Prefix of the names of the cluster's Kubernetes objects. */
  readonly cluster: string;
}

export interface Pod {
  /** Address of the Kubernetes API, empty outside of pods. */
  readonly service: { readonly host: string; readonly port: string };
  readonly folder: string;
}

export function ownPod(): Pod {
  return { service: kubernetesService(), folder: serviceAccountFolder };
}

/** @throws FatalError with exit status 78 if the data directory is unreadable. */
export async function detectMode(
  { config, settings }: { config: MasterConfig; settings: readonly EffectiveSetting[] },
  pod: Pod = ownPod(),
): Promise<ModeChoice> {
  const facts = factsOf(config, settings, pod);
  const first = chooseMode(facts);
  if (first.mode !== "kubernetes") return first;
  const location = placeOf(config, pod);
  const kube = new KubeClient(location.access, systemClock);
  const logProblem = await findLogProblem(kube, location);
  kube.close();
  const choice = chooseMode({ ...facts, logProblem });
  if (choice.mode !== "kubernetes") return choice;
  const why = await foundingGuardOf(config, choice.mode, pod)?.whyNotFound(0);
  return why === undefined ? choice : refused(why);
}

/** Returns undefined without a Kubernetes API. */
export function foundingGuardOf(
  config: MasterConfig,
  mode: Founder["mode"],
  pod: Pod = ownPod(),
): FoundingGuard | undefined {
  const { access, ...place } = placeOf(config, pod);
  if (access.server === "") return undefined;
  // The guard is rarely needed, so it keeps no connection.
  const call: KubeApi["call"] = (...request) => {
    const kube = new KubeClient(access, systemClock);
    return kube.call(...request).finally(() => {
      kube.close();
    });
  };
  return new FoundingGuard({ call }, systemClock, {
    ...place,
    mode,
    clusterUuid: config.clusterUuid,
  });
}

/**
 * Requires the setting `peers`, so that an installed service with an unedited configuration file
 * does not create a cluster of one. A master with existing data is exempt.
 *
 * @throws FatalError with exit status 78 if `peers` is not set.
 */
export function refuseUnnamedPeers({ config, settings, configFile }: ServeInvocation): void {
  const arePeersSet = settings.some(({ key, origin }) => key === "peers" && origin !== "default");
  if (arePeersSet || config.fromKubernetes || belongsToRaftCluster(config.dataDir)) return;
  const text =
    `${configFile ?? "the configuration"}: peers is not set. List the masters that form the ` +
    "cluster, the same on each (peers: [master-1:9300, master-2:9300, master-3:9300]), or set " +
    "peers: [] for a cluster of one";
  throw new FatalError(exitCode.config, text);
}

async function findLogProblem(
  kube: KubeApi,
  location: KubernetesLocation,
): Promise<string | undefined> {
  try {
    await checkAccess(kube, location);
  } catch (thrown) {
    if (thrown instanceof FatalError) return thrown.message;
    if (!(thrown instanceof MasterError)) throw thrown;
  }
  return undefined;
}

const noAccess: KubeAccess = { server: "", caFile: "", tokenFile: "" };
type PlaceSettings = Pick<MasterConfig, "kubernetes" | "clusterName">;

/**
 * Combines the settings with the defaults of the pod. If `kubernetes_server` is set, the token of
 * the pod is not used as a default, so that the token is never sent to that server.
 */
export function placeOf(config: PlaceSettings, { service, folder }: Pod): KubernetesLocation {
  const { kubernetes: settings, clusterName } = config;
  const isPod = service.host !== "";
  const defaults =
    isPod && settings.server === undefined ? podAccess({ ...service, folder }) : noAccess;
  return {
    access: {
      server: settings.server ?? defaults.server,
      caFile: settings.caFile ?? defaults.caFile,
      tokenFile: settings.tokenFile ?? defaults.tokenFile,
    },
    cluster: clusterObjectName(clusterName),
    namespace: settings.namespace ?? (isPod ? podNamespace(folder) : namespaceDefault),
  };
}

function factsOf(config: MasterConfig, settings: readonly EffectiveSetting[], pod: Pod): ModeFacts {
  const { controlPlaneMode: asked, dataDir, peers, fromKubernetes } = config;
  const join = config.join || fromKubernetes;
  const originOf = (name: string): string =>
    settings.find(({ key }) => key === name)?.origin ?? "default";
  const keys = settings.filter(({ key, origin }) => {
    return key.startsWith("kubernetes_") && origin !== "default";
  });
  const { access } = placeOf(config, pod);
  const files = [access.caFile, access.tokenFile].filter((file) => file !== "");
  return {
    asked,
    dataDir,
    join,
    peersCount: peers.length,
    askedAt: originOf("control_plane_mode"),
    // In Raft mode, the member checks the directory itself, with better messages.
    holdsCluster: asked !== "raft" && belongsToRaftCluster(dataDir),
    isPod: pod.service.host !== "",
    missingFile: files.find((file) => !existsSync(file)),
    exposure: pod.service.host === "" ? tokenExposure(access.tokenFile) : undefined,
    kubernetesKeys: keys.map(({ key }) => key),
    logProblem: undefined,
  };
}

function tokenExposure(path: string): string | undefined {
  const stats = path === "" ? undefined : statSync(path, { throwIfNoEntry: false });
  return stats && exposureOf(path, { mode: stats.mode, secret: "token" });
}

function belongsToRaftCluster(dataDir: string): boolean {
  try {
    return holdsCluster(createDisk(), dataDir);
  } catch (thrown) {
    const code = systemCode(thrown);
    const text =
      `cannot read data_dir ${dataDir} (${code}), which may belong to a Raft cluster. Make it ` +
      "readable, or set control_plane_mode: raft, or change data_dir";
    throw new FatalError(exitCode.config, text, { directory: dataDir }, thrown);
  }
}

function podNamespace(folder: string): string {
  const file = `${folder}/namespace`;
  return existsSync(file) ? readFileSync(file, "utf8").trim() : namespaceDefault;
}

export interface OpenedMember {
  readonly member: ClusterMember;
  readonly stats: Pick<ServerDeps, "memberStatus" | "raftStatus" | "kubernetesStats">;
  readonly moveAdmin: MoveAdmin;
  /** A leader that was paused for longer than this may have lost its leadership. */
  readonly electionTimeoutMs: number;
  /**
   * Joins the cluster once `listening` resolves, which means that the servers accept connections.
   * Called once.
   */
  readonly joinCluster: (listening: Promise<unknown>) => JoinProgress;
  /**
   * Stops the background tasks of the member. Called at shutdown, before the leadership transfer.
   */
  readonly stopBackgroundTasks: () => void;
}

export interface JoinProgress {
  /** Resolves when the member has recovered its existing data, or at once if it has none. */
  readonly ready: Promise<void>;
  readonly joined: Promise<void>;
}

export interface ModeDeps {
  readonly log: ProcessLogger;
  readonly random: Random;
  readonly soon: (callback: () => void) => void;
  readonly advertiseHost: string;
  /** Compares a restored state with the shard copies on the data nodes, and corrects the state. */
  readonly compareWithDataNodes: OpenDeps["compareWithDataNodes"];
  /** Called if the member cannot continue. The callback must end the process. */
  readonly onFatal: (error: unknown) => void;
  /** Called when this master stops serving clients, shortly before `onFatal`. */
  readonly onUnserving: () => void;
  readonly onWriteStage: (stage: string, seconds: number) => void;
}

/** Returns the dependencies that a member has in both modes. */
export function memberDepsOf(
  { log, random, soon, onFatal }: ModeDeps,
  component: string,
): MemberDeps & Pick<OpenDeps, "newId" | "newClusterUuid"> {
  return {
    clock: systemClock,
    random,
    logger: log.child({ component }),
    soon,
    newId: randomId,
    newUuid: randomShortUuid,
    newClusterUuid: randomClusterUuid,
    onFatal,
  };
}

export function apiAddresses(
  { grpcPort, httpPort }: MasterConfig,
  host: string,
): Pick<SelfView, "grpcAddress" | "httpAddress"> {
  return {
    grpcAddress: hostPortText({ host, port: grpcPort }),
    httpAddress: hostPortText({ host, port: httpPort }),
  };
}
