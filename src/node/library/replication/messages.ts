/** The messages of proto/replication.proto, and their conversion to the types of an engine. */
import type { ProtoGrpcType } from "../../../common/generated/replication.js";
import { loadProtos } from "../../../common/net/protocol/load.js";
import { invalid } from "../call-error.js";
import type { LogRecord, StoredDocument } from "../engine.js";
import type { CallLimits } from "../network/calls.js";
import { listsIn } from "./entry-reader.js";
import { withLists } from "./entry-writer.js";
import type { History, LogPoint } from "./history.js";
import { overheadBytes } from "./limits.js";

type Package = ProtoGrpcType["quidditch"]["replication"];
type Message<Name extends keyof Package> = Package[Name] extends {
  deserialize(bytes: Buffer): infer Decoded;
}
  ? Decoded
  : never;

const replication: Package = (loadProtos(["replication.proto"]) as ProtoGrpcType).quidditch
  .replication;
export const replicationService: Package["ReplicationService"] = replication.ReplicationService;
export const stateService: Package["StateService"] = replication.StateService;
export const taskService: Package["TaskService"] = replication.TaskService;
export const chainMessages: Pick<Package, "ChainHead" | "ChainObject" | "DocumentPage"> =
  replication;

export const protocolVersion = 1;
export const methods = ["Write", "Read", "Search", "Ask", "Append", "Fetch", "Join"] as const;

export type Method = (typeof methods)[number];
export type Request<Name extends Method> = Message<`${Name}Request`>;
export type Response<Name extends Method> = Message<`${Name}Response`>;
export type ReplicationCalls = {
  readonly [Name in Method]: (request: Request<Name>) => Promise<Response<Name>>;
};

export type Target = Message<"Target">;
export type WireDocument = Message<"Document">;
export type WireOperation = Message<"Operation">;
export type WireOutcome = Message<"Outcome">;
export type ReplicaState = Message<"ReplicaState">;
export type ImagePart = Message<"ImagePart">;
export type Repair = Message<"Repair">;
export type LogEntry = Message<"LogEntry"> & { readonly start: LogPoint };

/** Calls other nodes. Tests replace gRPC with a simulated network. */
export interface ReplicationLinks {
  call<Name extends Method>(
    address: string,
    method: Name,
    request: Request<Name>,
    limits: CallLimits,
  ): Promise<Response<Name>>;
  close(): void;
}

export interface EncodedEntry {
  readonly entry: LogEntry;
  readonly bytes: Buffer;
}

export function encodeEntry(entry: LogEntry): EncodedEntry {
  const head = replication.LogEntry.serialize({ ...entry, outcomes: [], documents: [] });
  return { entry, bytes: withLists(head, entry.outcomes, entry.documents) };
}

export function decodeEntry(encoded: Uint8Array): EncodedEntry {
  const bytes = bufferOf(encoded);
  const lists = listsIn(bytes);
  const head = replication.LogEntry.deserialize(lists?.head ?? bytes);
  const entry = lists ? { ...head, outcomes: lists.outcomes, documents: lists.documents } : head;
  return { entry: { ...entry, start: required(entry.start, "start of an entry") }, bytes };
}

export function decodeHead(encoded: Uint8Array): Pick<LogEntry, "start" | "time_ms"> {
  const { start, time_ms } = replication.LogEntryHead.deserialize(bufferOf(encoded));
  return { start: required(start, "start of an entry"), time_ms };
}

export function endOf({ start, documents, outcomes }: LogEntry): LogPoint {
  return {
    position: start.position + 1,
    sequence: start.sequence + documents.length,
    bytes: start.bytes + overheadBytes + bytesOf(documents) + bytesOfErrors(outcomes),
  };
}

export function recordOf({ entry, bytes }: EncodedEntry): LogRecord {
  return { position: entry.start.position + 1, requestId: entry.request_id, bytes };
}

export function bytesOf(documents: readonly Pick<StoredDocument, "id" | "body">[]): number {
  return documents.reduce(
    (sum, { id, body }) => sum + overheadBytes + id.length + (body?.length ?? 0),
    0,
  );
}

export function appendedBytes(request: Pick<Request<"Append">, "entries" | "repair">): number {
  const parts = [...request.entries, ...(request.repair?.documents.map(({ body }) => body) ?? [])];
  return parts.reduce((sum, { length }) => sum + length, 0);
}

export function bytesOfErrors(outcomes: readonly WireOutcome[]): number {
  return outcomes.reduce((sum, one) => sum + Buffer.byteLength(one.error_type + one.reason), 0);
}

export function storedDocument(document: WireDocument): StoredDocument {
  return document.body.length === 0 ? { ...document, body: undefined } : document;
}

export function wireDocument({ id, sequence, term, version, body }: StoredDocument): WireDocument {
  return { id, sequence, term, version, body: bufferOf(body ?? noBytes) };
}

export function wireHistory({ floor, end, runs }: History): Message<"History"> {
  return { floor, end, runs: [...runs] };
}

export function historyOf(message: Message<"History"> | null): History {
  const { floor, end, runs } = required(message, "history");
  return { floor: required(floor, "floor of the log"), end: required(end, "end of the log"), runs };
}

export const noBytes: Buffer = Buffer.alloc(0);

/** Shares the memory of `bytes`. */
export function bufferOf(bytes: Uint8Array): Buffer {
  if (Buffer.isBuffer(bytes)) return bytes;
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function required<Value>(value: Value | null, name: string): Value {
  if (value !== null) return value;
  throw invalid(`the message lacks the ${name}`);
}
