/** Serves DocumentService. */
import type { handleServerStreamingCall, Server, ServerWritableStream } from "@grpc/grpc-js";

import { statusText } from "../../common/base/status-text.js";
import type { DocumentServiceHandlers } from "../../common/generated/quidditch/devnode/DocumentService.js";
import { wire } from "../../common/net/protocol/load.js";
import { statusOf, textOf } from "../library/call-error.js";
import { type Gate, unaryHandler } from "../library/network/server.js";
import type { DocumentCalls, StreamCall } from "./document-calls.js";

export function addDocumentService(server: Server, gate: Gate, documents: DocumentCalls): void {
  const documentHandlers: DocumentServiceHandlers = {
    PutDocument: unaryHandler(gate, documents.PutDocument),
    GetDocument: unaryHandler(gate, documents.GetDocument),
    ListDocuments: unaryHandler(gate, documents.ListDocuments),
    ReplicateDocument: unaryHandler(gate, documents.ReplicateDocument),
    Recover: streamHandler(gate, documents.Recover),
  };
  server.addService(wire.DocumentService.service, documentHandlers);
}

function streamHandler<Req, Res>(
  gate: Gate,
  handler: StreamCall<Req, Res>,
): handleServerStreamingCall<Req, Res> {
  return (call) => {
    gate
      .pass()
      .then(() => send(call, handler(call.request)))
      .then(
        () => {
          call.end();
        },
        (error: unknown) => {
          call.emit("error", { code: statusOf(error), details: statusText(textOf(error)) });
        },
      );
  };
}

async function send<Req, Res>(
  call: ServerWritableStream<Req, Res>,
  messages: Iterable<Res>,
): Promise<void> {
  for (const message of messages) {
    if (call.cancelled) return;
    if (!call.write(message)) await drained(call);
  }
}

function drained<Req, Res>(call: ServerWritableStream<Req, Res>): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      call.off("drain", done);
      call.off("cancelled", done);
      resolve();
    };
    call.once("drain", done);
    call.once("cancelled", done);
  });
}
