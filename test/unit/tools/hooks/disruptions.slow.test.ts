/** The webhook with the real API handlers, controller and data nodes, in virtual time. */
import { expect, it } from "vitest";

import { createRandom, type Random } from "../../../../src/common/base/random.js";
import { pause } from "../../../../src/common/host/pause.js";
import { type DataPod, Disruptions } from "../../../../src/tools/hooks/disruptions.js";
import { Masters } from "../../../../src/tools/hooks/masters.js";
import { respondTo } from "../../../../src/tools/hooks/reviews.js";
import { isActive } from "../../../../src/common/model/model.js";
import { casesCount } from "../../../support/cases.js";
import { clientOf } from "../../../support/cli/simulated-admin.js";
import { inBackground } from "../../../support/cli/simulated-rollout.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";
import {
  requestIndex,
  runCommand,
  setIntent,
  startIndex,
  startNode,
  stopNode,
} from "../../../support/devnode/operator-actions.js";

let idsCount = 0;

function podOf(name: string, more: Partial<DataPod> = {}): DataPod {
  return { name, nodeId: name, isReady: true, isTerminating: false, ...more };
}

function webhookOf(cluster: DevNodeCluster, terminating = new Set<string>()): Disruptions {
  return new Disruptions({
    clock: cluster.clock,
    restartMs: 1_800_000,
    newId: () => String((idsCount += 1)),
    withMasters: (work) => work(new Masters(clientOf(cluster))),
    findPod: (name) => Promise.resolve(podOf(name, { isTerminating: terminating.has(name) })),
  });
}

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

/** Evicts its pod again and again. An allowed eviction takes effect seconds later. */
async function evictRepeatedly(
  cluster: DevNodeCluster,
  nodeId: string,
  scene: { random: Random; webhooks: readonly Disruptions[]; terminating: Set<string> },
  onEvicted: () => void,
): Promise<never> {
  const { random, webhooks, terminating } = scene;
  const node = cluster.node(nodeId);
  for (;;) {
    await pause(cluster.clock, 2000 - (cluster.clock.monotonicMs() % 2000) + random.below(10));
    const webhook = webhooks.at(random.below(4) === 0 ? -1 : 0);
    const pod = podOf(nodeId, { isReady: true });
    // An update that starts at the same moment in another webhook is not checked against this one.
    const isUpdate = random.below(3) === 0 && webhooks.length === 1;
    const review = isUpdate
      ? webhook?.reviewDeletion(pod, true)
      : webhook?.reviewEviction(pod, false);
    if ((await review?.catch(String)) !== undefined) continue;
    terminating.add(nodeId);
    await pause(cluster.clock, random.below(4000));
    if (random.below(3) === 0) node.crash();
    else await node.stop();
    terminating.delete(nodeId);
    onEvicted();
    await pause(cluster.clock, random.below(90_000));
    inBackground(node.start());
    await pause(cluster.clock, 1000);
  }
}

const seeds = Array.from({ length: casesCount({ all: 6, long: 200 }) }, (_, at) => at + 1);

it.each(seeds)(
  "the admission webhook keeps each shard available during random pod evictions and rolling updates (seed %i)",
  async (seed) => {
    const random = createRandom(seed);
    const machine = { equipment: { recoveryMs: random.below(8000) } };
    const cluster = await DevNodeCluster.upgraded(3 + random.below(3), machine, seed);
    await startIndex(cluster, "books", 1 + random.below(5), 1 + random.below(2));
    const terminating = new Set<string>();
    // During an update of the webhook, two processes run.
    const webhooks = Array.from({ length: 1 + (seed % 2) }, () => webhookOf(cluster, terminating));
    let evictionsCount = 0;
    for (const nodeId of cluster.nodes.keys()) {
      const scene = { random, webhooks, terminating };
      inBackground(evictRepeatedly(cluster, nodeId, scene, () => (evictionsCount += 1)));
    }
    const isDown = (): boolean =>
      cluster.plane.fixture
        .index("books")
        .shards.some(
          ({ copies }) => !copies.some((copy) => isActive(copy) && cluster.node(copy.nodeId).isUp),
        );
    for (let step = 0; step < 200; step += 1) {
      for (const one of webhooks) inBackground(one.endAnnouncements().catch(() => undefined));
      const hasLeader = random.below(30) !== 0;
      if (hasLeader !== cluster.plane.leader().isSelf) cluster.plane.setLeading(hasLeader);
      expect(await cluster.clock.advanceUntil(isDown, 2000), `step ${step}`).toBe(false);
    }
    expect(evictionsCount).toBeGreaterThan(3);
  },
);
