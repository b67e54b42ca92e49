/** The message of a yellow index says how many replicas have no node, and why. */
import { beforeEach, expect, it } from "vitest";

import { KubectlHarness } from "../../../../support/kubernetes/kubectl-harness.js";

let kubectl: KubectlHarness;

beforeEach(async () => {
  kubectl = await KubectlHarness.start(3);
  kubectl.create("books", { shards: 2, replicas: 2 });
  await kubectl.pass(5_000);
});

async function messageWith(replicas: number): Promise<string | undefined> {
  kubectl.patch("books", { spec: { replicas } });
  await kubectl.pass(5_000);
  return kubectl.status("books").message;
}

async function set(key: string, value: string): Promise<void> {
  await kubectl.leader.propose({ kind: "cluster.settings", changes: { [key]: value } });
  await kubectl.pass(5_000);
}

it("a QuidditchIndex's status reports that there are too few nodes for its replicas", async () => {
  expect(await messageWith(7)).toMatch(/^10 of 14 replicas unassigned; .* only 3 data nodes/);
  expect(kubectl.condition("books", "Ready")).toBe("True PrimariesActive");
  expect(kubectl.condition("books", "Synced")).toBe("True InForce");
  expect(await messageWith(2)).toBe("");
});

it("the index status names the setting that blocks the allocation of replicas", async () => {
  await messageWith(7);
  kubectl.writes.length = 0;
  await set("cluster.routing.allocation.enable", "all");
  await kubectl.pass(60_000);
  expect(kubectl.writes.filter(({ what }) => what.includes("indices"))).toEqual([]);
  await set("cluster.routing.allocation.enable", "none");
  expect(kubectl.status("books").message).toMatch(/^10 of 14 .*allocation.enable=none/);
});

it("an auto-generated QuidditchIndex resource reports unassigned replicas in its status", async () => {
  await kubectl.leader.createIndex("logs", { numberOfShards: 1, numberOfReplicas: 3 });
  await kubectl.pass(5_000);
  expect(kubectl.status("logs").message).toMatch(/^1 of 3 replicas unassigned; .* only 3 data/);
});

it("the index status counts the replicas of a lost node as unassigned", async () => {
  kubectl.leader.node("n2").condition = "dead";
  await kubectl.pass(60_000);
  expect(kubectl.status("books").message).toMatch(/^2 of 4 replicas unassigned; .*shard explain/);
});
