/** Nodes stay sorted by their copies while single copies are added and removed. */
import { describe, expect, it } from "vitest";
import { LoadOrder } from "../../../../../src/master/placement/view/load-order.js";
import { noLeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import { Loads } from "../../../../../src/master/placement/view/loads.js";
import { compareStrings } from "../../../../../src/common/base/sorted.js";
import { createRandom, type Random } from "../../../../../src/common/base/random.js";
import { AllocationDriver } from "../../../../support/data-nodes/allocation-driver.js";
import { indexCreate, nodeOffline, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const nodes = StateFixture.withNodes(12).state.nodes.sortedValues();

/** Reference implementation: sorts all of them again. */
function sortedIds(copiesOn: (nodeId: string) => number, of = nodes): string[] {
  const ids = of.map(({ nodeId }) => nodeId);
  return ids.sort((a, b) => copiesOn(a) - copiesOn(b) || compareStrings(a, b));
}

function idsOf(order: LoadOrder): string[] {
  return order.slice(0, 100).map(({ nodeId }) => nodeId);
}

/** Copies by node, and one change after the other. */
class Counts {
  readonly #copies: Map<string, number>;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
    this.#copies = new Map(nodes.map(({ nodeId }) => [nodeId, random.below(5)]));
  }

  readonly on = (nodeId: string): number => this.#copies.get(nodeId) ?? 0;

  change(mostCount: number): readonly [nodeId: string, by: number] {
    const nodeId = `n${String(1 + this.#random.below(12))}`;
    const count = 1 + this.#random.below(mostCount);
    const by = this.#random.below(2) === 0 && this.on(nodeId) >= count ? -count : count;
    this.#copies.set(nodeId, this.on(nodeId) + by);
    return [nodeId, by];
  }
}

describe("the list of nodes sorted by number of shard copies", () => {
  it("stays sorted while single copies are added and removed", () => {
    for (let seed = 1; seed <= 8; seed += 1) {
      const counts = new Counts(createRandom(seed));
      const order = LoadOrder.of(nodes, counts.on);
      for (let step = 0; step < 200; step += 1) {
        const [nodeId, by] = counts.change(1);
        order.count(nodeId, by > 0 ? 1 : -1);
        const ids = idsOf(order);
        const copies = ids.map(counts.on);
        expect(copies).toEqual([...copies].sort((a, b) => a - b));
        expect(new Set(ids).size).toBe(12);
      }
      order.count("stranger", 1);
      expect(order.slice(3, 5)).toHaveLength(2);
    }
  });

  it("equals a full sort after every incremental update, with ties broken by node ID", () => {
    for (let seed = 1; seed <= 8; seed += 1) {
      const counts = new Counts(createRandom(seed));
      const order = LoadOrder.of([...nodes].reverse(), counts.on);
      for (let step = 0; step < 200; step += 1) {
        order.countSorted(...counts.change(4));
        expect(idsOf(order)).toEqual(sortedIds(counts.on));
      }
      order.countSorted("stranger", 1);
      const before = idsOf(order);
      order.copy().count("n1", 1);
      expect(idsOf(order)).toEqual(before);
    }
  });
});

describe("the list of candidate nodes for shard placement", () => {
  it("stays sorted by load while the cluster changes randomly", () => {
    for (let seed = 1; seed <= 15; seed += 1) {
      const random = createRandom(seed);
      const cluster = new StateFixture();
      cluster.isThorough = false;
      const life = new AllocationDriver(cluster);
      for (let n = 1; n <= 6; n += 1) life.apply(nodeRegister(`n${String(n)}`));
      // Here the list outlives changes of its nodes: only the loads count, whichever caller reads
      // it.
      const listed = life.view.dataNodes;
      for (let step = 0; step < 30; step += 1) {
        happen(random, life);
        const loads = new Loads(life.view, noLeaderStats);
        if (random.below(2) === 0) {
          const nodeId = `n${String(1 + random.below(6))}`;
          loads.place({ nodeId, indexName: "x", key: "x/0", primary: true, empty: true });
        }
        const ids = idsOf(loads.orderOf(listed));
        expect(ids).toEqual(sortedIds((nodeId) => loads.expected(nodeId), [...listed]));
        life.planAndApply();
      }
    }
  });
});

function happen(random: Random, life: AllocationDriver): void {
  const nodeId = `n${String(1 + random.below(6))}`;
  const name = `i${String(random.below(3))}`;
  switch (random.below(6)) {
    case 0: {
      const incarnation = life.view.state.nodes.get(nodeId)?.incarnation ?? 0;
      life.apply(nodeOffline(nodeId, { incarnation }));
      return;
    }
    case 1:
      life.apply(nodeRegister(nodeId));
      return;
    case 2:
    case 3:
      life.apply(indexCreate(name, { numberOfShards: 1 + random.below(9), numberOfReplicas: 1 }));
      return;
    case 4:
      life.apply({ kind: "index.delete", name });
      return;
    default:
      for (const copy of life.recoveringCopies())
        if (random.below(2) === 0) life.completeRecovery(copy);
  }
}
