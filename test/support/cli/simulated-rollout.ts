/**
 * Runs `quidditch-admin node rollout`, the rolling restart of data nodes, in virtual time with the
 * leader's real API handlers and controller.
 */
import { FatalError } from "../../../src/common/base/errors.js";
import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { type RolloutOptions, runRollout } from "../../../src/cli/nodes/rollout.js";
import { pause } from "../../../src/common/host/pause.js";
import type { Command } from "../../../src/master/state/commands.js";
import { clusterHealth } from "../../../src/master/state/health.js";
import { type ClusterState, isActive } from "../../../src/common/model/model.js";
import { DevNodeCluster } from "../devnode/dev-node-cluster.js";
import { anyTier, indexCreate } from "../state/commands.js";
import { RecordedTerminal } from "./recorded-terminal.js";
import { clientOf, type SimulatedLeader } from "./simulated-admin.js";

/** Fakes the shell command that restarts a node. Resolves with undefined, or an error text. */
export type Restart = (nodeId: string, signal: AbortSignal) => Promise<string | undefined>;

/** One simulated process of quidditch-admin. The constructor starts it. */
export class SimulatedRollout {
  readonly terminal: RecordedTerminal = new RecordedTerminal();
  /** One entry for each start of the restart command: the ID of the node to restart. */
  readonly commands: string[] = [];
  /** Exit status. Undefined while the rollout runs, and -1 after an unexpected error. */
  exit: number | undefined;
  /** Message of the error that ended the rollout, or empty. */
  error = "";
  /** Hook that a test can replace. Runs before each gRPC call to the leader. */
  beforeCall: (method: string) => Promise<void> | void = () => undefined;
  #isKilled = false;

  /**
   * @param line Arguments after `node rollout`. A restart command must end with the node ID.
   * @param restart Runs in place of the restart command. The default fails with "is wrong".
   */
  constructor(
    leader: SimulatedLeader,
    line: string,
    restart: Restart = () => Promise.resolve("is wrong"),
  ) {
    const args = ["node", "rollout", ...line.split(" ").filter((word) => word !== "")];
    const invocation = parseAdminArguments(args);
    if (invocation.kind !== "command") throw new Error(`${line} is not a command`);
    const { clock } = leader;
    const { timeoutMs } = invocation.connection ?? {};
    const context = {
      clock,
      terminal: this.terminal,
      json: invocation.json,
      endMs: timeoutMs === undefined ? undefined : clock.monotonicMs() + timeoutMs,
      userName: "eve",
      client: clientOf(leader, {
        beforeCall: (method) => this.beforeCall(method),
        isKilled: () => this.#isKilled,
      }),
    };
    const execute = (argv: readonly string[], signal: AbortSignal): ReturnType<Restart> => {
      const nodeId = argv.at(-1) ?? "";
      this.commands.push(nodeId);
      return restart(nodeId, signal);
    };
    // A deterministic ID that differs between the runs of a test.
    const runId = `r${String(leader.plane.appliedCommands.length)}-${line.length.toString(16)}-`;
    runRollout(invocation.options as RolloutOptions, context, { runId, execute }).then(
      (exit) => (this.exit = exit),
      (thrown: unknown) => {
        this.exit = thrown instanceof FatalError ? thrown.exit : -1;
        this.error =
          thrown instanceof FatalError ? thrown.message : String((thrown as Error).stack);
      },
    );
  }

  /** Stops all further calls to the leader. Restart commands that have started continue. */
  kill(): void {
    this.#isKilled = true;
  }
}

/** Leaves a promise running while the test advances the time. A rejection fails the test run. */
export function inBackground(work: Promise<unknown>): void {
  work.catch((thrown: unknown) => {
    throw thrown;
  });
}

export interface ClusterLayout {
  readonly nodesCount: number;
  /** Zone names, assigned to the nodes round-robin. If empty, zone awareness is off. */
  readonly zones: readonly string[];
  readonly indicesCount: number;
  readonly shardsCount: number;
  readonly replicasCount: number;
  readonly recoveryMs: number;
}

/** Simulated data nodes n1, n2, ... with the indices i1, i2, ... Records a rollout's effects. */
export class RolloutFixture {
  readonly cluster: DevNodeCluster;
  /** Highest number of red shards in any version of the state. */
  redShardsCountMax = 0;
  /** Copies that were assigned to a node which did not have their shard at the start. */
  readonly strayCopies: string[] = [];
  readonly stoppedNodeIds: string[] = [];

  private constructor(cluster: DevNodeCluster) {
    this.cluster = cluster;
  }

  static async create(layout: ClusterLayout): Promise<RolloutFixture> {
    const { zones, recoveryMs } = layout;
    const seed = 1;
    const initialNodesCount = 0;
    const cluster = await DevNodeCluster.withNodes(seed, initialNodesCount);
    const fixture = new RolloutFixture(cluster);
    cluster.plane.fixture.isThorough = false; // Skips slow checks after each command.
    cluster.plane.useClock(cluster.clock);
    if (zones.length > 0) {
      const changes = { "cluster.routing.allocation.awareness.attributes": "zone" };
      await fixture.propose({ kind: "cluster.settings", changes });
    }
    for (let n = 0; n < layout.nodesCount; n += 1) {
      const labels = zones.length === 0 ? {} : { zone: zones[n % zones.length] ?? "" };
      const node = cluster.addNode(`n${String(n + 1)}`, { labels, equipment: { recoveryMs } });
      inBackground(node.start());
    }
    await cluster.clock.advance(3_000); // Lets the nodes register.
    for (let n = 1; n <= layout.indicesCount; n += 1) {
      await fixture.createIndex(`i${String(n)}`, layout.shardsCount, layout.replicasCount);
    }
    await fixture.settle();
    fixture.#trackRedShardsAndStrayCopies();
    return fixture;
  }

  get state(): ClusterState {
    return this.cluster.plane.fixture.state;
  }

  /** Creates an index with the default delay of 60 s before lost copies are rebuilt. */
  async createIndex(name: string, numberOfShards: number, numberOfReplicas: number): Promise<void> {
    await this.propose(indexCreate(name, { numberOfShards, numberOfReplicas, tiering: anyTier }));
  }

  propose(command: Command): Promise<void> {
    return this.cluster.propose(command);
  }

  /** Waits until the cluster is green, and its state has not changed for 5 s. */
  async settle(): Promise<void> {
    let previousVersion = -1;
    for (let attempt = 0; attempt < 100; attempt += 1) {
      const isUnchanged = previousVersion === this.state.version;
      if (isUnchanged && clusterHealth(this.state).status === "GREEN") return;
      previousVersion = this.state.version;
      await this.cluster.clock.advance(5_000);
    }
    throw new Error("the cluster does not settle");
  }

  /** Returns a restart command that keeps the node stopped for `downMs`. */
  restartWithDowntime(downMs: number): Restart {
    return async (nodeId) => {
      await this.stop(nodeId);
      await pause(this.cluster.clock, downMs);
      await this.cluster.node(nodeId).start();
      return undefined;
    };
  }

  /** Stops an even-numbered node gracefully, and crashes an odd-numbered one. */
  async stop(nodeId: string): Promise<void> {
    const node = this.cluster.node(nodeId);
    this.stoppedNodeIds.push(nodeId);
    const nodeNumber = Number(nodeId.slice(1)); // "n12" has the number 12.
    if (nodeNumber % 2 === 0) await node.stop();
    else node.crash();
  }

  /** Kills the leader. After `electionMs`, a new one starts from the cluster state alone. */
  async killLeader(electionMs: number): Promise<void> {
    const { plane, clock } = this.cluster;
    plane.loseAllMembers();
    await clock.advance(electionMs);
    plane.restoreAsFollower(this.state);
    plane.setLeading(true);
  }

  /** Starts a rollout. `line` has the arguments after `node rollout`. */
  start(line: string, restart?: Restart): SimulatedRollout {
    return new SimulatedRollout(this.cluster, line, restart);
  }

  async until(isDone: () => boolean): Promise<void> {
    const hourMs = 3_600_000;
    if (!(await this.cluster.clock.advanceUntil(isDone, hourMs))) throw new Error("timed out");
  }

  /** Like `start`, but advances the time until the rollout has ended. */
  async run(line: string, restart?: Restart): Promise<SimulatedRollout> {
    const rollout = this.start(line, restart);
    await this.until(() => rollout.exit !== undefined);
    return rollout;
  }

  #trackRedShardsAndStrayCopies(): void {
    const initialIndices = this.state.indices;
    this.cluster.plane.watch(undefined, {
      onDelta: ({ after, changes }) => {
        this.redShardsCountMax = Math.max(this.redShardsCountMax, clusterHealth(after).redShards);
        for (const change of changes) {
          if (change.kind !== "shard") continue;
          const originalShard = initialIndices.get(change.indexName)?.shards[change.shard];
          const originalCopies = originalShard?.copies.filter(isActive);
          for (const { state, nodeId } of change.after?.copies ?? []) {
            if (state !== "INITIALIZING" || originalCopies === undefined) continue;
            if (originalCopies.some((copy) => copy.nodeId === nodeId)) continue;
            this.strayCopies.push(`${change.indexName}/${String(change.shard)} on ${nodeId}`);
          }
        }
      },
      onSnapshot: () => undefined,
      onEnd: () => undefined,
    });
  }
}
