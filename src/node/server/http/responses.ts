/** Builds and sends large responses in pieces, so that none is in memory more than once. */
import { Readable } from "node:stream";
import { setImmediate as nextIteration } from "node:timers/promises";

import { filtered } from "../../../common/rest/filter-path.js";
import { jsonPieces, lazyIfLarge, LazyJson, type Step } from "../../../common/rest/lazy-json.js";
import { flagOf, type Query } from "../../../common/rest/parameters.js";
import type { JsonObject } from "../../../common/base/canonical-json.js";
import type { Clock } from "../../../common/base/clock.js";
import { parseJson, parseJsonSteps } from "../../../common/base/exact-number.js";
import type { Steps } from "../../../common/base/steps.js";
import { chunkBytes, largeTextLength, prettyLengthMax, textBytesPerCharacter } from "../limits.js";
import type { Lease } from "../requests/memory-budget.js";
import { runSliced } from "../requests/sliced.js";
import type { RouteResponse } from "./route.js";

type Content = Pick<RouteResponse, "text" | "items">;
type Piece = string | Uint8Array;

const encodedLengthMin = 2 ** 14;

/**
 * @param text JSON whose last value is an empty array.
 * @param items The JSON of the items of that array. Only the first ones are read now.
 */
export function withItems(text: string, items: Iterable<string>): Content {
  const remaining = items[Symbol.iterator]();
  const first: string[] = [];
  for (let length = 0; length <= prettyLengthMax;) {
    const next = remaining.next();
    if (next.done === true) {
      const at = text.lastIndexOf("]");
      return { text: text.slice(0, at) + first.join() + text.slice(at) };
    }
    first.push(next.value);
    length += next.value.length;
  }
  function* all(): Generator<string> {
    yield* first.splice(0);
    yield* { [Symbol.iterator]: () => remaining };
  }
  return { text, items: all() };
}

/** Applies `filter_path` and `pretty`. */
export async function payloadOf(
  content: Content,
  query: Query,
  { clock, lease }: { readonly clock: Clock; readonly lease: Lease },
): Promise<string | Buffer | Readable> {
  const { text, items } = content;
  const isPretty = flagOf(query, "pretty") && items === undefined && text.length <= prettyLengthMax;
  if (!isPretty && query["filter_path"] === undefined) {
    if (items !== undefined) return streamOf(piecesOf(content));
    lease.force(textBytesPerCharacter * text.length);
    // The server would measure a text, join it with the headers, and only then encode it.
    return text.length > encodedLengthMin ? Buffer.from(text) : text;
  }
  const isLarge = items !== undefined || text.length > largeTextLength;
  const chunks = await runSliced(formatted(content, { query, isPretty }, lease), clock, isLarge);
  return chunks.length === 1 ? String(chunks[0]) : Readable.from(chunks, { objectMode: false });
}

export function* piecesOf({ text, items = [] }: Content): Generator<string> {
  const at = text.lastIndexOf("]");
  let separator = "";
  yield text.slice(0, at);
  for (const item of items) {
    yield separator + item;
    separator = ",";
  }
  yield text.slice(at);
}

function streamOf(pieces: Iterable<Piece>): Readable {
  async function* chunks(): AsyncGenerator<Buffer> {
    for (const chunk of chunksOf(pieces)) {
      if (chunk === undefined) continue;
      yield chunk;
      await nextIteration();
    }
  }
  return Readable.from(chunks(), { objectMode: false });
}

/** Joins small pieces. Yields undefined for a piece that completes no chunk. */
function* chunksOf(pieces: Iterable<Piece>): Generator<Buffer | undefined> {
  let text = "";
  for (const piece of pieces) {
    text += typeof piece === "string" ? piece : Buffer.from(piece).toString();
    const isFull = text.length >= chunkBytes;
    yield isFull ? Buffer.from(text) : undefined;
    if (isFull) text = "";
  }
  yield Buffer.from(text);
}

function* formatted(
  { text, items }: Content,
  { query, isPretty }: { readonly query: Query; readonly isPretty: boolean },
  lease: Lease,
): Steps<Buffer[]> {
  const value =
    items === undefined
      ? lazyIfLarge(yield* parseJsonSteps(text))
      : withLastValue(parseJson(text), new LazyJson("[]", parsedItems(items)));
  const chunks: Buffer[] = [];
  for (const chunk of chunksOf(jsonPieces(filtered(value, query), isPretty))) {
    if (chunk !== undefined) {
      lease.force(chunk.length);
      chunks.push(chunk);
    }
    yield;
  }
  return chunks;
}

/** Parses one item at a time, because its objects can be 30 times as large as its text. */
function* parsedItems(items: Iterable<string>): Generator<Step> {
  for (const item of items) yield ["", lazyIfLarge(yield* parseJsonSteps(item))];
}

function withLastValue(value: unknown, list: LazyJson): LazyJson {
  if (Array.isArray(value)) return list;
  const members = Object.entries(value as JsonObject);
  const [name = "", last] = members.pop() ?? [];
  return new LazyJson("{}", [...members, [name, withLastValue(last, list)]]);
}
