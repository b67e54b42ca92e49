/**
 * `/_dangling`: shards on data nodes that the cluster state neither lists nor marks for deletion.
 * After a cluster was replaced, these can be all shards of the old one. Clients can adopt them as
 * an index or delete them. Data nodes do not store index settings, so an adopted index has the
 * default settings, and as many shards as the nodes report.
 */
import { MasterError } from "../../../base/errors.js";
import { sortedStrings } from "../../../base/sorted.js";
import type { ClusterState, DanglingShard } from "../../../state/model/model.js";
import { LazyJson, type Member } from "../../rest/lazy-json.js";
import { flagOf } from "../../rest/parameters.js";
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
    summary: "Shards on data nodes that the cluster state neither lists nor marks for deletion",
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
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shards: { readonly node_id: string; readonly shard: number }[];
}

function* danglingBody(state: ClusterState): Generator<undefined, LazyJson> {
  const entries = new Map<string, DanglingIndex>();
  for (const node of state.nodes.sortedValues()) {
    for (const { indexName, indexUuid, shard } of node.dangling) {
      const key = JSON.stringify([indexName, indexUuid]);
      const entry = entries.get(key) ?? { indexName, indexUuid, shards: [] };
      entries.set(key, entry);
      entry.shards.push({ node_id: node.nodeId, shard });
    }
    yield;
  }
  const nodesCount = state.nodes.size;
  const members: Member[] = [
    ["_nodes", { total: nodesCount, successful: nodesCount, failed: 0 }],
    ["cluster_name", state.clusterName],
    ["dangling_indices", new LazyJson("[]", entryMembers(entries))],
  ];
  return new LazyJson("{}", members);
}

function* entryMembers(entries: ReadonlyMap<string, DanglingIndex>): Generator<Member, undefined> {
  for (const key of sortedStrings(entries.keys())) {
    const entry = entries.get(key);
    if (entry !== undefined) yield ["", entryBody(entry)];
  }
}

function entryBody(entry: DanglingIndex): object {
  return {
    index_name: entry.indexName,
    index_uuid: entry.indexUuid,
    node_ids: sortedStrings(new Set(entry.shards.map((shard) => shard.node_id))),
    shards: entry.shards,
  };
}

async function adopt(change: ChangeRequest, { api }: HttpDeps): Promise<unknown> {
  const { query, context } = change;
  if (!flagOf(query, "accept_data_loss")) {
    const text =
      "accept_data_loss must be set to true: documents are routed by the number of shards, and the " +
      "index gets only as many shards as data nodes report now; to set the number, use " +
      "`quidditch-admin index adopt`";
    throw new MasterError("invalid_argument", text);
  }
  const { state } = await change.read();
  const index = change.part("index_uuid");
  const found = danglingOf(index, state);
  if (found === undefined) throw notDangling(index);
  const { indexName, indexUuid } = found;
  const request = { index_name: indexName, index_uuid: indexUuid, accept_data_loss: true };
  await api.call("AdoptIndex", request, context);
  return { acknowledged: true };
}

async function discard(change: ChangeRequest, { api }: HttpDeps): Promise<unknown> {
  const { query, context } = change;
  if (!flagOf(query, "accept_data_loss")) {
    const text = "accept_data_loss must be set to true: the documents are deleted permanently";
    throw new MasterError("invalid_argument", text);
  }
  const { state } = await change.read();
  const index = change.part("index_uuid");
  if (danglingOf(index, state) === undefined) throw notDangling(index);
  const request = { index_name: index, accept_data_loss: true };
  await api.call("DiscardIndex", request, context);
  return { acknowledged: true };
}

/** OpenSearch clients expect status 400 and the words "No dangling index found for UUID". */
function notDangling(index: string): MasterError {
  const text = `No dangling index found for UUID [${index}]; GET /_dangling lists them`;
  return new MasterError("invalid_argument", text);
}

/**
 * Searches by UUID or by name, because existing releases of the data node report no UUID. After a
 * match by name, `indexUuid` is empty in the result.
 */
function danglingOf(index: string, { nodes }: ClusterState): DanglingShard | undefined {
  for (const { dangling } of nodes.values()) {
    const found = dangling.find((one) => one.indexUuid === index || one.indexName === index);
    if (found !== undefined) return found.indexUuid === index ? found : { ...found, indexUuid: "" };
  }
  return undefined;
}
