/**
 * A program that runs the requested number of data nodes. Each listens on its own address, holds
 * the copies that the state assigns to it, executes every order immediately, and reports recovered
 * copies to the leader. They store nothing on disk but follow the protocol, so the leader does the
 * same work as for real nodes.
 */
import { Socket } from "node:net";

import { credentials, type sendUnaryData, type ServerUnaryCall } from "@grpc/grpc-js";

import { assertDefined } from "../../../src/common/base/assert.js";
import type { DataServiceHandlers } from "../../../src/common/generated/quidditch/data/DataService.js";
import type { DataCalls } from "../../../src/node/library/network/calls.js";
import type { ShardOrder__Output } from "../../../src/common/generated/quidditch/data/ShardOrder.js";
import type { ShardStats } from "../../../src/common/generated/quidditch/data/ShardStats.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { surfacesState } from "./large-state.js";
import { serveDataNodes } from "./node-server.js";

const documentsCount = 1_000_000;
const shardBytes = 10 * 2 ** 30;
const diskBytes = 4 * 2 ** 40;

interface Node {
  readonly nodeId: string;
  /** By index and number. */
  readonly shards: Map<string, ShardStats>;
  clusterUuid: string;
  epoch: number;
}

/** By address, as the leader dials them. */
const nodes = new Map<string, Node>();

/** Client for the leader; set once the leader has started. */
let master: InstanceType<typeof wire.MasterService> | undefined;

async function run(): Promise<void> {
  // The dialled address identifies the node.
  const listen = serveDataNodes(handlers, ({ socket }) =>
    socket instanceof Socket ? nodes.get(socket.localAddress ?? "") : undefined,
  );
  // A port that is free here is also free on the unused addresses.
  const port = await listen("127.0.0.1", 0);
  const state = surfacesState(Number(process.argv[2]), port);
  const byId = new Map<string, Node>();
  for (const { nodeId, bindAddr } of state.nodes.values()) {
    const node = { nodeId, shards: new Map<string, ShardStats>(), clusterUuid: "", epoch: 0 };
    byId.set(nodeId, node);
    nodes.set(bindAddr, node);
  }
  for (const { name, uuid, shards } of state.indices.values()) {
    for (const { number, primaryTerm, version, copies } of shards) {
      for (const { nodeId, allocationId, role } of copies) {
        byId.get(nodeId)?.shards.set(keyOf(name, number), {
          index_name: name,
          shard_id: number,
          index_uuid: uuid,
          allocation_id: allocationId,
          is_primary: role === "primary",
          primary_term: primaryTerm,
          shard_version: version,
          ...started,
        });
      }
    }
  }
  for (const address of nodes.keys()) await listen(address, port);
  process.on("message", (grpcAddress: string) => {
    master = new wire.MasterService(grpcAddress, credentials.createInsecure());
  });
  process.send?.({ port });
}

const started = {
  state: "SHARD_STATE_STARTED" as const,
  docs_count: documentsCount,
  size_bytes: shardBytes,
  write_block: false,
} satisfies ShardStats;

const handlers: Pick<DataServiceHandlers, keyof DataCalls> = {
  GetNodeStats: answering((node, { include_shards, cluster_uuid, epoch }) => {
    node.clusterUuid = cluster_uuid ?? node.clusterUuid;
    node.epoch = Math.max(epoch ?? 0, node.epoch);
    const { size: count } = node.shards;
    return {
      node_id: node.nodeId,
      total_shards: count,
      total_docs: count * documentsCount,
      total_size_bytes: count * shardBytes,
      cpu_usage_percent: 30,
      memory_usage_percent: 50,
      cluster_uuid: node.clusterUuid,
      epoch: node.epoch,
      disk_total_bytes: diskBytes,
      disk_used_bytes: count * shardBytes,
      disk_usage_percent: 25,
      search_queries_per_sec: 100,
      indexing_rate_per_sec: 1_000,
      shards: include_shards ? [...node.shards.values()] : [],
    };
  }),
  CreateShard: answering((node, { index_name, shard_id, is_primary, order, source }) => {
    if (source === "RECOVERY_SOURCE_PEER") tellStarted(node, index_name, shard_id, order);
    node.shards.set(keyOf(index_name, shard_id), {
      index_name,
      shard_id,
      is_primary,
      ...signed(order),
      ...started,
      shard_version: 0,
    });
    return { acknowledged: true };
  }),
  UpdateShard: answering((node, request) => {
    const { index_name, shard_id, is_primary, order, shard_version, write_block } = request;
    const key = keyOf(index_name, shard_id);
    const known = node.shards.get(key);
    const told = { is_primary, shard_version, write_block: write_block ?? false };
    if (known !== undefined) node.shards.set(key, { ...known, ...told, ...signed(order) });
    return { acknowledged: true };
  }),
  DeleteShard: answering((node, { index_name, shard_id }) => {
    node.shards.delete(keyOf(index_name, shard_id));
    return { acknowledged: true };
  }),
  GetShardInfo: answering((_node, { index_name, shard_id }) => {
    return { index_name, shard_id, state: "SHARD_STATE_STARTED" };
  }),
  GetShardStats: answering((_node, { index_name, shard_id }) => ({ index_name, shard_id })),
  RefreshShard: answering(() => ({ acknowledged: true })),
  FlushShard: answering(() => ({ acknowledged: true })),
  Search: answering(() => ({})),
};

/** Reports after the response to the order, because a copy starts only after it is accepted. */
function tellStarted(
  { nodeId }: Node,
  indexName: string,
  shard: number,
  order: ShardOrder__Output | null,
): void {
  const subject = { node_id: nodeId, index_name: indexName, shard_id: shard, ...signed(order) };
  setImmediate(() => {
    // If this call fails, the node's next report informs the leader.
    master?.ReportShardStarted(subject, () => undefined);
  });
}

function signed(order: ShardOrder__Output | null): ShardStats {
  const { index_uuid, allocation_id, primary_term } = assertDefined(order ?? undefined, "signed");
  return { index_uuid, allocation_id, primary_term };
}

function keyOf(indexName: string, shard: number): string {
  return `${indexName}/${String(shard)}`;
}

function answering<Request, Response>(
  answer: (node: Node, request: Request) => Response,
): (call: ServerUnaryCall<Request, Response>, reply: sendUnaryData<Response>) => void {
  return (call, reply) => {
    const { caller } = call as unknown as { readonly caller: Node | undefined };
    reply(null, answer(assertDefined(caller, "calls come to addresses of nodes"), call.request));
  };
}

await run();
