/**
 * Converts messages about members to and from protobuf: probes (with which masters find each other)
 * and the notices that they carry, state reports, and requests to list or change the members
 * ("administer") with their results ("administered"). If a check fails, the decoders throw a
 * MasterError `invalid_argument` with the name of the field.
 */
import type { MemberView } from "../../common/base/members.js";
import { wire as protocol } from "../../common/net/protocol/load.js";
import { administerBudgetMsMax, membersCountMax, removedCountMax } from "./limits.js";
import {
  decodeIncarnation,
  decodeIntroduction,
  decodeLineage,
  decodePosition,
  encodeIncarnation,
  encodeIntroduction,
  encodeLineage,
  encodePosition,
} from "./lineage-codec.js";
import { checkedTexts, malformed, memberId, memberIds, position, text } from "./message-codec.js";
import type { Received, Sent } from "./message-codec.js";
import type {
  AdministerCall,
  AdministerResult,
  BootstrapRecord,
  Introduction,
  MemberRequest,
  MembersDescription,
  PeerAddress,
  PeerProbeResponse,
  ProbeNotice,
  StateReport,
} from "./types.js";

export function encodeProbe(response: PeerProbeResponse): Sent<"ProbeResponse"> {
  return {
    nonce: response.nonce,
    member_id: response.memberId,
    node_id: response.nodeId,
    peers: [...response.peers],
    formation:
      response.bootstrapRecord === undefined
        ? null
        : encodeBootstrapRecord(response.bootstrapRecord),
    joining: response.joining,
    replaces: response.replaces?.memberId ?? 0,
    replaces_reason: response.replaces?.reason ?? "",
    members: response.members.map((member) => ({
      member: encodeAddress(member),
      learner: member.suffrage === "learner",
    })),
    removed: [...response.removed],
    leader_epoch: response.leaderEpoch,
    wanted_cluster_uuid: response.wantedClusterUuid ?? "",
    ...(response.featureVersion === undefined ? {} : { feature_version: response.featureVersion }),
    gives_way: response.leavesIfInvited,
    probed_by: response.probedBy ?? "",
    zone: response.zone ?? "",
    takes_empty_disks: response.takesEmptyDisks === true,
    lineage: encodeLineage(response.lineage),
  };
}

export function decodeProbe(wire: Received<"ProbeResponse">): PeerProbeResponse {
  if (wire.peers.length > membersCountMax) throw malformed("peers", wire.peers.length);
  if (wire.members.length > membersCountMax) throw malformed("members", wire.members.length);
  return {
    nonce: wire.nonce,
    memberId: memberId(wire.member_id, "member_id"),
    nodeId: text(wire.node_id, "node_id"),
    peers: [...wire.peers],
    bootstrapRecord: wire.formation === null ? undefined : decodeBootstrapRecord(wire.formation),
    joining: wire.joining,
    replaces:
      wire.replaces === 0
        ? undefined
        : {
            memberId: memberId(wire.replaces, "replaces"),
            reason: text(wire.replaces_reason, "replaces_reason"),
          },
    members: wire.members.map(({ member, learner }) => {
      if (member === null) throw malformed("members.member", "absent");
      return { ...decodeAddress(member), suffrage: learner ? "learner" : "voter" };
    }),
    removed: memberIds(wire.removed, "removed", removedCountMax),
    leaderEpoch: position(wire.leader_epoch, "leader_epoch"),
    wantedClusterUuid: text(wire.wanted_cluster_uuid, "wanted_cluster_uuid") || undefined,
    ...(wire.feature_version === undefined ? {} : { featureVersion: wire.feature_version }),
    leavesIfInvited: wire.gives_way,
    probedBy: text(wire.probed_by, "probed_by") || undefined,
    zone: text(wire.zone, "zone") || undefined,
    ...(wire.takes_empty_disks && { takesEmptyDisks: true }),
    ...(wire.lineage !== null && { lineage: decodeLineage(wire.lineage) }),
  };
}

export function encodeNotice({
  founders = [],
  cluster,
  sender,
  newer,
}: ProbeNotice): Sent<"ProbeRequest"> {
  return {
    founders: [...founders],
    cluster_uuid: cluster?.clusterUuid ?? "",
    members: [...(cluster?.addresses ?? [])],
    sender: encodeIntroduction(sender),
    newer: encodeIntroduction(newer),
  };
}

export function decodeNotice(wire: Received<"ProbeRequest">): ProbeNotice {
  const clusterUuid = text(wire.cluster_uuid, "cluster_uuid");
  const addresses = checkedTexts(wire.members, "members");
  return {
    founders: checkedTexts(wire.founders, "founders"),
    ...(clusterUuid === "" ? {} : { cluster: { clusterUuid, addresses } }),
    ...(wire.sender !== null && { sender: decodeIntroduction(wire.sender) }),
    ...(wire.newer !== null && { newer: decodeIntroduction(wire.newer) }),
  };
}

/** Encodes the master that a rejection names, for a trailer of gRPC. */
export function encodeNewerMaster(newer: Introduction): Buffer {
  return protocol.PeerService.service.Probe.requestSerialize(encodeNotice({ newer }));
}

/** Returns undefined for invalid bytes, because the rejection is valid without them. */
export function decodeNewerMaster(bytes: Buffer): Introduction | undefined {
  try {
    return decodeNotice(protocol.PeerService.service.Probe.requestDeserialize(bytes)).newer;
  } catch {
    return undefined;
  }
}

function encodeBootstrapRecord(bootstrapRecord: BootstrapRecord): Sent<"Formation"> {
  const { clusterUuid, members, featureVersion } = bootstrapRecord;
  return {
    cluster_uuid: clusterUuid,
    members: members.map(encodeAddress),
    incarnation: encodeIncarnation(bootstrapRecord.incarnation),
    ...(featureVersion === undefined ? {} : { feature_version: featureVersion }),
  };
}

function decodeBootstrapRecord(wire: Received<"Formation">): BootstrapRecord {
  if (wire.members.length > membersCountMax) {
    throw malformed("formation.members", wire.members.length);
  }
  return {
    clusterUuid: text(wire.cluster_uuid, "cluster_uuid"),
    members: wire.members.map(decodeAddress),
    ...(wire.incarnation !== null && { incarnation: decodeIncarnation(wire.incarnation) }),
    ...(wire.feature_version === undefined ? {} : { featureVersion: wire.feature_version }),
  };
}

function encodeAddress(member: PeerAddress): Sent<"MemberAddress"> {
  return { member_id: member.memberId, node_id: member.nodeId, address: member.address };
}

function decodeAddress(wire: Received<"MemberAddress">): PeerAddress {
  return {
    memberId: memberId(wire.member_id, "member_id"),
    nodeId: text(wire.node_id, "node_id"),
    address: text(wire.address, "address"),
  };
}

export function encodeReport(report: StateReport): Sent<"StateReport"> {
  return {
    term: report.term,
    last_log_index: report.lastLogIndex,
    commit_log_index: report.commitLogIndex,
    applied_log_index: report.appliedLogIndex,
    state_hash: report.stateHash,
    disk_low: report.diskLow,
    disk_critical: report.diskCritical,
    boot_count: report.bootCount,
    hash_log_index: report.hashLogIndex,
    durable: encodePosition(report.durable),
  };
}

export function decodeReport(wire: Received<"StateReport">): StateReport {
  return {
    term: position(wire.term, "report.term"),
    lastLogIndex: position(wire.last_log_index, "report.last_log_index"),
    commitLogIndex: position(wire.commit_log_index, "report.commit_log_index"),
    appliedLogIndex: position(wire.applied_log_index, "report.applied_log_index"),
    stateHash: text(wire.state_hash, "report.state_hash"),
    diskLow: wire.disk_low,
    diskCritical: wire.disk_critical,
    bootCount: position(wire.boot_count, "report.boot_count"),
    hashLogIndex: position(wire.hash_log_index, "report.hash_log_index"),
    ...(wire.durable !== null && { durable: decodePosition(wire.durable) }),
  };
}

export function encodeAdminister(call: AdministerCall): Sent<"AdministerRequest"> {
  const { request } = call;
  const base = {
    cluster_uuid: call.clusterUuid,
    budget_ms: Math.ceil(call.budgetMs),
    origin: request.kind === "list" ? "" : (request.origin ?? ""),
  };
  switch (request.kind) {
    case "list":
      return { ...base, kind: "KIND_LIST" };
    case "add": {
      const { peerAddress: peer_address, suffrage, spare = false } = request;
      return { ...base, kind: "KIND_ADD", peer_address, learner: suffrage === "learner", spare };
    }
    case "promote":
      return { ...base, kind: "KIND_PROMOTE", member_id: request.memberId };
    case "remove":
      return { ...base, kind: "KIND_REMOVE", member_id: request.memberId };
    case "transfer":
      return { ...base, kind: "KIND_TRANSFER", member_id: request.memberId };
    case "replace":
    case "update": {
      const { memberId: member_id, peerAddress: peer_address } = request;
      const kind = request.kind === "replace" ? "KIND_REPLACE" : "KIND_UPDATE";
      return { ...base, kind, member_id, peer_address };
    }
    case "rejoin":
      return {
        ...base,
        kind: "KIND_REJOIN",
        member_id: request.memberId,
        new_member_id: request.newMemberId,
        node_id: request.nodeId,
        peer_address: request.peerAddress,
        reason: request.reason,
      };
  }
}

export function decodeAdminister(wire: Received<"AdministerRequest">): AdministerCall {
  const clusterUuid = text(wire.cluster_uuid, "cluster_uuid");
  const origin = text(wire.origin, "origin");
  const request = decodeRequest(wire);
  return {
    clusterUuid,
    request: request.kind === "list" || origin === "" ? request : { ...request, origin },
    budgetMs: Math.min(position(wire.budget_ms, "budget_ms"), administerBudgetMsMax),
  };
}

function decodeRequest(wire: Received<"AdministerRequest">): MemberRequest {
  const peerAddress = text(wire.peer_address, "peer_address");
  switch (wire.kind) {
    case "KIND_LIST":
      return { kind: "list" };
    case "KIND_ADD": {
      const suffrage = wire.learner ? "learner" : "voter";
      return { kind: "add", peerAddress, suffrage, ...(wire.spare && { spare: true }) };
    }
    case "KIND_PROMOTE":
      return { kind: "promote", memberId: memberId(wire.member_id, "member_id") };
    case "KIND_REMOVE":
      return { kind: "remove", memberId: memberId(wire.member_id, "member_id") };
    case "KIND_TRANSFER":
      // Unlike `memberId`, `position` also accepts 0, which here means any voter.
      return { kind: "transfer", memberId: position(wire.member_id, "member_id") };
    case "KIND_REPLACE":
      return { kind: "replace", memberId: memberId(wire.member_id, "member_id"), peerAddress };
    case "KIND_UPDATE":
      return { kind: "update", memberId: memberId(wire.member_id, "member_id"), peerAddress };
    case "KIND_REJOIN":
      return {
        kind: "rejoin",
        memberId: memberId(wire.member_id, "member_id"),
        newMemberId: memberId(wire.new_member_id, "new_member_id"),
        nodeId: text(wire.node_id, "node_id"),
        peerAddress,
        reason: text(wire.reason, "reason"),
      };
    default:
      throw malformed("kind", wire.kind);
  }
}

export function encodeAdministered(result: AdministerResult): Sent<"AdministerResponse"> {
  if (!result.accepted) return { accepted: false, code: result.code, message: result.message };
  const { after } = result;
  return {
    accepted: true,
    member_id: result.memberId,
    members: {
      cluster_uuid: after.clusterUuid,
      epoch: after.epoch,
      members: after.members.map(encodeMember),
      joint: after.isJoint,
      removed: [...after.removed],
      automatic_changes: [...(after.automaticChanges ?? [])],
    },
  };
}

export function decodeAdministered(wire: Received<"AdministerResponse">): AdministerResult {
  if (!wire.accepted) return { accepted: false, code: wire.code, message: wire.message };
  if (wire.members === null) throw malformed("members", "absent");
  const member = position(wire.member_id, "member_id");
  return { accepted: true, memberId: member, after: decodeMembers(wire.members) };
}

function decodeMembers(wire: Received<"MembersDescription">): MembersDescription {
  if (wire.members.length > membersCountMax) throw malformed("members", wire.members.length);
  return {
    clusterUuid: text(wire.cluster_uuid, "cluster_uuid"),
    epoch: position(wire.epoch, "epoch"),
    members: wire.members.map(decodeMember),
    isJoint: wire.joint,
    removed: memberIds(wire.removed, "removed", removedCountMax),
    ...(wire.automatic_changes.length > 0 && {
      automaticChanges: checkedTexts(wire.automatic_changes, "automatic_changes"),
    }),
  };
}

function encodeMember(member: MemberView): Sent<"MemberDescription"> {
  const { lastContactMs, diskLow, diskCritical } = member;
  return {
    member_id: member.memberId,
    node_id: member.nodeId,
    peer_address: member.peerAddress,
    grpc_address: member.grpcAddress,
    learner: member.suffrage === "learner",
    leader: member.isLeader,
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
    ...(diskLow === undefined ? {} : { disk_low: diskLow }),
    ...(diskCritical === undefined ? {} : { disk_critical: diskCritical }),
  };
}

function decodeMember(wire: Received<"MemberDescription">): MemberView {
  const contact = wire.last_contact_ms;
  return {
    memberId: memberId(wire.member_id, "member_id"),
    nodeId: text(wire.node_id, "node_id"),
    peerAddress: text(wire.peer_address, "peer_address"),
    grpcAddress: text(wire.grpc_address, "grpc_address"),
    suffrage: wire.learner ? "learner" : "voter",
    isLeader: wire.leader,
    promotes: wire.promotes,
    replaces: position(wire.replaces, "replaces"),
    ...(wire.spare && { spare: true }),
    ...(wire.zone !== "" && { zone: text(wire.zone, "zone") }),
    term: position(wire.term, "term"),
    lastLogIndex: position(wire.last_log_index, "last_log_index"),
    commitLogIndex: position(wire.commit_log_index, "commit_log_index"),
    appliedLogIndex: position(wire.applied_log_index, "applied_log_index"),
    lagEntriesCount: position(wire.lag_entries_count, "lag_entries_count"),
    lastContactMs: contact === undefined ? undefined : position(contact, "last_contact_ms"),
    diskLow: wire.disk_low,
    diskCritical: wire.disk_critical,
  };
}
