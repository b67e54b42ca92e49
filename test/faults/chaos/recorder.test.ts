import { describe, expect, it } from "vitest";

import { neverReturned } from "../linearizability/model.js";
import { longestGap, Recorder } from "./recorder.js";

const ms = (value: number): number => value * 1_000_000;

describe("the longest write outage in a chaos test", () => {
  it.each([
    [
      "the largest gap between consecutive acknowledged writes",
      [10, 20, 70, 80],
      { startMs: 20, lengthMs: 50 },
    ],
    [
      "the interval before the first write if that is the longest gap",
      [60, 70, 80, 90],
      { startMs: 0, lengthMs: 60 },
    ],
    [
      "the interval after the last write if that is the longest gap",
      [10, 20, 30],
      { startMs: 30, lengthMs: 70 },
    ],
    [
      "the longest gap even if the write times are unsorted",
      [80, 10, 70, 20],
      { startMs: 20, lengthMs: 50 },
    ],
    ["the whole test duration if no write was acknowledged", [], { startMs: 0, lengthMs: 100 }],
    [
      "the whole measured period if no write falls within it",
      [-50, 150],
      { startMs: 0, lengthMs: 100 },
    ],
  ])("is %s", (_, moments, gap) => {
    expect(longestGap(moments.map(ms), 0, ms(100))).toEqual(gap);
  });
});

describe("the chaos test's call recorder", () => {
  const get = { kind: "get", name: "a" } as const;
  const create = { kind: "create", name: "a", mark: "1" } as const;

  it("omits definite failures and unanswered reads from the history", () => {
    const recorder = new Recorder();
    const call = (
      input: typeof get | typeof create,
    ): { client: number; calledAt: number; input: typeof input } => ({
      client: 1,
      calledAt: recorder.now(),
      input,
    });
    const created = { kind: "created", version: 3, uuid: "u" } as const;
    recorder.record(call(create), { kind: "answered", output: created });
    recorder.record(call(create), { kind: "unknown", status: "UNAVAILABLE" });
    recorder.record(call(create), { kind: "failed", status: "FAILED_PRECONDITION" });
    recorder.record(call(get), { kind: "unknown", status: "UNAVAILABLE" });
    const { operations } = recorder.history;
    expect(operations.map(({ output }) => output)).toEqual([created, undefined]);
    expect(operations[1]?.returnedAt).toBe(neverReturned);
    const [first] = operations;
    expect(first?.returnedAt).toBeGreaterThanOrEqual(first?.calledAt ?? Number.NaN);
    expect(recorder.counts).toEqual({ ok: 1, failed: 1, unknown: 2 });
    expect([...recorder.statuses]).toEqual([
      ["UNAVAILABLE", 2],
      ["FAILED_PRECONDITION", 1],
    ]);
    expect(recorder.acknowledgedCount).toBe(1);
    expect(recorder.findings).toEqual([]);
  });

  it("reports an unexpected gRPC status only once if two calls receive it", () => {
    const recorder = new Recorder();
    const bug = { kind: "unknown", status: "INTERNAL: a bug", isFinding: true } as const;
    recorder.record({ client: 1, calledAt: 0, input: create }, bug);
    recorder.recordFailedRead(bug);
    expect(recorder.findings).toEqual(["a client was told INTERNAL: a bug"]);
    expect(recorder.acknowledgedCount).toBe(0);
  });
});
