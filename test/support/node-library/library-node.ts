/**
 * A simulated data node that runs the real src/node/library with a storage engine in memory. It
 * joins a {@link DevNodeCluster}. Tests can crash it, fill its disk, and inspect its shard copies.
 */
import { join } from "node:path";

import { status } from "@grpc/grpc-js";

import { assertDefined } from "../../../src/common/base/assert.js";
import type { Clock } from "../../../src/common/base/clock.js";
import type { Logger } from "../../../src/common/base/log.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { pause } from "../../../src/common/host/pause.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { CallError } from "../../../src/node/library/call-error.js";
import type { Engine } from "../../../src/node/library/engine.js";
import type { NodeFiles } from "../../../src/node/library/files.js";
import type { HostLoad } from "../../../src/node/library/host-load.js";
import type { UnaryCall } from "../../../src/node/library/network/calls.js";
import { Masters } from "../../../src/node/library/network/masters.js";
import type { Tuning } from "../../../src/node/library/replication/limits.js";
import { replicationService } from "../../../src/node/library/replication/messages.js";
import { ReplicatingNode } from "../../../src/node/library/replication/replicating-node.js";
import type { StoredCopy } from "../../../src/node/library/replication/stored-copy.js";
import type { SnapshotTuning } from "../../../src/node/library/snapshots/limits.js";
import type { StoreFinder } from "../../../src/common/repository/object-store.js";
import { silentLogger } from "../cluster/silent-logger.js";
import { ProcessLifetime } from "../devnode/process-lifetime.js";
import { type CrashKind, MemoryFiles } from "../devnode/memory-files.js";
import { masterLinkOver, type NodeNetwork } from "../devnode/node-network.js";
import { masterAddress, type DevNodeCluster } from "../devnode/dev-node-cluster.js";
import { joinCluster } from "../devnode/simulated-membership.js";
import { dataDirectory, idleMachine } from "../devnode/simulated-node.js";
import { receivedRequest, receivedResponse } from "../wire-messages.js";
import {
  copyOfStore,
  createMemoryEngine,
  type MemoryEngineDeps,
  type MemoryStore,
  storeFile,
  type Format2Deps,
} from "./memory-engine.js";
import { linksOver } from "./simulated-links.js";
import { type FieldOf, lackedFields, SimulatedView } from "./guessing.js";
import { publicUuidOf } from "../../../src/common/model/adopted-cluster.js";

/** The simulated disk and network of a machine. */
export interface Hardware {
  load(): HostLoad;
  /** Bytes that a shard copy uses on the disk in addition to its documents. */
  extraBytes(copy: StoredCopy): number;
  /** Awaited before each call to another node, so it can delay or fail the call. */
  beforeCall(method: string, clock: Clock): Promise<void>;
}

export interface LibraryNodeOptions {
  readonly nodeId?: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** Addresses of the masters, if the simulation has several. */
  readonly masters?: readonly string[];
  readonly hardware?: Hardware;
  /** Limits of the replication, such as the size of a batch. */
  readonly tuning: Tuning;
  /** Maximum duration of a disk operation. */
  readonly diskMsMax: number;
  readonly logger?: Logger;
  /** Called after the node has handled a request successfully. */
  readonly onResponse?: (
    node: LibraryNode,
    method: string,
    request: object,
    response: object,
  ) => void;
}

export interface Format2Options {
  readonly fieldOf: FieldOf;
  readonly conversionMs: number;
  /** Called if the engine writes format 2 into a directory that release 0.6 would accept. */
  readonly onUnmarked: () => void;
  /** Called when the engine may write bytes that release 0.7 cannot read. */
  readonly onFormat3?: () => void;
  /** If true, the engine has images from then on. */
  readonly hasImages?: boolean;
}

export interface SnapshotOptions {
  readonly findStore: StoreFinder;
  readonly snapshotTuning?: Partial<SnapshotTuning>;
}

const viewIntervalMs = 250;

export class LibraryNode {
  /** A new value takes effect at the next start. */
  nodeId: string;
  readonly address: string;
  readonly files: MemoryFiles;
  /** The data of all shard copies that this node has ever had. It survives crashes. */
  readonly stores: MemoryStore[] = [];
  isDiskFull = false;
  /** Both take effect at the next start. */
  tier = "";
  servesStreams = false;
  /** The load that the node reports if it has no `hardware`. */
  load: HostLoad = idleMachine;
  /** Calls of this method do not reach the node. */
  refusedMethod: string | undefined;
  /** The error of its wall clock. */
  clockLeadMs = 0;
  diskMsMax: number;
  /** Added to the duration of each disk operation. */
  diskMsMin = 0;
  /** Called once, when the engine has stored its next batch of writes but not yet confirmed it. */
  onApplied: (() => void) | undefined;
  /** Called before an empty store gets its files. */
  onCreatingFiles: (() => void) | undefined;
  /** For the engine of the next start. */
  onBatch: MemoryEngineDeps["onBatch"];
  /** For the engine of the next start. */
  preparerOf: Engine["preparerOf"];
  /** Gives the engine of the next start disk format 2. */
  format2: Format2Options | undefined;
  /** Gives the next start access to snapshot repositories. */
  snapshots: SnapshotOptions | undefined;
  /** If true, only conversions fail. */
  lacksSpaceToConvert = false;
  /** Number of calls of AddGuessedFields. */
  fieldCallsCount = 0;
  readonly #cluster: DevNodeCluster;
  readonly #options: LibraryNodeOptions;
  readonly #random: Random;
  /** Undefined while no process exists. */
  #lifetime: ProcessLifetime | undefined;
  /** Undefined until the process has finished starting. */
  #runningNode: ReplicatingNode | undefined;
  #stopGracefully: (() => Promise<void>) | undefined;
  #startsCount = 0;
  #pointsCount = 0;
  #hangEndMs = 0;

  constructor(cluster: DevNodeCluster, options: LibraryNodeOptions) {
    // Listing the node in `otherNodes` connects it to the network. The first node gets number 1.
    const nodeNumber = cluster.otherNodes.push(this);
    this.#cluster = cluster;
    this.#options = options;
    this.diskMsMax = options.diskMsMax;
    this.nodeId = options.nodeId ?? `n${nodeNumber}`;
    this.address = `10.0.2.${nodeNumber}:9303`;
    this.#random = createRandom(cluster.random.uint32());
    const syncMs = (): number => this.#hangMs + this.#randomDiskMs();
    this.files = new MemoryFiles({ clock: cluster.clock, random: this.#random, syncMs });
  }

  /** The shard copies of the running process. Empty while the node is down. */
  get copies(): readonly StoredCopy[] {
    return this.#runningNode?.copies.all() ?? [];
  }

  find(indexUuid: string, shard: number): StoredCopy | undefined {
    return this.#runningNode?.copies.find(indexUuid, shard);
  }

  get isUp(): boolean {
    return this.#runningNode !== undefined;
  }

  /** True if release 0.6 would refuse the data directory. */
  get isMarked(): boolean {
    return this.markedFormat > 1;
  }

  get markedFormat(): number {
    const mark = this.files.peek(join(dataDirectory, "data-node.json"))?.toString() ?? "";
    return Number(/"format": (\d+)/.exec(mark)?.[1] ?? 1);
  }

  get isStarting(): boolean {
    return this.#lifetime !== undefined && this.#runningNode === undefined;
  }

  /** Returns the stored data of a copy, even if the copy has failed. */
  storeOf(copy: StoredCopy): MemoryStore | undefined {
    const path = join(copy.folder, "store", storeFile);
    const storeNumber = this.files.peek(path)?.toString();
    return this.stores[Number(storeNumber)];
  }

  /** Saves the disk, like a snapshot of a virtual machine. Returns a function that resets it. */
  takeImage(): () => void {
    const resetFiles = this.files.takeImage();
    const stores = this.stores.map(copyOfStore);
    return () => {
      resetFiles();
      for (const [at, store] of stores.entries()) this.stores[at] = copyOfStore(store);
    };
  }

  /** Runs the process until it is stopped. Does nothing if it is already running. */
  async start(): Promise<void> {
    if (this.#lifetime !== undefined) return;
    const lifetime = new ProcessLifetime(this.#cluster.clock);
    this.#lifetime = lifetime;
    this.#startsCount += 1;
    const clock = { ...lifetime.clock, wallMs: () => lifetime.clock.wallMs() + this.clockLeadMs };
    const { nodeId, address, stores, onBatch } = this;
    const { tuning, hardware, labels = {}, logger = silentLogger } = this.#options;
    const clusterNetwork = this.#cluster.networkOf(nodeId);
    const network: NodeNetwork = {
      callMaster: (call) => {
        if (call.method === "AddGuessedFields") this.fieldCallsCount += 1;
        return lifetime.whileAlive(clusterNetwork.callMaster(call));
      },
      callNode: async (call) => {
        if (hardware !== undefined)
          await lifetime.whileAlive(hardware.beforeCall(call.method, clock));
        return lifetime.whileAlive(clusterNetwork.callNode(call));
      },
    };
    const links = (this.#options.masters ?? [masterAddress]).map((to) =>
      masterLinkOver(network, clock, to),
    );
    const masters = new Masters(links, clock);
    const processFiles = this.files.mount();
    const openUnlessFull: NodeFiles["open"] = (path) =>
      this.isDiskFull ? Promise.reject(fullDiskError()) : processFiles.open(path);
    const files = { ...processFiles, open: openUnlessFull };
    await files.makeDirectory(dataDirectory);
    const wait = (step: string): Promise<void> => this.#waitForDisk(lifetime, step);
    const extraBytes = (storeFolder: string): number => {
      const copy = this.copies.find((each) => storeFolder === `${each.folder}/store`);
      return (copy && hardware?.extraBytes(copy)) ?? 0;
    };
    const view = new SimulatedView();
    const format2 = this.format2 && this.#format2Deps(this.format2, view, clock);
    const points = { clock, newId: (): string => `${address}/${(this.#pointsCount += 1)}` };
    const node = await ReplicatingNode.open({
      options: { nodeId, dataDir: dataDirectory, maxShards: 0 }, // 0 means no limit.
      tuning,
      files,
      masters,
      clock,
      logger: logger.child({ node: nodeId }),
      processUuid: `${nodeId}-${this.#startsCount}`,
      engine: {
        ...createMemoryEngine({ files, stores, wait, extraBytes, format2, points, onBatch }),
        ...(this.preparerOf && { preparerOf: this.preparerOf, prepareAll: () => undefined }),
      },
      view,
      servesStreams: this.servesStreams,
      ...(this.snapshots && whileAlive(this.snapshots, lifetime)),
      peers: linksOver(network, clock),
      problems: { all: [] }, // No connection problems to report.
      hostLoad: () => Promise.resolve(hardware?.load() ?? this.load),
      isDiskFull: () => Promise.resolve(this.isDiskFull),
    });
    if (lifetime.hasEnded) return;
    this.#runningNode = node;
    if (format2 !== undefined) this.#followState(view, node, clock);
    const identity = { nodeId, address, labels, tier: this.tier, version: "1" };
    const { loop: membershipLoop, stop } = joinCluster(node, { ...identity, masters, clock });
    this.#stopGracefully = async () => {
      await stop();
      if (!lifetime.hasEnded) this.crash("process"); // Simulates the exit.
    };
    await membershipLoop;
  }

  /** Unregisters the node, closes its copies, and ends the process. */
  async stop(): Promise<void> {
    await this.#stopGracefully?.();
  }

  /** Each sync and each call to the engine waits until the end of this time, or a crash. */
  hangDisk(durationMs: number): void {
    this.#hangEndMs = this.#cluster.clock.monotonicMs() + Math.max(durationMs, this.#hangMs);
  }

  crash(kind: CrashKind): void {
    this.#hangEndMs = 0;
    this.#lifetime?.end();
    this.#lifetime = undefined;
    this.#runningNode = undefined;
    this.#stopGracefully = undefined;
    this.onApplied = undefined;
    this.files.crash(kind);
  }

  /** Handles a gRPC call from the simulated network. */
  async handle(method: string, request: object): Promise<object> {
    const lifetime = this.#lifetime;
    const node = this.#runningNode;
    if (lifetime === undefined || node === undefined || method === this.refusedMethod) {
      throw new CallError(status.UNAVAILABLE, "connection refused");
    }
    // Only requests of the replication service have a target.
    const isDataService = !("target" in request || "targets" in request);
    const { service } = isDataService ? wire.DataService : replicationService;
    const handlers: unknown = isDataService ? node.data : node.replication;
    const handler = (handlers as Record<string, UnaryCall<object, object>>)[method];
    const received = receivedRequest(service, method, request);
    const respond = async (): Promise<object> =>
      assertDefined(handler, `a node has ${method}`)(received);
    const response = receivedResponse(service, method, await lifetime.rejectOnEnd(respond()));
    this.#options.onResponse?.(this, method, received, response);
    return response;
  }

  #format2Deps(options: Format2Options, view: SimulatedView, clock: Clock): Format2Deps {
    let hasFormat3 = false;
    return {
      hasImages: () => hasFormat3 && options.hasImages === true,
      fieldsOf: ({ name }, body) =>
        lackedFields(view.indices.get(name), options.fieldOf(Buffer.from(body).toString())),
      convert: async () => {
        await pause(clock, options.conversionMs);
        if (this.isDiskFull || this.lacksSpaceToConvert) throw fullDiskError();
      },
      onCreatingFiles: () => this.onCreatingFiles?.(),
      onFormat2: () => {
        if (!this.isMarked) options.onUnmarked();
      },
      onFormat3: () => {
        hasFormat3 = true;
        options.onFormat3?.();
      },
    };
  }

  #followState(view: SimulatedView, node: ReplicatingNode, clock: Clock): void {
    const { plane, cuts } = this.#cluster;
    const { state } = plane.fixture;
    const isConnected = plane.leader().isSelf && !cuts.has(`master ${this.nodeId}`);
    if (isConnected && publicUuidOf(state) === node.fence.record.clusterUuid) view.update(state);
    clock.after(viewIntervalMs, () => {
      this.#followState(view, node, clock);
    });
  }

  async #waitForDisk(lifetime: ProcessLifetime, step: string): Promise<void> {
    // "apply" is the step before the engine stores a batch, and "applied" the step after.
    if (step === "applied" && this.onApplied !== undefined) {
      const { onApplied } = this;
      this.onApplied = undefined;
      onApplied();
    }
    // A read has shorter delays than a write.
    await pause(lifetime.clock, step === "read" ? this.#randomDiskMs() / 8 : this.#randomDiskMs());
    if (this.#hangMs > 0) await pause(lifetime.clock, this.#hangMs);
    if (step === "apply" && this.isDiskFull) throw fullDiskError();
  }

  get #hangMs(): number {
    return Math.max(0, this.#hangEndMs - this.#cluster.clock.monotonicMs());
  }

  #randomDiskMs(): number {
    return this.diskMsMin + (this.#random.below(1000) * this.diskMsMax) / 1000;
  }
}

/** A process that has crashed sends no request to a store, and receives no response. */
function whileAlive(options: SnapshotOptions, lifetime: ProcessLifetime): SnapshotOptions {
  const call = <Result>(send: () => Promise<Result>): Promise<Result> =>
    lifetime.hasEnded ? new Promise(() => undefined) : lifetime.whileAlive(send());
  const findStore: StoreFinder = (location) => {
    const store = options.findStore(location);
    return {
      write: (...parameters) => call(() => store.write(...parameters)),
      read: (...parameters) => call(() => store.read(...parameters)),
      list: (...parameters) => call(() => store.list(...parameters)),
      delete: (...parameters) => call(() => store.delete(...parameters)),
    };
  };
  return { ...options, findStore };
}

/** Has a numeric code, as in some databases. The library must not take 10 for gRPC's ABORTED. */
function fullDiskError(): Error {
  return Object.assign(new Error("no space left on device"), { code: 10 });
}
