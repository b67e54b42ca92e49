/** The gRPC client of the demo, which reads the cluster state and creates the demo index. */
import { status, type ServiceError } from "@grpc/grpc-js";

import type { ClusterStateResponse__Output } from "../../common/generated/quidditch/master/ClusterStateResponse.js";
import type { MasterServiceClient } from "../../common/generated/quidditch/master/MasterService.js";
import type { ShardCopy__Output } from "../../common/generated/quidditch/master/ShardCopy.js";
import { wire } from "../../common/net/protocol/load.js";
import { credentialsOf, type OutgoingSecurity } from "../../common/net/protocol/security.js";
import type { ClusterView, CopyView, ShardView } from "./cluster-view.js";
import { callDeadlineMs, demoIndex, demoShards } from "./plan.js";

/** The part of the displayed state that a master reports, without the list of child processes. */
export type ClusterFacts = Omit<ClusterView, "masters" | "nodes">;

/** Shown while no master responds. */
export const unknownFacts: ClusterFacts = {
  leaderId: "",
  term: 0,
  status: "",
  version: 0,
  registered: [],
  shards: [],
};

/** Calls one master after the other, starting with the one that responded last. */
export class ClusterClient {
  #clients: readonly MasterServiceClient[];

  /** @param security Undefined for plain text. */
  constructor(addresses: readonly string[], security: OutgoingSecurity | undefined) {
    this.#clients = addresses.map(
      (address) =>
        new wire.MasterService(address, credentialsOf(security), {
          "grpc.initial_reconnect_backoff_ms": 100,
          "grpc.max_reconnect_backoff_ms": 1000,
          "grpc.enable_http_proxy": 0,
        }),
    );
  }

  async read(): Promise<ClusterFacts | undefined> {
    for (const client of this.#clients) {
      const state = await readFrom(client);
      if (state === undefined) continue;
      this.#clients = [client, ...this.#clients.filter((one) => one !== client)];
      return factsOf(state);
    }
    return undefined;
  }

  /** Returns an error message, or undefined if the index was created or already exists. */
  async createIndex(replicas: number): Promise<string | undefined> {
    const client = this.#clients[0];
    if (client === undefined) return "there are no masters";
    const request = {
      index_name: demoIndex,
      settings: { number_of_shards: demoShards, number_of_replicas: replicas },
      wait_for_active_shards: 0,
    };
    const error = await new Promise<ServiceError | null>((resolve) => {
      client.CreateIndex(request, { deadline: Date.now() + 5 * callDeadlineMs }, resolve);
    });
    if (error === null || error.code === status.ALREADY_EXISTS) return undefined;
    return error.message;
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }
}

function readFrom(client: MasterServiceClient): Promise<ClusterStateResponse__Output | undefined> {
  const request = {
    include_routing: true,
    include_nodes: true,
    include_indices: true,
    include_copies: true,
    consistency: "CONSISTENCY_LOCAL" as const,
  };
  return new Promise((resolve) => {
    client.GetClusterState(request, { deadline: Date.now() + callDeadlineMs }, (_error, state) => {
      resolve(state);
    });
  });
}

function factsOf(state: ClusterStateResponse__Output): ClusterFacts {
  return {
    leaderId: state.master_node?.node_id ?? "",
    term: state.master_node?.term ?? 0,
    status: state.status.replace("CLUSTER_STATUS_", "").replace("UNKNOWN", ""),
    version: state.version,
    registered: state.nodes.map((node) => ({
      id: node.node_id,
      status: node.status.replace("NODE_STATUS_", ""),
    })),
    shards: shardsOf(state),
  };
}

function shardsOf(state: ClusterStateResponse__Output): ShardView[] {
  const shards = state.routing_table?.indices[demoIndex]?.shards ?? {};
  return Object.values(shards)
    .sort((a, b) => a.shard_id - b.shard_id)
    .map((one) => ({ indexName: demoIndex, shard: one.shard_id, copies: one.copies.map(copyOf) }));
}

function copyOf(copy: ShardCopy__Output): CopyView {
  return {
    role: copy.is_primary ? "primary" : "replica",
    nodeId: copy.node_id,
    state: copy.state.replace("SHARD_STATE_", "") as CopyView["state"],
    reason: copy.unassigned_reason,
  };
}
