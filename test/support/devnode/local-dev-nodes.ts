/**
 * Runs data nodes (src/devnode) in this process, with real sockets, real files and a fake master.
 * A test sends them the shard requests of a leading master, with the clients and builders here.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { credentials, type Client, type ServiceError } from "@grpc/grpc-js";

import { plainEquipment, type SimulatedHardware } from "../../../src/devnode/simulated-hardware.js";
import { createJsonLog } from "../../../src/devnode/json-log.js";
import { startDevNode, type DevNodeHandle } from "../../../src/devnode/node.js";
import type { DevNodeOptions } from "../../../src/devnode/options.js";
import { clientOptions } from "../../../src/node-library/network/connections.js";
import type { CreateShardRequest } from "../../../src/generated/quidditch/data/CreateShardRequest.js";
import type { CreateShardResponse__Output } from "../../../src/generated/quidditch/data/CreateShardResponse.js";
import type { DataNodeStats__Output } from "../../../src/generated/quidditch/data/DataNodeStats.js";
import type { DeleteShardRequest } from "../../../src/generated/quidditch/data/DeleteShardRequest.js";
import type { DeleteShardResponse__Output } from "../../../src/generated/quidditch/data/DeleteShardResponse.js";
import type { PeerCopy } from "../../../src/generated/quidditch/data/PeerCopy.js";
import type { ShardInfo__Output } from "../../../src/generated/quidditch/data/ShardInfo.js";
import type { ShardOrder } from "../../../src/generated/quidditch/data/ShardOrder.js";
import type { ShardStats__Output } from "../../../src/generated/quidditch/data/ShardStats.js";
import type { UpdateShardRequest } from "../../../src/generated/quidditch/data/UpdateShardRequest.js";
import type { UpdateShardResponse__Output } from "../../../src/generated/quidditch/data/UpdateShardResponse.js";
import type { GetNodeStatsRequest } from "../../../src/generated/quidditch/data/GetNodeStatsRequest.js";
import type { GetDocumentResponse__Output } from "../../../src/generated/quidditch/devnode/GetDocumentResponse.js";
import type { ListDocumentsResponse__Output } from "../../../src/generated/quidditch/devnode/ListDocumentsResponse.js";
import type { PutDocumentResponse__Output } from "../../../src/generated/quidditch/devnode/PutDocumentResponse.js";
import type { ReplicateDocumentRequest } from "../../../src/generated/quidditch/devnode/ReplicateDocumentRequest.js";
import type { ReplicateDocumentResponse__Output } from "../../../src/generated/quidditch/devnode/ReplicateDocumentResponse.js";
import type { SetFaultsRequest } from "../../../src/generated/quidditch/devnode/SetFaultsRequest.js";
import type { SetFaultsResponse__Output } from "../../../src/generated/quidditch/devnode/SetFaultsResponse.js";
import { wire } from "../../../src/net/protocol/load.js";
import { unary } from "../master-client.js";
import { FakeMaster } from "./fake-master.js";

/** Default index and cluster of shard requests. */
export const indexUuid = "AAAAAAAAAAAAAAAAAAAAAA";
const clusterUuid = "cluster-one";
/** The shard that all documents and shard requests address. */
const testShard = { index_name: "books", shard_id: 0 };

const deadlineMs = 15_000;

export class DevNodeClient {
  readonly address: string;
  readonly #data: InstanceType<typeof wire.DataService>;
  readonly #documents: InstanceType<typeof wire.DocumentService>;
  readonly #faults: InstanceType<typeof wire.FaultService>;

  constructor(address: string) {
    this.address = address;
    const insecure = credentials.createInsecure();
    this.#data = new wire.DataService(address, insecure, clientOptions);
    this.#documents = new wire.DocumentService(address, insecure, clientOptions);
    this.#faults = new wire.FaultService(address, insecure, clientOptions);
  }

  create(request: CreateShardRequest): Promise<CreateShardResponse__Output> {
    return call((options, reply) => this.#data.CreateShard(request, options, reply));
  }

  update(request: UpdateShardRequest): Promise<UpdateShardResponse__Output> {
    return call((options, reply) => this.#data.UpdateShard(request, options, reply));
  }

  remove(request: DeleteShardRequest): Promise<DeleteShardResponse__Output> {
    return call((options, reply) => this.#data.DeleteShard(request, options, reply));
  }

  info(indexName: string): Promise<ShardInfo__Output> {
    const request = { index_name: indexName, shard_id: 0 };
    return call((options, reply) => this.#data.GetShardInfo(request, options, reply));
  }

  /** With `cluster_uuid` and `epoch` (Raft term), the call appears to come from a leader. */
  stats(
    overrides: Pick<GetNodeStatsRequest, "cluster_uuid" | "epoch" | "include_load"> = {},
  ): Promise<DataNodeStats__Output> {
    const request = { include_shards: true, ...overrides };
    return call((options, reply) => this.#data.GetNodeStats(request, options, reply));
  }

  /** Returns the statistics of the node's only shard. Throws unless it has exactly one. */
  async shard(): Promise<ShardStats__Output> {
    const { shards } = await this.stats();
    if (shards[0] === undefined || shards.length !== 1) throw new Error("not exactly one shard");
    return shards[0];
  }

  put(id: string, body: string): Promise<PutDocumentResponse__Output> {
    const request = { ...testShard, document_id: id, body: Buffer.from(body) };
    return call((options, reply) => this.#documents.PutDocument(request, options, reply));
  }

  async get(id: string): Promise<string | undefined> {
    const request = { ...testShard, document_id: id };
    const response = await call<GetDocumentResponse__Output>((options, reply) =>
      this.#documents.GetDocument(request, options, reply),
    );
    return response.found ? response.body.toString() : undefined;
  }

  async list(): Promise<string[]> {
    const response = await call<ListDocumentsResponse__Output>((options, reply) =>
      this.#documents.ListDocuments(testShard, options, reply),
    );
    return response.document_ids.sort();
  }

  replicate(request: ReplicateDocumentRequest): Promise<ReplicateDocumentResponse__Output> {
    return call((options, reply) => this.#documents.ReplicateDocument(request, options, reply));
  }

  setFaults(request: SetFaultsRequest): Promise<SetFaultsResponse__Output> {
    return call((options, reply) => this.#faults.SetFaults(request, options, reply));
  }

  close(): void {
    const clients: readonly Client[] = [this.#data, this.#documents, this.#faults];
    for (const client of clients) client.close();
  }
}

function call<Res>(
  invoke: (options: object, reply: (error: ServiceError | null, response?: Res) => void) => unknown,
): Promise<Res> {
  return unary<Res>((deadline, reply) => {
    invoke({ deadline }, reply);
  }, deadlineMs);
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
  async node(nodeId: string, options: NodeOverrides = {}): Promise<DevNodeHandle> {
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
        mode: "reference", // The full protocol.
        ...options,
        equipment: { ...plainEquipment, ...options.equipment },
      },
      {
        logger: createJsonLog(() => undefined, "error"),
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

  client(node: DevNodeHandle): DevNodeClient {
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
    epoch: 1,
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
