import { expect, it } from "vitest";

import { CallHeads } from "../../../../../src/common/net/grpc/client.js";
import { HeaderDecoder } from "../../../../../src/common/net/http2/hpack.js";

function timeoutFor(leftMs: number): string | undefined {
  const block = new CallHeads("http", "n1:9400").of("/test.Bytes/One", leftMs);
  const fields = new HeaderDecoder().decode(block, 0, block.length) ?? [];
  return fields.find(({ name }) => name === "grpc-timeout")?.value;
}

it.each([
  ["whose deadline has just passed", -0.25, "10m"],
  ["whose deadline passed long ago", -60_000, "10m"],
  ["whose deadline is exactly now", 0, "10m"],
  ["with a fraction of a millisecond left", 1e-9, "10m"],
  ["with two seconds left", 2000, "2048m"],
  ["whose timeout exceeds the header's eight digits", 1e12, "99999990m"],
  ["without a deadline", Infinity, "99999990m"],
  ["with a deadline that is not a number", NaN, "10m"],
])("the gRPC client sends a valid grpc-timeout header for a call %s", (_name, leftMs, expected) => {
  expect(timeoutFor(leftMs)).toBe(expected);
});
