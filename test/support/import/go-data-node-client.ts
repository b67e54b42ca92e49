/** gRPC client of a data node of the older Go implementation, or of its fake in src/node/devnode. */
import { credentials } from "@grpc/grpc-js";

import type { CreateShardResponse__Output } from "../../../src/common/generated/quidditch/data/CreateShardResponse.js";
import type { SearchResponse__Output } from "../../../src/common/generated/quidditch/data/SearchResponse.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { DocumentClient } from "../document-client.js";
import { unary } from "../master-client.js";

export class GoDataNodeClient {
  readonly #dataService: InstanceType<typeof wire.DataService>;
  readonly #documentClient: DocumentClient;

  constructor(port: number) {
    const address = `127.0.0.1:${String(port)}`;
    this.#dataService = new wire.DataService(address, credentials.createInsecure());
    this.#documentClient = new DocumentClient(port);
  }

  /** Returns true, so that it can be a probe of `eventually`, which retries after undefined. */
  async createShard(indexName: string, shard: number): Promise<true> {
    const request = { index_name: indexName, shard_id: shard };
    await unary<CreateShardResponse__Output>((deadline, callback) => {
      this.#dataService.CreateShard(request, { deadline }, callback);
    });
    return true;
  }

  async putDocument(indexName: string, shard: number, documentId: string): Promise<void> {
    await this.#documentClient.put(indexName, shard, documentId);
  }

  async countDocuments(indexName: string, shard: number): Promise<number> {
    const query = Buffer.from('{"match_all":{}}');
    const request = { index_name: indexName, shard_id: shard, query };
    const response = await unary<SearchResponse__Output>((deadline, callback) => {
      this.#dataService.Search(request, { deadline }, callback);
    });
    return response.hits?.total?.value ?? 0;
  }

  close(): void {
    this.#dataService.close();
    this.#documentClient.close();
  }
}
