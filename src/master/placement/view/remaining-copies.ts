/** Finds the copies from which an operator can force the lost primary of a shard. */
import { shardRefOf } from "../../state/indices/shard-copies.js";
import { hasCapability, type IndexRecord, type ShardRecord } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import type { ClusterView } from "./cluster-view.js";
import { rankForForcing } from "./copy-choice.js";
import type { LeaderStats } from "./leader-stats.js";

interface Question {
  readonly view: ClusterView;
  readonly leaderStats: LeaderStats;
  readonly index: IndexRecord;
  readonly shard: ShardRecord;
}

/**
 * Returns the healthy nodes that have a usable copy, the best first. They are followed by the nodes
 * that had a copy, and have not reported yet.
 */
export function nodesWithRemainingCopy({ view, leaderStats, index, shard }: Question): string[] {
  const ref = shardRefOf(index, shard);
  const reports = new Map(
    view.dataNodes
      .filter((node) => node.status === "healthy" && hasCapability(node, "peer_recovery"))
      .filter(({ engineKind }) => engineKind === index.engineKind)
      .map(({ nodeId }) => [nodeId, leaderStats.copiesOn?.(nodeId, ref)] as const),
  );
  const copies = [...reports].flatMap(([nodeId, reported = []]) =>
    reported.map((copy) => ({ ...copy, nodeId })),
  );
  const unreported = [
    ...shard.copies.filter(({ role, state }) => role === "replica" && state === "UNASSIGNED"),
    ...shard.superseded.toReversed(),
  ].filter(({ nodeId }) => reports.has(nodeId) && reports.get(nodeId) === undefined);
  return [...new Set([...rankForForcing(copies), ...unreported].map(({ nodeId }) => nodeId))];
}

/** Returns the field for a forced primary, which must outrank each copy that a node reports. */
export function knownTermField({ view, leaderStats, index, shard }: Question): {
  readonly knownTerm?: number;
} {
  const ref = shardRefOf(index, shard);
  const copies = view.dataNodes.flatMap(({ nodeId }) => leaderStats.copiesOn?.(nodeId, ref) ?? []);
  const knownTerm = Math.max(0, ...copies.map(({ primaryTerm }) => primaryTerm));
  return knownTerm > shard.primaryTerm && isEnabled(view.state, "forcedTerms") ? { knownTerm } : {};
}
