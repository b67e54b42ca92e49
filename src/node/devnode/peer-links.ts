/** gRPC connections of a reference node to other reference nodes. They never repeat a call. */
import type { DocumentServiceClient } from "../../common/generated/quidditch/devnode/DocumentService.js";
import type { RecoverChunk__Output } from "../../common/generated/quidditch/devnode/RecoverChunk.js";
import type { RecoverRequest } from "../../common/generated/quidditch/devnode/RecoverRequest.js";
import type { ReplicateDocumentRequest } from "../../common/generated/quidditch/devnode/ReplicateDocumentRequest.js";
import type { ReplicateDocumentResponse__Output } from "../../common/generated/quidditch/devnode/ReplicateDocumentResponse.js";
import { wire } from "../../common/net/protocol/load.js";
import { CallError } from "../library/call-error.js";
import type { CallLimits } from "../library/network/calls.js";
import { PeerConnections } from "../library/network/connections.js";
import type { PeerLinks } from "./document-calls.js";

export class GrpcPeerLinks extends PeerConnections<DocumentServiceClient> implements PeerLinks {
  protected readonly service: typeof wire.DocumentService = wire.DocumentService;

  replicate(
    address: string,
    request: ReplicateDocumentRequest,
    limits: CallLimits,
  ): Promise<ReplicateDocumentResponse__Output> {
    return this.unary(address, wire.DocumentService.service.ReplicateDocument, request, limits);
  }

  async *recover(
    address: string,
    request: RecoverRequest,
    signal: AbortSignal,
  ): AsyncIterable<RecoverChunk__Output> {
    signal.throwIfAborted();
    const client = await this.connectionTo(address).ready(Infinity);
    signal.throwIfAborted();
    const stream = client.Recover(request);
    const cancel = (): void => {
      stream.cancel();
    };
    signal.addEventListener("abort", cancel);
    try {
      yield* stream as AsyncIterable<RecoverChunk__Output>;
      this.noteSuccess(address);
    } catch (thrown) {
      // replica.ts aborts a silent stream with a `CallError`, which describes the real failure.
      const isTimedOut = signal.aborted && signal.reason instanceof CallError;
      const cause: unknown = isTimedOut ? signal.reason : thrown;
      throw this.noteFailure(address, cause);
    } finally {
      signal.removeEventListener("abort", cancel);
    }
  }
}
