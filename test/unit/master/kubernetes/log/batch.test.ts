import { randomBytes } from "node:crypto";
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { decodeBatch, encodeBatch } from "../../../../../src/master/kubernetes/log/log-ring.js";
import { batchBytesMax, objectTextLengthMax } from "../../../../../src/master/kubernetes/limits.js";

const texts = (batch: readonly Uint8Array[] | undefined): readonly string[] | undefined =>
  batch?.map((bytes) => Buffer.from(bytes).toString());

describe("the encoding of log batches", () => {
  it("preserves all entries, including an empty one", () => {
    const entries = ["one", "", "three"].map((text) => Buffer.from(text));
    expect(texts(decodeBatch(encodeBatch(entries)))).toEqual(["one", "", "three"]);
  });

  it("fits the largest batch into one Kubernetes object, even if incompressible", () => {
    const text = encodeBatch([randomBytes(batchBytesMax)]);
    expect(text.length).toBeLessThan(objectTextLengthMax);
  });

  it.each([
    ["text that is not gzip data", "hello"],
    ["an empty string", ""],
    ["a batch without entries", gzipSync("").toString("base64")],
    ["a batch with a truncated entry", gzipSync(Buffer.from([0, 0, 0, 9, 1])).toString("base64")],
    ["a batch with a truncated length prefix", gzipSync(Buffer.from([0, 0])).toString("base64")],
  ])("treats %s as invalid", (_, text) => {
    expect(decodeBatch(text)).toBeUndefined();
  });
});
