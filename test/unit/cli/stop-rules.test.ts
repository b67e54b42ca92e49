/** Tests the order in which masters are stopped, and what blocks the next stop. */
import { describe, expect, it } from "vitest";

import {
  obstaclesTo,
  stopOrder,
  type ClusterFacts,
  type MasterFacts,
} from "../../../src/cli/members/stop-rules.js";

const healthy: MasterFacts = {
  nodeId: "m1",
  isLeader: false,
  isVoter: true,
  isSilent: false,
  isLostSpare: false,
  behindCount: 0,
  troubles: [],
  release: "1.9.0",
};

/** Three masters of which the first leads. */
function sight(
  changes: readonly Partial<MasterFacts>[] = [],
  rest: Partial<ClusterFacts> = {},
): ClusterFacts {
  const masters = [0, 1, 2].map((at) => ({
    ...healthy,
    nodeId: `m${String(at + 1)}`,
    isLeader: at === 0,
    ...changes[at],
  }));
  return { masters, upgrade: null, quorum: 2, changes: [], unchecked: undefined, ...rest };
}

function order(seen: ClusterFacts): string {
  return stopOrder(seen)
    .map(({ nodeId }) => nodeId)
    .join(" ");
}

describe("the list of masters that must be restarted for an upgrade", () => {
  const upgrade = { feature_version: 4, newest_feature_version: 5, can_finish: false };
  it.each([
    ["the followers first and the leader last", sight(), "m2 m3 m1"],
    [
      "only the masters that still run the older release",
      sight([{}, { release: "1.10.0" }]),
      "m3 m1",
    ],
    ["only the leader if the others are upgraded", sight([{ release: "1.8.0" }]), "m1"],
    [
      "a master that is too old to report its software version",
      sight([{}, {}, { release: "" }]),
      "m3",
    ],
    [
      "a master that has the same release number but supports fewer features",
      sight([], { upgrade: { ...upgrade, waits_for: [{ node_id: "m3", feature_version: 4 }] } }),
      "m3",
    ],
    [
      "all masters before the first one is upgraded",
      sight([{}, { release: undefined }]),
      "m2 m3 m1",
    ],
    [
      "both the outdated masters and an unreachable master whose software version is unknown",
      sight([{}, { release: undefined }, { release: "2.0.0" }]),
      "m2 m1",
    ],
  ] as const)("contains %s", (_, seen, expected) => {
    expect(order(seen)).toBe(expected);
  });
});

describe("stopping a master for an upgrade", () => {
  it("is allowed for any single master of a healthy cluster", () => {
    for (const { nodeId } of sight().masters) expect(obstaclesTo(nodeId, sight())).toEqual([]);
  });

  it.each([
    [
      "another master does not respond to the leader",
      sight([{}, {}, { isSilent: true }]),
      "m3 does not answer the leader",
    ],
    [
      "another master is behind in applying the log",
      sight([{ behindCount: 1 }]),
      "m1 is 1 entry behind",
    ],
    [
      "another master's disk is nearly full",
      sight([{}, {}, { troubles: ["no room"] }]),
      "m3: no room",
    ],
    ["that master's own disk is full", sight([{}, { troubles: ["no room"] }]), "m2: no room"],
    [
      "the CLI cannot reach one of the other masters",
      sight([], { unchecked: "m3 says nothing" }),
      "m3 says nothing",
    ],
    [
      "membership is changing",
      sight([], { changes: ["m4 is about to vote"] }),
      "m4 is about to vote",
    ],
  ] as const)("is refused while %s", (_, seen, text) => {
    const [first, ...others] = obstaclesTo("m2", seen);
    expect(first?.text).toContain(text);
    expect(first?.passes).toBe(true);
    expect(others).toEqual([]);
  });

  it("is allowed even if that master itself is unresponsive or behind", () => {
    expect(obstaclesTo("m2", sight([{}, { isSilent: true, behindCount: 9 }]))).toEqual([]);
  });

  it("is not blocked by an unreachable non-voting spare master", () => {
    const spare = { isSilent: true, isLostSpare: true, isVoter: false, behindCount: 9 };
    const lost = { ...healthy, nodeId: "m4", ...spare };
    const facts = sight([], { masters: [...sight().masters, lost] });
    expect(obstaclesTo("m2", facts)).toEqual([]);
    expect(order(facts)).toBe("m2 m3 m1");
  });

  it("is refused without a retry if the remaining voters are not a quorum", () => {
    const two = sight([{}, {}, { isVoter: false }]);
    const [first] = obstaclesTo("m2", two);
    expect(first).toMatchObject({ passes: false });
    expect(first?.text).toContain("so there is no leader while m2 is stopped");
    expect(obstaclesTo("m3", two)).toEqual([]);
  });
});
