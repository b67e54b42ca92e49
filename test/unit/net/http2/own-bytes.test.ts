import { expect, it } from "vitest";

import { ownBytes } from "../../../../src/net/http2/headers.js";

it("a slice of a larger buffer is copied, so that it shares no memory with that buffer", () => {
  const large = Buffer.from("a head, a body");
  const part = large.subarray(2, 6);
  const own = ownBytes(part);
  large.fill(0);
  expect(own.toString()).toBe("head");
  expect(own.buffer.byteLength).toBe(4);
});
