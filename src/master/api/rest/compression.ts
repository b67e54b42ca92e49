/** Compresses response bodies for clients that accept it. */
import { promisify } from "node:util";
import { createDeflate, createGzip, deflate, gzip } from "node:zlib";
import type { Transform } from "node:stream";

import type { Piece } from "../../../common/rest/lazy-json.js";

type Coding = "gzip" | "deflate";

/**
 * The compression level that OpenSearch uses. It needs little CPU time, and compresses almost as
 * well as higher levels.
 */
const options = { level: 3 } as const;

/** Returns the coding with the higher weight in `Accept-Encoding`, or gzip if they are equal. */
export function acceptedCoding(header: string | undefined): Coding | undefined {
  if (header === undefined) return undefined;
  const weights = new Map(header.toLowerCase().split(",").map(weightOf));
  const [gzipWeight, deflateWeight] = ["gzip", "deflate"].map(
    (name) => weights.get(name) ?? weights.get("*") ?? 0,
  ) as [number, number];
  if (gzipWeight <= 0 && deflateWeight <= 0) return undefined;
  return gzipWeight >= deflateWeight ? "gzip" : "deflate";
}

function weightOf(part: string): readonly [name: string, weight: number] {
  const [name = "", weight] = part.split(/;\s*q=/);
  return [name.trim().replace("x-gzip", "gzip"), weight === undefined ? 1 : Number(weight)];
}

/** Compresses a whole body on another thread. */
export function compressed(body: Piece, coding: Coding): Promise<Buffer> {
  return coding === "gzip" ? promisify(gzip)(body, options) : promisify(deflate)(body, options);
}

export function compressor(coding: Coding): Transform {
  return coding === "gzip" ? createGzip(options) : createDeflate(options);
}
