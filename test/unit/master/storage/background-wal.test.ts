/** Tests the daemon's log on a slow, stalled or failing disk. No caller blocks on it. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it } from "vitest";

import { exitCode, type FatalError } from "../../../../src/common/base/errors.js";
import { syncStalledMs } from "../../../../src/master/cluster/limits.js";
import { WalWatchdog } from "../../../../src/master/cluster/raft-backend/replica/wal-watchdog.js";
import type { BackgroundDisk } from "../../../../src/master/storage/disk.js";
import { walPrepareStepBytes } from "../../../../src/master/storage/limits.js";
import { backgroundWal } from "../../../../src/master/storage/wal/background-wal.js";
import { openLog } from "../../../../src/master/storage/wal/recovery.js";
import { preparedName } from "../../../../src/master/storage/wal/segment.js";
import type { Wal } from "../../../../src/master/storage/wal/wal.js";
import { WalWriter } from "../../../../src/master/storage/wal/writer.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { ProcessLoop } from "../../../support/cluster/process-loop.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { MemoryDisk } from "../../../support/storage/memory-disk.js";
import { directory, entriesOf, identity } from "../../../support/storage/wal-fixtures.js";

/** A log, and what holds back the writes to files whose path ends in one of `held`. */
interface Slow {
  readonly memory: MemoryDisk;
  readonly wal: Wal;
  readonly clock: VirtualClock;
  readonly held: Set<string>;
  readonly durable: number[];
  readonly errors: FatalError[];
  /** Releases the held writes and all later ones. */
  readonly release: () => void;
}

function openSlow(segmentBytes = 8 * walPrepareStepBytes): Slow {
  const memory = new MemoryDisk();
  const clock = new VirtualClock();
  const held = new Set<string>();
  const paths = new Map<number, string>();
  let waiting: (() => void)[] = [];
  const disk: BackgroundDisk = {
    ...memory.background,
    open: async (path, mode) => {
      const file = await memory.background.open(path, mode);
      paths.set(file, path);
      return file;
    },
    pwrite: async (file, source, position) => {
      if ([...held].some((end) => paths.get(file)?.endsWith(end))) {
        await new Promise<void>((resolve) => waiting.push(resolve));
      }
      await memory.background.pwrite(file, source, position);
    },
  };
  const options = { directory, identity, segmentBytes };
  const opening = { disk: memory, witnesses: [], snapshot: undefined };
  const writer = new WalWriter(options, openLog({ ...options, ...opening }).position);
  const wal = backgroundWal(writer, { disk, monotonicMs: () => clock.monotonicMs() });
  const durable: number[] = [];
  const errors: FatalError[] = [];
  wal.onDurable((seq) => durable.push(seq));
  wal.onError((error) => errors.push(error));
  const release = (): void => {
    held.clear();
    for (const go of waiting) go();
    waiting = [];
  };
  return { memory, wal, clock, held, durable, errors, release };
}

function append(wal: Wal, seq: number, bytes = 40): void {
  wal.append({ seq, entries: entriesOf(seq, 1, { bytes }) });
}

/** Waits until all that needs no held call is done. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 50; turn += 1) await nextTurn();
}

describe("the background WAL writer", () => {
  it("combines all appends that arrive during a disk write into one batch", async () => {
    const { wal, held, durable, release } = openSlow();
    held.add(".wal");
    for (const seq of [1, 2, 3, 4]) append(wal, seq);
    await settle();
    expect(durable).toEqual([]);
    release();
    await settle();
    expect(durable).toEqual([1, 4]);
    expect(wal.stats()).toMatchObject({ batchesCount: 2, recordsCount: 4, queuedCount: 0 });
    await wal.close();
  });

  it("keeps queueing appends on a stalled disk until a watchdog reports a fatal error", async () => {
    const { wal, clock, held, durable } = openSlow();
    const fatal: FatalError[] = [];
    const member = {
      status: () => ({ wal: wal.stats() }),
      replication: () => undefined,
      handOver: () => Promise.resolve(),
    };
    const watchdog = new WalWatchdog(member, {
      clock: new ProcessLoop(clock).clock,
      log: silentLogger,
      dataDir: "/data",
      electionTimeoutMs: 1000,
      onFatal: (error) => fatal.push(error),
    });
    held.add(".wal");
    append(wal, 1);
    for (let seq = 2; clock.monotonicMs() < syncStalledMs; seq += 1) {
      expect(fatal).toEqual([]);
      append(wal, seq);
      clock.advanceSync(100);
      await nextTurn();
    }
    clock.advanceSync(500);
    expect(fatal[0]).toMatchObject({ exit: exitCode.temporary });
    expect(durable).toEqual([]);
    watchdog.close();
  });

  it("neither acknowledges nor writes anything after the first failed fsync", async () => {
    const { memory, wal, held, durable, errors, release } = openSlow();
    append(wal, 1);
    await settle();
    held.add(".wal");
    append(wal, 2);
    append(wal, 3);
    await settle();
    memory.failNextSync = true;
    release();
    await settle();
    expect(errors.map(({ exit }) => exit)).toEqual([exitCode.temporary]);
    const { mutations } = memory;
    append(wal, 4);
    await settle();
    await wal.close();
    expect(durable).toEqual([1]);
    expect(memory.mutations).toBe(mutations);
  });

  it("keeps filling the current segment while the next segment is being prepared", async () => {
    const { memory, wal, held, durable, release } = openSlow();
    const bytes = walPrepareStepBytes / 2;
    held.add(preparedName);
    let seq = 0;
    const appendOne = async (): Promise<void> => {
      seq += 1;
      append(wal, seq, bytes);
      await settle();
    };
    while (durable.length === seq) await appendOne();
    // All of the segment but its header, and what no further batch fits into.
    expect(seq).toBe(16);
    expect(wal.stats().segmentsCount).toBe(1);
    release();
    await settle();
    expect(durable.at(-1)).toBe(16);
    expect(wal.stats().segmentsCount).toBe(2);
    await wal.close();
    expect(memory.openFileCount).toBe(0);
  });

  it("deletes the segment files of a compacted log prefix even while a write is blocked", async () => {
    const { memory, wal, held, durable, release } = openSlow(8 * 512);
    for (let seq = 1; seq <= 20; seq += 1) {
      append(wal, seq, 1000);
      await settle();
    }
    const segments = (): number => memory.list(directory).filter((n) => n.endsWith(".wal")).length;
    expect(segments()).toBeGreaterThan(5);
    wal.truncatePrefix(20);
    // That is on its way to the disk; the next batch is not.
    held.add(".wal");
    append(wal, 21);
    await settle();
    expect(durable.at(-1)).toBe(20);
    expect(segments()).toBeLessThan(3);
    release();
    await wal.close();
    expect(durable.at(-1)).toBe(21);
  });
});
