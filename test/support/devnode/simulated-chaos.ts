/**
 * Injects seeded random faults into data nodes and their leader while a client writes. The faults
 * are crashes, power losses, restarts, slow or failed recoveries, late or lost messages,
 * partitions, leader changes, and changes of the replica count. After the faults end, all shards
 * must recover, with every acknowledged document on every copy.
 */
import { assertDefined } from "../../../src/base/assert.js";
import { crashSteps } from "../../../src/devnode/faults.js";
import { indexAllocationSettings } from "../../../src/state/settings/allocation-settings.js";
import { primaryOf, type ShardCopy, type ShardRecord } from "../../../src/state/model/model.js";
import { createRandom, type Random } from "../../../src/base/random.js";
import { settledProbe } from "../virtual-clock.js";
import { DevNodeCluster, healthyNetwork } from "./dev-node-cluster.js";
import type { SimulatedNode } from "./simulated-node.js";

export interface ChaosOptions {
  readonly seed: number;
  readonly nodesCount: number;
  readonly shardsCount: number;
  /** Duration of the phase with faults. */
  readonly faultsMs: number;
  /** If set, a backup is taken at this time. After the faults, the masters are restored from it. */
  readonly backupAtMs?: number;
}

export interface ChaosReport {
  /** Number of documents with at least one acknowledged write. */
  readonly acknowledgedCount: number;
  /** Number of times that each action (a fault, or its repair) ran, by the action's name. */
  readonly actionCounts: Readonly<Record<string, number>>;
  readonly violations: readonly string[];
  /** One line for each shard copy, with its final state. */
  readonly copies: readonly string[];
  /** Number of shards for which an operator must choose a new primary. */
  readonly undecidedCount: number;
}

const indexName = "books";
/** Maximum virtual time for the restore, and again for the recovery after the faults. */
const settleMsMax = 400_000;
const documentsPerShardCount = 60;
/** Steps of creating, recovering or deleting a copy at which a node can be made to crash. */
const laterCrashSteps = crashSteps.filter((step) => step !== "now");

export async function runChaos(options: ChaosOptions): Promise<ChaosReport> {
  const cluster = await DevNodeCluster.withNodes(options.seed, options.nodesCount);
  const replicasCount = 1;
  await cluster.createIndex(indexName, options.shardsCount, replicasCount);
  await cluster.untilComplete(indexName);
  const injector = new FaultInjector(cluster, options);
  injector.begin();
  const { backupAtMs, faultsMs } = options;
  await cluster.clock.advance(backupAtMs ?? 0);
  const backup = cluster.plane.fixture.state; // The state is immutable, so no copy is needed.
  await cluster.clock.advance(faultsMs - (backupAtMs ?? 0));
  injector.end();
  if (backupAtMs !== undefined) {
    const restoring = cluster.restore(backup);
    await cluster.clock.advanceUntil(settledProbe(restoring), settleMsMax);
    await restoring;
  }
  // After a restore, shards that need an operator's decision may stay unassigned.
  const mayStayUnassigned = backupAtMs === undefined ? (): boolean => false : needsOperator;
  const hasSettled = await cluster.clock.advanceUntil(
    () => isSettled(cluster, mayStayUnassigned),
    settleMsMax,
  );
  await cluster.clock.advanceUntil(() => cluster.pendingWritesCount === 0, 30_000);
  const violations = [
    ...injector.violations,
    ...cluster.writesLostOnCopies(indexName),
    ...cluster.writesLostEverywhere(indexName),
  ];
  if (!hasSettled) violations.push("the shards did not become complete");
  return {
    acknowledgedCount: cluster.acknowledgedWrites.size,
    actionCounts: Object.fromEntries(injector.actionCounts),
    violations,
    copies: describeCopies(cluster),
    undecidedCount: cluster.plane.fixture.index(indexName).shards.filter(needsOperator).length,
  };
}

/** True if all nodes are up, shards accept writes, and copies are started or out of retries. */
function isSettled(
  cluster: DevNodeCluster,
  mayStayUnassigned: (shard: ShardRecord) => boolean,
): boolean {
  // A node that began to stop just before the faults ended has yet to restart.
  if (![...cluster.nodes.values()].every((node) => node.isUp)) return false;
  const index = cluster.plane.fixture.index(indexName);
  const { maxRetries } = indexAllocationSettings(index.settings);
  const isStartedOrGivenUp = (copy: ShardCopy): boolean =>
    copy.state === "STARTED" || (copy.state === "UNASSIGNED" && copy.failedAttempts >= maxRetries);
  const hasRecovered = (shard: ShardRecord): boolean =>
    cluster.acceptsWrites(shard) && shard.copies.every(isStartedOrGivenUp);
  return index.shards.every((shard) => mayStayUnassigned(shard) || hasRecovered(shard));
}

/** True if the primary's files are missing, so that an operator must choose a new primary. */
function needsOperator(shard: ShardRecord): boolean {
  const primary = primaryOf(shard);
  return primary?.state === "UNASSIGNED" && primary.reason === "copy_missing";
}

/** Writes documents and runs random actions from `begin` until `end`. */
class FaultInjector {
  readonly violations: string[] = [];
  readonly actionCounts: Map<string, number> = new Map<string, number>();
  readonly #cluster: DevNodeCluster;
  readonly #options: ChaosOptions;
  readonly #random: Random;
  /** Documents with a pending write, as `shard/id`. */
  readonly #pendingDocuments = new Set<string>();
  #isRunning = false;
  #writesCount = 0;

  constructor(cluster: DevNodeCluster, options: ChaosOptions) {
    this.#cluster = cluster;
    this.#options = options;
    // 77 is arbitrary: the seed must only differ from that of the cluster.
    this.#random = createRandom(options.seed + 77);
  }

  begin(): void {
    this.#isRunning = true;
    this.#scheduleWrite();
    this.#scheduleAction();
  }

  /** Ends all faults, and restarts the nodes that are down. */
  end(): void {
    this.#isRunning = false;
    const { nodes, plane } = this.#cluster;
    this.#healNetwork();
    if (!plane.leader().isSelf) plane.setLeading(true);
    for (const node of nodes.values()) {
      if (node.isUp) node.setFaults({}); // Clears the faults.
      this.#startIfDown(node);
    }
  }

  #scheduleAction(): void {
    const isLongPause = this.#random.below(4) === 0;
    const delayMs = 20 + this.#random.below(isLongPause ? 6_000 : 600);
    this.#cluster.clock.after(delayMs, () => {
      for (const violation of this.#cluster.duplicatePrimaries()) this.violations.push(violation);
      if (!this.#isRunning) return;
      this.#runRandomAction();
      this.#scheduleAction();
    });
  }

  #scheduleWrite(): void {
    this.#cluster.clock.after(1 + this.#random.below(40), () => {
      if (!this.#isRunning) return;
      this.#writeRandomDocument();
      this.#scheduleWrite();
    });
  }

  /** Writes a random document, unless a write to it is pending: two writes have no known order. */
  #writeRandomDocument(): void {
    const shard = this.#random.below(this.#options.shardsCount);
    const id = `d${String(this.#random.below(documentsPerShardCount))}`;
    const key = `${String(shard)}/${id}`;
    if (this.#pendingDocuments.has(key)) return;
    this.#pendingDocuments.add(key);
    this.#writesCount += 1;
    const done = (): void => {
      this.#pendingDocuments.delete(key);
    };
    this.#cluster.write(indexName, shard, { id, body: String(this.#writesCount) }).then(done, done);
  }

  #runRandomAction(): void {
    // "cut" is listed twice, which makes it twice as likely.
    const actions: readonly (readonly [name: string, run: () => void])[] = [
      ["crash", this.#crashAndRestart.bind(this, "process")],
      ["power", this.#crashAndRestart.bind(this, "power")],
      ["blackout", this.#blackout.bind(this)],
      ["stop", this.#stopAndRestart.bind(this)],
      ["cut", this.#cutRandomLink.bind(this)],
      ["heal", this.#healNetwork.bind(this)],
      ["network", this.#changeNetwork.bind(this)],
      ["leader", this.#changeLeader.bind(this)],
      ["step", this.#crashAtStep.bind(this)],
      ["slow", this.#slowDownRecoveries.bind(this)],
      ["cut", this.#cutRandomLink.bind(this)],
      ["replicas", this.#changeReplicaCount.bind(this)],
    ];
    const [name, run] = assertDefined(actions[this.#random.below(actions.length)], "an action");
    this.actionCounts.set(name, (this.actionCounts.get(name) ?? 0) + 1);
    run();
  }

  #randomNode(): SimulatedNode {
    const number = 1 + this.#random.below(this.#options.nodesCount);
    return this.#cluster.node(`n${String(number)}`);
  }

  #crashAndRestart(kind: "process" | "power", node: SimulatedNode = this.#randomNode()): void {
    if (!node.isUp) return;
    node.crash(kind);
    const downMsMax = this.#random.below(3) === 0 ? 20_000 : 1_500;
    this.#cluster.clock.after(this.#random.below(downMsMax), () => {
      this.#startIfDown(node);
    });
  }

  /** Makes a random node crash at a random step, and later restarts the node if it is down. */
  #crashAtStep(): void {
    const node = this.#randomNode();
    const crashAt = laterCrashSteps[this.#random.below(laterCrashSteps.length)];
    if (!node.isUp || crashAt === undefined) return;
    node.setFaults({ crashAt });
    this.#cluster.clock.after(3_000 + this.#random.below(20_000), () => {
      this.#startIfDown(node);
    });
  }

  #slowDownRecoveries(): void {
    const node = this.#randomNode();
    if (!node.isUp) return;
    const failRecoveryPercent = this.#random.below(3) === 0 ? this.#random.below(100) : undefined;
    node.setFaults({ recoveryMs: this.#random.below(15_000), failRecoveryPercent });
  }

  /** With a probability of 1/4, cuts the power of all nodes. */
  #blackout(): void {
    if (this.#random.below(4) !== 0) return;
    for (const node of this.#cluster.nodes.values()) this.#crashAndRestart("power", node);
  }

  #stopAndRestart(): void {
    const node = this.#randomNode();
    if (!node.isUp) return;
    const downMs = this.#random.below(5_000);
    // Unregistering is slow on a bad network, so the node restarts only after it has stopped.
    const stopped = node.stop().then(() => {
      this.#cluster.clock.after(downMs, () => {
        this.#startIfDown(node);
      });
    });
    this.#reportIfRejected(stopped);
  }

  #startIfDown(node: SimulatedNode): void {
    if (!node.isUp && !node.isStarting) this.#reportIfRejected(node.start());
  }

  #reportIfRejected(work: Promise<void>): void {
    work.catch((error: unknown) => {
      this.violations.push(String(error));
    });
  }

  #cutRandomLink(): void {
    const from = this.#randomNode().nodeId;
    const to = this.#random.below(2) === 0 ? "master" : this.#randomNode().nodeId;
    const isOneWay = this.#random.below(3) === 0;
    if (isOneWay) this.#cluster.cuts.add(`${from} ${to}`);
    else this.#cluster.cut(from, to);
  }

  #healNetwork(): void {
    this.#cluster.cuts.clear();
    this.#cluster.networkConditions = healthyNetwork;
  }

  #changeNetwork(): void {
    const delayMsMax = [2, 20, 200, 1_500][this.#random.below(4)] ?? 2;
    const lostOf1000 = [0, 10, 100][this.#random.below(3)] ?? 0;
    this.#cluster.networkConditions = { delayMsMax, lostOf1000 };
  }

  /** Makes the only master step down, and lead again in a new term within 2 s. */
  #changeLeader(): void {
    const { plane, clock } = this.#cluster;
    if (!plane.leader().isSelf) return;
    plane.setLeading(false);
    clock.after(this.#random.below(2_000), () => {
      if (!plane.leader().isSelf) plane.setLeading(true);
    });
  }

  #changeReplicaCount(): void {
    const numberOfReplicas = 1 + this.#random.below(this.#options.nodesCount - 1);
    this.#reportIfRejected(this.#cluster.setReplicas(indexName, numberOfReplicas));
  }
}

function describeCopies(cluster: DevNodeCluster): string[] {
  const index = cluster.plane.fixture.index(indexName);
  return index.shards.flatMap((shard) =>
    shard.copies.map((copy) => {
      const reason = copy.state === "UNASSIGNED" ? ` ${copy.reason} ${copy.detail}` : "";
      const inSyncLabel = shard.inSync.includes(copy.allocationId) ? " in-sync" : "";
      const summary = `${String(shard.number)} ${copy.role} ${copy.state}`;
      return `${summary} ${copy.nodeId} ${copy.allocationId}${inSyncLabel}${reason}`;
    }),
  );
}
