/**
 * Lost masters are replaced automatically, with real processes.
 *
 * CI checks the same behaviour faster: e2e/packaging/machines.sh, unit/master/cluster/membership/lost-masters,
 * the simulator.
 */
import { afterEach, expect, it } from "vitest";

import { LostMasters } from "../faults/chaos/lost-masters.js";
import { MasterClient } from "../support/master-client.js";
import { memberStatus } from "../support/member-status.js";
import type { MasterProcessConfig } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";

/** A busy machine can be slow. `npm run chaos -- --lost-masters N` has the real limit. */
const pauseMsMax = 15_000;
const rejoinedWithinMs = 60_000;

let masters: LostMasters | undefined;

afterEach(async () => {
  await masters?.close();
  masters = undefined;
});

async function indicesOf({ grpcPort }: MasterProcessConfig): Promise<Set<string>> {
  const client = new MasterClient(`127.0.0.1:${String(grpcPort)}`);
  try {
    const { indices } = await client.state("CONSISTENCY_LINEARIZABLE");
    return new Set(indices.map((index) => index.index_name));
  } finally {
    client.close();
  }
}

it("a cluster of five masters keeps all writes if three masters are lost, one after the other", async () => {
  masters = await LostMasters.create();
  const running = masters;
  await running.start();
  for (let loss = 0; loss < 3; loss += 1) {
    expect((await running.loseOne()).pauseMs).toBeLessThan(pauseMsMax);
  }
  await eventually("the status warns of the next loss", async () => {
    const { stdout } = await running.admin("status");
    return stdout.includes("The cluster stops if one more master is lost") ? true : undefined;
  });
  const [survivor] = running.places;
  if (survivor === undefined) throw new Error("no master runs");
  const { clusterUuid } = await memberStatus(survivor.httpPort);

  running.restartWithEmptyDisks();
  await eventually(
    "all masters have their places",
    async () => {
      const { stdout } = await running.admin("status");
      return stdout.includes("5 of 5 answering") && !stdout.includes("master is lost")
        ? true
        : undefined;
    },
    rejoinedWithinMs,
  );
  const written = await running.stopWriting();
  expect(written.length).toBeGreaterThan(100);
  const members = await running.members();
  expect(members.filter((member) => member.suffrage === "SUFFRAGE_VOTER")).toHaveLength(3);
  expect(members.filter((member) => member.spare)).toHaveLength(2);
  for (const place of running.places) {
    expect((await memberStatus(place.httpPort)).clusterUuid).toBe(clusterUuid);
    const held = await indicesOf(place);
    expect(written.filter((name) => !held.has(name))).toEqual([]);
  }
}, 240_000);
