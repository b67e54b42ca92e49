/**
 * Recovers a member whose data is damaged (see data-trust.ts). The member waits for a leader with a
 * majority, moves all data aside, creates a new identity, and requests to replace the old one. It
 * never communicates with its old ID again, because it may have lost votes and acknowledged
 * entries. Until there is such a leader, it changes nothing.
 */
import { pause } from "../../../../common/host/pause.js";
import { exitCode, FatalError, MasterError } from "../../../../common/base/errors.js";
import { sortedStrings } from "../../../../common/base/sorted.js";
import type { MemberId } from "../../../raft/types.js";
import type { PreviousIdentity } from "../../../storage/data-directory.js";
import type { Suspicion } from "../../../storage/set-aside.js";
import type { PeerProbeResponse } from "../../../peers/types.js";
import { healingProbeIntervalMs, healingReminderMs } from "../../limits.js";
import { followsRestart, isPlaceholderId } from "../../member.js";
import { type AdmissionDeps, requestAdmission } from "./admission.js";
import type { IncarnationWatch } from "./incarnation-watch.js";
import {
  type DependentMember,
  knownAddresses,
  missingSupportText,
  supportOf,
} from "./leader-support.js";
import { noResponseText, probeAll, type ProbedAddress } from "./probe-peers.js";

export type HealingStep =
  /** The cluster has a leader with a majority. `addresses` are those of all members. */
  | {
      readonly kind: "heal";
      readonly leader: string;
      /** Member whose place the new identity takes. */
      readonly memberId: MemberId;
      readonly addresses: readonly string[];
      /** Nonces (random IDs) of the processes that form the majority. */
      readonly processes: readonly number[];
    }
  | { readonly kind: "removed"; readonly leader: string }
  | { readonly kind: "wait"; readonly why: string };

export interface DamagedMember extends DependentMember {
  /** Set if the cluster was revived or restored after this member had joined it. */
  readonly supersededName?: string | undefined;
}

export function decideHealing(probed: readonly ProbedAddress[], old: DamagedMember): HealingStep {
  const respondingAddresses: string[] = [];
  let unsupported: string | undefined;
  for (const { address, response } of probed) {
    if (response?.bootstrapRecord?.clusterUuid !== old.clusterUuid) continue;
    respondingAddresses.push(address);
    if (response.leaderEpoch === 0) continue;
    if (response.removed.includes(old.memberId)) return { kind: "removed", leader: address };
    const memberId = placeOf(old, response, probed);
    if (memberId === undefined) {
      if (old.supersededName !== undefined) return { kind: "removed", leader: address };
      // A new leader may not have applied all membership changes yet.
      unsupported = unknownMemberText(address);
      continue;
    }
    const support = supportOf(response, probed, old);
    if (support.missingCount > 0) {
      unsupported = missingSupportText(address, support);
      continue;
    }
    const addresses = sortedStrings(response.members.map((member) => member.address));
    return { kind: "heal", leader: address, memberId, addresses, processes: support.processes };
  }
  const status =
    respondingAddresses.length === 0
      ? "no member of its cluster responds"
      : (unsupported ?? `${respondingAddresses.join(", ")} responded, but none is the leader`);
  const silence = noResponseText(probed);
  return { kind: "wait", why: silence === "" ? status : `${status}; ${silence}` };
}

function unknownMemberText(leader: string): string {
  return (
    `the leader at ${leader} does not list this member. If that lasts, move the contents of its ` +
    "data directory to another folder, and start it with --join"
  );
}

/**
 * Returns the member that `old` may replace. A cluster that was revived from an older disk lists an
 * earlier identity of this master, as a learner that never responds.
 */
function placeOf(
  { memberId, supersededName }: DamagedMember,
  { members }: PeerProbeResponse,
  probed: readonly ProbedAddress[],
): MemberId | undefined {
  if (members.some((member) => member.memberId === memberId)) return memberId;
  return members.find(
    (member) =>
      member.nodeId === supersededName &&
      member.suffrage === "learner" &&
      !isPlaceholderId(member.memberId) &&
      !probed.some(({ response }) => response?.memberId === member.memberId),
  )?.memberId;
}

export interface HealingDeps extends AdmissionDeps {
  /** Called with a message for operators after each round without a leader. */
  readonly onWait?: (why: string) => void;
  readonly incarnations?: Pick<IncarnationWatch, "newer">;
}

interface WaitingMember extends DependentMember {
  readonly nodeId: string;
  readonly addresses: readonly string[];
  readonly suspicion: Suspicion;
  /** 0 if the data directory records no incarnation. */
  readonly incarnationId: number;
}

/**
 * Resolves once the cluster has a leader with a majority. The same
 * processes must form the majority in two consecutive rounds of probes, because a member that has
 * just started may not know yet that its own data is an old copy.
 *
 * @throws FatalError 79 if the cluster has removed this member.
 * @throws MasterError `stopping` if the signal is aborted.
 */
export async function awaitLeader(
  old: WaitingMember,
  deps: HealingDeps,
): Promise<Extract<HealingStep, { kind: "heal" }>> {
  const { reason, detail } = old.suspicion;
  deps.log.error(
    { event: "suspect", reason, detail, memberId: old.memberId },
    "this member's data is not trusted; waiting for a leader, to rejoin with a new identity",
  );
  let loggedAtMs = deps.clock.monotonicMs();
  const addresses = new Set(old.addresses);
  let lastMajority = "";
  for (;;) {
    if (deps.signal.aborted) throw new MasterError("stopping", "stopped while waiting to rejoin");
    const newer = deps.incarnations?.newer;
    if (newer !== undefined) addresses.add(newer.address);
    const probed = await probeAll(sortedStrings(addresses), deps);
    for (const address of knownAddresses(probed, old)) addresses.add(address);
    const step = decideOrThrow(probed, old);
    const majority = step.kind === "heal" ? step.processes.join() : "";
    if (step.kind === "heal" && majority === lastMajority) return step;
    lastMajority = majority;
    const why = step.kind === "wait" ? step.why : `rechecking the quorum of ${step.leader}`;
    deps.onWait?.(why);
    if (deps.clock.monotonicMs() - loggedAtMs >= healingReminderMs) {
      loggedAtMs = deps.clock.monotonicMs();
      deps.log.error(
        { event: "healing-waiting", why, reason, detail },
        "still waiting for a leader. If most members are in this state, none can lead: restart " +
          "the cluster from the member with the most data (`quidditch-admin cluster revive`)",
      );
    }
    await pause(deps.clock, healingProbeIntervalMs);
  }
}

function decideOrThrow(
  probed: readonly ProbedAddress[],
  old: WaitingMember,
): Exclude<HealingStep, { kind: "removed" }> {
  const isSuperseded =
    old.suspicion.reason === "superseded" ||
    probed.some(({ response }) => {
      const incarnation = response?.bootstrapRecord?.incarnation;
      const isOfCluster = response?.bootstrapRecord?.clusterUuid === old.clusterUuid;
      return isOfCluster && incarnation !== undefined && incarnation.id !== old.incarnationId;
    });
  const supersededName = isSuperseded ? old.nodeId : undefined;
  const step = decideHealing(probed, { ...old, supersededName });
  if (step.kind !== "removed") return step;
  throw isSuperseded ? supersededError(old, step.leader) : removedMeanwhile(old, step.leader);
}

export interface RejoiningMember {
  readonly memberId: MemberId;
  readonly nodeId: string;
  readonly peerAddress: string;
  readonly replaces: PreviousIdentity;
}

/** Requests the replacement of the previous identity until the signal is aborted. */
export async function requestRejoin(self: RejoiningMember, deps: HealingDeps): Promise<void> {
  const { memberId: formerId, reason } = self.replaces;
  const { memberId: newMemberId, nodeId } = self;
  const applicant = { ...self.replaces, memberId: newMemberId };
  const kind = "rejoin";
  let attemptsCount = 0;
  await requestAdmission(applicant, deps, ({ members }, probed) => {
    const former = members.find(({ memberId }) => memberId === formerId)?.address;
    attemptsCount += 1;
    const mayHaveMoved = followsRestart(reason) && attemptsCount % 2 === 0;
    const peerAddress = ownAddress(self, former, { probed, mayHaveMoved });
    const origin = `${nodeId} itself (${reason})`;
    return { kind, memberId: formerId, newMemberId, nodeId, peerAddress, reason, origin };
  });
}

/**
 * Returns the recorded address of the previous identity, unless another member responds there. The
 * recorded address is preferred to this member's `peerAddress` because it may be a host name, while
 * this member knows only its IP address. If nothing responds there, this member has either moved or
 * cannot reach its own address, so the caller tries both with `mayHaveMoved`.
 */
function ownAddress(
  self: RejoiningMember,
  former: string | undefined,
  { probed, mayHaveMoved }: { readonly probed: readonly ProbedAddress[]; mayHaveMoved: boolean },
): string {
  const respondingId = probed.find(({ address }) => address === former)?.response?.memberId;
  const isElsewhere = respondingId === undefined ? mayHaveMoved : respondingId !== self.memberId;
  return former === undefined || isElsewhere ? self.peerAddress : former;
}

function supersededError({ nodeId, memberId }: WaitingMember, leader: string): FatalError {
  const text =
    `the cluster was revived, moved or restored from a backup, and its leader at ${leader} has no place ` +
    `for the data of ${nodeId} (id ${String(memberId)}). Nothing was deleted. To add this master ` +
    "again, move the contents of its data directory to another folder, and start it with --join. " +
    "If it does not join automatically, run `quidditch-admin member add`";
  return new FatalError(exitCode.dataRefused, text, { memberId });
}

function removedMeanwhile(old: DependentMember, leader: string): FatalError {
  const text =
    `the cluster of the leader at ${leader} has removed this member (${String(old.memberId)}), ` +
    "whose data is not trusted: to return, start it with an empty data directory and --join, " +
    "and add it";
  return new FatalError(exitCode.dataRefused, text);
}
