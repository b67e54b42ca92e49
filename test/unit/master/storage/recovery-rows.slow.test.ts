/**
 * Real logs, damaged in every way a disk can damage them, reach every row of the recovery table,
 * and each situation that the table is written for ends in the row that is meant for it. Whatever
 * is done to a log: it opens with a state it once had, or keeps every byte.
 */
import { describe, expect, it } from "vitest";
import { FatalError, exitCode } from "../../../../src/common/base/errors.js";
import { createRandom } from "../../../../src/common/base/random.js";
import { recoveryTable } from "../../../../src/master/storage/wal/recovery-table.js";
import type { LogWitness, WalIdentity } from "../../../../src/master/storage/wal/types.js";
import type { LogContent } from "../../../support/storage/wal-fixtures.js";
import {
  appendAll,
  directory,
  entriesOf,
  identity,
  expectedContents,
  openBlockingLog,
  openSmallLog,
  contentOf,
  smallSegmentBytes,
} from "../../../support/storage/wal-fixtures.js";
import { MemoryDisk } from "../../../support/storage/memory-disk.js";
import {
  appendUnknownKind,
  appendMultiSectorBatch,
  damages,
  lastSegmentPath,
  raiseHeaderVersion,
  segmentPaths,
  writeRandomLog,
  writtenEnd,
} from "../../../support/storage/wal-histories.js";

const sector = 512;

interface Outcome {
  readonly row: string;
  readonly picture: LogContent | undefined;
}

interface Opening {
  readonly witnesses?: readonly LogWitness[];
  readonly identity?: WalIdentity;
}

/** Opens a log. A refusal must change nothing and have the required message. */
function outcomeOf(disk: MemoryDisk, opening: Opening = {}): Outcome {
  const before = new Map(disk.paths.map((path) => [path, disk.bytesOf(path).slice()]));
  const options = { disk, directory, identity, segmentBytes: smallSegmentBytes, witnesses: [] };
  try {
    const { recovered, writer } = openBlockingLog({ ...options, ...opening, snapshot: undefined });
    writer.close();
    const { kind } = recovered.finding;
    return { row: kind === "torn" ? "torn" : "clean", picture: contentOf(recovered) };
  } catch (error) {
    if (!(error instanceof FatalError)) throw error;
    expect(error.exit).toBe(exitCode.dataRefused);
    expect(error.message).toMatch(/nothing was changed.*(replace this|start the newer|its own)/);
    expect(new Map(disk.paths.map((path) => [path, disk.bytesOf(path)]))).toEqual(before);
    return { row: String(error.details["row"]), picture: undefined };
  }
}

/** Opened as its owner opens it. */
const asItIs: Opening = {};

/** A situation in the words of the table's description, made out of any log. */
interface Situation {
  readonly name: string;
  readonly row: string;
  readonly arrange: (disk: MemoryDisk) => Opening;
}

function middle(disk: MemoryDisk): string {
  return segmentPaths(disk)[1] ?? "";
}

function flip(disk: MemoryDisk, path: string, at: number): Opening {
  disk.damage(path, (bytes) => {
    bytes[at] = (bytes[at] ?? 0) ^ 16;
    return bytes;
  });
  return asItIs;
}

/** Zeroes or fills one sector of the batch of several sectors that the log now ends with. */
function strikeTail(disk: MemoryDisk, ordinal: number, fill: number): Opening {
  const at = appendMultiSectorBatch(disk) + ordinal * sector;
  disk.damage(lastSegmentPath(disk), (bytes) => bytes.fill(fill, at, at + sector));
  return asItIs;
}

const situations: readonly Situation[] = [
  {
    name: "accepts valid batches followed by zeros as an intact log",
    row: "clean",
    arrange: () => asItIs,
  },
  {
    name: "reports a torn write if the first disk sector of the last append is all zeros",
    row: "torn",
    arrange: (disk) => strikeTail(disk, 0, 0),
  },
  {
    name: "reports a torn write if a disk sector in the middle of the last append is all zeros",
    row: "torn",
    arrange: (disk) => strikeTail(disk, 2, 0),
  },
  {
    name: "reports garbage in the last batch as a damaged end of the log",
    row: "foreignTail",
    arrange: (disk) => strikeTail(disk, 1, 0xa5),
  },
  {
    name: "reports garbage after the last batch as a damaged end of the log",
    row: "foreignTail",
    arrange: (disk) => {
      appendMultiSectorBatch(disk);
      return flip(
        disk,
        lastSegmentPath(disk),
        writtenEnd(disk.bytesOf(lastSegmentPath(disk))) + 40,
      );
    },
  },
  {
    name: "reports an unreadable sector in the last batch as a damaged end of the log",
    row: "foreignTail",
    arrange: (disk) => {
      const start = appendMultiSectorBatch(disk);
      disk.unreadableSectors.set(lastSegmentPath(disk), new Set([start + sector]));
      return asItIs;
    },
  },
  {
    name: "refuses a log in which a valid batch follows a missing batch",
    row: "laterWritten",
    arrange: (disk) => {
      const start = appendMultiSectorBatch(disk);
      disk.damage(lastSegmentPath(disk), (bytes) => bytes.fill(0, start - sector, start));
      return asItIs;
    },
  },
  {
    name: "refuses a log in which a valid batch follows an unreadable batch",
    row: "laterWritten",
    arrange: (disk) => {
      const start = appendMultiSectorBatch(disk);
      disk.unreadableSectors.set(lastSegmentPath(disk), new Set([start - sector]));
      return asItIs;
    },
  },
  {
    name: "refuses a log with a changed byte in a segment before the last",
    row: "sealedDamaged",
    arrange: (disk) => flip(disk, middle(disk), sector + 100),
  },
  {
    name: "refuses a log with an unreadable sector in a segment before the last",
    row: "sealedDamaged",
    arrange: (disk) => {
      disk.unreadableSectors.set(middle(disk), new Set([sector]));
      return asItIs;
    },
  },
  {
    name: "refuses a log in which a middle segment is zeroed after its header",
    row: "chainBroken",
    arrange: (disk) => {
      disk.damage(middle(disk), (bytes) => bytes.fill(0, sector));
      return asItIs;
    },
  },
  {
    name: "refuses a log in which a middle segment is missing",
    row: "sequenceBroken",
    arrange: (disk) => {
      disk.deleteFile(middle(disk));
      return asItIs;
    },
  },
  {
    name: "refuses a log whose first segment is missing although its entries are needed",
    row: "sequenceBroken",
    arrange: (disk) => {
      const { writer, recovered } = openSmallLog(disk);
      const from = recovered.lastLogIndex + 1;
      appendAll(writer, [{ seq: 1, entries: entriesOf(from, 3, { term: 99 }) }]);
      writer.close();
      disk.deleteFile(segmentPaths(disk)[0] ?? "");
      return asItIs;
    },
  },
  {
    name: "refuses a log in which two segments have the same number",
    row: "sequenceBroken",
    arrange: (disk) => {
      const twin = middle(disk).replace(/-[0-9a-f]{16}\.wal$/, "-00000000000fffff.wal");
      disk.putFile(twin, disk.bytesOf(middle(disk)).slice());
      return asItIs;
    },
  },
  {
    name: "refuses to start if a snapshot exists but all log segment files are missing",
    row: "sequenceBroken",
    arrange: (disk) => {
      for (const path of segmentPaths(disk)) disk.deleteFile(path);
      return { witnesses: [{ source: "a snapshot", logIndex: 1 }] };
    },
  },
  {
    name: "refuses another member's log",
    row: "otherOwner",
    arrange: () => ({ identity: { ...identity, memberId: 5 } }),
  },
  {
    name: "refuses another cluster's log",
    row: "otherOwner",
    arrange: () => ({ identity: { ...identity, clusterUuid: "another" } }),
  },
  {
    name: "refuses a segment whose header has a wrong checksum",
    row: "headerDamaged",
    arrange: (disk) => flip(disk, middle(disk), 90),
  },
  {
    name: "refuses a segment whose header is unreadable",
    row: "headerDamaged",
    arrange: (disk) => {
      disk.unreadableSectors.set(lastSegmentPath(disk), new Set([0]));
      return asItIs;
    },
  },
  {
    name: "refuses a segment file that is shorter than its header states",
    row: "headerDamaged",
    arrange: (disk) => {
      disk.damage(lastSegmentPath(disk), (bytes) => bytes.slice(0, bytes.byteLength - sector));
      return asItIs;
    },
  },
  {
    name: "refuses a log that ends before the last applied entry",
    row: "claimBeyondLast",
    arrange: () => ({ witnesses: [{ source: "the state store", logIndex: 1_000_000 }] }),
  },
  {
    name: "refuses a partly written last batch if its entries were already applied",
    row: "claimBeyondLast",
    arrange: (disk) => {
      const lastLogIndex = openSmallLog(disk).recovered.lastLogIndex + 3;
      strikeTail(disk, 1, 0);
      return { witnesses: [{ source: "the state store", logIndex: lastLogIndex }] };
    },
  },
  {
    name: "reports data loss if already applied entries at the end are corrupt",
    row: "claimBeyondLast",
    arrange: (disk) => {
      const lastLogIndex = openSmallLog(disk).recovered.lastLogIndex + 3;
      strikeTail(disk, 1, 0x77);
      return { witnesses: [{ source: "the state store", logIndex: lastLogIndex }] };
    },
  },
  {
    name: "refuses a log that ends before its own commit position",
    row: "claimBeyondLast",
    arrange: (disk) => {
      const { writer, recovered } = openSmallLog(disk);
      const hardState = { ...recovered.hardState, commit: recovered.lastLogIndex + 1 };
      appendAll(writer, [{ seq: 1, hardState, entries: [] }]);
      writer.close();
      return asItIs;
    },
  },
  {
    name: "reports an unknown segment format as written by a newer release",
    row: "newerFormat",
    arrange: (disk) => {
      raiseHeaderVersion(disk, middle(disk));
      return asItIs;
    },
  },
  {
    name: "reports an unknown kind of batch as written by a newer release",
    row: "newerFormat",
    arrange: (disk) => {
      appendUnknownKind(disk, "batch");
      return asItIs;
    },
  },
  {
    name: "reports an unknown kind of record as written by a newer release",
    row: "newerFormat",
    arrange: (disk) => {
      appendUnknownKind(disk, "record");
      return asItIs;
    },
  },
];

describe("the WAL check at startup", () => {
  const cases = situations.map(({ name, row, arrange }) => [name, row, arrange] as const);
  it.each(cases)("%s", (_, row, arrange) => {
    for (let seed = 0; seed < 12; seed += 1) {
      const disk = new MemoryDisk();
      writeRandomLog(disk, createRandom(seed));
      const opening = arrange(disk);
      expect([seed, outcomeOf(disk, opening).row]).toEqual([seed, row]);
    }
  });

  it("has a test case for each of its possible results", () => {
    const meant = new Set(situations.map(({ row }) => row));
    expect([...meant].sort()).toEqual(recoveryTable.map(({ name }) => name).sort());
  });
});

describe("opening a randomly damaged WAL", () => {
  it("either fails or returns content that the log had at some time", { timeout: 120_000 }, () => {
    const reached = new Map<string, number>(recoveryTable.map(({ name }) => [name, 0]));
    const kinds = Object.entries(damages);
    for (let seed = 0; seed < 1500; seed += 1) {
      const random = createRandom(seed);
      const disk = new MemoryDisk();
      const pictures = expectedContents(writeRandomLog(disk, random));
      const last = pictures.at(-1)?.entries.length ?? 0;
      const names: string[] = [];
      for (let strikes = 1 + random.below(2); strikes > 0; strikes -= 1) {
        const [name, strike] = kinds[random.below(kinds.length)] ?? ["none", (): void => undefined];
        names.push(name);
        if (segmentPaths(disk).length > 0) strike(disk, random);
      }
      const memberId = random.below(20) === 0 ? 5 : identity.memberId;
      const seen = random.below(6) === 0 ? random.below(last + 4) : 0;
      const opening = {
        identity: { ...identity, memberId },
        witnesses: [{ source: "the state store", logIndex: seen }],
      };
      const { row, picture } = outcomeOf(disk, opening);
      reached.set(row, (reached.get(row) ?? 0) + 1);
      if (picture === undefined) continue;
      expect([seed, names, pictures.some((one) => isSame(one, picture))]).toEqual([
        seed,
        names,
        true,
      ]);
      expect(picture.entries.length).toBeGreaterThanOrEqual(seen);
      const again = outcomeOf(disk, opening);
      expect(again).toEqual({ row: "clean", picture });
    }
    const never = [...reached].filter(([, count]) => count === 0).map(([name]) => name);
    expect(never).toEqual([]);
  });
});

function isSame(a: LogContent, b: LogContent): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
