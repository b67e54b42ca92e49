/** A gRPC client for the MasterService of a master process. Its methods return promises. */
import type { ChannelOptions, ServiceError } from "@grpc/grpc-js";

import type { ClusterStateResponse__Output } from "../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import type { CreateIndexResponse__Output } from "../../src/common/generated/quidditch/master/CreateIndexResponse.js";
import type { DeleteIndexResponse__Output } from "../../src/common/generated/quidditch/master/DeleteIndexResponse.js";
import type { MasterServiceClient } from "../../src/common/generated/quidditch/master/MasterService.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { credentialsOf, type OutgoingSecurity } from "../../src/common/net/protocol/security.js";

/** Gives each client a separate connection, which reconnects quickly after a server restart. */
export const channelOptions: ChannelOptions = {
  "grpc.initial_reconnect_backoff_ms": 50,
  "grpc.min_reconnect_backoff_ms": 50,
  "grpc.max_reconnect_backoff_ms": 200,
  "grpc.use_local_subchannel_pool": 1,
};

export class MasterClient {
  readonly address: string;
  /** The generated callback client, for the methods that this class does not wrap. */
  readonly raw: MasterServiceClient;

  /** Connects without TLS if `security` is absent. */
  constructor(address: string, security?: OutgoingSecurity) {
    this.address = address;
    this.raw = new wire.MasterService(address, credentialsOf(security), channelOptions);
  }

  createIndex(
    name: string,
    options: {
      readonly shards?: number;
      readonly replicas?: number;
      /** Number of active shard copies to wait for (`wait_for_active_shards`). Default: 0. */
      readonly wait?: number;
      readonly timeoutMs?: number;
      /** Delay before the copies of a lost node are rebuilt elsewhere. */
      readonly delayedTimeoutMs?: number;
    } = {},
  ): Promise<CreateIndexResponse__Output> {
    const { delayedTimeoutMs } = options;
    const request = {
      index_name: name,
      settings: {
        number_of_shards: options.shards ?? 1,
        number_of_replicas: options.replicas ?? 0,
        ...(delayedTimeoutMs !== undefined && { node_left_delayed_timeout_ms: delayedTimeoutMs }),
      },
      wait_for_active_shards: options.wait ?? 0,
    };
    return unary<CreateIndexResponse__Output>((deadline, callback) => {
      this.raw.CreateIndex(request, { deadline }, callback);
    }, options.timeoutMs);
  }

  deleteIndex(name: string): Promise<DeleteIndexResponse__Output> {
    return unary<DeleteIndexResponse__Output>((deadline, callback) => {
      this.raw.DeleteIndex({ index_name: name }, { deadline }, callback);
    });
  }

  /** Returns the cluster state with its nodes, indices, routing table and shard copies. */
  state(
    consistency?: "CONSISTENCY_LINEARIZABLE" | "CONSISTENCY_LOCAL",
    timeoutMs?: number,
  ): Promise<ClusterStateResponse__Output> {
    const request = {
      include_routing: true,
      include_nodes: true,
      include_indices: true,
      include_copies: true,
      ...(consistency === undefined ? {} : { consistency }),
    };
    return unary<ClusterStateResponse__Output>((deadline, callback) => {
      this.raw.GetClusterState(request, { deadline }, callback);
    }, timeoutMs);
  }

  /** Returns the leader's node ID, from a linearizable read. */
  async leaderId(timeoutMs: number): Promise<string | undefined> {
    return (await this.#readLeader(timeoutMs))?.node_id;
  }

  /** Returns the Raft term of the leader, or 0 if the response names no leader. */
  async term(): Promise<number> {
    return (await this.#readLeader())?.term ?? 0;
  }

  async #readLeader(timeoutMs?: number): Promise<ClusterStateResponse__Output["master_node"]> {
    const request = { consistency: "CONSISTENCY_LINEARIZABLE" } as const;
    const state = await unary<ClusterStateResponse__Output>((deadline, callback) => {
      this.raw.GetClusterState(request, { deadline }, callback);
    }, timeoutMs);
    return state.master_node;
  }

  close(): void {
    this.raw.close();
  }
}

/** Turns a unary gRPC call into a promise. `startCall` gets the deadline as Unix time in ms. */
export function unary<Response>(
  startCall: (
    deadline: number,
    callback: (error: ServiceError | null, response?: Response) => void,
  ) => void,
  timeoutMs = 10_000,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    startCall(Date.now() + timeoutMs, (error, response) => {
      if (error !== null) reject(error);
      else if (response === undefined) reject(new Error("no response"));
      else resolve(response);
    });
  });
}
