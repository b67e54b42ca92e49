/**
 * Injects seeded random faults into data nodes and their leader while a client writes: crashes
 * (also at critical steps), power losses, restarts, slow or failed recoveries, late or lost
 * messages, partitions (also one-way), leader changes, and changes of the replica count. After the
 * faults end, all shards must recover, with every acknowledged document on every copy.
 */
import { indexAllocationSettings } from "../../../src/state/settings/allocation-settings.js";
import type { Logger } from "../../../src/base/log.js";
import type { Random } from "../../../src/base/random.js";
import { primaryOf, type ShardRecord } from "../../../src/state/model/model.js";
import { createRandom } from "../../../src/base/random.js";
import { DevNodeCluster } from "./dev-node-cluster.js";
import type { SimulatedNode } from "./simulated-node.js";

export interface ChaosOptions {
  readonly seed: number;
  readonly nodesCount: number;
  readonly shardsCount: number;
  readonly stormMs: number;
  /** Time of a backup. After the faults, all masters are lost and restored from it. */
  readonly backupAtMs?: number;
  /** Receives the actions and their results. */
  readonly logger?: Logger;
}

export interface ChaosReport {
  readonly acknowledgedCount: number;
  /** Number of times that each action ran. */
  readonly deeds: Readonly<Record<string, number>>;
  /** Descriptions of the violated invariants. */
  readonly violations: readonly string[];
  /** Final state of the shards. */
  readonly copies: readonly string[];
  /** Shards that wait for an operator. */
  readonly undecidedCount: number;
}

const indexName = "books";
const healMsMax = 400_000;
const steps = [
  "create-ordered",
  "create-done",
  "recovery-filled",
  "recovery-recorded",
  "recovery-reported",
  "delete-ordered",
] as const;

export async function runChaos(options: ChaosOptions): Promise<ChaosReport> {
  const cluster = await DevNodeCluster.withNodes(options.seed, options.nodesCount, options.logger);
  await cluster.createIndex(indexName, options.shardsCount, 1);
  await cluster.untilComplete(indexName);
  const storm = new Storm(cluster, options);
  storm.begin();
  const { backupAtMs, stormMs } = options;
  await cluster.clock.advance(backupAtMs ?? 0);
  const backup = cluster.plane.cluster.state;
  await cluster.clock.advance(stormMs - (backupAtMs ?? 0));
  storm.end();
  if (backupAtMs !== undefined) {
    const restoring = cluster.restore(backup);
    let isRestored = false;
    restoring.then(
      () => (isRestored = true),
      () => (isRestored = true),
    );
    await cluster.clock.advanceUntil(() => isRestored, healMsMax);
    await restoring;
  }
  // After a restore, shards that need an operator's decision may stay unassigned.
  const mayBeOpen = backupAtMs === undefined ? (): boolean => false : isUndecided;
  const complete = await cluster.clock.advanceUntil(() => isSettled(cluster, mayBeOpen), healMsMax);
  await cluster.clock.advanceUntil(() => cluster.writesUnderWay === 0, 30_000);
  const violations = [
    ...storm.violations,
    ...cluster.losses(indexName),
    ...cluster.missing(indexName),
  ];
  if (!complete) violations.push("the shards did not become complete");
  return {
    acknowledgedCount: cluster.acknowledged.size,
    deeds: Object.fromEntries(storm.deeds),
    violations,
    copies: copiesOf(cluster),
    undecidedCount: cluster.plane.cluster.index(indexName).shards.filter(isUndecided).length,
  };
}

/**
 * Returns true if all nodes are up, every shard accepts writes, and every copy is started, except
 * those that exceeded the retry limit.
 */
function isSettled(cluster: DevNodeCluster, mayBeOpen: (shard: ShardRecord) => boolean): boolean {
  // A node that began to stop just before the faults ended has yet to restart.
  if (![...cluster.nodes.values()].every((node) => node.isUp)) return false;
  const index = cluster.plane.cluster.index(indexName);
  const { maxRetries } = indexAllocationSettings(index.settings);
  return index.shards.every(
    (shard) =>
      mayBeOpen(shard) ||
      (cluster.takesWrites(shard) &&
        shard.copies.every(
          (copy) =>
            copy.state === "STARTED" ||
            (copy.state === "UNASSIGNED" && copy.failedAttempts >= maxRetries),
        )),
  );
}

/** Returns true if the shard waits for an operator to choose a copy. */
function isUndecided(shard: ShardRecord): boolean {
  const primary = primaryOf(shard);
  return primary?.state === "UNASSIGNED" && primary.reason === "copy_missing";
}

class Storm {
  readonly violations: string[] = [];
  readonly deeds: Map<string, number> = new Map<string, number>();
  readonly #cluster: DevNodeCluster;
  readonly #options: ChaosOptions;
  readonly #random: Random;
  readonly #writing = new Set<string>();
  #blowing = false;
  #bodies = 0;

  constructor(cluster: DevNodeCluster, options: ChaosOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#random = createRandom(options.seed + 77);
  }

  begin(): void {
    this.#blowing = true;
    this.#writeOn();
    this.#goOn();
  }

  /** Ends all faults, and restarts the nodes that are down. */
  end(): void {
    this.#blowing = false;
    const { cuts, nodes, plane } = this.#cluster;
    cuts.clear();
    this.#cluster.weather = { delayMsMax: 2, lostOf1000: 0 };
    if (!plane.leader().isSelf) plane.lead(true);
    for (const node of nodes.values()) {
      if (node.isUp) node.setFaults({});
      this.#start(node);
    }
  }

  #goOn(): void {
    const delayMs = 20 + this.#random.below(this.#random.below(4) === 0 ? 6_000 : 600);
    this.#cluster.clock.after(delayMs, () => {
      for (const rival of this.#cluster.rivals()) this.violations.push(rival);
      if (!this.#blowing) return;
      this.#deed();
      this.#goOn();
    });
  }

  #writeOn(): void {
    this.#cluster.clock.after(1 + this.#random.below(40), () => {
      if (!this.#blowing) return;
      this.#write();
      this.#writeOn();
    });
  }

  /** One writer per document, so that its newest acknowledged version is known. */
  #write(): void {
    const shard = this.#random.below(this.#options.shardsCount);
    const id = `d${String(this.#random.below(60))}`;
    const key = `${String(shard)}/${id}`;
    if (this.#writing.has(key)) return;
    this.#writing.add(key);
    this.#bodies += 1;
    const done = (): void => {
      this.#writing.delete(key);
    };
    this.#cluster.write(indexName, shard, { id, body: String(this.#bodies) }).then(done, done);
  }

  #deed(): void {
    const kinds = [
      "crash",
      "power",
      "blackout",
      "stop",
      "cut",
      "heal",
      "weather",
      "leader",
      "step",
      "slow",
    ] as const;
    const kind = [...kinds, "cut", "replicas"][this.#random.below(kinds.length + 2)] ?? "cut";
    this.deeds.set(kind, (this.deeds.get(kind) ?? 0) + 1);
    this.#do(kind);
  }

  #do(kind: string): void {
    this.#options.logger?.info({ event: "deed", kind }, "Something happens");
    switch (kind) {
      case "crash":
        this.#crash("process");
        return;
      case "power":
        this.#crash("power");
        return;
      case "blackout":
        this.#blackout();
        return;
      case "stop":
        this.#stop();
        return;
      case "cut":
        this.#cut();
        return;
      case "heal":
        this.#heal();
        return;
      case "weather":
        this.#change();
        return;
      case "leader":
        this.#newLeader();
        return;
      case "step":
        this.#crashAtStep();
        return;
      case "slow":
        this.#slowDown();
        return;
      default:
        this.#replicas();
    }
  }

  #someNode(): SimulatedNode {
    return this.#cluster.node(`n${String(1 + this.#random.below(this.#options.nodesCount))}`);
  }

  #crash(kind: "process" | "power", node: SimulatedNode = this.#someNode()): void {
    if (!node.isUp) return;
    node.crash(kind);
    this.#options.logger?.info({ event: "crash", kind, node: node.nodeId }, "A node is gone");
    const awayMs = this.#random.below(3) === 0 ? 20_000 : 1_500;
    this.#cluster.clock.after(this.#random.below(awayMs), () => {
      this.#start(node);
    });
  }

  /** Makes a random node crash when it reaches a random step. */
  #crashAtStep(): void {
    const node = this.#someNode();
    const crashAt = steps[this.#random.below(steps.length)];
    if (!node.isUp || crashAt === undefined) return;
    node.setFaults({ crashAt });
    this.#cluster.clock.after(3_000 + this.#random.below(20_000), () => {
      this.#start(node);
    });
  }

  #slowDown(): void {
    const node = this.#someNode();
    if (!node.isUp) return;
    const failRecoveryPercent = this.#random.below(3) === 0 ? this.#random.below(100) : undefined;
    node.setFaults({ recoveryMs: this.#random.below(15_000), failRecoveryPercent });
  }

  #blackout(): void {
    if (this.#random.below(4) !== 0) return;
    for (const node of this.#cluster.nodes.values()) this.#crash("power", node);
  }

  #stop(): void {
    const node = this.#someNode();
    if (!node.isUp) return;
    const awayMs = this.#random.below(5_000);
    // Unregistering is slow on a bad network, so the node restarts only after it has stopped.
    const stopped = node.stop().then(() => {
      this.#cluster.clock.after(awayMs, () => {
        this.#start(node);
      });
    });
    this.#watch(stopped);
  }

  #start(node: SimulatedNode): void {
    if (!node.isUp && !node.isStarting) this.#watch(node.start());
  }

  #watch(work: Promise<void>): void {
    work.catch((error: unknown) => {
      this.violations.push(String(error));
    });
  }

  #cut(): void {
    const one = this.#someNode().nodeId;
    const other = this.#random.below(2) === 0 ? "master" : this.#someNode().nodeId;
    if (this.#random.below(3) === 0) this.#cluster.cuts.add(`${one} ${other}`);
    else this.#cluster.cut(one, other);
  }

  #heal(): void {
    this.#cluster.cuts.clear();
    this.#cluster.weather = { delayMsMax: 2, lostOf1000: 0 };
  }

  #change(): void {
    const delayMsMax = [2, 20, 200, 1_500][this.#random.below(4)] ?? 2;
    const lostOf1000 = [0, 10, 100][this.#random.below(3)] ?? 0;
    this.#cluster.weather = { delayMsMax, lostOf1000 };
  }

  #newLeader(): void {
    const { plane, clock } = this.#cluster;
    if (!plane.leader().isSelf) return;
    plane.lead(false);
    clock.after(this.#random.below(2_000), () => {
      if (!plane.leader().isSelf) plane.lead(true);
    });
  }

  #replicas(): void {
    const numberOfReplicas = 1 + this.#random.below(this.#options.nodesCount - 1);
    this.#watch(this.#cluster.setReplicas(indexName, numberOfReplicas));
  }
}

function copiesOf(cluster: DevNodeCluster): string[] {
  const index = cluster.plane.cluster.index(indexName);
  return index.shards.flatMap((shard) =>
    shard.copies.map((copy) => {
      const why = copy.state === "UNASSIGNED" ? ` ${copy.reason} ${copy.detail}` : "";
      const sync = shard.inSync.includes(copy.allocationId) ? " in-sync" : "";
      const place = `${String(shard.number)} ${copy.role} ${copy.state}`;
      return `${place} ${copy.nodeId} ${copy.allocationId}${sync}${why}`;
    }),
  );
}
