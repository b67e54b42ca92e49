/** Writes documents through `quidditch-node`, and checks that searches and copies have them. */
import { expect } from "vitest";

import { bulk, idsFrom, untilGreen } from "./node/cluster-requests.js";
import { send } from "./node/http-requests.js";
import type { ProcessCluster, StartedNode } from "./process-cluster.js";
import { storedContents } from "./node/stored-contents.js";
import { eventually } from "./processes.js";

const patienceMs = 60_000;

/** Returns the IDs. Repeats the request while a primary is missing. */
export async function writeDocuments(
  node: StartedNode,
  index: string,
  ids: readonly string[] = idsFrom(0, 100),
  sourceOf: (id: string) => object = (id) => ({ title: `title of ${id}` }),
): Promise<readonly string[]> {
  const documents = ids.map((id) => [id, sourceOf(id)] as const);
  const write = (): Promise<true> => bulk(node, index, documents).then(() => true);
  await eventually(`${index} accepts documents`, write, patienceMs);
  return ids;
}

/** Returns the sorted IDs of all documents, as soon as each shard responds. */
export function searchIds(node: StartedNode, index: string): Promise<string[]> {
  const route = `POST /${index}/_search?allow_partial_search_results=false`;
  const search = async (): Promise<string[]> => {
    type Hits = { readonly hits: { readonly hits: readonly { readonly _id: string }[] } };
    const { status, body } = await send<Hits>(node, route, { size: 10_000, _source: false });
    if (status !== 200) throw new Error(JSON.stringify(body));
    return body.hits.hits.map(({ _id }) => _id).sort();
  };
  return eventually(`all shards of ${index} respond`, search, patienceMs);
}

/**
 * Expects that a search finds exactly these documents, and that all copies of a shard are equal.
 * Kills the nodes to read their disks.
 */
export async function expectOnEachCopy(
  cluster: ProcessCluster,
  idsByIndex: Readonly<Record<string, readonly string[]>>,
): Promise<void> {
  for (const [index, ids] of Object.entries(idsByIndex)) {
    await untilGreen(cluster, index);
    expect(await searchIds(cluster.node(), index)).toEqual([...ids].sort());
  }
  type Row = Readonly<Record<"index" | "shard" | "node", string>>;
  const route = `GET /_cat/shards/${Object.keys(idsByIndex).join()}?format=json`;
  const { body: rows } = await send<Row[]>(cluster.masterHttp(), route);
  // A paused node cannot delete or change a copy in reaction to the end of another one.
  for (const node of cluster.nodes) node.process.signal("SIGSTOP");
  await Promise.all(cluster.nodes.map((node) => node.process.kill()));
  const dataDirs = cluster.nodes.map(({ dataDir }) => dataDir);
  const stored = await storedContents(dataDirs, (index) => index in idsByIndex);
  for (const [shard, copies] of Map.groupBy(rows, (row) => `${row.index}/${row.shard}`)) {
    const hashes = copies.map((row) => {
      // The row of a moving copy continues with its target.
      const [nodeId] = row.node.split(" ");
      const dataDir = cluster.nodes.find((node) => node.nodeId === nodeId)?.dataDir;
      return stored.find((one) => one.dataDir === dataDir && `${one.index}/${one.shard}` === shard)
        ?.hash;
    });
    expect(hashes[0], shard).toBeDefined();
    expect(hashes, shard).toEqual(hashes.map(() => hashes[0]));
  }
}
