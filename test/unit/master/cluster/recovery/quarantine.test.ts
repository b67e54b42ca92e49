/** Tests the shutdown of a member that finds that its data cannot be trusted. */
import { describe, expect, it } from "vitest";

import { exitCode, type FatalError } from "../../../../../src/common/base/errors.js";
import { handOverWaitMs } from "../../../../../src/master/cluster/limits.js";
import {
  distrustText,
  Quarantine,
} from "../../../../../src/master/cluster/raft-backend/recovery/data-trust.js";
import type { RaftView, Role } from "../../../../../src/master/raft/types.js";
import { prepareDataDirectory } from "../../../../../src/master/storage/data-directory.js";
import { readSuspicion, type Suspicion } from "../../../../../src/master/storage/set-aside.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { MemoryDisk } from "../../../../support/storage/memory-disk.js";

const dataDir = "/data";
const diverged: Suspicion = { reason: "state-diverged", detail: "at 5" };
const regressed: Suspicion = { reason: "boot-regress", detail: "m2 says so" };

interface Held {
  readonly clock: VirtualClock;
  readonly disk: MemoryDisk;
  readonly done: string[];
  readonly fatal: FatalError[];
  role: Role;
  begin(suspicion: Suspicion, takesPart?: boolean): void;
}

function held(successor?: number): Held {
  const clock = new VirtualClock();
  const disk = new MemoryDisk();
  prepareDataDirectory(disk, dataDir);
  const done: string[] = [];
  const fatal: FatalError[] = [];
  const quarantine = new Quarantine({
    dataDir,
    disk,
    clock,
    logger: silentLogger,
    onBegin: (suspicion) => {
      expect(readSuspicion(disk, dataDir)).toBeUndefined();
      done.push(`begin: ${distrustText(suspicion)}`);
    },
    onFatal: (error) => {
      done.push("fatal");
      fatal.push(error);
    },
  });
  const member = {
    view: (): RaftView => ({ role: one.role }) as never,
    successor: (): number | undefined => successor,
    transferTo: (to: number): void => {
      expect(readSuspicion(disk, dataDir)).toBeDefined();
      done.push(`transfer to ${String(to)}`);
    },
    stop: (): void => {
      done.push("stop");
    },
  };
  const one: Held = {
    clock,
    disk,
    done,
    fatal,
    role: "follower",
    begin: (suspicion, takesPart = true) => {
      quarantine.begin(suspicion, takesPart ? member : undefined);
    },
  };
  return one;
}

describe("a member that finds its own data untrustworthy", () => {
  it("marks its data directory as untrusted before it exits for a restart", () => {
    const one = held(3);
    one.begin(diverged);
    expect(one.done.map((step) => step.split(":")[0])).toEqual([...["begin", "stop", "fatal"]]);
    expect(one.done[0]).toMatch(/not trusted \(state-diverged\)/);
    expect(readSuspicion(one.disk, dataDir)).toEqual(diverged);
    expect(one.fatal[0]?.exit).toBe(exitCode.temporary);
    expect(one.fatal[0]?.message).toMatch(/\/data .*state-diverged: at 5.*new identity/);
  });

  it("transfers leadership before it stops if it is the leader", () => {
    const one = held(3);
    one.role = "leader";
    one.begin(diverged);
    expect(one.done.slice(1)).toEqual(["transfer to 3"]);
    one.clock.advanceSync(100);
    expect(one.fatal).toEqual([]);
    one.role = "follower";
    one.clock.advanceSync(100);
    expect(one.done.slice(2)).toEqual(["stop", "fatal"]);
  });

  it("stops after a timeout if it is the leader and cannot transfer leadership", () => {
    const one = held(3);
    one.role = "leader";
    one.begin(diverged);
    one.clock.advanceSync(handOverWaitMs + 50);
    expect(one.done.slice(2)).toEqual(["stop", "fatal"]);
  });

  it("stops at once if it is the leader and has no possible successor", () => {
    const one = held();
    one.role = "leader";
    one.begin(diverged);
    expect(one.done.slice(1)).toEqual(["stop", "fatal"]);
  });

  it("stops without a leadership transfer if its disk was rolled back", () => {
    const one = held(3);
    one.role = "leader";
    one.begin(regressed);
    expect(one.done.slice(1)).toEqual(["stop", "fatal"]);
  });

  it("marks its data directory as untrusted even before it has joined the cluster", () => {
    const one = held();
    one.begin(regressed, false);
    expect(one.done.slice(1)).toEqual(["fatal"]);
    expect(readSuspicion(one.disk, dataDir)).toEqual(regressed);
  });

  it("stops only once, with the first reason, if several problems are found", () => {
    const one = held();
    one.begin(diverged);
    one.begin(regressed);
    expect(one.fatal).toHaveLength(1);
    expect(readSuspicion(one.disk, dataDir)).toEqual(diverged);
  });

  it("exits with status 79 if it cannot record that on disk", () => {
    const one = held();
    one.disk.failure = { mutation: one.disk.mutations + 2, code: "EIO" };
    one.begin(diverged);
    expect(one.fatal[0]?.exit).toBe(exitCode.dataRefused);
    expect(one.fatal[0]?.message).toMatch(
      /\/data\/suspect, which records this, cannot be written: do not start/,
    );
  });
});
