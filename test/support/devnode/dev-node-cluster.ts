/**
 * Data nodes and their leader in virtual time: real reference nodes, the real controller and the
 * real MasterService. A test controls the delays, losses and partitions of the network. Consensus
 * is replaced by one state in memory, whose leader can change. A client writes documents and
 * records which of them were acknowledged.
 */
import { status } from "@grpc/grpc-js";

import { assertDefined } from "../../../src/base/assert.js";
import { createRandom, type Random } from "../../../src/base/random.js";
import { createController, type Controller } from "../../../src/data-nodes/controller.js";
import {
  reconcileRestoredCluster,
  type ArrivedNode,
} from "../../../src/data-nodes/restore/restored-cluster.js";
import { revivalPatienceMs } from "../../../src/cluster/limits.js";
import { InlinePlanner } from "../data-nodes/inline-planner.js";
import { CallError } from "../../../src/node-library/call-error.js";
import type { Logger } from "../../../src/base/log.js";
import { engineKindField } from "../../../src/state/nodes/engine-kind.js";
import {
  isActive,
  primaryOf,
  type ClusterState,
  type ShardRecord,
} from "../../../src/state/model/model.js";
import type { PutDocumentRequest } from "../../../src/generated/quidditch/devnode/PutDocumentRequest.js";
import { FakeControlPlane } from "../fake-control-plane.js";
import { createNetworkDataNodeClient } from "../data-nodes/network-data-node-client.js";
import { silentLogger } from "../cluster/silent-logger.js";
import { limitedCall } from "../limited-call.js";
import { createDirectService, type DirectCall } from "../api/direct-service.js";
import { unreadMetrics } from "../api/unread-metrics.js";
import { indexCreate } from "../state/commands.js";
import type { Decision } from "../state/state-fixture.js";
import { MemoryFiles } from "./memory-files.js";
import type { NetworkCall, NodeNetwork } from "./node-network.js";
import {
  createSimulatedNode,
  type ReachableNode,
  routeTo,
  type SimulatedMachine,
  type SimulatedNode,
} from "./simulated-node.js";
import { VirtualClock } from "../virtual-clock.js";

export const masterAddress = "10.0.0.1:9301";
const writeDeadlineMs = 15_000;

export interface Acknowledged {
  readonly indexUuid: string;
  readonly shard: number;
  readonly id: string;
  readonly body: string;
}

/** Network faults that apply to every message. */
export interface Weather {
  readonly delayMsMax: number;
  /** Lost messages per 1000. */
  readonly lostOf1000: number;
}

/** Initial counters of a restored cluster. */
export interface Beginning {
  readonly epoch: number;
  readonly version: number;
}

export class DevNodeCluster {
  readonly clock: VirtualClock = VirtualClock.repeatable();
  readonly random: Random;
  readonly plane: FakeControlPlane = FakeControlPlane.checked();
  readonly controller: Controller;
  readonly nodes: Map<string, SimulatedNode> = new Map<string, SimulatedNode>();
  /** Nodes of another kind, which the network reaches, too. */
  readonly otherNodes: ReachableNode[] = [];
  readonly files: Map<string, MemoryFiles> = new Map<string, MemoryFiles>();
  /** Newest acknowledged version of each document, by a key of shard and id. */
  readonly acknowledged: Map<string, Acknowledged> = new Map<string, Acknowledged>();
  /** Bodies written after the acknowledged one, with an unknown outcome. */
  readonly unknown: Map<string, Set<string>> = new Map<string, Set<string>>();
  /** Blocked directions, as "from to". The leader's name is "master". */
  readonly cuts: Set<string> = new Set<string>();
  /** Reasons for which restores have waited, as `status` shows them. */
  readonly restoreWaits: string[] = [];
  weather: Weather = { delayMsMax: 2, lostOf1000: 0 };
  writesUnderWay = 0;
  readonly #logger: Logger;
  readonly #service: DirectCall;
  readonly #ids: { count: number } = { count: 0 };

  /** The logger receives the events of the leader and the nodes, for debugging. */
  constructor(seed: number, logger: Logger = silentLogger) {
    this.#logger = logger;
    this.random = createRandom(seed);
    const newId = (): string => {
      this.#ids.count += 1;
      return `id${String(this.#ids.count)}`.padEnd(22, "-");
    };
    const network = this.networkOf("master");
    const leaderClock = this.clock.pausable;
    this.controller = createController(
      { electionTimeoutMs: 1_000 },
      {
        controlPlane: this.plane,
        clock: leaderClock,
        random: createRandom(seed + 1),
        log: logger,
        onShardRequestFinished: () => undefined,
        newId,
        dialDataNode: (address) =>
          createNetworkDataNodeClient(address, { network, clock: leaderClock }),
        startPlanner: () =>
          new InlinePlanner((callback) => {
            leaderClock.after(0, callback);
          }),
        defer: (callback) => {
          leaderClock.after(0, callback);
        },
      },
    );
    this.#service = createDirectService({
      controlPlane: this.plane,
      nodeReports: this.controller,
      leaderQueries: this.controller.leader(),
      clock: this.clock,
      log: silentLogger,
      metrics: unreadMetrics,
      newId,
      memberStatus: () => {
        throw new Error("nobody asks for figures");
      },
      advertiseHost: "10.0.0.1",
      passOn: () => new Promise<object>(() => undefined),
    });
  }

  /** A cluster with a leader and nodes n1, n2, ... that have registered. */
  static async withNodes(
    seed: number,
    count: number,
    logger: Logger = silentLogger,
  ): Promise<DevNodeCluster> {
    const cluster = new DevNodeCluster(seed, logger);
    const uuid = "cluster-uuid-----------";
    await cluster.#propose({ kind: "cluster.init", clusterUuid: uuid, clusterName: "test" });
    cluster.plane.lead(true);
    const starts: Promise<void>[] = [];
    for (let n = 1; n <= count; n += 1) starts.push(cluster.addNode(`n${String(n)}`).start());
    await cluster.clock.advance(2_000);
    await Promise.all(starts);
    return cluster;
  }

  /** Adds a node without starting it. */
  addNode(nodeId: string, machine: SimulatedMachine = {}): SimulatedNode {
    const number = this.nodes.size + 1;
    const random = createRandom(number * 1_000 + this.random.below(1_000));
    const syncMs = (): number => random.below(40) / 10;
    const files = new MemoryFiles({ clock: this.clock, random, syncMs });
    const node = createSimulatedNode({
      nodeId,
      address: `10.0.1.${String(number)}:9303`,
      masters: [masterAddress],
      clock: this.clock,
      random: createRandom(number),
      files,
      network: this.networkOf(nodeId),
      logger: this.#logger.child({ node: nodeId }),
      ...machine,
    });
    this.nodes.set(nodeId, node);
    this.files.set(nodeId, files);
    return node;
  }

  node(nodeId: string): SimulatedNode {
    return assertDefined(this.nodes.get(nodeId), `there is a node ${nodeId}`);
  }

  /** A shard as the state has it. */
  shard(indexName: string, shard = 0): ShardRecord {
    const index = assertDefined(this.plane.cluster.state.indices.get(indexName), "the index is");
    return assertDefined(index.shards[shard], "the shard is");
  }

  async createIndex(name: string, shards: number, replicas: number): Promise<void> {
    await this.#propose(
      indexCreate(name, {
        numberOfShards: shards,
        numberOfReplicas: replicas,
        tiering: { defaultTier: "", tierRules: {} },
        delayedTimeoutMs: 5_000,
      }),
    );
  }

  /** Applies an operator's decision to the current version of a shard. */
  async decide(indexName: string, decision: Decision, shard = 0): Promise<void> {
    const { cluster } = this.plane;
    const command = cluster.decide(indexName, decision, shard);
    const answer = await this.plane.propose(
      { ...command, epoch: 0 },
      { deadlineMs: undefined, origin: "test" },
    );
    const { result } = answer;
    const item = result.ok ? result.items[0] : result;
    if (item?.ok === false) throw new Error(item.message);
  }

  /** Sets custom settings of an index. */
  async setCustom(name: string, custom: Readonly<Record<string, string>>): Promise<void> {
    await this.#propose({ kind: "index.settings", name, patch: { custom } });
  }

  async setReplicas(name: string, numberOfReplicas: number): Promise<void> {
    await this.#propose({ kind: "index.settings", name, patch: { numberOfReplicas } });
  }

  /**
   * Loses all masters, and restores one from a backup. Its counters start at `from`. By default,
   * they are far above all earlier values.
   */
  async restore(backup: ClusterState, from?: Beginning): Promise<Beginning> {
    const { plane, clock } = this;
    plane.lose();
    // A restore requires that the old cluster has been silent for this long.
    await new Promise<void>((resolve) => clock.after(revivalPatienceMs, resolve));
    const { epoch, state } = plane.cluster;
    const begins = from ?? { epoch: epoch + 1_000, version: state.version + 1_000_000 };
    const network = this.networkOf("master");
    const restored = await reconcileRestoredCluster(
      { ...backup, version: begins.version },
      { clusterUuid: backup.clusterUuid, epoch: begins.epoch },
      { onWait: (why) => this.restoreWaits.push(why), signal: new AbortController().signal },
      {
        clock,
        log: this.#logger,
        arrivals: { all: () => this.#arrived() },
        dialDataNode: (address) => createNetworkDataNodeClient(address, { network, clock }),
      },
    );
    plane.cluster.epoch = restored.epoch;
    plane.replace(restored.cluster);
    plane.lead(true);
    return begins;
  }

  /** The timers of the controller wait, and the leader receives no message. */
  pauseLeader(lastsMs: number): void {
    this.clock.pause(lastsMs);
  }

  /** All running nodes try to register with the restored master. */
  #arrived(): ArrivedNode[] {
    const capabilities = ["fencing", "peer_recovery"] as const;
    return [...this.nodes.values()].map((node) => {
      const { nodeId, address } = node;
      const [bindAddr = "", port] = address.split(":");
      const place = { bindAddr, grpcPort: Number(port) };
      return { nodeId, nodeType: "data", ...place, capabilities, ...engineKindField(node) };
    });
  }

  /** Returns true if every copy of the index is started. */
  isComplete(name: string): boolean {
    const index = this.plane.cluster.state.indices.get(name);
    return (
      index?.shards.every((shard) => shard.copies.every((copy) => copy.state === "STARTED")) ??
      false
    );
  }

  /** Lets time pass until every copy of the index is started and its primary takes writes. */
  untilComplete(name: string, atMostMs = 60_000): Promise<boolean> {
    return this.clock.advanceUntil(() => {
      const index = this.plane.cluster.state.indices.get(name);
      return (
        this.isComplete(name) && (index?.shards.every((one) => this.takesWrites(one)) ?? false)
      );
    }, atMostMs);
  }

  /** Blocks all messages between the two, in both directions. */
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
    const index = this.plane.cluster.state.indices.get(indexName);
    const record = index?.shards[shard];
    const primary = record === undefined ? undefined : primaryOf(record);
    const node = this.nodes.get(primary?.nodeId ?? "");
    if (index === undefined || primary === undefined || !isActive(primary) || node === undefined) {
      return false;
    }
    const { id, body } = document;
    const key = `${index.uuid}/${String(shard)}/${id}`;
    const doubtful = this.unknown.get(key) ?? new Set<string>();
    this.unknown.set(key, doubtful.add(body));
    const request: PutDocumentRequest = {
      index_name: indexName,
      index_uuid: index.uuid,
      shard_id: shard,
      document_id: id,
      body: Buffer.from(body),
    };
    this.writesUnderWay += 1;
    try {
      const limits = { deadlineMs: writeDeadlineMs, signal: new AbortController().signal };
      await limitedCall(this.clock, limits, (signal) =>
        this.networkOf("client").callNode({
          to: node.address,
          method: "PutDocument",
          request,
          deadlineMs: writeDeadlineMs,
          signal,
        }),
      );
    } catch {
      return false;
    } finally {
      this.writesUnderWay -= 1;
    }
    this.acknowledged.set(key, { indexUuid: index.uuid, shard, id, body });
    this.unknown.delete(key);
    return true;
  }

  /** Lists the acknowledged writes that are missing or wrong on a started copy. */
  losses(indexName: string): string[] {
    const index = assertDefined(this.plane.cluster.state.indices.get(indexName), "the index is");
    const lost: string[] = [];
    for (const [key, { indexUuid, shard, id, body }] of this.acknowledged) {
      if (indexUuid !== index.uuid) continue;
      for (const copy of index.shards[shard]?.copies ?? []) {
        if (!isActive(copy)) continue;
        const found = this.node(copy.nodeId)
          .documents(indexUuid, shard)
          .find((document) => document.id === id);
        const text = found?.body.toString();
        if (text === body || (text !== undefined && this.unknown.get(key)?.has(text) === true)) {
          continue;
        }
        lost.push(`${copy.nodeId} (${copy.role}) has ${key} as ${String(text)}, not ${body}`);
      }
    }
    return lost;
  }

  /** Lists the acknowledged writes that no node has. */
  missing(indexName: string): string[] {
    const { uuid } = assertDefined(this.plane.cluster.state.indices.get(indexName), "the index is");
    const gone: string[] = [];
    for (const [key, { indexUuid, shard, id, body }] of this.acknowledged) {
      if (indexUuid !== uuid) continue;
      const texts = [...this.nodes.values()].map((node) =>
        node
          .documents(indexUuid, shard)
          .find((document) => document.id === id)
          ?.body.toString(),
      );
      const isHeld = (text: string | undefined): boolean =>
        text !== undefined && (text === body || this.unknown.get(key)?.has(text) === true);
      if (!texts.some(isHeld)) gone.push(`no node has ${key} as ${body}`);
    }
    return gone;
  }

  /** Lists shards with two acting primaries in one term. The list must be empty. */
  rivals(): string[] {
    const acting = new Map<string, string>();
    const found: string[] = [];
    for (const node of this.nodes.values()) {
      for (const held of node.heldShards()) {
        if (held.actingTerm === undefined) continue;
        const key = `${held.indexUuid}/${String(held.shard)} in term ${String(held.actingTerm)}`;
        const other = acting.get(key);
        if (other !== undefined) found.push(`${key}: ${other} and ${held.allocationId}`);
        acting.set(key, held.allocationId);
      }
    }
    return found;
  }

  /** Returns true if the shard's primary accepts writes in the current term. */
  takesWrites(shard: ShardRecord): boolean {
    const primary = primaryOf(shard);
    const held = this.nodes.get(primary?.nodeId ?? "")?.heldShards() ?? [];
    return held.some(
      (one) => one.allocationId === primary?.allocationId && one.actingTerm === shard.primaryTerm,
    );
  }

  networkOf(from: string): NodeNetwork {
    return {
      callMaster: (call) =>
        this.#carry({ from, to: "master" }, () =>
          this.#service(call.method, call.request, {
            peerAddress: `${from}:1`,
            signal: call.signal,
            deadlineMs: call.deadlineMs,
          }),
        ),
      callNode: (call) =>
        this.#carry({ from, to: this.#nameOf(call) }, () => routeTo(this.#reachable(), call)),
    };
  }

  #reachable(): ReachableNode[] {
    return [...this.nodes.values(), ...this.otherNodes];
  }

  #nameOf(call: NetworkCall): string {
    const node = this.#reachable().find((one) => one.address === call.to);
    return node?.nodeId ?? "nobody";
  }

  /**
   * Delivers a request and its response. Delays, losses and partitions apply to each separately.
   */
  async #carry<T>(
    way: { readonly from: string; readonly to: string },
    deliver: () => Promise<T>,
  ): Promise<T> {
    await this.#travel(`${way.from} ${way.to}`);
    let answer: T | undefined;
    let failure: unknown;
    try {
      answer = await deliver();
    } catch (thrown) {
      failure = thrown;
    }
    await this.#travel(`${way.to} ${way.from}`);
    if (answer === undefined) {
      throw failure instanceof Error ? failure : new CallError(status.UNKNOWN, "no answer");
    }
    return answer;
  }

  async #travel(way: string): Promise<void> {
    const { delayMsMax, lostOf1000 } = this.weather;
    const delayMs = 0.05 + this.random.below(delayMsMax * 100) / 100;
    await new Promise<void>((resolve) => {
      this.clock.after(delayMs, resolve);
    });
    const isLost = this.random.below(1000) < lostOf1000;
    if (isLost || this.cuts.has(way)) await new Promise<never>(() => undefined);
    if (this.clock.isPaused && way.endsWith(" master")) await this.clock.untilResumed();
  }

  async #propose(command: Parameters<FakeControlPlane["propose"]>[0]): Promise<void> {
    const { result } = await this.plane.propose(command, { deadlineMs: undefined, origin: "test" });
    if (!result.ok) throw new Error(result.message);
  }
}
