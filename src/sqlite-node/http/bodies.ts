/** Reads the bodies of requests, within limits for one body and for all of them together. */
import type { IncomingMessage } from "node:http";
import { createUnzip } from "node:zlib";

import { illegalArgument, parseError, RestError } from "../../api/rest/errors.js";
import { heldBytesMax } from "../limits.js";
import { itemError } from "../requests/errors.js";

const noBytes = Buffer.alloc(0);
const utf8Mark = Buffer.from("\ufeff");
const jsonType = /^application\/(?:vnd\.[\w.-]+\+)?(?:json|x-ndjson)\s*(?:;|$)/i;

export class BodyBudget {
  #heldBytes = 0;

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Runs `use`, and counts the bytes of the bodies that it reads until it has ended. */
  async holding<Result>(use: (hold: (bytes: number) => void) => Promise<Result>): Promise<Result> {
    let ownBytes = 0;
    try {
      return await use((bytes) => {
        if (this.#heldBytes + bytes > heldBytesMax) throw overloaded();
        this.#heldBytes += bytes;
        ownBytes += bytes;
      });
    } finally {
      this.#heldBytes -= ownBytes;
    }
  }
}

export interface BodyLimits {
  readonly bytesMax: number;
  /** From {@link BodyBudget.holding}. */
  readonly hold: (bytes: number) => void;
}

/** Returns the bytes as they were sent. @throws RestError */
export function readBytes(request: IncomingMessage, limits: BodyLimits): Promise<Buffer> {
  const { "content-length": length = "0", "transfer-encoding": chunked } = request.headers;
  if (length === "0" && chunked === undefined) return Promise.resolve(noBytes);
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    const onData = (chunk: Buffer): void => {
      bytes += chunk.length;
      try {
        if (Math.max(bytes, Number(length)) > limits.bytesMax) throw tooLarge(limits.bytesMax);
        limits.hold(chunk.length);
        chunks.push(chunk);
      } catch (error) {
        // The rest is discarded, so that a client that is still sending gets the response.
        request.off("data", onData);
        chunks.length = 0;
        reject(itemError(error));
      }
    };
    request.on("data", onData);
    request.once("end", () => {
      resolve(Buffer.concat(chunks.splice(0)));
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
  if (bytes.subarray(0, utf8Mark.length).equals(utf8Mark)) return bytes.subarray(utf8Mark.length);
  const isUtf16 = bytes.length > 1 && [0xfffe, 0xfeff].includes(bytes.readUInt16BE());
  return isUtf16 ? fromUtf16(bytes) : bytes;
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
  const chunks: Buffer[] = [];
  const unzip = createUnzip();
  let bytes = 0;
  try {
    for await (const chunk of unzip.end(sent) as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > limits.bytesMax) throw tooLarge(limits.bytesMax);
      limits.hold(chunk.length);
      chunks.push(chunk);
    }
  } catch (error) {
    if (error instanceof RestError) throw error;
    throw parseError(`the body is not valid ${coding}`);
  }
  // zlib ignores the input after the end of its stream.
  if (unzip.bytesWritten === sent.length) return Buffer.concat(chunks);
  const text = `the body has data after the end of its ${coding} stream; compress it as one stream`;
  throw parseError(text);
}

function tooLarge(bytesMax: number): RestError {
  const text = `the request body has more than ${bytesMax} bytes; split it into smaller requests`;
  return new RestError(413, "parse_exception", text);
}

function overloaded(): RestError {
  const text = `the running requests of this node exceed ${heldBytesMax} bytes; wait, and repeat this one`;
  return new RestError(429, "rejected_execution_exception", text);
}
