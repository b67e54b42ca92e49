/** The calls with which reference nodes serve and copy documents, as interfaces. */
import type { DocumentServiceHandlers } from "../../common/generated/quidditch/devnode/DocumentService.js";
import type {
  RecoverChunk,
  RecoverChunk__Output,
} from "../../common/generated/quidditch/devnode/RecoverChunk.js";
import type {
  RecoverRequest,
  RecoverRequest__Output,
} from "../../common/generated/quidditch/devnode/RecoverRequest.js";
import type { ReplicateDocumentRequest } from "../../common/generated/quidditch/devnode/ReplicateDocumentRequest.js";
import type { ReplicateDocumentResponse__Output } from "../../common/generated/quidditch/devnode/ReplicateDocumentResponse.js";
import type { CallLimits, NodeBehaviour, UnaryCalls } from "../library/network/calls.js";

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

type UnaryMethod = "PutDocument" | "GetDocument" | "ListDocuments" | "ReplicateDocument";

/** DocumentService: the calls of clients that write documents, and of other data nodes. */
export interface DocumentCalls extends UnaryCalls<DocumentServiceHandlers, UnaryMethod> {
  readonly Recover: StreamCall<RecoverRequest__Output, RecoverChunk>;
}

export interface DevNodeBehaviour extends NodeBehaviour {
  readonly documents: DocumentCalls;
}
