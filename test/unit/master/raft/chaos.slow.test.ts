import { describe, expect, it } from "vitest";
import type { ChaosCounts } from "../../../support/raft/chaos.js";
import { describeChaos } from "./chaos.suite.js";

/** Events that the whole suite must reach. Without them the runs prove nothing. */
const expected = [
  "became-leader",
  "append-rejected",
  "snapshot-offered",
  "snapshot-installed",
  "membership-changed",
  "joint-leaving",
  "transfer-started",
  "transfer-ordered",
  "transfer-aborted",
  "quorum-lost",
  "vote-ignored-in-lease",
  "leader-forgotten",
  "campaign-refused",
  "crash",
  "restart",
  "bounce",
  "deposed",
  "storm",
  "commit-learned",
  "proposed-ok",
  "proposed-refused",
];

const total: ChaosCounts = {};

// The last test needs the events of all seeds, including those of chaos.test.ts.
describeChaos(200, total);

describe("a cluster under random faults", () => {
  it("goes through each expected event, such as elections and snapshots, in at least one run", () => {
    expect(expected.filter((event) => (total[event] ?? 0) === 0)).toEqual([]);
  });
});
