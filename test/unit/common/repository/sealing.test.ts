import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";

import { seal, unseal } from "../../../../src/common/repository/sealing.js";

const content = Buffer.from("content");

function objectOfVersion(version: number): Buffer {
  const header = Buffer.from(`QSNP${String.fromCharCode(version)}`);
  const body = gzipSync(content);
  const checksum = createHash("sha256").update("c/a\0").update(header).update(body).digest();
  return Buffer.concat([header, checksum, body]);
}

it("reads an object of version 1, and recognizes a later version", () => {
  expect(unseal("c/a", objectOfVersion(1))).toEqual(content);
  expect(() => unseal("c/a", objectOfVersion(2))).toThrow("c/a is from a newer release");
});

it("detects each changed byte, each truncation, and a wrong key", () => {
  const bytes = seal("c/a", content);
  expect(unseal("c/a", bytes)).toEqual(content);
  for (const [at, byte] of bytes.entries()) {
    expect(() => unseal("c/a", bytes.with(at, byte ^ 2))).toThrow("c/a is damaged");
    expect(() => unseal("c/a", bytes.subarray(0, at))).toThrow("c/a is damaged");
  }
  expect(() => unseal("c/b", bytes)).toThrow("c/b is damaged");
});
