/** Reads the bodies of requests, within limits for one body and for all of them together. */
import type { IncomingMessage } from "node:http";
import { createUnzip } from "node:zlib";

import { illegalArgument, parseError, RestError } from "../../../common/rest/errors.js";
import { largeTextLength } from "../limits.js";
import { itemError } from "../requests/errors.js";
import type { Hold } from "../requests/memory-budget.js";

const noBytes = Buffer.alloc(0);
const utf8Mark = Buffer.from("\ufeff");
const jsonType = /^application\/(?:vnd\.[\w.-]+\+)?(?:json|x-ndjson)\s*(?:;|$)/i;

export interface BodyLimits {
  readonly bytesMax: number;
  readonly hold: Hold;
}

/** Collects a body without a second copy of it. */
class BodyBytes {
  readonly #limits: BodyLimits;
  readonly #lengthMax: number;
  readonly #chunks: Buffer[] = [];
  /** The system gives it memory only for the pages that are written. */
  #whole: Buffer | undefined;
  #length = 0;

  constructor(limits: BodyLimits, lengthMax: number = limits.bytesMax) {
    this.#limits = limits;
    this.#lengthMax = lengthMax;
  }

  get bytes(): Buffer {
    return this.#whole?.subarray(0, this.#length) ?? Buffer.concat(this.#chunks.splice(0));
  }

  /** @throws RestError */
  add(chunk: Buffer): void {
    const { bytesMax, hold } = this.#limits;
    if (Math.max(this.#length + chunk.length, this.#lengthMax) > bytesMax) throw tooLarge(bytesMax);
    hold(chunk.length);
    if (this.#whole === undefined && this.#length > largeTextLength) {
      this.#whole = Buffer.allocUnsafeSlow(this.#lengthMax);
      Buffer.concat(this.#chunks.splice(0)).copy(this.#whole);
    }
    if (this.#whole === undefined) this.#chunks.push(chunk);
    else chunk.copy(this.#whole, this.#length);
    this.#length += chunk.length;
  }
}

/** Returns the bytes as they were sent. @throws RestError */
export function readBytes(request: IncomingMessage, limits: BodyLimits): Promise<Buffer> {
  const { "content-length": length = "0", "transfer-encoding": chunked } = request.headers;
  if (length === "0" && chunked === undefined) return Promise.resolve(noBytes);
  return new Promise((resolve, reject) => {
    let body: BodyBytes | undefined = new BodyBytes(limits, Number(length) || undefined);
    request.on("data", (chunk: Buffer) => {
      try {
        body?.add(chunk);
      } catch (error) {
        // The rest is discarded, so that a client that is still sending gets the response.
        body = undefined;
        reject(itemError(error));
      }
    });
    request.once("end", () => {
      resolve(body?.bytes ?? noBytes);
      body = undefined;
    });
    request.once("close", () => {
      if (!request.complete) reject(parseError("the body is cut off"));
    });
    if (request.destroyed) request.emit("close");
  });
}

/** Returns a body of JSON or of JSON lines as UTF-8, without a byte order mark. @throws RestError */
export async function readText(request: IncomingMessage, limits: BodyLimits): Promise<Buffer> {
  const sent = await readBytes(request, limits);
  if (sent.length === 0) return sent;
  const { "content-type": type, "content-encoding": coding = "identity" } = request.headers;
  if (type === undefined || !jsonType.test(type)) {
    const problem = type === undefined ? "is missing" : `[${type}] is not supported`;
    throw new RestError(406, "", `Content-Type header ${problem}; send application/json`);
  }
  const bytes = coding === "identity" ? sent : await uncompressed(sent, coding, limits);
  if (bytes[0] === utf8Mark[0]) return withoutMarks(bytes);
  const isUtf16 = bytes.length > 1 && [0xfffe, 0xfeff].includes(bytes.readUInt16BE());
  if (!isUtf16) return bytes;
  // The string, and UTF-8 with up to three bytes for two.
  limits.hold(2.5 * bytes.length);
  return fromUtf16(bytes);
}

/** Files that were joined have a byte order mark at the start of a later line, too. */
export function withoutMarks(bytes: Buffer): Buffer {
  let start = 0;
  while (bytes[start] === utf8Mark[0] && utf8Mark.equals(bytes.subarray(start, start + 3)))
    start += utf8Mark.length;
  return start === 0 ? bytes : bytes.subarray(start);
}

function fromUtf16(bytes: Buffer): Buffer {
  const decoder = new TextDecoder(bytes[0] === 0xff ? "utf-16le" : "utf-16be", { fatal: true });
  try {
    return Buffer.from(decoder.decode(bytes));
  } catch {
    throw parseError("the body is not valid UTF-16");
  }
}

async function uncompressed(sent: Buffer, coding: string, limits: BodyLimits): Promise<Buffer> {
  if (!["gzip", "x-gzip", "deflate"].includes(coding.toLowerCase())) {
    throw illegalArgument(`Content-Encoding [${coding}] is not supported; use gzip or deflate`);
  }
  const body = new BodyBytes(limits);
  const unzip = createUnzip();
  try {
    for await (const chunk of unzip.end(sent) as AsyncIterable<Buffer>) body.add(chunk);
  } catch (error) {
    if (error instanceof RestError) throw error;
    throw parseError(`the body is not valid ${coding}`);
  }
  // zlib ignores the input after the end of its stream.
  if (unzip.bytesWritten === sent.length) return body.bytes;
  const text = `the body has data after the end of its ${coding} stream; compress it as one stream`;
  throw parseError(text);
}

function tooLarge(bytesMax: number): RestError {
  const text = `the request body has more than ${bytesMax} bytes; split it into smaller requests`;
  return new RestError(413, "parse_exception", text);
}
