/** Adds the calls for documents to the gRPC port: their permissions, and their errors. */
import { type sendUnaryData, type Server, type ServiceDefinition, status } from "@grpc/grpc-js";

import { illegalArgument, RestError } from "../../../common/rest/errors.js";
import type { Logger } from "../../../common/base/log.js";
import { statusText } from "../../../common/base/status-text.js";
import { wire } from "../../../common/net/protocol/load.js";
import { ProtoBytes } from "../../../common/net/protocol/proto-bytes.js";
import {
  coordinationMethods,
  type Credentials,
  type NodePermission,
} from "../../library/network/call-access.js";
import type { ClientAccess } from "../cluster/client-access.js";
import {
  decodedBytesPerByte,
  largeTextLength,
  messageFieldsCountMax,
  requestBytes,
} from "../limits.js";
import type { NodeMetrics } from "../metrics.js";
import { restErrorOf } from "../requests/errors.js";
import type { Hold, MemoryBudget } from "../requests/memory-budget.js";
import { largeTurn } from "../requests/sliced.js";
import type { WriteDeps } from "../requests/writes.js";
import { bulkIndex, deleteDocument, getDocument, indexDocument } from "./document-calls.js";
import { count, search } from "./search-calls.js";
import { decodeBulkRequest, decodeIndexRequest } from "./write-requests.js";

export interface ServiceDeps extends WriteDeps {
  readonly access: ClientAccess;
  readonly budget: MemoryBudget;
  readonly metrics: NodeMetrics;
  readonly log: Logger;
  /** Called for each allowed call that a Go coordination node may have sent. */
  readonly onCoordinationCall: () => void;
}

/** Returns a message, or its bytes. */
type Handler = (request: never, deps: WriteDeps, hold: Hold) => Promise<object>;

const service: ServiceDefinition = wire.DataService.service;

const methods: Readonly<Record<string, readonly [NodePermission, Handler]>> = {
  IndexDocument: ["write_documents", indexDocument],
  DeleteDocument: ["write_documents", deleteDocument],
  BulkIndex: ["write_documents", bulkIndex],
  GetDocument: ["read_documents", getDocument],
  Search: ["read_documents", search],
  Count: ["read_documents", count],
};

const decoders: Readonly<Record<string, (bytes: Buffer) => object>> = {
  IndexDocument: decodeIndexRequest,
  BulkIndex: decodeBulkRequest,
};

/** By HTTP status. */
const codes: Readonly<Record<number, status>> = {
  400: status.INVALID_ARGUMENT,
  401: status.UNAUTHENTICATED,
  403: status.PERMISSION_DENIED,
  404: status.NOT_FOUND,
  429: status.RESOURCE_EXHAUSTED,
  504: status.DEADLINE_EXCEEDED,
};

interface Call {
  readonly request: Buffer;
  readonly caller: Credentials;
}

export function addDocumentService(server: Server, deps: ServiceDeps): void {
  const handlers = Object.entries(methods).map(([name, [permission, handler]]) => {
    const run = ({ request, caller }: Call): Promise<object> =>
      deps.budget.holding(async (hold) => {
        // The check of a token can wait for a master.
        hold(requestBytes + request.length);
        await deps.access.require(caller, name, permission);
        if (coordinationMethods.includes(name)) deps.onCoordinationCall();
        hold(decodedBytesPerByte * request.length);
        if (request.length > largeTextLength) await largeTurn();
        return handler(decoded(name, request), deps, hold);
      });
    const serve = (call: unknown, reply: sendUnaryData<object>): void => {
      run(call as Call).then(
        (response) => {
          deps.metrics.grpcCall(name, "OK");
          reply(null, response);
        },
        (thrown: unknown) => {
          const failure = failureOf(thrown, name, deps.log);
          deps.metrics.grpcCall(name, status[failure.code]);
          reply(failure);
        },
      );
    };
    return [name, serve] as const;
  });
  // A request is decoded only after its permission and its memory have been checked.
  const definitions = Object.entries(service).map(([name, method]) => {
    const requestDeserialize = (bytes: Buffer): Buffer => Buffer.from(bytes);
    const responseSerialize = (response: object): Buffer =>
      Buffer.isBuffer(response) ? response : method.responseSerialize(response);
    return [name, { ...method, requestDeserialize, responseSerialize }] as const;
  });
  server.addService(Object.fromEntries(definitions), Object.fromEntries(handlers));
}

function decoded(name: string, bytes: Buffer): never {
  try {
    if (name !== "BulkIndex") requireFewFields(name, bytes);
    return (decoders[name] ?? service[name]?.requestDeserialize)?.(bytes) as never;
  } catch (error) {
    if (error instanceof RestError) throw error;
    throw illegalArgument(`the request is not a valid message for ${name}`);
  }
}

/** A decoder cannot pause, and needs seconds for millions of repeated fields. */
function requireFewFields(name: string, bytes: Buffer): void {
  const reader = new ProtoBytes(bytes);
  for (let count = 0; reader.hasFieldBefore(bytes.length); count += 1) {
    if (count === messageFieldsCountMax) {
      throw illegalArgument(`${name} has more than ${count} fields or sort keys; send fewer`);
    }
    reader.skip(reader.uint());
  }
}

function failureOf(
  thrown: unknown,
  method: string,
  log: Logger,
): { code: status; details: string } {
  const error = restErrorOf(thrown);
  if (error === undefined) {
    log.error(
      { event: "grpc-call-failed", method, error: thrown },
      "gRPC call failed: internal error",
    );
    return { code: status.INTERNAL, details: "internal error: see the log of this node" };
  }
  // With these words, a Go coordination node would tell its client that the document is missing.
  const text = `${error.type}: ${error.message}`.replaceAll(/not found/gi, "missing");
  return { code: codes[error.statusCode] ?? status.UNAVAILABLE, details: statusText(text) };
}
