/**
 * A leader that checks only marked shards acts like one that checks all shards: after any history,
 * no other shard needs an order, an event or a list entry.
 */
import { expect, it } from "vitest";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import type { DataNodeClient } from "../../../../src/master/leader/requests/data-node-calls.js";
import { limits as leaderLimits } from "../../../../src/master/leader/limits.js";
import type { Assignment } from "../../../../src/master/state/commands/shard-assign.js";
import {
  type Capability,
  formerPrimaries,
  type NodeStatus,
} from "../../../../src/common/model/model.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { FakeDataNode } from "../../../support/data-nodes/fake-data-node.js";
import { ManualLeader } from "../../../support/data-nodes/manual-leader.js";
import { indexCreate, nodeOffline, nodeRegister } from "../../../support/state/commands.js";

const names = ["a", "b", "c", "d"];

/** One cluster to which anything may happen. */
class RandomHistory {
  readonly #random: Random;
  readonly #clock = VirtualClock.repeatable(1_000_000);
  readonly #plane = FakeControlPlane.withInvariantChecks();
  readonly #nodes: FakeDataNode[] = [];
  leader: ManualLeader;
  /** Reports that are on their way. */
  readonly #reports: (() => void)[] = [];
  /** Keys of copies that recover, with their nodes. */
  readonly #recovering: (() => void)[] = [];
  #processes = 0;
  /** True if answers to orders are lost. */
  isLossy = true;

  constructor(seed: number) {
    this.#random = createRandom(seed);
    this.#plane.fixture.isThorough = false;
    this.#plane.fixture.ok({ kind: "cluster.init", clusterUuid: "c1", clusterName: "test" });
    for (let n = 0; n < 5; n += 1) {
      const node = new FakeDataNode(`n${String(n)}`, 9_400 + n, n < 3);
      node.onRecovery = ({ indexName, shard }) => {
        this.#recovering.push(() => {
          if (node.condition === "up") node.completeRecovery(`${indexName}/${String(shard)}`);
        });
      };
      this.#nodes.push(node);
    }
    this.leader = this.#lead();
  }

  async begin(): Promise<void> {
    for (const node of this.#nodes) await this.#register(node);
  }

  async step(): Promise<void> {
    await pick(this.#random, this.#events)(
      pick(this.#random, this.#nodes),
      pick(this.#random, names),
    );
    await this.leader.settle();
    expect(this.leader.overlooked()).toEqual([]);
  }

  /** Faults stop, and every node reports its copies. */
  async calmDown(): Promise<void> {
    this.isLossy = false;
    for (const node of this.#nodes) {
      if (node.condition !== "up") {
        node.restart();
        await this.#register(node);
      }
      await this.#judge(node, "healthy");
    }
    for (let round = 0; round < 40; round += 1) {
      this.#clock.nowMs += 20_000;
      for (const end of this.#recovering.splice(0)) end();
      for (const { nodeId } of this.#nodes) (await this.leader.requestReport(nodeId))();
      await this.leader.settle();
      await this.leader.assignCopies();
      await this.leader.settle();
    }
  }

  /** Shards that a node holds for no reason that the state knows, or lacks though it has them. */
  differences(): string[] {
    const { nodes, indices } = this.#plane.fixture.state;
    return this.#nodes.flatMap(({ nodeId, loadedShardKeys: shards }) => {
      const dangling = nodes.get(nodeId)?.dangling ?? [];
      const there = new Set(dangling.map((one) => keyOf(one.indexName, one.shard)));
      // A copy that was or may be replaced is removed only when another copy is complete.
      const replaced = new Set<string>();
      for (const index of indices.values()) {
        for (const shard of index.shards) {
          const key = keyOf(index.name, shard.number);
          const isHere = (one: { readonly nodeId: string }): boolean => one.nodeId === nodeId;
          const assigned = shard.copies.filter((one) => one.state !== "UNASSIGNED");
          if (assigned.some(isHere)) there.add(key);
          const old = [...shard.copies, ...shard.superseded, ...formerPrimaries(shard)];
          if (old.some(isHere)) replaced.add(key);
        }
      }
      const lacking = [...there].filter((key) => !shards.includes(key));
      const unknown = shards.filter((key) => !there.has(key) && !replaced.has(key));
      return [
        ...lacking.map((key) => `${nodeId} lacks ${key}`),
        ...unknown.map((key) => `${nodeId} holds ${key}`),
      ];
    });
  }

  /** Possible events. An event listed twice is twice as likely. */
  readonly #events: readonly ((node: FakeDataNode, name: string) => Promise<void> | void)[] = [
    (_, name) => this.#create(name),
    (_, name) => this.#create(name),
    (_, name) => this.#propose({ kind: "index.delete", name }),
    (_, name) => {
      const patch = { numberOfReplicas: this.#random.below(3) };
      return this.#propose({ kind: "index.settings", name, patch });
    },
    (node) => this.#lose(node),
    (node) => this.#bringBack(node),
    (node, name) => {
      if (!node.capable && node.condition === "up")
        node.addUnrequestedShard(name, this.#random.below(3));
    },
    (node) => this.#ask(node),
    (node) => this.#ask(node),
    () => {
      for (const arrive of this.#reports.splice(0)) arrive();
    },
    () => {
      for (const end of this.#recovering.splice(0)) if (this.#random.below(3) > 0) end();
    },
    () => {
      this.#clock.nowMs += this.#random.below(5_000);
    },
    (node, name) => this.#decide(name, node.nodeId),
    (node, name) => this.#decide(name, node.nodeId),
    () => this.leader.assignCopies(),
    () => {
      if (this.#random.below(6) > 0) return;
      this.leader.close();
      this.leader = this.#lead();
    },
  ];

  #create(name: string): Promise<void> {
    const numberOfShards = 1 + this.#random.below(3);
    const numberOfReplicas = this.#random.below(3);
    const tiering = { defaultTier: "", tierRules: {} };
    return this.#propose(indexCreate(name, { numberOfShards, numberOfReplicas, tiering }));
  }

  /** A node is gone, or only seems so. */
  #lose(node: FakeDataNode): Promise<void> {
    if (this.#random.below(2) === 0) node.kill();
    return this.#judge(node, pick(this.#random, ["offline", "offline", "degraded"]));
  }

  /** Mostly as a new process, now and then with an empty disk. */
  #bringBack(node: FakeDataNode): Promise<void> {
    if (node.condition !== "up" || this.#random.below(4) === 0) {
      node.kill();
      if (this.#random.below(4) === 0) node.wipe();
      node.restart();
    }
    return this.#random.below(4) > 0 ? this.#register(node) : this.#judge(node, "healthy");
  }

  async #ask(node: FakeDataNode): Promise<void> {
    this.#reports.push(await this.leader.requestReport(node.nodeId));
  }

  async #judge({ nodeId }: FakeDataNode, status: NodeStatus): Promise<void> {
    const { epoch, state } = this.#plane.fixture;
    const incarnation = state.nodes.get(nodeId)?.incarnation ?? 0;
    await this.#propose(nodeOffline(nodeId, { epoch, incarnation, status }));
  }

  /** A request to move, rebuild or abandon a copy. Most are rejected. */
  async #decide(indexName: string, nodeId: string): Promise<void> {
    const random = this.#random;
    const index = this.#plane.fixture.state.indices.get(indexName);
    if (index === undefined) return;
    const shard = pick(random, index.shards);
    const { slot } = pick(random, shard.copies);
    const ref = { indexName, indexUuid: index.uuid, shard: shard.number };
    const base = { ...ref, slot, expectedShardVersion: shard.version };
    const made = { ...base, nodeId, allocationId: this.#plane.fixture.freshId() };
    const assignment: Assignment = pick(random, [
      { ...made, action: "relocate" },
      { ...base, action: "cancel" },
      { ...made, action: "stalePrimary", acceptDataLoss: true },
      { ...made, action: "emptyPrimary", acceptDataLoss: true },
    ]);
    const why = { epoch: 0, reason: "a test", plan: "", origin: "test" };
    await this.#propose({ kind: "shard.assign", ...why, assignments: [assignment] });
  }

  #lead(): ManualLeader {
    return new ManualLeader({
      clock: this.#clock,
      plane: this.#plane,
      random: this.#random,
      dialDataNode: (address) => this.#dial(address),
    });
  }

  #dial(address: string): DataNodeClient {
    const node = this.#nodes.find(({ port }) => address.endsWith(`:${String(port)}`));
    if (node === undefined) throw new Error(`nobody at ${address}`);
    const client = node.client();
    return {
      ...client,
      send: async (order, authority, limits) => {
        const answer = await client.send(order, authority, limits);
        if (!this.isLossy || this.#random.below(5) > 0) return answer;
        return { ok: false, failure: { kind: "timeout", code: 4, message: "no answer in time" } };
      },
    };
  }

  async #register(node: FakeDataNode): Promise<void> {
    this.#processes += 1;
    node.processUuid = node.capable ? `p${String(this.#processes)}` : "";
    const { processUuid, port: grpcPort } = node;
    const capabilities: readonly Capability[] = node.capable ? ["peer_recovery", "fencing"] : [];
    await this.#propose(nodeRegister(node.nodeId, { grpcPort, capabilities, processUuid }));
  }

  async #propose(command: Parameters<FakeControlPlane["propose"]>[0]): Promise<void> {
    await this.#plane.propose(command, { deadlineMs: undefined, origin: "test" });
  }
}

function keyOf(indexName: string, shard: number): string {
  return `${indexName}/${String(shard)}`;
}

function pick<T>(random: Random, list: readonly T[]): T {
  const found = list[random.below(list.length)];
  if (found === undefined) throw new Error("there is something to choose from");
  return found;
}

const seeds = Array.from({ length: 12 }, (_, at) => at + 1);

it.each(seeds)(
  "after random faults, the shards on the data nodes match the cluster state (seed %i)",
  async (seed) => {
    const history = new RandomHistory(seed);
    await history.begin();
    for (let step = 0; step < 150; step += 1) await history.step();
    await history.calmDown();
    expect(history.leader.overlooked()).toEqual([]);
    expect(history.differences()).toEqual([]);
  },
);

it.each([
  ["records the deletion of a relocated shard's old copy", true],
  ["does not record a shard copy as deleted while its node still accepts older leaders", false],
])("a leader with a backlog of shards to check %s", async (_, isFenced) => {
  const plane = FakeControlPlane.withInvariantChecks();
  const { fixture } = plane;
  fixture.ok({ kind: "cluster.init", clusterUuid: "c1", clusterName: "test" });
  for (const nodeId of ["n1", "n2"]) fixture.ok(nodeRegister(nodeId));
  fixture.startedIndex("a", 0);
  fixture.ok(
    fixture.assignCommand("a", { action: "relocate", slot: 0, nodeId: "n2", allocationId: "x" }),
  );
  fixture.start("a", 1);
  const leader = new ManualLeader({
    clock: VirtualClock.repeatable(1_000_000),
    plane,
    random: createRandom(1),
    dialDataNode: () => new FakeDataNode("n1", 9_400, true).client(),
  });
  await leader.settle();
  (await leader.requestReport("n1"))();
  for (const tracker of leader.trackers) {
    if (!isFenced) tracker.heldEpoch = 0;
    tracker.mark("a/0");
    for (let n = 0; n < leaderLimits.reconciledPerIterationCountMax; n += 1) {
      tracker.mark(keyOf("other", n));
    }
  }
  await leader.settle();
  expect(fixture.shard("a").superseded).toHaveLength(isFenced ? 0 : 1);
  leader.close();
});
