/**
 * The headers of a gRPC request as HTTP/2 sends them (RFC 7541). As in any gRPC client, the first
 * request of a connection adds them to the server's header table, and later requests refer to that
 * table.
 */
import { assert } from "../../src/common/base/assert.js";

/** Longer texts need a length of several bytes. */
const textBytesMax = 126;
const methodPost = 0x83;
const schemeHttp = 0x86;
const named = { authority: 1, path: 4, contentType: 31 } as const;
/** The newest entry of the table that the server remembers; older ones follow. */
const newestEntry = 62;
const rememberFlag = 0x40;
const indexedFlag = 0x80;
/** Numbers above this take another byte where a header is not to be remembered. */
const shortIndexMax = 14;
const forgetAll = 0x20;

/** Header blocks for the first and later requests. Unless `isRemembered`, both are complete. */
export function requestHeaders(request: {
  readonly path: string;
  readonly authority: string;
  readonly isRemembered: boolean;
}): { readonly first: Buffer; readonly next: Buffer } {
  const fields: readonly (readonly [number | string, string])[] = [
    [named.path, request.path],
    [named.authority, request.authority],
    [named.contentType, "application/grpc"],
    ["te", "trailers"],
    ["grpc-timeout", "10S"],
  ];
  const start = Buffer.from([methodPost, schemeHttp]);
  if (!request.isRemembered) {
    const literals = fields.map(([name, value]) => Buffer.concat([plainName(name), text(value)]));
    const all = Buffer.concat([Buffer.from([forgetAll]), start, ...literals]);
    return { first: all, next: all };
  }
  const literals = fields.map(([name, value]) => {
    const begin = typeof name === "number" ? [rememberFlag | name] : [rememberFlag];
    const spelled = typeof name === "number" ? Buffer.alloc(0) : text(name);
    return Buffer.concat([Buffer.from(begin), spelled, text(value)]);
  });
  const entries = fields.map((_, i) => indexedFlag | (newestEntry + fields.length - 1 - i));
  return {
    first: Buffer.concat([start, ...literals]),
    next: Buffer.concat([start, Buffer.from(entries)]),
  };
}

function plainName(name: number | string): Buffer {
  if (typeof name === "string") return Buffer.concat([Buffer.from([0]), text(name)]);
  if (name <= shortIndexMax) return Buffer.from([name]);
  return Buffer.from([shortIndexMax + 1, name - shortIndexMax - 1]);
}

function text(value: string): Buffer {
  const bytes = Buffer.from(value);
  assert(bytes.length <= textBytesMax, "headers of prepared requests are short");
  return Buffer.concat([Buffer.from([bytes.length]), bytes]);
}
