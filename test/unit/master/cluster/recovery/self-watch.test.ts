/** Tests the reports that a member sends to its peers each second, and how it handles theirs. */
import { describe, expect, it } from "vitest";

import type { LogFields, Logger } from "../../../../../src/common/base/log.js";
import { DiskWatch } from "../../../../../src/master/cluster/raft-backend/replica/disk-watch.js";
import { undecidedChecksCount } from "../../../../../src/master/cluster/limits.js";
import {
  comparableHash,
  emptyMachineState,
  type ComparablePosition,
} from "../../../../../src/master/cluster/machine/machine-codec.js";
import type { MachineState } from "../../../../../src/master/cluster/machine/machine.js";
import { SelfCheck } from "../../../../../src/master/cluster/raft-backend/recovery/self-check.js";
import type { ProgressView, RaftView, Role } from "../../../../../src/master/raft/types.js";
import type { Suspicion } from "../../../../../src/master/storage/set-aside.js";
import type { StateReport } from "../../../../../src/master/peers/types.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

const founders = [1, 2, 3].map((memberId) => ({
  memberId,
  nodeId: `m${String(memberId)}`,
  address: `m${String(memberId)}:1`,
}));

function stateAt(logIndex: number, hash = `hash-${String(logIndex)}`): MachineState {
  return { ...emptyMachineState(founders), logIndex, hash };
}

function positionAt(logIndex: number): ComparablePosition {
  return { logIndex, readHash: () => comparableHash(stateAt(logIndex)), isQuick: () => true };
}

interface Watched {
  readonly watch: SelfCheck;
  readonly clock: VirtualClock;
  readonly sent: StateReport[];
  readonly suspicions: Suspicion[];
  readonly lines: LogFields[];
  role: Role;
  leader: number;
  lastLogIndex: number;
  progress: Partial<ProgressView>[];
  /** Applies up to `logIndex`. */
  apply(logIndex: number): void;
  /** A peer reports the hash of its state at a position. */
  told(member: number, logIndex: number, state?: MachineState): void;
  eventsNamed(event: string): LogFields[];
}

function watched(): Watched {
  const clock = new VirtualClock();
  const sent: StateReport[] = [];
  const suspicions: Suspicion[] = [];
  const lines: LogFields[] = [];
  const note = (fields: LogFields): void => {
    lines.push(fields);
  };
  const logger: Logger = {
    error: note,
    warn: note,
    info: note,
    debug: note,
    child: () => logger,
  };
  let applied = 0;
  const { membership } = emptyMachineState(founders).directory;
  const view = (): RaftView =>
    ({
      memberId: 1,
      role: one.role,
      leader: one.leader,
      term: 4,
      commit: applied,
      applied,
      lastLogIndex: one.lastLogIndex,
      membership,
      progress: one.progress,
    }) as unknown as RaftView;
  const disk = new DiskWatch({
    directory: "/data",
    lowBytes: 100,
    clock,
    logger,
    view,
    disk: { freeBytes: () => 1000 },
    handOver: () => undefined,
    onFallingBehind: () => undefined,
  });
  const transport = {
    sendReport: (report: StateReport): void => {
      sent.push(report);
    },
  };
  const onSuspicion = (suspicion: Suspicion): void => {
    suspicions.push(suspicion);
  };
  const deps = { disk, clock, logger, transport, bootCount: 6, view, onSuspicion };
  const one: Watched = {
    clock,
    sent,
    suspicions,
    lines,
    role: "follower",
    leader: 2,
    lastLogIndex: 0,
    progress: [],
    watch: undefined as never,
    apply: (logIndex) => {
      while (applied < logIndex) one.watch.onApplied(positionAt((applied += 1)));
      one.lastLogIndex = Math.max(one.lastLogIndex, applied);
    },
    told: (member, logIndex, state = stateAt(logIndex)) => {
      one.watch.onReport(member, {
        term: 4,
        lastLogIndex: logIndex,
        commitLogIndex: logIndex,
        bootCount: 1,
        appliedLogIndex: logIndex,
        hashLogIndex: logIndex,
        diskLow: false,
        diskCritical: false,
        stateHash: comparableHash(state),
      });
    },
    eventsNamed: (event) => lines.filter((line) => line["event"] === event),
  };
  const watch = new SelfCheck(positionAt(0), deps);
  Object.assign(one, { watch });
  watch.start();
  return one;
}

const wrong = stateAt(5, "wrong");

describe("a member's status report to its peers", () => {
  it("is sent at startup, then every second until shutdown", () => {
    const one = watched();
    one.clock.advanceSync(3000);
    expect(one.sent).toHaveLength(4);
    one.watch.close();
    one.clock.advanceSync(3000);
    expect(one.sent).toHaveLength(4);
  });

  it("contains the state hash at the log index that the leader chose", () => {
    const one = watched();
    one.apply(9);
    one.told(3, 4);
    one.clock.advanceSync(1000);
    expect(one.sent.at(-1)).toMatchObject({ appliedLogIndex: 9, hashLogIndex: 9 });
    one.told(2, 7);
    one.clock.advanceSync(1000);
    expect(one.sent.at(-1)).toEqual({
      term: 4,
      lastLogIndex: 9,
      commitLogIndex: 9,
      appliedLogIndex: 9,
      hashLogIndex: 7,
      stateHash: comparableHash(stateAt(7)),
      diskLow: false,
      diskCritical: false,
      bootCount: 6,
    });
    // A member that is behind reports its current position.
    one.told(2, 12);
    one.clock.advanceSync(1000);
    expect(one.sent.at(-1)).toMatchObject({ hashLogIndex: 9 });
    one.apply(12);
    one.clock.advanceSync(1000);
    expect(one.sent.at(-1)).toMatchObject({ hashLogIndex: 12 });
  });

  it("contains the newest state hash if the member is the leader", () => {
    const one = watched();
    one.apply(9);
    one.told(2, 7);
    one.role = "leader";
    one.leader = 1;
    one.told(3, 8);
    one.clock.advanceSync(1000);
    expect(one.sent.at(-1)).toMatchObject({ hashLogIndex: 9 });
  });
});

describe("a member that compares state hashes with its peers", () => {
  it("reports its own state as diverged if both peers agree on a different hash", () => {
    const one = watched();
    one.apply(5);
    one.told(2, 5, wrong);
    expect(one.suspicions).toEqual([]);
    one.told(3, 5, wrong);
    one.told(3, 5, wrong);
    expect(one.suspicions).toHaveLength(1);
    expect(one.suspicions[0]?.reason).toBe("state-diverged");
    const { detail } = one.suspicions[0] ?? { detail: "" };
    expect(detail).toContain("log position 5");
    expect(detail).toContain("members 2, 3");
    expect(detail).toContain(comparableHash(wrong));
    expect(detail).toContain(comparableHash(stateAt(5)));
  });

  it("does not combine mismatches from different log indices into a majority", () => {
    const one = watched();
    one.apply(6);
    one.told(2, 5, wrong);
    one.told(3, 6, stateAt(6, "wrong too"));
    expect(one.suspicions).toEqual([]);
  });

  it("reports its own state as diverged even if only the member list differs", () => {
    const one = watched();
    one.apply(5);
    const other = { ...stateAt(5), directory: emptyMachineState(founders.slice(1)).directory };
    one.told(2, 5, other);
    one.told(3, 5, other);
    expect(one.suspicions).toHaveLength(1);
  });

  it("logs a peer's mismatch with the majority once, not at every comparison", () => {
    const one = watched();
    one.apply(6);
    one.told(2, 5);
    one.told(3, 5, wrong);
    one.told(2, 6);
    one.told(3, 6, stateAt(6, "wrong"));
    expect(one.eventsNamed("peer-state-differs")).toHaveLength(1);
    expect(one.watch.stats().differingMembersCount).toBe(1);
    expect(one.suspicions).toEqual([]);
    // That member starts over and reports the same as the others.
    one.apply(7);
    one.told(2, 7);
    one.told(3, 7);
    expect(one.watch.stats().differingMembersCount).toBe(0);
    one.apply(8);
    one.told(2, 8);
    one.told(3, 8, stateAt(8, "wrong"));
    expect(one.eventsNamed("peer-state-differs")).toHaveLength(2);
  });

  it("logs an unresolved mismatch only if the mismatch persists", () => {
    const one = watched();
    one.apply(5);
    one.told(2, 5, wrong);
    one.clock.advanceSync(1000);
    one.told(3, 5);
    one.clock.advanceSync(10_000);
    expect(one.eventsNamed("states-differ")).toEqual([]);

    const stays = watched();
    stays.apply(5);
    stays.told(2, 5, wrong);
    stays.clock.advanceSync(1000 * undecidedChecksCount);
    stays.clock.advanceSync(10_000);
    expect(stays.eventsNamed("states-differ")).toHaveLength(1);
    expect(stays.watch.stats().differingMembersCount).toBe(1);
  });

  it("ignores the hash of a peer that is no longer a member", () => {
    const one = watched();
    one.apply(5);
    one.told(9, 5, wrong);
    one.clock.advanceSync(1000);
    one.told(2, 5, wrong);
    expect(one.suspicions).toEqual([]);
  });
});

describe("the replication lag of followers", () => {
  it("is reported only by the leader, in entries and in seconds", () => {
    const one = watched();
    one.role = "leader";
    one.leader = 1;
    one.lastLogIndex = 10;
    one.clock.advanceSync(1000);
    one.lastLogIndex = 30;
    one.progress = [
      { member: 1, match: 30 },
      { member: 2, match: 30 },
      { member: 3, match: 10 },
    ];
    one.clock.advanceSync(5000);
    expect(one.watch.stats().lags).toEqual([
      { memberId: 2, entriesCount: 0, seconds: 0 },
      { memberId: 3, entriesCount: 20, seconds: 5 },
    ]);
    one.role = "follower";
    expect(one.watch.stats().lags).toEqual([]);
  });
});
