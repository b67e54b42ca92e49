/**
 * Activates new feature versions, which enable new kinds of log entries. When members connect, each
 * reports the newest version that it supports (called `knows` in this file). The leader checks all
 * members before it appends the command `cluster.upgrade`, because a member that does not support
 * an entry must stop. {@link RaftUpgradeAdmin} proposes that command for an operator.
 */
import { MasterError, hasErrorCode, rejectionError } from "../../../../common/base/errors.js";
import type { Logger } from "../../../../common/base/log.js";
import type { MemberId } from "../../../raft/types.js";
import type { AdmittedHello, Transport, Rejection } from "../../../peers/types.js";
import {
  type AdministerOptions,
  type UpgradeAdmin,
  type UpgradeView,
  upgradeProblem,
} from "../../member.js";
import type { ControlPlane } from "../../control-plane.js";
import type { Replica } from "../replica/replica.js";
import { labelOf } from "./membership-rules.js";
import { rejection } from "../replica/proposals.js";

export interface UpgradesDeps {
  readonly replica: () => Replica;
  readonly transport: Pick<Transport, "factsOf">;
  /** True while a membership change runs. */
  readonly isChanging: () => boolean;
  readonly logger: Logger;
}

export class Upgrades {
  readonly #deps: UpgradesDeps;
  /**
   * Newest feature version whose upgrade command this member has appended as the leader, and the
   * term in which it did so.
   */
  #appended = { term: 0, featureVersion: 1 };
  /**
   * Nonce (random ID) of the last rejected process of each member, so that the rejection is logged
   * once per process.
   */
  readonly #rejectedNonces = new Map<MemberId, number | undefined>();

  constructor(deps: UpgradesDeps) {
    this.#deps = deps;
  }

  /** Feature version that every new member must support. */
  get required(): number {
    const { term, featureVersion } = this.#appended;
    const isCurrent = this.#replica.driver.softState.term === term;
    return Math.max(this.#activeVersion, isCurrent ? featureVersion : 1);
  }

  /** Returns true if a connecting member supports the log entries of this cluster. */
  admits({ memberId, boot, featureVersion }: AdmittedHello): boolean {
    const required = this.#activeVersion;
    if (featureVersion >= required) return true;
    const [nonce] = boot.nonces;
    if (this.#rejectedNonces.has(memberId) && this.#rejectedNonces.get(memberId) === nonce)
      return false;
    this.#rejectedNonces.set(memberId, nonce);
    const member = labelOf(this.#replica.directory, memberId);
    this.#deps.logger.error(
      { event: "member-outdated", member, knows: featureVersion, required },
      "rejected a member because its release does not support this cluster's feature version; upgrade it",
    );
    return false;
  }

  view(): UpgradeView {
    const { clusterUuid, featureVersion } = this.#replica.local(true).state;
    // The first command of a new cluster sets its version.
    if (clusterUuid === "") return { featureVersion, newest: featureVersion, waitsFor: [] };
    const known = this.#memberVersions().flatMap(({ knows }) => knows ?? []);
    const newest = Math.max(this.#activeVersion, ...known);
    const waitsFor = newest === this.#activeVersion ? [] : this.#membersWithout(newest);
    return { featureVersion: this.#activeVersion, newest, waitsFor };
  }

  /**
   * Returns a rejection, or undefined if the leader may activate `featureVersion`. In the second
   * case, this method raises {@link required}, because the caller appends the command next.
   */
  refuse(featureVersion: number): Rejection | undefined {
    // Until its first entry is applied, a leader may not know all members.
    if (!this.#replica.leader().isSelf)
      return rejection("not_leader", "this member does not lead yet");
    if (this.#deps.isChanging()) {
      return rejection("wrong_state", "the members are changing: try again later");
    }
    const waitsFor = this.#membersWithout(featureVersion);
    if (waitsFor.length > 0)
      return rejection("wrong_state", cannotActivate(featureVersion, waitsFor));
    const { term } = this.#replica.driver.softState;
    this.#appended = { term, featureVersion: Math.max(this.required, featureVersion) };
    return undefined;
  }

  get #replica(): Replica {
    return this.#deps.replica();
  }

  get #activeVersion(): number {
    return this.#replica.local(true).state.featureVersion;
  }

  #memberVersions(): UpgradeView["waitsFor"] {
    const { directory } = this.#replica;
    return directory.members.map(({ memberId }) => ({
      nodeId: labelOf(directory, memberId),
      knows: this.#deps.transport.factsOf(memberId)?.featureVersion,
    }));
  }

  #membersWithout(featureVersion: number): UpgradeView["waitsFor"] {
    return this.#memberVersions().filter(({ knows = 0 }) => knows < featureVersion);
  }
}

function cannotActivate(featureVersion: number, waitsFor: UpgradeView["waitsFor"]): string {
  const remedy = "Upgrade every master, and remove lost ones (`quidditch-admin member remove`)";
  return `${upgradeProblem(featureVersion, waitsFor)}. ${remedy}`;
}

export class RaftUpgradeAdmin implements UpgradeAdmin {
  readonly #upgrades: () => Upgrades | undefined;
  readonly #controlPlane: Pick<ControlPlane, "propose">;

  constructor(upgrades: () => Upgrades | undefined, controlPlane: Pick<ControlPlane, "propose">) {
    this.#upgrades = upgrades;
    this.#controlPlane = controlPlane;
  }

  upgrade(): UpgradeView | undefined {
    return this.#upgrades()?.view();
  }

  async finishUpgrade(options: AdministerOptions): Promise<UpgradeView> {
    const before = this.#view();
    const { featureVersion, newest, waitsFor } = before;
    if (newest === featureVersion) return before;
    const { origin = "unknown", ...limits } = options;
    const command = { kind: "cluster.upgrade", featureVersion: newest } as const;
    try {
      const { result } = await this.#controlPlane.propose(command, { ...limits, origin });
      if (!result.ok) throw rejectionError(result);
    } catch (thrown) {
      // A leader with an older release only reports that it does not know the command.
      if (!hasErrorCode(thrown, "unimplemented")) throw thrown;
      throw new MasterError("wrong_state", cannotActivate(newest, waitsFor));
    }
    return this.#view();
  }

  #view(): UpgradeView {
    const view = this.upgrade();
    if (view !== undefined) return view;
    throw new MasterError("no_leader", "this member has no cluster, or its data is not trusted");
  }
}
