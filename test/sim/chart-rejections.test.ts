/** The mode `chart` compares a rejection with the facts at the time of the Job's last call. */
import { expect, it } from "vitest";

import { FatalError, refusedExit } from "../../src/common/base/errors.js";
import { claimOf } from "../../src/tools/hooks/master-facts.js";
import { ChartChecker, isJustified } from "./chart/chart-checker.js";
import { type Ending, Job } from "./chart/job.js";
import { revisionOf } from "./chart/revisions.js";
import { type Master, podNameOf, Workloads } from "./chart/workloads.js";
import { streamOf } from "./seeded.js";
import { drawSiteConfig } from "./site/config.js";
import type { RaftMachine } from "./site/raft-machine.js";
import { Site } from "./site/site.js";

const values = {
  mode: "raft",
  raftCount: 3,
  join: false,
  finishUpgrade: false,
  template: 0,
} as const;

it.each([
  ["accepts a reason that ends after the last call", ["add", "read", "remove"], true],
  ["reports a reason that ends before the last call", ["add", "read", "remove", "read"], false],
  ["reports a reason that begins after the last call", ["read", "add"], false],
] as const)("%s", async (_, steps, expected) => {
  const site = new Site(1, { ...drawSiteConfig(1), mastersCount: 3, dataNodesCount: 0 });
  const workloads = new Workloads(site);
  const machine = workloads.machines[2] as RaftMachine;
  const job = new Job(revisionOf(values, 2), streamOf(1, "job"), {
    site,
    workloads,
    checker: new ChartChecker(site, workloads),
    faults: { lossRate: 0, unreachable: new Set<Master>() },
  });

  const running = job.run(async ({ objects }) => {
    for (const step of steps) {
      if (step === "read") await objects.read();
      else if (step === "add") workloads.leaveVolume(machine, machine.disk);
      else workloads.claims.delete(machine);
    }
    throw new FatalError(refusedExit, `kubectl delete pvc ${claimOf(podNameOf(machine))}`);
  });
  await site.pass(1000);

  const { error, facts } = (await running) as Exclude<Ending, string>;
  expect(facts && isJustified(error, values, facts)).toBe(expected);
});
