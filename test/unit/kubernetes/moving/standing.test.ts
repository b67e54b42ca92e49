/** How far a move has come, from the two states alone. */
import { type Home, homeField, initialState } from "../../../../src/state/model.js";
import { describe, expect, it } from "vitest";

import { noEpochLeader } from "../../../../src/cluster/machine/machine.js";
import {
  logStatusOf,
  steps,
  type ApiLogSummary,
} from "../../../../src/kubernetes/moving/move-steps.js";

const mine = { cluster: { ...initialState(), clusterUuid: "c", version: 9 } };

interface Log {
  readonly uuid?: string;
  readonly version?: number;
  readonly home?: Home;
  readonly led?: readonly [Home, number];
  readonly claimedEpoch?: number;
  readonly settings?: Readonly<Record<string, string>>;
}

function log(given: Log): ApiLogSummary {
  const { uuid = "c", version = 9, home = "raft", led = ["raft", 4], claimedEpoch = 0 } = given;
  const { settings = {} } = given;
  const cluster = { ...initialState(), clusterUuid: uuid, version, settings, ...homeField(home) };
  return {
    cluster,
    claimedEpoch,
    leader: { ...noEpochLeader, epoch: led[1], ...homeField(led[0]) },
  };
}

describe("the log on the Kubernetes API beside that of masters led in epoch 5", () => {
  it.each([
    ["nothing is there", { uuid: "" }, "free"],
    ["a cluster without anything", { uuid: "x", led: ["kubernetes", 9] }, "free"],
    ["a cluster with something", { uuid: "x", settings: { a: "1" } }, "foreign"],
    ["an older copy", { version: 7 }, "behind"],
    ["a copy that is not closed", {}, "behind"],
    ["a closed copy", { home: "kubernetes" }, "complete"],
    ["a closed copy that is written anew", { home: "kubernetes", claimedEpoch: 5 }, "behind"],
    ["a copy of a later leader", { led: ["raft", 6] }, "outranked"],
    ["a later leader is about to copy", { claimedEpoch: 6 }, "outranked"],
    ["masters there lead", { home: "kubernetes", led: ["kubernetes", 5] }, "ahead"],
    ["it went on there and left again", { version: 12, led: ["raft", 8] }, "ahead"],
  ] as const)("%s", (_, given: Log, expected) => {
    expect(logStatusOf(mine, 5, log(given))).toBe(expected);
  });

  it("lets masters write there again only what does not open a second side", () => {
    expect(steps.kubernetes.ahead).toBe("leave");
    expect(steps.raft.ahead).toBe("refuse");
    for (const home of ["raft", "kubernetes"] as const) {
      expect([steps[home].outranked, steps[home].foreign]).toEqual(["pause", "refuse"]);
    }
  });
});
