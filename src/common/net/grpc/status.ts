/** Converts the status of a gRPC call to and from HTTP/2 headers (`head`) and trailers (`tail`). */
import { Metadata, status as grpcCodes } from "@grpc/grpc-js";

import { statusText } from "../../base/status-text.js";
import type { RequestFailure } from "../http2/client-connection.js";
import { encodeHeaders, type Header, type HeaderField, valueIn } from "../http2/hpack.js";
import type { HttpMessage } from "../http2/sender.js";

export interface CallStatus {
  readonly code: number;
  readonly details: string;
  readonly metadata?: Metadata | undefined;
}

export type Outcome = Required<HttpMessage> | CallStatus;

export const okCode: number = grpcCodes.OK;
const head: readonly Header[] = [
  [":status", "200"],
  ["content-type", "application/grpc+proto"],
];
export const responseHead: Buffer = encodeHeaders(head);
export const okTail: Buffer = encodeHeaders([["grpc-status", "0"]]);

export function headWith(metadata: Metadata): Buffer {
  const headers = headersOf(metadata);
  return headers.length === 0 ? responseHead : encodeHeaders([...head, ...headers]);
}

/** `isTrailersOnly` must be true if no headers were sent. */
export function tailOf(status: CallStatus, isTrailersOnly: boolean): Buffer {
  const { code, details, metadata } = status;
  const headers: Header[] = isTrailersOnly ? [...head] : [];
  headers.push(["grpc-status", String(code)]);
  if (code !== okCode) headers.push(["grpc-message", percentEncode(statusText(details))]);
  if (metadata !== undefined) headers.push(...headersOf(metadata));
  return encodeHeaders(headers);
}

export function statusOf(error: unknown, trailer?: Metadata): CallStatus {
  const given = typeof error === "object" && error !== null ? error : {};
  const { code, details, metadata, message } = given as Readonly<Record<string, unknown>>;
  const text = typeof message === "string" ? message : "unknown error";
  const errorMetadata = metadata instanceof Metadata ? metadata : undefined;
  const hasCode = typeof code === "number" && Number.isInteger(code);
  return {
    code: hasCode ? code : grpcCodes.UNKNOWN,
    details: hasCode && typeof details === "string" ? details : text,
    metadata: trailer ?? errorMetadata,
  };
}

function headersOf(metadata: Metadata): Header[] {
  const headers: Header[] = [];
  for (const [name, value] of Object.entries(metadata.toHttp2Headers())) {
    for (const one of Array.isArray(value) ? value : [value]) headers.push([name, String(one)]);
  }
  return headers;
}

/**
 * Encodes the percent sign and every byte that is not printable ASCII. Also encodes a space at the
 * beginning or end, because clients reject such fields.
 */
function percentEncode(text: string): string {
  if (/^(?! )[ -$&-~]*(?<! )$/.test(text)) return text;
  let encoded = "";
  for (const byte of Buffer.from(text)) {
    const isPlain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    const hex = byte.toString(16).toUpperCase().padStart(2, "0");
    encoded += isPlain ? String.fromCharCode(byte) : `%${hex}`;
  }
  return encoded.replace(/^ | $/g, "%20");
}

/** Status codes for HTTP statuses, as in the gRPC specification. */
const codesOfHttp: ReadonlyMap<number, number> = new Map([
  [400, grpcCodes.INTERNAL],
  [401, grpcCodes.UNAUTHENTICATED],
  [403, grpcCodes.PERMISSION_DENIED],
  [404, grpcCodes.UNIMPLEMENTED],
  [429, grpcCodes.UNAVAILABLE],
  [502, grpcCodes.UNAVAILABLE],
  [503, grpcCodes.UNAVAILABLE],
  [504, grpcCodes.UNAVAILABLE],
]);

/** Statuses for the HTTP/2 error codes CANCEL, ENHANCE_YOUR_CALM and INADEQUATE_SECURITY. */
const statusesOfReset: ReadonlyMap<number, CallStatus> = new Map([
  [8, { code: grpcCodes.CANCELLED, details: "Call cancelled" }],
  [
    11,
    {
      code: grpcCodes.RESOURCE_EXHAUSTED,
      details: "Bandwidth exhausted or memory limit exceeded",
    },
  ],
  [12, { code: grpcCodes.PERMISSION_DENIED, details: "Protocol not secure enough" }],
]);

const statusCodeMax: number = grpcCodes.UNAUTHENTICATED;

/** Returns an error if a response is not gRPC, for example from a proxy. */
export function refusalIn(
  httpStatus: number,
  fields: readonly HeaderField[],
): CallStatus | undefined {
  if (httpStatus !== 200) {
    const details = `Received HTTP status code ${String(httpStatus)}`;
    return { code: codesOfHttp.get(httpStatus) ?? grpcCodes.UNKNOWN, details };
  }
  const type = valueIn(fields, "content-type") ?? "none";
  if (type.startsWith("application/grpc")) return undefined;
  return {
    code: grpcCodes.UNKNOWN,
    details: `the response is not gRPC: its content-type is ${type}`,
  };
}

export function statusIn(fields: readonly HeaderField[]): CallStatus | undefined {
  const text = valueIn(fields, "grpc-status");
  if (text === undefined) return undefined;
  const details = decoded(valueIn(fields, "grpc-message") ?? "");
  const isKnown = /^\d{1,2}$/.test(text) && Number(text) <= statusCodeMax;
  if (isKnown) return { code: Number(text), details };
  return { code: grpcCodes.UNKNOWN, details: `unknown grpc-status ${text}: ${details}` };
}

export function statusOfRequestFailure(failure: RequestFailure): CallStatus {
  if (failure.kind === "reset") {
    const details = `Received RST_STREAM with code ${String(failure.code)}`;
    return statusesOfReset.get(failure.code) ?? { code: grpcCodes.INTERNAL, details };
  }
  const code = failure.kind === "broken" ? grpcCodes.INTERNAL : grpcCodes.UNAVAILABLE;
  return { code, details: failure.text };
}

function decoded(text: string): string {
  if (!text.includes("%")) return text;
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
