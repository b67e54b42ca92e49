/** Membership changes: tables of valid and refused ones, and properties of any sequence. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  allMembers,
  assertMembership,
  changeMembership,
  changer,
  emptyMembership,
  votingMembers,
} from "../../../../src/master/raft/membership.js";
import type { MembershipOutcome } from "../../../../src/master/raft/membership.js";
import type { Membership, MembershipStep } from "../../../../src/master/raft/types.js";

const kinds = { v: "addVoter", l: "addLearner", r: "remove", u: "update" } as const;

/** Steps from a short text such as `v1 l2 r3 u4`. */
function stepsOf(text: string): MembershipStep[] {
  const words = text.split(" ").filter((word) => word !== "");
  return words.map((word) => {
    const kind = kinds[word.charAt(0) as keyof typeof kinds];
    return { kind, member: Number(word.slice(1)) };
  });
}

function show(outcome: MembershipOutcome): string {
  if (!outcome.ok) return outcome.problem;
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = outcome.membership;
  const parts = [`(${voters.join(" ")})`];
  if (votersOutgoing.length > 0) parts.push(`&&(${votersOutgoing.join(" ")})`);
  if (learners.length > 0) parts.push(` learners=(${learners.join(" ")})`);
  if (learnersNext.length > 0) parts.push(` next=(${learnersNext.join(" ")})`);
  return parts.join("") + (autoLeave ? " auto" : "");
}

const three: Membership = { ...emptyMembership, voters: [1, 2, 3] };
const joint: Membership = { ...three, voters: [2, 3], votersOutgoing: [1, 2], learnersNext: [1] };

describe("a simple (non-joint) membership change", () => {
  it.each([
    ["adds the first voter", emptyMembership, "v1", "(1)"],
    ["refuses a learner as the first member", emptyMembership, "l1", "allVotersRemoved"],
    ["adds a voter", three, "v4", "(1 2 3 4)"],
    ["removes a voter", three, "r2", "(1 3)"],
    ["demotes a voter", three, "l3", "(1 2) learners=(3)"],
    ["adds two learners", three, "l4 l5", "(1 2 3) learners=(4 5)"],
    ["refuses to replace one voter with another", three, "r1 v4", "severalVotersChanged"],
    ["refuses to add two voters", three, "v4 v5", "severalVotersChanged"],
    ["refuses to remove all voters", three, "r1 r2 r3", "allVotersRemoved"],
    ["does not change the voters if it only updates members' metadata", three, "u1 u9", "(1 2 3)"],
    ["ignores member ID 0 and the removal of a non-member", three, "r9 v0 r0", "(1 2 3)"],
    ["is refused in a joint configuration", joint, "v4", "simpleInJoint"],
  ])("%s", (_, from, steps, expected) => {
    expect(show(changer.simple(from, stepsOf(steps)))).toBe(expected);
  });
});

describe("a joint membership change", () => {
  it.each([
    ["may be empty", three, "", "(1 2 3)&&(1 2 3)"],
    ["changes several voters at once", three, "r1 v4 v5", "(2 3 4 5)&&(1 2 3)"],
    [
      "demotes a voter to learner only when joint consensus ends",
      three,
      "l1 v4",
      "(2 3 4)&&(1 2 3) next=(1)",
    ],
    ["adds a learner immediately", three, "l4", "(1 2 3)&&(1 2 3) learners=(4)"],
    ["refuses to remove all voters", three, "r1 r2 r3", "allVotersRemoved"],
    [
      "keeps a voter that is demoted and promoted in the same change",
      three,
      "l1 l1 v1",
      "(1 2 3)&&(1 2 3)",
    ],
    ["is refused if the current configuration has no voters", emptyMembership, "v1", "noVoters"],
    ["is refused if the configuration is already joint", joint, "v4", "alreadyJoint"],
  ])("%s", (_, from, steps, expected) => {
    expect(show(changer.enterJoint(from, "explicit", stepsOf(steps)))).toBe(expected);
  });

  it.each([
    ["turns a demoted voter into a learner when joint consensus ends", joint, "(2 3) learners=(1)"],
    ["cannot leave joint consensus without having entered it", three, "notJoint"],
  ])("%s", (_, from, expected) => {
    expect(show(changer.leaveJoint(from))).toBe(expected);
  });
});

describe("applying a membership change", () => {
  const context = new Uint8Array(0);
  it.each([
    ["skips joint consensus for one new voter", "auto", "v4", "(1 2 3 4)"],
    ["uses joint consensus for two new voters", "auto", "v4 v5", "(1 2 3 4 5)&&(1 2 3) auto"],
    [
      "schedules the automatic end of joint consensus",
      "jointImplicit",
      "v4",
      "(1 2 3 4)&&(1 2 3) auto",
    ],
    [
      "requires a separate request to end joint consensus",
      "jointExplicit",
      "v4",
      "(1 2 3 4)&&(1 2 3)",
    ],
    ["refuses an empty change outside joint consensus", "auto", "", "notJoint"],
  ] as const)("%s (transition mode '%s')", (_, transition, steps, expected) => {
    const change = { transition, steps: stepsOf(steps), context };
    expect(show(changeMembership(three, change))).toBe(expected);
  });

  it("keeps the membership valid after any sequence of changes", async () => {
    const step = fc.record({
      kind: fc.constantFrom(...Object.values(kinds)),
      member: fc.integer({ min: 1, max: 6 }),
    });
    const change = fc.record({
      transition: fc.constantFrom("auto" as const, "jointImplicit", "jointExplicit"),
      steps: fc.array(step, { maxLength: 4 }),
      context: fc.constant(context),
    });
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 12 }), (changes) => {
        let membership = three;
        for (const one of changes) {
          const outcome = changeMembership(membership, one);
          if (!outcome.ok) continue;
          membership = outcome.membership;
          assertMembership(membership);
          const voting = votingMembers(membership);
          expect(membership.voters.every((member) => voting.includes(member))).toBe(true);
          expect(allMembers(membership).length).toBe(voting.length + membership.learners.length);
        }
      }),
      { seed: 1 },
    );
  });

  it("reaches the same result with one joint change as with single steps", async () => {
    const step = fc.record({
      kind: fc.constantFrom("addVoter" as const, "addLearner", "remove"),
      member: fc.integer({ min: 2, max: 7 }),
    });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 6 }), (steps) => {
        let single = three;
        for (const one of steps) {
          const outcome = changer.simple(single, [one]);
          if (!outcome.ok) return;
          single = outcome.membership;
        }
        const entered = changer.enterJoint(three, "explicit", steps);
        const left = entered.ok ? changer.leaveJoint(entered.membership) : entered;
        expect(left).toEqual({ ok: true, membership: single });
      }),
      { seed: 1 },
    );
  });
});

describe("the validation of a Raft configuration", () => {
  it.each([
    ["an unsorted list of voter IDs", { ...three, voters: [2, 1] }, "are sorted"],
    ["a voter that is also a learner", { ...three, learners: [3] }, "a learner is not a voter"],
    [
      "a voter's pending demotion outside joint consensus",
      { ...three, learnersNext: [3] },
      "outgoing voter",
    ],
    [
      "a non-joint configuration that is marked to leave joint consensus automatically",
      { ...three, autoLeave: true },
      "autoLeave needs a joint configuration",
    ],
  ])("refuses %s", (_, membership, message) => {
    expect(() => {
      assertMembership(membership);
    }).toThrow(message);
  });
});
