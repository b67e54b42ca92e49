/** The cluster of a run in the mode `lifecycle`, with its repository and its calendar. */
import { assertDefined } from "../../../src/common/base/assert.js";
import { MasterError } from "../../../src/common/base/errors.js";
import type { Random } from "../../../src/common/base/random.js";
import type { StateDelta } from "../../../src/master/state/changes.js";
import type { Command } from "../../../src/master/state/commands.js";
import type { Wait } from "../../../src/master/state/lifecycle/wait.js";
import type { IndexRecord } from "../../../src/common/model/model.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import type { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { between, chance, streamOf } from "../seeded.js";
import { repository } from "../snapshots/config.js";
import { checkStoreRecords } from "../replication/empty-copies.js";
import { FaultyStore } from "../snapshots/faulty-store.js";
import { Site } from "../snapshots/site.js";
import { hourMs, type LifecycleConfig } from "./config.js";

export interface Entry extends StateDelta {
  readonly command: Command;
  readonly atMs: number;
  /** Time of the proposal, for a step. The clock can jump before the commit. */
  readonly proposedAtMs: number;
}

/** Waits that end within seconds on a healthy cluster. */
const shortWaits: readonly Wait["cause"][] = [
  "moves",
  "snapshot",
  "proof",
  "unknown_size",
  "first_report",
];

export class LifecycleScene extends Site<LifecycleConfig> {
  readonly random: Random;
  readonly store: FaultyStore;
  /** Each runs once, between the proposal and the commit of a deletion. */
  readonly beforeDeletion: (() => Promise<unknown>)[] = [];
  #proposedAtMs = 0;

  constructor(cluster: DevNodeCluster, config: LifecycleConfig, seed: number) {
    super(cluster, config);
    this.random = streamOf(seed, "operator");
    this.store = new FaultyStore({
      clock: cluster.clock,
      random: streamOf(seed, "store"),
      coverage: this.coverage,
      delayMsMax: config.delayMsMax,
      keysPerPage: 1000,
      onChange: () => undefined,
    });
    this.#reportInvariants();
    this.#delaySteps(streamOf(seed, "commits"));
    if (seed % 5 === 0) this.#installFormat2();
  }

  /** The new index of each rollover then has copies without a store. */
  #installFormat2(): void {
    for (const node of this.nodes) {
      const onUnmarked = (): void => {
        this.findings.add("directory mark", `${node.nodeId} writes format 2 without it`);
      };
      node.format2 = {
        fieldOf: () => ["guessed", "long"],
        conversionMs: 50,
        onUnmarked,
        hasImages: true,
      };
      checkStoreRecords(this, node);
    }
  }

  get indices(): readonly IndexRecord[] {
    return this.state.indices.sortedValues();
  }

  /** The index at whose primaries the faults aim. */
  override get index(): IndexRecord {
    const busy = this.indices.find((index) => this.#isBusy(index));
    return assertDefined(busy ?? this.indices.at(-1), "an index exists");
  }

  /** The time of the masters. It is ahead of a wall clock that was set back. */
  get clusterMs(): number {
    return this.cluster.plane.nowMs();
  }

  async open(): Promise<void> {
    const { cluster, config, nodes } = this;
    cluster.networkConditions = { delayMsMax: config.delayMsMax, lostOf1000: 0 };
    await this.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    const changes = { "cluster.routing.allocation.mass_loss_delay": "5s" };
    await this.propose({ kind: "cluster.settings", changes });
    const snapshotTuning = { orderWaitMs: 5000, retryMsMax: 1000 };
    for (const node of nodes) {
      const { clusterUuid } = this.state;
      const access = this.store.accessOf({ clusterUuid, nodeId: node.nodeId });
      node.snapshots = { findStore: () => access, snapshotTuning };
      node.tier = node === nodes[0] ? "hot" : "warm";
      node.servesStreams = true;
      this.start(node);
    }
    await this.until("the nodes register", () => this.state.nodes.size === nodes.length);
    const settings = { location: "shared" };
    await this.insist("PutRepository", { name: repository, type: "fs", settings });
  }

  /** Calls the listener for each entry that changes the state. */
  onEntry(listener: (entry: Entry) => void): void {
    const { plane } = this.cluster;
    plane.watch(undefined, {
      onDelta: (delta) => {
        const command = assertDefined(plane.appliedCommands.at(-1), "a command was applied");
        const times = { atMs: plane.fixture.nowMs, proposedAtMs: this.#proposedAtMs };
        this.observe(() => {
          listener({ ...delta, command, ...times });
        });
      },
      onSnapshot: () => undefined,
      onEnd: () => undefined,
    });
  }

  waitOf(indexName: string): Wait | undefined {
    const { plane, controller } = this.cluster;
    if (!plane.leader().isSelf) return undefined;
    return controller.leader().lifecycle()?.waitOf(indexName)?.wait;
  }

  /** Moves the wall clock of all machines, because simulating this time would take too long. */
  skip(ms: number): void {
    this.note(`the clocks skip ${(ms / hourMs).toFixed(3)} h`);
    this.cluster.clock.wallOffsetMs += Math.floor(ms);
  }

  /** Skips to just before the first end of a wait, so that its step is on time. */
  skipToNextStep(indices: readonly IndexRecord[] = this.indices): boolean {
    const dueMs = Math.min(...indices.map(({ name }) => this.waitOf(name)?.untilMs ?? Infinity));
    if (dueMs === Infinity) return false;
    if (dueMs > this.clusterMs + 100) this.skip(dueMs - this.wallMs - 100);
    return true;
  }

  /**
   * Waits until each managed index names a cause that outlasts the next moment.
   *
   * @param filled The names of indices with documents, which must not count as empty.
   */
  async untilIdle(filled: readonly string[] = []): Promise<void> {
    const isIdle = (): boolean =>
      !this.indices.some((index) => this.#isBusy(index)) &&
      filled.every((name) => this.waitOf(name)?.cause !== "empty");
    await this.until("all due steps end", isIdle);
  }

  #isBusy({ name, lifecycle, settings }: IndexRecord): boolean {
    if (lifecycle === undefined) return false;
    const wait = this.waitOf(name);
    if (wait === undefined) return true;
    // Another change of the index came first, so the leader soon repeats the step.
    if (wait.cause === "rejected" && wait.message.includes("is at version")) return true;
    // Three copies do not fit on the two warm nodes, so only a transition ends that wait.
    const lacksNode = wait.cause === "moves" && settings.numberOfReplicas > 1;
    if (shortWaits.includes(wait.cause) && !lacksNode) return true;
    return (wait.untilMs ?? Infinity) < this.clusterMs + 200;
  }

  /** The state fixture throws at a broken invariant, which a caller would take for a fault. */
  #reportInvariants(): void {
    const { plane } = this.cluster;
    const commit = plane.commit.bind(plane);
    plane.commit = (command) => {
      try {
        return commit(command);
      } catch (error) {
        const { actual = String(error) } = error as { readonly actual?: unknown };
        this.findings.add("state", `${command.kind}: ${JSON.stringify(actual)}`);
        throw error;
      }
    };
  }

  /** Other entries can overtake a step, and during faults its outcome can be lost. */
  #delaySteps(random: Random): void {
    const { plane } = this.cluster;
    const propose = plane.propose.bind(plane);
    plane.propose = async (command, options) => {
      if (command.kind !== "lifecycle.step") return propose(command, options);
      const { clusterMs } = this;
      await this.wait(between(random, 0, this.config.commitMsMax));
      if (command.step.kind === "delete") await this.beforeDeletion.shift()?.();
      this.#proposedAtMs = clusterMs;
      const proposed = await propose(command, options);
      if (!proposed.result.ok) this.coverage.count("outdated step");
      if (this.faultsCount === 0 || chance(random, 0.9)) return proposed;
      throw new MasterError("no_leader", "the outcome of the step is unknown");
    };
  }
}
