/** Changes of the state when a data node is lost, stops, returns or is removed. */
import { assert } from "../../../common/base/assert.js";
import { isRemoved } from "../nodes/absence.js";
import type { Draft } from "../draft.js";
import { engineKindField, engineText } from "../nodes/engine-kind.js";
import { isFailedByPrimary } from "../nodes/shards-by-node.js";
import {
  isActive,
  type NodeRecord,
  type ShardRecord,
  hasCapability,
  type ShardCopy,
} from "../../../common/model/model.js";
import type { Absence, NodeAttributes } from "../../../common/model/node-facts.js";
import { type Cause, loseCopy, lossSteps, withCopy } from "../indices/shard-copies.js";
import { isEnabled } from "../versions.js";
import { hasFormat2, lacksFormatOf, olderFormatText } from "../nodes/disk-formats.js";
import { withOutdated } from "../indices/lost-replicas.js";

const noAttributes: NodeAttributes = {
  storageTier: "",
  maxShards: 0,
  simdEnabled: false,
  version: "",
  labels: {},
};

interface Departure {
  readonly cause: Absence["cause"];
  /** Failure text of the copies that become unassigned. */
  readonly detail: string;
  readonly history: Cause;
}

/** Unassigns the copies of the node, and records its absence. */
export function leave(draft: Draft, node: NodeRecord, departure: Departure): void {
  const { nodeId, nodeType, bindAddr, grpcPort, attributes, status } = node;
  const isRecorded = isEnabled(draft.before, "absences");
  const held = draft.heldBy(nodeId);
  if (isRecorded && nodeType === "data") {
    const first = status === "offline" ? draft.before.absences.get(nodeId) : undefined;
    const { sinceMs = draft.context.nowMs, hadCopies = held.length > 0 } = first ?? {};
    const { cause } = departure;
    const absence = { nodeId, cause, sinceMs, hadCopies, bindAddr, grpcPort, attributes };
    draft.setAbsence(nodeId, {
      ...absence,
      ...keptDangling(draft, node, cause),
      ...engineKindField(node),
      ...(hasFormat2(node) && { hadFormat2: true }),
      ...(node.addressChange && { addressChange: node.addressChange }),
    });
  }
  const loss = {
    reason: "node_left",
    nowMs: draft.context.nowMs,
    detail: departure.detail,
  } as const;
  for (const { indexName, shard: number } of held) {
    const before = draft.before.indices.get(indexName)?.shards[number];
    assert(before !== undefined, "heldBy lists only existing shards");
    const shard = isRecorded ? withFailuresAsLosses(before, nodeId, loss.nowMs) : before;
    const copy = shard.copies.find((one) => one.state !== "UNASSIGNED" && one.nodeId === nodeId);
    if (copy !== undefined) {
      const lost = loseCopy(shard, copy, loss);
      const after = staysInSync(draft, shard, copy) ? { ...lost, inSync: shard.inSync } : lost;
      const steps = lossSteps("lost", copy, shard, after);
      draft.setShard(indexName, after, { steps, cause: departure.history });
    } else if (shard !== before) draft.setShard(indexName, shard);
  }
}

/** See indices/lost-replicas.ts. */
function staysInSync({ before }: Draft, shard: ShardRecord, copy: ShardCopy): boolean {
  if (copy.state !== "STARTED" || !isEnabled(before, "lostReplicas")) return false;
  return shard.copies.filter(isActive).every(({ nodeId }) => {
    const node = before.nodes.get(nodeId);
    return node !== undefined && hasCapability(node, "peer_recovery");
  });
}

/** For a node that has registered without `peer_recovery`, and so waits for no UpdateShard. */
export function outdateLostPeers(draft: Draft, former: NodeRecord): void {
  if (!hasCapability(former, "peer_recovery")) return;
  const { nodeId } = former;
  for (const { indexName, shard: number } of draft.heldBy(nodeId)) {
    const shard = draft.index(indexName)?.shards[number];
    assert(shard !== undefined, "heldBy lists only existing shards");
    const isServed = shard.copies.some((copy) => copy.nodeId === nodeId && isActive(copy));
    const after = isServed ? withOutdated(shard) : shard;
    if (after !== shard) draft.setShard(indexName, after);
  }
}

/** Unassigns the copies of a node that has registered with an engine that cannot read them. */
export function loseCopiesOfOtherKinds(
  draft: Draft,
  node: Pick<NodeRecord, "nodeId" | "engineKind" | "capabilities">,
): void {
  const { nodeId } = node;
  const { nowMs } = draft.context;
  for (const { indexName, shard: number } of draft.heldBy(nodeId)) {
    const index = draft.before.indices.get(indexName);
    const shard = index?.shards[number];
    assert(index !== undefined && shard !== undefined, "heldBy lists only existing shards");
    const copy = shard.copies.find((one) => one.state !== "UNASSIGNED" && one.nodeId === nodeId);
    const isOlder = lacksFormatOf(node, index);
    if (copy === undefined || (index.engineKind === node.engineKind && !isOlder)) continue;
    const detail = isOlder ? olderFormatText(nodeId) : `node ${nodeId} has ${engineText(node)} now`;
    const cause = { reason: detail, plan: "", origin: `node ${nodeId}` };
    const reason = isActive(copy) ? "copy_missing" : "node_left";
    const after = loseCopy(shard, copy, { reason, nowMs, detail });
    draft.setShard(indexName, after, { steps: lossSteps("lost", copy, shard, after), cause });
  }
}

/** A lost node keeps its own record, and a removed node is not expected back. */
function keptDangling(
  { before }: Draft,
  { dangling }: NodeRecord,
  cause: Absence["cause"],
): Pick<Absence, "dangling"> {
  const isKept = cause === "stopped" && dangling.length > 0 && isEnabled(before, "absentDangling");
  return isKept ? { dangling } : {};
}

/** A primary gives up on a replica before the leader gives up on the node of that replica. */
function withFailuresAsLosses(before: ShardRecord, nodeId: string, nowMs: number): ShardRecord {
  return before.copies
    .filter(isFailedByPrimary)
    .filter((copy) => copy.nodeId === nodeId)
    .reduce((shard, copy) => {
      const sinceMs = Math.max(copy.sinceMs, nowMs);
      return withCopy(shard, { ...copy, reason: "node_left", sinceMs });
    }, before);
}

export function endAbsence(draft: Draft, nodeId: string): void {
  if (draft.before.absences.has(nodeId)) draft.setAbsence(nodeId, undefined);
}

/** Ends everything that waits for a removed node: its intents, and deletions of its files. */
export function forgetNode(draft: Draft, nodeId: string): void {
  const { intents, indices, tombstones } = draft.before;
  for (const [key, intent] of [...intents.entries()].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (intent.nodeId === nodeId) draft.setIntent(key, undefined);
  }
  for (const index of indices.sortedValues()) {
    for (const shard of draft.index(index.name)?.shards ?? []) {
      if (!shard.superseded.some((old) => old.nodeId === nodeId)) continue;
      const superseded = shard.superseded.filter((old) => old.nodeId !== nodeId);
      draft.setShard(index.name, { ...shard, superseded });
    }
  }
  // A restorable index stays listed, as incomplete. Its purge drops the node.
  for (const { indexUuid, kept } of tombstones.sortedValues()) {
    if (kept === undefined) draft.dropHolder(indexUuid, nodeId);
  }
}

/** A node that stopped before absences were recorded has no record yet. */
export function markRemoved(draft: Draft, nodeId: string): void {
  if (isRemoved(draft.before, nodeId)) return;
  const {
    sinceMs = draft.context.nowMs,
    hadCopies = false,
    bindAddr = "",
    grpcPort = 0,
    attributes = noAttributes,
  } = draft.before.absences.get(nodeId) ?? {};
  const cause = "removed";
  draft.setAbsence(nodeId, { nodeId, cause, sinceMs, hadCopies, bindAddr, grpcPort, attributes });
}
