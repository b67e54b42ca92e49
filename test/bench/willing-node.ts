/**
 * An in-process data node that accepts every shard immediately and stores nothing on disk, so that
 * a benchmark measures only the masters' work. It behaves as an existing Go node does: no
 * capabilities, and an acknowledged order is a started shard.
 */
import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData } from "@grpc/grpc-js";

import type { DataServiceHandlers } from "../../src/common/generated/quidditch/data/DataService.js";
import type { DataCalls } from "../../src/node/library/network/calls.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { unary, type MasterClient } from "../support/master-client.js";
import type { Lifetime } from "./lifetime.js";

interface Shard {
  readonly index_name: string;
  readonly shard_id: number;
  readonly is_primary: boolean;
}

export class WillingNode {
  readonly #nodeId: string;
  readonly #server = new Server();
  readonly #shards = new Map<string, Shard>();
  #port = 0;
  /** Called for each order to create a shard. */
  onCreate: (indexName: string) => void = () => undefined;

  private constructor(nodeId: string) {
    this.#nodeId = nodeId;
    this.#server.addService(wire.DataService.service, this.#handlers());
  }

  static async start(lifetime: Lifetime, nodeId: string): Promise<WillingNode> {
    const node = new WillingNode(nodeId);
    const credentials = ServerCredentials.createInsecure();
    node.#port = await new Promise<number>((resolve, reject) => {
      node.#server.bindAsync("127.0.0.1:0", credentials, (error, port) => {
        if (error === null) resolve(port);
        else reject(error);
      });
    });
    lifetime.add({
      close: () => {
        node.#server.forceShutdown();
      },
    });
    return node;
  }

  /** Registers with whichever master the client is connected to. */
  async register(client: MasterClient): Promise<void> {
    const request = {
      node_id: this.#nodeId,
      node_type: "NODE_TYPE_DATA",
      bind_addr: "127.0.0.1",
      grpc_port: this.#port,
    } as const;
    await unary<unknown>((deadline, callback) => {
      client.raw.RegisterNode(request, { deadline }, callback);
    });
  }

  #handlers(): Pick<DataServiceHandlers, keyof DataCalls> {
    return {
      CreateShard: answering(({ index_name, shard_id, is_primary }) => {
        const key = keyOf(index_name, shard_id);
        this.#shards.set(key, { index_name, shard_id, is_primary });
        this.onCreate(index_name);
        return { acknowledged: true, shard_key: key };
      }),
      DeleteShard: answering(({ index_name, shard_id }) => {
        this.#shards.delete(keyOf(index_name, shard_id));
        return { acknowledged: true };
      }),
      GetNodeStats: answering(({ include_shards }) => ({
        node_id: this.#nodeId,
        total_shards: this.#shards.size,
        shards: include_shards ? [...this.#shards.values()] : [],
      })),
      GetShardInfo: answering(({ index_name, shard_id }) => ({ index_name, shard_id })),
      GetShardStats: answering(({ index_name, shard_id }) => ({ index_name, shard_id })),
      RefreshShard: answering(() => ({ acknowledged: true })),
      FlushShard: answering(() => ({ acknowledged: true })),
      Search: answering(() => ({})),
      UpdateShard: answering(() => ({ acknowledged: true })),
    };
  }
}

function keyOf(indexName: string, shard: number): string {
  return `${indexName}:${String(shard)}`;
}

function answering<Request, Response>(
  answer: (request: Request) => Response,
): (call: ServerUnaryCall<Request, Response>, reply: sendUnaryData<Response>) => void {
  return (call, reply) => {
    reply(null, answer(call.request));
  };
}
