/** Says which node has the primary of a document. */

export interface PrimaryPlace {
  readonly nodeId: string;
  /** As `host:port`. */
  readonly address: string;
}

export interface IndexRoute {
  readonly uuid: string;
  /** Cluster version of the last change of the index, apart from its shards. */
  readonly version?: number;
  readonly shardsCount: number;
  readonly isClosed: boolean;
  /** True if neither the index nor the cluster has a block. A primary learns this a moment later. */
  readonly isWritable?: boolean;
  /** Undefined while the shard has no started primary. */
  primaryOf(shard: number): PrimaryPlace | undefined;
}

/** A view of the cluster state, which can be outdated. */
export interface Routing {
  /** False until a master has sent the state. */
  readonly isKnown: boolean;
  find(indexName: string): IndexRoute | undefined;
}

export function oldStateText(node: string): string {
  return `${node} has an old cluster state, because it cannot reach a master; check its connection to the masters`;
}

/** The 32-bit FNV-1a hash of the ID selects the shard, as in Quidditch's coordination nodes. */
export function shardOf(id: string, shardsCount: number): number {
  if (shardsCount === 1) return 0;
  let hash = 0x811c9dc5;
  for (const byte of Buffer.from(id)) hash = Math.imul(hash ^ byte, 0x01000193);
  return (hash >>> 0) % shardsCount;
}
