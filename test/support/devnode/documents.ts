/** Documents in the only shard of an index of a simulated cluster: written, and looked up. */
import type { DevNodeCluster } from "./dev-node-cluster.js";

/** Writes one, and lets the time pass that it takes; whether it was acknowledged. */
export async function writeDocument(
  cluster: DevNodeCluster,
  indexName: string,
  id: string,
  body = `body of ${id}`,
): Promise<boolean> {
  const written = cluster.write(indexName, 0, { id, body });
  await cluster.clock.advanceUntil(() => cluster.writesUnderWay === 0, 30_000);
  return written;
}

/** The ids of those that a node holds, sorted. */
export function documentIdsOn(
  cluster: DevNodeCluster,
  indexName: string,
  nodeId: string,
): string[] {
  const { uuid } = cluster.plane.cluster.index(indexName);
  const documents = cluster.node(nodeId).documents(uuid, 0);
  return documents.map(({ id }) => id).sort();
}
