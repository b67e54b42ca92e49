/** The log of one member: appends, conflicts, limits, compaction, snapshots and durability. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { compactedLogBytesMax } from "../../../../src/master/raft/limits.js";
import { RaftLog } from "../../../../src/master/raft/log.js";
import { emptyMembership } from "../../../../src/master/raft/membership.js";
import type { Entry, SnapshotMeta } from "../../../../src/master/raft/types.js";

function entry(logIndex: number, term: number, size = 1): Entry {
  return { logIndex, term, kind: "normal", data: new Uint8Array(size) };
}

function entriesOf(firstLogIndex: number, terms: readonly number[], size = 1): Entry[] {
  return terms.map((term, at) => entry(firstLogIndex + at, term, size));
}

function snapshotAt(logIndex: number, term: number): SnapshotMeta {
  return { logIndex, term, membership: emptyMembership };
}

/** A log behind position 0 with the given terms, all of it durable. */
function logOf(
  terms: readonly number[],
  options: { commit?: number; applied?: number } = {},
): RaftLog {
  const { commit = 0, applied = 0 } = options;
  return new RaftLog({
    hardState: { term: terms.at(-1) ?? 0, vote: 0, commit },
    snapshot: snapshotAt(0, 0),
    entries: entriesOf(1, terms),
    applied,
    membership: emptyMembership,
  });
}

function termsOf(log: RaftLog): (number | undefined)[] {
  const terms: (number | undefined)[] = [];
  for (let at = log.firstLogIndex; at <= log.lastLogIndex; at += 1) terms.push(log.termAt(at));
  return terms;
}

describe("appending to a follower's log", () => {
  it.each([
    {
      name: "adds entries at the end",
      prev: 3,
      prevTerm: 2,
      terms: [3],
      last: 4,
      after: [1, 2, 2, 3],
    },
    {
      name: "rejects entries that leave a gap",
      prev: 5,
      prevTerm: 2,
      terms: [3],
      last: undefined,
      after: [1, 2, 2],
    },
    {
      name: "rejects entries if the term of the preceding entry does not match",
      prev: 3,
      prevTerm: 3,
      terms: [3],
      last: undefined,
      after: [1, 2, 2],
    },
    {
      name: "ignores entries that already exist",
      prev: 1,
      prevTerm: 1,
      terms: [2],
      last: 2,
      after: [1, 2, 2],
    },
    {
      name: "overwrites conflicting entries",
      prev: 1,
      prevTerm: 1,
      terms: [2, 3, 3],
      last: 4,
      after: [1, 2, 3, 3],
    },
    {
      name: "changes nothing for an empty batch",
      prev: 2,
      prevTerm: 2,
      terms: [],
      last: 2,
      after: [1, 2, 2],
    },
    {
      name: "keeps later entries if the append only repeats earlier ones",
      prev: 0,
      prevTerm: 0,
      terms: [1],
      last: 1,
      after: [1, 2, 2],
    },
  ])("$name", ({ prev, prevTerm, terms, last, after }) => {
    const log = logOf([1, 2, 2]);
    expect(log.maybeAppend(prev, prevTerm, entriesOf(prev + 1, terms))).toBe(last);
    expect(termsOf(log)).toEqual(after);
    expect(log.bytes).toBe(after.length);
  });

  it("never replaces a committed entry", () => {
    const log = logOf([1, 2, 2], { commit: 2 });
    expect(() => log.maybeAppend(1, 1, [entry(2, 3)])).toThrow("committed entry");
    expect(termsOf(log)).toEqual([1, 2, 2]);
  });
});

describe("the backward search of the log for a given term", () => {
  it.each([
    {
      name: "skips the entries of several higher terms",
      terms: [1, 3, 3, 3, 5, 5],
      from: 6,
      term: 2,
      expected: 1,
    },
    {
      name: "returns the last entry of the given term",
      terms: [1, 3, 3, 4, 4, 5, 5, 5, 6],
      from: 8,
      term: 3,
      expected: 3,
    },
    {
      name: "returns the last entry of a lower term if the given term is absent",
      terms: [2, 2, 5],
      from: 3,
      term: 4,
      expected: 2,
    },
    {
      name: "returns the start index if the entry at that index has the given term",
      terms: [2, 2, 5],
      from: 3,
      term: 5,
      expected: 3,
    },
    {
      name: "returns index 0 if all entries have higher terms",
      terms: [2, 2, 5],
      from: 3,
      term: 1,
      expected: 0,
    },
    {
      name: "returns the start index unchanged if the search starts beyond the end of the log",
      terms: [2, 2, 5],
      from: 9,
      term: 1,
      expected: 9,
    },
  ])("$name", ({ terms, from, term, expected }) => {
    expect(logOf(terms).findConflictByTerm(from, term).logIndex).toBe(expected);
  });

  it("gives the same result as a linear search", async () => {
    const terms = fc.array(fc.integer({ min: 1, max: 6 }), { maxLength: 12 });
    await fc.assert(
      fc.property(terms, fc.nat(12), fc.nat(7), (unsorted, from, term) => {
        const log = logOf([...unsorted].sort((a, b) => a - b));
        let expected = Math.min(from, log.lastLogIndex);
        while ((log.termAt(expected) ?? 0) > term) expected -= 1;
        const start = Math.min(from, log.lastLogIndex);
        expect(log.findConflictByTerm(start, term).logIndex).toBe(expected);
      }),
      { seed: 1 },
    );
  });
});

describe("reading a range of log entries", () => {
  it.each([
    {
      name: "stops at the requested number of entries",
      from: 1,
      count: 2,
      bytes: 100,
      expected: [1, 2],
    },
    { name: "stops at the end of the log", from: 2, count: 9, bytes: 100, expected: [2, 3, 4] },
    { name: "stops at the byte limit", from: 1, count: 9, bytes: 25, expected: [1, 2] },
    {
      name: "returns one entry even if it exceeds the byte limit",
      from: 1,
      count: 9,
      bytes: 3,
      expected: [1],
    },
    {
      name: "returns nothing if it starts after the last entry",
      from: 5,
      count: 9,
      bytes: 3,
      expected: [],
    },
  ])("$name", ({ from, count, bytes, expected }) => {
    const log = logOf([]);
    log.append(entriesOf(1, [1, 1, 1, 1], 10));
    const slice = log.slice(from, count, bytes);
    expect(slice.map(({ logIndex }) => logIndex)).toEqual(expected);
  });
});

describe("log compaction", () => {
  it("drops entries up to the given index, but remembers the term at that index", () => {
    const log = logOf([1, 1, 2, 2], { commit: 4, applied: 3 });
    log.compact(snapshotAt(3, 2), 2);
    expect([log.firstLogIndex, log.lastLogIndex, log.bytes]).toEqual([3, 4, 2]);
    expect([log.termAt(1), log.termAt(2), log.termAt(3)]).toEqual([undefined, 1, 2]);
    expect(log.snapshot.logIndex).toBe(3);
    log.compact(snapshotAt(2, 1), 1);
    expect([log.firstLogIndex, log.snapshot.logIndex]).toEqual([3, 3]);
  });

  it.each([
    {
      name: "the snapshot has unapplied entries",
      snapshot: snapshotAt(4, 2),
      to: 1,
      message: "only applied entries",
    },
    {
      name: "it goes beyond the snapshot",
      snapshot: snapshotAt(2, 1),
      to: 3,
      message: "in the snapshot",
    },
    {
      name: "the snapshot's term differs from the log's term at that index",
      snapshot: snapshotAt(2, 2),
      to: 2,
      message: "the snapshot matches the log",
    },
  ])("is refused if $name", ({ snapshot, to, message }) => {
    const log = logOf([1, 1, 2, 2], { commit: 4, applied: 3 });
    expect(() => {
      log.compact(snapshot, to);
    }).toThrow(message);
  });

  it("drops more entries than requested if the remaining log would be too large", () => {
    const quarter = compactedLogBytesMax / 4;
    const large = (count: number, applied: number): RaftLog => {
      const log = logOf([]);
      log.append(entriesOf(1, new Array<number>(count).fill(1), quarter));
      log.takeToPersist(1, []);
      log.completeBatch(1);
      log.commitTo(applied);
      log.takeCommitted(Number.MAX_SAFE_INTEGER);
      log.appliedTo(applied);
      return log;
    };
    const roomy = large(10, 10);
    roomy.compact(snapshotAt(9, 1), 2);
    expect([roomy.firstLogIndex, roomy.bytes]).toEqual([7, compactedLogBytesMax]);
    const early = large(10, 4);
    early.compact(snapshotAt(3, 1), 1);
    expect([early.firstLogIndex, early.snapshot.logIndex]).toEqual([4, 3]);
  });

  it("causes the rejection of appends that start in the compacted part", () => {
    const log = logOf([1, 1, 2], { commit: 3, applied: 3 });
    log.compact(snapshotAt(3, 2), 3);
    expect(log.maybeAppend(0, 0, [entry(1, 1)])).toBeUndefined();
    expect(log.findConflictByTerm(3, 1)).toEqual({ logIndex: 2, term: 0 });
  });
});

describe("the entries that the log passes to the state machine", () => {
  it("are only the committed and persisted ones, each once and in order", () => {
    const log = logOf([1]);
    log.append(entriesOf(2, [1, 1]));
    log.commitTo(3);
    expect(log.takeCommitted(1).map(({ logIndex }) => logIndex)).toEqual([1]);
    expect(log.hasCommitted()).toBe(false);
    log.takeToPersist(1, []);
    log.completeBatch(1);
    expect(log.takeCommitted(1).map(({ logIndex }) => logIndex)).toEqual([2]);
    expect(log.takeCommitted(9).map(({ logIndex }) => logIndex)).toEqual([3]);
    expect(log.takeCommitted(9)).toEqual([]);
    expect(() => {
      log.appliedTo(4);
    }).toThrow("handed out");
  });
});

describe("tracking of persisted log entries", () => {
  it("ignores a completed disk write whose entries were overwritten in the meantime", () => {
    const log = logOf([1]);
    log.append([entry(2, 1), entry(3, 1)]);
    log.takeToPersist(1, []);
    log.append([entry(3, 2)]);
    log.takeToPersist(2, []);
    log.append([entry(2, 1), entry(3, 3)]);
    log.takeToPersist(3, []);
    log.completeBatch(1);
    expect(log.stable).toBe(1);
    log.completeBatch(2);
    expect(log.stable).toBe(1);
    log.completeBatch(3);
    expect(log.stable).toBe(3);
  });

  it("schedules a new disk write for an entry that replaces a conflicting one", () => {
    const log = logOf([1]);
    log.append([entry(2, 1), entry(3, 1)]);
    expect(log.takeToPersist(1, []).entries.map(({ logIndex }) => logIndex)).toEqual([2, 3]);
    log.append([entry(3, 2)]);
    expect(log.takeToPersist(2, []).entries.map(({ logIndex }) => logIndex)).toEqual([3]);
    expect(log.hasToPersist()).toBe(false);
  });

  it("treats all earlier disk writes as complete when a later one completes", () => {
    const log = logOf([]);
    log.append([entry(1, 1)]);
    log.takeToPersist(1, []);
    log.append([entry(2, 1)]);
    log.takeToPersist(2, []);
    expect(log.completeBatch(2)?.mark).toBe(1);
    expect(log.completeBatch(2)?.mark).toBe(2);
    expect(log.completeBatch(2)).toBeUndefined();
    expect(log.stable).toBe(2);
    expect(() => log.completeBatch(3)).toThrow("handed out");
  });
});

describe("a snapshot that replaces the log", () => {
  it("must be durable before later entries are applied", () => {
    const log = logOf([1, 1, 1], { commit: 1 });
    log.install(snapshotAt(10, 4));
    expect([log.firstLogIndex, log.lastLogIndex, log.lastTerm, log.commit]).toEqual([
      11, 10, 4, 10,
    ]);
    expect([log.bytes, log.installing, log.applied]).toEqual([0, true, 0]);
    log.append([entry(11, 4)]);
    log.commitTo(11);
    const batch = log.takeToPersist(1, []);
    expect([batch.snapshot?.logIndex, batch.entries.length]).toEqual([10, 1]);
    expect(log.hasCommitted()).toBe(false);
    log.completeBatch(1);
    expect([log.applied, log.stable, log.installing]).toEqual([10, 11, false]);
    expect(log.takeCommitted(9).map(({ logIndex }) => logIndex)).toEqual([11]);
  });

  it("may be followed by a second snapshot before the first is durable", () => {
    const log = logOf([1]);
    log.install(snapshotAt(5, 2));
    log.takeToPersist(1, []);
    log.install(snapshotAt(9, 3));
    expect(log.takeToPersist(2, []).snapshot?.logIndex).toBe(9);
    log.completeBatch(1);
    expect([log.applied, log.stable, log.installing]).toEqual([5, 5, true]);
    log.completeBatch(2);
    expect([log.applied, log.stable, log.installing]).toEqual([9, 9, false]);
  });

  it("is refused if it is not beyond the commit index", () => {
    const log = logOf([1, 1], { commit: 2 });
    expect(() => {
      log.install(snapshotAt(2, 5));
    }).toThrow("lowers the commit position");
  });
});

describe("a log that is restored at startup", () => {
  it("counts applied entries as committed, even if the stored commit index is lower", () => {
    const log = logOf([1, 1, 1], { commit: 1, applied: 2 });
    expect([log.commit, log.applied, log.stable]).toEqual([2, 2, 3]);
  });

  it.each([
    { name: "a commit index beyond its end", commit: 9, applied: 0 },
    { name: "an applied index beyond its end", commit: 0, applied: 9 },
  ])("is refused if it has $name", ({ commit, applied }) => {
    expect(() => logOf([1, 1], { commit, applied })).toThrow("are in the log");
  });
});
