/**
 * Handlers with which `quidditch-admin` manages the masters: membership, upgrades, the record of
 * backups, log levels, moving the cluster state between Raft and Kubernetes, and findings (problems
 * that `status` shows).
 */
import { hasErrorCode, invalidField, MasterError } from "../../../common/base/errors.js";
import type {
  MemberAdmin,
  MemberOperation,
  MembersView,
  MemberView,
  MoveView,
} from "../../cluster/member.js";
import { noClusterYetPrefix } from "../../cluster/member.js";
import { clusterMovedRejection } from "../../state/outcome.js";
import type { Member } from "../../../common/generated/quidditch/master/Member.js";
import type { Members } from "../../../common/generated/quidditch/master/Members.js";
import type {
  HandlerRequest,
  HandlerResponse,
  MethodName,
} from "../../../common/net/protocol/methods.js";
import { loggedLevels, type ServerDeps } from "../deps.js";
import { toMessage, toTimedMessage } from "../findings-report.js";
import { ownFindings, stopObstacles } from "../findings/master-findings.js";
import { logLevelMsMax, peerAddressLengthMax } from "../limits.js";
import { toUpgrade } from "../upgrade.js";
import type { CallContext } from "../call-context.js";
import { type WriteDeps, writeOptions } from "./indices.js";
import { requireCount, requireText } from "./convert.js";
import { publicUuidOf } from "../../../common/model/adopted-cluster.js";

function reportAboutSelf(deps: ServerDeps): HandlerResponse<"ListMembers"> {
  const { version: release, httpAddress } = deps.self;
  return {
    warnings: [...(deps.warnings?.() ?? [])],
    troubles: stopObstacles(deps),
    own_findings: { findings: ownFindings(deps).map(toMessage) },
    release,
    http_address: httpAddress,
    ...(deps.capacity !== undefined && {
      capacity_bytes: deps.capacity.bytes,
      lasting_capacity_bytes: deps.capacity.lastingBytes,
    }),
  };
}

/** The responses of all membership changes have the same fields. */
type ChangeResponse = HandlerResponse<"AddMember">;

type MemberChange<M extends MethodName> = (
  request: HandlerRequest<M>,
  context: CallContext,
  deps: ServerDeps,
) => Promise<ChangeResponse>;

function memberChange<M extends MethodName>(
  toOperation: (request: HandlerRequest<M>) => MemberOperation,
): MemberChange<M> {
  return (request, context, deps) => administer(toOperation(request), context, deps);
}

export const addMember: MemberChange<"AddMember"> = memberChange((request) => ({
  kind: "add",
  peerAddress: requireAddress(request.peer_address),
  suffrage: request.learner || request.spare ? "learner" : "voter",
  ...(request.spare && { spare: true }),
}));

export const promoteMember: MemberChange<"PromoteMember"> = memberChange((request) => ({
  kind: "promote",
  memberId: requireMember(request.member_id),
}));

export const removeMember: MemberChange<"RemoveMember"> = memberChange((request) => ({
  kind: "remove",
  memberId: requireMember(request.member_id),
}));

export const replaceMember: MemberChange<"ReplaceMember"> = memberChange((request) => ({
  kind: "replace",
  memberId: requireMember(request.member_id),
  peerAddress: requireAddress(request.peer_address),
}));

export const updateMember: MemberChange<"UpdateMember"> = memberChange((request) => ({
  kind: "update",
  memberId: requireMember(request.member_id),
  peerAddress: requireAddress(request.peer_address),
}));

export const transferLeadership: MemberChange<"TransferLeadership"> = memberChange((request) => ({
  kind: "transfer",
  memberId: requireCount(request.member_id, "member_id"),
}));

export async function listMembers(
  { local }: HandlerRequest<"ListMembers">,
  { deadlineMs, signal }: CallContext,
  deps: ServerDeps,
): Promise<HandlerResponse<"ListMembers">> {
  const admin = implemented(deps.memberAdmin, noMemberAdmin);
  const view = await withCertificateProblems(deps, () =>
    local ? localMembers(admin, deps) : admin.members({ deadlineMs, signal }),
  );
  const upgrade = deps.upgradeAdmin?.upgrade();
  const { movedTo } = deps.controlPlane.leader();
  return {
    members: toMembers(view, deps),
    ...reportAboutSelf(deps),
    ...(movedTo !== undefined && { moved: clusterMovedRejection(movedTo).message }),
    ...(upgrade && { upgrade: toUpgrade(upgrade) }),
  };
}

export async function listFindings(
  _request: HandlerRequest<"ListFindings">,
  { forwardedFor }: CallContext,
  deps: ServerDeps,
): Promise<HandlerResponse<"ListFindings">> {
  const report = implemented(deps.findings, "this program does not report findings");
  const {
    findings,
    pending,
    restorePoints = [],
    seenBy,
    nowMs,
  } = await report(forwardedFor !== undefined);
  const messages = findings.map(toTimedMessage);
  return {
    findings: messages,
    pending: [...pending],
    restore_points: [...restorePoints],
    seen_by: seenBy,
    now_ms: nowMs,
  };
}

export function listEvents(
  request: HandlerRequest<"ListEvents">,
  _context: CallContext,
  deps: ServerDeps,
): Promise<HandlerResponse<"ListEvents">> {
  const journal = implemented(deps.journal, "this program records no events");
  const known = { after: request.known_after_version, until: request.known_until_version };
  const { events, cursor, hasMore } = journal.after(request.cursor, known);
  return Promise.resolve({
    events: events.map(({ atMs, kind, subject, text }) => ({ at_ms: atMs, kind, subject, text })),
    cursor,
    has_more: hasMore,
    cluster_uuid: deps.memberAdmin?.known()?.clusterUuid ?? "",
  });
}

export async function rewriteLog(
  request: HandlerRequest<"RewriteLog">,
  context: CallContext,
  deps: ServerDeps,
): Promise<HandlerResponse<"RewriteLog">> {
  const { deadlineMs, signal, origin } = context;
  const options = { deadlineMs, signal, origin, acceptsDataLoss: request.accept_data_loss };
  const { position, version } = await implemented(deps.logAdmin, noLogAdmin).rewriteLog(options);
  if (context.changeFacts !== undefined) context.changeFacts.version = version;
  return { log_position: position, version };
}

export function getUpgrade(
  _request: HandlerRequest<"GetUpgrade">,
  _context: CallContext,
  deps: ServerDeps,
): HandlerResponse<"GetUpgrade"> {
  const view = implemented(deps.upgradeAdmin, noUpgradeAdmin).upgrade();
  if (view !== undefined) return { upgrade: toUpgrade(view) };
  throw new MasterError("no_leader", "this member is in no cluster yet");
}

export async function finishUpgrade(
  _request: HandlerRequest<"FinishUpgrade">,
  { deadlineMs, signal, origin }: CallContext,
  deps: ServerDeps,
): Promise<HandlerResponse<"FinishUpgrade">> {
  const admin = implemented(deps.upgradeAdmin, noUpgradeAdmin);
  const view = await admin.finishUpgrade({ deadlineMs, signal, origin });
  const { featureVersion } = view;
  deps.log.info({ event: "upgrade-finished", featureVersion, origin }, "finished an upgrade");
  return { upgrade: toUpgrade(view) };
}

/**
 * Calls `read`, and extends a `no_leader` error with the certificate problems between members,
 * which can be its cause.
 */
async function withCertificateProblems(
  { distrustedPeers }: Pick<ServerDeps, "distrustedPeers">,
  read: () => MembersView | Promise<MembersView>,
): Promise<MembersView> {
  try {
    return await read();
  } catch (thrown) {
    const reasons = distrustedPeers?.() ?? [];
    if (!hasErrorCode(thrown, "no_leader") || reasons.length === 0) {
      throw thrown;
    }
    const text = [thrown.message, ...reasons].join("; ");
    throw new MasterError("no_leader", text, thrown.details, thrown);
  }
}

function localMembers(admin: MemberAdmin, { memberStatus }: ServerDeps): MembersView {
  const view = admin.known();
  if (view !== undefined) return view;
  // The other masters recognize an empty disk by this prefix.
  const { waitsBecause = "" } = memberStatus();
  if (waitsBecause.startsWith(noClusterYetPrefix)) throw new MasterError("no_leader", waitsBecause);
  throw new MasterError(
    "no_leader",
    "this member is not in a cluster, or its data may be damaged or outdated",
  );
}

async function administer(
  operation: MemberOperation,
  { deadlineMs, signal, origin, requestId }: CallContext,
  deps: ServerDeps,
): Promise<ChangeResponse> {
  const logFields = { operation: operation.kind, ...operandsOf(operation), origin, requestId };
  const admin = implemented(deps.memberAdmin, noMemberAdmin);
  try {
    const { memberId, after } = await admin.administer(operation, { deadlineMs, signal, origin });
    deps.log.info(
      { event: "members-changed", ...logFields, outcomeId: memberId },
      "members changed",
    );
    return { member_id: memberId, members: toMembers(after, deps) };
  } catch (thrown) {
    const { code, message: reason } = MasterError.from(thrown);
    const fields = { event: "members-not-changed", ...logFields, code, reason };
    deps.log.info(fields, "the members were not changed, or the outcome is unknown");
    throw thrown;
  }
}

function operandsOf(operation: MemberOperation): Record<string, string | number> {
  switch (operation.kind) {
    case "add":
      return { peerAddress: operation.peerAddress, suffrage: operation.suffrage };
    case "replace":
    case "update":
      return { peerAddress: operation.peerAddress, memberId: operation.memberId };
    case "promote":
    case "remove":
    case "transfer":
      return { memberId: operation.memberId };
  }
}

/** Returns an optional part of the server. `text` is the error of a program that lacks it. */
function implemented<Part>(part: Part | undefined, text: string): Part {
  if (part === undefined) throw new MasterError("unimplemented", text);
  return part;
}

const noMemberAdmin = "this program does not manage the members of this cluster";
const noUpgradeAdmin = "this cluster has no feature version to raise";
const noLogAdmin =
  "this operation needs a cluster log in Kubernetes, but this cluster uses Raft; if most masters " +
  "lost their disks, use `quidditch-admin cluster revive`";

function requireMember(memberId: number): number {
  if (requireCount(memberId, "member_id") > 0) return memberId;
  throw invalidField("member_id", "member_id is required: ListMembers returns it");
}

/** Checks only the format: the leader checks whether a master responds at the address. */
function requireAddress(given: string): string {
  const field = "peer_address";
  const address = requireText(given, field);
  const match = /^(?:\[[0-9a-f:.]+\]|[^\s:[\]]+):(\d{1,5})$/i.exec(address);
  const port = Number(match?.[1] ?? 0);
  if (address.length <= peerAddressLengthMax && port >= 1 && port <= 65_535) return address;
  const shown = JSON.stringify(address.slice(0, peerAddressLengthMax));
  const text = `${field} is ${shown}; use host:port, such as master-4:9300`;
  throw invalidField(field, text);
}

function toMembers(view: MembersView, { controlPlane }: Pick<ServerDeps, "controlPlane">): Members {
  const { clusterUuid } = view;
  const publicUuid = publicUuidOf({ clusterUuid, adopted: controlPlane.local().state.adopted });
  return {
    cluster_uuid: publicUuid,
    ...(publicUuid !== clusterUuid && { log_cluster_uuid: clusterUuid }),
    epoch: view.epoch,
    members: view.members.map(toMember),
    is_joint: view.isJoint,
    removed: [...view.removed],
    seen_by: view.seenBy ?? "",
    automatic_changes: [...(view.automaticChanges ?? [])],
    control_plane:
      view.backend === "kubernetes" ? "CONTROL_PLANE_KUBERNETES" : "CONTROL_PLANE_RAFT",
  };
}

function toMember(member: MemberView): Member {
  const { lastContactMs } = member;
  return {
    member_id: member.memberId,
    node_id: member.nodeId,
    peer_address: member.peerAddress,
    grpc_address: member.grpcAddress,
    suffrage: member.suffrage === "voter" ? "SUFFRAGE_VOTER" : "SUFFRAGE_LEARNER",
    is_leader: member.isLeader,
    promotes: member.promotes,
    replaces: member.replaces,
    spare: member.spare === true,
    zone: member.zone ?? "",
    term: member.term,
    last_log_index: member.lastLogIndex,
    commit_log_index: member.commitLogIndex,
    applied_log_index: member.appliedLogIndex,
    lag_entries_count: member.lagEntriesCount,
    ...(lastContactMs === undefined ? {} : { last_contact_ms: Math.round(lastContactMs) }),
    ...(member.diskLow === undefined ? {} : { disk_low: member.diskLow }),
    ...(member.diskCritical === undefined ? {} : { disk_critical: member.diskCritical }),
  };
}

export function setLogLevel(
  { level: given, for_ms: forMs }: HandlerRequest<"SetLogLevel">,
  { origin, requestId }: CallContext,
  deps: ServerDeps,
): HandlerResponse<"SetLogLevel"> {
  const { log, clock, self } = deps;
  const logLevels = implemented(deps.logLevels, "this process cannot change its log level");
  const level = loggedLevels.find((one) => one === given);
  if (level === undefined) {
    const text = `level is ${JSON.stringify(given)}; use one of ${loggedLevels.join(", ")}`;
    throw invalidField("level", text);
  }
  if (forMs < 1 || forMs > logLevelMsMax) {
    const text = `for_ms is ${String(forMs)}; use 1 to ${String(logLevelMsMax)} (one day)`;
    throw invalidField("for_ms", text);
  }
  // Logged before the change, because the new level can suppress this line.
  const fields = { event: "log-level-set", logLevel: level, forMs, origin, requestId };
  log.info(fields, "changed the log level for a limited time");
  logLevels.setFor(level, forMs);
  return {
    node_id: self.nodeId,
    level,
    until_ms: Math.round(clock.wallMs() + forMs),
    configured_level: logLevels.configured,
  };
}

/**
 * Moves the storage of the cluster state between the Raft log and the Kubernetes API. Only the Raft
 * leader can do that, so other members respond with its address in the field `ask`.
 */
export async function moveCluster(
  request: HandlerRequest<"MoveCluster">,
  context: CallContext,
  deps: ServerDeps,
): Promise<HandlerResponse<"MoveCluster">> {
  try {
    const { backend, isDone, text, moveId } = await moveOrCancel(request, context, deps);
    return {
      home: backend,
      is_done: isDone,
      text,
      ...(moveId !== undefined && { move_id: moveId }),
    };
  } catch (thrown) {
    const ask = raftLeaderAddress(deps);
    if (!hasErrorCode(thrown, "not_leader") || ask === "") throw thrown;
    return { ask };
  }
}

async function moveOrCancel(
  request: HandlerRequest<"MoveCluster">,
  { deadlineMs, signal, origin }: CallContext,
  { moveAdmin, log }: ServerDeps,
): Promise<MoveView> {
  const admin = implemented(moveAdmin, "this cluster cannot be moved");
  const { to, cancel, move_id: moveId, accept_data_loss: acceptsDataLoss } = request;
  const waitsForMaster = request.wait_for_master === true;
  const options = { deadlineMs, signal, origin };
  if (cancel) {
    log.info({ event: "move-cancel-asked", origin }, "cancelling a move of the cluster");
    return admin.cancel({ ...options, acceptsDataLoss });
  }
  if (to === "raft" || to === "kubernetes") {
    return admin.move(to, { ...options, moveId, waitsForMaster });
  }
  const text = `to is ${JSON.stringify(to.slice(0, 40))}; use raft or kubernetes`;
  throw invalidField("to", text);
}

/**
 * Returns the gRPC address of the Raft leader, even after the cluster has moved to Kubernetes, or
 * "" if that leader is unknown.
 */
function raftLeaderAddress({ memberAdmin }: ServerDeps): string {
  const leader = memberAdmin?.known()?.members.find((one) => one.isLeader);
  return leader?.grpcAddress ?? "";
}

/** Records that the client has stored the backup of this version. */
export async function reportBackup(
  request: HandlerRequest<"ReportBackup">,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"ReportBackup">> {
  const command = {
    kind: "cluster.backedUp",
    version: requireCount(request.version, "version"),
  } as const;
  const { version } = await deps.writer.write(command, writeOptions(context));
  return { cluster_version: version };
}
