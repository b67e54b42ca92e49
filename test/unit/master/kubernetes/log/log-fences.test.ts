/** The plan of a new log stops every master that could continue the old one. */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import {
  isFenced,
  type LogSurvey,
  planNewLog,
  slotFor,
} from "../../../../../src/master/kubernetes/log/log-fences.js";

const ringSize = 8;

function holding(positions: readonly number[]): LogSurvey["slots"] {
  const slots = positions.map((position) => ({
    position,
    resourceVersion: `v${String(position)}`,
    checksum: 0,
    marker: undefined,
  }));
  return new Map(slots.map((slot) => [slot.position % ringSize, slot]));
}

/** A log of any length, with any objects deleted, and masters at any positions. */
const surveys = fc
  .record({
    length: fc.nat(30),
    deleted: fc.array(fc.nat(ringSize - 1)),
    leasePosition: fc.nat(40),
    applied: fc.array(fc.nat(40), { maxLength: 3 }),
  })
  .map(({ length, deleted, leasePosition, applied }): LogSurvey => {
    const written = Array.from({ length }, (_, at) => at + 1);
    const slots = holding(written.filter((position) => !deleted.includes(position % ringSize)));
    const masters = applied.map((position) => ({
      nodeId: "",
      grpcAddress: "",
      position,
      isRunning: true,
    }));
    return { ringSize, slots, snapshot: undefined, leasePosition, masters };
  });

it("rebuilding a damaged cluster state log blocks all appends to the damaged log", async () => {
  const property = fc.property(surveys, fc.constantFrom(ringSize, 1000), (survey, gapCount) => {
    const plan = planNewLog(survey, gapCount);
    const writes = [plan.claim, ...plan.fences];
    const stored = [...survey.slots.values()].map(({ position }) => position);
    const after = {
      ...survey,
      slots: holding([...stored, ...writes.map(({ position }) => position)]),
    };
    for (const end of [
      0,
      survey.leasePosition,
      ...stored,
      ...survey.masters.map(({ position }) => position),
    ]) {
      expect(slotFor(after, end + 1)?.position).toBeGreaterThan(end);
      expect(plan.claim.position).toBeGreaterThan(end + gapCount);
    }
    for (const { position, over } of writes)
      expect(over).toBe(slotFor(survey, position)?.resourceVersion);
    expect(new Set(writes.map(({ position }) => position % ringSize)).size).toBe(writes.length);
    expect([isFenced(survey, plan), isFenced(after, plan)]).toEqual([false, true]);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

it("a second attempt to rebuild the cluster state log skips the positions that the first one used", () => {
  const survey = {
    ringSize,
    slots: holding([1, 2, 11]),
    snapshot: undefined,
    leasePosition: 2,
    masters: [],
  };
  expect(planNewLog(survey, ringSize)).toEqual({
    end: 11,
    claim: { position: 20, over: undefined },
    fences: [],
  });
});

it.each([3, 4, 9, 10])(
  "rebuilding the cluster state log detects concurrent appends (the log grows to %i entries)",
  (length) => {
    const survey = {
      ringSize,
      slots: holding([1, 2]),
      snapshot: undefined,
      leasePosition: 0,
      masters: [],
    };
    const plan = planNewLog(survey, ringSize);
    // The claim takes the object of position 3, which was written and then deleted.
    const written = Array.from({ length }, (_, at) => at + 1);
    const after = {
      ...survey,
      leasePosition: length,
      slots: holding([...written, plan.claim.position]),
    };
    expect(isFenced(after, plan)).toBe(false);
  },
);
