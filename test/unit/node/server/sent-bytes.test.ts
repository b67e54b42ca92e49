/** The bytes that a call copies to a thread. */
import { expect, it } from "vitest";

import { withoutPool } from "../../../../src/node/server/sqlite/calls.js";

it("a message copies a small query without the pool that contains it", () => {
  const sent = structuredClone(withoutPool(Buffer.from("query"))) as Uint8Array;
  expect(Buffer.from(sent.buffer).toString()).toBe("query");
});

it("shared and large bytes get no additional copy", () => {
  const shared = new Uint8Array(new SharedArrayBuffer(Buffer.poolSize));
  for (const value of [shared, Buffer.alloc(2 * Buffer.poolSize), "text"])
    expect(withoutPool(value)).toBe(value);
});
