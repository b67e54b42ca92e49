/**
 * A program with as many data nodes as it is asked for. Each listens at an address of its own,
 * holds the copies that the state gives it, obeys every order at once, and tells the leader of
 * copies that it recovered. They keep nothing on disk and answer as the protocol wants it, so that
 * the leader has to do with them all that it does with real ones.
 */
import { Socket } from "node:net";

import { credentials, type sendUnaryData, type ServerUnaryCall } from "@grpc/grpc-js";

import { assertDefined } from "../../../src/base/assert.js";
import type { DataServiceHandlers } from "../../../src/net/protocol/gen/quidditch/data/DataService.js";
import type { DataCalls } from "../../../src/node-library/network/calls.js";
import type { ShardOrder__Output } from "../../../src/net/protocol/gen/quidditch/data/ShardOrder.js";
import type { ShardStats } from "../../../src/net/protocol/gen/quidditch/data/ShardStats.js";
import { wire } from "../../../src/net/protocol/load.js";
import { serveDataNodes } from "../node-server.js";
import { surfacesState } from "./large-state.js";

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

/** Where the leader serves; known once it has begun. */
let master: InstanceType<typeof wire.MasterService> | undefined;

async function run(): Promise<void> {
  // The address that was dialled tells which node is meant.
  const listen = serveDataNodes(handlers, ({ socket }) =>
    socket instanceof Socket ? nodes.get(socket.localAddress ?? "") : undefined,
  );
  // Any free port here is free at addresses that nobody uses.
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

/** Once the order is answered: a copy is complete after the node agreed to make it. */
function tellStarted(
  { nodeId }: Node,
  indexName: string,
  shard: number,
  order: ShardOrder__Output | null,
): void {
  const subject = { node_id: nodeId, index_name: indexName, shard_id: shard, ...signed(order) };
  setImmediate(() => {
    // What the leader does not take it learns from the node's next report.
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
