/** The bytes that a call copies to a thread. */
import { expect, it } from "vitest";

import { bodyOf } from "../../../../src/node/search/blocks/body.js";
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

it("the body of a line shares the memory of a large request, but never that of the pool", () => {
  const sharesMemory = (length: number): boolean => {
    const request = Buffer.allocUnsafe(length).fill("\n");
    const line = request.subarray(1, 3);
    const body = bodyOf(line);
    return body.buffer === line.buffer && body.byteOffset === request.byteOffset;
  };
  expect([10, Buffer.poolSize / 4, 4 * Buffer.poolSize].map(sharesMemory)).toEqual([
    false,
    false,
    true,
  ]);
});
