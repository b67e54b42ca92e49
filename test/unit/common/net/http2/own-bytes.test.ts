import { expect, it } from "vitest";

import { ownBytes } from "../../../../../src/common/net/http2/headers.js";

it("ownBytes() copies a buffer slice into separate memory", () => {
  const large = Buffer.from("a head, a body");
  const part = large.subarray(2, 6);
  const own = ownBytes(part);
  large.fill(0);
  expect(own.toString()).toBe("head");
  expect(own.buffer.byteLength).toBe(4);
});
