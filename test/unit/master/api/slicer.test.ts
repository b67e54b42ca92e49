import { expect, it } from "vitest";

import { prioritizeWrite, Slicer } from "../../../../src/master/api/slicer.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

it("time slicing runs concurrent tasks in round-robin order, one step per event loop iteration", async () => {
  const clock = new VirtualClock();
  clock.ticksOnRead = true;
  const slices: string[] = [];
  let turn = 0;
  const count = (): void => {
    turn += 1;
    if (slices.length < 9) setImmediate(count);
  };
  setImmediate(count);
  const work = async (name: string): Promise<void> => {
    const slicer = new Slicer(clock);
    for (let slice = 0; slice < 3; slice += 1) {
      await slicer.pause();
      slices.push(`${name} ${String(turn)}`);
    }
  };
  await Promise.all([work("a"), work("b"), work("c")]);
  const turns = slices.map((slice) => slice.slice(2));
  expect(new Set(turns).size).toBe(9);
  expect(slices.map((slice) => slice[0]).join("")).toBe("abcabcabc");
});

it("time slicing of the event loop prefers short tasks without starving long tasks", async () => {
  const clock = new VirtualClock();
  clock.ticksOnRead = true;
  const ended: string[] = [];
  const work = async (name: string, slicesCount: number): Promise<void> => {
    const slicer = new Slicer(clock);
    for (let slice = 0; slice < slicesCount; slice += 1) await slicer.pause();
    ended.push(name);
  };
  const longCount = 5;
  const long = Array.from({ length: longCount }, () => work("long", 40));
  const followed = async (): Promise<void> => {
    // There is always something short as well.
    while (ended.filter((name) => name === "long").length < longCount) await work("short", 2);
  };
  await Promise.all([...long, followed()]);
  const shortBefore = ended.indexOf("long");
  // In arrival order, each would wait twice for all long tasks: 20 in total.
  expect(shortBefore).toBeGreaterThan(30);
  expect(shortBefore).toBeLessThan(120);
});

it("a burst of 100 tasks is spread over many event loop iterations", async () => {
  const clock = new VirtualClock();
  clock.ticksOnRead = true;
  const countsByTurn = new Map<number, number>();
  let turn = 0;
  let begun = 0;
  const askedCount = 100;
  const count = (): void => {
    turn += 1;
    if (begun < askedCount) setImmediate(count);
  };
  setImmediate(count);
  const ask = async (): Promise<void> => {
    await new Slicer(clock).begin();
    begun += 1;
    countsByTurn.set(turn, (countsByTurn.get(turn) ?? 0) + 1);
  };
  await Promise.all(Array.from({ length: askedCount }, ask));
  expect(begun).toBe(askedCount);
  expect(Math.max(...countsByTurn.values())).toBeLessThan(10);
});

it("a long task pauses for longer while a write request is in progress", async () => {
  const clock = new VirtualClock();
  clock.ticksOnRead = true;
  let turnsCount = 0;
  let isOver = false;
  const count = (): void => {
    turnsCount += 1;
    if (!isOver) setImmediate(count);
  };
  setImmediate(count);
  const slicesCount = 10;
  const work = async (): Promise<void> => {
    const slicer = new Slicer(clock);
    for (let slice = 0; slice < slicesCount; slice += 1) await slicer.pause();
  };
  await prioritizeWrite(work());
  isOver = true;
  expect(turnsCount).toBeGreaterThan(2 * slicesCount);
});
