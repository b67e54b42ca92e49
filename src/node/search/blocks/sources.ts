/** Parses the sources of a segment, for the columns that it does not store. */
import { Buffer } from "node:buffer";
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { parsedSourceOf } from "./body.js";
import { bufferOf } from "./bytes.js";
import type { Segment } from "./segment.js";

const backslash = 0x5c;

/**
 * Yields each slot, also a marked one. A marker has no source.
 *
 * @param texts If given, a source that cannot have one of these in a key is not parsed.
 */
export function* sourcesIn(
  segment: Segment,
  texts?: readonly string[],
): Generator<readonly [slot: number, source: JsonObject | undefined]> {
  const wanted = texts?.map((text) => Buffer.from(text));
  const mayHaveKey = (body: Buffer): boolean =>
    wanted === undefined || body.includes(backslash) || wanted.some((one) => body.includes(one));
  for (const { page, firstSlot } of segment.pages()) {
    for (const [at, { body }] of page.documents().entries()) {
      const isUseful = body !== undefined && mayHaveKey(bufferOf(body));
      yield [firstSlot + at, isUseful ? parsedSourceOf(body) : undefined];
    }
  }
}
