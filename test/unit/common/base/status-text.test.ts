/** Status texts are limited by their size in a header. */
import { describe, expect, it } from "vitest";

import { statusText, statusTextBytesMax } from "../../../../src/common/base/status-text.js";

describe("the sanitizer for gRPC status messages", () => {
  it.each([
    ["a short message", "no such index [logs]"],
    ["an ASCII text of the maximum length", "x".repeat(statusTextBytesMax)],
    ["a Chinese text below the size limit", "索引".repeat(200)],
  ])("leaves %s unchanged", (_name, text) => {
    expect(statusText(text)).toBe(text);
  });

  it.each(["x", " ", "%", "é", "索", "🙂"])(
    "truncates an overlong message that repeats the character %j",
    (character) => {
      const text = statusText(character.repeat(2 * statusTextBytesMax));
      expect(encodeURI(text).length).toBeLessThanOrEqual(statusTextBytesMax);
      expect(encodeURI(text + character).length).toBeGreaterThan(statusTextBytesMax);
      expect(text.length % character.length).toBe(0);
    },
  );

  it("replaces lone surrogates with U+FFFD", () => {
    expect(statusText("a\ud800b")).toBe("a\ufffdb");
  });
});
