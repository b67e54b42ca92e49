/** The webhook with the real API handlers, controller and data nodes, in virtual time. */
import { expect, it } from "vitest";

import type { DataPod } from "../../../../src/tools/hooks/disruptions.js";
import { respondTo } from "../../../../src/tools/hooks/reviews.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";
import {
  requestIndex,
  runCommand,
  setIntent,
  startIndex,
  startNode,
  stopNode,
} from "../../../support/devnode/operator-actions.js";
import { seedRange } from "../../../support/seed-range.js";
import { describeRandomEvictions, podOf, webhookOf } from "./disruptions.suite.js";

async function startPair(): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "books", 1, 1);
  return cluster;
}

it("the admission webhook allows a dry-run eviction and records nothing in the cluster state", async () => {
  const cluster = await startPair();
  const review = webhookOf(cluster).reviewEviction(podOf("n1"), true);
  expect(await cluster.runUntilDone(review)).toBeUndefined();
  expect(cluster.state.intents.size).toBe(0);
});

it("the admission webhook denies the eviction of a ready pod whose data node is not registered", async () => {
  const cluster = await startPair();
  const review = (pod: DataPod): Promise<string | undefined> =>
    cluster.runUntilDone(webhookOf(cluster).reviewEviction(pod, false));
  expect(await review(podOf("other"))).toContain("quidditch.io/node-id");
  expect(await review(podOf("other", { isReady: false }))).toBeUndefined();
});

it.each([
  ["clears", "keeps running", [], 0],
  ["keeps", "is still terminating", ["n1"], 1],
])(
  "the admission webhook %s its record of an allowed eviction if the pod %s",
  async (_verb, _why, terminating, count) => {
    const cluster = await startPair();
    const webhook = webhookOf(cluster, new Set(terminating));
    await cluster.runUntilDone(webhook.reviewEviction(podOf("n1"), false));
    await cluster.runUntilDone(webhook.endAnnouncements());
    expect(await cluster.runUntilDone(webhook.reviewEviction(podOf("n2"), false))).toContain(
      "[books][0]",
    );
    await cluster.clock.advance(61_000);
    await cluster.runUntilDone(webhook.endAnnouncements());
    await cluster.clock.advance(2000);
    expect(cluster.state.intents.size).toBe(count);
  },
);

it("the admission webhook protects a shard's last live copy from rolling updates, but not from manual pod deletion", async () => {
  const cluster = await startPair();
  const webhook = webhookOf(cluster);
  await cluster.runUntilDone(webhook.reviewEviction(podOf("n1"), false));
  await stopNode(cluster, "n1");
  expect(await cluster.runUntilDone(webhook.reviewDeletion(podOf("n2"), true))).toContain(
    "[books][0]",
  );
  expect(await cluster.runUntilDone(webhook.reviewDeletion(podOf("n2"), false))).toBeUndefined();
});

it("the admission webhook blocks a rolling update of a draining node with a shard's last live copy", async () => {
  const cluster = await startPair();
  await setIntent(cluster, "drain", "n2");
  await stopNode(cluster, "n1");
  const review = webhookOf(cluster).reviewDeletion(podOf("n2"), true);
  expect(await cluster.runUntilDone(review)).toContain("[books][0]");
});

it("the admission webhook lets a rolling update continue as soon as the restarted data pod is back", async () => {
  const cluster = await startPair();
  const webhook = webhookOf(cluster);
  await cluster.runUntilDone(webhook.reviewDeletion(podOf("n2"), true));
  await stopNode(cluster, "n2");
  await startNode(cluster, "n2");
  expect(await cluster.runUntilDone(webhook.reviewDeletion(podOf("n1"), true))).toBeUndefined();
});

it("the admission webhook allows a rolling update of the only data pod despite unassigned replicas", async () => {
  const cluster = await DevNodeCluster.upgraded(1);
  await requestIndex(cluster, "books", 1, 1);
  await cluster.clock.advance(5000);
  const review = webhookOf(cluster).reviewDeletion(podOf("n1"), true);
  expect(await cluster.runUntilDone(review)).toBeUndefined();
});

it("the admission webhook's cleanup keeps an administrator's record of a planned node restart", async () => {
  const cluster = await startPair();
  await runCommand(cluster, "node restart n1 --expires 1h");
  const webhook = webhookOf(cluster);
  await cluster.runUntilDone(webhook.reviewDeletion(podOf("n1"), false));
  await stopNode(cluster, "n1");
  await startNode(cluster, "n1");
  await cluster.runUntilDone(webhook.endAnnouncements());
  expect(cluster.state.intents.sortedValues()).toMatchObject([{ owner: "eve" }]);
});

it.each([
  ["denies a pod eviction", { subResource: "eviction" }, { allowed: false, status: { code: 429 } }],
  ["allows a pod deletion", {}, { allowed: true }],
])("the admission webhook %s if the pod lookup fails", async (_, fields, response) => {
  const deps = {
    disruptions: webhookOf(await DevNodeCluster.upgraded(0)),
    findPod: () => Promise.reject(new Error("no response")),
    say: () => undefined,
  };
  expect(await respondTo({ uid: "u", name: "n1", ...fields }, deps)).toMatchObject({ response });
});

describeRandomEvictions(seedRange(1, 6));
