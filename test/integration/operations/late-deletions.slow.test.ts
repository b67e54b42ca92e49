/** The hour that an operator has after a mistake in a lifecycle policy, in virtual time. */
import { beforeEach, describe, expect, it } from "vitest";

import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  callMaster,
  findingsOf,
  requestIndex,
  runCommand,
} from "../../support/devnode/operator-actions.js";

const minuteMs = 60_000;
let cluster: DevNodeCluster;

async function keepFor(age: string): Promise<void> {
  const states = [
    { name: "new", transitions: [{ state_name: "old", conditions: { min_index_age: age } }] },
    { name: "old", actions: [{ delete: {} }] },
  ];
  const json = JSON.stringify({ policy: { default_state: "new", states } });
  await callMaster(cluster, "PutLifecyclePolicy", { name: "expiry", policy_json: json });
}

async function admin(line: string): Promise<string> {
  const { exit, output } = await runCommand(cluster, line);
  expect(exit, output).toBe(0);
  return output;
}

async function existsAfter(minutes: number): Promise<boolean> {
  await cluster.clock.advance(minutes * minuteMs);
  return cluster.state.indices.has("logs");
}

describe.each([
  {
    mistake: "30d was changed to 30m",
    prepare: () => keepFor("30d").then(() => admin("lifecycle add expiry logs")),
    make: () => keepFor("30m"),
  },
  {
    mistake: "a policy was added to an old index",
    prepare: () => keepFor("30m"),
    make: () => admin("lifecycle add expiry logs"),
  },
])("after $mistake", ({ prepare, make }) => {
  beforeEach(async () => {
    cluster = await DevNodeCluster.upgraded(0);
    await requestIndex(cluster, "logs", 1, 0);
    await prepare();
    expect(await existsAfter(31)).toBe(true);
    await make();
    expect(await existsAfter(59)).toBe(true);
  });

  it("the index is deleted after an hour, as the finding and the plan say", async () => {
    const { findings } = await findingsOf(cluster);
    const [time] = /\S+Z(?= +in \d+ s +delete)/.exec(await admin("lifecycle plan")) ?? [];
    const finding = findings.find(({ kind }) => kind === "late_deletion");
    expect(finding?.text).toBe(`Policy expiry will delete 1 index (logs), at ${String(time)}`);
    expect(await existsAfter(1.1)).toBe(false);
  });

  it("a correction in the last minute saves the index", async () => {
    await keepFor("30d");
    expect(await existsAfter(90)).toBe(true);
  });

  it("'lifecycle stop' saves the index, and 'lifecycle start' gives another hour", async () => {
    await admin("lifecycle stop");
    expect(await existsAfter(30)).toBe(true);
    await admin("lifecycle start");
    expect([await existsAfter(59), await existsAfter(2)]).toEqual([true, false]);
  });
});
