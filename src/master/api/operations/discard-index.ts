/** Handler of DiscardIndex, which deletes dangling shards and names their own documents. */
import { MasterError, throwIfRejected } from "../../../common/base/errors.js";
import type { LeaderQueries } from "../../leader/controller.js";
import type { DiscardedShard__Output as DiscardedShard } from "../../../common/generated/quidditch/master/DiscardedShard.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import type { HandlerRequest, ResponseOf } from "../../../common/net/protocol/methods.js";
import { shardKey } from "../../placement/view/cluster-view.js";
import { chooseCopy } from "../../placement/view/copy-choice.js";
import type { IndexDiscard, StrayShard } from "../../state/commands/adoption.js";
import type { ClusterState, DanglingShard, NodeRecord } from "../../../common/model/model.js";
import { upgradeNeeded } from "../../state/versions.js";
import { parallelCallsCountMax } from "../limits.js";
import { shardText } from "../words.js";
import type { AllocationDeps } from "./allocation-deps.js";
import { requireText } from "./convert.js";
import { CopyLosses } from "./copy-losses.js";
import { isInTombstone, requireDryRunSucceeds } from "./dangling-indices.js";
import { writeOptions } from "./indices.js";
import type { AtLeader } from "./leader-calls.js";
import { primaryAmong, type ShardHolding } from "./node-queries.js";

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
    shards: await describeLosses(command, state, deps.leaderQueries),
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

/** Compares each copy with the primary or, without one, with the best copy that remains. */
async function describeLosses(
  { name, uuid, shards }: IndexDiscard,
  state: ClusterState,
  queries: Pick<LeaderQueries, "reportedCopies" | "clientOf">,
): Promise<DiscardedShard[]> {
  const deleted = Map.groupBy(shards, ({ shard }) => shard);
  const texts = new Map<StrayShard, string>();
  const losses = new CopyLosses(queries);
  await forEachLimited(deleted, parallelCallsCountMax, async ([shard, strays]) => {
    const all = await losses.copiesOf(state, { indexName: name, indexUuid: uuid, shard });
    const remaining = all
      .filter(({ nodeId }) => strays.every((one) => one.nodeId !== nodeId))
      .filter((copy) => !isObsolete(state, name, copy));
    const kept = primaryAmong(state, name, remaining) ?? chooseCopy(remaining).ranked[0];
    for (const stray of strays) {
      const copy = all.find(({ nodeId }) => nodeId === stray.nodeId);
      if (copy !== undefined) texts.set(stray, await losses.describe(copy, kept));
    }
  });
  return shards.map((stray) => {
    const text = texts.get(stray);
    return {
      node_id: stray.nodeId,
      shard_id: stray.shard,
      ...(text !== undefined && { lost_text: text }),
    };
  });
}

/** True if the cluster will delete or overwrite the copy without another command. */
function isObsolete(state: ClusterState, indexName: string, copy: ShardHolding): boolean {
  const {
    copies = [],
    superseded = [],
    inSync,
  } = state.indices.get(indexName)?.shards[copy.shard] ?? {};
  const isKnown = [...copies, ...superseded].some((one) => one.allocationId === copy.allocationId);
  return isKnown ? inSync?.includes(copy.allocationId) !== true : isInTombstone(state, copy);
}

interface DanglingCopy {
  readonly node: NodeRecord;
  readonly dangling: DanglingShard;
}

/** `index` is a name or a UUID. */
function discardCommand(
  { index_name: index, node_ids: nodeIds, shard_id: shardId }: HandlerRequest<"DiscardIndex">,
  state: ClusterState,
  queries: Pick<LeaderQueries, "reportedCopies">,
): IndexDiscard {
  const named = [...state.nodes.sortedValues()]
    .filter(({ nodeId }) => nodeIds.length === 0 || nodeIds.includes(nodeId))
    .flatMap((node) => node.dangling.map((dangling) => ({ node, dangling })))
    .filter(
      (one) => (shardId ?? one.dangling.shard) === one.dangling.shard && !isInUse(one, state),
    );
  const byUuid = named.filter(({ dangling }) => dangling.indexUuid === index);
  const found =
    byUuid.length > 0 ? byUuid : named.filter((one) => one.dangling.indexName === index);
  const [first] = found;
  if (first === undefined) {
    const what =
      shardId === undefined ? "dangling shards" : `the dangling shard ${String(shardId)}`;
    const text = `no data node holds ${what} of an index [${index}]; GET /_dangling lists them`;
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
