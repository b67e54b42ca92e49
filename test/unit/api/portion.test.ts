/** Portions of long answers contain every piece in order, whatever its content and length. */
import { describe, expect, it } from "vitest";

import type { Piece } from "../../../src/api/rest/lazy-json.js";
import { ChunkBuffer } from "../../../src/api/rest/long-responses.js";
import { responsePortionLength, portionTextLength } from "../../../src/api/limits.js";

const long = "ü€😀x".repeat(portionTextLength);

/** The whole text, and how many portions it took. */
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

describe("the chunks of a ChunkBuffer", () => {
  it.each<[string, readonly Piece[]]>([
    ["nothing", []],
    ["an empty text", [""]],
    ["short texts", ["a", "ü", "", "€"]],
    ["bytes alone", [Buffer.from("abc"), Buffer.from("ü")]],
    ["texts and bytes by turns", ["a", Buffer.from("b"), "ü", Buffer.from("€"), "c"]],
    ["a text longer than a portion", ["a", long.repeat(10), "b"]],
    ["bytes longer than a portion", ["a", Buffer.from(long.repeat(10)), "b"]],
    ["many long texts", Array.from({ length: 50 }, (_, at) => `${String(at)}${long}`)],
  ])("contain %s completely and in order", (_, pieces) => {
    const expected = Buffer.concat(pieces.map((piece) => Buffer.from(piece))).toString();
    expect(sent(pieces).text).toBe(expected);
  });

  it("are sent only when they are full", () => {
    const line = "x".repeat(1_000);
    const lines = Array.from({ length: 1_000 }, () => line);
    const most = Math.ceil((lines.length * line.length) / responsePortionLength);
    expect(sent(lines).count).toBe(most);
  });

  it("return a single short text as a string", () => {
    const portion = new ChunkBuffer();
    portion.add("short");
    expect(portion.take()).toBe("short");
    expect(portion.isEmpty).toBe(true);
  });
});
