/** Status texts are limited by their size in a header. */
import { describe, expect, it } from "vitest";

import { statusText, statusTextBytesMax } from "../../../src/base/status-text.js";

describe("the text of a status", () => {
  it.each([
    ["a word", "no such index [logs]"],
    ["long and plain", "x".repeat(statusTextBytesMax)],
    ["short in another script", "索引".repeat(200)],
  ])("is unchanged if it is %s", (_name, text) => {
    expect(statusText(text)).toBe(text);
  });

  it.each(["x", " ", "%", "é", "索", "🙂"])("is cut when it has too many of %j", (character) => {
    const text = statusText(character.repeat(2 * statusTextBytesMax));
    expect(encodeURI(text).length).toBeLessThanOrEqual(statusTextBytesMax);
    expect(encodeURI(text + character).length).toBeGreaterThan(statusTextBytesMax);
    expect(text.length % character.length).toBe(0);
  });

  it("has lone surrogates replaced with U+FFFD", () => {
    expect(statusText("a\ud800b")).toBe("a\ufffdb");
  });
});
