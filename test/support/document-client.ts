/** Writes and lists documents over gRPC on this project's data node (src/node/devnode). */
import type { DocumentServiceClient } from "../../src/common/generated/quidditch/devnode/DocumentService.js";
import type { ListDocumentsResponse__Output } from "../../src/common/generated/quidditch/devnode/ListDocumentsResponse.js";
import type { PutDocumentResponse__Output } from "../../src/common/generated/quidditch/devnode/PutDocumentResponse.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { credentialsOf, type OutgoingSecurity } from "../../src/common/net/protocol/security.js";
import { channelOptions, unary } from "./master-client.js";

export class DocumentClient {
  readonly #client: DocumentServiceClient;

  /** Connects to `host:port`, or to a port on 127.0.0.1. Without `security`, TLS is off. */
  constructor(target: number | string, security?: OutgoingSecurity) {
    const address = typeof target === "string" ? target : `127.0.0.1:${String(target)}`;
    this.#client = new wire.DocumentService(address, credentialsOf(security), channelOptions);
  }

  put(
    indexName: string,
    shard: number,
    id: string,
    timeoutMs?: number,
  ): Promise<PutDocumentResponse__Output> {
    const body = Buffer.from(`body of ${id}`);
    const request = { index_name: indexName, shard_id: shard, document_id: id, body };
    return unary<PutDocumentResponse__Output>((deadline, callback) => {
      this.#client.PutDocument(request, { deadline }, callback);
    }, timeoutMs);
  }

  /** Returns the IDs of the documents in a shard. */
  async list(indexName: string, shard: number): Promise<string[]> {
    const request = { index_name: indexName, shard_id: shard };
    const response = await unary<ListDocumentsResponse__Output>((deadline, callback) => {
      this.#client.ListDocuments(request, { deadline }, callback);
    });
    return response.document_ids;
  }

  close(): void {
    this.#client.close();
  }
}
