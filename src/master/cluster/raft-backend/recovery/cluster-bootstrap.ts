/**
 * Finds the cluster of a member with an empty data directory. The member probes all configured
 * addresses until one of two conditions holds:
 *
 * - All respond, have the same `peers` and `cluster_uuid`, and none belongs to a cluster. Then the
 *   member with the lowest ID founds one.
 * - One belongs to a cluster that includes this member.
 *
 * If the cluster does not include this member, the start fails, because the member may have lost
 * its disk. The member waits instead if --join is set, if that cluster never had a second member,
 * or if it can replace a listed member (see `memberToReplace`). A peer that is alone in an empty
 * cluster reports `leavesIfInvited`, counts as having no cluster, and is invited to found the new
 * one (single-member-cluster.ts).
 */
import { shellWord, commandLine } from "../../../../common/base/text.js";
import { pause } from "../../../../common/host/pause.js";
import { assertDefined } from "../../../../common/base/assert.js";
import type { Clock } from "../../../../common/base/clock.js";
import {
  exitCode,
  type ExitCode,
  FatalError,
  MasterError,
  replaceMemberAdvice,
} from "../../../../common/base/errors.js";
import { areSameAddresses, comparableAddress } from "../../../../common/base/host-port.js";
import type { Logger } from "../../../../common/base/log.js";
import { compareNumbers, sortedStrings } from "../../../../common/base/sorted.js";
import type { PreviousIdentity, Identity } from "../../../storage/data-directory.js";
import { restoreReason } from "../../../storage/set-aside.js";
import { emptyDiskReason, isPlaceholderId } from "../../member.js";
import type {
  BootstrapRecord,
  KnownCluster,
  PeerAddress,
  PeerProbeResponse,
  Transport,
} from "../../../peers/types.js";
import { bootstrapProbeIntervalMs, bootstrapReminderMs } from "../../limits.js";
import { noResponseText, probeAll, type ProbedAddress, wrongPortsText } from "./probe-peers.js";
import type { Disk } from "../../../storage/disk.js";
import type { MemberOptions } from "../member-options.js";
import { type AdmissionDeps, requestSpareAdmission } from "./admission.js";
import { recordCluster } from "./cluster-record.js";
import { foundAlone } from "./lone-founder.js";
import { type ExistingCluster, FoundingDelay } from "./existing-cluster.js";
import { findCopiedDirectory, findDuplicate } from "./founder-duplicates.js";
import { requestRejoin } from "./healing.js";

/** Founding members, and the newest feature version that all of them support. */
type Founding = Required<Pick<BootstrapRecord, "members" | "featureVersion">>;

export type BootstrapStep =
  /** Probe again, and show `why` to the operator. */
  | {
      readonly kind: "wait";
      readonly why: string;
      /**
       * Addresses of members that are alone in an empty cluster, and must be invited to found a
       * cluster with this member.
       */
      readonly invites?: readonly string[];
      /** True to wait until the cluster adds this member. */
      readonly joins?: boolean;
      /**
       * Member that this one must request to replace: its previous identity, or the placeholder
       * that a restored backup lists for it.
       */
      readonly memberToReplace?: PreviousIdentity;
      /**
       * Existing cluster to which this member requests admission if it is a spare (standby
       * learner).
       */
      readonly cluster?: KnownCluster;
      /** Node ID of a leader that responded to the probes of this step. */
      readonly leaderId?: string;
    }
  /** Create a new cluster. */
  | ({ readonly kind: "found" } & Founding)
  /** Join the cluster that `bootstrapRecord` (its UUID and founders) describes. */
  | { readonly kind: "adopt"; readonly bootstrapRecord: BootstrapRecord }
  | { readonly kind: "refuse"; readonly exit: ExitCode; readonly text: string };

export interface FormingMember extends PeerAddress {
  readonly nonce: number;
  readonly peers: readonly string[];
  /** True if it waits until an existing cluster adds it. */
  readonly joining: boolean;
  /** True if no peers are configured: `peers` come from a cluster that has probed this member. */
  readonly isAlone?: boolean;
  /** The only cluster that it may belong to, if known. */
  readonly clusterUuid: string | undefined;
}

/** Response of a peer that belongs to a cluster. */
type MemberResponse = PeerProbeResponse & {
  readonly bootstrapRecord: BootstrapRecord;
  /** True if one of the probed masters is the leader. */
  readonly hasLeader: boolean;
};

/** The step that follows from the response of one peer that belongs to a cluster. */
interface PeerVerdict {
  readonly address: string;
  readonly bootstrapRecord: BootstrapRecord;
  readonly step: BootstrapStep;
}

/**
 * `probed` are the responses of the configured peers, and `existing` are those from the members of
 * a cluster that has probed this member. `existing` counts only if no configured peer has a
 * cluster, or if newer masters of the same cluster have added this member.
 */
export function decideBootstrap(
  probed: readonly ProbedAddress[],
  self: FormingMember,
  existing: readonly ProbedAddress[] = [],
): BootstrapStep {
  const own = [...probed, ...existing].filter(({ response }) => response?.nonce === self.nonce);
  const addresses = [self.address, ...own.map(({ address }) => address)].map(comparableAddress);
  const known = { ...self, addresses };
  const isProbed = existing.length > 0;
  const verdicts = isProbed && self.isAlone === true ? [] : verdictsOf(probed, known);
  const newer = existing.filter((one) => isSuccessorOf(probed, one));
  const added = verdictsOf(newer, known).find(({ step }) => step.kind === "adopt");
  if (verdicts.length > 0) return added?.step ?? decideBetween(verdicts, self);
  return isProbed ? decideForProbingCluster(existing, known) : decideWithoutCluster(probed, self);
}

/** The configured peers may be masters from which the cluster has moved away. */
function isSuccessorOf(peers: readonly ProbedAddress[], { response }: ProbedAddress): boolean {
  return peers.every(
    ({ response: peer }) =>
      peer?.bootstrapRecord === undefined ||
      (peer.bootstrapRecord.clusterUuid === response?.bootstrapRecord?.clusterUuid &&
        (peer.lineage?.logTerm ?? Infinity) < (response.lineage?.logTerm ?? 0)),
  );
}

interface MemberWithAddresses extends FormingMember {
  readonly addresses: readonly string[];
}

function verdictsOf(probed: readonly ProbedAddress[], self: MemberWithAddresses): PeerVerdict[] {
  const hasLeader = probed.some(({ response }) => (response?.leaderEpoch ?? 0) > 0);
  return probed.flatMap(({ address, response }): PeerVerdict[] => {
    if (response?.bootstrapRecord === undefined || (response.leavesIfInvited && !self.joining))
      return [];
    const { bootstrapRecord } = response;
    const step = decideForCluster(address, { ...response, bootstrapRecord, hasLeader }, self);
    return [{ address, bootstrapRecord, step }];
  });
}

function decideForProbingCluster(
  existing: readonly ProbedAddress[],
  self: MemberWithAddresses,
): BootstrapStep {
  const verdicts = verdictsOf(existing, self);
  if (verdicts.length === 0) {
    const addresses = existing.map(({ address }) => address).join(", ");
    const why = `a member of an existing cluster has probed this one, but none is ready at ${addresses}`;
    return { kind: "wait", why };
  }
  const step = decideBetween(verdicts, self);
  if (step.kind !== "refuse") return step;
  const text =
    `${step.text}. To found a new cluster here, remove this address from the members and ` +
    "the peers of that cluster, or set the same new cluster_uuid on all founders";
  return { ...step, text };
}

/**
 * Combines the verdicts: one response that lists this member is enough to join, because a slow
 * member may not know this one yet. The start fails only if all responding members reject it. All
 * of them must belong to the same cluster.
 */
function decideBetween(verdicts: readonly PeerVerdict[], self: FormingMember): BootstrapStep {
  const adopted = verdicts.findLast(({ step }) => step.kind === "adopt");
  const clusterUuid = (adopted ?? verdicts[0])?.bootstrapRecord.clusterUuid ?? "";
  const foreign = verdicts.find(
    ({ bootstrapRecord }) => bootstrapRecord.clusterUuid !== clusterUuid,
  );
  if (foreign?.step.kind === "refuse") return foreign.step;
  if (foreign !== undefined && (self.joining || adopted !== undefined)) {
    return severalClusters(verdicts);
  }
  if (adopted !== undefined) return adopted.step;
  const offered = verdicts.find(
    ({ step }) => step.kind === "wait" && step.memberToReplace !== undefined,
  );
  const waiting = verdicts.find(({ step }) => step.kind === "wait");
  return assertDefined(offered ?? waiting ?? verdicts[0], "a member of a cluster answered").step;
}

function decideWithoutCluster(
  probed: readonly ProbedAddress[],
  self: FormingMember,
): BootstrapStep {
  if (self.joining) {
    const wrongPorts = wrongPortsText(probed);
    const remedy = wrongPorts === "" ? "list a current member of the cluster in peers" : wrongPorts;
    const why = `no member of a cluster responds at ${self.peers.join(", ")}; ${remedy}`;
    return { kind: "wait", why };
  }
  const silence = noResponseText(probed);
  return silence === "" ? decideFounding(probed, self) : { kind: "wait", why: silence };
}

function severalClusters(verdicts: readonly PeerVerdict[]): BootstrapStep {
  const places = verdicts.map(
    ({ address, bootstrapRecord }) => `${address} in ${bootstrapRecord.clusterUuid}`,
  );
  const text = `the peers belong to different clusters (${places.join(", ")}): list only members of one cluster in peers`;
  return { kind: "refuse", exit: exitCode.config, text };
}

/**
 * Decides on the response of a peer that belongs to a cluster. If that cluster lists this member as
 * a voter but not as a founder, the member is refused: it has lost its cluster record, and with it
 * votes and acknowledged entries.
 */
function decideForCluster(
  address: string,
  response: MemberResponse,
  self: MemberWithAddresses,
): BootstrapStep {
  const { bootstrapRecord, members, removed } = response;
  const { clusterUuid } = bootstrapRecord;
  const id = String(self.memberId);
  if (removed.includes(self.memberId)) {
    const text = `member ID ${id} was removed from cluster ${clusterUuid}: to join with a new ID, use an empty data directory`;
    return { kind: "refuse", exit: exitCode.dataRefused, text };
  }
  if (self.clusterUuid !== undefined && self.clusterUuid !== clusterUuid) {
    const text =
      `${address} belongs to cluster ${clusterUuid}, but this member belongs to ` +
      `${self.clusterUuid}: correct peers or cluster_uuid`;
    return { kind: "refuse", exit: exitCode.dataRefused, text };
  }
  if (bootstrapRecord.members.some((member) => member.memberId === self.memberId)) {
    return { kind: "adopt", bootstrapRecord };
  }
  const current = members.find((member) => member.memberId === self.memberId);
  if (current?.suffrage === "learner")
    return { kind: "adopt", bootstrapRecord: withJoinTerm(response) };
  if (current !== undefined) {
    const text = `member ID ${id} is a voter of cluster ${clusterUuid}, but its data directory has no record of the cluster: ${replaceMemberAdvice}`;
    return { kind: "refuse", exit: exitCode.dataRefused, text };
  }
  // A member that restores a backup lists no members until it runs Raft, so it cannot show a
  // placeholder for this member yet (see `findPlaceholder`).
  if (response.replaces?.reason === restoreReason && members.length === 0) {
    return { kind: "wait", why: `${address} is restoring cluster ${clusterUuid}` };
  }
  const place = findPlaceholder(response, self) ?? findPreviousIdentity(response, self);
  if (place !== undefined) return place;
  if (self.joining) {
    const cluster = { clusterUuid, addresses: members.map((member) => member.address) };
    return { kind: "wait", why: notAddedText(clusterUuid, members, self), cluster };
  }
  return decideForForeignCluster(address, response, self);
}

function withJoinTerm({ bootstrapRecord, lineage }: MemberResponse): BootstrapRecord {
  return lineage === undefined
    ? bootstrapRecord
    : { ...bootstrapRecord, joinTerm: lineage.logTerm };
}

/** Decides for a member that the cluster does not list and that was started without --join. */
function decideForForeignCluster(
  address: string,
  response: MemberResponse,
  self: FormingMember,
): BootstrapStep {
  const { clusterUuid } = response.bootstrapRecord;
  if (!knowsMembers(response)) {
    return {
      kind: "wait",
      why: `${address} does not know the members of cluster ${clusterUuid} yet`,
    };
  }
  // A cluster that never had a second member cannot have included this one, so this member may
  // safely wait to be added.
  if (isClusterOfOne(response)) {
    const why =
      `${response.nodeId} at ${address} has its own cluster, which is not empty. ` +
      `On that host, add this member: \`quidditch-admin member add ${shellWord(self.address)}\``;
    return { kind: "wait", why, joins: true };
  }
  const text =
    `${address} belongs to cluster ${clusterUuid}, which does not include this member, and the` +
    " data directory is empty. If the member is new, start it with --join and add it" +
    " (`quidditch-admin member add`). If it has lost its data, start it" +
    " with --join and replace the old member (`quidditch-admin member replace`)";
  return { kind: "refuse", exit: exitCode.dataRefused, text };
}

/**
 * A cluster restored from a backup lists each former member as a placeholder, which a member with
 * the same node ID replaces.
 */
function findPlaceholder(
  { bootstrapRecord, members }: MemberResponse,
  { nodeId }: MemberWithAddresses,
): BootstrapStep | undefined {
  const placeholder = members.find((one) => isPlaceholderId(one.memberId) && one.nodeId === nodeId);
  if (placeholder === undefined) return undefined;
  const { clusterUuid } = bootstrapRecord;
  const addresses = members.map((member) => member.address);
  const { memberId } = placeholder;
  const memberToReplace = { memberId, reason: restoreReason, clusterUuid, addresses };
  const why = `cluster ${clusterUuid} was restored from a backup and is adding this member`;
  return { kind: "wait", why, memberToReplace };
}

/** Finds a member with the same node ID and address, whose disk was probably erased. */
function findPreviousIdentity(
  response: MemberResponse,
  { nodeId, address, addresses: own }: MemberWithAddresses,
): BootstrapStep | undefined {
  const { bootstrapRecord, members, takesEmptyDisks } = response;
  if (takesEmptyDisks !== true) return undefined;
  const former = members.find(
    (one) => one.nodeId === nodeId && own.includes(comparableAddress(one.address)),
  );
  if (former === undefined) return undefined;
  const { memberId } = former;
  const { clusterUuid } = bootstrapRecord;
  const addresses = members.map((member) => member.address);
  const memberToReplace = { memberId, reason: emptyDiskReason, clusterUuid, addresses };
  const command = commandLine`quidditch-admin member replace ${nodeId} ${address}`;
  const remedy = response.hasLeader
    ? `To skip the wait, run \`${command}\``
    : "That needs a leader, and no peer is the leader. If the disk is not mounted, mount it and " +
      "restart this master. If most masters have lost their data, revive the cluster (docs/members.md)";
  const why = `waiting to take the place of ${nodeId}, whose data is missing here. ${remedy}`;
  return { kind: "wait", why, memberToReplace };
}

/**
 * True once the responding member runs Raft and has applied a list of members that includes itself.
 * Before that, it lists no members or only the founders, and may not know of a placeholder for this
 * member.
 */
function knowsMembers({ memberId, members }: PeerProbeResponse): boolean {
  return members.some((one) => one.memberId === memberId);
}

/** True if a cluster never had a second member, as far as the responding member knows. */
function isClusterOfOne({ bootstrapRecord, members, removed }: PeerProbeResponse): boolean {
  return bootstrapRecord?.members.length === 1 && members.length <= 1 && removed.length === 0;
}

/**
 * Suggests `member replace` instead of `member add` if a member has the same node ID or address,
 * because that is probably the previous identity of this member.
 */
function notAddedText(
  clusterUuid: string,
  members: readonly PeerAddress[],
  self: FormingMember,
): string {
  const { nodeId, address } = self;
  const own = comparableAddress(address);
  const former = members.find(
    (one) => one.nodeId === nodeId || comparableAddress(one.address) === own,
  );
  const command = former === undefined ? "add" : commandLine`replace ${former.nodeId}`;
  return (
    `cluster ${clusterUuid} has not added this member; ` +
    `add it with \`quidditch-admin member ${command} ${shellWord(address)}\``
  );
}

function decideFounding(probed: readonly ProbedAddress[], self: FormingMember): BootstrapStep {
  const members: PeerAddress[] = [];
  let foundSelf = false;
  for (const { address, response } of probed) {
    if (response === undefined) continue;
    if (response.nonce === self.nonce) foundSelf = true;
    const why = reasonNotToFoundWith(address, response, self);
    if (why !== undefined) return { kind: "wait", why };
    members.push({ memberId: response.memberId, nodeId: response.nodeId, address });
  }
  if (!foundSelf) {
    const text = `peers (${sortedStrings(self.peers).join(",")}) does not include this member: add its own address`;
    return { kind: "refuse", exit: exitCode.config, text };
  }
  const duplicate = findCopiedDirectory(probed) ?? findDuplicate(members);
  if (duplicate !== undefined) {
    return { kind: "refuse", exit: exitCode.config, text: duplicate };
  }
  const alone = probed.filter(({ response }) => response?.leavesIfInvited === true);
  if (alone.length > 0) return inviteLoneMembers(alone);
  members.sort((a, b) => compareNumbers(a.memberId, b.memberId));
  // The member with the lowest ID creates the cluster, not counting members that wait to be added.
  const waiting = probed.flatMap(({ response }) =>
    response?.joining === true ? response.memberId : [],
  );
  const founder = members.find(({ memberId }) => !waiting.includes(memberId));
  if (founder?.memberId !== self.memberId) {
    return { kind: "wait", why: `${founder?.nodeId ?? "no member"} will create the cluster` };
  }
  const featureVersion = Math.min(...probed.map(({ response }) => response?.featureVersion ?? 1));
  return { kind: "found", members, featureVersion };
}

function reasonNotToFoundWith(
  address: string,
  response: PeerProbeResponse,
  self: FormingMember,
): string | undefined {
  if (response.replaces !== undefined) {
    return `${address} belongs to an existing cluster: start this member with --join`;
  }
  if (response.probedBy !== undefined) {
    return `${address} was probed by a member of cluster ${response.probedBy}`;
  }
  if (!response.leavesIfInvited && !areSameAddresses(response.peers, self.peers)) {
    const [theirs, own] = [response.peers, self.peers].map((list) => sortedStrings(list).join(","));
    return `${address} has different peers: ${theirs ?? ""}; here: ${own ?? ""}`;
  }
  if (response.wantedClusterUuid === self.clusterUuid) return undefined;
  const [other, own] = [response.wantedClusterUuid ?? "none", self.clusterUuid ?? "none"];
  return `${address} has a different cluster_uuid: ${other}; here: ${own}`;
}

function inviteLoneMembers(alone: readonly ProbedAddress[]): BootstrapStep {
  const names = alone.map(({ address, response }) => `${response?.nodeId ?? ""} at ${address}`);
  const why =
    `${names.join(", ")} has an empty cluster of one, because no peers are configured there. ` +
    "It is invited to form a cluster with the others";
  return { kind: "wait", why, invites: alone.map(({ address }) => address) };
}

export interface BootstrapDeps {
  readonly transport: Pick<Transport, "probe">;
  readonly clock: Clock;
  readonly log: Logger;
  readonly newClusterUuid: () => string;
  readonly whyNotFound?: () => Promise<string | undefined>;
  readonly existing: Pick<ExistingCluster, "known">;
  readonly onWait: (step: Extract<BootstrapStep, { kind: "wait" }>) => void;
  /** Aborted when the process stops. */
  readonly signal: AbortSignal;
}

/**
 * @throws FatalError 79 if this member must not join or found a cluster, 78 if the configured peers
 *   are wrong.
 * @throws MasterError `stopping` if the signal is aborted.
 */
export async function awaitBootstrap(
  initialSelf: FormingMember,
  deps: BootstrapDeps,
): Promise<BootstrapRecord> {
  let self = initialSelf;
  let lastWhy = "";
  let loggedAtMs = deps.clock.monotonicMs();
  const delay = new FoundingDelay(deps.clock);
  for (;;) {
    if (deps.signal.aborted) throw new MasterError("stopping", "stopped while forming a cluster");
    const step = await nextStep(self, delay, deps);
    switch (step.kind) {
      case "adopt":
        return step.bootstrapRecord;
      case "found": {
        const { members, featureVersion } = step;
        return { clusterUuid: self.clusterUuid ?? deps.newClusterUuid(), members, featureVersion };
      }
      case "refuse":
        throw new FatalError(step.exit, step.text);
      case "wait":
        deps.onWait(step);
        if (step.joins === true) self = { ...self, joining: true };
        await probeAll(step.invites ?? [], deps, { founders: self.peers });
        if (step.why !== lastWhy) {
          deps.log.info(
            { event: "formation-waiting", why: step.why },
            "no cluster yet; other members may still be starting",
          );
          loggedAtMs = deps.clock.monotonicMs();
        } else if (deps.clock.monotonicMs() - loggedAtMs >= bootstrapReminderMs) {
          deps.log.warn(
            { event: "formation-waiting", why: step.why },
            "this member still has no cluster",
          );
          loggedAtMs = deps.clock.monotonicMs();
        }
        lastWhy = step.why;
        await pause(deps.clock, bootstrapProbeIntervalMs);
    }
  }
}

async function nextStep(
  self: FormingMember,
  delay: FoundingDelay,
  deps: BootstrapDeps,
): Promise<BootstrapStep> {
  const probed = await probeAll(self.peers, deps);
  const existing = await probeAll(deps.existing.known?.addresses ?? [], deps);
  const step = decideBootstrap(probed, self, existing);
  if (step.kind !== "found") delay.restart();
  else if (!delay.hasPassed(step.members.map(({ memberId }) => memberId))) {
    return { kind: "wait", why: "all founders respond; checking for an existing cluster" };
  } else if (deps.whyNotFound !== undefined) {
    const why = await deps.whyNotFound();
    if (why !== undefined) return { kind: "wait", why };
  }
  const leader = [...probed, ...existing].find(({ response }) => (response?.leaderEpoch ?? 0) > 0);
  if (step.kind !== "wait" || leader?.response === undefined) return step;
  return { ...step, leaderId: leader.response.nodeId };
}

interface FindingDeps extends Omit<BootstrapDeps, "transport" | "log"> {
  readonly disk: Disk;
  readonly logger: Logger;
  readonly transport: Pick<Transport, "probe" | "administer">;
  readonly nonce: number;
  readonly featureVersion: number;
}

export function waitsToBeAdded({ join }: MemberOptions, { replaces }: Identity): boolean {
  return join || replaces !== undefined;
}

/**
 * Finds the cluster of a member and records it. Without peers, the member founds one alone, unless
 * an existing cluster probes it. A member with a new identity (a new member ID after damage to its
 * data) requests to replace its previous one.
 *
 * @throws the errors of {@link awaitBootstrap}.
 */
export async function findCluster(
  identity: Identity,
  options: MemberOptions,
  deps: FindingDeps,
): Promise<BootstrapRecord> {
  const joining = waitsToBeAdded(options, identity);
  const isAlone = options.peers.length === 0 && !joining;
  const existing = isAlone ? await awaitExistingCluster(identity, deps) : undefined;
  if (isAlone && existing === undefined) return foundAlone(identity, options, deps);
  const { nodeId, peerAddress, dataDir } = options;
  const { memberId, replaces } = identity;
  const { transport, clock, logger: log, nonce } = deps;
  const known = replaces?.addresses ?? existing?.addresses ?? [];
  const peers = [...new Set([...known, ...options.peers])];
  const clusterUuid = replaces?.clusterUuid ?? options.clusterUuid;
  const finished = new AbortController();
  const requests: Promise<void>[] = [];
  let lastRequest: { readonly place: string; readonly stop: AbortController } | undefined;
  /**
   * Starts a request for admission. `place` names the goal: to replace a certain member, or to
   * become a spare. An earlier request with another goal is cancelled, because the member that it
   * would replace may no longer exist.
   */
  const request = (place: string, send: (deps: AdmissionDeps) => Promise<void>): void => {
    if (lastRequest?.place === place) return;
    lastRequest?.stop.abort();
    const stop = new AbortController();
    lastRequest = { place, stop };
    const signal = AbortSignal.any([deps.signal, finished.signal, stop.signal]);
    requests.push(send({ transport, clock, log, signal }));
  };
  const rejoin = (place: PreviousIdentity): void => {
    // The recorded addresses of the members may be outdated.
    const addresses = [...new Set([...peers, ...place.addresses])];
    const self = { memberId, nodeId, peerAddress, replaces: { ...place, addresses } };
    request(`place of ${String(place.memberId)}`, (shared) => requestRejoin(self, shared));
  };
  if (replaces !== undefined) rejoin(replaces);
  const onWait: BootstrapDeps["onWait"] = (step) => {
    const place = step.memberToReplace;
    // A restore has removed the previous identity, so its placeholder takes precedence.
    const isFree = replaces === undefined || place?.reason === restoreReason;
    if (place !== undefined && isFree) rejoin(place);
    if (step.cluster !== undefined && isFree && options.joinsAsSpare === true) {
      // A member that is starting reports no addresses yet.
      const addresses = [...new Set([...peers, ...step.cluster.addresses])];
      const applicant = { ...step.cluster, addresses, memberId, nodeId, peerAddress };
      request("spare", (shared) => requestSpareAdmission(applicant, shared));
    }
    deps.onWait(step);
  };
  try {
    const bootstrapRecord = await awaitBootstrap(
      { nonce, memberId, nodeId, address: peerAddress, peers, joining, isAlone, clusterUuid },
      { ...deps, log, onWait },
    );
    const isFounder = bootstrapRecord.members.some((member) => member.memberId === memberId);
    recordCluster(deps.disk, dataDir, bootstrapRecord, isFounder ? undefined : peers);
    return bootstrapRecord;
  } finally {
    finished.abort();
    await Promise.all(requests);
  }
}

/** Returns undefined if no cluster probes this member within `foundingDelayMs`. */
async function awaitExistingCluster(
  { memberId }: Identity,
  { existing, clock, signal, onWait }: FindingDeps,
): Promise<KnownCluster | undefined> {
  const delay = new FoundingDelay(clock);
  while (existing.known === undefined && !delay.hasPassed([memberId])) {
    onWait({ kind: "wait", why: "checking for an existing cluster" });
    await pause(clock, bootstrapProbeIntervalMs, signal);
    if (signal.aborted) throw new MasterError("stopping", "stopped while forming a cluster");
  }
  return existing.known;
}
