/**
 * Lets a member leave a cluster of one to form a cluster with others. The cluster must never have
 * stored anything or had a second member. The member leaves when it restarts with several peers,
 * or with --join and another master as its peer. Without peers, it leaves when it is invited
 * (`onInvited`) by founders: masters that form a new cluster and have this member in their `peers`.
 * It moves all data aside, takes a new ID and continues like a member with an empty directory.
 *
 * The member checks its whole log at startup, before it serves requests. An invitation only
 * triggers a restart, so the member keeps its cluster if it has acknowledged a write in the
 * meantime. The new identity stores the addresses of the other founders, so that the member does
 * not found a cluster alone again.
 */
import { areSameAddresses } from "../../../../common/base/host-port.js";
import type { Logger } from "../../../../common/base/log.js";
import type { Entry, MemberId } from "../../../raft/types.js";
import type { Identity } from "../../../storage/data-directory.js";
import { replaceIdentity } from "../../../storage/set-aside.js";
import type { Transport } from "../../../peers/types.js";
import { Machine, type MachineState } from "../../machine/machine.js";
import { hashText } from "../../machine/machine-codec.js";
import type { MemberOptions, OpenDeps } from "../member-options.js";
import { decideBootstrap, type FormingMember } from "./cluster-bootstrap.js";
import { probeAll } from "./probe-peers.js";

/**
 * True if this member is alone in its cluster, and nothing was stored except the cluster's UUID.
 * Each change increases the version of the state, and setting the UUID is the first change.
 */
export function holdsNothing({ cluster, directory }: MachineState, selfId: MemberId): boolean {
  const { version, clusterUuid } = cluster;
  const { members, removed } = directory;
  const hasOnlyUuid = version === 0 || (version === 1 && clusterUuid !== "");
  const isAlone = members.length === 1 && members[0]?.memberId === selfId && removed.length === 0;
  return hasOnlyUuid && isAlone;
}

/**
 * Like {@link holdsNothing}, but after the whole log is applied. In a cluster with one voter, any
 * entry in the log may have been acknowledged to a client.
 */
export function isEmptyAfterReplay(
  applied: MachineState,
  log: readonly Entry[],
  selfId: MemberId,
): boolean {
  if (!holdsNothing(applied, selfId)) return false;
  const machine = new Machine(applied, hashText);
  for (const entry of log) if (entry.logIndex > applied.logIndex) machine.applyEntry(entry);
  return holdsNothing(machine.state, selfId);
}

/** Adds the founders that have invited this member to its options, unless peers are configured. */
export function withFounders(options: MemberOptions, { founders }: Identity): MemberOptions {
  if (founders === undefined || options.peers.length > 0) return options;
  // Copies property descriptors instead of values, because some options are getters whose values
  // may change.
  const own = Object.getOwnPropertyDescriptors(options);
  return Object.defineProperties({ ...options }, { ...own, peers: { value: founders } });
}

/** The only peer can be this process under another name, which a probe shows. */
export async function seeksOthers(
  { join, peers, peerAddress }: MemberOptions,
  self: { readonly nonce: number; readonly transport: Pick<Transport, "probe"> },
): Promise<boolean> {
  if (peers.length > 1) return true;
  if (!join || areSameAddresses(peers, [peerAddress])) return false;
  const probed = await probeAll(peers, self);
  return probed.every(({ response }) => response?.nonce !== self.nonce);
}

export interface FounderInvitationsDeps {
  readonly probe: Transport["probe"];
  readonly logger: Logger;
  /** True if this member can leave its cluster now, to accept an invitation. */
  readonly leavesIfInvited: () => boolean;
  /** Accepts the invitation by restarting the member with `founders` as its peers. */
  readonly follow: (founders: readonly string[]) => void;
  readonly onFatal: (error: unknown) => void;
}

export class FounderInvitations {
  readonly #deps: FounderInvitationsDeps;
  #isBusy = false;
  #lastWhy = "";

  constructor(deps: FounderInvitationsDeps) {
    this.#deps = deps;
  }

  onInvited(founders: readonly string[], self: Omit<FormingMember, "peers" | "joining">): void {
    if (this.#isBusy || !this.#deps.leavesIfInvited()) return;
    this.#isBusy = true;
    this.#check(founders, self).catch(this.#deps.onFatal);
  }

  /** Probes the founders first: the member must not leave unless they can form a cluster. */
  async #check(
    founders: readonly string[],
    self: Omit<FormingMember, "peers" | "joining">,
  ): Promise<void> {
    const { probe, logger, leavesIfInvited, follow } = this.#deps;
    const probed = await probeAll(founders, { transport: { probe } });
    const step = decideBootstrap(probed, { ...self, peers: founders, joining: false });
    // `invites` is set if the founders agree, and wait only for members like this one to leave
    // their empty clusters.
    if (step.kind === "wait" && step.invites !== undefined && leavesIfInvited()) {
      follow(founders);
      return;
    }
    this.#isBusy = false;
    const why = step.kind === "wait" ? step.why : step.kind === "refuse" ? step.text : "";
    if (why === this.#lastWhy) return;
    this.#lastWhy = why;
    const fields = { event: "call-not-followed", founders, why };
    logger.warn(
      fields,
      "other masters have invited this member to form a cluster, but it cannot join them yet",
    );
  }
}

/** Moves the data aside. Nothing may use the directory, and the caller must open it again. */
export function leaveOwnCluster(
  { dataDir, nodeId, peers }: MemberOptions,
  identity: Identity,
  deps: Pick<OpenDeps, "disk" | "clock" | "logger" | "newId">,
): void {
  const nowMs = deps.clock.wallMs();
  const next = { memberId: deps.newId(), nodeId, createdMs: nowMs, founders: peers };
  const plan = { reason: "founded-alone", nowMs, identity: next } as const;
  const place = replaceIdentity(deps.disk, dataDir, plan);
  deps.logger.warn(
    { event: "gave-way", memberId: next.memberId, former: identity.memberId, place, peers },
    "left an empty cluster of one to form a cluster with others",
  );
}
