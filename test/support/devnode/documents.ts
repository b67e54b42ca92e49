/** Writes and lists documents in shard 0 of an index in a simulated cluster. */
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
