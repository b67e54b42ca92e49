/**
 * Simulates data nodes and one master, the leader, in virtual time. The data nodes (src/node/devnode),
 * the leader's shard controller and its gRPC handlers are real code. `FakeControlPlane` replaces
 * Raft. A test controls leader changes and the network, and acts as a client through `write`.
 */
import { status } from "@grpc/grpc-js";

import { nextIndexCommand } from "../../../src/master/api/operations/streams/next-index.js";
import { assertDefined } from "../../../src/common/base/assert.js";
import type { Logger } from "../../../src/common/base/log.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { createController, type Controller } from "../../../src/master/leader/controller.js";
import {
  reconcileRestoredCluster,
  type ArrivedNode,
} from "../../../src/master/leader/restore/restored-cluster.js";
import { revivalPatienceMs } from "../../../src/master/cluster/limits.js";
import type { ControlPlane } from "../../../src/master/cluster/control-plane.js";
import type { ControllerOptions } from "../../../src/master/leader/session.js";
import { InlinePlanner } from "../data-nodes/inline-planner.js";
import { CallError } from "../../../src/node/library/call-error.js";
import { pause } from "../../../src/common/host/pause.js";
import type { Command } from "../../../src/master/state/commands.js";
import { engineKindField } from "../../../src/master/state/nodes/engine-kind.js";
import {
  isActive,
  primaryOf,
  type ClusterState,
  type ShardRecord,
} from "../../../src/common/model/model.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import type { PutDocumentRequest } from "../../../src/common/generated/quidditch/devnode/PutDocumentRequest.js";
import { FakeControlPlane } from "../fake-control-plane.js";
import { createNetworkDataNodeClient } from "../data-nodes/network-data-node-client.js";
import { silentLogger } from "../cluster/silent-logger.js";
import { createDirectService, type DirectCall } from "../api/direct-service.js";
import { unreadMetrics } from "../api/unread-metrics.js";
import { anyTier, indexCreate } from "../state/commands.js";
import type { PartialAssignment } from "../state/state-fixture.js";
import { MemoryFiles } from "./memory-files.js";
import { nodeCallerOver, type NodeNetwork } from "./node-network.js";
import {
  createSimulatedNode,
  type ReachableNode,
  routeTo,
  type SimulatedMachine,
  type SimulatedNode,
} from "./simulated-node.js";
import { settledProbe, VirtualClock } from "../virtual-clock.js";

export const masterAddress = "10.0.0.1:9301";
const writeDeadlineMs = 15_000;

export interface AcknowledgedWrite {
  readonly indexUuid: string;
  readonly shard: number;
  readonly id: string;
  readonly body: string;
}

export interface NetworkConditions {
  readonly delayMsMax: number;
  /** Lost messages per 1000. */
  readonly lostOf1000: number;
}

const healthyNetwork: NetworkConditions = { delayMsMax: 2, lostOf1000: 0 };

/** Leader epoch (Raft term) and state version with which a restored cluster starts. */
export interface RestoreCounters {
  readonly epoch: number;
  readonly version: number;
}

interface RestoreNodes {
  /** Returns the nodes that have contacted the restored master. */
  readonly arrived?: () => ArrivedNode[];
  readonly lostNodeIds?: readonly string[];
}

/** For a cluster that runs beside another one. */
export interface Neighbour {
  readonly clock: VirtualClock;
  /** Begins the UUID of the cluster, and the IDs that its leader creates. */
  readonly name: string;
}

export interface MasterOptions {
  readonly seed: number;
  readonly controlPlane?: ControlPlane;
  readonly network?: Pick<NodeNetwork, "callNode">;
  readonly options?: Partial<ControllerOptions>;
  readonly log?: Logger;
  /** The wall clock of this master, if it differs from that of the other machines. */
  readonly wallMs?: () => number;
}

interface Master {
  readonly controller: Controller;
  readonly api: DirectCall;
}

export class DevNodeCluster {
  readonly clock: VirtualClock;
  readonly random: Random;
  readonly plane: FakeControlPlane = FakeControlPlane.withInvariantChecks();
  readonly nodes: Map<string, SimulatedNode> = new Map<string, SimulatedNode>();
  /** Data nodes of other implementations, which a test adds to the network. */
  readonly otherNodes: ReachableNode[] = [];
  /** The disk of each node, by node ID. */
  readonly disks: Map<string, MemoryFiles> = new Map<string, MemoryFiles>();
  /** Newest acknowledged write of each document, by `indexUuid/shard/id`. */
  readonly acknowledgedWrites: Map<string, AcknowledgedWrite> = new Map<
    string,
    AcknowledgedWrite
  >();
  /** Bodies sent since the last acknowledged write of a document, by `indexUuid/shard/id`. */
  readonly #unacknowledgedBodies = new Map<string, Set<string>>();
  /** Blocked directions: "n1 n2" drops messages from n1 to n2. The leader is named "master". */
  readonly cuts: Set<string> = new Set<string>();
  /** Reasons for which {@link restore} had to wait, oldest first. */
  readonly restoreWaitReasons: string[] = [];
  networkConditions: NetworkConditions = healthyNetwork;
  pendingWritesCount = 0;
  readonly #idPrefix: string;
  #master: Master;
  #idsCount = 0;

  private constructor(seed: number, neighbour: Neighbour | undefined) {
    this.clock = neighbour?.clock ?? VirtualClock.repeatable();
    this.#idPrefix = neighbour?.name ?? "id";
    this.random = createRandom(seed);
    this.#master = this.#startMaster({ seed });
  }

  get state(): ClusterState {
    return this.plane.state;
  }

  get controller(): Controller {
    return this.#master.controller;
  }

  /** Calls a gRPC handler of the master without the network. */
  get api(): DirectCall {
    return this.#master.api;
  }

  /** Another master takes over the address. The caller must close the previous controller. */
  replaceMaster(options: MasterOptions): void {
    this.#master = this.#startMaster(options);
  }

  #startMaster(given: MasterOptions): Master {
    const { seed, controlPlane = this.plane, log = silentLogger } = given;
    const newId = (): string => {
      this.#idsCount += 1;
      return `${this.#idPrefix}${String(this.#idsCount)}`.padEnd(22, "-"); // The length of a real ID.
    };
    const network = given.network ?? this.networkOf("master");
    const { wallMs = () => this.clock.wallMs() } = given;
    // `pauseLeader` delays only the timers of this clock.
    const leaderClock = { ...this.clock.pausable, wallMs };
    const defer = (callback: () => void): void => {
      leaderClock.after(0, callback);
    };
    const controller = createController(
      { electionTimeoutMs: 1_000, ...given.options },
      {
        controlPlane,
        clock: leaderClock,
        random: createRandom(seed + 1),
        log,
        onShardRequestFinished: () => undefined,
        newId,
        dialDataNode: (address) =>
          createNetworkDataNodeClient(address, { network, clock: leaderClock }),
        nextIndex: nextIndexCommand,
        startPlanner: () => new InlinePlanner(defer),
        defer,
      },
    );
    const api = createDirectService({
      controlPlane,
      nodeReports: controller,
      leaderQueries: controller.leader(),
      clock: this.clock,
      log,
      metrics: unreadMetrics,
      newId,
      memberStatus: () => {
        throw new Error("this cluster has no member status");
      },
      advertiseHost: "10.0.0.1",
      // There is no other master, so a forwarded call gets no response.
      forwardToLeader: () => new Promise<object>(() => undefined),
    });
    return { controller, api };
  }

  /** Starts a leader and `count` registered data nodes: n1, n2, … */
  static async withNodes(
    seed: number,
    count: number,
    neighbour?: Neighbour,
  ): Promise<DevNodeCluster> {
    const cluster = new DevNodeCluster(seed, neighbour);
    const clusterUuid = `${neighbour?.name ?? "cluster"}-uuid-----------`;
    await cluster.propose({ kind: "cluster.init", clusterUuid, clusterName: "test" });
    cluster.plane.setLeading(true);
    const starts: Promise<void>[] = [];
    for (let n = 1; n <= count; n += 1) starts.push(cluster.addNode(`n${String(n)}`).start());
    await cluster.clock.advance(2_000);
    await Promise.all(starts);
    return cluster;
  }

  /** Like {@link withNodes}, with a wall clock. By default, all features are enabled. */
  static async upgraded(
    nodesCount: number,
    machine: SimulatedMachine = {},
    seed = 1,
    featureVersion: number = featureVersionMax,
  ): Promise<DevNodeCluster> {
    // Starts without nodes, so that they register after the feature version is set.
    const cluster = await DevNodeCluster.withNodes(seed, 0);
    cluster.useWallClock();
    await cluster.propose({ kind: "cluster.upgrade", featureVersion });
    const starts: Promise<void>[] = [];
    for (let n = 1; n <= nodesCount; n += 1) starts.push(cluster.addNode(`n${n}`, machine).start());
    await cluster.clock.advance(3_000);
    await Promise.all(starts);
    return cluster;
  }

  /** Counts from a fixed date, in whole milliseconds, because the state stores no fractions. */
  useWallClock(): void {
    this.clock.wallMs = () => 1_700_000_000_000 + Math.floor(this.clock.monotonicMs());
    this.plane.useClock(this.clock);
  }

  /** Advances the virtual time until `work` settles, and returns its result. */
  async runUntilDone<T>(work: Promise<T>, atMostMs = 60_000): Promise<T> {
    const hasSettled = await this.clock.advanceUntil(settledProbe(work), atMostMs);
    if (!hasSettled) throw new Error(`the work did not end within ${atMostMs} ms`);
    return work;
  }

  /** Adds a node without starting it. */
  addNode(nodeId: string, machine: SimulatedMachine = {}): SimulatedNode {
    const nodeNumber = this.nodes.size + 1;
    const diskRandom = createRandom(nodeNumber * 1_000 + this.random.below(1_000));
    const syncMs = (): number => diskRandom.below(40) / 10; // 0 to 3.9 ms
    const files = new MemoryFiles({ clock: this.clock, random: diskRandom, syncMs });
    const node = createSimulatedNode({
      nodeId,
      address: `10.0.1.${String(nodeNumber)}:9303`,
      masters: [masterAddress],
      clock: this.clock,
      random: createRandom(nodeNumber),
      files,
      network: this.networkOf(nodeId),
      ...machine,
    });
    this.nodes.set(nodeId, node);
    this.disks.set(nodeId, files);
    return node;
  }

  node(nodeId: string): SimulatedNode {
    return assertDefined(this.nodes.get(nodeId), `there is a node ${nodeId}`);
  }

  shard(indexName: string, shard = 0): ShardRecord {
    return this.plane.fixture.shard(indexName, shard);
  }

  async createIndex(name: string, shards: number, replicas: number): Promise<void> {
    await this.propose(
      indexCreate(name, {
        numberOfShards: shards,
        numberOfReplicas: replicas,
        tiering: anyTier,
        delayedTimeoutMs: 5_000, // Wait for a lost node before its copies are rebuilt elsewhere.
      }),
    );
  }

  /** Assigns or moves a copy of shard 0, as an operator would. Throws on a rejection. */
  async applyAssignment(indexName: string, decision: PartialAssignment): Promise<void> {
    // Epoch 0 marks an operator's command, which is valid under any leader.
    const command = { ...this.plane.fixture.assignCommand(indexName, decision, 0), epoch: 0 };
    const { result } = await this.plane.propose(command, { deadlineMs: undefined, origin: "test" });
    // The state can reject either the whole command or its only item.
    const outcome = result.ok ? result.items[0] : result;
    if (outcome?.ok === false) throw new Error(outcome.message);
  }

  async setCustomSettings(name: string, custom: Readonly<Record<string, string>>): Promise<void> {
    await this.propose({ kind: "index.settings", name, patch: { custom } });
  }

  async setReplicas(name: string, numberOfReplicas: number): Promise<void> {
    await this.propose({ kind: "index.settings", name, patch: { numberOfReplicas } });
  }

  /**
   * Simulates the loss of all masters, and restores one from a backup. Returns the first epoch and
   * state version of the restored master: `initial`, or by default values far above all old ones.
   */
  async restore(
    backup: ClusterState,
    initial?: RestoreCounters,
    { arrived = () => this.#arrivedNodes(), lostNodeIds }: RestoreNodes = {},
  ): Promise<RestoreCounters> {
    const { plane, clock } = this;
    plane.loseAllMembers();
    // A real master waits this long for the others, before it restarts the cluster alone.
    await pause(clock, revivalPatienceMs);
    const { epoch, state } = plane.fixture;
    const counters = initial ?? { epoch: epoch + 1_000, version: state.version + 1_000_000 };
    const network = this.networkOf("master");
    const restored = await reconcileRestoredCluster(
      { ...backup, version: counters.version },
      { epoch: counters.epoch },
      {
        onWait: (reason) => this.restoreWaitReasons.push(reason),
        signal: new AbortController().signal,
        lostNodeIds,
      },
      {
        clock,
        log: silentLogger,
        arrivals: { all: arrived },
        dialDataNode: (address) => createNetworkDataNodeClient(address, { network, clock }),
      },
    );
    plane.fixture.epoch = restored.epoch;
    plane.restoreAsFollower(restored.cluster);
    plane.setLeading(true);
    return counters;
  }

  /** Freezes the leader: its timers and its incoming messages are delayed until the pause ends. */
  pauseLeader(durationMs: number): void {
    this.clock.pause(durationMs);
  }

  /** Returns the nodes that have contacted the restored master. Here, that is every node. */
  #arrivedNodes(): ArrivedNode[] {
    const capabilities = ["fencing", "peer_recovery"] as const;
    return [...this.nodes.values()].map((node) => {
      const { nodeId, address } = node;
      const [bindAddr = "", port] = address.split(":");
      const endpoint = { bindAddr, grpcPort: Number(port) };
      return { nodeId, nodeType: "data", ...endpoint, capabilities, ...engineKindField(node) };
    });
  }

  /** Returns true if every copy of the index is started. */
  isComplete(name: string): boolean {
    const shards = this.state.indices.get(name)?.shards;
    return shards?.every(({ copies }) => copies.every(({ state }) => state === "STARTED")) ?? false;
  }

  /** Advances the time until all copies are started and writes are accepted. False on a timeout. */
  untilComplete(name: string, atMostMs = 60_000): Promise<boolean> {
    return this.clock.advanceUntil(() => {
      if (!this.isComplete(name)) return false;
      return this.plane.fixture.index(name).shards.every((shard) => this.acceptsWrites(shard));
    }, atMostMs);
  }

  /** Blocks all messages between two nodes, or a node and "master", in both directions. */
  cut(one: string, other: string): void {
    this.cuts.add(`${one} ${other}`);
    this.cuts.add(`${other} ${one}`);
  }

  /**
   * Writes a document through the shard's primary. Returns true if the write was acknowledged.
   * Otherwise, the document may or may not be stored.
   */
  async write(
    indexName: string,
    shard: number,
    document: { id: string; body: string },
  ): Promise<boolean> {
    const index = this.state.indices.get(indexName);
    const shardRecord = index?.shards[shard];
    const primary = shardRecord === undefined ? undefined : primaryOf(shardRecord);
    const node = this.nodes.get(primary?.nodeId ?? "");
    if (index === undefined || primary === undefined || !isActive(primary) || node === undefined) {
      return false;
    }
    const { id, body } = document;
    const key = `${index.uuid}/${String(shard)}/${id}`;
    const bodies = this.#unacknowledgedBodies.get(key) ?? new Set<string>();
    this.#unacknowledgedBodies.set(key, bodies.add(body));
    const request: PutDocumentRequest = {
      index_name: indexName,
      index_uuid: index.uuid,
      shard_id: shard,
      document_id: id,
      body: Buffer.from(body),
    };
    this.pendingWritesCount += 1;
    try {
      const callNode = nodeCallerOver(this.networkOf("client"), this.clock);
      const limits = { deadlineMs: writeDeadlineMs, signal: new AbortController().signal };
      await callNode(node.address, "PutDocument", request, limits);
    } catch {
      return false;
    } finally {
      this.pendingWritesCount -= 1;
    }
    this.acknowledgedWrites.set(key, { indexUuid: index.uuid, shard, id, body });
    this.#unacknowledgedBodies.delete(key);
    return true;
  }

  /** Lists the acknowledged writes that are missing or wrong on a started or relocating copy. */
  writesLostOnCopies(indexName: string): string[] {
    const index = this.plane.fixture.index(indexName);
    const lost: string[] = [];
    for (const [key, write] of this.acknowledgedWrites) {
      if (write.indexUuid !== index.uuid) continue;
      for (const copy of index.shards[write.shard]?.copies ?? []) {
        if (!isActive(copy)) continue;
        const body = storedBody(this.node(copy.nodeId), write);
        if (this.#isAcceptableBody(key, body)) continue;
        lost.push(`${copy.nodeId} (${copy.role}) has ${key} as ${String(body)}, not ${write.body}`);
      }
    }
    return lost;
  }

  /** Lists the acknowledged writes that no node has. */
  writesLostEverywhere(indexName: string): string[] {
    const { uuid } = this.plane.fixture.index(indexName);
    const missing: string[] = [];
    for (const [key, write] of this.acknowledgedWrites) {
      if (write.indexUuid !== uuid) continue;
      const bodies = [...this.nodes.values()].map((node) => storedBody(node, write));
      const isStored = bodies.some((body) => this.#isAcceptableBody(key, body));
      if (!isStored) missing.push(`no node has ${key} as ${write.body}`);
    }
    return missing;
  }

  /** Returns true if `body` belongs to the last acknowledged write or to a later attempt. */
  #isAcceptableBody(key: string, body: string | undefined): boolean {
    if (body === undefined) return false;
    if (body === this.acknowledgedWrites.get(key)?.body) return true;
    return this.#unacknowledgedBodies.get(key)?.has(body) === true;
  }

  /** Lists the shards in which two copies accept writes as primary in the same term. */
  duplicatePrimaries(): string[] {
    const allocationIdsByTerm = new Map<string, string>();
    const violations: string[] = [];
    for (const node of this.nodes.values()) {
      for (const held of node.heldShards()) {
        // `actingTerm` is the term in which the copy accepts writes as primary.
        if (held.actingTerm === undefined) continue;
        const key = `${held.indexUuid}/${String(held.shard)} in term ${String(held.actingTerm)}`;
        const other = allocationIdsByTerm.get(key);
        if (other !== undefined) violations.push(`${key}: ${other} and ${held.allocationId}`);
        allocationIdsByTerm.set(key, held.allocationId);
      }
    }
    return violations;
  }

  /** Returns true if the shard's primary accepts writes in the current term. */
  acceptsWrites(shard: ShardRecord): boolean {
    const primary = primaryOf(shard);
    const held = this.nodes.get(primary?.nodeId ?? "")?.heldShards() ?? [];
    return held.some(
      (copy) =>
        copy.allocationId === primary?.allocationId && copy.actingTerm === shard.primaryTerm,
    );
  }

  /** Returns the network for one sender: a node ID, "master" or "client". */
  networkOf(from: string): NodeNetwork {
    return {
      callMaster: (call) =>
        this.#roundTrip({ from, to: "master" }, () =>
          this.api(call.method, call.request, {
            peerAddress: `${from}:1`, // The port is arbitrary.
            signal: call.signal,
            deadlineMs: call.deadlineMs,
          }),
        ),
      callNode: (call) => {
        const to = this.#allNodes().find(({ address }) => address === call.to)?.nodeId ?? "unknown";
        return this.#roundTrip({ from, to }, () => routeTo(this.#allNodes(), call));
      },
    };
  }

  #allNodes(): ReachableNode[] {
    return [...this.nodes.values(), ...this.otherNodes];
  }

  /** Delivers a request and its response. Delays, losses and cuts apply to each separately. */
  async #roundTrip<T>(
    { from, to }: { readonly from: string; readonly to: string },
    deliver: () => Promise<T>,
  ): Promise<T> {
    await this.#transmit(`${from} ${to}`);
    let response: T | undefined;
    let failure: unknown;
    try {
      response = await deliver();
    } catch (thrown) {
      failure = thrown;
    }
    await this.#transmit(`${to} ${from}`);
    if (response === undefined) {
      throw failure instanceof Error ? failure : new CallError(status.UNKNOWN, "no answer");
    }
    return response;
  }

  /** Waits for the delay of one message. Never resolves if the message is lost. */
  async #transmit(direction: string): Promise<void> {
    const { delayMsMax, lostOf1000 } = this.networkConditions;
    const delayMs = 0.05 + this.random.below(delayMsMax * 100) / 100; // In steps of 0.01 ms.
    await pause(this.clock, delayMs);
    const isLost = this.random.below(1000) < lostOf1000;
    if (isLost || this.cuts.has(direction)) await new Promise<never>(() => undefined);
    const isForPausedLeader = this.clock.isPaused && direction.endsWith(" master");
    if (isForPausedLeader) await this.clock.untilResumed();
  }

  /** Applies a command to the cluster state. Throws if the command is rejected. */
  async propose(command: Command): Promise<void> {
    const { result } = await this.plane.propose(command, { deadlineMs: undefined, origin: "test" });
    if (!result.ok) throw new Error(result.message);
  }
}

/** Returns the body that `node` stores for the document of a write, if any. */
function storedBody(
  node: SimulatedNode,
  { indexUuid, shard, id }: AcknowledgedWrite,
): string | undefined {
  const documents = node.documents(indexUuid, shard);
  return documents.find((document) => document.id === id)?.body.toString();
}
