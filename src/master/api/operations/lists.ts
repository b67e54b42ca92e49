/**
 * Handlers of the gRPC methods that return paged lists: ListDataNodes, ListShardFigures,
 * ListRecoveries, ListIndices and ListMoves. The first three run on the leader, and use its `view`
 * (lookup tables over the cluster state) and the statistics that data nodes report to it.
 */
import { type ClusterView, shardKey } from "../../placement/view/cluster-view.js";
import type { ReportedNodeStats, ReportedShardStats } from "../../placement/view/leader-stats.js";
import { causesOfHighWorkload } from "../../placement/rules/workload.js";
import { MasterError } from "../../../common/base/errors.js";
import { sortedBy, sortedStrings } from "../../../common/base/sorted.js";
import { allExpectedBack, asNodeRecord } from "../../state/nodes/absence.js";
import { limits as stateLimits } from "../../../common/model/limits.js";
import {
  type IndexRecord,
  type InitializingCopy,
  type MoveRecord,
  type NodeRecord,
  primaryOf,
  type ShardRecord,
} from "../../../common/model/model.js";
import { addressOf } from "../../state/nodes/node-attributes.js";
import type { DataNode } from "../../../common/generated/quidditch/master/DataNode.js";
import { wire } from "../../../common/net/protocol/load.js";
import type {
  HandlerRequest,
  HandlerResponse,
  ResponseOf,
} from "../../../common/net/protocol/methods.js";
import {
  dataNodesPerPageCount,
  indexNamesPerRequestMax,
  indicesPerPageCount,
  movesPerPageCount,
  recoveriesListedCount,
  shardStatsPerPageCount,
} from "../limits.js";
import { requireShard, toIntent, toLoad } from "./allocation-convert.js";
import type { AllocationDeps } from "./allocation-deps.js";
import {
  indexNotFound,
  invalidPageToken,
  pageSizeOf,
  requireCount,
  toClusterStatus,
  toNodeStatus,
} from "./convert.js";
import { encodedParts } from "./encoded-records.js";
import type { AtLeader } from "./leader-calls.js";
import type { IndexFigures__Output as IndexFigures } from "../../../common/generated/quidditch/master/IndexFigures.js";
import type { Recovery__Output as Recovery } from "../../../common/generated/quidditch/master/Recovery.js";
import { indexHealth } from "../../state/health.js";
import type { IndexSummary } from "../../../common/generated/quidditch/master/IndexSummary.js";
import { notLeaderError } from "../call-errors.js";
import type { CallContext } from "../call-context.js";
import { clusterSettingsAgainst, isEmptying } from "../../placement/rules/node-selection.js";
import { movesOfShard, movesSince } from "../../placement/explain/history.js";
import type { MoveEntry } from "../../../common/generated/quidditch/master/MoveEntry.js";
import { listConversions } from "./conversions.js";

export function listDataNodes(
  request: HandlerRequest<"ListDataNodes">,
  { leader: { view } }: AtLeader,
  { leaderQueries, clock }: Pick<AllocationDeps, "leaderQueries" | "clock">,
): Promise<Buffer> {
  const pageSize = pageSizeOf(request.page_size, dataNodesPerPageCount);
  const after = request.page_token;
  if (after.length > stateLimits.nodeIdLengthMax) throw invalidPageToken();
  const rest = sortedBy(view.dataNodes, (node) => node.nodeId).filter((one) => one.nodeId > after);
  const page = rest.slice(0, pageSize);
  const last = page.at(-1);
  const summary: HandlerResponse<"ListDataNodes"> = {
    next_page_token: rest.length > page.length && last !== undefined ? last.nodeId : "",
    cluster_version: view.state.version,
    versions: Object.fromEntries(leaderQueries.versionCounts()),
    stopped_nodes: rest.length > page.length ? [] : stoppedNodes(view),
    removed_node_ids: rest.length > page.length ? [] : removedNodeIds(view),
  };
  function* parts(): Generator<HandlerResponse<"ListDataNodes">, undefined> {
    const means = meanWorkloads(
      view.dataNodes.filter((node) => !mustBeEmpty(node, view)),
      leaderQueries,
    );
    for (const node of page) {
      const stats = leaderQueries.nodeStats(node.nodeId);
      const workload = workloadOf(stats, means.get(node.attributes.storageTier));
      yield { nodes: [{ ...toDataNode(node, view, stats), ...workload }] };
    }
    yield summary;
  }
  const { responseSerialize } = wire.AllocationAdmin.service.ListDataNodes;
  return encodedParts(parts(), responseSerialize, clock);
}

function mustBeEmpty(node: NodeRecord, view: ClusterView): boolean {
  const isExcluded = clusterSettingsAgainst(view.state.settings, node) !== undefined;
  return isExcluded || view.intentsOf(node.nodeId).some(isEmptying);
}

function removedNodeIds({ state }: ClusterView): string[] {
  return state.absences
    .sortedValues()
    .flatMap(({ nodeId, cause }) => (cause === "removed" ? [nodeId] : []));
}

function stoppedNodes(view: ClusterView): DataNode[] {
  return allExpectedBack(view.state, (nodeId) => view.load(nodeId).awaited > 0).map((absence) => ({
    ...toDataNode(asNodeRecord(absence), view, undefined),
    process_id: "",
    last_seen_ms: absence.sinceMs,
  }));
}

/**
 * Returns the mean workload of each storage tier, in milliseconds of work per second, over the
 * healthy nodes that report one.
 */
function meanWorkloads(
  nodes: readonly NodeRecord[],
  queries: AllocationDeps["leaderQueries"],
): ReadonlyMap<string, number> {
  const tiers = new Map<string, { sum: number; count: number }>();
  for (const { nodeId, status, attributes } of nodes) {
    const workload = queries.nodeStats(nodeId)?.workload;
    if (workload === undefined || status !== "healthy") continue;
    const { sum, count } = tiers.get(attributes.storageTier) ?? { sum: 0, count: 0 };
    tiers.set(attributes.storageTier, { sum: sum + workload.msPerSec, count: count + 1 });
  }
  return new Map([...tiers].map(([tier, { sum, count }]) => [tier, sum / count]));
}

function workloadOf(
  stats: ReportedNodeStats | undefined,
  mean: number | undefined,
): Partial<DataNode> {
  const workload = stats?.workload;
  if (workload === undefined || mean === undefined) return {};
  return {
    load_ms_per_sec: workload.msPerSec,
    mean_load_ms_per_sec: mean,
    busy_shards: causesOfHighWorkload(workload, mean).map((copy) => ({
      index_name: copy.indexName,
      shard_id: copy.shard,
      search_ms_per_sec: copy.searchMsPerSec,
      write_ms_per_sec: copy.writeMsPerSec,
    })),
  };
}

function toDataNode(
  node: NodeRecord,
  view: ClusterView,
  stats: ReportedNodeStats | undefined,
): DataNode {
  const { incoming, outgoing, copies, primaries } = view.load(node.nodeId);
  const { disk, cpuLoad } = stats ?? {};
  return {
    node_id: node.nodeId,
    address: addressOf(node),
    status: toNodeStatus(node.status),
    status_reason: node.statusReason,
    joined_at_ms: node.joinedAtMs,
    // Nodes that send no process UUID register once per process, so the registration identifies the
    // process.
    process_id: node.processUuid || `${String(node.joinedAtMs)}-${String(node.incarnation)}`,
    version: node.attributes.version,
    tier: node.attributes.storageTier,
    labels: node.attributes.labels,
    capabilities: [...node.capabilities],
    ...(node.engineKind === undefined ? {} : { engine_kind: node.engineKind }),
    incoming_count: incoming.size,
    outgoing_count: outgoing,
    intents: view.intentsOf(node.nodeId).map(toIntent),
    ...livenessOf(stats),
    primaries_count: primaries,
    replicas_count: copies - primaries,
    ...(disk && { disk_total_bytes: disk.totalBytes, disk_used_bytes: disk.usedBytes }),
    ...(cpuLoad && toLoad(cpuLoad)),
  };
}

function livenessOf(stats: ReportedNodeStats | undefined): Partial<DataNode> {
  if (stats === undefined) return { is_reachable: false, is_ready: false };
  const { lastSeenMs } = stats;
  return {
    is_reachable: stats.isReachable,
    is_ready: stats.isReady,
    silent_ms: wholeMs(stats.silentMs),
    suspect_after_ms: wholeMs(stats.suspectAfterMs),
    lost_after_ms: wholeMs(stats.lostAfterMs),
    ...(lastSeenMs === undefined ? {} : { last_seen_ms: Math.round(lastSeenMs) }),
  };
}

function wholeMs(ms: number): number {
  return Number.isFinite(ms) ? Math.max(0, Math.round(ms)) : 0;
}

/**
 * Returns a page of the document counts and sizes that data nodes have reported to the leader,
 * sorted by index name. Pages are small enough to be encoded without yielding to the event loop.
 */
export async function listShardFigures(
  { page_token: after, index_names: wanted, refresh }: HandlerRequest<"ListShardFigures">,
  { leader }: Pick<AtLeader, "leader">,
  { nodeReports, leaderQueries }: Pick<AllocationDeps, "nodeReports" | "leaderQueries">,
): Promise<ResponseOf<"ListShardFigures">> {
  if (wanted.length > indexNamesPerRequestMax) {
    const text = `index_names has more than ${indexNamesPerRequestMax} names; omit it to get all`;
    throw new MasterError("invalid_argument", text);
  }
  if (refresh) {
    await nodeReports.refreshShardStats(wanted);
    if (leaderQueries.view() === undefined) throw notLeaderError();
  }
  const { state } = leader.view;
  const selected =
    wanted.length === 0 ? state.indices.sortedKeys() : sortedStrings(new Set(wanted));
  const names = selected.filter((name) => name > after);
  const indices: IndexFigures[] = [];
  let readCount = 0;
  let shardsCount = 0;
  for (const reports of nodeReports.shardStats(names)) {
    readCount += 1;
    shardsCount += reports.length;
    const [first] = reports;
    if (first !== undefined) indices.push(toFigures(first.indexName, reports));
    if (Math.max(shardsCount, readCount) >= shardStatsPerPageCount) break;
  }
  const next_page_token = readCount < names.length ? (names[readCount - 1] ?? "") : "";
  return { indices, next_page_token };
}

function toFigures(indexName: string, reports: readonly ReportedShardStats[]): IndexFigures {
  return {
    index_name: indexName,
    shard_ids: reports.map(({ shard }) => shard),
    docs_counts: reports.map(({ docsCount }) => docsCount),
    sizes_bytes: reports.map(({ sizeBytes }) => sizeBytes),
  };
}

function upcomingMoves(
  leaderQueries: AllocationDeps["leaderQueries"],
): ResponseOf<"ListRecoveries">["upcoming"] {
  const pendingMoves = leaderQueries.pendingMoves();
  if (pendingMoves === undefined) return { unplanned_version: 0, index_names: [] };
  const { unplannedVersion, indexNames } = pendingMoves;
  return {
    ...(unplannedVersion !== undefined && { unplanned_version: unplannedVersion }),
    index_names: [...indexNames].slice(0, indexNamesPerRequestMax),
  };
}

export function listRecoveries(
  request: HandlerRequest<"ListRecoveries">,
  { leader: { view, leaderStats } }: AtLeader,
  { leaderQueries }: Pick<AllocationDeps, "leaderQueries">,
): ResponseOf<"ListRecoveries"> {
  const countMax = pageSizeOf(request.page_size, recoveriesListedCount);
  const totals = { recoveries_count: view.recoveries, cluster_version: view.state.version };
  if (request.only_upcoming)
    return {
      ...totals,
      recoveries: [],
      conversions: [],
      conversions_count: 0,
      upcoming: upcomingMoves(leaderQueries),
    };
  const restores = view.dataNodes.flatMap(({ nodeId }) => restoresOn(nodeId, view, leaderQueries));
  const recoveries = [...restores];
  for (const { nodeId } of view.dataNodes) {
    const { incoming } = view.load(nodeId);
    if (recoveries.length >= countMax || incoming.size === 0) continue;
    for (const { indexName, shard, copy } of incomingCopies(incoming, nodeId, view)) {
      const key = shardKey(indexName, shard.number);
      const leaving = shard.copies.find((one) => one.slot === copy.relocatesSlot);
      recoveries.push({
        index_name: indexName,
        shard_id: shard.number,
        slot: copy.slot,
        is_primary: (leaving ?? copy).role === "primary",
        source_node: primaryOf(shard)?.nodeId ?? "",
        target_node: nodeId,
        moves_from: leaving?.nodeId ?? "",
        since_ms: copy.sinceMs,
        ...bytesOfRecovery(
          nodeId,
          { key, allocationId: copy.allocationId },
          leaderQueries,
          leaderStats.shardBytes(key),
        ),
      });
    }
  }
  return {
    ...totals,
    recoveries_count: view.recoveries + restores.length,
    recoveries: recoveries.slice(0, countMax),
    upcoming: null,
    ...listConversions(view, leaderQueries, countMax),
  };
}

function restoresOn(
  nodeId: string,
  view: ClusterView,
  leaderQueries: AllocationDeps["leaderQueries"],
): Recovery[] {
  return incomingCopies(view.load(nodeId).restoring, nodeId, view).map(
    ({ indexName, shard, copy }) => {
      const { repository = "", snapshotName = "" } =
        view.state.indices.get(indexName)?.restoredFrom ?? {};
      const reported = leaderQueries.reportedCopies(nodeId, shardKey(indexName, shard.number));
      const { restoredBytes, restoreTotalBytes } =
        reported?.find(({ allocationId }) => allocationId === copy.allocationId) ?? {};
      return {
        index_name: indexName,
        shard_id: shard.number,
        slot: copy.slot,
        is_primary: true,
        source_node: "",
        target_node: nodeId,
        moves_from: "",
        since_ms: copy.sinceMs,
        snapshot: `${repository}:${snapshotName}`,
        ...(restoredBytes !== undefined && { bytes_done: restoredBytes }),
        ...(restoreTotalBytes !== undefined && { bytes_total: restoreTotalBytes }),
      };
    },
  );
}

interface Incoming {
  readonly indexName: string;
  readonly shard: ShardRecord;
  readonly copy: InitializingCopy;
}

function incomingCopies(keys: ReadonlySet<string>, nodeId: string, view: ClusterView): Incoming[] {
  return sortedStrings(keys).flatMap((key) => {
    const place = view.place(key);
    const copy = place?.shard.copies.find(
      (one): one is InitializingCopy => one.state === "INITIALIZING" && one.nodeId === nodeId,
    );
    if (place === undefined || copy === undefined) return [];
    return [{ indexName: place.index.name, shard: place.shard, copy }];
  });
}

const encodeIndices = wire.AllocationAdmin.service.ListIndices.responseSerialize;

export async function listIndices(
  request: HandlerRequest<"ListIndices">,
  context: CallContext,
  deps: Pick<AllocationDeps, "reader" | "clock">,
): Promise<Buffer> {
  const { index_names: requested, page_token: after } = request;
  const pageSize = pageSizeOf(request.page_size, indicesPerPageCount);
  if (requested.length > indexNamesPerRequestMax) {
    const most = String(indexNamesPerRequestMax);
    throw new MasterError("invalid_argument", `index_names has more than ${most} entries`);
  }
  const { state } = await deps.reader.read("linearizable", context);
  const missing = requested.find((name) => !state.indices.has(name));
  if (missing !== undefined) throw indexNotFound(missing);
  const names =
    requested.length === 0 ? state.indices.sortedKeys() : sortedStrings(new Set(requested));
  const rest = names.filter((name) => name > after);
  const page = rest.slice(0, pageSize);
  const next = rest.length > page.length ? (page.at(-1) ?? "") : "";
  // Each index is a separate part, because computing the health of many shards takes time.
  function* parts(): Generator<HandlerResponse<"ListIndices">, undefined> {
    for (const name of page) {
      const index = state.indices.get(name);
      if (index !== undefined) yield { indices: [toSummary(index)] };
    }
    yield { next_page_token: next, cluster_version: state.version };
  }
  return encodedParts(parts(), encodeIndices, deps.clock);
}

function toSummary(index: IndexRecord): IndexSummary {
  const { status, activeShards } = indexHealth(index);
  const { numberOfShards, numberOfReplicas } = index.settings;
  return {
    index_name: index.name,
    index_uuid: index.uuid,
    health: toClusterStatus(status),
    is_open: index.state === "open",
    number_of_shards: numberOfShards,
    number_of_replicas: numberOfReplicas,
    active_copies_count: activeShards,
    copies_count: numberOfShards * (numberOfReplicas + 1),
    created_at_ms: index.createdAtMs,
  };
}

const encodeMoves = wire.AllocationAdmin.service.ListMoves.responseSerialize;

/** Returns the history of moves of one shard, or of all shards, since a cluster state version. */
export async function listMoves(
  request: HandlerRequest<"ListMoves">,
  context: CallContext,
  { reader, clock }: Pick<AllocationDeps, "reader" | "clock">,
): Promise<Buffer> {
  const pageSize = pageSizeOf(request.page_size, movesPerPageCount);
  const cursor = request.page_token === "" ? 0 : cursorOf(request.page_token);
  const since = requireCount(request.since_version, "since_version");
  const { state } = await reader.read("linearizable", context);
  const common = { cluster_version: state.version };
  if (request.index_name === "") {
    const page = movesSince(state, since, pageSize, cursor);
    const token = page.nextCursor === 0 ? "" : tokenOf(page.nextCursor);
    const summary = { ...common, next_page_token: token, is_truncated: page.truncated };
    return encodedParts(moveParts(page.moves, summary), encodeMoves, clock);
  }
  const ref = { indexName: request.index_name, shard: request.shard_id };
  requireShard(state.indices, ref);
  const found = movesOfShard(state, ref, pageSize);
  const moves = (found?.moves ?? []).filter((move) => move.version > since);
  // If the history had a move at or before the version `since`, no later move can be missing.
  const isComplete = moves.length < (found?.moves.length ?? 0) || found?.truncated === "no";
  const summary = { ...common, is_truncated: !isComplete };
  return encodedParts(moveParts(moves, summary), encodeMoves, clock);
}

function* moveParts(
  moves: readonly MoveRecord[],
  summary: HandlerResponse<"ListMoves">,
): Generator<HandlerResponse<"ListMoves">, undefined> {
  for (const move of moves) yield { moves: [toEntry(move)] };
  yield summary;
}

function toEntry(move: MoveRecord): MoveEntry {
  return {
    seq: move.seq,
    cluster_version: move.version,
    at_ms: move.atMs,
    index_name: move.indexName,
    index_uuid: move.indexUuid,
    shard_id: move.shard,
    slot: move.slot,
    allocation_id: move.allocationId,
    event: move.event,
    from_node: move.fromNode,
    to_node: move.toNode,
    reason: move.reason,
    plan_id: move.plan,
    origin: move.origin,
  };
}

function tokenOf(cursor: number): string {
  return `m${String(cursor)}`;
}

function cursorOf(token: string): number {
  const cursor = /^m[1-9]\d{0,14}$/.test(token) ? Number(token.slice(1)) : 0;
  if (cursor > 0) return cursor;
  throw invalidPageToken({ field: "page_token" });
}

/** A copy that receives an image knows its size. For any other, the size of its files counts. */
function bytesOfRecovery(
  nodeId: string,
  copy: { readonly key: string; readonly allocationId: string },
  queries: AllocationDeps["leaderQueries"],
  shardBytes: number,
): { bytes_done?: number; bytes_total?: number } {
  const held = queries.reportedCopies(nodeId, copy.key);
  const image = held?.find(({ allocationId }) => allocationId === copy.allocationId);
  const done = image?.restoredBytes ?? queries.recoveredBytes(nodeId, copy);
  const total = image?.restoreTotalBytes ?? shardBytes;
  return {
    ...(done !== undefined && { bytes_done: done }),
    ...(total > 0 && { bytes_total: total }),
  };
}
