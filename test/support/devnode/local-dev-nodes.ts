/**
 * Runs data nodes (src/node/devnode) in this process, with real sockets, real files and a fake master.
 * A test acts as the leader: it builds shard requests here, and sends them with `DevNodeClient`.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Client, credentials } from "@grpc/grpc-js";

import {
  plainEquipment,
  type SimulatedHardware,
} from "../../../src/node/devnode/simulated-hardware.js";
import { silentLogger } from "../cluster/silent-logger.js";
import { startDevNode, type DevNodeHandle } from "../../../src/node/devnode/node.js";
import type { DevNodeOptions } from "../../../src/node/devnode/options.js";
import { clientOptions } from "../../../src/node/library/network/connections.js";
import type { CreateShardRequest } from "../../../src/common/generated/quidditch/data/CreateShardRequest.js";
import type { PeerCopy } from "../../../src/common/generated/quidditch/data/PeerCopy.js";
import type { ShardOrder } from "../../../src/common/generated/quidditch/data/ShardOrder.js";
import type { ShardStats__Output } from "../../../src/common/generated/quidditch/data/ShardStats.js";
import type { UpdateShardRequest } from "../../../src/common/generated/quidditch/data/UpdateShardRequest.js";
import type { GetNodeStatsRequest } from "../../../src/common/generated/quidditch/data/GetNodeStatsRequest.js";
import { type ClientMethod, unaryCall } from "../../../src/common/net/protocol/grpc-client.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { FakeMaster } from "./fake-master.js";

/** Default index and cluster of shard requests (calls that create, update or delete a copy). */
export const indexUuid = "AAAAAAAAAAAAAAAAAAAAAA";
const clusterUuid = "cluster-one";
/** The shard that all documents and shard requests address. */
const testShard = { index_name: "books", shard_id: 0 };

const callTimeoutMs = 15_000;

// The gRPC method definitions of the three services of a data node.
const data: typeof wire.DataService.service = wire.DataService.service;
const documents: typeof wire.DocumentService.service = wire.DocumentService.service;
const faults: typeof wire.FaultService.service = wire.FaultService.service;

type GrpcMethod = Record<"requestSerialize" | "responseDeserialize", (value: never) => unknown>;
type RequestOf<Method extends GrpcMethod> = Parameters<Method["requestSerialize"]>[0];
type ResponseOf<Method extends GrpcMethod> = Promise<ReturnType<Method["responseDeserialize"]>>;

/** Calls one data node. `create`, `update` and `remove` act on a shard copy, not on a document. */
export class DevNodeClient {
  readonly #client: Client;

  constructor(address: string) {
    this.#client = new Client(address, credentials.createInsecure(), clientOptions);
  }

  create(request: CreateShardRequest): ResponseOf<typeof data.CreateShard> {
    return this.#call(data.CreateShard, request);
  }

  update(request: UpdateShardRequest): ResponseOf<typeof data.UpdateShard> {
    return this.#call(data.UpdateShard, request);
  }

  remove(request: RequestOf<typeof data.DeleteShard>): ResponseOf<typeof data.DeleteShard> {
    return this.#call(data.DeleteShard, request);
  }

  info(indexName: string): ResponseOf<typeof data.GetShardInfo> {
    return this.#call(data.GetShardInfo, { index_name: indexName, shard_id: 0 });
  }

  /** Returns the node's statistics. To imitate a leader, pass `cluster_uuid` and `epoch`. */
  stats(overrides: GetNodeStatsRequest = {}): ResponseOf<typeof data.GetNodeStats> {
    return this.#call(data.GetNodeStats, { include_shards: true, ...overrides });
  }

  /** Returns the statistics of the node's only shard. Throws unless it has exactly one. */
  async onlyShardStats(): Promise<ShardStats__Output> {
    const { shards } = await this.stats();
    if (shards[0] === undefined || shards.length !== 1) throw new Error("not exactly one shard");
    return shards[0];
  }

  put(id: string, body: string): ResponseOf<typeof documents.PutDocument> {
    const request = { ...testShard, document_id: id, body: Buffer.from(body) };
    return this.#call(documents.PutDocument, request);
  }

  async get(id: string): Promise<string | undefined> {
    const response = await this.#call(documents.GetDocument, { ...testShard, document_id: id });
    return response.found ? response.body.toString() : undefined;
  }

  async list(): Promise<string[]> {
    return (await this.#call(documents.ListDocuments, testShard)).document_ids.sort();
  }

  /** Sends a write to a replica, as a primary does. */
  replicate(request: RequestOf<typeof documents.ReplicateDocument>): Promise<unknown> {
    return this.#call(documents.ReplicateDocument, request);
  }

  setFaults(request: RequestOf<typeof faults.SetFaults>): Promise<unknown> {
    return this.#call(faults.SetFaults, request);
  }

  close(): void {
    this.#client.close();
  }

  #call<Req, Res>(method: ClientMethod<Req, Res>, request: NoInfer<Req>): Promise<Res> {
    return unaryCall(this.#client, method, { request, deadline: Date.now() + callTimeoutMs });
  }
}

type NodeOverrides = Partial<Omit<DevNodeOptions, "equipment">> & {
  readonly equipment?: Partial<SimulatedHardware>;
};

/** A fake master and data nodes. `close` stops them, and deletes their temporary folder. */
export class LocalDevNodes {
  readonly master: FakeMaster = new FakeMaster();
  readonly directory: string = mkdtempSync(join(tmpdir(), "devnode-"));
  readonly #nodes = new Set<DevNodeHandle>();
  readonly #clients: DevNodeClient[] = [];

  static async open(): Promise<LocalDevNodes> {
    const nodes = new LocalDevNodes();
    await nodes.master.start();
    return nodes;
  }

  dataDir(nodeId: string): string {
    return join(this.directory, nodeId);
  }

  /** Starts a node on a free port, with short heartbeat and retry intervals. */
  async startNode(nodeId: string, options: NodeOverrides = {}): Promise<DevNodeHandle> {
    const handle = await startDevNode(
      {
        nodeId,
        bindAddr: "127.0.0.1",
        grpcPort: 0,
        masters: [this.master.address],
        dataDir: this.dataDir(nodeId),
        tier: "",
        maxShards: 0, // No limit.
        labels: {},
        version: "1.0.0",
        mode: "reference", // Implements the full protocol, unlike the mode "go".
        ...options,
        equipment: { ...plainEquipment, ...options.equipment },
      },
      {
        logger: silentLogger,
        times: {
          heartbeatIntervalMs: 5,
          registerRetryMs: 5,
          // These apply in the mode "go", which imitates the older Go data node.
          goDialDeadlineMs: 200,
          goDialPausesMs: [1, 1],
          goRegisterPauseMs: 1,
        },
      },
    );
    this.#nodes.add(handle);
    return handle;
  }

  openClient(node: DevNodeHandle): DevNodeClient {
    const client = new DevNodeClient(node.address);
    this.#clients.push(client);
    return client;
  }

  async close(): Promise<void> {
    for (const client of this.#clients) client.close();
    await Promise.all([...this.#nodes].map((node) => node.kill()));
    this.master.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Builds a shard request's field `order`, which identifies the leader and the copy. */
export function shardOrder(allocationId: string, overrides: Partial<ShardOrder> = {}): ShardOrder {
  return {
    cluster_uuid: clusterUuid,
    epoch: 1, // Raft term of the leader.
    index_uuid: indexUuid,
    allocation_id: allocationId,
    primary_term: 1,
    ...overrides,
  };
}

export function emptyPrimaryRequest(
  allocationId: string,
  overrides: Partial<ShardOrder> = {},
): CreateShardRequest {
  return {
    ...testShard,
    is_primary: true,
    order: shardOrder(allocationId, overrides),
    source: "RECOVERY_SOURCE_EMPTY",
  };
}

/** Builds the request that creates a primary from existing, possibly outdated files. */
export function stalePrimaryRequest(
  allocationId: string,
  overrides: Partial<ShardOrder> = {},
): CreateShardRequest {
  return { ...emptyPrimaryRequest(allocationId, overrides), source: "RECOVERY_SOURCE_STALE" };
}

/** Builds the request that creates a replica, which copies its documents from `primary`. */
export function replicaRequest(
  allocationId: string,
  primary: DevNodeHandle,
  overrides: Partial<ShardOrder> = {},
): CreateShardRequest {
  return {
    ...testShard,
    is_primary: false,
    order: shardOrder(allocationId, overrides),
    source: "RECOVERY_SOURCE_PEER",
    primary: { node_id: primary.nodeId, address: primary.address },
  };
}

/** Builds the request that sends a primary the list of the other copies of its shard. */
export function updateRequest(
  allocationId: string,
  shardVersion: number,
  peers: readonly PeerCopy[],
  overrides: Partial<ShardOrder> = {},
): UpdateShardRequest {
  return {
    ...testShard,
    is_primary: true,
    order: shardOrder(allocationId, overrides),
    peers: [...peers],
    shard_version: shardVersion,
  };
}

/** Describes a copy on `node` for {@link updateRequest}. */
export function peerCopy(allocationId: string, node: DevNodeHandle, inSync: boolean): PeerCopy {
  return {
    node_id: node.nodeId,
    address: node.address,
    allocation_id: allocationId,
    in_sync: inSync,
  };
}
