/** Reads from data nodes, for the handlers that adopt, compare and delete copies. */
import { MasterError } from "../../../common/base/errors.js";
import { type LeaderQueries, withLaterPrimaries } from "../../leader/controller.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import { shardKey } from "../../placement/view/cluster-view.js";
import type { HeldCopy } from "../../placement/view/copy-choice.js";
import type { StoredIndex } from "../../state/encoding/stored-index.js";
import { activePrimary } from "../../state/indices/shard-copies.js";
import type { ClusterState, ShardRef } from "../../../common/model/model.js";
import { LeadershipEndedError } from "../call-errors.js";
import { nodeCallMs, parallelCallsCountMax } from "../limits.js";
import { listed } from "../words.js";

type Queries = Pick<LeaderQueries, "clientOf" | "view">;
type DataNodeClient = NonNullable<ReturnType<Queries["clientOf"]>>;

/** Each call ends within its deadline, so none needs to be cancelled. */
export function nodeCallLimits(): { readonly deadlineMs: number; readonly signal: AbortSignal } {
  return { deadlineMs: nodeCallMs, signal: new AbortController().signal };
}

/**
 * A registration replaces the client of a node, which ends its calls. The read is then repeated
 * once. Returns undefined if the node has no client.
 *
 * @throws LeadershipEndedError if the read fails and this member no longer leads. The end of a
 * leadership closes all clients, so that failure does not show that the node is down.
 */
export async function readFromNode<Response extends { readonly ok: boolean }>(
  queries: Queries,
  nodeId: string,
  read: (client: DataNodeClient) => Promise<Response> | undefined,
): Promise<Response | undefined> {
  const client = queries.clientOf(nodeId);
  let response = await (client && read(client));
  const next = queries.clientOf(nodeId);
  if (response?.ok !== true && next !== undefined && next !== client) response = await read(next);
  if (response?.ok !== true && queries.view() === undefined) throw new LeadershipEndedError();
  return response;
}

export interface ShardHolding extends HeldCopy {
  readonly shard: number;
}

/** Returns the copies of a shard that the nodes which respond have reported. */
export function holdingsOf(
  { nodes }: ClusterState,
  { indexName, indexUuid, shard }: ShardRef,
  queries: Pick<LeaderQueries, "reportedCopies">,
): ShardHolding[] {
  return [...nodes.values()].flatMap(({ nodeId, dangling }) => {
    // A node that has missed the renaming of a dangling index reports another name.
    const listedName = dangling.find(
      (one) => one.indexUuid === indexUuid && one.shard === shard,
    )?.indexName;
    const copy = [indexName, listedName ?? indexName]
      .flatMap((name) => queries.reportedCopies(nodeId, shardKey(name, shard)) ?? [])
      .find((one) => one.indexUuid === indexUuid);
    return copy === undefined ? [] : [{ ...copy, nodeId, shard }];
  });
}

/** Returns the copy that the state has as the active primary. */
export function primaryAmong<Copy extends ShardHolding>(
  { indices }: ClusterState,
  indexName: string,
  copies: readonly Copy[],
): Copy | undefined {
  return copies.find(({ shard, nodeId }) => {
    const record = indices.get(indexName)?.shards[shard];
    return record !== undefined && activePrimary(record)?.nodeId === nodeId;
  });
}

/** Prepares the copies for `chooseCopy`. */
export function withCurrentPrimaries<Copy extends ShardHolding>(
  copies: readonly Copy[],
  queries: Queries,
): Promise<Copy[]> {
  return withLaterPrimaries(copies, async (nodeId) => {
    const response = await readFromNode(queries, nodeId, (client) =>
      client.getNodeStats({ includeShards: true }, nodeCallLimits()),
    );
    return response?.ok === true ? response.value.shards : undefined;
  });
}

export interface IndexFacts {
  /** The newest record of the index. Undefined if no copy has one. */
  readonly stored: StoredIndex | undefined;
  /** The nodes that had the other copies of the shard, as far as this copy knows. */
  readonly peersOf: (copy: ShardHolding) => readonly string[];
}

/** @throws MasterError if a node that stores records does not respond. */
export async function indexFactsOf(
  { name, copies }: { readonly name: string; readonly copies: readonly ShardHolding[] },
  queries: Queries,
): Promise<IndexFacts> {
  const newestFirst = copies
    .filter(({ indexVersion }) => indexVersion !== undefined)
    .sort((a, b) => (b.indexVersion ?? 0) - (a.indexVersion ?? 0));
  const indexUuid = newestFirst[0]?.indexUuid ?? "";
  const nodeIds = [...new Set(newestFirst.map(({ nodeId }) => nodeId))];
  const peers = new Map<string, ReadonlyMap<number, readonly string[]>>();
  const describe = async (
    nodeId: string,
    includesRecord: boolean,
  ): Promise<StoredIndex | undefined> => {
    const query = { indexUuid, includesRecord };
    const response = await readFromNode(queries, nodeId, ({ records }) =>
      records?.describeIndex(query, nodeCallLimits()),
    );
    if (response?.ok !== true) return undefined;
    peers.set(nodeId, response.value.peerNodeIds);
    return response.value.stored;
  };
  let stored: StoredIndex | undefined;
  for (const nodeId of nodeIds) stored ??= await describe(nodeId, true);
  const others = nodeIds.filter((nodeId) => !peers.has(nodeId));
  await forEachLimited(others, parallelCallsCountMax, async (nodeId) => {
    await describe(nodeId, false);
  });
  const silentIds = nodeIds.filter((nodeId) => !peers.has(nodeId));
  if (silentIds.length > 0) {
    const text = `${listed(silentIds)} stopped responding; repeat the command`;
    throw new MasterError("wrong_state", text, { index: name });
  }
  return { stored, peersOf: ({ nodeId, shard }) => peers.get(nodeId)?.get(shard) ?? [] };
}
