/**
 * Tests read rounds: sharing, positions that are not applied yet, lost answers, and cancellation.
 */
import { describe, expect, it } from "vitest";

import {
  readRetryMs,
  readRoundPauseMs,
  readRoundsMax,
} from "../../../../../src/master/cluster/limits.js";
import { Reads } from "../../../../../src/master/cluster/raft-backend/replica/reads.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

function harness(): {
  readonly reads: Reads;
  readonly clock: VirtualClock;
  readonly asked: number[];
  readonly state: { hasLeader: boolean; applied: number };
  readonly done: string[];
  readonly ask: (name: string) => () => void;
} {
  const clock = new VirtualClock();
  const asked: number[] = [];
  const done: string[] = [];
  const state = { hasLeader: true, applied: 10 };
  const driver = {
    requestReadIndex: (requestId: number): boolean => {
      if (state.hasLeader) asked.push(requestId);
      return state.hasLeader;
    },
    get appliedLogIndex(): number {
      return state.applied;
    },
    wake: () => undefined,
  };
  const reads = new Reads(clock);
  reads.open(driver, 100);
  return {
    reads,
    clock,
    asked,
    state,
    done,
    ask: (name) => reads.request(() => done.push(name)),
  };
}

describe("linearizable reads", () => {
  it("share a ReadIndex request only if they arrived before it was sent", () => {
    const { reads, asked, done, ask } = harness();
    ask("a");
    ask("b");
    reads.startRound();
    ask("late");
    expect(asked).toEqual([100]);
    reads.onReadState({ requestId: 100, logIndex: 10 });
    expect(done).toEqual(["a", "b"]);
    reads.startRound();
    reads.onReadState({ requestId: 101, logIndex: 10 });
    expect(done).toEqual(["a", "b", "late"]);
    expect(reads.waitingCount).toBe(0);
  });

  it("complete only after the member has applied the log up to the read index", () => {
    const { reads, state, done, ask } = harness();
    ask("a");
    reads.startRound();
    reads.onReadState({ requestId: 100, logIndex: 12 });
    reads.onApplied(11);
    expect(done).toEqual([]);
    state.applied = 12;
    reads.onApplied(12);
    expect(done).toEqual(["a"]);
  });

  it("send no ReadIndex request until there is a leader", () => {
    const { reads, asked, state, ask } = harness();
    state.hasLeader = false;
    ask("a");
    reads.startRound();
    expect(reads.waitingCount).toBe(1);
    state.hasLeader = true;
    reads.startRound();
    expect(asked).toHaveLength(1);
  });

  it("ignore a duplicate or unknown ReadIndex response", () => {
    const { reads, done, ask } = harness();
    ask("a");
    reads.startRound();
    reads.onReadState({ requestId: 99, logIndex: 1 });
    expect(done).toEqual([]);
    reads.onReadState({ requestId: 100, logIndex: 1 });
    reads.onReadState({ requestId: 100, logIndex: 1 });
    expect(done).toEqual(["a"]);
  });

  it("resend a ReadIndex request that gets no response in time", () => {
    const { reads, clock, asked, done, ask } = harness();
    ask("a");
    reads.startRound();
    clock.advanceSync(readRetryMs - 1);
    reads.retry("overdue");
    expect(asked).toEqual([100]);
    clock.advanceSync(1);
    reads.retry("overdue");
    reads.retry("overdue");
    expect(asked).toEqual([100, 100]);
    reads.onReadState({ requestId: 100, logIndex: 1 });
    reads.onReadState({ requestId: 100, logIndex: 1 });
    expect(done).toEqual(["a"]);
  });

  it("complete even if the network round trip takes longer than the retry interval", () => {
    const { reads, clock, asked, done, ask } = harness();
    ask("a");
    reads.startRound();
    const answers: { readonly atMs: number; readonly requestId: number }[] = [];
    for (let seen = 0; done.length === 0 && clock.monotonicMs() < 10 * readRetryMs;) {
      for (; seen < asked.length; seen += 1) {
        const atMs = clock.monotonicMs() + 2.5 * readRetryMs;
        answers.push({ atMs, requestId: asked[seen] ?? 0 });
      }
      clock.advanceSync(readRetryMs / 2);
      reads.retry("overdue");
      reads.startRound();
      for (const { atMs, requestId } of answers) {
        if (atMs <= clock.monotonicMs()) reads.onReadState({ requestId, logIndex: 1 });
      }
    }
    expect(done).toEqual(["a"]);
  });

  it("resend unanswered ReadIndex requests at once after a leader change", () => {
    const { reads, asked, ask } = harness();
    ask("a");
    reads.startRound();
    reads.retry("all");
    expect(asked).toEqual([100, 100]);
  });

  it("do not resend a timed-out ReadIndex request while there is no leader", () => {
    const { reads, clock, asked, state, ask } = harness();
    ask("a");
    reads.startRound();
    state.hasLeader = false;
    clock.advanceSync(readRetryMs);
    reads.retry("overdue");
    expect(asked).toEqual([100]);
    state.hasLeader = true;
    reads.retry("overdue");
    expect(asked).toEqual([100, 100]);
  });

  it("that arrive while a ReadIndex request is in flight share the next request", () => {
    const { reads, clock, asked, done, ask } = harness();
    ask("first");
    reads.startRound();
    for (const name of ["a", "b"]) {
      ask(name);
      reads.startRound();
    }
    expect(asked).toEqual([100]);
    reads.onReadState({ requestId: 100, logIndex: 1 });
    reads.startRound();
    reads.onReadState({ requestId: 101, logIndex: 1 });
    expect(done).toEqual(["first", "a", "b"]);
    ask("slow");
    reads.startRound();
    ask("next");
    clock.advanceSync(readRoundPauseMs);
    reads.startRound();
    expect(asked).toEqual([100, 101, 102, 103]);
  });

  it("keep only a limited number of ReadIndex requests in flight", () => {
    const { reads, clock, asked, ask } = harness();
    for (let n = 0; n < readRoundsMax + 3; n += 1) {
      ask(String(n));
      clock.advanceSync(readRoundPauseMs);
      reads.startRound();
    }
    expect(asked).toHaveLength(readRoundsMax);
    expect(reads.waitingCount).toBe(readRoundsMax + 3);
  });

  it.each([
    ["their ReadIndex request to be sent", "queued"],
    ["the leader's response", "asked"],
    ["entries to be applied", "applying"],
  ])("are dropped if they are cancelled while they wait for %s", (_, at) => {
    const { reads, done, ask } = harness();
    const giveUp = ask("gone");
    ask("stays");
    if (at !== "queued") reads.startRound();
    if (at === "applying") reads.onReadState({ requestId: 100, logIndex: 11 });
    giveUp();
    expect(reads.waitingCount).toBe(1);
    reads.retry("all");
    reads.startRound();
    if (at === "applying") reads.onApplied(11);
    else reads.onReadState({ requestId: 100, logIndex: 1 });
    expect(done).toEqual(["stays"]);
    expect(reads.waitingCount).toBe(0);
  });

  it("leak no memory if they are cancelled before the member reaches the read index", () => {
    const { reads, state, ask } = harness();
    for (let n = 0; n < 100; n += 1) {
      const giveUp = ask("gone");
      reads.startRound();
      reads.onReadState({ requestId: 100 + n, logIndex: state.applied + 1 + n });
      expect(reads.awaitedCount).toBe(1);
      giveUp();
    }
    expect(reads.awaitedCount).toBe(0);
    expect(reads.waitingCount).toBe(0);
  });
});
