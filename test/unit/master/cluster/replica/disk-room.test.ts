/** Tests the effects of a nearly full disk on this member and on others. */
import { describe, expect, it } from "vitest";

import type { LogFields, Logger } from "../../../../../src/common/base/log.js";
import {
  diskLevel,
  type DisksView,
  DiskWatch,
  dropsEntries,
  hasQuorumWithSpace,
  selectLeaderAction,
} from "../../../../../src/master/cluster/raft-backend/replica/disk-watch.js";
import { successorLagEntriesMax, reportFreshMs } from "../../../../../src/master/cluster/limits.js";
import type {
  Message,
  ProgressView,
  RaftView,
  Role,
} from "../../../../../src/master/raft/types.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

const roomy = { diskLow: false, diskCritical: false };
const low = { diskLow: true, diskCritical: false };
const three = { voters: [1, 2, 3], votersOutgoing: [] };

function view(
  level: DisksView["level"],
  lowPeers: number[],
  membership: DisksView["membership"] = three,
): DisksView {
  const peers = [2, 3, 4].filter((peer) => !lowPeers.includes(peer));
  return {
    self: 1,
    level,
    membership,
    lowPeers: new Set(lowPeers),
    criticalPeers: new Set(),
    peersWithSpace: new Set(peers),
  };
}

function peer(member: number, match: number, rest: Partial<ProgressView> = {}): ProgressView {
  return {
    member,
    match,
    next: match + 1,
    state: "replicate",
    paused: false,
    pendingSnapshotLogIndex: 0,
    recentActive: true,
    inflightCount: 0,
    inflightBytes: 0,
    isLearner: false,
    ...rest,
  };
}

describe("the low-disk-space warning", () => {
  it.each([
    ["stays off if free space is far above the threshold", "room", 1000, "room"],
    ["stays off if free space equals the threshold", "room", 100, "room"],
    ["turns on if free space falls just below the threshold", "room", 99, "low"],
    ["is not yet critical if free space is half the threshold", "room", 50, "low"],
    ["becomes critical if free space falls below half the threshold", "room", 49, "critical"],
    ["stays on if free space recovers only to the threshold", "low", 100, "low"],
    ["stays on while free space is less than 50% above the threshold", "low", 149, "low"],
    ["turns off once free space is 50% above the threshold", "low", 150, "room"],
    ["stops being critical once free space exceeds half the threshold", "critical", 60, "low"],
    ["stays on if a critical shortage is only partly resolved", "critical", 149, "low"],
    ["turns off if a critical shortage is fully resolved", "critical", 150, "room"],
  ] as const)("%s", (_, before, free, after) => {
    expect(diskLevel(before, free, 100)).toBe(after);
  });
});

describe("a member that receives new log entries", () => {
  it.each([
    ["accepts them if its own disk has free space", view("room", [2, 3]), false],
    ["discards them if only its own disk is nearly full", view("low", []), true],
    [
      "accepts them despite a nearly full disk if the quorum needs this member",
      view("low", [2]),
      false,
    ],
    ["accepts them if all members' disks are nearly full", view("low", [2, 3]), false],
    [
      "discards them on a critically full disk, even if the quorum needs this member",
      view("critical", [2]),
      true,
    ],
    [
      "accepts them despite a nearly full disk if one of its two peers is down",
      { ...view("low", []), peersWithSpace: new Set([2]) },
      false,
    ],
    [
      "discards them if it is a non-voter with a nearly full disk",
      view("low", [], { voters: [2, 3, 4], votersOutgoing: [] }),
      true,
    ],
  ])("%s", (_, disks, drops) => {
    expect(dropsEntries(disks)).toBe(drops);
  });
});

describe("a leader", () => {
  it.each([
    [
      "accepts writes if all members have free disk space",
      view("room", []),
      [peer(2, 9), peer(3, 9)],
      { kind: "go" },
    ],
    [
      "accepts writes if only one of two followers has a nearly full disk",
      view("room", [3]),
      [peer(2, 9), peer(3, 1)],
      { kind: "go" },
    ],
    [
      "rejects writes if both followers' disks are nearly full",
      view("room", [2, 3]),
      [peer(2, 9), peer(3, 9)],
      { kind: "refuse" },
    ],
    [
      "rejects writes if the quorum needs a follower whose disk is critically full",
      { ...view("room", [3]), criticalPeers: new Set([3]) },
      [peer(2, 9, { recentActive: false }), peer(3, 9)],
      { kind: "refuse" },
    ],
    [
      "accepts writes if it has a quorum without the follower whose disk is critically full",
      { ...view("room", [3]), criticalPeers: new Set([3]) },
      [peer(2, 9), peer(3, 9)],
      { kind: "go" },
    ],
    [
      "transfers leadership if its own disk is nearly full",
      view("low", []),
      [peer(2, 8), peer(3, 9)],
      { kind: "handOver", to: 3 },
    ],
    [
      "rejects writes if it and one of its two followers are low on disk space",
      view("low", [3]),
      [peer(2, 8), peer(3, 9)],
      { kind: "refuse" },
    ],
    [
      "with a nearly full disk transfers leadership only to a follower that responds",
      view("low", []),
      [peer(2, 8), peer(3, 9, { recentActive: false })],
      { kind: "handOver", to: 2 },
    ],
    [
      "rejects writes if its own disk is nearly full and no follower responds",
      view("low", []),
      [peer(2, 9, { recentActive: false }), peer(3, 9, { recentActive: false })],
      { kind: "refuse" },
    ],
    [
      "rejects writes if its disk is nearly full and only a learner could take over",
      view("low", []),
      [peer(2, 9, { isLearner: true })],
      { kind: "refuse" },
    ],
    [
      "rejects writes if it is the only member and its disk is nearly full",
      view("low", [], { voters: [1], votersOutgoing: [] }),
      [],
      { kind: "refuse" },
    ],
    [
      "accepts writes if it is the only member and has free disk space",
      view("room", [], { voters: [1], votersOutgoing: [] }),
      [],
      { kind: "go" },
    ],
    [
      "transfers leadership if its own disk is critically full and a follower has free space",
      view("critical", []),
      [peer(2, 9), peer(3, 9)],
      { kind: "handOver", to: 2 },
    ],
  ] as const)("%s", (_, disks, progress, decided) => {
    // prettier-ignore
    expect(selectLeaderAction(disks, progress, 9)).toEqual(decided);
  });

  it("with a nearly full disk does not transfer leadership to a follower that is far behind", () => {
    const last = successorLagEntriesMax + 10;
    const disks = view("low", []);
    expect(selectLeaderAction(disks, [peer(2, 9), peer(3, 3)], last).kind).toBe("refuse");
    expect(selectLeaderAction(disks, [peer(2, 10), peer(3, 3)], last).kind).toBe("handOver");
  });

  it("needs a quorum with free disk space in both halves of a joint configuration", () => {
    const joint = { voters: [1, 2, 4], votersOutgoing: [1, 2, 3] };
    expect(hasQuorumWithSpace(view("room", [4], joint))).toBe(true);
    expect(hasQuorumWithSpace(view("room", [2], joint))).toBe(true);
    expect(hasQuorumWithSpace(view("room", [2, 4], joint))).toBe(false);
    expect(hasQuorumWithSpace(view("low", [3], joint))).toBe(false);
  });
});

describe("a member whose disk is nearly full", () => {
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

  interface Watched {
    readonly watch: DiskWatch;
    readonly clock: VirtualClock;
    readonly handed: number[];
    /** Number of times that this member's watchers were disconnected. */
    endedCount: number;
    freeBytes: number | Error;
    role: Role;
  }

  function watched(): Watched {
    lines.length = 0;
    const clock = new VirtualClock();
    const handed: number[] = [];
    const watch: DiskWatch = new DiskWatch({
      directory: "/data",
      lowBytes: 100,
      clock,
      logger,
      disk: {
        freeBytes: () => {
          if (one.freeBytes instanceof Error) throw one.freeBytes;
          return one.freeBytes;
        },
      },
      view: () =>
        ({
          memberId: 1,
          role: one.role,
          lastLogIndex: 9,
          membership: { ...three, learners: [], learnersNext: [], autoLeave: false },
          progress: one.role === "leader" ? [peer(2, 9), peer(3, 9)] : [],
        }) as unknown as RaftView,
      handOver: (to) => handed.push(to),
      onFallingBehind: () => {
        one.endedCount += 1;
      },
    });
    const one: Watched = {
      watch,
      clock,
      handed,
      endedCount: 0,
      freeBytes: 1000,
      role: "follower",
    };
    return one;
  }

  const append: Message = {
    kind: "append",
    from: 2,
    to: 1,
    term: 1,
    prevLogIndex: 0,
    prevTerm: 0,
    commit: 0,
    entries: [{ logIndex: 1, term: 1, kind: "normal", data: new Uint8Array() }],
  } as unknown as Message;

  it("discards incoming entries and snapshots, but not heartbeats or vote requests", () => {
    const one = watched();
    for (const peer of [2, 3]) one.watch.onReport(peer, roomy);
    one.watch.check();
    expect(one.watch.drops(append)).toBe(false);
    one.freeBytes = 60;
    one.watch.check();
    expect(one.watch.isLow).toBe(true);
    expect(one.watch.drops(append)).toBe(true);
    const beat = { ...append, entries: [] } as unknown as Message;
    expect(one.watch.drops(beat)).toBe(false);
    expect(one.watch.drops({ ...append, kind: "heartbeat" } as unknown as Message)).toBe(false);
    expect(one.watch.drops({ ...append, kind: "vote" } as unknown as Message)).toBe(false);
    expect(one.watch.drops({ ...append, kind: "snapshot" } as unknown as Message)).toBe(true);
    expect(one.watch.refusal).toMatch(/data is nearly full/);
    expect(one.watch.droppedCount).toBe(2);
    one.watch.check();
    expect(one.endedCount).toBe(1);
    one.freeBytes = 150;
    one.watch.check();
    expect(one.watch.drops(append)).toBe(false);
    expect(one.watch.refusal).toBeUndefined();
    expect(lines.map((line) => line["event"])).toEqual([
      ...["disk-low", "writes-refused", "disk-has-room", "writes-accepted"],
    ]);
  });

  it("accepts log entries only while the quorum needs this member", () => {
    const one = watched();
    one.freeBytes = 60;
    const dropsAfter = (...reports: readonly (readonly [number, typeof low])[]): boolean => {
      for (const [peer, report] of reports) one.watch.onReport(peer, report);
      one.watch.check();
      return one.watch.drops(append);
    };
    expect(dropsAfter([2, low], [3, roomy])).toBe(false);
    expect(dropsAfter([2, roomy])).toBe(true);
    one.clock.advanceSync(reportFreshMs + 1);
    expect(dropsAfter([2, roomy])).toBe(false);
    expect(dropsAfter([3, roomy])).toBe(true);
  });

  it("stops discarding incoming entries as soon as a peer disconnects", () => {
    const one = watched();
    for (const peer of [2, 3]) one.watch.onReport(peer, roomy);
    one.freeBytes = 60;
    one.watch.check();
    expect(one.watch.drops(append)).toBe(true);
    one.watch.onPeerLost(3);
    expect(one.watch.drops(append)).toBe(false);
  });

  it("gives up leadership only if a quorum has free space", () => {
    const one = watched();
    one.role = "leader";
    one.watch.check();
    expect(one.watch.refusal).toBeUndefined();
    one.freeBytes = 60;
    one.watch.check();
    expect(one.handed).toEqual([2]);
    expect(one.watch.refusal).toBeUndefined();
    expect(one.watch.drops(append)).toBe(false);
    one.watch.onReport(2, low);
    one.watch.check();
    expect(one.handed).toEqual([2]);
    expect(one.watch.refusal).toMatch(
      /\/data is nearly full: 60 bytes are free, writes require 150/,
    );
    expect(one.watch.refusal).toContain("'quidditch-admin status' shows where");
    one.freeBytes = 200;
    one.watch.onReport(3, low);
    one.watch.check();
    expect(one.watch.refusal).toMatch(/disks of members 2, 3 .* not a quorum/);
    one.watch.onReport(3, roomy);
    one.watch.check();
    expect(one.watch.refusal).toBeUndefined();
    expect(lines.map((line) => line["event"])).toEqual([
      ...["disk-low", "hand-over-for-room", "writes-refused", "disk-has-room"],
      "writes-accepted",
    ]);
  });

  it("stops discarding incoming entries as soon as it becomes the leader", () => {
    const one = watched();
    for (const peer of [2, 3]) one.watch.onReport(peer, roomy);
    one.freeBytes = 60;
    one.watch.check();
    expect(one.watch.fallsBehind).toBe(true);
    one.role = "leader";
    one.watch.onLeaderChange();
    expect(one.watch.fallsBehind).toBe(false);
    expect(one.handed).toEqual([]);
  });

  it("lifts its write block after it loses leadership", () => {
    const one = watched();
    one.role = "leader";
    one.freeBytes = 10;
    one.watch.onReport(2, low);
    one.watch.check();
    expect(one.watch.refusal).toMatch(/nearly full/);
    one.role = "follower";
    one.freeBytes = 60;
    one.watch.onLeaderChange();
    expect(one.watch.refusal).toMatch(/nearly full/);
    one.watch.check();
    expect(one.watch.refusal).toBeUndefined();
  });

  it("still treats the disk as nearly full if the free space check fails", () => {
    const one = watched();
    one.freeBytes = 60;
    one.watch.check();
    one.freeBytes = new Error("EIO");
    one.watch.check();
    one.watch.check();
    expect(one.watch.isLow).toBe(true);
    expect(lines.filter((line) => line["event"] === "disk-unknown")).toHaveLength(1);
  });
});
