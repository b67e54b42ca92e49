/**
 * Reads the state of a Go master (the older implementation) and of its data nodes, for `import`.
 * Parts of that state are wrong: every shard is shown as started, the routing table contains
 * deleted indices, and each shard lists only one node, whose copy may be the primary or any
 * replica.
 */
import { credentials, type ServiceError } from "@grpc/grpc-js";

import { exitCode, FatalError } from "../../common/base/errors.js";
import { hostPortText } from "../../common/base/host-port.js";
import { compareStrings } from "../../common/base/sorted.js";
import type { HostPort } from "../../common/config/model.js";
import type { ClusterStateResponse__Output } from "../../common/generated/quidditch/master/ClusterStateResponse.js";
import type { IndexMetadata__Output } from "../../common/generated/quidditch/master/IndexMetadata.js";
import { wire } from "../../common/net/protocol/load.js";
import { channelOptions, reasonOf } from "../connection/call-failures.js";
import type { DataNodeStats__Output } from "../../common/generated/quidditch/data/DataNodeStats.js";
import type { SearchResponse__Output } from "../../common/generated/quidditch/data/SearchResponse.js";

export interface GoIndex {
  readonly name: string;
  readonly metadata: IndexMetadata__Output;
  readonly replicasCount: number;
  /** Node ID for each shard number, or "" for a shard that never had a node. */
  readonly nodeIds: readonly string[];
}

export interface GoNode {
  readonly nodeId: string;
  /** Undefined if the node registered with a wildcard address. */
  readonly host: string | undefined;
  readonly port: number;
}

export interface GoCluster {
  /** Increases with every change. */
  readonly version: number;
  readonly indices: readonly GoIndex[];
  readonly nodes: readonly GoNode[];
}

/** A Go master sends the whole state in one message, so -1 removes the limit on its size. */
const goChannelOptions: typeof channelOptions = {
  ...channelOptions,
  "grpc.max_receive_message_length": -1,
};

/** @throws FatalError if no Go master responds, or if it is not the leader. */
export async function readGoCluster(from: HostPort, deadlineMs: number): Promise<GoCluster> {
  const address = hostPortText(from);
  const client = new wire.MasterService(address, credentials.createInsecure(), goChannelOptions);
  const request = { include_routing: true, include_nodes: true, include_indices: true };
  try {
    const deadline = Date.now() + deadlineMs;
    const response = await new Promise<ClusterStateResponse__Output>((resolve, reject) => {
      client.GetClusterState(request, { deadline }, (error, response) => {
        if (response === undefined) reject(error ?? new Error("neither response nor error"));
        else resolve(response);
      });
    });
    return clusterOf(response, address);
  } catch (thrown) {
    if (thrown instanceof FatalError) throw thrown;
    const why = reasonOf(thrown as ServiceError, deadlineMs).replace("--endpoint", "--from");
    const text = `the Go master at ${address} does not answer: ${why}`;
    throw new FatalError(exitCode.temporary, `${text}\nIt must run during the import`);
  } finally {
    client.close();
  }
}

function clusterOf(response: ClusterStateResponse__Output, address: string): GoCluster {
  if (response.cluster_uuid !== "") {
    const text = `${address} is not a Go master, but belongs to cluster ${response.cluster_uuid}`;
    throw new FatalError(exitCode.usage, `${text}. Set --from to the address of the Go master`);
  }
  if (response.master_node === null) {
    const text = `the Go master at ${address} is not the leader yet; try again in a moment`;
    throw new FatalError(exitCode.temporary, text);
  }
  const table = response.routing_table?.indices ?? {};
  const indices = response.indices.map((metadata): GoIndex => {
    const { index_name: name, settings } = metadata;
    const shards = Object.hasOwn(table, name) ? table[name]?.shards : undefined;
    const count = Math.max(0, settings?.number_of_shards ?? 0);
    const nodeIds = Array.from({ length: count }, (_, shard) => {
      return shards?.[shard]?.allocation?.node_id ?? "";
    });
    return { name, metadata, replicasCount: settings?.number_of_replicas ?? 0, nodeIds };
  });
  const nodes = response.nodes.flatMap((node): GoNode[] => {
    const { node_id: nodeId, bind_addr: host, grpc_port: port, node_type: type } = node;
    if (type !== "NODE_TYPE_DATA") return [];
    return [{ nodeId, host: isWildcard(host) ? undefined : host, port }];
  });
  return {
    version: response.version,
    indices: indices.sort((a, b) => compareStrings(a.name, b.name)),
    nodes: nodes.sort((a, b) => compareStrings(a.nodeId, b.nodeId)),
  };
}

function isWildcard(host: string): boolean {
  return host === "" || host === "0.0.0.0" || host === "*" || /^\[?[0:]*:[0:]*\]?$/.test(host);
}

export interface GoNodeReport {
  readonly nodeId: string;
  /** Number of documents written since the node started, by shard name such as `books/0`. */
  readonly shards: ReadonlyMap<string, number>;
}

export function shardName(indexName: string, shard: number): string {
  return `${indexName}/${String(shard)}`;
}

type Reply<T> = (error: ServiceError | null, response?: T) => void;

/**
 * Calls Go data nodes. The document counts in their statistics are reset to 0 when a node starts,
 * so only a search returns the real number of documents.
 */
export class GoDataNodes {
  readonly #deadlineMs: number;
  readonly #clients = new Map<string, InstanceType<typeof wire.DataService>>();

  constructor(deadlineMs: number) {
    this.#deadlineMs = deadlineMs;
  }

  /** Returns the ID and shards of the node at an address, or undefined if it does not respond. */
  async show(at: HostPort): Promise<GoNodeReport | undefined> {
    const response = await this.#call<DataNodeStats__Output>((options, reply) =>
      this.#client(at).GetNodeStats({ include_shards: true }, options, reply),
    );
    if (response === undefined) return undefined;
    const shards = response.shards.map(
      (one) => [shardName(one.index_name, one.shard_id), one.docs_count] as const,
    );
    return { nodeId: response.node_id, shards: new Map(shards) };
  }

  /** Undefined if there is no response. */
  async countDocuments(
    at: HostPort,
    shardId: { readonly indexName: string; readonly shard: number },
  ): Promise<number | undefined> {
    const query = Buffer.from('{"match_all":{}}');
    const request = { index_name: shardId.indexName, shard_id: shardId.shard, query };
    const response = await this.#call<SearchResponse__Output>((options, reply) =>
      this.#client(at).Search(request, options, reply),
    );
    return response === undefined ? undefined : (response.hits?.total?.value ?? 0);
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  #client(at: HostPort): InstanceType<typeof wire.DataService> {
    const address = hostPortText(at);
    const known = this.#clients.get(address);
    if (known !== undefined) return known;
    const client = new wire.DataService(address, credentials.createInsecure(), goChannelOptions);
    this.#clients.set(address, client);
    return client;
  }

  #call<T>(
    send: (options: { readonly deadline: number }, reply: Reply<T>) => unknown,
  ): Promise<T | undefined> {
    const deadline = Date.now() + this.#deadlineMs;
    return new Promise((resolve) => {
      send({ deadline }, (_error, response) => {
        resolve(response);
      });
    });
  }
}
