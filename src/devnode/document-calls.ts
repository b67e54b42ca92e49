/** The calls with which reference nodes serve and copy documents, as interfaces. */
import type { GetDocumentRequest__Output } from "../generated/quidditch/devnode/GetDocumentRequest.js";
import type { GetDocumentResponse } from "../generated/quidditch/devnode/GetDocumentResponse.js";
import type { ListDocumentsRequest__Output } from "../generated/quidditch/devnode/ListDocumentsRequest.js";
import type { ListDocumentsResponse } from "../generated/quidditch/devnode/ListDocumentsResponse.js";
import type { PutDocumentRequest__Output } from "../generated/quidditch/devnode/PutDocumentRequest.js";
import type { PutDocumentResponse } from "../generated/quidditch/devnode/PutDocumentResponse.js";
import type {
  RecoverChunk,
  RecoverChunk__Output,
} from "../generated/quidditch/devnode/RecoverChunk.js";
import type {
  RecoverRequest,
  RecoverRequest__Output,
} from "../generated/quidditch/devnode/RecoverRequest.js";
import type {
  ReplicateDocumentRequest,
  ReplicateDocumentRequest__Output,
} from "../generated/quidditch/devnode/ReplicateDocumentRequest.js";
import type {
  ReplicateDocumentResponse,
  ReplicateDocumentResponse__Output,
} from "../generated/quidditch/devnode/ReplicateDocumentResponse.js";
import type { CallLimits, NodeBehaviour, UnaryCall } from "../node-library/network/calls.js";

export interface PeerLinks {
  replicate(
    address: string,
    request: ReplicateDocumentRequest,
    limits: CallLimits,
  ): Promise<ReplicateDocumentResponse__Output>;
  /** Streams all documents of the primary at `address`. Fails when the signal is aborted. */
  recover(
    address: string,
    request: RecoverRequest,
    signal: AbortSignal,
  ): AsyncIterable<RecoverChunk__Output>;
  close(): void;
}

export type StreamCall<Req, Res> = (request: Req) => Iterable<Res>;

/** DocumentService: the calls of clients that write documents, and of other data nodes. */
export interface DocumentCalls {
  readonly PutDocument: UnaryCall<PutDocumentRequest__Output, PutDocumentResponse>;
  readonly GetDocument: UnaryCall<GetDocumentRequest__Output, GetDocumentResponse>;
  readonly ListDocuments: UnaryCall<ListDocumentsRequest__Output, ListDocumentsResponse>;
  readonly ReplicateDocument: UnaryCall<
    ReplicateDocumentRequest__Output,
    ReplicateDocumentResponse
  >;
  readonly Recover: StreamCall<RecoverRequest__Output, RecoverChunk>;
}

export interface DevNodeBehaviour extends NodeBehaviour {
  readonly documents: DocumentCalls;
}
