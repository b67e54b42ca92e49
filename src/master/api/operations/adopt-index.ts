/**
 * Handler of AdoptIndex, which creates one index from dangling shards. The record that the copies
 * have stored provides the values that the request omits.
 */
import { counted } from "../../../common/base/counted.js";
import { MasterError, throwIfRejected } from "../../../common/base/errors.js";
import { isFromClock } from "../../../common/base/unused-numbers.js";
import type { LeaderQueries } from "../../leader/controller.js";
import type { HandlerRequest, ResponseOf } from "../../../common/net/protocol/methods.js";
import { shardKey } from "../../placement/view/cluster-view.js";
import type { NodeReportedCopy } from "../../placement/view/leader-stats.js";
import type { AdoptedShard, IndexAdopt } from "../../state/commands/adoption.js";
import type { ClusterAdopt } from "../../state/commands/cluster-adoption.js";
import { type StoredIndex, storedVersionOf } from "../../state/encoding/stored-index.js";
import { limits } from "../../../common/model/limits.js";
import {
  type ClusterState,
  hasCapability,
  type IndexSettings,
  type NodeRecord,
} from "../../../common/model/model.js";
import { hasReplicas, newIndexSettings } from "../../state/settings/requested-settings.js";
import { mayBeReplacement } from "../../state/nodes/awaited-takeover.js";
import { isEnabled, upgradeNeeded } from "../../state/versions.js";
import { runInSlicesIfLong } from "../slicer.js";
import { shardText, timeText } from "../words.js";
import {
  afterGap,
  doubtError,
  doubtWarning,
  fittedCommand,
  type FoundCopies,
  planShards,
  restoredFields,
} from "./adoption-plan.js";
import type { AllocationDeps } from "./allocation-deps.js";
import { awaitReports } from "./awaited-reports.js";
import { requireCount, requireText, toMappings, toRequestedSettings } from "./convert.js";
import {
  absentHoldersOf,
  belongsTo,
  cannotRenameError,
  nowMsOf,
  requireDryRunSucceeds,
} from "./dangling-indices.js";
import { writeOptions } from "./indices.js";
import type { AtLeader } from "./leader-calls.js";
import { indexFactsOf, type ShardHolding, withCurrentPrimaries } from "./node-queries.js";
import { takeOver } from "./takeover.js";

type Request = HandlerRequest<"AdoptIndex">;

export async function adoptIndex(
  request: Request,
  { context, leader }: AtLeader,
  deps: AllocationDeps,
): Promise<ResponseOf<"AdoptIndex">> {
  const { view } = leader;
  throwIfRejected(upgradeNeeded(view.state, "adoption", "taking over an index with its documents"));
  requireText(request.index_name, "index_name");
  const given = await givenFields(request, view.state, deps);
  await awaitReports(request.node_ids, context, deps);
  const reportedCopies = deps.leaderQueries.reportedCopies.bind(deps.leaderQueries);
  const named = namedIndex(request, view.state);
  const requested = {
    ...named,
    newName: request.new_name || named.name,
    nodeIds: request.node_ids,
    shardsCount: request.settings?.number_of_shards ?? 0,
    acceptDataLoss: request.accept_data_loss,
  };
  const found = await findIndex(requested, {
    ...deps,
    state: view.state,
    reportedCopies,
    nowMs: nowMsOf(deps),
  });
  const { state } = view;
  const restored = found.stored && restoredFields(found.stored.index, { state, before: state });
  const fields = restored === undefined ? given : withGiven(restored.fields, given, request);
  const whole: IndexAdopt = {
    kind: "index.adopt",
    name: requested.newName,
    uuid: found.uuid,
    ...fields,
    settings: { ...fields.settings, numberOfShards: found.shards.length },
    shards: found.shards,
  };
  const { command, warnings: omissions } =
    restored === undefined ? { command: whole, warnings: [] } : fittedCommand(whole);
  const takeover = takeoverFor(found, state);
  const response = {
    index_name: command.name,
    index_uuid: found.uuid,
    shards: found.shards.map(({ nodeId }, shard) => {
      return {
        shard_id: shard,
        node_id: nodeId,
        is_away: nodeId !== "" && reportedCopies(nodeId, "") === undefined,
      };
    }),
    warnings: [
      ...found.warnings,
      ...(restored?.warnings ?? []),
      ...omissions,
      ...(takeover === undefined ? [] : takeoverWarnings(found, state)),
    ],
  };
  if (request.dry_run) {
    if (takeover !== undefined) requireDryRunSucceeds(takeover, state, deps);
    requireDryRunSucceeds(command, state, deps);
    return { ...response, cluster_version: state.version };
  }
  if (takeover !== undefined) await takeOver(takeover, context, deps);
  const { version } = await deps.writer.write(command, writeOptions(context));
  if (takeover !== undefined)
    await deps.writer.write({ kind: "cluster.adopted" }, writeOptions(context));
  const logFields = { index: command.name, shards: found.shards.length, origin: context.origin };
  deps.log.info({ event: "index-adopted", ...logFields }, "adopted an index with its documents");
  return { ...response, cluster_version: version };
}

/**
 * New masters that were configured with the UUID of the lost ones have lower versions than the data
 * nodes. The nodes would keep their old state, and their records would count as newer.
 */
function takeoverFor({ stored }: FoundIndex, state: ClusterState): ClusterAdopt | undefined {
  if (stored === undefined || !isEnabled(state, "clusterAdoption")) return undefined;
  const highestKnown = storedVersionOf(stored);
  const isLower = highestKnown > state.version && !isFromClock(state.version);
  if (!isLower && !mayBeReplacement(state)) return undefined;
  return { kind: "cluster.adopt", clusterUuid: state.clusterUuid, highestKnown };
}

function takeoverWarnings({ uuid }: FoundIndex, { nodes }: ClusterState): string[] {
  const hasOthers = [...nodes.values()].some(({ dangling }) =>
    dangling.some(({ indexUuid }) => indexUuid !== uuid),
  );
  if (!hasOthers) return [];
  return [
    "the data nodes follow these masters from then on, and serve their other indices only after " +
      "`quidditch-admin index adopt --all`",
  ];
}

/** `index_name` can also be the UUID of a dangling index. */
function namedIndex(request: Request, state: ClusterState): Pick<RequestedIndex, "name" | "uuid"> {
  const name = request.index_name;
  for (const { dangling } of request.index_uuid === "" ? state.nodes.values() : []) {
    const found = dangling.find(({ indexUuid }) => indexUuid === name);
    if (found !== undefined) return { name: found.indexName, uuid: name };
  }
  return { name, uuid: request.index_uuid };
}

type IndexFields = Omit<IndexAdopt, "kind" | "name" | "uuid" | "shards">;

async function givenFields(
  request: Request,
  state: ClusterState,
  deps: AllocationDeps,
): Promise<IndexFields> {
  const requested =
    request.settings === null ? { fields: {}, named: {} } : toRequestedSettings(request.settings);
  return {
    settings: newIndexSettings(requested, state).settings,
    mappings: await runInSlicesIfLong(toMappings(request.mappings), deps.clock),
    aliases: request.aliases,
    state: request.is_closed ? "closed" : "open",
    createdAtMs: requireCount(request.created_at_ms, "created_at_ms") || nowMsOf(deps),
  };
}

function withGiven(stored: IndexFields, given: IndexFields, request: Request): IndexFields {
  return {
    ...stored,
    settings: mergedSettings(stored.settings, given.settings, request),
    aliases: { ...stored.aliases, ...given.aliases },
    ...(Object.keys(request.mappings).length > 0 && { mappings: given.mappings }),
    ...(request.is_closed && { state: given.state }),
    ...(request.created_at_ms > 0 && { createdAtMs: given.createdAtMs }),
  };
}

function mergedSettings(
  stored: IndexSettings,
  given: IndexSettings,
  { settings }: Request,
): IndexSettings {
  if (settings === null) return stored;
  const requested = toRequestedSettings(settings);
  return {
    ...stored,
    ...requested.fields,
    ...(hasReplicas(requested) && { numberOfReplicas: given.numberOfReplicas }),
    custom: { ...stored.custom, ...given.custom },
  };
}

interface RequestedIndex {
  /** The name that the data nodes report. */
  readonly name: string;
  readonly newName: string;
  /** Empty to use the UUID that the data nodes report. */
  readonly uuid: string;
  /** 0 to take the number from the stored record, or from the shards that the data nodes report. */
  readonly shardsCount: number;
  /** One node for each shard, or empty to search all nodes. */
  readonly nodeIds: readonly string[];
  readonly acceptDataLoss: boolean;
}

interface FoundIndex {
  readonly uuid: string;
  readonly shards: readonly AdoptedShard[];
  readonly stored: StoredIndex | undefined;
  readonly warnings: readonly string[];
}

/**
 * `reportedCopies` returns undefined if the node does not respond or has not reported yet, so a call
 * with an empty key tests whether its report is available.
 */
interface Sources
  extends Pick<LeaderQueries, "reportedCopies">, Pick<AllocationDeps, "leaderQueries" | "newId"> {
  readonly state: ClusterState;
  readonly nowMs: number;
}

/**
 * Chooses a copy for each shard: the one on the requested node or, if the request names no nodes,
 * the best one.
 *
 * @throws MasterError if documents may be missing, and the request does not accept that.
 */
async function findIndex(given: RequestedIndex, sources: Sources): Promise<FoundIndex> {
  const { name, newName, nodeIds, shardsCount } = given;
  if (nodeIds.length > 0 && shardsCount > 0 && nodeIds.length !== shardsCount) {
    const counts = `${String(shardsCount)}, not ${String(nodeIds.length)}`;
    const text = `node_ids must have one entry for each shard: ${counts}`;
    throw new MasterError("invalid_argument", text, { index: name });
  }
  const requested = { ...given, uuid: given.uuid || uuidOf(given, sources) };
  const reported = reportedCopiesOf(requested, sources);
  // A report that arrives during the next calls must not count, because its copies are not listed.
  const hasReported = reportersNow(sources);
  const copies = await withCurrentPrimaries(reported, sources.leaderQueries);
  requireOpened(name, copies, sources.state);
  const { stored, peersOf } = await indexFactsOf({ name, copies }, sources.leaderQueries);
  if (newName !== name) requireRenamable(name, copies, sources.state);
  const uuid = requested.uuid || sources.newId();
  const warnings = recordWarnings(name, stored, copies);
  if (nodeIds.length > 0) {
    requireStoredCount({ name, shardsCount: nodeIds.length }, stored);
    const shards = nodeIds.map((nodeId, shard) =>
      findOnNode(requested, { nodeId, shard }, sources),
    );
    return { uuid, shards, stored, warnings };
  }
  const found = {
    name: newName,
    copies,
    peersOf,
    hasReported,
    absentHoldersOf: absentHoldersOf(sources.state, requested, hasReported),
  };
  if (copies.every(({ failure }) => failure !== "")) throw nothingToAdopt(found);
  const planned = planShards(
    { ...found, shardsCount: shardsCountOf(requested, copies, stored) },
    sources,
  );
  const [doubt] = planned.doubts;
  if (doubt !== undefined && !requested.acceptDataLoss) throw doubtError(name, doubt);
  warnings.push(...planned.doubts.map((one) => doubtWarning(newName, one)), ...planned.warnings);
  return { uuid, shards: planned.shards, stored, warnings };
}

function reportersNow({ state, reportedCopies }: Sources): (nodeId: string) => boolean {
  const nodeIds = state.nodes.sortedKeys().filter((id) => reportedCopies(id, "") !== undefined);
  const reporters = new Set(nodeIds);
  return (nodeId) => reporters.has(nodeId);
}

function nothingToAdopt({
  name,
  copies: [failed],
  absentHoldersOf: holdersOf,
}: Omit<FoundCopies, "shardsCount">): MasterError {
  if (failed !== undefined) {
    const { shard, nodeId, failure } = failed;
    const text =
      `${shardText(name, shard)} has failed on node [${nodeId}] (${failure}), and no ` +
      "node that responds has another copy: start a node that has one, or discard the index";
    return new MasterError("wrong_state", text, { index: name, shard, nodeId });
  }
  // For example, a new leader has no reports yet.
  const shard = allShardNumbers.find((number) => holdersOf(number).length > 0);
  if (shard !== undefined) {
    const text = `${shardText(name, shard)} is on no data node that responds: start the node that has it`;
    return new MasterError("wrong_state", text, { index: name, shard });
  }
  const text =
    `no data node reports a dangling shard of index [${name}]; GET /_dangling lists them. ` +
    "If these masters replace lost ones, run `quidditch-admin index adopt --all --dry-run`";
  return new MasterError("index_not_found", text, { index: name });
}

function requireRenamable(
  name: string,
  copies: readonly ShardHolding[],
  state: ClusterState,
): void {
  throwIfRejected(upgradeNeeded(state, "renaming", "adopting an index under another name"));
  const old = copies.find(({ indexVersion }) => indexVersion === undefined);
  if (old !== undefined) throw cannotRenameError(name, old.nodeId);
}

/** A node with another engine can report a copy before it has read its record of the index. */
function requireOpened(name: string, copies: readonly ShardHolding[], state: ClusterState): void {
  for (const { nodeId, phase, indexVersion } of copies) {
    const node = state.nodes.get(nodeId);
    if (phase !== "initializing" || indexVersion !== undefined) continue;
    if (node === undefined || !hasCapability(node, "index_records")) continue;
    const text = `node [${nodeId}] is still opening its copy of index [${name}]; try again later`;
    throw new MasterError("wrong_state", text, { index: name, nodeId });
  }
}

function recordWarnings(
  name: string,
  stored: StoredIndex | undefined,
  copies: readonly ShardHolding[],
): string[] {
  if (stored?.deletedAtMs !== undefined)
    return [`index [${name}] was deleted at ${timeText(stored.deletedAtMs)}`];
  if (stored !== undefined || copies.every(({ indexUuid }) => indexUuid === "")) return [];
  return [
    `no copy of [${name}] has the record of the index: send its mapping, settings and aliases ` +
      "again, because searches miss the fields that are not in the mapping",
  ];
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
  { state, reportedCopies, newId, nowMs }: Sources,
): AdoptedShard {
  const where = shardText(requested.name, shard);
  const node = state.nodes.get(nodeId);
  const details = { index: requested.name, shard, nodeId };
  if (node === undefined) {
    const text = `${where}: node [${nodeId}] is not registered; start it, or register it`;
    throw new MasterError("node_not_found", text, details);
  }
  const reported = reportedCopies(nodeId, shardKey(requested.name, shard));
  if (reported !== undefined) {
    const copy = reported.find((one) => one.failure === "" && fitsUuid(one, requested.uuid));
    if (copy !== undefined) {
      return {
        nodeId,
        allocationId: copy.allocationId || newId(),
        primaryTerm: afterGap(copy.primaryTerm, nowMs),
      };
    }
    const text = `${where} is not on node [${nodeId}], so its documents cannot be adopted from there`;
    throw new MasterError("wrong_state", text, details);
  }
  // Older data nodes, which lack this capability, never report allocation IDs, so their copy can be
  // adopted under a new ID even without a report.
  if (!hasCapability(node, "peer_recovery")) {
    return { nodeId, allocationId: newId(), primaryTerm: 0 };
  }
  const text = `${where}: node [${nodeId}] does not answer, so its copy cannot be identified; start the node first`;
  throw new MasterError("wrong_state", text, details);
}

/** Returns at most one copy of each shard on each node. */
function reportedCopiesOf(
  { name, uuid }: RequestedIndex,
  { state, reportedCopies }: Sources,
): ShardHolding[] {
  return state.nodes.sortedValues().flatMap((node) => {
    const { nodeId, dangling } = node;
    const names = new Map(unlistedShardNumbers(node).map((shard) => [shard, name]));
    for (const one of dangling)
      if (belongsTo(one, { name, uuid })) names.set(one.shard, one.indexName);
    return [...names].flatMap(([shard, indexName]) => {
      const copy = reportedCopies(nodeId, shardKey(indexName, shard))?.find((one) =>
        fitsUuid(one, uuid),
      );
      return copy === undefined ? [] : [{ ...copy, nodeId, shard }];
    });
  });
}

const allShardNumbers = Array.from({ length: limits.shardsPerIndexCountMax }, (_, shard) => shard);

/**
 * The cluster state lists a limited number of dangling shards per node. If the node's list has
 * reached this limit, it may be incomplete, so this returns all possible shard numbers to check.
 */
function unlistedShardNumbers({ dangling }: NodeRecord): readonly number[] {
  return dangling.length < limits.danglingShardsPerNodeMax ? [] : allShardNumbers;
}

function requireStoredCount(
  { name, shardsCount }: Pick<RequestedIndex, "name" | "shardsCount">,
  stored: StoredIndex | undefined,
): void {
  const count = stored?.index.settings.numberOfShards ?? shardsCount;
  if (shardsCount === 0 || shardsCount === count) return;
  const text = `index [${name}] had ${counted(count, "shard")}, not ${String(shardsCount)}`;
  throw new MasterError("invalid_argument", text, { index: name });
}

function shardsCountOf(
  { name, shardsCount, acceptDataLoss }: RequestedIndex,
  copies: readonly ShardHolding[],
  stored: StoredIndex | undefined,
): number {
  requireStoredCount({ name, shardsCount }, stored);
  if (stored !== undefined) return stored.index.settings.numberOfShards;
  const least = copies.reduce((count, { shard }) => Math.max(count, shard + 1), 0);
  const details = { index: name };
  if (shardsCount >= least) return shardsCount;
  if (shardsCount > 0) {
    const text = `index [${name}] had ${counted(least, "shard")} or more, not ${String(shardsCount)}`;
    throw new MasterError("invalid_argument", text, details);
  }
  if (acceptDataLoss) return least;
  const text =
    `specify how many shards index [${name}] had, because document routing depends on it (--shards); ` +
    `the reported shards imply at least ${String(least)}`;
  throw new MasterError("invalid_argument", text, details);
}

function fitsUuid({ indexUuid }: NodeReportedCopy, uuid: string): boolean {
  return indexUuid === "" || uuid === "" || indexUuid === uuid;
}
