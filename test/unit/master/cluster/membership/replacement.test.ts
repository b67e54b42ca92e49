/** The policy of automatic changes: ten scenarios with lost and returned members, and its rules. */
import { describe, expect, it } from "vitest";

import {
  encodeNote,
  type MemberRecord,
  restoredDirectory,
  revivedDirectory,
} from "../../../../../src/master/cluster/machine/member-directory.js";
import { consequencesOf } from "../../../../support/api/master-consequences.js";
import { ReplacementModel } from "../../../../support/cluster/replacement-model.js";
import {
  canStop,
  planReplace,
} from "../../../../../src/master/cluster/raft-backend/membership/membership-rules.js";

/** Number of checks after which a member is lost. */
const lost = 3;
/** Enough for a returned member to be steady, even after interruptions. */
const settling = 12;

function expectSteps(
  model: ReplacementModel,
  steps: readonly (readonly [(model: ReplacementModel) => void, string])[],
): void {
  for (const [step, expected] of steps) {
    step(model);
    expect(model.text).toBe(expected);
  }
}

function stop(...members: readonly number[]) {
  return (model: ReplacementModel): void => {
    model.stop(...members);
    // After a change of the leader, spares must first be steady again.
    model.advanceSeconds(lost + 5);
  };
}

function start(...members: readonly number[]) {
  return (model: ReplacementModel): void => {
    model.start(...members);
    model.advanceSeconds(settling);
  };
}

/** An operator adds a member. */
function add(
  model: ReplacementModel,
  memberId: number,
  role: Pick<MemberRecord, "promotes" | "spare">,
): void {
  const record = { memberId, nodeId: `m${String(memberId)}`, address: "h:1", replaces: 0, ...role };
  const context = encodeNote({ add: record, origin: "test" });
  const steps = [{ kind: "addLearner", member: memberId }] as const;
  model.commit({ transition: "auto", steps, context });
}

function prepared(voters: readonly number[], spares: readonly number[] = []): ReplacementModel {
  const model = new ReplacementModel({ voters, spares, lostAfterChecks: lost });
  model.advanceSeconds(settling);
  return model;
}

/** Consequences that `status` reports. */
function warnings(model: ReplacementModel): string[] {
  const { members, membership } = model.directory;
  return consequencesOf(
    members.map((one) => ({
      ...one,
      isVoter: membership.voters.includes(one.memberId),
      isResponding: !model.isStopped(one.memberId),
    })),
  );
}

describe("automatic replacement of lost masters", () => {
  const threeLosses = [
    [stop(1), "234 | 1x 5"],
    [start(), "234 | 1x 5"],
    [stop(2), "345 | 1x 2x"],
    [start(), "345 | 1x 2x"],
    [stop(3), "3x45 | 1x 2x"],
  ] as const;

  it("swaps the roles of a lost voter and a non-voting standby", () => {
    expectSteps(prepared([1, 2, 3], [4]), [
      [stop(3), "124 | 3x"],
      [start(3), "124 | 3"],
    ]);
  });

  it("lets the cluster survive the loss of three of five masters, one after the other", () => {
    const model = prepared([1, 2, 3], [4, 5]);
    expectSteps(model, threeLosses.slice(0, -1));
    expect(warnings(model)).toEqual([]);
    expectSteps(model, threeLosses.slice(-1));
    expect(warnings(model)).toEqual([expect.stringContaining("stops if one more master is lost")]);
  });

  it("creates no second cluster if all initial members return with empty disks", () => {
    const model = prepared([1, 2, 3], [4, 5]);
    expectSteps(model, threeLosses);
    model.reinstall(1, 2, 3);
    model.advanceSeconds(1);
    expect(model.text).toBe("3x45 | 1' 2' 3'");
    model.advanceSeconds(settling);
    expect(model.text).toBe("3'45 | 1' 2'");
    expect(model.directory.removed).toEqual([1, 2, 3]);
    const others = model.directory.members.filter(({ spare }) => spare);
    expect(others.map(({ nodeId }) => nodeId)).toEqual(["m1", "m2"]);
    expect(model.bootstrapSteps).toMatchObject(
      [1, 2, 3].map((memberId) => ({
        kind: "wait",
        memberToReplace: { memberId, clusterUuid: "c" },
      })),
    );
  });

  it("changes no membership while a majority of the voters is down", () => {
    const model = prepared([1, 2, 3], [4, 5]);
    model.stop(2, 3);
    model.advanceSeconds(30);
    expect(model.leader).toBeUndefined();
    expect(model.text).toBe("12x3x | 4 5");
    model.start(3);
    model.advanceSeconds(settling);
    expect(model.text).toBe("134 | 2x 5");
  });

  it("demotes two lost voters of five and promotes them again when both are back", () => {
    expectSteps(prepared([1, 2, 3, 4, 5]), [
      [stop(5), "12345x"],
      [stop(), "12345x"],
      [stop(4), "123 | d4x d5x"],
      [start(4), "123 | d4 d5x"],
      [start(5), "12345"],
    ]);
  });

  it("replaces a lost voter with a previously demoted master", () => {
    const model = prepared([1, 2, 3, 4, 5]);
    expectSteps(model, [
      [stop(4, 5), "123 | d4x d5x"],
      [start(4), "123 | d4 d5x"],
      [stop(3), "124 | d3x d5x"],
      [start(3, 5), "12345"],
    ]);
  });

  it("is not triggered by a voter's short outages, even if they repeat", () => {
    const model = new ReplacementModel({ voters: [1, 2, 3], spares: [4], lostAfterChecks: 10 });
    model.advanceSeconds(settling);
    for (const member of [1, 2, 3, 1, 2, 3]) {
      model.stop(member);
      model.advanceSeconds(5);
      model.start(member);
      model.advanceSeconds(5);
    }
    expect(model.changes).toEqual([]);
  });

  it("demotes two lost voters of five even if one was the leader", () => {
    const model = prepared([1, 2, 3, 4, 5]);
    expect(model.leader).toBe(1);
    expectSteps(model, [
      [stop(1, 2), "345 | d1x d2x"],
      [start(1, 2), "12345"],
    ]);
  });

  it("retires the old member ID of a master that returns with an empty disk", () => {
    const model = prepared([1, 2, 3]);
    const oldDisk = { directory: model.directory, selfId: 3 };
    model.reinstall(3);
    model.advanceSeconds(lost - 1);
    expect(model.text).toBe("123x");
    model.advanceSeconds(1);
    expect(model.text).toBe("123x | 3'");
    model.advanceSeconds(10);
    expect(model.text).toBe("123'");
    // Members reject the connections of removed IDs. The old member exits once it is not needed.
    expect(model.directory.removed).toEqual([3]);
    expect(canStop(oldDisk, new Set())).toBe(false);
    expect(canStop(oldDisk, new Set([1]))).toBe(true);
  });

  it("skips a member that an operator is already replacing", () => {
    const model = prepared([1, 2, 3], [4]);
    model.stop(3);
    const view = { directory: model.directory, selfId: 1, clusterUuid: "c", featureVersion: 9 };
    const newcomer = {
      ...{
        nonce: 1,
        memberId: 6,
        nodeId: "m6",
        peers: [],
        bootstrapRecord: undefined,
        joining: true,
      },
      ...{ replaces: undefined, members: [], removed: [], leaderEpoch: 0, leavesIfInvited: false },
      ...{ wantedClusterUuid: undefined, featureVersion: 9 },
    };
    const request = { kind: "replace", memberId: 3, peerAddress: "h6:1" } as const;
    model.commitPlan(planReplace(view, newcomer, request));
    model.advanceSeconds(10);
    expect(model.text).toBe("126 | 4");
    expect(model.changes).toEqual([]);
  });
});

describe("replacing a lost voter with a standby master", () => {
  const waits: readonly (readonly [string, (model: ReplacementModel) => void, string])[] = [
    [
      "waits until the cluster is upgraded to a version that supports standbys",
      (model) => {
        model.featureVersion = 8;
      },
      "`quidditch-admin upgrade finish`",
    ],
    [
      "waits for another membership change to finish",
      (model) => {
        model.isBusy = true;
      },
      "another change of the members is running",
    ],
    [
      "waits for the end of a rolling upgrade",
      (model) => {
        model.releaseByMember.set(2, "2");
      },
      "different releases",
    ],
    [
      "waits until most voters keep up with the log",
      (model) => {
        model.stuck.add(2);
      },
      "until most voters keep up",
    ],
    [
      "waits while the standby's disk is nearly full",
      (model) => {
        model.membersWithLowDisk.add(4);
      },
      "0 of 1 spare can replace it",
    ],
  ];
  it.each(waits)("%s", (_, prepare, reason) => {
    const model = prepared([1, 2, 3], [4]);
    prepare(model);
    model.stop(3);
    model.advanceSeconds(10);
    expect(model.text).toBe("123x | 4");
    expect(model.decision).toMatchObject({
      kind: "none",
      reason: expect.stringContaining(reason) as unknown,
    });
  });

  it("waits only a limited time for a joining member that keeps lagging", () => {
    const model = new ReplacementModel({ voters: [1, 2, 3], spares: [4], lostAfterChecks: 10 });
    model.advanceSeconds(settling);
    model.slow.add(5);
    add(model, 5, { promotes: true });
    model.stop(3);
    model.advanceSeconds(10);
    expect(model.decision).toEqual({ kind: "none", reason: "m5 is joining" });
    model.advanceSeconds(1);
    expect(model.text).toBe("124 | 3x 5");
  });

  it("is postponed while a newly added master is catching up to become a voter", () => {
    const model = prepared([1, 2, 3], [4]);
    model.stuck.add(5);
    add(model, 5, { promotes: true });
    model.stop(3);
    model.advanceSeconds(2);
    model.stuck.clear();
    model.advanceSeconds(6);
    expect(model.text).toBe("123x5 | 4");
    expect(model.changes).toEqual([]);
  });

  it("reports the remaining wait while the voter's outage is shorter than the replacement timeout", () => {
    const model = new ReplacementModel({ voters: [1, 2, 3], spares: [4], lostAfterChecks: 10 });
    model.advanceSeconds(settling);
    model.stop(3);
    model.advanceSeconds(4);
    expect(model.decision).toEqual({
      kind: "none",
      reason: "m3 does not respond, and 1 of 1 spare can replace it",
      earliestInChecks: 6,
    });
  });
});

describe("automatic membership management", () => {
  it("still promotes previously demoted masters if automatic replacement is off", () => {
    const model = prepared([1, 2, 3, 4, 5]);
    stop(4, 5)(model);
    model.lostAfterChecks = 0;
    expectSteps(model, [
      [start(4, 5), "12345"],
      [stop(4, 5), "1234x5x"],
    ]);
  });

  it("replaces at most one lost voter per replacement timeout", () => {
    const model = prepared([1, 2, 3, 4, 5], [6, 7]);
    stop(4, 5)(model);
    model.advanceSeconds(10);
    expect(model.text).toBe("12367 | 4x 5x");
    const [first, second] = model.changes;
    expect((second?.atSecond ?? 0) - (first?.atSecond ?? 0)).toBeGreaterThanOrEqual(lost);
  });

  it("promotes a new standby master in place of a lost voter that was already demoted", () => {
    const model = prepared([1, 2, 3, 4, 5]);
    stop(4, 5)(model);
    for (const memberId of [6, 7]) add(model, memberId, { promotes: false, spare: true });
    model.advanceSeconds(30);
    expect(model.text).toBe("12367 | 4x 5x");
  });

  it.each([
    ["one member's data", revivedDirectory],
    ["a backup", restoredDirectory],
  ])("replaces lost voters with standby masters after a restore from %s", (_, restart) => {
    const model = prepared([1, 2, 3], [4, 5]);
    const own = { formerId: 1, memberId: 6, nodeId: "m1", address: "h1:1" };
    model.directory = restart(model.directory, own);
    const former = model.directory.members.filter(({ promotes }) => promotes);
    expect(former.map(({ nodeId }) => nodeId)).toEqual(["m2", "m3"]);
    model.stop(...former.map(({ memberId }) => memberId));
    model.advanceSeconds(settling);
    const { members, membership } = model.directory;
    const voters = members.filter(({ memberId }) => membership.voters.includes(memberId));
    expect(voters.map(({ nodeId }) => nodeId).sort()).toEqual(["m1", "m4", "m5"]);
    const others = members.filter((one) => !voters.includes(one));
    expect(others).toMatchObject([
      { nodeId: "m2", spare: true, promotes: false },
      { nodeId: "m3", spare: true, promotes: false },
    ]);
  });
});

describe("automatic replacement of lost voters", () => {
  const zones = { 1: "a", 2: "b", 3: "c", 4: "a", 5: "c" };

  it("prefers a standby master in the lost voter's availability zone", () => {
    const model = new ReplacementModel({ voters: [1, 2, 3], spares: [4, 5], zones });
    model.advanceSeconds(settling);
    stop(3)(model);
    expect(model.text).toBe("125 | 3x 4");
  });

  it("spreads the voters across all availability zones after a lost zone returns", () => {
    const model = new ReplacementModel({ voters: [1, 2, 3], spares: [4], zones });
    model.advanceSeconds(settling);
    expectSteps(model, [
      [stop(3), "124 | 3x"],
      [start(3), "123 | 4"],
    ]);
    model.advanceSeconds(100);
    expect(model.changes.map(({ rule }) => rule)).toEqual([4, 8]);
  });
});
