/**
 * Implements the member and upgrade operations of the admin API in Kubernetes mode, where the
 * replicated log is stored in the Kubernetes API and a Lease selects the leader. Any number of
 * masters can start and stop, so the operations that add, promote or remove a member are rejected.
 * Leadership can be transferred, and the feature version upgraded.
 */
import type { Clock } from "../../../common/base/clock.js";
import { MasterError, rejectionError } from "../../../common/base/errors.js";
import {
  type AdministerOptions,
  type MemberAdmin,
  type MemberOperation,
  type MemberOutcome,
  type MembersView,
  type MemberView,
  type UpgradeAdmin,
  type UpgradeView,
  upgradeProblem,
} from "../../cluster/member.js";
import { Deadline } from "../../cluster/machine/deadline.js";
import type { CallOptions, ControlPlane, LeaderView } from "../../cluster/control-plane.js";
import { identityOf } from "./kubernetes-control-plane.js";
import { masterRenewMs } from "../limits.js";
import type { Lease } from "./leader-election.js";
import type { ListedMaster, MasterList } from "./master-list.js";

export interface AdminDeps {
  readonly masters: Pick<MasterList, "known" | "refresh">;
  readonly controlPlane: ControlPlane;
  readonly lease: Pick<Lease, "give">;
  readonly nodeId: string;
  /** True once this master has read the log and has the state of the cluster. */
  readonly hasJoined: () => boolean;
  readonly clock: Clock;
}

const transferPollMs = 50;

export class KubernetesAdmin implements MemberAdmin, UpgradeAdmin {
  readonly #deps: AdminDeps;

  constructor(deps: AdminDeps) {
    this.#deps = deps;
  }

  async members(options: CallOptions): Promise<MembersView> {
    const { masters, controlPlane } = this.#deps;
    const { leader } = await controlPlane.read("linearizable", options);
    if (leader.nodeId === "") throw new MasterError("no_leader", "there is no leader");
    return this.#view(await masters.refresh(), leader);
  }

  known(): MembersView | undefined {
    const { masters, controlPlane, hasJoined, nodeId } = this.#deps;
    if (!hasJoined()) return undefined;
    return { ...this.#view(masters.known, controlPlane.leader()), seenBy: nodeId };
  }

  async administer(operation: MemberOperation, options: AdministerOptions): Promise<MemberOutcome> {
    if (operation.kind !== "transfer") throw noVoters(operation.kind);
    const { masters, controlPlane, lease, clock } = this.#deps;
    const { memberId } = operation;
    const all = await masters.refresh();
    const leader = controlPlane.leader();
    // `memberId` is 0 if the caller has not chosen a successor.
    const successor =
      memberId === 0
        ? mostUpToDate(all.filter((one) => !isLeader(one, leader)))
        : all.find((one) => one.memberId === memberId);
    if (successor === undefined) throw noSuccessor(memberId);
    const deadline = new Deadline(options, clock);
    try {
      if (!isLeader(successor, leader)) await lease.give(identityOf(successor));
      while (!isLeader(successor, controlPlane.leader())) {
        if (!(await deadline.pause(transferPollMs))) throw transferTimeout(successor);
      }
    } finally {
      deadline.close();
    }
    return { memberId: successor.memberId, after: await this.members(options) };
  }

  upgrade(): UpgradeView | undefined {
    return this.#deps.hasJoined() ? this.#upgradeView(this.#deps.masters.known) : undefined;
  }

  async finishUpgrade(options: AdministerOptions): Promise<UpgradeView> {
    const { masters, controlPlane, hasJoined } = this.#deps;
    if (!hasJoined()) throw new MasterError("no_leader", "this master has not read the log yet");
    const before = this.#upgradeView(await masters.refresh());
    const { featureVersion, newest: newestVersion, waitsFor } = before;
    if (newestVersion === featureVersion) return before;
    if (waitsFor.length > 0) {
      const problem = upgradeProblem(newestVersion, waitsFor);
      throw new MasterError("wrong_state", `${problem}. Upgrade every master`);
    }
    const { origin = "unknown", ...limits } = options;
    const command = { kind: "cluster.upgrade", featureVersion: newestVersion } as const;
    const { result } = await controlPlane.propose(command, { ...limits, origin });
    if (!result.ok) throw rejectionError(result);
    return this.#upgradeView(masters.known);
  }

  #view(masters: readonly ListedMaster[], leader: LeaderView): MembersView {
    const { state } = this.#deps.controlPlane.local();
    const highestPosition = Math.max(0, ...masters.map(({ position }) => position));
    return {
      clusterUuid: state.clusterUuid,
      epoch: leader.epoch,
      isJoint: false,
      removed: [],
      members: masters.map((master) =>
        memberView(master, isLeader(master, leader), highestPosition),
      ),
      backend: "kubernetes",
    };
  }

  #upgradeView(masters: readonly ListedMaster[]): UpgradeView {
    const { featureVersion } = this.#deps.controlPlane.local().state;
    const known = masters.map(({ featureVersionMax }) => featureVersionMax);
    const newestKnown = Math.max(featureVersion, ...known);
    const waitsFor = masters
      .filter((one) => one.featureVersionMax < newestKnown)
      .map(({ nodeId, featureVersionMax }) => ({ nodeId, knows: featureVersionMax }));
    return { featureVersion, newest: newestKnown, waitsFor };
  }
}

/**
 * Describes a master in the format of a Raft member, with constants in the fields that apply only
 * to Raft.
 */
function memberView(master: ListedMaster, leads: boolean, highestPosition: number): MemberView {
  const { memberId, nodeId, grpcAddress, position, silentMs } = master;
  return {
    memberId,
    nodeId,
    grpcAddress,
    peerAddress: "",
    suffrage: "voter",
    isLeader: leads,
    promotes: false,
    replaces: 0,
    term: 0,
    lastLogIndex: position,
    commitLogIndex: position,
    appliedLogIndex: position,
    lagEntriesCount: highestPosition - position,
    // A master renews its entry in the list of masters only every `masterRenewMs`, so only the time
    // beyond that interval counts as missing contact.
    lastContactMs: Math.max(0, silentMs - masterRenewMs),
  };
}

function isLeader({ nodeId, grpcAddress }: ListedMaster, leader: LeaderView): boolean {
  return leader.nodeId === nodeId && leader.grpcAddress === grpcAddress;
}

function mostUpToDate(masters: readonly ListedMaster[]): ListedMaster | undefined {
  return [...masters].sort((a, b) => b.position - a.position)[0];
}

function noSuccessor(memberId: number): MasterError {
  if (memberId !== 0) {
    return new MasterError("node_not_found", `there is no master with ID ${String(memberId)}`);
  }
  return new MasterError("wrong_state", "there is no other master");
}

function transferTimeout({ nodeId }: ListedMaster): MasterError {
  const text = `${nodeId} has the Lease but is not the leader yet; check again soon`;
  return new MasterError("deadline", text);
}

function noVoters(operation: MemberOperation["kind"]): MasterError {
  const text =
    "masters in Kubernetes mode have no votes and no data, so there is nothing to " +
    `${operation}. Start or stop any number of masters`;
  return new MasterError("wrong_state", text);
}
