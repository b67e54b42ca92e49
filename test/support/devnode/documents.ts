/** Writes and lists documents in shard 0 of an index in a simulated cluster. */
import { inBackground } from "../cli/simulated-rollout.js";
import type { DevNodeCluster } from "./dev-node-cluster.js";

/** Writes, and advances virtual time until no write is pending. True if acknowledged. */
export async function writeDocument(
  cluster: DevNodeCluster,
  indexName: string,
  id: string,
  body = `body of ${id}`,
): Promise<boolean> {
  const pendingWrite = cluster.write(indexName, 0, { id, body });
  await cluster.clock.advanceUntil(() => cluster.pendingWritesCount === 0, 30_000);
  return pendingWrite;
}

/** Returns the sorted IDs of the documents on a node. */
export function documentIdsOn(
  cluster: DevNodeCluster,
  indexName: string,
  nodeId: string,
): string[] {
  const { uuid } = cluster.plane.fixture.index(indexName);
  const documents = cluster.node(nodeId).documents(uuid, 0);
  return documents.map(({ id }) => id).sort();
}

/**
 * Writes a new document to shard 0 every 20 ms. The returned function stops the writes, and lists
 * the duplicate primaries that existed at any of them.
 */
export function keepWriting(cluster: DevNodeCluster, indexName: string): () => string[] {
  const duplicates: string[] = [];
  let count = 0;
  const write = (): void => {
    count += 1;
    for (const text of cluster.duplicatePrimaries()) duplicates.push(text);
    inBackground(cluster.write(indexName, 0, { id: `d${String(count)}`, body: "text" }));
    timer = cluster.clock.after(20, write);
  };
  let timer = cluster.clock.after(0, write);
  return () => {
    timer.cancel();
    return duplicates;
  };
}
