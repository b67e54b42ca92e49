/** Chunks of long responses contain every piece in order, whatever its content and length. */
import { describe, expect, it } from "vitest";

import type { Piece } from "../../../../src/common/rest/lazy-json.js";
import { ChunkBuffer } from "../../../../src/master/api/rest/long-responses.js";
import { responsePortionLength, portionTextLength } from "../../../../src/master/api/limits.js";

const long = "ü€😀x".repeat(portionTextLength);

/** The whole text, and the number of chunks. */
function sent(pieces: readonly Piece[]): { readonly text: string; readonly count: number } {
  const portion = new ChunkBuffer();
  const taken: Piece[] = [];
  for (const piece of pieces) {
    portion.add(piece);
    if (portion.isFull) taken.push(portion.take());
  }
  if (!portion.isEmpty) taken.push(portion.take());
  const text = Buffer.concat(taken.map((one) => Buffer.from(one))).toString();
  return { text, count: taken.length };
}

describe("the buffer that groups an HTTP response into chunks", () => {
  it.each<[string, readonly Piece[]]>([
    ["an empty input", []],
    ["an empty string", [""]],
    ["short strings", ["a", "ü", "", "€"]],
    ["byte buffers", [Buffer.from("abc"), Buffer.from("ü")]],
    ["alternating strings and buffers", ["a", Buffer.from("b"), "ü", Buffer.from("€"), "c"]],
    ["a string longer than a chunk", ["a", long.repeat(10), "b"]],
    ["a buffer longer than a chunk", ["a", Buffer.from(long.repeat(10)), "b"]],
    ["many long strings", Array.from({ length: 50 }, (_, at) => `${String(at)}${long}`)],
  ])("passes %s through unchanged", (_, pieces) => {
    const expected = Buffer.concat(pieces.map((piece) => Buffer.from(piece))).toString();
    expect(sent(pieces).text).toBe(expected);
  });

  it("combines short strings into the fewest possible chunks", () => {
    const line = "x".repeat(1_000);
    const lines = Array.from({ length: 1_000 }, () => line);
    const most = Math.ceil((lines.length * line.length) / responsePortionLength);
    expect(sent(lines).count).toBe(most);
  });

  it("returns a single short string without converting it to bytes", () => {
    const portion = new ChunkBuffer();
    portion.add("short");
    expect(portion.take()).toBe("short");
    expect(portion.isEmpty).toBe(true);
  });
});
