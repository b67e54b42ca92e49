/** Inspection shows the content of the disk, and its verdict matches what opening would do. */
import { describe, expect, it } from "vitest";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { checksum, viewOf } from "../../../../src/master/storage/bytes.js";
import {
  inspectSnapshot,
  inspectWal,
  verifySnapshot,
  verifyWal,
} from "../../../../src/master/storage/inspect.js";
import {
  SnapshotStore,
  snapshotId,
} from "../../../../src/master/storage/snapshot/snapshot-store.js";
import { sectorSeed } from "../../../../src/master/storage/wal/record.js";
import { MemoryDisk } from "../../../support/storage/memory-disk.js";
import {
  appendAll,
  directory,
  entriesOf,
  identity,
  openSmallLog,
  diskWithLog,
} from "../../../support/storage/wal-fixtures.js";
import { raiseHeaderVersion } from "../../../support/storage/wal-histories.js";
import { inspected, segmentPath } from "../../../support/storage/wal-inspection.js";

const sector = 512;

describe("inspecting a write-ahead log", () => {
  it("shows every written batch in order, with its log positions, terms and votes", () => {
    const found = inspected(diskWithLog());
    expect(found).toMatchObject({ decision: "open", row: "clean", findings: [] });
    expect(found).toMatchObject({ floorLogIndex: 40, lastLogIndex: 45, lastTerm: 3 });
    expect(found.hardState).toEqual({ term: 3, vote: 9, commit: 40 });
    expect(found.marker).toEqual({ logIndex: 40, term: 3 });
    expect(found.segments.map(({ sequence }) => sequence)).toEqual(
      found.segments.map((_, n) => n + 1),
    );
    for (const { header, bytes, writtenBytes, problems } of found.segments) {
      expect(header?.memberId).toBe(identity.memberId);
      expect(header?.byteLength).toBe(bytes);
      expect(writtenBytes).toBeGreaterThan(sector);
      expect(writtenBytes).toBeLessThanOrEqual(bytes);
      expect(problems).toEqual([]);
    }
    const batches = found.segments.flatMap((segment) => segment.batches);
    expect(batches.map(({ batchNo }) => batchNo)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    expect(batches.every(({ isChained }) => isChained)).toBe(true);
    expect(batches[0]).toMatchObject({ entries: undefined, vote: { term: 1, vote: 5 }, commit: 0 });
    expect(batches[4]?.entries).toEqual({
      firstLogIndex: 3,
      lastLogIndex: 4,
      firstTerm: 2,
      lastTerm: 2,
    });
    expect(batches[8]).toMatchObject({ snapshot: { logIndex: 40, term: 3 }, lastLogIndex: 42 });
  });

  it("returns undefined if the log directory is missing or empty", () => {
    const disk = new MemoryDisk();
    expect(inspectWal(disk, directory)).toBeUndefined();
    disk.makeDirectory(directory);
    expect(verifyWal(disk, directory)).toBeUndefined();
  });

  it.each([
    ["member ID", 40],
    ["segment number", 48],
    ["batch number", 64],
    ["term", 80],
    ["commit position", 96],
    ["truncation point", 120],
  ])("reports a segment header whose %s field is out of range", (_, at) => {
    const disk = diskWithLog();
    const path = segmentPath(disk, 0);
    disk.damage(path, (bytes) => {
      bytes.fill(0xff, at, at + 8);
      const sum = checksum(bytes.subarray(0, sector - 4), sectorSeed(1, 0));
      viewOf(bytes).setUint32(sector - 4, sum, true);
      return bytes;
    });
    expect(inspected(disk)).toMatchObject({ decision: "refuse", row: "headerDamaged" });
    expect(() => openSmallLog(disk)).toThrow(/damaged segment header.*invalid values/);
  });

  it("shows which log positions a damaged batch held, and the intact batches after it", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    for (const first of [1, 4, 7]) {
      appendAll(writer, [{ seq: first, entries: entriesOf(first, 3) }]);
    }
    writer.close();
    const path = segmentPath(disk, 0);
    const whole = inspected(disk).segments[0]?.batches ?? [];
    const second = assertDefined(whole[1], "there is a second batch").offset;
    disk.damage(path, (bytes) => bytes.fill(7, second + 20, second + 30));
    const found = inspected(disk);
    expect(found.segments[0]?.batches.map((batch) => [batch.batchNo, batch.isChained])).toEqual([
      [1, true],
      [3, false],
    ]);
    expect(found).toMatchObject({ row: "laterWritten", lastLogIndex: 3 });
    const [finding] = found.findings.filter(({ offset }) => offset === second);
    expect(finding).toMatchObject({ file: path, firstLogIndex: 4, lastLogIndex: 6 });
  });

  it("names the lost log positions if the last batch of a segment is damaged", () => {
    const appends = [1, 4, 7, 10, 13, 16, 19, 22, 25, 28, 31, 34];
    const written = (): MemoryDisk =>
      diskWithLog(appends.map((first) => ({ seq: first, entries: entriesOf(first, 3) })));
    const { segments } = inspected(written());
    const ends = segments.slice(0, -1).flatMap(({ file, batches }, order) => {
      const last = batches.at(-1);
      return last?.entries === undefined ? [] : [{ file, order, ...last }];
    });
    expect(ends.length).toBeGreaterThan(0);
    for (const { file, order, offset, lastLogIndex } of ends) {
      const disk = written();
      disk.damage(file, (bytes) => bytes.fill(7, offset + 20, offset + 30));
      for (const later of segments.slice(order + 1)) {
        disk.damage(later.file, (bytes) => bytes.fill(0, sector));
      }
      const finding = inspected(disk).findings.find((one) => one.file === file);
      expect(finding).toMatchObject({ offset, lastLogIndex });
    }
  });

  it("finds the damage in several segments, not only the first", () => {
    const disk = diskWithLog();
    for (const order of [0, 2]) {
      disk.damage(segmentPath(disk, order), (bytes) => bytes.fill(9, 600, 610));
    }
    const files = inspected(disk).findings.map(({ file, fact }) => [file, fact]);
    expect(files).toContainEqual([segmentPath(disk, 0), "sealedDamaged"]);
    expect(files).toContainEqual([segmentPath(disk, 2), "sealedDamaged"]);
  });

  it("reports segments written by a newer release as a newer format, not as damage", () => {
    const disk = diskWithLog();
    const files = inspected(disk).segments.map(({ file }) => file);
    expect(files.length).toBeGreaterThan(2);
    for (const file of files) raiseHeaderVersion(disk, file);
    const found = inspected(disk).findings.map(({ file, fact }) => [file, fact]);
    expect(found).toEqual(files.map((file) => [file, "newerFormat"]));
  });

  it("detects an unreadable sector, a missing segment, or the loss of entries that were applied", () => {
    const disk = diskWithLog();
    const witnesses = [{ source: "the state store", logIndex: 46 }];
    expect(verifyWal(disk, directory, { identity, witnesses })?.row).toBe("claimBeyondLast");
    disk.unreadableSectors.set(segmentPath(disk, 0), new Set([sector]));
    expect(inspected(disk).findings[0]).toMatchObject({ fact: "sealedDamaged", offset: sector });
    disk.unreadableSectors.clear();
    disk.deleteFile(segmentPath(disk, 1));
    expect(inspected(disk).row).toBe("sequenceBroken");
  });

  it("reports a torn write at the end of the log until recovery moves the torn data to a separate file", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    appendAll(writer, [{ seq: 1, entries: entriesOf(1, 2) }]);
    appendAll(writer, [{ seq: 2, entries: entriesOf(3, 6, { bytes: 200 }) }]);
    writer.close();
    const path = segmentPath(disk, 0);
    const start = assertDefined(inspected(disk).segments[0]?.batches[1], "a batch").offset;
    disk.damage(path, (bytes) => bytes.fill(0, start, start + sector));
    expect(inspected(disk)).toMatchObject({ decision: "torn", lastLogIndex: 2, tornCopies: [] });
    openSmallLog(disk).writer.close();
    expect(inspected(disk)).toMatchObject({ decision: "open", lastLogIndex: 2 });
    expect(inspected(disk).tornCopies).toHaveLength(1);
  });
});

describe("inspecting a snapshot", () => {
  const place = "/data/snapshots";
  const clusterUuid = "cluster-1";

  async function taken(): Promise<{ disk: MemoryDisk; file: string }> {
    const disk = new MemoryDisk();
    const store = new SnapshotStore({ disk, directory: place, clusterUuid });
    const writer = await store.create({ logIndex: 70, term: 4, meta: new Uint8Array([1, 2]) });
    await writer.write(Buffer.from("one\ntwo\n"));
    await writer.write(Buffer.from("three\n"));
    const { id } = await writer.finish();
    return { disk, file: `${place}/${id}.snap` };
  }

  it("shows the header and sizes of an intact file without reporting a problem", async () => {
    const { disk, file } = await taken();
    expect(await inspectSnapshot(disk, file)).toEqual({
      file,
      bytes: disk.bytesOf(file).byteLength,
      header: { clusterUuid, logIndex: 70, term: 4, meta: new Uint8Array([1, 2]) },
      chunkCount: 2,
      bodyBytes: 14,
      itemCount: 3,
      isWhole: true,
      findings: [],
    });
    expect(disk.openFileCount).toBe(0);
  });

  it("reports damage with a byte offset, whichever byte is changed", async () => {
    const { disk, file } = await taken();
    const { byteLength } = disk.bytesOf(file);
    for (let at = 0; at < byteLength; at += 1) {
      const damaged = disk.restart();
      damaged.damage(file, (bytes) => {
        bytes[at] = (bytes[at] ?? 0) ^ 0x20;
        return bytes;
      });
      const [finding] = await verifySnapshot(damaged, file);
      expect(finding).toMatchObject({ fact: "snapshotDamaged", file });
      expect(finding?.offset).toBeLessThanOrEqual(byteLength);
      expect(damaged.openFileCount).toBe(0);
    }
  });

  it.each([
    ["log index", 16],
    ["term", 24],
  ])("reports damage if the header has a valid checksum but an impossible %s", async (_, at) => {
    const { disk, file } = await taken();
    disk.damage(file, (bytes) => {
      bytes.fill(0xff, at, at + 8);
      const end = 40 + clusterUuid.length + 2;
      viewOf(bytes).setUint32(end, checksum(bytes.subarray(0, end), 0), true);
      return bytes;
    });
    const findings = await verifySnapshot(disk, file);
    expect(findings).toMatchObject([{ fact: "snapshotDamaged", offset: 16 }]);
  });

  it("detects a file name that does not match the snapshot's log index", async () => {
    const { disk, file } = await taken();
    const other = `${place}/${snapshotId({ term: 4, logIndex: 71 })}.snap`;
    disk.rename(file, other);
    expect(await verifySnapshot(disk, other)).toMatchObject([{ fact: "snapshotMisnamed" }]);
    disk.rename(other, `${place}/backup`);
    expect(await verifySnapshot(disk, `${place}/backup`)).toEqual([]);
  });
});
