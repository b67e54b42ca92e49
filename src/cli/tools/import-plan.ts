/**
 * Decides which nodes and indices the command `import` can take over from a Go master (the older
 * implementation). The action `take` imports an index, and `here` means that this cluster already
 * has the node or index. An import never creates an empty shard: if the node of one shard is
 * uncertain, the whole index is rejected.
 */
import { indexNameProblem } from "../../master/state/validation.js";
import {
  type GoCluster,
  type GoDataNodes,
  type GoIndex,
  type GoNode,
  shardName,
  type GoNodeReport,
} from "./go-cluster.js";
import { hostPortText } from "../../common/base/host-port.js";
import { commandLine } from "../../common/base/text.js";
import type { HostPort } from "../../common/config/model.js";
import type { NodeInfo__Output } from "../../common/generated/quidditch/master/NodeInfo.js";

export type PlannedIndex =
  | { readonly action: "take"; readonly nodeIds: readonly string[] }
  | { readonly action: "here" }
  | { readonly action: "refused"; readonly problem: string };

export interface IndexSources {
  /** UUIDs of the indices in this cluster, by name. */
  readonly ours: ReadonlyMap<string, string>;
  readonly nodes: ReadonlyMap<string, PlannedNode>;
  readonly dataNodes: Pick<GoDataNodes, "countDocuments">;
}

type ShardLocation = { readonly nodeId: string } | { readonly problem: string };

export async function planIndex(index: GoIndex, sources: IndexSources): Promise<PlannedIndex> {
  const { name, metadata, nodeIds } = index;
  const known = sources.ours.get(name);
  if (known !== undefined) {
    if (metadata.index_uuid === "" || metadata.index_uuid === known) return { action: "here" };
    const problem =
      `another index ${name} already exists here. Delete one of them, on the Go master or here: ` +
      commandLine`quidditch-admin index delete ${name}`;
    return { action: "refused", problem };
  }
  const problem = nameOrShardsProblem(index);
  if (problem !== undefined) return { action: "refused", problem };
  const found: string[] = [];
  for (const [shard, nodeId] of nodeIds.entries()) {
    const goShard = { index, shard, nodeId };
    const location =
      index.replicasCount > 0
        ? await locateReplicatedShard(goShard, sources)
        : locateSingleCopy(goShard, sources);
    if ("problem" in location) return { action: "refused", problem: location.problem };
    found.push(location.nodeId);
  }
  return { action: "take", nodeIds: found };
}

function nameOrShardsProblem({ name, nodeIds }: GoIndex): string | undefined {
  const wrong = indexNameProblem("index", name);
  if (wrong !== undefined) {
    return (
      `${wrong.message}. On each node with this index, stop the node, rename the directory ${name} in ` +
      "its data directory, and start it with these masters as master_addr. Then run: " +
      `quidditch-admin index adopt NEW-NAME --shards ${String(nodeIds.length)}`
    );
  }
  if (nodeIds.length > 0) return undefined;
  return `index ${name} has no shards, so it has no documents. Create it here`;
}

interface GoShard {
  readonly index: GoIndex;
  readonly shard: number;
  readonly nodeId: string;
}

/**
 * Finds the node of a shard without replicas, and accepts a node that is down, because the imported
 * shard will wait for it.
 */
function locateSingleCopy(
  { index: { name }, shard, nodeId }: GoShard,
  { nodes }: IndexSources,
): ShardLocation {
  const where = `shard ${String(shard)} of index ${name}`;
  if (nodeId === "") {
    const problem =
      `${where} was never assigned to a node, so documents may be missing. Create a new index here, and index the ` +
      "documents again";
    return { problem };
  }
  const node = nodes.get(nodeId);
  if (node === undefined) {
    const problem =
      `${where} is on node ${nodeId}, which has left the Go master. Start the node, or add its address: ` +
      commandLine`--node ${nodeId}=HOST:PORT`;
    return { problem };
  }
  if (node.action === "refused") {
    return { problem: `${where} is on node ${nodeId}, which cannot be imported yet` };
  }
  if (node.shown === undefined || node.shown.shards.has(shardName(name, shard))) return { nodeId };
  const problem =
    `${where} is missing on node ${nodeId}. Restore the directory ${name}/shard_${String(shard)} in the ` +
    "data directory of the node, and restart the node";
  return { problem };
}

/**
 * Finds the copy that has the documents of a shard with replicas. Writes only went to one copy, and
 * the Go master does not know which one.
 */
async function locateReplicatedShard(
  goShard: GoShard,
  { nodes, dataNodes }: IndexSources,
): Promise<ShardLocation> {
  const { index, shard, nodeId: listedNodeId } = goShard;
  const where = `shard ${String(shard)} of index ${index.name}`;
  const unresponsive = [...nodes.values()].filter(({ shown }) => shown === undefined);
  if (unresponsive.length > 0) {
    const who = unresponsive.map(({ nodeId }) => nodeId).join(", ");
    const problem =
      `${where} has replicas, so all nodes must respond to find the copy with the documents. Start ` +
      `these nodes: ${who}`;
    return { problem };
  }
  const key = shardName(index.name, shard);
  const holders = [...nodes.values()].filter(({ shown }) => shown?.shards.has(key) === true);
  const nodesWithDocuments: string[] = [];
  for (const { nodeId, at, shown } of holders) {
    if (at === undefined) continue;
    const written = shown?.shards.get(key) ?? 0;
    const shardId = { indexName: index.name, shard };
    const count = written > 0 ? written : await dataNodes.countDocuments(at, shardId);
    if (count === undefined) {
      return {
        problem: `node ${nodeId} did not report the number of documents in ${where}; try again`,
      };
    }
    if (count > 0) nodesWithDocuments.push(nodeId);
  }
  if (nodesWithDocuments.length > 1) {
    const problem =
      `${where} has documents on several nodes (${nodesWithDocuments.join(", ")}). Decide which copy to keep. Stop ` +
      `the other nodes, and move the directory ${index.name}/shard_${String(shard)} out of their data ` +
      "directories";
    return { problem };
  }
  if (nodesWithDocuments[0] !== undefined) return { nodeId: nodesWithDocuments[0] };
  // No copy has documents, which proves that the shard is empty only if all copies were found.
  const holder = holders.find(({ nodeId }) => nodeId === listedNodeId) ?? holders[0];
  if (holder !== undefined && holders.length > index.replicasCount) {
    return { nodeId: holder.nodeId };
  }
  const problem =
    `no responding node has documents of ${where}, and some copies are missing. Start the stopped ` +
    "nodes. If the index is empty, delete it on the Go master and create it here";
  return { problem };
}

export interface PlannedNode {
  readonly nodeId: string;
  readonly at: HostPort | undefined;
  /** The ID and shards that the node reports, or undefined if it does not respond. */
  readonly shown: GoNodeReport | undefined;
  readonly action: "register" | "here" | "refused";
  /** Reason and remedy if `action` is `refused`. */
  readonly problem: string;
}

interface NodeSources {
  readonly go: GoCluster;
  readonly addresses: ReadonlyMap<string, HostPort>;
  /** Nodes that are registered in this cluster, by ID. */
  readonly ours: ReadonlyMap<string, NodeInfo__Output>;
  readonly dataNodes: Pick<GoDataNodes, "show">;
}

export async function planNodes(sources: NodeSources): Promise<ReadonlyMap<string, PlannedNode>> {
  const { go, addresses } = sources;
  const known = new Set(go.nodes.map(({ nodeId }) => nodeId));
  const named = [...addresses].flatMap(([nodeId, { host, port }]): GoNode[] =>
    known.has(nodeId) ? [] : [{ nodeId, host, port }],
  );
  const planned = await Promise.all([...go.nodes, ...named].map((node) => planNode(node, sources)));
  return new Map(planned.map((node) => [node.nodeId, node]));
}

async function planNode(node: GoNode, sources: NodeSources): Promise<PlannedNode> {
  const { nodeId, host, port } = node;
  const at = sources.addresses.get(nodeId) ?? (host === undefined ? undefined : { host, port });
  if (at === undefined) {
    const problem =
      `node ${nodeId} did not register a usable address on the Go master. Add it: ` +
      commandLine`--node ${nodeId}=HOST:${String(port)}`;
    return { nodeId, at, shown: undefined, action: "refused", problem };
  }
  const shown = await sources.dataNodes.show(at);
  if (shown !== undefined && shown.nodeId !== nodeId) {
    const problem =
      `node ${shown.nodeId} answers at ${hostPortText(at)}, not ${nodeId}. Add the correct address: ` +
      commandLine`--node ${nodeId}=HOST:PORT`;
    return { nodeId, at, shown: undefined, action: "refused", problem };
  }
  const known = sources.ours.get(nodeId);
  if (known === undefined) return { nodeId, at, shown, action: "register", problem: "" };
  return { nodeId, at, shown, ...(await compareRegistered(known, { at, shown }, sources)) };
}

async function compareRegistered(
  known: NodeInfo__Output,
  { at, shown }: { readonly at: HostPort; readonly shown: GoNodeReport | undefined },
  { dataNodes }: NodeSources,
): Promise<Pick<PlannedNode, "action" | "problem">> {
  const registeredAddress = { host: known.bind_addr, port: known.grpc_port };
  const alreadyRegistered = { action: "here", problem: "" } as const;
  if (hostPortText(registeredAddress) === hostPortText(at)) return alreadyRegistered;
  if (known.status === "NODE_STATUS_OFFLINE") return { action: "register", problem: "" };
  const other = await dataNodes.show(registeredAddress);
  if (other !== undefined && shown !== undefined && isSame(other, shown)) return alreadyRegistered;
  const problem =
    `node ID ${known.node_id} is used by two nodes: at ${hostPortText(registeredAddress)}, and for the Go master at ` +
    `${hostPortText(at)}. Change the node_id of one of them, and restart it`;
  return { action: "refused", problem };
}

/**
 * True if both reports come from the same node, judged by ID and shards, because two nodes can have
 * the same ID by mistake.
 */
function isSame(one: GoNodeReport, other: GoNodeReport): boolean {
  return (
    one.nodeId === other.nodeId &&
    one.shards.size === other.shards.size &&
    [...one.shards.keys()].every((key) => other.shards.has(key))
  );
}
