/**
 * `/_dangling`: shards on data nodes that the cluster state neither lists nor plans to delete.
 * After a cluster was replaced, these can be all shards of the old one. Clients can adopt them as
 * an index or delete them. If its copies have no stored record, an adopted index has the default
 * settings, and as many shards as the nodes report.
 */
import { MasterError } from "../../../../common/base/errors.js";
import { sortedBy, sortedStrings } from "../../../../common/base/sorted.js";
import type { ClusterState, DanglingShard } from "../../../../common/model/model.js";
import { LazyJson, lazyObject, type Member } from "../../../../common/rest/lazy-json.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import {
  changeRoute,
  readRoute,
  type ApiRoute,
  type ChangeRequest,
  type HttpDeps,
} from "../../rest/route.js";
import {
  acknowledged,
  count,
  listOf,
  object,
  outcomeCountsSchema,
  responseBody,
  text,
} from "../../rest/schema.js";

export const danglingRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_dangling"],
    summary: "Shards on data nodes that the cluster state neither lists nor plans to delete",
    response: responseBody(
      "DanglingShards",
      object({
        _nodes: outcomeCountsSchema,
        cluster_name: text,
        dangling_indices: listOf(
          object({
            index_name: text,
            index_uuid: text,
            node_ids: listOf(text),
            shards: listOf(object({ node_id: text, shard: count })),
          }),
        ),
      }),
    ),
    respond: async ({ view, slicer }) => ({ body: await slicer.runAll(danglingBody(view.state)) }),
  }),
  changeRoute({
    methods: ["POST"],
    paths: ["/_dangling/:index_uuid"],
    operation: "AdoptIndex",
    summary: "Create an index from its dangling shards",
    parameters: ["accept_data_loss"],
    response: acknowledged,
    respond: adopt,
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: ["/_dangling/:index_uuid"],
    operation: "DiscardIndex",
    summary: "Delete the dangling shards of an index",
    parameters: ["accept_data_loss"],
    response: acknowledged,
    status: 202,
    respond: discard,
  }),
];

interface DanglingIndex {
  readonly index_name: string;
  readonly index_uuid: string;
  readonly shards: { readonly node_id: string; readonly shard: number }[];
}

function* danglingBody(state: ClusterState): Generator<undefined, LazyJson> {
  const entries = new Map<string, DanglingIndex>();
  for (const node of state.nodes.sortedValues()) {
    for (const { indexName, indexUuid, shard } of node.dangling) {
      const key = JSON.stringify([indexName, indexUuid]);
      const entry = entries.get(key) ?? {
        index_name: indexName,
        index_uuid: indexUuid,
        shards: [],
      };
      entries.set(key, entry);
      entry.shards.push({ node_id: node.nodeId, shard });
    }
    yield;
  }
  const nodesCount = state.nodes.size;
  return lazyObject({
    _nodes: { total: nodesCount, successful: nodesCount, failed: 0 },
    cluster_name: state.clusterName,
    dangling_indices: new LazyJson("[]", entryMembers(entries)),
  });
}

function* entryMembers(entries: ReadonlyMap<string, DanglingIndex>): Generator<Member, undefined> {
  for (const [, { shards, ...names }] of sortedBy(entries, ([key]) => key)) {
    const nodeIds = sortedStrings(new Set(shards.map((shard) => shard.node_id)));
    yield ["", { ...names, node_ids: nodeIds, shards }];
  }
}

async function adopt(change: ChangeRequest, { api }: HttpDeps): Promise<unknown> {
  const loss =
    "documents are routed by the number of shards, and the index gets only as many shards as " +
    "data nodes report now; to set the number, use `quidditch-admin index adopt`";
  const { indexName, indexUuid } = await requestedIndex(change, loss);
  const request = { index_name: indexName, index_uuid: indexUuid, accept_data_loss: true };
  await api.call("AdoptIndex", request, change.context);
  return { acknowledged: true };
}

async function discard(change: ChangeRequest, { api }: HttpDeps): Promise<unknown> {
  await requestedIndex(change, "the documents are deleted permanently");
  const request = { index_name: change.part("index_uuid"), accept_data_loss: true };
  await api.call("DiscardIndex", request, change.context);
  return { acknowledged: true };
}

/**
 * Searches by UUID or by name, because existing releases of the data node report no UUID. After a
 * match by name, `indexUuid` is empty in the result. `loss` explains why the request must set
 * `accept_data_loss`.
 */
async function requestedIndex(change: ChangeRequest, loss: string): Promise<DanglingShard> {
  if (!flagOf(change.query, "accept_data_loss")) {
    throw new MasterError("invalid_argument", `accept_data_loss must be set to true: ${loss}`);
  }
  const { state } = await change.read();
  const index = change.part("index_uuid");
  for (const { dangling } of state.nodes.values()) {
    const found = dangling.find((one) => one.indexUuid === index || one.indexName === index);
    if (found !== undefined) return found.indexUuid === index ? found : { ...found, indexUuid: "" };
  }
  // OpenSearch clients expect status 400 and the words "No dangling index found for UUID".
  const text = `No dangling index found for UUID [${index}]; GET /_dangling lists them`;
  throw new MasterError("invalid_argument", text);
}
