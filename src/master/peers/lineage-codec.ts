/**
 * Converts the fields that identify an incarnation or a position on disk to and from protobuf. The
 * encoders return null for an absent value.
 */
import { checkedTexts, malformed, memberId, position, text } from "./message-codec.js";
import type { Received, Sent } from "./message-codec.js";
import type { DurablePosition, Incarnation, Introduction, Lineage } from "./types.js";

export function encodeIncarnation(
  incarnation: Incarnation | undefined,
): Sent<"Incarnation"> | null {
  if (incarnation === undefined) return null;
  const { id, firstTerm, formerAddresses } = incarnation;
  return { id, first_term: firstTerm, former_addresses: [...formerAddresses] };
}

export function decodeIncarnation(wire: Received<"Incarnation">): Incarnation {
  return {
    id: memberId(wire.id, "incarnation.id"),
    firstTerm: position(wire.first_term, "incarnation.first_term"),
    formerAddresses: checkedTexts(wire.former_addresses, "incarnation.former_addresses"),
  };
}

export function encodeLineage(lineage: Lineage | undefined): Sent<"Lineage"> | null {
  if (lineage === undefined) return null;
  const { incarnationId, firstTerm, logTerm } = lineage;
  return { incarnation_id: incarnationId, first_term: firstTerm, log_term: logTerm };
}

export function decodeLineage(wire: Received<"Lineage">): Lineage {
  return {
    incarnationId: position(wire.incarnation_id, "lineage.incarnation_id"),
    firstTerm: position(wire.first_term, "lineage.first_term"),
    logTerm: position(wire.log_term, "lineage.log_term"),
  };
}

export function encodeIntroduction(master: Introduction | undefined): Sent<"Introduction"> | null {
  if (master === undefined) return null;
  return {
    cluster_uuid: master.clusterUuid,
    member_id: master.memberId,
    node_id: master.nodeId,
    address: master.address,
    lineage: encodeLineage(master),
  };
}

export function decodeIntroduction(wire: Received<"Introduction">): Introduction {
  if (wire.lineage === null) throw malformed("introduction.lineage", "absent");
  return {
    ...decodeLineage(wire.lineage),
    clusterUuid: text(wire.cluster_uuid, "introduction.cluster_uuid"),
    memberId: memberId(wire.member_id, "introduction.member_id"),
    nodeId: text(wire.node_id, "introduction.node_id"),
    address: text(wire.address, "introduction.address"),
  };
}

export function encodePosition(
  durable: DurablePosition | undefined,
): Sent<"DurablePosition"> | null {
  if (durable === undefined) return null;
  const { term, vote, logIndex, logTerm, commitLogIndex } = durable;
  return { term, vote, log_index: logIndex, log_term: logTerm, commit_log_index: commitLogIndex };
}

export function decodePosition(wire: Received<"DurablePosition">): DurablePosition {
  return {
    term: position(wire.term, "position.term"),
    vote: position(wire.vote, "position.vote"),
    logIndex: position(wire.log_index, "position.log_index"),
    logTerm: position(wire.log_term, "position.log_term"),
    commitLogIndex: position(wire.commit_log_index, "position.commit_log_index"),
  };
}
