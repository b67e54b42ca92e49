/**
 * Promises of the log: what was acknowledged survives any power cut, and damage is refused in one
 * line without a byte being changed. A single changed byte anywhere in a segment is always refused;
 * only whole missing sectors of the last batch can look like a write that was never synced.
 */
import { describe, expect, it } from "vitest";
import { FatalError, exitCode } from "../../../../src/common/base/errors.js";
import { createRandom } from "../../../../src/common/base/random.js";
import { encodeAppend, sectorSeed } from "../../../../src/master/storage/wal/record.js";
import { tornCopiesKeptCount } from "../../../../src/master/storage/limits.js";
import { checksum } from "../../../../src/master/storage/bytes.js";
import { openLog } from "../../../../src/master/storage/wal/recovery.js";
import {
  decideRecovery,
  type RecoveryDecision,
  type RecoveryFact,
  recoveryFacts,
  type RecoveryFacts,
  recoveryTable,
  rowMatches,
} from "../../../../src/master/storage/wal/recovery-table.js";
import type { LogWitness, WalBatch } from "../../../../src/master/storage/wal/types.js";
import { DiskCrash, MemoryDisk } from "../../../support/storage/memory-disk.js";
import {
  appendAll,
  directory,
  entriesOf,
  truncatePrefix,
  identity,
  expectedContents,
  openSmallLog,
  contentOf,
  sampleBatches,
  smallSegmentBytes,
  diskWithLog,
} from "../../../support/storage/wal-fixtures.js";
import {
  lastSegmentPath,
  segmentPaths,
  writtenEnd,
} from "../../../support/storage/wal-histories.js";

const sector = 512;

function refusalOf(disk: MemoryDisk, witnesses: readonly LogWitness[] = []): FatalError {
  const { mutations } = disk;
  let thrown: unknown;
  try {
    openSmallLog(disk, witnesses);
  } catch (error) {
    thrown = error;
  }
  if (!(thrown instanceof FatalError)) throw new Error(`not refused: ${String(thrown)}`);
  expect(thrown.exit).toBe(exitCode.dataRefused);
  expect(thrown.message).not.toContain("\n");
  expect(disk.mutations).toBe(mutations);
  return thrown;
}

describe("the rules that decide whether a WAL may be opened", () => {
  it("give exactly one result for each combination of damage", () => {
    const combinations = 2 ** recoveryFacts.length;
    for (let bits = 0; bits < combinations; bits += 1) {
      const facts = Object.fromEntries(
        recoveryFacts.map((fact, n) => [fact, (bits & (1 << n)) !== 0]),
      ) as unknown as RecoveryFacts;
      expect(recoveryTable.filter((row) => rowMatches(row, facts))).toHaveLength(1);
    }
  });

  it("agree with a reference implementation", () => {
    const reached = new Set<string>();
    for (let bits = 0; bits < 2 ** recoveryFacts.length; bits += 1) {
      const holding = recoveryFacts.filter((_, n) => (bits & (1 << n)) !== 0);
      const facts = Object.fromEntries(
        recoveryFacts.map((fact) => [fact, holding.includes(fact)]),
      ) as unknown as RecoveryFacts;
      const { decision, name } = decideRecovery(facts);
      reached.add(name);
      expect([holding, decision]).toEqual([holding, referenceDecision(holding)]);
    }
    expect(reached.size).toBe(recoveryTable.length);
  });
});

/** The same decision, restated: any finding that is not harmless must cause a refusal. */
function referenceDecision(holding: readonly RecoveryFact[]): RecoveryDecision {
  if (holding.length === 0) return "open";
  if (holding.every((fact) => fact === "tailWritten")) return "torn";
  const atTheEnd: readonly RecoveryFact[] = ["tailWritten", "foreignTail", "claimBeyondLast"];
  const isTailOnly = holding.every((fact) => atTheEnd.includes(fact));
  return isTailOnly ? "suspect" : "refuse";
}

describe("a cleanly closed write-ahead log", () => {
  it("reopens without damage even if nothing was ever appended", () => {
    const disk = new MemoryDisk();
    const { recovered, writer } = openSmallLog(disk);
    expect(recovered.finding).toEqual({ kind: "created" });
    expect(contentOf(recovered)).toEqual(expectedContents([])[0]);
    writer.close();
    expect(openSmallLog(disk).recovered.finding).toEqual({ kind: "clean" });
  });

  it("returns all appended entries when reopened, however many batches were written", () => {
    const batches = sampleBatches();
    const pictures = expectedContents(batches);
    for (const [count, picture] of pictures.entries()) {
      const disk = new MemoryDisk();
      const { writer } = openSmallLog(disk);
      appendAll(writer, batches.slice(0, count));
      writer.close();
      const { recovered } = openSmallLog(disk);
      expect(contentOf(recovered)).toEqual(picture);
      expect(recovered.finding.kind).toBe("clean");
    }
  });

  it("accepts further appends after each reopening", () => {
    const disk = new MemoryDisk();
    const batches = sampleBatches();
    for (const batch of batches) {
      const { writer } = openSmallLog(disk);
      writer.append(encodeAppend(batch));
      writer.close();
    }
    expect(contentOf(openSmallLog(disk).recovered)).toEqual(expectedContents(batches).at(-1));
    expect(disk.openFileCount).toBe(0);
  });

  it("keeps all of several appends that were written as one batch", () => {
    const disk = new MemoryDisk();
    const batches = sampleBatches().slice(0, 6);
    const { writer } = openSmallLog(disk);
    const outcome = writer.append(batches.flatMap((batch) => encodeAppend(batch)));
    expect(outcome.seq).toBe(6);
    writer.close();
    expect(contentOf(openSmallLog(disk).recovered)).toEqual(expectedContents(batches).at(-1));
  });

  it("keeps a batch that exceeds the segment size, in an enlarged segment file", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    const batch = { seq: 1, entries: entriesOf(1, 3, { bytes: 5000 }) };
    appendAll(writer, [batch, { seq: 2, entries: entriesOf(4, 1) }]);
    writer.close();
    const sizes = segmentPaths(disk).map((path) => disk.bytesOf(path).byteLength);
    expect(sizes[0]).toBe(smallSegmentBytes);
    expect(sizes[1]).toBeGreaterThan(15_000);
    expect(openSmallLog(disk).recovered.lastLogIndex).toBe(4);
  });

  it("keeps a very large append that was split into several records", () => {
    const records = encodeAppend({
      seq: 9,
      hardState: { term: 4, vote: 2, commit: 3 },
      entries: entriesOf(1, 4, { bytes: 1_500_000 }),
    });
    expect(records.length).toBe(4);
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    const seqs = records.map((record) => writer.append([record]).seq);
    expect(seqs).toEqual([0, 0, 0, 9]);
    writer.close();
    const { recovered } = openSmallLog(disk);
    expect(recovered.hardState).toEqual({ term: 4, vote: 2, commit: 3 });
    expect(recovered.entries.map(({ data }) => data.byteLength)).toEqual(
      [1, 2, 3, 4].map(() => 1_500_000),
    );
  });
});

describe("WAL recovery after a crash in mid-append", () => {
  it.each([
    {
      name: "only extends the log",
      first: 3,
      commit: 9,
      expected: [4, 6, 8, 9, 9],
    },
    {
      name: "overwrites an old leader's entries",
      first: 2,
      commit: 6,
      expected: [3, 5, 6, 6, 6, 6],
    },
    {
      name: "contains only uncommitted entries",
      first: 3,
      commit: 2,
      expected: [2, 2, 2, 2, 2],
    },
    { name: "follows a snapshot", first: 41, snapshot: 40, commit: 44, expected: [42, 44, 44] },
  ])(
    "never commits past the last written entry if the append $name",
    ({ first, snapshot, commit, expected }) => {
      const count = 2 * expected.length;
      const batch: WalBatch = {
        seq: 2,
        hardState: { term: 2, vote: 0, commit },
        entries: entriesOf(first, count, { term: 2, bytes: 100 }),
        snapshot: snapshot === undefined ? undefined : { logIndex: snapshot, term: 1 },
      };
      const records = encodeAppend(batch, 400);
      const commits = records.map((_, at) => {
        const disk = new MemoryDisk();
        const { writer } = openSmallLog(disk);
        appendAll(writer, [
          { seq: 1, hardState: { term: 1, vote: 0, commit: 1 }, entries: entriesOf(1, 2) },
        ]);
        for (const record of records.slice(0, at + 1)) writer.append([record]);
        return openSmallLog(disk.crash(createRandom(1), "lost")).recovered.hardState.commit;
      });
      expect(commits).toEqual(expected);
    },
  );
});

describe("truncating a prefix of the log", () => {
  it("deletes only the oldest segment files, which end before the truncation point", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    for (let n = 0; n < 40; n += 1) {
      appendAll(writer, [{ seq: n + 1, entries: entriesOf(n * 3 + 1, 3, { bytes: 300 }) }]);
    }
    const before = segmentPaths(disk);
    truncatePrefix(writer, 60);
    const after = segmentPaths(disk);
    expect(after.length).toBeLessThan(before.length);
    expect(before.slice(-after.length)).toEqual(after);
    writer.close();
    const { recovered } = openSmallLog(disk);
    expect(recovered.floorLogIndex).toBe(60);
    expect(recovered.entries[0]?.logIndex).toBe(61);
    expect(recovered.lastLogIndex).toBe(120);
  });

  it("keeps the vote, commit position and snapshot position even if all old segments are deleted", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    appendAll(writer, sampleBatches());
    writer.append(
      encodeAppend({ seq: 11, hardState: { term: 3, vote: 9, commit: 45 }, entries: [] }),
    );
    truncatePrefix(writer, 45);
    writer.rotate();
    writer.deleteUnneededSegments();
    expect(segmentPaths(disk)).toHaveLength(1);
    writer.close();
    const { recovered } = openSmallLog(disk);
    expect(recovered.hardState).toEqual({ term: 3, vote: 9, commit: 45 });
    expect(recovered.marker).toEqual({ logIndex: 40, term: 3 });
    expect(recovered).toMatchObject({ floorLogIndex: 45, lastLogIndex: 45, entries: [] });
  });

  it("is distinguished from the accidental loss of the first segment file", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    appendAll(writer, sampleBatches().slice(0, 8));
    writer.close();
    disk.deleteFile(segmentPaths(disk)[0] ?? "");
    expect(refusalOf(disk).details["row"]).toBe("sequenceBroken");
  });
});

describe("opening a log that predates the latest snapshot", () => {
  function diskUpTo(lastLogIndex: number): MemoryDisk {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    appendAll(writer, [
      { seq: 1, hardState: { term: 2, vote: 5, commit: 1 }, entries: entriesOf(1, lastLogIndex) },
    ]);
    writer.close();
    return disk;
  }

  it.each([
    { name: "beyond the end of the log", snapshot: { logIndex: 50, term: 2 } },
    { name: "in conflict with a log entry", snapshot: { logIndex: 4, term: 2 } },
  ])("discards all entries if the snapshot is $name", ({ snapshot }) => {
    const disk = diskUpTo(6);
    const { recovered, writer } = openSmallLog(disk, [], snapshot);
    const { logIndex } = snapshot;
    const wanted = { floorLogIndex: logIndex, lastLogIndex: logIndex, marker: snapshot };
    expect(recovered).toMatchObject({ ...wanted, entries: [] });
    expect(recovered.hardState).toEqual({ term: 2, vote: 5, commit: 1 });
    appendAll(writer, [{ seq: 1, entries: entriesOf(logIndex + 1, 2, { term: 2 }) }]);
    writer.close();
    const again = openSmallLog(disk, [], snapshot).recovered;
    expect(again).toMatchObject({ floorLogIndex: logIndex, lastLogIndex: logIndex + 2 });
  });

  it("keeps the log's entries if the log contains the snapshot's last entry or starts after that entry", () => {
    const disk = diskUpTo(6);
    const held = openSmallLog(disk, [], { logIndex: 4, term: 1 });
    expect(held.recovered).toMatchObject({ floorLogIndex: 0, lastLogIndex: 6 });
    truncatePrefix(held.writer, 5);
    held.writer.close();
    const cut = openSmallLog(disk, [], { logIndex: 4, term: 1 });
    expect(cut.recovered).toMatchObject({ floorLogIndex: 5, lastLogIndex: 6 });
  });

  it("fails if the log is missing or ends before the last applied entry", () => {
    const disk = diskUpTo(6);
    const witness = { source: "the state store", logIndex: 50 };
    expect(() => openSmallLog(disk, [witness], { logIndex: 50, term: 2 })).toThrow(/according to/);
    expect(() => openSmallLog(new MemoryDisk(), [], { logIndex: 50, term: 2 })).toThrow(
      /is missing/,
    );
  });
});

describe("opening a damaged log", () => {
  it("fails without modifying a file, whichever byte was changed", () => {
    const disk = diskWithLog();
    const random = createRandom(11);
    for (const path of segmentPaths(disk)) {
      const { byteLength } = disk.bytesOf(path);
      for (let at = 0; at < byteLength; at += 1 + random.below(13)) {
        const mask = 1 + random.below(255);
        flip(disk, { path, at, mask });
        const error = refusalOf(disk);
        flip(disk, { path, at, mask });
        expect(error.details["file"]).toBe(path);
        const distance = at - Number(error.details["offset"]);
        expect(Math.abs(distance)).toBeLessThan(smallSegmentBytes);
      }
    }
    expect(openSmallLog(disk).recovered.finding.kind).toBe("clean");
  });

  it("fails with a one-line error that names the file, offset, reason and remedies", () => {
    const disk = diskWithLog();
    const path = segmentPaths(disk)[0] ?? "";
    disk.damage(path, (bytes) => {
      bytes[sector * 2 + 100] = (bytes[sector * 2 + 100] ?? 0) ^ 1;
      return bytes;
    });
    const { message } = refusalOf(disk);
    expect(message).toContain(`${path} refused at byte 1024`);
    expect(message).toMatch(/expected .*0x[0-9a-f]{8}, found checksum 0x[0-9a-f]{8}/);
    expect(message).toContain(`quidditch-admin wal inspect ${directory}`);
    expect(message).toContain("replace this member");
  });

  it("refuses missing, swapped and repeated segments", () => {
    const count = segmentPaths(diskWithLog()).length;
    expect(count).toBeGreaterThanOrEqual(4);
    const missing = diskWithLog();
    missing.deleteFile(segmentPaths(missing)[1] ?? "");
    expect(refusalOf(missing).details["row"]).toBe("sequenceBroken");

    const repeated = diskWithLog();
    const path = segmentPaths(repeated)[1] ?? "";
    const bytes = repeated.bytesOf(path).slice();
    const twin = path.replace(/-[0-9a-f]{16}\.wal$/, "-0000000000000001.wal");
    repeated.damage(path, (all) => all);
    writeFile(repeated, twin, bytes);
    expect(refusalOf(repeated).details["row"]).toBe("sequenceBroken");

    const swapped = diskWithLog();
    const [a = "", b = ""] = segmentPaths(swapped);
    const other = swapped.bytesOf(b).slice();
    swapped.damage(a, () => other);
    expect(refusalOf(swapped).details["row"]).toBe("headerDamaged");
  });

  it("fails if a segment was replaced by the same-numbered segment of a different log", () => {
    const disk = diskWithLog();
    const other = new MemoryDisk();
    const { writer } = openSmallLog(other);
    const batches = sampleBatches();
    appendAll(writer, [
      ...batches.slice(0, 2),
      {
        seq: 3,
        hardState: { term: 1, vote: 5, commit: 1 },
        entries: entriesOf(4, 4, { bytes: 150 }),
      },
      ...batches.slice(3),
    ]);
    writer.close();
    const path = segmentPaths(disk)[1] ?? "";
    expect(segmentPaths(other)).toContain(path);
    const bytes = other.bytesOf(path).slice();
    disk.damage(path, () => bytes);
    expect(refusalOf(disk).details["row"]).toBe("chainBroken");
  });

  it("fails if the last segment file is cut short or an earlier one has changed bytes", () => {
    const cut = diskWithLog();
    cut.damage(lastSegmentPath(cut), (bytes) => bytes.slice(0, bytes.byteLength - 100));
    expect(refusalOf(cut).details["row"]).toBe("headerDamaged");

    const damaged = diskWithLog();
    damaged.damage(segmentPaths(damaged)[0] ?? "", (bytes) => bytes.fill(9, 1030, 1040));
    expect(refusalOf(damaged).details["row"]).toBe("sealedDamaged");
  });

  it("fails if the final batch of a segment before the last was zeroed", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    appendAll(writer, [{ seq: 1, entries: entriesOf(1, 1) }]);
    writer.rotate();
    appendAll(writer, [{ seq: 2, entries: entriesOf(2, 1) }]);
    writer.close();
    disk.damage(segmentPaths(disk)[0] ?? "", (bytes) => bytes.fill(0, sector));
    expect(refusalOf(disk).details["row"]).toBe("chainBroken");
  });

  it("fails if the log's owner is another member or another cluster", () => {
    const disk = diskWithLog();
    const options = {
      disk,
      directory,
      segmentBytes: smallSegmentBytes,
      witnesses: [],
      snapshot: undefined,
    };
    const member = { ...options, identity: { ...identity, memberId: 8 } };
    expect(() => openLog(member)).toThrow(/not this member's log.*member 8/);
    const cluster = { ...options, identity: { ...identity, clusterUuid: "another" } };
    expect(() => openLog(cluster)).toThrow(/not this member's log.*cluster another/);
  });

  it("refuses a log that ends before the applied position or the commit position", () => {
    const witness = { source: "the state store", logIndex: 46 };
    const { message, details } = refusalOf(diskWithLog(), [witness]);
    expect(details["row"]).toBe("claimBeyondLast");
    expect(message).toContain("position 46 (according to the state store)");

    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    appendAll(writer, [{ seq: 1, hardState: { term: 1, vote: 0, commit: 5 }, entries: [] }]);
    writer.close();
    expect(refusalOf(disk).details["row"]).toBe("claimBeyondLast");
  });

  it("fails if all segments are missing although entries were applied", () => {
    const disk = diskWithLog();
    for (const path of segmentPaths(disk)) disk.deleteFile(path);
    const witness = { source: "the state store", logIndex: 3 };
    expect(refusalOf(disk, [witness]).message).toContain(
      "is missing: the state store records position 3",
    );
  });

  it("fails with the format version in the error if a segment is from a newer release", () => {
    const disk = diskWithLog();
    expect(refusalOf(withHeaderVersion(disk, 2)).message).toMatch(/format 2.*start the newer/);
  });

  it("treats an unreadable sector as damage", () => {
    const middle = diskWithLog();
    middle.unreadableSectors.set(segmentPaths(middle)[0] ?? "", new Set([1024]));
    expect(refusalOf(middle).details["offset"]).toBe(1024);

    const tail = diskWithLog();
    const end = writtenEnd(tail.bytesOf(lastSegmentPath(tail)));
    tail.unreadableSectors.set(lastSegmentPath(tail), new Set([end]));
    expect(refusalOf(tail).details).toMatchObject({ decision: "suspect", offset: end });
  });
});

describe("opening the log on a full disk", () => {
  /** Fails to open repeatedly, and returns the files and open handles that each attempt left. */
  function expectNothingLeft(disk: MemoryDisk, roomBytes: number): void {
    disk.capacityBytes = disk.capacityBytes - disk.freeBytes() + roomBytes;
    const { paths, openFileCount } = disk;
    for (let attempt = 0; attempt < 3; attempt += 1) {
      expect(() => openSmallLog(disk)).toThrow(/ENOSPC.*free space/);
      expect([disk.paths, disk.openFileCount]).toEqual([paths, openFileCount]);
      expect(disk.freeBytes()).toBe(roomBytes);
    }
  }

  it("leaves no partial file if creating the first segment fails", () => {
    expectNothingLeft(new MemoryDisk(), smallSegmentBytes - 1);
  });

  it("leaves no partial file if rewriting the last segment fails", () => {
    expectNothingLeft(diskWithLog(), smallSegmentBytes - 1);
  });

  it("leaves no partial file if the backup of a torn write fails", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    appendAll(writer, [{ seq: 1, entries: entriesOf(1, 2, { bytes: 600 }) }]);
    writer.close();
    disk.damage(lastSegmentPath(disk), (bytes) => bytes.fill(0, sector, 2 * sector));
    expectNothingLeft(disk, sector);
  });
});

describe("a torn write at the end of the log", () => {
  /** A log whose last batch takes several sectors. */
  function diskWithWideTail(): { disk: MemoryDisk; start: number; end: number } {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    appendAll(writer, [{ seq: 1, entries: entriesOf(1, 2) }]);
    const start = writtenEnd(disk.bytesOf(lastSegmentPath(disk)));
    appendAll(writer, [{ seq: 2, entries: entriesOf(3, 6, { bytes: 300 }) }]);
    writer.close();
    return { disk, start, end: writtenEnd(disk.bytesOf(lastSegmentPath(disk))) };
  }

  it("is moved to a separate file when the log is opened", () => {
    const { disk, start, end } = diskWithWideTail();
    const sectors = (end - start) / sector;
    expect(sectors).toBeGreaterThanOrEqual(4);
    for (let kept = 1; kept < 2 ** sectors - 1; kept += 1) {
      const torn = disk.restart();
      torn.damage(lastSegmentPath(torn), (bytes) => {
        for (let n = 0; n < sectors; n += 1) {
          if ((kept & (1 << n)) === 0) bytes.fill(0, start + n * sector, start + (n + 1) * sector);
        }
        return bytes;
      });
      const before = torn.bytesOf(lastSegmentPath(torn)).slice(start, end);
      const { recovered, writer } = openSmallLog(torn);
      expect(recovered.finding).toMatchObject({ kind: "torn", offset: start });
      expect(recovered.lastLogIndex).toBe(2);
      const copy = recovered.finding.kind === "torn" ? recovered.finding.copy : "";
      const saved = torn.bytesOf(copy);
      expect(Buffer.compare(saved, before.subarray(0, saved.byteLength))).toBe(0);
      appendAll(writer, [{ seq: 3, entries: entriesOf(3, 1, { term: 2 }) }]);
      writer.close();
      expect(openSmallLog(torn).recovered).toMatchObject({
        lastLogIndex: 3,
        finding: { kind: "clean" },
      });
    }
  });

  it("prevents opening the log if one of its sectors contains garbage", () => {
    const { disk, start } = diskWithWideTail();
    disk.damage(lastSegmentPath(disk), (bytes) => {
      bytes.fill(0, start, start + sector);
      return bytes.fill(0x55, start + sector, start + sector + 10);
    });
    const error = refusalOf(disk);
    expect(error.details).toMatchObject({ row: "foreignTail", decision: "suspect" });
    expect(error.details).toMatchObject({ file: lastSegmentPath(disk), offset: start + sector });
    expect(error.message).toContain("log positions up to 2 (term 1) are intact");
  });

  it("is reported as data loss if the damaged entries were already applied", () => {
    const { disk, start } = diskWithWideTail();
    disk.damage(lastSegmentPath(disk), (bytes) =>
      bytes.fill(0x55, start + sector, start + sector + 10),
    );
    const witness = { source: "the state store", logIndex: 3 };
    const error = refusalOf(disk, [witness]);
    expect(error.details).toMatchObject({ row: "claimBeyondLast", decision: "suspect" });
  });

  it("is kept in one of a limited number of backup files", () => {
    const disk = new MemoryDisk();
    openSmallLog(disk).writer.close();
    const offsets: number[] = [];
    for (let round = 1; round <= tornCopiesKeptCount + 4; round += 1) {
      const { writer } = openSmallLog(disk);
      const at = writtenEnd(disk.bytesOf(lastSegmentPath(disk)));
      appendAll(writer, [{ seq: 1, entries: entriesOf(1, 2, { term: round, bytes: 600 }) }]);
      writer.close();
      disk.damage(lastSegmentPath(disk), (bytes) => bytes.fill(0, at, at + sector));
      const { recovered, writer: next } = openSmallLog(disk);
      expect(recovered.finding.kind).toBe("torn");
      if (round % 3 === 0) {
        appendAll(next, [{ seq: 1, hardState: { term: round, vote: 0, commit: 0 }, entries: [] }]);
      }
      next.close();
      offsets.push(at);
    }
    const kept = disk.list(directory).filter((name) => name.endsWith(".torn"));
    expect(kept).toHaveLength(tornCopiesKeptCount);
    const newest = offsets.slice(-tornCopiesKeptCount);
    const found = kept.map((name) => Number(name.split("-")[2]));
    expect(found.sort((a, b) => a - b)).toEqual(newest.sort((a, b) => a - b));
  });

  it("is not assumed if valid data follows the damage", () => {
    const { disk, start } = diskWithWideTail();
    const { writer } = openSmallLog(disk);
    appendAll(writer, [{ seq: 3, entries: entriesOf(9, 1) }]);
    writer.close();
    disk.damage(lastSegmentPath(disk), (bytes) => bytes.fill(0, start, start + sector));
    expect(refusalOf(disk).details["row"]).toBe("laterWritten");
  });

  it("prevents opening the log if its entries were already applied", () => {
    const { disk, start } = diskWithWideTail();
    disk.damage(lastSegmentPath(disk), (bytes) => bytes.fill(0, start, start + sector));
    const witness = { source: "the state store", logIndex: 8 };
    expect(refusalOf(disk, [witness]).details["row"]).toBe("claimBeyondLast");
  });
});

describe("the log under power cuts", () => {
  /** Appends until the disk crashes, and returns what was acknowledged by then. */
  function runUntilCrash(disk: MemoryDisk): number {
    let acknowledged = 0;
    try {
      const { writer } = openSmallLog(disk);
      for (const batch of sampleBatches()) {
        writer.append(encodeAppend(batch));
        acknowledged = batch.seq;
        while (writer.prepareStep());
      }
      truncatePrefix(writer, 42);
    } catch (error) {
      if (!isCrash(error)) throw error;
    }
    return acknowledged;
  }

  /** A disk on which recovery will find a torn batch. */
  function tornDisk(): { start: MemoryDisk; acknowledged: number } {
    for (let seed = 0; seed < 200; seed += 1) {
      const disk = new MemoryDisk();
      disk.crashAt = 20 + (seed % 40);
      const acknowledged = runUntilCrash(disk);
      const start = disk.crash(createRandom(seed));
      if (openSmallLog(start.restart()).recovered.finding.kind === "torn") {
        return { start, acknowledged };
      }
    }
    throw new Error("no crash tore a batch");
  }

  function isCrash(error: unknown): boolean {
    if (error instanceof DiskCrash) return true;
    return error instanceof FatalError && error.cause instanceof DiskCrash;
  }

  it("keeps all acknowledged entries, at whichever disk call the power fails", () => {
    const whole = new MemoryDisk();
    const pictures = expectedContents(sampleBatches());
    expect(runUntilCrash(whole)).toBe(10);
    const outcomes = new Set<string>();
    for (let crashAt = 1; crashAt <= whole.mutations + 1; crashAt += 1) {
      for (let seed = 0; seed < 6; seed += 1) {
        const disk = new MemoryDisk();
        disk.crashAt = crashAt;
        const acknowledged = runUntilCrash(disk);
        const { recovered } = openSmallLog(disk.crash(createRandom(crashAt * 100 + seed)));
        outcomes.add(recovered.finding.kind);
        const allowed = pictures.slice(acknowledged, acknowledged + 2);
        const found = { ...contentOf(recovered) };
        if (found.floor !== 42) expect(allowed).toContainEqual(found);
        else expect(found.entries).toEqual(pictures.at(-1)?.entries.slice(2));
      }
    }
    expect([...outcomes].sort()).toEqual(["clean", "created", "torn"]);
  });

  it("keeps all acknowledged entries if the power fails during recovery", () => {
    const pictures = expectedContents(sampleBatches());
    const { start, acknowledged } = tornDisk();
    const probe = start.restart();
    openSmallLog(probe);
    for (let crashAt = 1; crashAt <= probe.mutations; crashAt += 1) {
      const disk = start.restart();
      disk.crashAt = crashAt;
      expect(() => openSmallLog(disk)).toThrow(DiskCrash);
      const { recovered } = openSmallLog(disk.crash(createRandom(crashAt)));
      expect(pictures.slice(acknowledged, acknowledged + 2)).toContainEqual(contentOf(recovered));
    }
  });

  it("keeps entries that a restart recovered after a failed fsync", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    appendAll(writer, [{ seq: 1, entries: entriesOf(1, 1) }]);
    disk.failNextSync = true;
    const append = (): unknown => writer.append(encodeAppend({ seq: 2, entries: entriesOf(2, 1) }));
    expect(append).toThrow(FatalError);
    const syncs = disk.mutations;
    expect(append).toThrow(/no further writes are acknowledged/);
    expect(disk.mutations).toBe(syncs);
    const restarted = disk.restart();
    const { recovered } = openSmallLog(restarted);
    expect(recovered.lastLogIndex).toBe(2);
    for (let seed = 0; seed < 20; seed += 1) {
      expect(openSmallLog(restarted.crash(createRandom(seed))).recovered.lastLogIndex).toBe(2);
    }
  });
});

function flip(disk: MemoryDisk, byte: { path: string; at: number; mask: number }): void {
  disk.damage(byte.path, (bytes) => {
    bytes[byte.at] = (bytes[byte.at] ?? 0) ^ byte.mask;
    return bytes;
  });
}

function writeFile(disk: MemoryDisk, path: string, bytes: Uint8Array): void {
  const file = disk.open(path, "create");
  disk.pwrite(file, bytes, 0);
  disk.fdatasync(file);
  disk.close(file);
}

/** Raises the format version of the first segment and makes its checksum fit again. */
function withHeaderVersion(disk: MemoryDisk, version: number): MemoryDisk {
  const path = segmentPaths(disk)[0] ?? "";
  disk.damage(path, (bytes) => {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    view.setUint32(8, version, true);
    const sum = checksum(bytes.subarray(0, 508), sectorSeed(1, 0));
    view.setUint32(508, sum, true);
    return bytes;
  });
  return disk;
}
