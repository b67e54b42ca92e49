/** The calls of master-changes.ts. They go to single pods, because the Service hides unready ones. */
import { exitCode, FatalError } from "../../common/base/errors.js";
import { noClusterYetPrefix } from "../../master/cluster/member.js";
import type { Leader, Mode, Pod, Seen } from "./master-facts.js";
import type { Client } from "./masters.js";

export interface ListedPod extends Pick<Pod, "name" | "mode" | "address"> {
  /** True while the container is down after an exit with status 78. */
  readonly hasRefusedToStart: boolean;
}

const readMs = 1_000;
const changeMs = 10_000;
const change = { budgetMs: changeMs, checkCommand: "member list" };

/** Each change throws a FatalError if it is rejected, or if its result is unknown. */
export class MasterCalls {
  readonly #clientOf: (address: string) => Client;

  constructor(clientOf: (address: string) => Client) {
    this.#clientOf = clientOf;
  }

  async read(listed: readonly ListedPod[]): Promise<Pick<Seen, "pods" | "leader">> {
    const pods = await Promise.all(listed.map((pod) => this.#podOf(pod)));
    for (const pod of pods.filter((one) => one.state === "member" && one.believesToLead)) {
      const leader = await this.#leaderAt(pod);
      if (leader !== undefined) return { pods, leader };
    }
    return { pods, leader: undefined };
  }

  /** Starts a move or continues it, and returns its progress. */
  async move(address: string, mode: Mode): Promise<string> {
    const request = { to: mode === "raft" ? mode : "kubernetes", wait_for_master: true };
    return (await this.#clientOf(address).read("MoveCluster", request, changeMs)).text;
  }

  /** Resolves only if the cluster stays in the mode of this master. */
  async cancelMove(address: string): Promise<void> {
    const response = await this.#clientOf(address).read("MoveCluster", { cancel: true }, changeMs);
    if (response.is_done) return;
    throw new FatalError(exitCode.temporary, `${address} has not confirmed that no move runs`);
  }

  async addMember(address: string, peerAddress: string): Promise<void> {
    await this.#clientOf(address).change("AddMember", { peer_address: peerAddress }, change);
  }

  async removeMember(address: string, memberId: number): Promise<void> {
    await this.#clientOf(address).change("RemoveMember", { member_id: memberId }, change);
  }

  async finishUpgrade(address: string): Promise<void> {
    await this.#clientOf(address).change("FinishUpgrade", {}, change);
  }

  async #podOf({ hasRefusedToStart, ...pod }: ListedPod): Promise<Pod> {
    const silent = {
      ...pod,
      clusterUuid: "",
      memberNames: [],
      believesToLead: false,
      release: undefined,
    };
    // A master in Kubernetes mode exits if the cluster has no log in the API (earlier-cluster.ts).
    if (hasRefusedToStart && pod.mode === "k8s") return { ...silent, state: "empty" };
    if (pod.address === "") return { ...silent, state: "silent" };
    const client = this.#clientOf(pod.address);
    const response = await client.read("ListMembers", { local: true }, readMs).catch(errorOf);
    if (response instanceof FatalError) {
      const isEmpty =
        response.details["said"] !== undefined && (await this.#hasNoData(pod.address));
      return { ...silent, state: isEmpty ? "empty" : "silent" };
    }
    const { cluster_uuid: publicUuid = "", members = [] } = response.members ?? {};
    const clusterUuid = response.members?.log_cluster_uuid ?? publicUuid;
    const believesToLead = members.some((one) => one.is_leader && one.node_id === pod.name);
    const state = response.moved === undefined ? "member" : "moved";
    const known = { memberNames: members.map((one) => one.node_id), release: response.release };
    return { ...pod, ...known, clusterUuid, believesToLead, state: clusterUuid ? state : "empty" };
  }

  /** A master also lists no members while it opens its data, or reads the log on the API. */
  async #hasNoData(address: string): Promise<boolean> {
    const response = await this.#clientOf(address).read("ListMembers", {}, readMs).catch(errorOf);
    return response instanceof FatalError && response.message.includes(noClusterYetPrefix);
  }

  async #leaderAt({ mode, address }: Pod): Promise<Leader | undefined> {
    const response = await this.#clientOf(address).read("ListMembers", {}, readMs).catch(errorOf);
    if (response instanceof FatalError || response.members === null) return undefined;
    if (response.moved !== undefined) return undefined;
    const { cluster_uuid: publicUuid, members, is_joint: isJoint } = response.members;
    const clusterUuid = response.members.log_cluster_uuid ?? publicUuid;
    const featureVersion = response.upgrade?.feature_version ?? 1;
    return { mode, address, clusterUuid, featureVersion, members, isJoint };
  }
}

function errorOf(thrown: unknown): FatalError {
  if (thrown instanceof FatalError) return thrown;
  throw thrown;
}
