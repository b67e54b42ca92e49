import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "vitest";

import {
  DamagedFileError,
  decodeFile,
  DocumentLog,
  encodeBatch,
  fileHeader,
  isNewer,
  type StoredDocument,
} from "../../../../src/node/devnode/document-log.js";
import { diskFiles } from "../../../../src/node/library/files.js";

const documentOf = (id: string, sequence: number, term = 1): StoredDocument => ({
  id,
  body: Buffer.from(`${id}/${term}/${sequence}`),
  term,
  sequence,
});

const ids = (documents: readonly StoredDocument[]): string[] =>
  documents.map((document) => document.id);

let directory: string;
let path: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "document-log-"));
  path = join(directory, "documents.log");
});

afterEach(() => {
  rmSync(directory, { recursive: true });
});

describe("a shard's document log file", () => {
  const first = encodeBatch([documentOf("a", 1), documentOf("b", 2)]);
  const second = encodeBatch([documentOf("c", 3)]);
  const whole = Buffer.concat([fileHeader, first, second]);

  it("decodes what was encoded", () => {
    const decoded = decodeFile(whole);
    expect(decoded.rest).toBe("none");
    expect(decoded.soundBytes).toBe(whole.length);
    expect(decoded.documents).toEqual([documentOf("a", 1), documentOf("b", 2), documentOf("c", 3)]);
  });

  it("keeps all complete write batches if its end is cut off", () => {
    const ends = [fileHeader.length, fileHeader.length + first.length, whole.length];
    for (let cut = 0; cut < whole.length; cut++) {
      const decoded = decodeFile(whole.subarray(0, cut));
      const kept = ends.filter((end) => end <= cut).at(-1) ?? 0;
      expect(decoded.soundBytes).toBe(kept);
      expect(decoded.rest).toBe(cut === kept && cut > 0 ? "none" : "torn");
    }
  });

  it("counts as corrupt if a bit flips before the last write batch", () => {
    const flipped = (offset: number): Buffer => {
      const bytes = Buffer.from(whole);
      bytes.writeUInt8(bytes.readUInt8(offset) ^ 0x40, offset);
      return bytes;
    };
    expect(decodeFile(flipped(whole.length - 1)).rest).toBe("torn");
    expect(decodeFile(flipped(fileHeader.length + first.length - 1)).rest).toBe("damaged");
    expect(decodeFile(flipped(0)).rest).toBe("damaged");
  });

  it("counts as corrupt if a write batch before the last has a wrong length field", () => {
    const right = whole.readUInt32LE(fileHeader.length);
    for (let length = 0; length < 2 * whole.length; length += 1) {
      const bytes = Buffer.from(whole);
      bytes.writeUInt32LE(length, fileHeader.length);
      expect(decodeFile(bytes).rest, String(length)).toBe(length === right ? "none" : "damaged");
    }
  });

  it("treats trailing bytes as a torn write only if they are all zero", () => {
    expect(decodeFile(Buffer.concat([whole, Buffer.alloc(100)])).rest).toBe("torn");
    const strange = Buffer.concat([whole, Buffer.alloc(100), Buffer.from([1])]);
    expect(decodeFile(strange).rest).toBe("damaged");
  });
});

describe("a log record that only partly reached the disk", () => {
  const sectorBytes = 512;

  /** Two batches, the second beginning `before` bytes ahead of a sector's end. */
  function file(before: number): { bytes: Buffer; secondAt: number } {
    const padding = sectorBytes - before - fileHeader.length;
    const small = encodeBatch([{ ...documentOf("a", 1), body: Buffer.alloc(0) }]).length;
    const one = encodeBatch([{ ...documentOf("a", 1), body: Buffer.alloc(padding - small, 1) }]);
    const two = encodeBatch([{ ...documentOf("b", 2), body: Buffer.alloc(1500, 2) }]);
    return { bytes: Buffer.concat([fileHeader, one, two]), secondAt: fileHeader.length + padding };
  }

  it.each([1, 2, 3, 4, 5, 7, 8, 9, 30, 400])(
    "counts as a torn write at the end of the file (record starts %i byte(s) before a sector boundary)",
    (before) => {
      const { bytes, secondAt } = file(before);
      expect(decodeFile(bytes)).toMatchObject({ rest: "none", soundBytes: bytes.length });
      const sectorsCount = Math.ceil(bytes.length / sectorBytes);
      for (let lost = 1; lost < 2 ** sectorsCount; lost += 1) {
        const left = Buffer.from(bytes);
        for (let sector = 0; sector < sectorsCount; sector += 1) {
          if (((lost >> sector) & 1) === 0) continue;
          const end = Math.min(bytes.length, (sector + 1) * sectorBytes);
          left.fill(0, Math.max(secondAt, sector * sectorBytes), end);
        }
        expect(decodeFile(left)).toMatchObject({ rest: "torn", soundBytes: secondAt });
      }
    },
  );

  it("counts as corruption if more records follow it", () => {
    const { bytes, secondAt } = file(100);
    bytes.fill(0, secondAt, sectorBytes);
    const more = Buffer.concat([bytes, encodeBatch([documentOf("c", 3)])]);
    expect(decodeFile(more)).toMatchObject({ rest: "damaged", soundBytes: secondAt });
  });
});

describe("a write to a document", () => {
  it.each([
    {
      name: "supersedes a version with the same term and a lower sequence number",
      a: [1, 5],
      b: [1, 4],
      newer: true,
    },
    {
      name: "does not supersede a version with the same term and sequence number",
      a: [1, 5],
      b: [1, 5],
      newer: false,
    },
    {
      name: "supersedes any write from an earlier primary term",
      a: [2, 1],
      b: [1, 9],
      newer: true,
    },
    {
      name: "never supersedes a write from a later primary term",
      a: [1, 9],
      b: [2, 1],
      newer: false,
    },
  ] as const)("$name", ({ a, b, newer }) => {
    const of = ([term, sequence]: readonly [number, number]): {
      term: number;
      sequence: number;
    } => ({
      term,
      sequence,
    });
    expect(isNewer(of(a), of(b))).toBe(newer);
  });
});

describe("a shard's on-disk document log", () => {
  it("keeps the newest version of each document, in whatever order they arrive", async () => {
    const log = await DocumentLog.open(diskFiles, path);
    await Promise.all([
      log.put(documentOf("a", 3)),
      log.put(documentOf("a", 1)),
      log.put(documentOf("b", 2)),
    ]);
    await log.put(documentOf("a", 1, 2));
    await log.close();
    const again = await DocumentLog.open(diskFiles, path);
    expect(again.get("a")).toEqual(documentOf("a", 1, 2));
    expect(again.get("b")).toEqual(documentOf("b", 2));
    expect(again.count).toBe(2);
    expect(again.lastSequence).toBe(3);
    await again.close();
  });

  it("truncates a torn tail and continues after the intact records", async () => {
    const log = await DocumentLog.open(diskFiles, path);
    await log.put(documentOf("a", 1));
    await log.close();
    appendFileSync(path, encodeBatch([documentOf("b", 2)]).subarray(0, 20));
    const torn = await DocumentLog.open(diskFiles, path);
    expect(ids(torn.all())).toEqual(["a"]);
    await torn.put(documentOf("c", 3));
    await torn.close();
    const after = await DocumentLog.open(diskFiles, path);
    expect(ids(after.all())).toEqual(["a", "c"]);
    await after.close();
  });

  it("rejects a damaged file with its path and offset, and does not modify it", async () => {
    const log = await DocumentLog.open(diskFiles, path);
    await log.put(documentOf("a", 1));
    await log.put(documentOf("b", 2));
    await log.close();
    const bytes = readFileSync(path);
    bytes.writeUInt8(bytes.readUInt8(20) ^ 1, 20);
    writeFileSync(path, bytes);
    const opened = DocumentLog.open(diskFiles, path);
    await expect(opened).rejects.toThrow(DamagedFileError);
    await expect(opened).rejects.toThrow(`${path} is damaged at offset 8`);
    expect(readFileSync(path)).toEqual(bytes);
  });

  it("loses no write that arrives while other documents are being deleted", async () => {
    const log = await DocumentLog.open(diskFiles, path);
    await Promise.all(["a", "b", "c"].map((id, index) => log.put(documentOf(id, index))));
    await Promise.all([log.retain(new Set(["b"])), log.put(documentOf("d", 9))]);
    await log.put(documentOf("e", 10));
    expect(ids(log.all())).toEqual(["b", "d", "e"]);
    await log.close();
    const again = await DocumentLog.open(diskFiles, path);
    expect(ids(again.all())).toEqual(["b", "d", "e"]);
    await again.close();
  });
});
