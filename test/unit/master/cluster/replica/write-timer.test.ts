/** The stages of writes, timed one write after the other. */
import { expect, it } from "vitest";

import { WriteTimer } from "../../../../../src/master/cluster/raft-backend/replica/write-timer.js";

function timed(): { timer: WriteTimer; stages: string[]; wait: (ms: number) => void } {
  const stages: string[] = [];
  let nowMs = 1_000;
  const timer = new WriteTimer({ monotonicMs: () => nowMs }, (stage, seconds) => {
    stages.push(`${stage} ${String(seconds * 1000)}`);
  });
  return { timer, stages, wait: (ms) => (nowMs += ms) };
}

it("latency metrics time only one write per sampling interval", () => {
  const { timer, stages, wait } = timed();
  timer.onLogged(7, 100);
  wait(4);
  timer.onLogged(8, 101);
  timer.onDurable(6);
  timer.onDurable(7);
  wait(2);
  timer.onCommitted(99);
  timer.onCommitted(101);
  wait(1);
  timer.onApplied(101);
  expect(stages).toEqual(["log 4", "commit 2", "apply 1"]);
  timer.onLogged(9, 102);
  timer.onDurable(9);
  expect(stages).toHaveLength(3);
  wait(20);
  timer.onLogged(10, 103);
  timer.onDurable(10);
  expect(stages).toHaveLength(4);
});

it("latency metrics ignore a write that is applied through a snapshot", () => {
  const { timer, stages, wait } = timed();
  timer.onLogged(7, 100);
  timer.onApplied(500);
  wait(20);
  timer.onLogged(8, 501);
  timer.onDurable(8);
  expect(stages).toEqual(["log 0"]);
});
