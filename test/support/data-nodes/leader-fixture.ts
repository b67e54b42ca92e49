/**
 * A leader in memory: the real controller, which manages data nodes and shards, with fakes for
 * Raft (`plane`), the clock and the data nodes. Tests change nodes, advance time, and read state.
 */
import { nextIndexCommand } from "../../../src/master/api/operations/streams/next-index.js";
import { assertDefined } from "../../../src/common/base/assert.js";
import { MasterError } from "../../../src/common/base/errors.js";
import { createRandom } from "../../../src/common/base/random.js";
import { createController, type Controller } from "../../../src/master/leader/controller.js";
import { InlinePlanner } from "./inline-planner.js";
import type { LogFields, Logger } from "../../../src/common/base/log.js";
import { pause } from "../../../src/common/host/pause.js";
import { limits } from "../../../src/master/leader/limits.js";
import type { ControllerOptions } from "../../../src/master/leader/session.js";
import type { PlannerPort } from "../../../src/master/placement/balancer/planner-port.js";
import type { Command } from "../../../src/master/state/commands.js";
import { growthBytes } from "../../../src/master/state/encoding/state-growth.js";
import { engineKindField } from "../../../src/master/state/nodes/engine-kind.js";
import type { CommandResult } from "../../../src/master/state/outcome.js";
import {
  type Capability,
  type IndexSettings,
  primaryOf,
  type ShardCopy,
} from "../../../src/common/model/model.js";
import { featureVersionMax, isEnabled } from "../../../src/master/state/versions.js";
import { anyTier, indexCreate, nodeRegister } from "../state/commands.js";
import { silentLogger } from "../cluster/silent-logger.js";
import { assertValidLogCall } from "../log-lines.js";
import { VirtualClock } from "../virtual-clock.js";
import { FakeControlPlane } from "../fake-control-plane.js";
import { FakeDataNode, keyOf } from "./fake-data-node.js";

export class LeaderFixture {
  readonly clock: VirtualClock = VirtualClock.repeatable(1_000_000);
  /** Applies each proposal at once. `plane.fixture.state` is the cluster state. */
  readonly plane: FakeControlPlane = FakeControlPlane.withInvariantChecks();
  readonly controller: Controller;
  readonly #nodes = new Map<string, FakeDataNode>();
  /** Number of replicas that were to start empty, but were cancelled: the primary started first. */
  lateReplicasCount = 0;
  /** Time that a data node needs to recover a copy. */
  recoveryMs = 50;
  /** If true, the leader postpones its health checks, as during a major garbage collection. */
  isCollectingGarbage = false;
  /** Fields of the controller's `info` log lines, oldest first. */
  readonly logged: LogFields[] = [];
  /** Memory that a step of a lifecycle policy may add to the state. */
  freeBytes: number = Infinity;
  #idsCount = 0;

  constructor(startPlanner?: () => PlannerPort, options: Partial<ControllerOptions> = {}) {
    const log: Logger = {
      ...silentLogger,
      info: (fields, text) => {
        assertValidLogCall(fields, text);
        this.logged.push(fields);
      },
      child: () => log,
    };
    this.controller = createController(
      { electionTimeoutMs: 1_000, ...options },
      {
        controlPlane: this.plane,
        clock: this.clock,
        random: createRandom(1),
        log,
        onShardRequestFinished: () => undefined,
        onLateReplicas: (count) => {
          this.lateReplicasCount += count;
        },
        newId: () => {
          this.#idsCount += 1;
          return `id${String(this.#idsCount)}`.padEnd(22, "-"); // The length of a real ID.
        },
        dialDataNode: (address, _tlsName, onDisconnect) => {
          const node = [...this.#nodes.values()].find(({ port }) => address.endsWith(`:${port}`));
          if (node === undefined) throw new Error(`no node at ${address}`);
          return node.client(onDisconnect);
        },
        nextIndex: nextIndexCommand,
        admit: (command, propose) =>
          growthBytes(this.plane.state, command) > this.freeBytes
            ? Promise.reject(new MasterError("limit_exceeded", "no memory"))
            : propose(command),
        startPlanner: startPlanner ?? (() => new InlinePlanner(this.clock.defer)),
        mayWait: () => this.isCollectingGarbage,
        defer: this.clock.defer,
      },
    );
  }

  /** Starts a leader with registered, healthy data nodes. */
  static async start(options: {
    /** Number of nodes with all optional features, such as peer recovery: n1, n2, … */
    readonly capable?: number;
    /** Number of nodes without them, like the older data node in Go: g1, g2, … */
    readonly go?: number;
    /** If true, the cluster enables all features of this release. */
    readonly isUpgraded?: boolean;
    readonly startPlanner?: () => PlannerPort;
    readonly requestsQueuedCountMax?: number;
  }): Promise<LeaderFixture> {
    const { startPlanner, requestsQueuedCountMax = limits.requestsQueuedCountMax } = options;
    const fixture = new LeaderFixture(startPlanner, { requestsQueuedCountMax });
    await fixture.propose({ kind: "cluster.init", clusterUuid: "c1", clusterName: "test" });
    if (options.isUpgraded === true) {
      await fixture.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    }
    fixture.plane.setLeading(true);
    for (let n = 1; n <= (options.capable ?? 0); n += 1) {
      await fixture.join(fixture.createNode(`n${String(n)}`, true));
    }
    for (let n = 1; n <= (options.go ?? 0); n += 1) {
      await fixture.join(fixture.createNode(`g${String(n)}`, false));
    }
    await fixture.clock.advance(200); // Runs the first health checks.
    return fixture;
  }

  /** Creates a node without registering it. A `capable` node has all optional features. */
  createNode(nodeId: string, capable: boolean): FakeDataNode {
    const node = new FakeDataNode(nodeId, 9_400 + this.#nodes.size, capable);
    this.#nodes.set(nodeId, node);
    node.wait = (ms) => pause(this.clock, ms);
    node.onRecovery = (shard) => {
      this.clock.after(this.recoveryMs, () => {
        if (node.condition === "up" && shard.allocationId !== "")
          node.completeRecovery(keyOf(shard));
      });
    };
    return node;
  }

  node(nodeId: string): FakeDataNode {
    return assertDefined(this.#nodes.get(nodeId), `there is a node ${nodeId}`);
  }

  /** Registers the node, as its process does at startup. */
  async join(node: FakeDataNode): Promise<void> {
    await this.propose(
      nodeRegister(node.nodeId, {
        grpcPort: node.port,
        capabilities: node.capable ? this.#capabilities() : [],
        processUuid: node.processUuid,
        ...engineKindField(node),
      }),
    );
    await this.clock.settle();
  }

  async createIndex(name: string, settings: Partial<IndexSettings>): Promise<void> {
    await this.propose(indexCreate(name, { ...settings, tiering: anyTier }));
    await this.clock.settle();
  }

  async propose(command: Command): Promise<CommandResult> {
    const { result } = await this.plane.propose(command, { deadlineMs: undefined, origin: "test" });
    return result;
  }

  /** Imitates an election: the same master loses the leadership, and regains it 500 ms later. */
  async changeLeader(): Promise<void> {
    this.plane.setLeading(false);
    await this.clock.advance(500);
    this.plane.setLeading(true);
  }

  async setSettings(settings: Readonly<Record<string, string | null>>): Promise<void> {
    const result = await this.propose({ kind: "cluster.settings", changes: settings });
    if (!result.ok) throw new Error(result.message);
  }

  copies(name: string): ShardCopy[] {
    return this.plane.fixture.index(name).shards.flatMap((shard) => shard.copies);
  }

  /** Counts the copies of the index by state, such as `STARTED 20`. */
  stateCounts(name: string): string {
    const counts = new Map<string, number>();
    for (const copy of this.copies(name)) {
      counts.set(copy.state, (counts.get(copy.state) ?? 0) + 1);
    }
    return [...counts]
      .sort()
      .map(([state, count]) => `${state} ${String(count)}`)
      .join(", ");
  }

  /** Counts the started copies of the index on each node, in the order of the node IDs. */
  startedPerNode(name: string): number[] {
    return this.#countStartedPerNode(this.copies(name));
  }

  /** Like {@link startedPerNode}, but counts only primaries. */
  primariesPerNode(name: string): number[] {
    const shards = this.plane.fixture.index(name).shards;
    return this.#countStartedPerNode(shards.map(primaryOf).filter((copy) => copy !== undefined));
  }

  /** Returns the shard requests that all nodes received, such as `n1 create logs/0`. */
  shardRequests(): string[] {
    return [...this.#nodes.values()].flatMap((node) =>
      node.shardRequests.map((request) => `${node.nodeId} ${request}`),
    );
  }

  #capabilities(): readonly Capability[] {
    const basic = ["peer_recovery", "fencing"] as const;
    return isEnabled(this.plane.fixture.state, "emptyReplicas")
      ? [...basic, "empty_replicas"]
      : basic;
  }

  #countStartedPerNode(copies: readonly ShardCopy[]): number[] {
    const ids = [...this.#nodes.keys()].sort();
    const started = copies.filter((copy) => copy.state === "STARTED");
    return ids.map((id) => started.filter((copy) => copy.nodeId === id).length);
  }
}
