/** Reads the deadline and the metadata of a request from its headers, for the gRPC server. */
import { Metadata } from "@grpc/grpc-js";

import type { RequestHead } from "../http2/headers.js";
import { valueIn, type HeaderField } from "../http2/hpack.js";

/** Handlers do not see these fields. */
const protocolFields: ReadonlySet<string> = new Set([
  "accept-encoding",
  "content-type",
  "grpc-accept-encoding",
  "grpc-encoding",
  "grpc-timeout",
  "te",
]);

const unitMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

export function fieldOf({ fields }: RequestHead, name: string): string | undefined {
  return valueIn(fields, name);
}

let last: { readonly head: RequestHead; readonly timeoutMs: number | undefined } | undefined;

/** Infinity if the client has set no timeout, undefined if it is invalid. */
export function timeoutMsOf(head: RequestHead): number | undefined {
  if (last?.head !== head) last = { head, timeoutMs: timeoutMsIn(fieldOf(head, "grpc-timeout")) };
  return last.timeoutMs;
}

function timeoutMsIn(text: string | undefined): number | undefined {
  if (text === undefined) return Infinity;
  const factor = unitMs[text.slice(-1)];
  const digits = text.slice(0, -1);
  return factor !== undefined && /^\d{1,8}$/.test(digits) ? Number(digits) * factor : undefined;
}

export function isSameButTimeout(a: RequestHead, b: RequestHead): boolean {
  if (a === b) return true;
  return (
    a.path === b.path &&
    a.fields.length === b.fields.length &&
    a.fields.every(({ name, value }, at) => {
      const other = b.fields[at];
      return name === other?.name && (value === other.value || name === "grpc-timeout");
    })
  );
}

export function metadataOf({ fields }: RequestHead): Metadata {
  const metadata = new Metadata();
  for (const field of fields) if (!protocolFields.has(field.name)) add(metadata, field);
  return metadata;
}

/** Size of the names and values in {@link metadataOf}. Binary values count in encoded form. */
export function metadataBytesOf({ fields }: RequestHead): number {
  let bytes = 0;
  for (const { name, value } of fields) {
    if (!protocolFields.has(name)) bytes += name.length + value.length;
  }
  return bytes;
}

function add(metadata: Metadata, { name, value }: HeaderField): void {
  if (!/^[0-9a-z_.-]+$/.test(name)) return;
  if (name.endsWith("-bin")) {
    for (const part of value.split(",")) metadata.add(name, Buffer.from(part.trim(), "base64"));
  } else if (/^[ -~]*$/.test(value)) {
    metadata.add(name, value);
  }
}
