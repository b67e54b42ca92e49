/** Lookups of one name that are under way together; `localhost` needs no server. */
import { isIP, type LookupFunction } from "node:net";

import { expect, it } from "vitest";

import { sharedLookup } from "../../../../../src/common/net/protocol/shared-lookup.js";

type Answer = Parameters<Parameters<LookupFunction>[2]>;

function ask(name: string, all: boolean): Promise<Answer> {
  return new Promise((resolve) => {
    sharedLookup(name, { all }, (...answer) => {
      resolve(answer);
    });
  });
}

it("a shared DNS lookup respects each caller's 'all' option", async () => {
  const [everything, first] = await Promise.all([ask("localhost", true), ask("localhost", false)]);
  const [, addresses] = everything;
  expect(addresses).toContainEqual({ address: first[1], family: first[2] });
  expect(isIP(first[1] as string)).toBe(first[2]);
});

it("a failed DNS lookup fails all concurrent callers, and is not cached", async () => {
  for (let time = 0; time < 2; time += 1) {
    const answers = await Promise.all([ask("no..host", true), ask("no..host", false)]);
    const syscalls = answers.map(([error]) => error?.syscall);
    expect(syscalls).toEqual(["getaddrinfo", "getaddrinfo"]);
  }
});
