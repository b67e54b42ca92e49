import { describe, expect, it } from "vitest";

import { createRandom } from "../../../../../src/common/base/random.js";
import { emptyReport } from "../../../../../src/master/leader/requests/data-node.js";
import { withLaterPrimaries } from "../../../../../src/master/leader/restore/later-primaries.js";
import {
  chooseCopy,
  type HeldCopy,
  mayHaveOwnWrites,
  rankForForcing,
  termAfterGap,
} from "../../../../../src/master/placement/view/copy-choice.js";
import { limits } from "../../../../../src/common/model/limits.js";

function copy(nodeId: string, more: Partial<HeldCopy> = {}): HeldCopy {
  return {
    nodeId,
    indexUuid: "u",
    allocationId: nodeId,
    primaryTerm: 1,
    isPrimary: false,
    phase: "started",
    docsCount: 1,
    failure: "",
    logTerm: 1,
    logPosition: 10,
    ...more,
  };
}

function orderOf(copies: readonly HeldCopy[]): string[] {
  return chooseCopy(copies).ranked.map(({ nodeId }) => nodeId);
}

describe("the choice among the copies of a shard", () => {
  it("lets an operator force a copy after a failed recovery, if it has an intact log", () => {
    const failed = { failure: "the primary is gone", phase: "initializing" } as const;
    const copies = [
      copy("older"),
      copy("intact", { ...failed, logPosition: 11 }),
      copy("partial", { ...failed, logTerm: undefined, logPosition: undefined }),
      copy("damaged", { failure: "disk error", logPosition: 12 }),
    ];
    expect(rankForForcing(copies).map(({ nodeId }) => nodeId)).toEqual(["intact", "older"]);
    expect(orderOf(copies)).toEqual(["older"]);
  });

  it("ranks by the term of the last write, and then by its position", () => {
    const copies = [
      copy("longest", { logPosition: 90 }),
      copy("later", { primaryTerm: 2, logTerm: 2, logPosition: 12 }),
      copy("latest", { primaryTerm: 2, logTerm: 2, logPosition: 13 }),
      copy("failed", { primaryTerm: 2, logTerm: 2, logPosition: 99, failure: "disk error" }),
    ];
    expect(orderOf(copies)).toEqual(["latest", "later", "longest"]);
  });

  it("depends neither on the numbers of documents nor on the order of the reports", () => {
    const random = createRandom(1);
    for (let round = 0; round < 500; round += 1) {
      const copies = ["a", "b", "c", "d"].map((nodeId) => {
        const logTerm = 1 + random.below(3);
        const primaryTerm = logTerm + random.below(2);
        const isPrimary = random.below(3) === 0;
        return copy(nodeId, { logTerm, primaryTerm, isPrimary, logPosition: random.below(4) });
      });
      const others = copies.toReversed().map((one) => ({ ...one, docsCount: random.below(100) }));
      expect(orderOf(others)).toEqual(orderOf(copies));
    }
  });

  it.each<readonly [string, readonly HeldCopy[], string | undefined]>([
    ["the primary of the highest term", [copy("a"), copy("b", { isPrimary: true })], "b"],
    ["no replica", [copy("a"), copy("b")], undefined],
    [
      "no primary of an earlier term",
      [copy("a", { isPrimary: true }), copy("b", { primaryTerm: 2, failure: "disk error" })],
      undefined,
    ],
    [
      "no primary that lacks a write of its term",
      [copy("a", { isPrimary: true }), copy("b", { logPosition: 11 })],
      undefined,
    ],
  ])("counts %s as complete", (_, copies, nodeId) => {
    expect(chooseCopy(copies).complete?.nodeId).toBe(nodeId);
  });

  it.each([
    [11, "a"],
    [10, undefined],
  ])(
    "uses the position %i from a second report of a primary that is behind",
    async (at, nodeId) => {
      const primary = { ...emptyReport, ...copy("a", { isPrimary: true }) };
      const replica = { ...emptyReport, ...copy("b", { logPosition: 11 }) };
      const copies = await withLaterPrimaries([primary, replica], (id) =>
        Promise.resolve(id === "a" ? [{ ...primary, logPosition: at }] : undefined),
      );
      expect(chooseCopy(copies).complete?.nodeId).toBe(nodeId);
    },
  );

  it("keeps the copy of another adoption that began with the same term", () => {
    const [earlier, later] = [termAfterGap(1, 1.8e12), termAfterGap(1, 1.8e12 + 1000)];
    const other = copy("b", { isPrimary: true, primaryTerm: earlier + 1, logTerm: earlier });
    const primary = copy("a", { isPrimary: true, primaryTerm: later, logTerm: later });
    expect(mayHaveOwnWrites(other, chooseCopy([primary, other]))).toBe(true);
  });

  it.each<readonly [string, number, Partial<HeldCopy>, boolean]>([
    ["lags behind the primary", 1, { logPosition: 5 }, false],
    ["is another primary of the same term", 1, { isPrimary: true, logPosition: 5 }, true],
    ["has missed a promotion", 2, { logPosition: 20 }, false],
    ["has missed a restore", limits.restoredTermGapCount + 1, { logPosition: 20 }, true],
    ["has missed a restore, but is empty", limits.restoredTermGapCount, { logPosition: 0 }, false],
  ])("knows if a copy that %s can have own writes", (_, term, fields, expected) => {
    const other = copy("b", fields);
    const primary = copy("a", { isPrimary: true, primaryTerm: term, logTerm: term });
    expect(mayHaveOwnWrites(other, chooseCopy([primary, other]))).toBe(expected);
  });
});
