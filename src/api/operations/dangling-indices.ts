/**
 * Handlers of AdoptIndex and DiscardIndex. They act on dangling shards, which are on data nodes but
 * not in the cluster state. AdoptIndex creates an index from them, and DiscardIndex deletes them.
 * `reportedCopies(nodeId, key)` returns the copies of one shard that a node has reported to the
 * leader. It returns undefined if the node does not respond or has not reported yet, so a call with
 * an empty key tests whether the node's report is available.
 */
import { MasterError, rejectionError, throwIfRejected } from "../../base/errors.js";
import type {
  AdoptedShard,
  IndexAdopt,
  IndexDiscard,
  StrayShard,
} from "../../state/commands/adoption.js";
import { type Command, dryRun } from "../../state/commands.js";
import { newIndexSettings } from "../../state/settings/requested-settings.js";
import {
  type ClusterState,
  type DanglingShard,
  hasCapability,
  type NodeRecord,
} from "../../state/model/model.js";
import { upgradeNeeded } from "../../state/versions.js";
import type { HandlerRequest, ResponseOf } from "../../net/protocol/methods.js";
import { firstReportRetryMs, firstReportWaitMs } from "../limits.js";
import type { AllocationDeps } from "./allocation-deps.js";
import type { CallContext } from "../call-context.js";
import { writeOptions } from "./indices.js";
import type { AtLeader } from "./leader-calls.js";
import { requireCount, requireText, toRequestedSettings, toMappings } from "./convert.js";
import { pause } from "../../host/pause.js";
import { shardKey } from "../../placement/view/cluster-view.js";
import type { NodeReportedCopy } from "../../placement/view/leader-stats.js";
import { counted } from "../../base/counted.js";
import { compareStrings } from "../../base/sorted.js";
import { asNodeRecord } from "../../state/model/absence.js";
import { limits } from "../../state/limits.js";
import type { LeaderQueries } from "../../data-nodes/controller.js";
import { runInSlicesIfLong } from "../slicer.js";
import { shardText } from "../words.js";

export async function adoptIndex(
  request: HandlerRequest<"AdoptIndex">,
  { context, leader }: AtLeader,
  deps: AllocationDeps,
): Promise<ResponseOf<"AdoptIndex">> {
  const { view } = leader;
  throwIfRejected(upgradeNeeded(view.state, "adoption", "taking over an index with its documents"));
  const name = requireText(request.index_name, "index_name");
  const given = request.settings === null ? undefined : toRequestedSettings(request.settings);
  const { settings } = newIndexSettings(given ?? { fields: {}, named: {} }, view.state);
  const mappings = await runInSlicesIfLong(toMappings(request.mappings), deps.clock);
  await waitForFirstReports(request.node_ids, context, deps);
  const reportedCopies = deps.leaderQueries.reportedCopies.bind(deps.leaderQueries);
  const requested = {
    name,
    uuid: request.index_uuid,
    nodeIds: request.node_ids,
    shardsCount: request.settings?.number_of_shards ?? 0,
    acceptDataLoss: request.accept_data_loss,
  };
  const found = findIndex(requested, { state: view.state, reportedCopies, newId: deps.newId });
  const command: IndexAdopt = {
    kind: "index.adopt",
    name,
    uuid: found.uuid,
    aliases: request.aliases,
    settings: { ...settings, numberOfShards: found.shards.length },
    mappings,
    state: request.is_closed ? "closed" : "open",
    createdAtMs: requireCount(request.created_at_ms, "created_at_ms") || nowMsOf(deps),
    shards: found.shards.map(({ nodeId, allocationId, primaryTerm }) => {
      // A newer copy that no node reports may have used the next terms. Go nodes have no terms.
      const gapCount = primaryTerm === 0 ? 0 : limits.restoredTermGapCount;
      return { nodeId, allocationId, primaryTerm: primaryTerm + gapCount };
    }),
  };
  if (request.dry_run) {
    requireDryRunSucceeds(command, view.state, deps);
    return toResponse(found, view.state.version);
  }
  const { version } = await deps.writer.write(command, writeOptions(context));
  const logFields = { index: name, shards: found.shards.length, origin: context.origin };
  deps.log.info({ event: "index-adopted", ...logFields }, "adopted an index with its documents");
  return toResponse(found, version);
}

/** Waits briefly until each of these nodes has reported its shards, unless it is unreachable. */
async function waitForFirstReports(
  nodeIds: readonly string[],
  { deadlineMs, signal }: CallContext,
  { clock, leaderQueries }: AllocationDeps,
): Promise<void> {
  const endMs = Math.min(clock.monotonicMs() + firstReportWaitMs, deadlineMs);
  const isPending = (nodeId: string): boolean =>
    leaderQueries.nodeStats(nodeId)?.isReachable === true &&
    leaderQueries.reportedCopies(nodeId, "") === undefined;
  while ([...new Set(nodeIds)].some(isPending) && clock.monotonicMs() < endMs && !signal.aborted) {
    await pause(clock, firstReportRetryMs);
  }
}

function requireDryRunSucceeds(command: Command, state: ClusterState, deps: AllocationDeps): void {
  const { epoch } = deps.controlPlane.leader();
  const { result } = dryRun(state, command, { nowMs: nowMsOf(deps), uuid: deps.newId(), epoch });
  if (!result.ok) throw rejectionError(result);
}

function nowMsOf({ controlPlane }: AllocationDeps): number {
  return Math.max(0, Math.round(controlPlane.nowMs()));
}

function toResponse({ uuid, shards }: FoundIndex, version: number): ResponseOf<"AdoptIndex"> {
  return {
    index_uuid: uuid,
    cluster_version: version,
    shards: shards.map(({ nodeId, isAway }, shard) => {
      return { shard_id: shard, node_id: nodeId, is_away: isAway };
    }),
  };
}

interface RequestedIndex {
  readonly name: string;
  /** Empty to use the UUID that the data nodes report. */
  readonly uuid: string;
  /** 0 to derive the number from the shards that the data nodes report. */
  readonly shardsCount: number;
  /** One node for each shard, or empty to search all nodes. */
  readonly nodeIds: readonly string[];
  readonly acceptDataLoss: boolean;
}

interface FoundShard extends AdoptedShard {
  /** True if the node does not respond, so it is unknown whether it has the shard. */
  readonly isAway: boolean;
}

interface FoundIndex {
  readonly uuid: string;
  readonly shards: readonly FoundShard[];
}

interface Sources extends Pick<LeaderQueries, "reportedCopies"> {
  readonly state: ClusterState;
  readonly newId: () => string;
}

interface ReportedCopy {
  readonly node: NodeRecord;
  readonly copy: NodeReportedCopy;
}

/**
 * Chooses a copy for each shard: the one on the requested node or, if the request names no nodes,
 * the one with the highest primary term. If several copies have that term, the operator must accept
 * that documents may be missing.
 *
 * @throws MasterError if a shard is missing or ambiguous.
 */
function findIndex(requested: RequestedIndex, sources: Sources): FoundIndex {
  const { name, nodeIds, shardsCount } = requested;
  if (nodeIds.length > 0 && shardsCount > 0 && nodeIds.length !== shardsCount) {
    const counts = `${String(shardsCount)}, not ${String(nodeIds.length)}`;
    const text = `node_ids must have one entry for each shard: ${counts}`;
    throw new MasterError("invalid_argument", text, { index: name });
  }
  const uuid = requested.uuid === "" ? uuidOf(requested, sources) : requested.uuid;
  const withUuid = { ...requested, uuid };
  const shards =
    nodeIds.length > 0
      ? nodeIds.map((nodeId, shard) => findOnNode(withUuid, { nodeId, shard }, sources))
      : findOnAllNodes(withUuid, sources);
  if (shards.length === 0) {
    const text = `no data node reports a dangling shard of index [${name}]; GET /_dangling lists them`;
    throw new MasterError("index_not_found", text, { index: name });
  }
  return { uuid: uuid === "" ? sources.newId() : uuid, shards };
}

/** Returns the UUID that data nodes report for the index, or "" if they report none. */
function uuidOf({ name, nodeIds }: RequestedIndex, { state, reportedCopies }: Sources): string {
  const uuids = new Set<string>();
  for (const node of state.nodes.values()) {
    const { nodeId, dangling } = node;
    if (nodeIds.length > 0 && !nodeIds.includes(nodeId)) continue;
    for (const one of dangling) if (one.indexName === name) uuids.add(one.indexUuid);
    for (const shard of unlistedShardNumbers(node)) {
      for (const one of reportedCopies(nodeId, shardKey(name, shard)) ?? [])
        uuids.add(one.indexUuid);
    }
  }
  uuids.delete("");
  const [uuid = "", ...others] = uuids;
  if (others.length === 0) return uuid;
  const text = `data nodes hold shards of several indices named [${name}]; specify one of their UUIDs`;
  throw new MasterError("invalid_argument", `${text}: ${[...uuids].sort().join(", ")}`, {
    index: name,
  });
}

function findOnNode(
  requested: RequestedIndex,
  { nodeId, shard }: { readonly nodeId: string; readonly shard: number },
  { state, reportedCopies, newId }: Sources,
): FoundShard {
  const where = shardText(requested.name, shard);
  const node = state.nodes.get(nodeId);
  const details = { index: requested.name, shard, nodeId };
  if (node === undefined) {
    const text = `${where}: node [${nodeId}] is not registered; start it, or register it`;
    throw new MasterError("node_not_found", text, details);
  }
  const reported = reportedCopies(nodeId, shardKey(requested.name, shard));
  if (reported !== undefined) {
    const copy = reported.find((one) => isUsableCopyOf(one, requested));
    if (copy !== undefined) return toFoundShard({ node, copy }, newId);
    const text = `${where} is not on node [${nodeId}], so its documents cannot be adopted from there`;
    throw new MasterError("wrong_state", text, details);
  }
  // Older data nodes, which lack this capability, never report allocation IDs, so their copy can be
  // adopted under a new ID even without a report.
  if (!hasCapability(node, "peer_recovery")) {
    return { nodeId, allocationId: newId(), primaryTerm: 0, isAway: true };
  }
  const text = `${where}: node [${nodeId}] does not answer, so its copy cannot be identified; start the node first`;
  throw new MasterError("wrong_state", text, details);
}

function findOnAllNodes(requested: RequestedIndex, sources: Sources): FoundShard[] {
  const byShard = new Map<number, ReportedCopy[]>();
  for (const node of sources.state.nodes.sortedValues()) {
    const listed = node.dangling.filter(({ indexName }) => indexName === requested.name);
    for (const shard of [...listed.map((one) => one.shard), ...unlistedShardNumbers(node)]) {
      const copies = sources.reportedCopies(node.nodeId, shardKey(requested.name, shard)) ?? [];
      const copy = copies.find((one) => isUsableCopyOf(one, requested));
      const known = byShard.get(shard) ?? [];
      if (copy === undefined || known.some((one) => one.node === node)) continue;
      byShard.set(shard, [...known, { node, copy }]);
    }
  }
  const unresponsive = [
    ...sources.state.nodes.sortedValues(),
    ...stoppedHolders(sources.state),
  ].filter(
    ({ nodeId, dangling }) =>
      dangling.length > 0 && sources.reportedCopies(nodeId, "") === undefined,
  );
  if (byShard.size === 0) {
    // For example, a new leader has no reports yet.
    const listed = unresponsive.flatMap(({ dangling }) => dangling);
    const shard = listed.find(({ indexName }) => indexName === requested.name)?.shard;
    if (shard !== undefined) throw noHolderError(requested.name, shard);
    requireNoFailedCopy(requested, 0, sources);
    return [];
  }
  const count = shardsCountOf(requested, [...byShard.keys()]);
  return Array.from({ length: count }, (_, shard) => {
    if (!byShard.has(shard)) requireNoFailedCopy(requested, shard, sources);
    const best = newestCopy(requested, shard, byShard.get(shard) ?? []);
    requireHoldersRespond(requested, shard, unresponsive);
    return toFoundShard(best, sources.newId);
  });
}

/** Explains why a shard has no usable copy, although a node that responds lists one. */
function requireNoFailedCopy(
  { name, uuid }: RequestedIndex,
  shard: number,
  { state, reportedCopies }: Sources,
): void {
  for (const { nodeId } of state.nodes.sortedValues()) {
    const copies = reportedCopies(nodeId, shardKey(name, shard)) ?? [];
    const copy = copies.find((one) => one.failure !== "" && fitsUuid(one, uuid));
    if (copy === undefined) continue;
    const text =
      `${shardText(name, shard)} has failed on node [${nodeId}] (${copy.failure}), and no ` +
      "node that responds has another copy: start a node that has one, or discard the index";
    throw new MasterError("wrong_state", text, { index: name, shard, nodeId });
  }
}

function stoppedHolders({ absences }: ClusterState): NodeRecord[] {
  return absences
    .sortedValues()
    .filter(({ dangling }) => dangling !== undefined)
    .map(asNodeRecord);
}

function requireHoldersRespond(
  { name, uuid, acceptDataLoss }: RequestedIndex,
  shard: number,
  unresponsive: readonly NodeRecord[],
): void {
  if (acceptDataLoss) return;
  const holder = unresponsive.find(({ dangling }) =>
    dangling.some(
      (one) =>
        one.indexName === name &&
        one.shard === shard &&
        (one.indexUuid === "" || one.indexUuid === uuid),
    ),
  );
  if (holder === undefined) return;
  const text =
    `${shardText(name, shard)} is also on node [${holder.nodeId}], which does not answer and ` +
    "may have the latest documents; start it, or accept that documents may be missing";
  throw new MasterError("wrong_state", text, { index: name, shard, nodeId: holder.nodeId });
}

const allShardNumbers = Array.from({ length: limits.shardsPerIndexCountMax }, (_, shard) => shard);

/**
 * The cluster state lists a limited number of dangling shards per node. If the node's list has
 * reached this limit, it may be incomplete, so this returns all possible shard numbers to check.
 */
function unlistedShardNumbers({ dangling }: NodeRecord): readonly number[] {
  return dangling.length < limits.danglingShardsPerNodeMax ? [] : allShardNumbers;
}

function shardsCountOf(
  { name, shardsCount, acceptDataLoss }: RequestedIndex,
  reported: number[],
): number {
  const least = Math.max(...reported) + 1;
  const details = { index: name };
  if (shardsCount >= least) return shardsCount;
  if (shardsCount > 0) {
    const text = `index [${name}] had ${counted(least, "shard")} or more, not ${String(shardsCount)}`;
    throw new MasterError("invalid_argument", text, details);
  }
  if (acceptDataLoss) return least;
  const text =
    `specify how many shards index [${name}] had, because document routing depends on it; ` +
    `the reported shards imply at least ${String(least)}`;
  throw new MasterError("invalid_argument", text, details);
}

function newestCopy(
  { name, acceptDataLoss }: RequestedIndex,
  shard: number,
  all: readonly ReportedCopy[],
): ReportedCopy {
  const [best, next] = [...all].sort(
    (a, b) =>
      b.copy.primaryTerm - a.copy.primaryTerm ||
      b.copy.docsCount - a.copy.docsCount ||
      compareStrings(a.node.nodeId, b.node.nodeId),
  );
  const details = { index: name, shard };
  const where = shardText(name, shard);
  if (best === undefined) throw noHolderError(name, shard);
  const isUnambiguous = next === undefined || next.copy.primaryTerm < best.copy.primaryTerm;
  if (isUnambiguous || acceptDataLoss) return best;
  const who = all
    .map(({ node, copy }) => `${node.nodeId} with ${counted(copy.docsCount, "document")}`)
    .join(", ");
  const text =
    `${where} is on several nodes (${who}), and it is unknown which copy has all documents; ` +
    "stop the nodes with outdated copies, or accept that documents may be missing: repeat the " +
    "command with --accept-data-loss, which keeps the copy with the most documents";
  throw new MasterError("wrong_state", text, details);
}

function noHolderError(name: string, shard: number): MasterError {
  const text = `${shardText(name, shard)} is on no data node that responds: start the node that has it`;
  return new MasterError("wrong_state", text, { index: name, shard });
}

function toFoundShard({ node, copy }: ReportedCopy, newId: () => string): FoundShard {
  const { allocationId, primaryTerm } = copy;
  const { nodeId } = node;
  return { nodeId, allocationId: allocationId || newId(), primaryTerm, isAway: false };
}

function isUsableCopyOf(copy: NodeReportedCopy, { uuid }: RequestedIndex): boolean {
  return copy.failure === "" && fitsUuid(copy, uuid);
}

function fitsUuid({ indexUuid }: NodeReportedCopy, uuid: string): boolean {
  return indexUuid === "" || uuid === "" || indexUuid === uuid;
}

export async function discardIndex(
  request: HandlerRequest<"DiscardIndex">,
  { context, leader }: AtLeader,
  deps: AllocationDeps,
): Promise<ResponseOf<"DiscardIndex">> {
  const { state } = leader.view;
  throwIfRejected(upgradeNeeded(state, "discarding", "deleting dangling shards"));
  const index = requireText(request.index_name, "index_name");
  const { accept_data_loss: isAccepted, dry_run: isDryRun } = request;
  if (!isAccepted && !isDryRun) {
    const text = "accept_data_loss must be set to true: the documents are deleted for good";
    throw new MasterError("invalid_argument", text, { index });
  }
  const command = discardCommand(request, state, deps.leaderQueries);
  const { uuid, shards } = command;
  const response = {
    index_uuid: uuid,
    shards: shards.map(({ nodeId, shard }) => ({ node_id: nodeId, shard_id: shard })),
  };
  if (isDryRun) {
    requireDryRunSucceeds(command, state, deps);
    return { ...response, cluster_version: state.version };
  }
  const { version } = await deps.writer.write(command, writeOptions(context));
  const logFields = { index: command.name, uuid, shards: shards.length, origin: context.origin };
  deps.log.info({ event: "index-discarded", ...logFields }, "deleting dangling shards");
  return { ...response, cluster_version: version };
}

interface DanglingCopy {
  readonly node: NodeRecord;
  readonly dangling: DanglingShard;
}

/** `index` is a name or a UUID. */
function discardCommand(
  { index_name: index, node_ids: nodeIds }: HandlerRequest<"DiscardIndex">,
  state: ClusterState,
  queries: Pick<LeaderQueries, "reportedCopies">,
): IndexDiscard {
  const named = [...state.nodes.sortedValues()]
    .filter(({ nodeId }) => nodeIds.length === 0 || nodeIds.includes(nodeId))
    .flatMap((node) => node.dangling.map((dangling) => ({ node, dangling })))
    .filter((one) => !isInUse(one, state));
  const byUuid = named.filter(({ dangling }) => dangling.indexUuid === index);
  const found =
    byUuid.length > 0 ? byUuid : named.filter((one) => one.dangling.indexName === index);
  const [first] = found;
  if (first === undefined) {
    const text = `no data node holds dangling shards of an index [${index}]; GET /_dangling lists them`;
    throw new MasterError("index_not_found", text, { index });
  }
  const uuids = [...new Set(found.map(({ dangling }) => dangling.indexUuid))].sort();
  if (uuids.length > 1) {
    const text = `data nodes hold shards of several indices named [${index}]; specify one of their UUIDs`;
    throw new MasterError("invalid_argument", `${text}: ${uuids.filter(Boolean).join(", ")}`);
  }
  const { indexName: name, indexUuid: uuid } = first.dangling;
  if (uuid === "") throw cannotDeleteError(first.node.nodeId, name);
  return {
    kind: "index.discard",
    name,
    uuid,
    shards: found.map((one) => toShardToDelete(one, queries)),
  };
}

/**
 * True if the copy was adopted, and is still listed as dangling only because its node has not
 * reported since.
 */
function isInUse({ node, dangling }: DanglingCopy, { indices }: ClusterState): boolean {
  const index = indices.get(dangling.indexName);
  if (index === undefined || index.uuid !== dangling.indexUuid) return false;
  const copies = index.shards[dangling.shard]?.copies ?? [];
  return copies.some((copy) => copy.nodeId === node.nodeId && copy.state !== "UNASSIGNED");
}

function toShardToDelete(
  { node: { nodeId }, dangling }: DanglingCopy,
  queries: Pick<LeaderQueries, "reportedCopies">,
): StrayShard {
  const { indexName, indexUuid, shard } = dangling;
  const reported = queries.reportedCopies(nodeId, shardKey(indexName, shard));
  const copy = reported?.find((one) => one.indexUuid === indexUuid);
  if (copy !== undefined) return { nodeId, shard, allocationId: copy.allocationId };
  const where = shardText(indexName, shard);
  const text =
    reported === undefined
      ? `${where}: node [${nodeId}] does not answer; start it, or specify the nodes to delete from`
      : `${where}: node [${nodeId}] no longer holds it; try again in a moment`;
  throw new MasterError("wrong_state", text, { index: indexName, shard, nodeId });
}

function cannotDeleteError(nodeId: string, indexName: string): MasterError {
  const text =
    `node [${nodeId}] identifies shards only by name and does not delete their files; stop it, move the ` +
    `folder ${indexName} out of its data directory, and start it again`;
  return new MasterError("wrong_state", text, { index: indexName, nodeId });
}
