/**
 * A long-lived planner skips the indices that it cannot improve, whereas a new planner checks all
 * indices. Random histories test that the long-lived planner misses no move and no role change.
 */
import { expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../../../src/common/base/random.js";
import type { FeedItem } from "../../../../../src/master/placement/balancer/planner-port.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import { pick } from "../../../../sim/seeded.js";
import { type NodeTraits, PlannedCluster } from "../../../../support/placement/planned-cluster.js";
import {
  carryOut,
  plannerOf,
  planToEnd,
  settle,
} from "../../../../support/placement/random-clusters.js";

const eventsPerHistory = 20;
/** Smaller copies have almost no weight in the balance. */
const unitBytes = limits.weighedBytesMin;
const diskBytes = 1_000 * unitBytes;
const allocation = "cluster.routing.allocation";

export function describeHistories(seeds: readonly number[]): void {
  it("a long-lived planner leaves no move to a new planner", { timeout: 300_000 }, () => {
    const failures: string[] = [];
    const kinds = new Set<string>();
    let movesCount = 0;
    for (const seed of seeds) {
      const random = createRandom(seed);
      const history = new History(random);
      const { cluster } = history;
      const planner = plannerOf(cluster);
      for (let eventNo = 1; eventNo <= eventsPerHistory; eventNo += 1) {
        const event = pick(random, history.events);
        planner.feed(history[event]());
        if (random.below(8) === 0) {
          // The next event cancels a search.
          planner.begin({ nowMs: 0 });
          planner.step(1 + random.below(500));
          continue;
        }
        const { moves } = planToEnd(planner);
        for (const { kind, cause } of moves) kinds.add(`${kind} ${cause}`);
        const some = moves.filter(() => random.below(2) === 0);
        carryOut(cluster, planner, some);
        // The next event interrupts the execution of a plan.
        if (random.below(8) === 0) continue;
        // `settle` throws if the planner does not stop moving copies.
        movesCount += settle(cluster, planner).length;
        const [missed] = planToEnd(plannerOf(cluster)).moves;
        if (missed === undefined) continue;
        const where = `seed ${String(seed)}, event ${String(eventNo)} (${event})`;
        failures.push(`${where}: ${missed.kind} ${missed.cause} in ${missed.indexName}`);
        break;
      }
    }
    expect(failures).toEqual([]);
    expect(movesCount).toBeGreaterThan(5 * seeds.length);
    expect([...kinds].sort()).toEqual([
      "place place",
      "relocate balance",
      "relocate must_leave",
      "swap balance",
    ]);
  });
}

/** After these events, the planner checks all indices. They are rare, because that hides bugs. */
const topologyEvents = ["addNode", "loseOrReturnNode", "toggleIntent", "changeSettings"] as const;
const otherEvents = [
  "addIndex",
  "addSkewedIndex",
  "addIndexPerNode",
  "deleteIndex",
  "resizeIndex",
  "changeDisks",
  "changeCpus",
  "toggleBalancing",
] as const;
type EventName = (typeof topologyEvents | typeof otherEvents)[number];

/** Each event is a method that changes the cluster and returns the changes for the planner. */
class History {
  readonly cluster = new PlannedCluster();
  /** Each history has its own mix of events. An event with more entries is more frequent. */
  readonly events: readonly EventName[];
  readonly #random: Random;
  readonly #tiers: readonly string[];
  #indicesCount = 0;

  constructor(random: Random) {
    this.#random = random;
    this.#tiers = this.#oneIn(2) ? ["hot", "cold"] : ["hot"];
    this.events = [
      ...new Array<EventName>(2).fill("addIndexPerNode"),
      ...topologyEvents.filter(() => this.#oneIn(4)),
      ...otherEvents.flatMap((name) => new Array<EventName>(pick(random, [0, 1, 6])).fill(name)),
    ];
    this.cluster.addNodes(2 + random.below(4), (i) => this.#nodeTraits(i));
    this.changeSettings();
  }

  addNode(): FeedItem[] {
    const { size } = this.cluster.nodes;
    return this.cluster.addNode(`new${String(size)}`, this.#nodeTraits(size));
  }

  loseOrReturnNode(): FeedItem[] {
    const lost = [...this.cluster.nodes.values()].find(({ status }) => status === "offline");
    if (lost !== undefined) return this.cluster.returnNode(lost.nodeId);
    return this.cluster.loseNode(pick(this.#random, this.#nodeIds()));
  }

  toggleIntent(): FeedItem[] {
    const [intent] = this.cluster.intents.values();
    if (intent !== undefined) return this.cluster.clearIntent(intent.kind, intent.nodeId);
    const [nodeId = "", replacementId] = this.#drawNodeIds(2);
    if (replacementId === undefined || this.#oneIn(2)) {
      return this.cluster.setIntent("drain", nodeId);
    }
    return this.cluster.setIntent("replace", nodeId, replacementId);
  }

  changeSettings(): FeedItem[] {
    const copiesMax = String(8 + this.#random.below(24));
    this.cluster.settings = {
      [`${allocation}.allow_rebalance`]: pick(this.#random, [
        "always",
        "indices_primaries_active",
        "indices_all_active",
      ]),
      ...(this.#oneIn(4) && { [`${allocation}.awareness.attributes`]: "zone" }),
      ...(this.#oneIn(4) && { [`${allocation}.total_shards_per_node`]: copiesMax }),
      ...(this.#oneIn(12) && { "cluster.routing.rebalance.enable": "none" }),
    };
    return [{ kind: "settings", settings: this.cluster.settings }];
  }

  addIndex(): FeedItem[] {
    return this.#addUnassignedIndex(this.#nextName(), this.#shardsCount(), this.#random.below(3));
  }

  addSkewedIndex(): FeedItem[] {
    const nodeIds = this.#drawNodeIds(1 + this.#random.below(3));
    return this.#addIndexOn(nodeIds, this.#shardsCount(), this.#random.below(nodeIds.length));
  }

  /** Adds skewed indices without changing the differences between the totals of the nodes. */
  addIndexPerNode(): FeedItem[] {
    const shardsCount = this.#shardsCount();
    return this.#nodeIds().flatMap((nodeId) => this.#addIndexOn([nodeId], shardsCount, 0));
  }

  deleteIndex(): FeedItem[] {
    const names = [...this.cluster.indices.keys()];
    return names.length === 0 ? [] : this.#delete(pick(this.#random, names));
  }

  resizeIndex(): FeedItem[] {
    const indices = [...this.cluster.indices.values()];
    if (indices.length === 0) return [];
    const { name, shards } = pick(this.#random, indices);
    const bytes = pick(this.#random, [0, 0.1, 1, 4]) * unitBytes;
    return shards.map(({ number }) => this.cluster.setSize(name, number, Math.floor(bytes)));
  }

  changeDisks(): FeedItem[] {
    // The low watermark is at 850 units, and the high watermark at 900.
    const usedBytes = pick(this.#random, [500, 500, 848, 870, 870, 910]) * unitBytes;
    return this.#drawNodeOrTier().flatMap((nodeId) => {
      this.cluster.disks.set(nodeId, { totalBytes: diskBytes, usedBytes });
      return this.#statsOf(nodeId);
    });
  }

  changeCpus(): FeedItem[] {
    if (this.#oneIn(2)) {
      return this.#setCpus(this.#drawNodeOrTier(), pick(this.#random, [10, 65, 95]));
    }
    // The hot nodes are busy, and the cold nodes determine if the mean usage is high too.
    return [
      ...this.#setCpus(this.#nodeIds("hot"), 95),
      ...this.#setCpus(this.#nodeIds("cold"), pick(this.#random, [10, 80])),
    ];
  }

  /** An unassigned primary prevents balancing, unless `allow_rebalance` is `always`. */
  toggleBalancing(): FeedItem[] {
    const name = "unassigned";
    if (this.cluster.indices.has(name)) return this.#delete(name);
    const custom = { "index.routing.allocation.enable": "none" };
    return this.cluster.addIndex(name, 1, { custom });
  }

  #setCpus(nodeIds: readonly string[], cpuPercent: number): FeedItem[] {
    return nodeIds.flatMap((nodeId) => {
      this.cluster.cpuLoad.set(nodeId, { cpuPercent, searchPerSec: 0, indexingPerSec: 0 });
      return this.#statsOf(nodeId);
    });
  }

  /** Omits the `ready` item, which would make the planner check all indices. */
  #statsOf(nodeId: string): FeedItem[] {
    return this.cluster.statsItems(nodeId).filter(({ kind }) => kind === "stats");
  }

  #drawNodeOrTier(): string[] {
    return this.#oneIn(3) ? this.#drawNodeIds(1) : this.#nodeIds(pick(this.#random, this.#tiers));
  }

  #addUnassignedIndex(name: string, shardsCount: number, replicas: number): FeedItem[] {
    const hasLimit = this.#oneIn(10);
    return this.cluster.addIndex(name, shardsCount, {
      replicas,
      tier: this.#oneIn(4) ? pick(this.#random, this.#tiers) : "",
      custom: hasLimit ? { "index.routing.allocation.total_shards_per_node": "3" } : {},
      // Time does not pass, because a new planner intentionally restarts the wait for a lost node.
      delayedTimeoutMs: pick(this.#random, [0, 60_000]),
    });
  }

  #addIndexOn(nodeIds: string[], shardsCount: number, replicas: number): FeedItem[] {
    const name = this.#nextName();
    this.#addUnassignedIndex(name, shardsCount, replicas);
    this.cluster.placeAll(this.#random, nodeIds, name);
    const index = assertDefined(this.cluster.indices.get(name), "the index exists");
    return [{ kind: "index", index }];
  }

  #delete(indexName: string): FeedItem[] {
    this.cluster.indices.delete(indexName);
    return [{ kind: "indexGone", indexName }];
  }

  #nodeTraits(i: number): NodeTraits {
    return {
      tier: this.#tiers[i % this.#tiers.length] ?? "",
      labels: { zone: `z${String(i % 2)}` },
      maxShards: this.#oneIn(8) ? 8 + this.#random.below(24) : 0,
    };
  }

  /** Returns the healthy nodes of a tier, or of all tiers. */
  #nodeIds(tier?: string): string[] {
    return [...this.cluster.nodes.values()]
      .filter(({ status }) => status === "healthy")
      .filter(({ attributes }) => tier === undefined || attributes.storageTier === tier)
      .map(({ nodeId }) => nodeId);
  }

  #drawNodeIds(countMax: number): string[] {
    const nodeIds = this.#nodeIds();
    return [...new Set(Array.from({ length: countMax }, () => pick(this.#random, nodeIds)))];
  }

  /** The planner visits indices by name, so the random prefix varies their order. */
  #nextName(): string {
    this.#indicesCount += 1;
    return `${pick(this.#random, ["a", "b", "c"])}${String(this.#indicesCount)}`;
  }

  #shardsCount(): number {
    return 1 + this.#random.below(8);
  }

  #oneIn(count: number): boolean {
    return this.#random.below(count) === 0;
  }
}
