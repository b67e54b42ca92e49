/** The fixed election timeout that the test kit gives to real masters. */
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, expect, it } from "vitest";

import { closeMasters, prepareMasters, waitForLeader } from "../support/masters.js";

afterEach(closeMasters);

it("keeps a leader that pauses for longer than the default timeout", async () => {
  const cluster = await prepareMasters();
  cluster.startAll();
  for (const number of [1, 2]) await waitForLeader(cluster, number);
  const leader = await waitForLeader(cluster);
  cluster.master(leader).signal("SIGSTOP");
  await sleep(1800);
  cluster.master(leader).signal("SIGCONT");
  expect(await waitForLeader(cluster, (leader + 1) % 3)).toBe(leader);
});
