/**
 * Gives the shards of a `LeaderFixture` workloads, for tests of load balancing. The nodes report
 * each copy's workload with random errors. Tests judge the balance by the true workloads.
 */
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { shardKey } from "../../../src/master/placement/view/cluster-view.js";
import { isActive, type MoveRecord } from "../../../src/common/model/model.js";
import { keyOf } from "./fake-data-node.js";
import { LeaderFixture } from "./leader-fixture.js";

export const minuteMs = 60_000;
export const hourMs = 3_600_000;
const meanShardBytes = 10 * 2 ** 30;

export class WorkloadModel {
  readonly leader: LeaderFixture;
  /** True workload of one copy, in milliseconds of work per second, by shard key (`logs/0`). */
  readonly workloads: Map<string, number> = new Map<string, number>();
  /** Maximum relative error of a reported workload. */
  noiseRatio = 0.4;
  /** Time to copy a shard of the mean size. */
  recoveryMs = 50;
  readonly #random: Random;
  readonly #bytesByShard = new Map<string, number>();
  readonly #nodeIds: string[] = [];
  /** Sequence number of the last move before `endSetup` returned. */
  #lastSetupMoveSeq = 0;

  private constructor(leader: LeaderFixture, seed: number) {
    this.leader = leader;
    this.#random = createRandom(seed);
  }

  static async withNodes(count: number, seed = 1): Promise<WorkloadModel> {
    const model = new WorkloadModel(await LeaderFixture.start({ isUpgraded: true }), seed);
    const { plane, clock } = model.leader;
    plane.fixture.isThorough = false; // Skips slow checks after each command.
    plane.useClock(clock);
    await model.addNodes(count);
    return model;
  }

  /** Adds nodes n1, n2, … with all features. With `isMeasuring`, they report workloads. */
  async addNodes(
    count: number,
    { isMeasuring = true }: { isMeasuring?: boolean } = {},
  ): Promise<void> {
    const leader = this.leader;
    const hasAllFeatures = true;
    for (let added = 0; added < count; added += 1) {
      const node = leader.createNode(`n${String(this.#nodeIds.length + 1)}`, hasAllFeatures);
      this.#nodeIds.push(node.nodeId);
      node.bytesOf = (shard) => this.#bytesByShard.get(keyOf(shard)) ?? 0;
      node.onRecovery = (shard) => {
        const durationMs = Math.ceil((this.recoveryMs * node.bytesOf(shard)) / meanShardBytes);
        leader.clock.after(durationMs, () => {
          node.completeRecovery(keyOf(shard));
        });
      };
      if (isMeasuring) {
        node.workloadOf = (shard) =>
          this.#trueWorkload(keyOf(shard)) * this.#randomNear(1, this.noiseRatio);
      }
      await leader.join(node);
    }
    await this.leader.clock.advance(200); // Runs the first health checks.
  }

  /** Creates an index and returns its shard keys. With `hasData`, each shard has 5 to 15 GiB. */
  async createIndex(name: string, shards: number, replicas = 1, hasData = true): Promise<string[]> {
    const keys = Array.from({ length: shards }, (_, shard) => shardKey(name, shard));
    for (const key of hasData ? keys : []) {
      this.#bytesByShard.set(key, Math.round(this.#randomNear(meanShardBytes, 0.5)));
    }
    await this.leader.createIndex(name, { numberOfShards: shards, numberOfReplicas: replicas });
    return keys;
  }

  /** Lets the moves of the setup finish, then skips two hours, so that no move counts as recent. */
  async endSetup(): Promise<void> {
    await this.leader.clock.advance(10_000);
    this.leader.clock.wallOffsetMs += 2 * hourMs;
    this.#lastSetupMoveSeq = this.leader.plane.fixture.state.lastMoveSeq;
  }

  /**
   * Sets workloads so that a random 5 % of the shards (hot) have 80 % of the total, and the others
   * (cold) have 20 %. Within each group, shards differ by up to ±50 %.
   */
  skew(keys: readonly string[], meanWorkloadPerNode: number): void {
    const cold = [...keys];
    const takeRandomKey = (): string[] => cold.splice(this.#random.below(cold.length), 1);
    const hot = Array.from({ length: keys.length / 20 }, takeRandomKey).flat();
    // Assumes one replica per shard. Both copies have the shard's workload.
    const total = (meanWorkloadPerNode * this.#nodeIds.length) / 2;
    this.#distribute(hot, total * 0.8);
    this.#distribute(cold, total * 0.2);
  }

  /** Divides the `total` workload among the shards, in random shares. */
  #distribute(keys: readonly string[], total: number): void {
    const weights = keys.map(() => this.#randomNear(1, 0.5));
    const sum = weights.reduce((one, other) => one + other);
    keys.forEach((key, at) => this.workloads.set(key, (total * (weights[at] ?? 0)) / sum));
  }

  /** Returns a random number within `value` ± `ratio` × `value`. */
  #randomNear(value: number, ratio: number): number {
    const deviation = this.#random.below(2_001) / 1_000 - 1; // From -1 to 1.
    return value * (1 + ratio * deviation);
  }

  /** Returns the true workload of each node. A moving copy still counts on its old node. */
  workloadPerNode(): number[] {
    return this.#sumPerNode((key) => this.#trueWorkload(key));
  }

  copiesPerNode(indexPrefix = ""): number[] {
    return this.#sumPerNode((key) => Number(key.startsWith(indexPrefix)));
  }

  /** Returns the workload of the busiest node, relative to the mean. */
  peakRatio(): number {
    const sums = this.workloadPerNode();
    return (Math.max(...sums) * sums.length) / sums.reduce((one, other) => one + other);
  }

  /** Returns a record for each move that began after {@link endSetup}, oldest first. */
  moves(): MoveRecord[] {
    return [...this.leader.plane.fixture.state.moves.values()]
      .filter((move) => move.event === "relocating" && move.seq > this.#lastSetupMoveSeq)
      .sort((one, other) => one.seq - other.seq);
  }

  /** Returns the key of each shard that began a move less than an hour after its previous one. */
  shardsMovedTwice(): string[] {
    const lastMoveMsByShard = new Map<string, number>();
    return this.moves().flatMap((move) => {
      const key = keyOf(move);
      const isRepeat = move.atMs - (lastMoveMsByShard.get(key) ?? -Infinity) < hourMs;
      lastMoveMsByShard.set(key, move.atMs);
      return isRepeat ? [key] : [];
    });
  }

  /** Like {@link shardsMovedTwice}, but only if the same copy of the shard moved both times. */
  copiesMovedTwice(): string[] {
    const arrivedMs = new Map<string, number>();
    return this.moves().flatMap((move) => {
      const key = keyOf(move);
      arrivedMs.set(`${key}@${move.toNode}`, move.atMs);
      const stayedMs = move.atMs - (arrivedMs.get(`${key}@${move.fromNode}`) ?? -Infinity);
      return stayedMs < hourMs ? [key] : [];
    });
  }

  #trueWorkload(key: string): number {
    return this.workloads.get(key) ?? 0;
  }

  #sumPerNode(valueOf: (key: string) => number): number[] {
    const sums = new Map(this.#nodeIds.map((nodeId) => [nodeId, 0]));
    for (const { name, shards } of this.leader.plane.fixture.state.indices.values()) {
      for (const { number, copies } of shards) {
        for (const { nodeId } of copies.filter(isActive)) {
          const value = valueOf(shardKey(name, number));
          sums.set(nodeId, (sums.get(nodeId) ?? 0) + value);
        }
      }
    }
    return [...sums.values()];
  }
}
