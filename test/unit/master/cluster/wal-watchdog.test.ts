/** Tests how long a member tolerates a slow log disk, in virtual time. */
import { describe, expect, it } from "vitest";

import { exitCode, type FatalError } from "../../../../src/common/base/errors.js";
import type { LogFields, Logger } from "../../../../src/common/base/log.js";
import {
  syncSlowMs,
  syncStalledMs,
  syncWatchIntervalMs,
} from "../../../../src/master/cluster/limits.js";
import {
  WalWatchdog,
  type WatchedMember,
} from "../../../../src/master/cluster/raft-backend/replica/wal-watchdog.js";
import type { Replication } from "../../../../src/master/cluster/raft-backend/replica/follower-delays.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { ProcessLoop } from "../../../support/cluster/process-loop.js";

interface Watched {
  readonly clock: VirtualClock;
  readonly lane: ProcessLoop;
  readonly watchdog: WalWatchdog;
  readonly lines: LogFields[];
  readonly fatal: FatalError[];
  /** When the append that waits longest was handed over; undefined = none waits. */
  queuedSinceMs: number | undefined;
  role: string;
  batchesCount: number;
  handOvers: number;
  followerSyncsMs: readonly number[];
  /** A follower that does not respond. */
  silent?: number;
  membership: Replication["membership"];
  candidates: readonly number[];
  readonly member: WatchedMember;
}

function watch(electionTimeoutMs = 1000): Watched {
  const clock = new VirtualClock();
  const lane = new ProcessLoop(clock);
  const lines: LogFields[] = [];
  const note = (fields: LogFields): void => {
    lines.push(fields);
  };
  const log: Logger = {
    error: note,
    warn: note,
    info: note,
    debug: note,
    child: () => log,
  };
  const fatal: FatalError[] = [];
  const member: WatchedMember = {
    status: () => {
      const since = one.queuedSinceMs;
      const oldestQueuedMs = since === undefined ? 0 : clock.monotonicMs() - since;
      return { wal: { oldestQueuedMs, batchesCount: one.batchesCount } };
    },
    replication: () => {
      if (one.role !== "leader") return undefined;
      // The log grows by one entry in each millisecond.
      const lastLogIndex = clock.monotonicMs();
      const followers = one.followerSyncsMs.map((syncMs, member) => {
        const match = Math.floor(lastLogIndex / syncMs - 1) * syncMs;
        return { member, match, recentActive: member !== one.silent };
      });
      return { lastLogIndex, followers, membership: one.membership };
    },
    handOver: (_waitMs, candidates) => {
      one.candidates = candidates;
      one.handOvers += 1;
      return Promise.resolve();
    },
  };
  const onFatal = (error: FatalError): void => {
    fatal.push(error);
  };
  const deps = { clock: lane.clock, log, electionTimeoutMs, dataDir: "/data", onFatal };
  const one: Watched = {
    clock,
    lane,
    lines,
    fatal,
    member,
    watchdog: new WalWatchdog(member, deps),
    queuedSinceMs: undefined,
    role: "leader",
    batchesCount: 0,
    handOvers: 0,
    followerSyncsMs: [1, 1],
    membership: { voters: [9, 0, 1], votersOutgoing: [] },
    candidates: [],
  };
  return one;
}

function eventsOf(one: Watched): unknown[] {
  return one.lines.map((line) => line["event"]);
}

/** Lets time pass in small steps, as a process that runs sees it. */
async function pass(one: Watched, ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= 50) {
    one.clock.advanceSync(Math.min(50, left));
    await Promise.resolve();
  }
}

describe("the WAL watchdog", () => {
  it("neither warns nor transfers leadership while fsync is fast", async () => {
    const one = watch();
    for (let round = 0; round < 50; round += 1) {
      one.queuedSinceMs = one.clock.monotonicMs();
      await pass(one, syncSlowMs / 2);
    }
    expect(one.lines).toEqual([]);
    expect(one.handOvers).toBe(0);
  });

  it("warns once for each slow fsync", async () => {
    const one = watch(60_000);
    for (let time = 1; time <= 2; time += 1) {
      one.queuedSinceMs = one.clock.monotonicMs();
      await pass(one, syncSlowMs - 50);
      expect(eventsOf(one)).toHaveLength(time - 1);
      await pass(one, 3 * syncWatchIntervalMs);
      expect(eventsOf(one)).toHaveLength(time);
      one.queuedSinceMs = undefined;
      await pass(one, 2 * syncWatchIntervalMs);
    }
    expect(eventsOf(one)).toEqual(["disk-slow", "disk-slow"]);
    expect(one.handOvers).toBe(0);
    expect(one.fatal).toEqual([]);
  });

  it.each([1000, 3000])(
    "transfers leadership if an fsync exceeds the election timeout of %i ms",
    async (electionTimeoutMs) => {
      const one = watch(electionTimeoutMs);
      one.queuedSinceMs = 0;
      await pass(one, electionTimeoutMs - 50);
      expect(one.handOvers).toBe(0);
      await pass(one, 2 * syncWatchIntervalMs);
      expect(one.handOvers).toBeGreaterThan(0);
    },
  );

  // The leader is member 9. The followers are numbered from 0.
  it.each([
    { syncsMs: [1], voters: [9, 0], candidates: [] },
    { syncsMs: [1, 6000], voters: [9, 0, 1], candidates: [] },
    { syncsMs: [1, 6000, 1], voters: [9, 0, 1], candidates: [] },
    { syncsMs: [1, 1], silent: 1, voters: [9, 0, 1], candidates: [] },
    { syncsMs: [1, 800], voters: [9, 0, 1], candidates: [0] },
    { syncsMs: [1, 2500], voters: [9, 0, 1], candidates: [0] },
    { syncsMs: [1, 1, 6000, 6000], voters: [9, 0, 1, 2, 3], candidates: [] },
    { syncsMs: [1, 1, 1, 6000], voters: [9, 0, 1, 2, 3], candidates: [0, 1, 2] },
    { syncsMs: [1, 1, 6000], voters: [9, 0, 1], votersOutgoing: [9, 0, 2], candidates: [] },
  ])("hands over only if a quorum of voters responds and is not slower: %j", async (given) => {
    const { syncsMs, silent, voters, votersOutgoing = [], candidates } = given;
    const one = watch();
    Object.assign(one, {
      followerSyncsMs: syncsMs,
      silent,
      membership: { voters, votersOutgoing },
    });
    await pass(one, 10_000);
    one.queuedSinceMs = one.clock.monotonicMs();
    await pass(one, 6000);
    expect(one.candidates).toEqual(candidates);
  });

  it("needs three checks to see that other disks are faster, also with a short timeout", async () => {
    const one = watch(300);
    one.queuedSinceMs = 0;
    await pass(one, 3 * syncWatchIntervalMs);
    expect(one.handOvers).toBeGreaterThan(0);
  });

  it.each([
    [[1500, 1500], []],
    [[4000, 1000], []],
    [[500, 500], []],
    [[1500, 5], [1]],
    [[3000, 5], []],
    [[400, 5], [1]],
  ])("waits 3 s beside syncs of %j ms, and hands over to %j", async (syncsMs, candidates) => {
    const one = watch();
    one.followerSyncsMs = syncsMs;
    await pass(one, 20_000);
    one.queuedSinceMs = one.clock.monotonicMs();
    await pass(one, 3000);
    expect(one.candidates).toEqual(candidates);
  });

  it("reports a slow fsync for two minutes", async () => {
    const one = watch();
    one.queuedSinceMs = 0;
    await pass(one, 2000);
    one.queuedSinceMs = undefined;
    await pass(one, 119_000);
    expect(one.watchdog.slowSyncMs).toBe(2000);
    await pass(one, 2000);
    expect(one.watchdog.slowSyncMs).toBeUndefined();
  });

  it("does not stop a follower whose fsync has been pending for less than 10 s", async () => {
    const one = watch();
    one.role = "follower";
    one.queuedSinceMs = 0;
    await pass(one, syncStalledMs - 100);
    expect(one.handOvers).toBe(0);
    expect(one.fatal).toEqual([]);
  });

  it("exits the process with a temporary-failure status if an fsync hangs for 10 s", async () => {
    const one = watch();
    one.queuedSinceMs = 0;
    await pass(one, syncStalledMs - 50);
    expect(one.fatal).toEqual([]);
    await pass(one, 2 * syncWatchIntervalMs);
    expect(one.fatal[0]?.exit).toBe(exitCode.temporary);
    expect(one.fatal[0]?.message).toMatch(/the disk of \/data has not responded for \d+ ms: check/);
  });

  it("lets a slow disk work through a long queue", async () => {
    const one = watch();
    one.queuedSinceMs = 0;
    for (; one.batchesCount < 10; one.batchesCount += 1) await pass(one, syncStalledMs - 1000);
    expect(one.fatal).toEqual([]);
    await pass(one, syncStalledMs + 2 * syncWatchIntervalMs);
    expect(one.fatal).not.toEqual([]);
  });

  it("does not count a pause of the process as time spent in fsync", async () => {
    const one = watch();
    await pass(one, 500);
    one.queuedSinceMs = one.clock.monotonicMs();
    one.lane.pause();
    one.clock.advanceSync(3 * syncStalledMs);
    one.lane.resume();
    await pass(one, syncSlowMs - 2 * syncWatchIntervalMs);
    expect(one.fatal).toEqual([]);
    expect(one.handOvers).toBe(0);
    // The usual time limits apply from the end of the pause.
    await pass(one, syncStalledMs + syncWatchIntervalMs);
    expect(one.handOvers).toBeGreaterThan(0);
    expect(one.fatal).not.toEqual([]);
  });

  it("makes no more checks after it is stopped", async () => {
    const one = watch();
    one.watchdog.close();
    one.queuedSinceMs = 0;
    await pass(one, 2 * syncStalledMs);
    expect(one.lines).toEqual([]);
    expect(one.fatal).toEqual([]);
  });
});
