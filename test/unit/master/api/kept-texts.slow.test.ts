import { beforeEach, expect, it } from "vitest";

import { TextCache } from "../../../../src/master/api/rest/text-cache.js";
import { keptTextsLengthMax, textsKeptMs } from "../../../../src/master/api/limits.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

let clock: VirtualClock;
let texts: TextCache;
let madeCount: number;

beforeEach(() => {
  clock = new VirtualClock();
  texts = new TextCache(clock);
  madeCount = 0;
});

function ask(name: string, records: readonly unknown[], text = name): Uint8Array {
  return texts.get(name, records, () => {
    madeCount += 1;
    return text;
  });
}

it("the response cache reuses an entry while its source data is unchanged", () => {
  const [one, other] = [{}, {}];
  expect(ask("a", [one], "first")).toEqual(bytesOf("first"));
  expect(ask("a", [one], "second")).toEqual(bytesOf("first"));
  expect(ask("a", [one, other], "third")).toEqual(bytesOf("third"));
  expect(ask("a", [other, one], "fourth")).toEqual(bytesOf("fourth"));
  expect(madeCount).toBe(3);
});

it("the response cache evicts only entries that were not read recently", () => {
  const record = {};
  ask("used", [record]);
  ask("unused", [record]);
  for (let look = 0; look < 3; look += 1) {
    clock.advanceSync(textsKeptMs);
    ask("used", [record]);
  }
  expect(madeCount).toBe(2);
  ask("unused", [record]);
  expect(madeCount).toBe(3);
});

it("the response cache stores no new entry while it is full", () => {
  const half = "x".repeat(keptTextsLengthMax / 2);
  for (let round = 0; round < 2; round += 1) {
    for (const name of ["a", "b", "c"]) ask(name, [], half);
  }
  expect(madeCount).toBe(4);
  // Another text takes the place of the one before it.
  ask("a", [{}], "");
  ask("c", [], half);
  ask("c", [], half);
  expect(madeCount).toBe(6);
});

function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
