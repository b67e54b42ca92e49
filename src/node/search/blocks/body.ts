/**
 * The stored form of a document: a header, a line feed, and the source as the client sent it. Only
 * format 1 writes or reads a header.
 */
import { Buffer } from "node:buffer";
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { parseJson } from "../../../common/base/exact-number.js";
import { bufferOf } from "./bytes.js";

const lineFeed = 0x0a;

/** A line of a large request already follows a line feed, so its body shares that memory. */
export function bodyOf(source: Uint8Array): Uint8Array {
  const { buffer, byteOffset } = source;
  // The pool of small buffers is a little larger than `poolSize`.
  if (byteOffset > 0 && buffer.byteLength >= 2 * Buffer.poolSize) {
    const line = Buffer.from(buffer, byteOffset - 1, source.length + 1);
    if (line[0] === lineFeed) return line;
  }
  const body = Buffer.allocUnsafe(source.length + 1);
  body[0] = lineFeed;
  body.set(source, 1);
  return body;
}

/** Returns the bytes that the client sent, as a view of the body. */
export function sourceOf(body: Uint8Array): Uint8Array {
  return body.subarray(sourceStartOf(body));
}

export function sourceTextOf(body: Uint8Array): string {
  return textOf(body, sourceStartOf(body));
}

export function parsedSourceOf(body: Uint8Array): JsonObject {
  return parseJson(sourceTextOf(body)) as JsonObject;
}

export function textOf(bytes: Uint8Array, start = 0): string {
  return bufferOf(bytes).toString("utf8", start);
}

function sourceStartOf(body: Uint8Array): number {
  return body[0] === lineFeed ? 1 : body.indexOf(lineFeed) + 1;
}
