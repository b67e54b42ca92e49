/**
 * AdoptIndex and DiscardIndex: recover or delete shards on data nodes that the cluster does not
 * use.
 */
import { MasterError } from "../../base/errors.js";
import type {
  AdoptedShard,
  IndexAdopt,
  IndexDiscard,
  StrayShard,
} from "../../state/commands/adoption.js";
import { type Command, dryRun } from "../../state/commands.js";
import { newIndexSettings } from "../../state/requested-settings.js";
import {
  type ClusterState,
  type DanglingShard,
  hasCapability,
  type NodeRecord,
} from "../../state/model.js";
import { upgradeNeeded } from "../../state/versions.js";
import type { AdoptIndexRequest__Output } from "../../net/protocol/gen/quidditch/master/AdoptIndexRequest.js";
import type { AdoptIndexResponse } from "../../net/protocol/gen/quidditch/master/AdoptIndexResponse.js";
import { firstReportRetryMs, firstReportWaitMs } from "../limits.js";
import type { AllocationDeps } from "./allocation-deps.js";
import type { CallContext } from "./call.js";
import { writeOptions } from "./indices.js";
import type { AtLeader } from "./leader-calls.js";
import { requireCount, requireText, toAskedSettings, toMappings } from "./convert.js";
import { pause } from "../../host/pause.js";
import { shardKey } from "../../placement/view/cluster-view.js";
import type { ShownShard } from "../../placement/view/leader-stats.js";
import { counted } from "../../base/counted.js";
import { compareStrings } from "../../base/sorted.js";
import { limits } from "../../state/limits.js";
import type { LeaderQueries } from "../../data-nodes/controller.js";
import type { DiscardIndexRequest__Output } from "../../net/protocol/gen/quidditch/master/DiscardIndexRequest.js";
import type { DiscardIndexResponse } from "../../net/protocol/gen/quidditch/master/DiscardIndexResponse.js";

export async function adoptIndex(
  request: AdoptIndexRequest__Output,
  { context, leader }: AtLeader,
  deps: AllocationDeps,
): Promise<AdoptIndexResponse> {
  const { view } = leader;
  const early = upgradeNeeded(view.state, "adoption", "taking over an index with its documents");
  if (early !== undefined) throw new MasterError(early.code, early.message, early.details);
  const name = requireText(request.index_name, "index_name");
  const given = request.settings === null ? undefined : toAskedSettings(request.settings);
  const { settings } = newIndexSettings(given ?? { fields: {}, named: {} }, view.state);
  await firstReports(request.node_ids, context, deps);
  const shownShards = deps.leaderQueries.shownShards.bind(deps.leaderQueries);
  const wanted = {
    name,
    uuid: request.index_uuid,
    nodeIds: request.node_ids,
    shardsCount: request.settings?.number_of_shards ?? 0,
    acceptDataLoss: request.accept_data_loss,
  };
  const found = findIndex(wanted, { state: view.state, shownShards, newId: deps.newId });
  const command: IndexAdopt = {
    kind: "index.adopt",
    name,
    uuid: found.uuid,
    aliases: request.aliases,
    settings: { ...settings, numberOfShards: found.shards.length },
    mappings: toMappings(request.mappings),
    state: request.is_closed ? "closed" : "open",
    createdAtMs: requireCount(request.created_at_ms, "created_at_ms") || nowMsOf(deps),
    shards: found.shards.map(({ nodeId, allocationId, primaryTerm }) => {
      return { nodeId, allocationId, primaryTerm };
    }),
  };
  if (request.dry_run) {
    requireAppliable(command, view.state, deps);
    return toAnswer(found, view.state.version);
  }
  const { version } = await deps.writer.write(command, writeOptions(context));
  const asked = { index: name, shards: found.shards.length, origin: context.origin };
  deps.log.info({ event: "index-adopted", ...asked }, "adopted an index with its documents");
  return toAnswer(found, version);
}

/** Waits briefly until newly registered nodes have reported their shards, unless they are down. */
async function firstReports(
  nodeIds: readonly string[],
  { deadlineMs, signal }: CallContext,
  { clock, leaderQueries }: AllocationDeps,
): Promise<void> {
  const endMs = Math.min(clock.monotonicMs() + firstReportWaitMs, deadlineMs);
  const isDue = (nodeId: string): boolean =>
    leaderQueries.nodeFigures(nodeId)?.isReachable === true &&
    leaderQueries.shownShards(nodeId, "") === undefined;
  while ([...new Set(nodeIds)].some(isDue) && clock.monotonicMs() < endMs && !signal.aborted) {
    await pause(clock, firstReportRetryMs);
  }
}

function requireAppliable(command: Command, state: ClusterState, deps: AllocationDeps): void {
  const { epoch } = deps.controlPlane.leader();
  const { result } = dryRun(state, command, { nowMs: nowMsOf(deps), uuid: deps.newId(), epoch });
  if (!result.ok) throw new MasterError(result.code, result.message, result.details);
}

function nowMsOf({ controlPlane }: AllocationDeps): number {
  return Math.max(0, Math.round(controlPlane.nowMs()));
}

function toAnswer({ uuid, shards }: FoundIndex, version: number): AdoptIndexResponse {
  return {
    index_uuid: uuid,
    cluster_version: version,
    shards: shards.map(({ nodeId, isAway }, shard) => {
      return { shard_id: shard, node_id: nodeId, is_away: isAway };
    }),
  };
}

interface WantedIndex {
  readonly name: string;
  /** Empty for the UUID that the data nodes report. */
  readonly uuid: string;
  /** 0 for the number that the data nodes report. */
  readonly shardsCount: number;
  /** One node for each shard, or empty to search all nodes. */
  readonly nodeIds: readonly string[];
  readonly acceptDataLoss: boolean;
}

interface FoundShard extends AdoptedShard {
  readonly isAway: boolean;
}

interface FoundIndex {
  readonly uuid: string;
  readonly shards: readonly FoundShard[];
}

interface Sources extends Pick<LeaderQueries, "shownShards"> {
  readonly state: ClusterState;
  readonly newId: () => string;
}

interface Shown {
  readonly node: NodeRecord;
  readonly copy: ShownShard;
}

/**
 * If several nodes have the same shard, the copy with the highest primary term is used. If that is
 * unclear, the operator has to accept that documents may be missing.
 *
 * @throws MasterError if a shard is missing or ambiguous.
 */
function findIndex(wanted: WantedIndex, sources: Sources): FoundIndex {
  const { name, nodeIds } = wanted;
  const uuid = wanted.uuid === "" ? uuidOf(wanted, sources) : wanted.uuid;
  const asked = { ...wanted, uuid };
  const shards =
    nodeIds.length > 0
      ? nodeIds.map((nodeId, shard) => shardOn(asked, { nodeId, shard }, sources))
      : shownAnywhere(asked, sources);
  if (shards.length === 0) {
    const text = `no data node shows a dangling shard of an index [${name}]; GET /_dangling lists them`;
    throw new MasterError("index_not_found", text, { index: name });
  }
  return { uuid: uuid === "" ? sources.newId() : uuid, shards };
}

/** Returns the UUID under which data nodes know the index. Empty if they know none. */
function uuidOf({ name, nodeIds }: WantedIndex, { state, shownShards }: Sources): string {
  const uuids = new Set<string>();
  for (const node of state.nodes.values()) {
    const { nodeId, dangling } = node;
    if (nodeIds.length > 0 && !nodeIds.includes(nodeId)) continue;
    for (const one of dangling) if (one.indexName === name) uuids.add(one.indexUuid);
    for (const shard of unlistedOn(node)) {
      for (const one of shownShards(nodeId, shardKey(name, shard)) ?? []) uuids.add(one.indexUuid);
    }
  }
  uuids.delete("");
  const [uuid = "", ...others] = uuids;
  if (others.length === 0) return uuid;
  const text = `data nodes hold shards of several indices [${name}]; name one of their uuids`;
  throw new MasterError("invalid_argument", `${text}: ${[...uuids].sort().join(", ")}`, {
    index: name,
  });
}

function shardOn(
  wanted: WantedIndex,
  { nodeId, shard }: { readonly nodeId: string; readonly shard: number },
  { state, shownShards, newId }: Sources,
): FoundShard {
  const where = `shard [${wanted.name}][${String(shard)}]`;
  const node = state.nodes.get(nodeId);
  const details = { index: wanted.name, shard, nodeId };
  if (node === undefined) {
    const text = `${where}: node [${nodeId}] is not registered; start it, or register it`;
    throw new MasterError("node_not_found", text, details);
  }
  const shown = shownShards(nodeId, shardKey(wanted.name, shard));
  if (shown !== undefined) {
    const copy = shown.find((one) => isOf(one, wanted));
    if (copy !== undefined) return placeOf({ node, copy }, newId);
    const text = `${where} is not on node [${nodeId}], so that its documents are not there`;
    throw new MasterError("wrong_state", text, details);
  }
  if (!hasCapability(node, "peer_recovery")) {
    return { nodeId, allocationId: newId(), primaryTerm: 0, isAway: true };
  }
  const text = `${where}: node [${nodeId}] does not answer, and only it knows its copy; start it first`;
  throw new MasterError("wrong_state", text, details);
}

function shownAnywhere(wanted: WantedIndex, sources: Sources): FoundShard[] {
  const byShard = new Map<number, Shown[]>();
  for (const node of sources.state.nodes.sortedValues()) {
    const listed = node.dangling.filter(({ indexName }) => indexName === wanted.name);
    for (const shard of [...listed.map((one) => one.shard), ...unlistedOn(node)]) {
      const copies = sources.shownShards(node.nodeId, shardKey(wanted.name, shard)) ?? [];
      const copy = copies.find((one) => isOf(one, wanted));
      const known = byShard.get(shard) ?? [];
      if (copy === undefined || known.some((one) => one.node === node)) continue;
      byShard.set(shard, [...known, { node, copy }]);
    }
  }
  if (byShard.size === 0) return [];
  const count = shardsCountOf(wanted, [...byShard.keys()]);
  const silent = [...sources.state.nodes.sortedValues()].filter(
    ({ nodeId, dangling }) => dangling.length > 0 && sources.shownShards(nodeId, "") === undefined,
  );
  return Array.from({ length: count }, (_, shard) => {
    const best = bestOf(wanted, shard, byShard.get(shard) ?? []);
    requireAll(wanted, shard, silent);
    return placeOf(best, sources.newId);
  });
}

/** Rejects the adoption if a node that does not respond may have a newer copy. */
function requireAll(
  { name, uuid, acceptDataLoss }: WantedIndex,
  shard: number,
  silent: readonly NodeRecord[],
): void {
  if (acceptDataLoss) return;
  const holder = silent.find(({ dangling }) =>
    dangling.some(
      (one) =>
        one.indexName === name &&
        one.shard === shard &&
        (one.indexUuid === "" || one.indexUuid === uuid),
    ),
  );
  if (holder === undefined) return;
  const text =
    `shard [${name}][${String(shard)}] is on node [${holder.nodeId}], too, which does not answer and ` +
    "may have the latest documents; start it, or accept that documents may be missing";
  throw new MasterError("wrong_state", text, { index: name, shard, nodeId: holder.nodeId });
}

const allNumbers = Array.from({ length: limits.shardsPerIndexCountMax }, (_, shard) => shard);

/**
 * The state lists a limited number of dangling shards for each node. If a list is full, all shard
 * numbers are searched.
 */
function unlistedOn({ dangling }: NodeRecord): readonly number[] {
  return dangling.length < limits.danglingShardsPerNodeMax ? [] : allNumbers;
}

function shardsCountOf(
  { name, shardsCount, acceptDataLoss }: WantedIndex,
  shown: number[],
): number {
  const least = Math.max(...shown) + 1;
  const details = { index: name };
  if (shardsCount >= least) return shardsCount;
  if (shardsCount > 0) {
    const text = `index [${name}] had ${counted(least, "shard")} or more, not ${String(shardsCount)}`;
    throw new MasterError("invalid_argument", text, details);
  }
  if (acceptDataLoss) return least;
  const text =
    `say how many shards index [${name}] had, because its documents are found by that number; ` +
    `nodes show the first ${String(least)}`;
  throw new MasterError("invalid_argument", text, details);
}

function bestOf(
  { name, acceptDataLoss }: WantedIndex,
  shard: number,
  all: readonly Shown[],
): Shown {
  const [best, next] = [...all].sort(
    (a, b) =>
      b.copy.primaryTerm - a.copy.primaryTerm ||
      b.copy.docsCount - a.copy.docsCount ||
      compareStrings(a.node.nodeId, b.node.nodeId),
  );
  const details = { index: name, shard };
  const where = `shard [${name}][${String(shard)}]`;
  if (best === undefined) {
    const text = `${where} is on no data node that responds: start the node that has it`;
    throw new MasterError("wrong_state", text, details);
  }
  const isClear = next === undefined || next.copy.primaryTerm < best.copy.primaryTerm;
  if (isClear || acceptDataLoss) return best;
  const who = all.map(({ node }) => node.nodeId).join(", ");
  const text =
    `${where} is on several nodes (${who}), and nothing tells which of them has all documents; ` +
    "stop those that do not count, or accept that documents may be missing";
  throw new MasterError("wrong_state", text, details);
}

function placeOf({ node, copy }: Shown, newId: () => string): FoundShard {
  const { allocationId, primaryTerm } = copy;
  const { nodeId } = node;
  return { nodeId, allocationId: allocationId || newId(), primaryTerm, isAway: false };
}

function isOf({ indexUuid, failure }: ShownShard, { uuid }: WantedIndex): boolean {
  return failure === "" && (indexUuid === "" || uuid === "" || indexUuid === uuid);
}

export async function discardIndex(
  request: DiscardIndexRequest__Output,
  { context, leader }: AtLeader,
  deps: AllocationDeps,
): Promise<DiscardIndexResponse> {
  const { state } = leader.view;
  const early = upgradeNeeded(state, "discarding", "deleting dangling shards");
  if (early !== undefined) throw new MasterError(early.code, early.message, early.details);
  const index = requireText(request.index_name, "index_name");
  const { node_ids: nodeIds, accept_data_loss: isAccepted, dry_run: isDryRun } = request;
  if (!isAccepted && !isDryRun) {
    const text = "accept_data_loss must be set to true: the documents are deleted for good";
    throw new MasterError("invalid_argument", text, { index });
  }
  const command = discardOf({ index, nodeIds }, state, deps.leaderQueries);
  const { uuid, shards } = command;
  const answer = {
    index_uuid: uuid,
    shards: shards.map(({ nodeId, shard }) => ({ node_id: nodeId, shard_id: shard })),
  };
  if (isDryRun) {
    requireAppliable(command, state, deps);
    return { ...answer, cluster_version: state.version };
  }
  const { version } = await deps.writer.write(command, writeOptions(context));
  const asked = { index: command.name, uuid, shards: shards.length, origin: context.origin };
  deps.log.info({ event: "index-discarded", ...asked }, "deleting dangling shards");
  return { ...answer, cluster_version: version };
}

interface Asked {
  /** Name or UUID. */
  readonly index: string;
  readonly nodeIds: readonly string[];
}

interface Found {
  readonly node: NodeRecord;
  readonly dangling: DanglingShard;
}

/** @throws MasterError if there are no such shards, or if they belong to several indices. */
function discardOf(
  { index, nodeIds }: Asked,
  state: ClusterState,
  queries: Pick<LeaderQueries, "shownShards">,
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
    const text = `data nodes hold shards of several indices [${index}]; name one of their uuids`;
    throw new MasterError("invalid_argument", `${text}: ${uuids.filter(Boolean).join(", ")}`);
  }
  const { indexName: name, indexUuid: uuid } = first.dangling;
  if (uuid === "") throw keepsFiles(first);
  return { kind: "index.discard", name, uuid, shards: found.map((one) => strayOf(one, queries)) };
}

/** True if the copy was adopted, and its node has not reported since. */
function isInUse({ node, dangling }: Found, { indices }: ClusterState): boolean {
  const index = indices.get(dangling.indexName);
  if (index === undefined || index.uuid !== dangling.indexUuid) return false;
  const copies = index.shards[dangling.shard]?.copies ?? [];
  return copies.some((copy) => copy.nodeId === node.nodeId && copy.state !== "UNASSIGNED");
}

function strayOf(
  { node: { nodeId }, dangling }: Found,
  queries: Pick<LeaderQueries, "shownShards">,
): StrayShard {
  const { indexName, indexUuid, shard } = dangling;
  const shown = queries.shownShards(nodeId, shardKey(indexName, shard));
  const copy = shown?.find((one) => one.indexUuid === indexUuid);
  if (copy !== undefined) return { nodeId, shard, allocationId: copy.allocationId };
  const where = `shard [${indexName}][${String(shard)}]`;
  const text =
    shown === undefined
      ? `${where}: node [${nodeId}] does not answer; start it, or name the nodes that are meant`
      : `${where}: node [${nodeId}] no longer holds it; ask again in a moment`;
  throw new MasterError("wrong_state", text, { index: indexName, shard, nodeId });
}

function keepsFiles({ node: { nodeId }, dangling: { indexName } }: Found): MasterError {
  const text =
    `node [${nodeId}] tells shards apart by their names and keeps their files; stop it, move the ` +
    `folder ${indexName} out of its data directory, and start it again`;
  return new MasterError("wrong_state", text, { index: indexName, nodeId });
}
