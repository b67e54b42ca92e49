/** The log in front of the driver: order, group commit, failures, and files on a real disk. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { FatalError, exitCode } from "../../../../src/common/base/errors.js";
import { createDisk } from "../../../../src/master/storage/disk.js";
import { walPrepareStepBytes } from "../../../../src/master/storage/limits.js";
import { openWal } from "../../../../src/master/storage/wal/background-wal.js";
import type { WalOptions } from "../../../../src/master/storage/wal/engine.js";
import { type OpenedWal, openInlineWal, type Wal } from "../../../../src/master/storage/wal/wal.js";
import { MemoryDisk } from "../../../support/storage/memory-disk.js";
import {
  directory,
  entriesOf,
  identity,
  expectedContents,
  openSmallLog,
  contentOf,
  sampleBatches,
  smallSegmentBytes,
} from "../../../support/storage/wal-fixtures.js";

/** A log in this thread whose disk advances only when the test triggers it. */
function openManual(
  disk: MemoryDisk,
  segmentBytes = smallSegmentBytes,
): OpenedWal & { runDisk: () => void } {
  let now = 0;
  const due: (() => void)[] = [];
  const opened = openInlineWal({
    disk,
    directory,
    identity,
    segmentBytes,
    witnesses: [],
    snapshot: undefined,
    schedule: (work) => due.push(work),
    monotonicMs: () => (now += 1),
  });
  return {
    ...opened,
    runDisk: () => {
      due.shift()?.();
    },
  };
}

function durableOf(wal: Wal): number[] {
  const seqs: number[] = [];
  wal.onDurable((seq) => seqs.push(seq));
  return seqs;
}

describe("the write-ahead log", () => {
  it("writes queued appends as one batch with a single acknowledgement", () => {
    const { wal, runDisk } = openManual(new MemoryDisk());
    const durable = durableOf(wal);
    for (const batch of sampleBatches().slice(0, 3)) wal.append(batch);
    expect(wal.stats()).toMatchObject({ queuedCount: 3, batchesCount: 0 });
    expect(wal.stats().oldestQueuedMs).toBeGreaterThan(0);
    expect(durable).toEqual([]);
    runDisk();
    expect(durable).toEqual([3]);
    const stats = wal.stats();
    expect(stats).toMatchObject({ batchesCount: 1, recordsCount: 3, queuedCount: 0 });
    expect(stats.syncBuckets.reduce((sum, count) => sum + count, 0)).toBe(1);
    expect(stats.oldestQueuedMs).toBe(0);
  });

  it("acknowledges appends in order across several batches", () => {
    const { wal, runDisk } = openManual(new MemoryDisk());
    const durable = durableOf(wal);
    for (const batch of sampleBatches()) {
      wal.append(batch);
      if (batch.seq % 3 === 0) runDisk();
    }
    runDisk();
    expect(durable).toEqual([3, 6, 9, 10]);
  });

  it("makes all queued appends durable when it is closed", async () => {
    const disk = new MemoryDisk();
    const { wal } = openManual(disk);
    const durable = durableOf(wal);
    for (const batch of sampleBatches()) wal.append(batch);
    await wal.close();
    expect(durable).toEqual([10]);
    expect(disk.openFileCount).toBe(0);
    const last = expectedContents(sampleBatches()).at(-1);
    expect(contentOf(openSmallLog(disk).recovered)).toEqual(last);
  });

  it("deletes the segment files of a compacted prefix only after the compaction is durable", () => {
    const disk = new MemoryDisk();
    const { wal, runDisk } = openManual(disk);
    for (let n = 1; n <= 20; n += 1) {
      wal.append({ seq: n, entries: entriesOf(n, 1, { bytes: 1000 }) });
      runDisk();
    }
    const { segmentsCount } = wal.stats();
    expect(segmentsCount).toBeGreaterThan(5);
    wal.truncatePrefix(20);
    expect(disk.list(directory).filter((name) => name.endsWith(".wal"))).toHaveLength(
      segmentsCount,
    );
    runDisk();
    expect(disk.list(directory).filter((name) => name.endsWith(".wal"))).toHaveLength(1);
  });

  it("keeps preallocating and deleting segment files under continuous writes", () => {
    const disk = new MemoryDisk();
    const { wal, runDisk } = openManual(disk, 8 * walPrepareStepBytes);
    let seq = 0;
    let writes = 0;
    const writesOfBatches: number[] = [];
    const append = (): void => {
      seq += 1;
      wal.append({ seq, entries: entriesOf(seq, 1, { bytes: walPrepareStepBytes / 4 }) });
    };
    wal.onDurable((durable) => {
      writesOfBatches.push(writes);
      if (durable % 40 === 0) wal.truncatePrefix(durable);
      append();
    });
    disk.onMutation = (call) => {
      if (call === "write") writes += 1;
    };
    append();
    while (seq < 200) {
      writes = 0;
      runDisk();
    }
    // Its own, and the header of a new segment.
    expect(Math.max(...writesOfBatches)).toBe(2);
    expect(wal.stats().segmentsCount).toBeLessThan(4);
  });

  it("acknowledges nothing after its first failed fsync", () => {
    const disk = new MemoryDisk();
    const { wal, runDisk } = openManual(disk);
    const durable = durableOf(wal);
    const errors: FatalError[] = [];
    wal.onError((error) => errors.push(error));
    disk.failNextSync = true;
    wal.append({ seq: 1, entries: entriesOf(1, 1) });
    runDisk();
    wal.append({ seq: 2, entries: entriesOf(2, 1) });
    runDisk();
    expect(durable).toEqual([]);
    expect(errors).toHaveLength(1);
    expect(errors[0]?.exit).toBe(exitCode.temporary);
    expect(errors[0]?.message).toContain("cannot be written");
  });

  it("rejects an append that would leave a gap in the log positions", () => {
    const { wal, runDisk } = openManual(new MemoryDisk());
    const errors: FatalError[] = [];
    wal.onError((error) => errors.push(error));
    expect(() => {
      wal.append({ seq: 1, entries: [...entriesOf(1, 1), ...entriesOf(3, 1)] });
    }).toThrow(/contiguous/);
    wal.append({ seq: 2, entries: entriesOf(5, 1) });
    runDisk();
    expect(errors[0]?.message).toContain("entries start at 5, but the log ends at 0");
    expect(() => {
      wal.append({ seq: 2, entries: [] });
    }).not.toThrow();
  });
});

describe("the write-ahead log on a real disk", () => {
  const directories: string[] = [];
  afterEach(() => {
    for (const path of directories.splice(0)) rmSync(path, { recursive: true });
  });

  function optionsIn(parent: string): WalOptions {
    const segmentBytes = 128 * 1024;
    return { directory: join(parent, "wal"), identity, segmentBytes, witnesses: [] };
  }

  function temporaryDirectory(): string {
    const path = mkdtempSync(join(tmpdir(), "quidditch-wal-"));
    directories.push(path);
    return path;
  }

  function nextDurable(wal: Wal, wanted: number): Promise<number[]> {
    const seqs: number[] = [];
    return new Promise((resolve, reject) => {
      wal.onError(reject);
      wal.onDurable((seq) => {
        seqs.push(seq);
        if (seq >= wanted) resolve(seqs);
      });
    });
  }

  it("keeps acknowledged entries across many appends, segment rotations and a reopening", async () => {
    const options = optionsIn(temporaryDirectory());
    const { wal, recovered } = await openWal(options);
    expect(recovered.finding.kind).toBe("created");
    const done = nextDurable(wal, 400);
    for (let n = 1; n <= 400; n += 1) {
      wal.append({ seq: n, entries: entriesOf(n, 1, { bytes: 1500 }) });
    }
    const seqs = await done;
    expect(seqs).toEqual([...seqs].sort((a, b) => a - b));
    expect(wal.stats().batchesCount).toBeLessThanOrEqual(400);
    expect(wal.stats().writtenBytes).toBeGreaterThan(400 * 1500);
    wal.truncatePrefix(350);
    await wal.close();
    await wal.close();

    const again = await openWal(options);
    expect(again.recovered).toMatchObject({ floorLogIndex: 350, lastLogIndex: 400 });
    const wanted = entriesOf(351, 50, { bytes: 1500 });
    expect(again.recovered.entries.map(({ data }) => Buffer.from(data))).toEqual(
      wanted.map(({ data }) => Buffer.from(data)),
    );
    await again.wal.close();
  });

  it("finishes queued writes before it closes", async () => {
    const options = optionsIn(temporaryDirectory());
    const { wal } = await openWal(options);
    const durable = durableOf(wal);
    for (const batch of sampleBatches()) wal.append(batch);
    await wal.close();
    expect(durable.at(-1)).toBe(10);
    const again = await openWal(options);
    expect(contentOf(again.recovered)).toEqual(expectedContents(sampleBatches()).at(-1));
    await again.wal.close();
  });

  it("fails to open with exit status 79 (unusable data) if a segment is damaged", async () => {
    const options = optionsIn(temporaryDirectory());
    const { wal } = await openWal(options);
    wal.append({ seq: 1, entries: entriesOf(1, 5) });
    await wal.close();
    const disk = createDisk();
    const name = disk.list(options.directory).find((found) => found.endsWith(".wal")) ?? "";
    const file = disk.open(join(options.directory, name), "readWrite");
    disk.pwrite(file, new Uint8Array([1, 2, 3]), 700);
    disk.close(file);
    const refused = openWal(options);
    await expect(refused).rejects.toBeInstanceOf(FatalError);
    await expect(refused).rejects.toMatchObject({ exit: exitCode.dataRefused });
    await expect(refused).rejects.toThrow(/refused at byte 512/);
  });

  it("calls its error listener if an append would leave a gap in the log", async () => {
    const { wal } = await openWal(optionsIn(temporaryDirectory()));
    const failed = new Promise<FatalError>((resolve) => {
      wal.onError(resolve);
    });
    wal.append({ seq: 1, entries: entriesOf(9, 1) });
    expect((await failed).message).toContain("entries start at 9, but the log ends at 0");
    await wal.close();
  });
});
