/** Three real masters keep every acknowledged write when they are killed with SIGKILL. */
import { afterEach, describe, expect, it } from "vitest";

import {
  client,
  closeMasters,
  waitUntilConverged,
  waitForLeader,
  prepareMasters,
} from "../support/masters.js";
import { eventually } from "../support/processes.js";
import { localIndexNames } from "../support/local-index-names.js";

afterEach(closeMasters);

describe("a cluster of three masters", () => {
  it("loses no acknowledged index when the leader is killed under load", async () => {
    const made = await prepareMasters();
    made.startAll();
    const leader = await waitForLeader(made);
    const asked = [0, 1, 2].find((i) => i !== leader) ?? 0;
    const acknowledged: string[] = [];
    const unknown: string[] = [];
    let stop = false;
    const writers = [0, 1, 2, 3].map(async (writer) => {
      for (let n = 0; !stop; n += 1) {
        const name = `w${String(writer)}-${String(n)}`;
        try {
          await client(asked).createIndex(name);
          acknowledged.push(name);
        } catch {
          unknown.push(name);
        }
      }
    });
    await eventually("writes flow", () => (acknowledged.length > 100 ? true : undefined));
    const before = acknowledged.length;
    await made.master(leader).kill();
    await eventually("a new leader takes writes", () =>
      acknowledged.length > before + 100 ? true : undefined,
    );
    stop = true;
    await Promise.all(writers);
    made.master(leader).start();
    await waitUntilConverged(made, [0, 1, 2]);
    for (const i of [0, 1, 2]) {
      const names = await localIndexNames(i);
      expect(new Set(names).size).toBe(names.length);
      expect(acknowledged.filter((name) => !names.includes(name))).toEqual([]);
      const explained = new Set([...acknowledged, ...unknown]);
      expect(names.filter((name) => !explained.has(name))).toEqual([]);
    }
  });
});
