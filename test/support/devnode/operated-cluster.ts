/** Adds a human operator's actions to `DevNodeCluster`. Most of them advance the virtual time. */
import type { FindingsReport } from "../../../src/api/findings-report.js";
import type { Command } from "../../../src/state/commands.js";
import type { ClusterState, NodeIntent } from "../../../src/state/model/model.js";
import { featureVersionMax } from "../../../src/state/versions.js";
import { runSimulatedAdmin, serviceOf } from "../cli/simulated-admin.js";
import { inBackground } from "../cli/simulated-rollout.js";
import { anyTier, indexCreate } from "../state/commands.js";
import { settledProbe } from "../virtual-clock.js";
import { reportAsOpening } from "./opening-copies.js";
import { DevNodeCluster } from "./dev-node-cluster.js";
import { findingsMonitorOf } from "./simulated-findings.js";
import type { SimulatedMachine } from "./simulated-node.js";

export class OperatedCluster {
  readonly cluster: DevNodeCluster;

  private constructor(cluster: DevNodeCluster) {
    this.cluster = cluster;
  }

  /** Starts a leader and the data nodes n1, n2, … By default, all features are enabled. */
  static async start(
    nodesCount: number,
    machine: SimulatedMachine = {},
    seed = 1,
    featureVersion: number = featureVersionMax,
  ): Promise<OperatedCluster> {
    // Starts without nodes, so that they register after the feature version is set.
    const cluster = await DevNodeCluster.withNodes(seed, 0);
    const operated = new OperatedCluster(cluster);
    // Counts from a fixed date, in whole milliseconds, because the state stores no fractions.
    cluster.clock.wallMs = () => 1_700_000_000_000 + Math.floor(cluster.clock.monotonicMs());
    cluster.plane.useClock(cluster.clock);
    await operated.propose({ kind: "cluster.upgrade", featureVersion });
    for (let n = 1; n <= nodesCount; n += 1) {
      inBackground(cluster.addNode(`n${String(n)}`, machine).start());
    }
    await cluster.clock.advance(3_000);
    return operated;
  }

  async addNode(nodeId: string, machine: SimulatedMachine = {}): Promise<void> {
    inBackground(this.cluster.addNode(nodeId, machine).start());
    await this.cluster.clock.advance(2_000);
  }

  get state(): ClusterState {
    return this.cluster.plane.fixture.state;
  }

  /** Starts a stopped node, which reports its shard copies as initializing for `openingMs`. */
  async startNode(nodeId: string, openingMs = 0): Promise<void> {
    const { clock } = this.cluster;
    const node = this.cluster.node(nodeId);
    const openingEndsAtMs = clock.monotonicMs() + openingMs;
    reportAsOpening(node, () => clock.monotonicMs() < openingEndsAtMs);
    inBackground(node.start());
    await clock.advance(5_000);
  }

  stopNode(nodeId: string): Promise<void> {
    return this.runUntilDone(this.cluster.node(nodeId).stop());
  }

  /** Writes a document to shard 0. Throws unless the write is acknowledged. */
  async write(indexName: string, id: string): Promise<void> {
    const write = this.cluster.write(indexName, 0, { id, body: id });
    const isAcknowledged = await this.runUntilDone(write);
    if (!isAcknowledged) throw new Error(`${id} was not acknowledged`);
  }

  /** Restores the masters from a backup, and waits until the nodes have reported their shards. */
  async restore(backup: ClusterState): Promise<void> {
    await this.runUntilDone(this.cluster.restore(backup), 400_000);
    await this.cluster.clock.advance(15_000);
  }

  /** Runs the command-line tool quidditch-admin against this cluster. */
  admin(argumentsText: string): ReturnType<typeof runSimulatedAdmin> {
    return this.runUntilDone(runSimulatedAdmin(this.cluster, argumentsText));
  }

  propose(command: Command): Promise<void> {
    return this.cluster.propose(command);
  }

  /** Creates an index without waiting for its copies. */
  requestIndex(name: string, numberOfShards: number, numberOfReplicas: number): Promise<void> {
    return this.propose(indexCreate(name, { numberOfShards, numberOfReplicas, tiering: anyTier }));
  }

  /** Creates an index, and advances the time until all its copies are started. */
  async createIndex(name: string, shardsCount: number, replicasCount: number): Promise<void> {
    await this.requestIndex(name, shardsCount, replicasCount);
    if (!(await this.cluster.untilComplete(name))) throw new Error(`${name} does not start`);
  }

  /** Announces a planned action, such as a drain, as user "eve". It never expires by default. */
  setIntent(intent: NodeIntent["kind"], nodeId: string, expiresAtMs = 0): Promise<void> {
    const details = { replacementId: "", owner: "eve", reason: "", expiresAtMs };
    return this.propose({ kind: "node.intent", nodeId, intent, ...details });
  }

  /** Calls a method of the master's gRPC API, and advances the time until it responds. */
  call<Response>(method: string, request: object = {}): Promise<Response> {
    const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
    const callHandler = serviceOf(this.cluster);
    return this.runUntilDone(callHandler(method, request, caller) as Promise<Response>);
  }

  /** Returns the problems that the master currently diagnoses in the cluster. */
  async findings(): Promise<FindingsReport> {
    const monitor = findingsMonitorOf(this.cluster);
    const isForwarded = false; // The caller is a client, not another master.
    try {
      return await this.runUntilDone(monitor.report(isForwarded));
    } finally {
      monitor.close();
    }
  }

  /** Advances the virtual time until `work` settles, and returns its result. */
  async runUntilDone<T>(work: Promise<T>, atMostMs = 60_000): Promise<T> {
    const hasSettled = await this.cluster.clock.advanceUntil(settledProbe(work), atMostMs);
    if (!hasSettled) throw new Error(`the work did not end within ${atMostMs} ms`);
    return work;
  }
}
