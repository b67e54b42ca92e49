/**
 * Rejects a request with too many items before it is decoded. An item can take only two bytes, and
 * decoding the 600,000 that fit into a request would block the event loop for most of a second.
 */
import type { Server, ServiceDefinition } from "@grpc/grpc-js";

import type { RequestCheck } from "../../../common/net/grpc/server.js";
import { messages } from "../../../common/net/protocol/load.js";
import { itemsPerRequestCountMax, longRequestBytes, standardRequestBytesMax } from "../limits.js";

/** The parts of protobuf's `DescriptorProto` that this file reads. */
interface Descriptor {
  readonly name: string;
  readonly nestedType: readonly Descriptor[];
  readonly field: readonly {
    readonly number: number;
    readonly label: string;
    readonly type: string;
    readonly typeName: string;
  }[];
}

interface Field {
  readonly isRepeated: boolean;
  /** Undefined if the field holds no message or map. */
  readonly type: Descriptor | undefined;
}

/** Each of them may be at most `itemsPerRequestCountMax`. */
interface Counts {
  items: number;
  /** Messages that are not items of a list or map. */
  messages: number;
}

const delimited = 2;
const tooMany = `the lists and maps of a request can have at most ${String(itemsPerRequestCountMax)} items together`;

const longRequests = new WeakMap<object, Buffer>();

/**
 * Returns the bytes from which a request was decoded, if it is so long that decoding or encoding it
 * uses up an iteration of the event loop.
 */
export function bytesOfLongRequest(request: unknown): Buffer | undefined {
  return longRequests.get(request as object);
}

export function withBoundedRequests(method: ServiceDefinition[string]): ServiceDefinition[string] {
  const { type } = (method as unknown as { requestType: { type: Descriptor } }).requestType;
  const check: RequestCheck = {
    requestProblem: (bytes) => {
      const isShort = bytes.length <= 2 * itemsPerRequestCountMax;
      return isShort || hasFewItems(bytes, type, { items: 0, messages: 0 }) ? undefined : tooMany;
    },
  };
  const requestDeserialize = (bytes: Buffer): unknown => {
    const request = method.requestDeserialize(bytes) as object;
    if (bytes.length > longRequestBytes) longRequests.set(request, Buffer.from(bytes));
    return request;
  };
  return { ...method, ...check, requestDeserialize };
}

/** For the services of libraries. Decoding one field that is repeated a million times is slow. */
export function withShortRequests(server: Pick<Server, "addService">): Pick<Server, "addService"> {
  const tooLong = `a request to this service can have at most ${String(standardRequestBytesMax)} bytes`;
  const check: RequestCheck = {
    requestProblem: (bytes) => (bytes.length <= standardRequestBytesMax ? undefined : tooLong),
  };
  return {
    addService: (service, implementation) => {
      const methods = Object.entries(service).map(([name, one]) => [name, { ...one, ...check }]);
      server.addService(Object.fromEntries(methods) as ServiceDefinition, implementation);
    },
  };
}

/** Leaves it to the decoder to report a malformed message. */
function hasFewItems(
  message: Buffer,
  type: Descriptor,
  counts: Counts,
  range: readonly [start: number, end: number] = [0, message.length],
): boolean {
  const fields = fieldsOf(type);
  const end = range[1];
  for (let at = range[0]; at < end; at = fieldEnd(message, at)) {
    const tag = varintAt(message, at);
    const field = fields[tag >>> 3];
    if (field === undefined) continue;
    if (field.isRepeated) counts.items += 1;
    else counts.messages += 1;
    if (Math.max(counts.items, counts.messages) > itemsPerRequestCountMax) return false;
    if (field.type === undefined || (tag & 7) !== delimited) continue;
    const start = afterVarint(message, afterVarint(message, at));
    const innerEnd = Math.min(end, fieldEnd(message, at));
    if (!hasFewItems(message, field.type, counts, [start, innerEnd])) return false;
  }
  return true;
}

const fieldsOfTypes = new Map<Descriptor, readonly (Field | undefined)[]>();

/** Returns the lists, maps and messages of a type, by field number. */
function fieldsOf(parent: Descriptor): readonly (Field | undefined)[] {
  const known = fieldsOfTypes.get(parent);
  if (known !== undefined) return known;
  const types = messages as unknown as Readonly<Record<string, { readonly type: Descriptor }>>;
  const fields: Field[] = [];
  for (const { number, label, type: kind, typeName } of parent.field) {
    const isRepeated = label === "LABEL_REPEATED";
    const nested = parent.nestedType.find(({ name }) => name === typeName);
    const type = kind === "TYPE_MESSAGE" ? (nested ?? types[typeName]?.type) : undefined;
    if (isRepeated || type !== undefined) fields[number] = { isRepeated, type };
  }
  fieldsOfTypes.set(parent, fields);
  return fields;
}

/**
 * Returns the first `countMax` fields of an encoded message, so that a handler can reject a list
 * that is too long with its own error. Malformed messages are returned unchanged: the decoder
 * reports the error.
 */
export function firstFields(message: Buffer, countMax: number): Buffer {
  let at = 0;
  for (let fieldsCount = 0; at < message.length; fieldsCount += 1) {
    if (fieldsCount >= countMax) return message.subarray(0, at);
    at = fieldEnd(message, at);
  }
  return message;
}

/** Returns Infinity for an unknown wire type. */
function fieldEnd(message: Buffer, start: number): number {
  const valueAt = afterVarint(message, start);
  switch ((message[start] ?? 0) & 7) {
    case 0:
      return afterVarint(message, valueAt);
    case 1:
      return valueAt + 8;
    case delimited:
      return afterVarint(message, valueAt) + varintAt(message, valueAt);
    // The start and the end of a group have no value.
    case 3:
    case 4:
      return valueAt;
    case 5:
      return valueAt + 4;
    default:
      return Infinity;
  }
}

export function afterVarint(bytes: Buffer, start: number): number {
  let at = start;
  while ((bytes[at] ?? 0) >= 0x80) at += 1;
  return at + 1;
}

export function varintAt(bytes: Buffer, start: number): number {
  let value = 0;
  for (let at = start, scale = 1; ; at += 1, scale *= 0x80) {
    const byte = bytes[at] ?? 0;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
  }
}
