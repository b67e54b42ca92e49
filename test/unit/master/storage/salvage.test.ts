/** Salvage finds the intact part of a damaged log, and never a state that the log did not have. */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { encodeAppend } from "../../../../src/master/storage/wal/record.js";
import type { LogMarker, WalBatch } from "../../../../src/master/storage/wal/types.js";
import { MemoryDisk } from "../../../support/storage/memory-disk.js";
import {
  appendAll,
  directory,
  entriesOf,
  truncatePrefix,
  identity,
  openBlockingLog,
  openSmallLog,
  smallSegmentBytes,
  diskWithLog,
} from "../../../support/storage/wal-fixtures.js";
import {
  appendUnknownKind,
  raiseHeaderVersion,
  segmentPaths,
} from "../../../support/storage/wal-histories.js";
import { salvaged } from "../../../support/storage/wal-salvage.js";

const sector = 512;
const nothing: LogMarker = { logIndex: 0, term: 0 };

/** Batches of one sector each, one entry a batch, with these terms from position 1 on. */
function logOf(...terms: readonly number[]): WalBatch[] {
  return terms.map((term, n) => ({ seq: n + 1, entries: entriesOf(n + 1, 1, { term }) }));
}

function markerOf([logIndex = 0, term = 0]: readonly number[]): LogMarker {
  return { logIndex, term };
}

/** Destroys the batch at `order`, counted from 0, of a log of one segment. */
function destroy(disk: MemoryDisk, order: number): void {
  const at = sector * (order + 1);
  disk.damage(assertDefined(segmentPaths(disk)[0], "a log has segments"), (bytes) =>
    bytes.fill(9, at + 20, at + 30),
  );
}

/** Terms from position 1 on, which batch is lost, and where state, result and leftovers end. */
interface Damaged {
  readonly when: string;
  readonly terms: readonly number[];
  readonly lost: number;
  readonly base: readonly number[];
  readonly last: readonly number[];
  readonly leftOut?: readonly number[];
}

const covered = { terms: [1, 1, 1, 1], lost: 1, last: [4, 1] };

describe("salvaging a damaged Raft log", () => {
  const cases: readonly Damaged[] = [
    {
      ...covered,
      when: "keeps all entries after a corrupt one if a later entry was already applied",
      base: [3, 1],
    },
    {
      ...covered,
      when: "keeps the entries that follow a corrupt but already applied entry",
      base: [2, 1],
    },
    {
      ...covered,
      when: "drops the entries that follow a corrupt, unapplied entry",
      base: [0, 0],
      last: [1, 1],
      leftOut: [4, 1],
    },
    {
      when: "drops the entries that follow a corrupt entry if they begin a new term",
      terms: [1, 1, 2, 2],
      lost: 1,
      base: [2, 1],
      last: [2, 1],
      leftOut: [4, 2],
    },
    {
      when: "drops the entries that follow a corrupt entry if their term exceeds the last applied term",
      terms: [1, 1, 3, 3],
      lost: 0,
      base: [2, 2],
      last: [2, 2],
      leftOut: [4, 3],
    },
    {
      ...covered,
      when: "drops the entries that follow a corrupt entry if their term is outdated",
      base: [3, 2],
      last: [3, 2],
      leftOut: [4, 1],
    },
  ];
  const rows = cases.map((one) => [one.when, one] as const);
  it.each(rows)("%s", (_, { terms, lost, base, last, leftOut }) => {
    const disk = diskWithLog(logOf(...terms));
    destroy(disk, lost);
    const found = salvaged(disk, markerOf(base));
    expect(found.last).toEqual(markerOf(last));
    expect(found.leftOut).toEqual(leftOut && markerOf(leftOut));
  });

  it("does not bring back entries that a later leader overwrote", () => {
    const replacing = { seq: 5, entries: entriesOf(3, 3, { term: 3 }) };
    const disk = diskWithLog([...logOf(1, 1, 1, 1), { seq: 9, entries: [] }, replacing]);
    expect(salvaged(disk, nothing).last).toEqual({ logIndex: 5, term: 3 });
    destroy(disk, 4);
    const { last, leftOut } = salvaged(disk, nothing);
    expect({ last, leftOut }).toEqual({
      last: { logIndex: 2, term: 1 },
      leftOut: { logIndex: 5, term: 3 },
    });
  });

  it("keeps the last entry written at a log index, even if its term is older", () => {
    const at = (term: number, commit: number): WalBatch["hardState"] => ({ term, vote: 0, commit });
    // The leader of term 6 has entries of term 3 where this log had one of term 5.
    const disk = diskWithLog([
      { seq: 1, hardState: at(3, 3), entries: entriesOf(1, 3, { term: 3 }) },
      { seq: 2, hardState: at(5, 3), entries: entriesOf(4, 1, { term: 5 }) },
      { seq: 3, hardState: at(6, 3), entries: [] },
      { seq: 4, hardState: at(6, 6), entries: entriesOf(4, 3, { term: 3 }) },
    ]);
    destroy(disk, 2);
    const { entries, last, leftOut } = salvaged(disk, nothing);
    expect(entries.map(({ term }) => term)).toEqual([3, 3, 3, 3, 3, 3]);
    expect({ last, leftOut }).toEqual({ last: { logIndex: 6, term: 3 }, leftOut: undefined });
  });

  it("drops an entry that a later append in the same write batch overwrote", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    appendAll(writer, logOf(1, 1, 1));
    const late = { seq: 4, entries: entriesOf(4, 2) };
    const hardState = { term: 2, vote: 0, commit: 2 };
    const replacing = { seq: 5, hardState, entries: entriesOf(3, 1, { term: 2 }) };
    writer.append([late, replacing].flatMap((one) => encodeAppend(one)));
    writer.close();
    destroy(disk, 2);
    expect(salvaged(disk, { logIndex: 2, term: 1 })).toMatchObject({
      last: { logIndex: 3, term: 2 },
      leftOut: undefined,
    });
  });

  it("continues past a corrupt record if no log index is missing", () => {
    const again = { seq: 4, entries: entriesOf(3, 3, { term: 2 }) };
    const disk = diskWithLog([...logOf(1, 1, 2), { seq: 9, entries: [] }, again]);
    destroy(disk, 3);
    expect(salvaged(disk, nothing).last).toEqual({ logIndex: 5, term: 2 });
  });

  it("continues into a new term if the corrupt entry is known to be committed", () => {
    const hardState = { term: 2, vote: 0, commit: 2 };
    const disk = diskWithLog([...logOf(1, 1, 2), { seq: 4, hardState, entries: [] }]);
    destroy(disk, 1);
    expect(salvaged(disk, { logIndex: 2, term: 1 }).last).toEqual({ logIndex: 3, term: 2 });
  });

  it("keeps entries after the compaction point even if damage hides the record of that compaction", () => {
    const disk = new MemoryDisk();
    const { writer } = openSmallLog(disk);
    for (let n = 1; n <= 30; n += 1) {
      appendAll(writer, [{ seq: n, entries: entriesOf(n, 1, { bytes: 300 }) }]);
      if (n === 25) truncatePrefix(writer, 10);
    }
    writer.close();
    const [, , third = ""] = segmentPaths(disk);
    disk.damage(third, (bytes) => bytes.fill(7, 520, 530));
    const { entries, leftOut } = salvaged(disk, { logIndex: 10, term: 1 });
    expect(entries.length).toBeGreaterThan(5);
    expect(leftOut).toEqual({ logIndex: 30, term: 1 });
  });
});

/** A log of several segments, with entries 1 to 30 of one term. */
function segmented(owner = identity, term = 1): MemoryDisk {
  const disk = new MemoryDisk();
  const { writer } = openBlockingLog({
    disk,
    directory,
    identity: owner,
    segmentBytes: smallSegmentBytes,
    witnesses: [],
    snapshot: undefined,
  });
  const entries = entriesOf(1, 30, { term, bytes: 300 });
  appendAll(
    writer,
    entries.map((entry, n) => ({ seq: n + 1, entries: [entry] })),
  );
  writer.close();
  return disk;
}

/** Position of the first entry in a segment, going by its name. */
function firstIn(path: string): number {
  return Number.parseInt(path.slice(-20, -4), 16);
}

describe("salvaging a Raft log with missing segment files", () => {
  it("continues past the gap only if the missing entries were already applied", () => {
    const disk = segmented();
    const [, second = "", third = ""] = segmentPaths(disk);
    disk.deleteFile(second);
    const { last, leftOut } = salvaged(disk, nothing);
    expect(last).toEqual({ logIndex: firstIn(second) - 1, term: 1 });
    expect(leftOut).toEqual({ logIndex: 30, term: 1 });
    const base = { logIndex: firstIn(third) - 1, term: 1 };
    expect(salvaged(disk, base).last).toEqual({ logIndex: 30, term: 1 });
  });

  it("returns no entries if no segment is left", () => {
    expect(salvaged(new MemoryDisk(), { logIndex: 7, term: 2 })).toEqual({
      entries: [],
      last: { logIndex: 7, term: 2 },
      termMax: 2,
      leftOut: undefined,
    });
  });
});

describe("salvaging a Raft log", () => {
  it.each([
    ["member", { ...identity, memberId: 5 }],
    ["cluster", { ...identity, clusterUuid: "c" }],
  ])("ignores a segment file that belongs to another %s", (_, owner) => {
    const disk = segmented();
    const [, second = "", third = ""] = segmentPaths(disk);
    const other = segmented(owner, 2);
    expect(salvaged(other, nothing)).toMatchObject({ entries: [], leftOut: undefined });
    disk.damage(second, () => other.bytesOf(second).slice());
    const { last, leftOut } = salvaged(disk, nothing);
    expect(last).toEqual({ logIndex: firstIn(second) - 1, term: 1 });
    expect(leftOut).toEqual({ logIndex: 30, term: 1 });
    expect(firstIn(third)).toBeLessThan(30);
  });
});

describe("salvaging a Raft log file with leftover entries at its end", () => {
  it.each([
    {
      name: "keeps them if they continue the latest term",
      older: [1, 1, 1, 1, 1],
      present: [1, 1],
      last: [5, 1],
    },
    {
      name: "drops them if their term is outdated",
      older: [1, 1, 1, 1, 1],
      present: [1, 2],
      last: [2, 2],
      leftOut: [5, 1],
    },
    {
      name: "drops them all if the first has an outdated term",
      older: [1, 1, 1, 3, 3],
      present: [1, 2],
      last: [2, 2],
      leftOut: [5, 3],
    },
  ])("$name", ({ older, present, last, leftOut }) => {
    const disk = diskWithLog(logOf(...present));
    const [path = ""] = segmentPaths(disk);
    const stale = diskWithLog(logOf(...older)).bytesOf(path);
    const end = sector * (present.length + 1);
    disk.damage(path, (bytes) => {
      bytes.set(stale.subarray(end), end);
      return bytes;
    });
    const found = salvaged(disk, nothing);
    expect(found.last).toEqual(markerOf(last));
    expect(found.leftOut).toEqual(leftOut && markerOf(leftOut));
  });
});

describe("salvaging a Raft log from a newer release", () => {
  it.each(["batch", "record", "segment"] as const)("refuses a %s in a newer format", (what) => {
    const disk = segmented();
    if (what === "segment") raiseHeaderVersion(disk, segmentPaths(disk)[1] ?? "");
    else appendUnknownKind(disk, what);
    expect(() => salvaged(disk, nothing)).toThrow("a newer program wrote to the log");
    expect(disk.openFileCount).toBe(0);
  });
});
