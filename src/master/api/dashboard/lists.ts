/**
 * Lists for the dashboard: indices, the shards of an index with their copies,
 * recoveries, the history of copies, and reasons for unassigned copies.
 */
import { compareStrings } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import { clusterHealth, indexHealth, shardHealth, whyUnassigned } from "../../state/health.js";
import {
  type ClusterState,
  type IndexRecord,
  isRelocationTarget,
  moveKey,
  type MoveRecord,
  type ShardCopy,
  type ShardRecord,
  type UnassignedCopy,
} from "../../../common/model/model.js";
import type {
  CopyCell,
  HistoryRow,
  IndexRow,
  MoveRow,
  ShardColumn,
  ShardGrid,
  UnassignedGroup,
} from "./responses.js";
import {
  exampleShardsMax,
  gridShardsCount,
  listedShardsMax,
  movesListedMax,
  rowsPerPageCount,
} from "./limits.js";
import { type ListSelection, type Rows, SortedPage } from "./paging.js";
import { type KnownStats, shownStats, shownTotals } from "../rest/stats.js";
import type { ListRecoveriesResponse__Output } from "../../../common/generated/quidditch/master/ListRecoveriesResponse.js";
import { oldestSeqOf } from "./copy-events.js";

export const healthWords = { GREEN: "green", YELLOW: "yellow", RED: "red" } as const;
const healthRanks = { RED: 0, YELLOW: 1, GREEN: 2 } as const;

export function* indexPage(
  state: ClusterState,
  { from, find }: ListSelection,
  known: KnownStats,
): Steps<Rows<IndexRow>> {
  const page = new SortedPage<IndexRecord>(from, (a, b) => {
    const rank = healthRanks[indexHealth(a).status] - healthRanks[indexHealth(b).status];
    return rank === 0 ? compareStrings(a.name, b.name) : rank;
  });
  for (const index of state.indices.values()) {
    if (index.name.includes(find)) page.add(index);
    yield;
  }
  return page.rows((index) => toIndexRow(index, known));
}

export function toIndexRow(index: IndexRecord, known: KnownStats): IndexRow {
  const totals = shownTotals(index, known);
  const { status, activeShards } = indexHealth(index);
  const { numberOfShards, numberOfReplicas } = index.settings;
  return {
    name: index.name,
    health: healthWords[status],
    isOpen: index.state === "open",
    shardsCount: numberOfShards,
    activeCount: activeShards,
    wantedCount: numberOfShards * (numberOfReplicas + 1),
    docsCount: totals?.primaries.docsCount ?? null,
    primaryBytes: totals?.primaries.bytes ?? null,
    totalBytes: totals?.total.bytes ?? null,
    shards: index.shards
      .slice(0, listedShardsMax)
      .map((shard) => shardHealth(shard).charAt(0).toLowerCase())
      .join(""),
  };
}

/** Lists the shards by number or, with `isWorstFirst`, by health. */
export function shardGrid(
  index: IndexRecord,
  { from, isWorstFirst }: { readonly from: number; readonly isWorstFirst: boolean },
  known: KnownStats,
): Omit<ShardGrid, "nowMs"> {
  const rankOf = (shard: ShardRecord): number => healthRanks[shardHealth(shard)];
  const shards = isWorstFirst
    ? index.shards.toSorted((a, b) => rankOf(a) - rankOf(b))
    : index.shards;
  const statsOf = shownStats(index, known);
  const rows = shards.slice(from, from + gridShardsCount).map((shard): ShardColumn => ({
    number: shard.number,
    health: healthWords[shardHealth(shard)],
    docsCount: statsOf(shard.number)?.docsCount ?? null,
    bytes: statsOf(shard.number)?.bytes ?? null,
    copies: shard.copies.map((copy) => toCell(copy, shard)),
  }));
  return { indexName: index.name, from, size: gridShardsCount, count: shards.length, rows };
}

export function toCell(copy: ShardCopy, { copies }: ShardRecord): CopyCell {
  const { role, nodeId } = copy;
  const nodeOf = (slot: number): string => copies.find((one) => one.slot === slot)?.nodeId ?? "";
  switch (copy.state) {
    case "STARTED":
      return { role, state: "started", nodeId, otherNodeId: "" };
    case "RELOCATING":
      return { role, state: "moving", nodeId, otherNodeId: nodeOf(copy.targetSlot) };
    case "INITIALIZING": {
      const otherNodeId = isRelocationTarget(copy) ? nodeOf(copy.relocatesSlot) : "";
      return { role, state: "recovering", nodeId, otherNodeId };
    }
    case "UNASSIGNED":
      return { role, state: "unassigned", nodeId, otherNodeId: "" };
  }
}

/**
 * Lists running recoveries, including those that are not moves. Without a report from the leader,
 * the page has no rows, only their number.
 */
export function movePage(
  report: ListRecoveriesResponse__Output | undefined,
  state: ClusterState,
): Rows<MoveRow> {
  const rows = (report?.recoveries ?? []).map((one): MoveRow => ({
    indexName: one.index_name,
    shard: one.shard_id,
    role: one.is_primary ? "primary" : "replica",
    fromNode: one.moves_from,
    toNode: one.target_node,
    sourceNode: one.source_node,
    ...(one.snapshot !== undefined && { snapshot: one.snapshot }),
    sinceMs: one.since_ms,
    doneBytes: one.bytes_done ?? null,
    totalBytes: one.bytes_total ?? null,
  }));
  return {
    from: 0,
    size: movesListedMax,
    count: report?.recoveries_count ?? clusterHealth(state).initializingShards,
    rows,
  };
}

/**
 * Returns a page of the history of copies, newest event first, limited to events whose index name
 * or node IDs contain `find`.
 */
export function* historyPage(
  state: ClusterState,
  { from, find }: ListSelection,
): Generator<undefined, Rows<HistoryRow>> {
  const rows: HistoryRow[] = [];
  const oldest = oldestSeqOf(state);
  let count = 0;
  for (let seq = state.lastMoveSeq; seq >= oldest; seq -= 1) {
    const move = state.moves.get(moveKey(seq));
    if (move?.seq === seq && isAbout(move, find)) {
      if (count >= from && rows.length < rowsPerPageCount) rows.push(toHistoryRow(move));
      count += 1;
    }
    if (seq % 64 === 0) yield;
  }
  return { from, size: rowsPerPageCount, count, rows };
}

function isAbout({ indexName, fromNode, toNode }: MoveRecord, find: string): boolean {
  return find === "" || [indexName, fromNode, toNode].some((name) => name.includes(find));
}

function toHistoryRow(move: MoveRecord): HistoryRow {
  const { seq, atMs, indexName, shard, event, fromNode, toNode, reason, origin } = move;
  return { seq, atMs, indexName, shard, event, fromNode, toNode, reason, origin };
}

type GroupWithoutAdvice = Omit<UnassignedGroup, "advice">;

type Mutable<T> = { -readonly [K in keyof T]: T[K] };
interface MutableGroup extends Mutable<Omit<GroupWithoutAdvice, "examples">> {
  readonly examples: { indexName: string; shard: number }[];
}

const reasons = {
  index_created: "the index is new",
  index_restored: "the index is being restored from a snapshot",
  index_adopted: "its index was adopted, and its node has not reported it yet",
  replica_added: "the replica is new",
  node_left: "its node left",
  copy_missing: "its node lost the files",
  allocation_failed: "it failed on its node",
  primary_failed: "the primary that it copied from failed",
  relocation_cancelled: "its move was cancelled",
  allocation_cancelled: "its recovery was cancelled",
} as const satisfies Readonly<Record<UnassignedCopy["reason"], string>>;

export function reasonText({ reason, nodeId }: UnassignedCopy): string {
  return reason === "node_left" && nodeId !== ""
    ? `${reasons[reason]} (${nodeId})`
    : reasons[reason];
}

/**
 * Groups unassigned copies by reason, primaries first. If a lost node had 30,000 copies, the
 * operator sees one group that names the node.
 */
export function* unassignedGroups(state: ClusterState): Generator<undefined, GroupWithoutAdvice[]> {
  const groups = new Map<string, MutableGroup>();
  for (const index of state.indices.values()) {
    yield;
    if (indexHealth(index).unassignedShards === 0) continue;
    for (const { number, copies } of index.shards) {
      for (const copy of copies) {
        if (copy.state === "UNASSIGNED")
          addCopy(groups, copy, { indexName: index.name, shard: number });
      }
    }
  }
  const rankOf = ({ role }: GroupWithoutAdvice): number => (role === "primary" ? 0 : 1);
  return [...groups.values()].sort(
    (a, b) => rankOf(a) - rankOf(b) || b.copiesCount - a.copiesCount,
  );
}

function addCopy(
  groups: Map<string, MutableGroup>,
  copy: UnassignedCopy,
  shard: { readonly indexName: string; readonly shard: number },
): void {
  const reason = reasonText(copy);
  const key = `${copy.role} ${reason}`;
  const group = groups.get(key);
  if (group === undefined) {
    const { role, sinceMs } = copy;
    const detail = whyUnassigned(copy);
    groups.set(key, { role, reason, detail, copiesCount: 1, sinceMs, examples: [shard] });
    return;
  }
  group.copiesCount += 1;
  group.sinceMs = Math.min(group.sinceMs, copy.sinceMs);
  if (group.examples.length < exampleShardsMax) group.examples.push(shard);
}
