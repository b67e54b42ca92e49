/**
 * Runs the real code of a data node (src/node/devnode) with a virtual clock, files in memory and a
 * simulated network. Tests can crash it, cut its power, restart it, and inspect its data.
 */
import { status } from "@grpc/grpc-js";

import { assert, assertDefined } from "../../../src/common/base/assert.js";
import type { Clock } from "../../../src/common/base/clock.js";
import type { Random } from "../../../src/common/base/random.js";
import type { DevNodeBehaviour } from "../../../src/node/devnode/document-calls.js";
import type { StoredDocument } from "../../../src/node/devnode/document-log.js";
import {
  plainEquipment,
  type SimulatedHardware,
} from "../../../src/node/devnode/simulated-hardware.js";
import { FaultGate, type Faults, noFaults } from "../../../src/node/devnode/faults.js";
import { GoNode } from "../../../src/node/devnode/go-node.js";
import { openReferenceNode, ReferenceNode } from "../../../src/node/devnode/reference-node.js";
import type { DataNodeStats } from "../../../src/common/generated/quidditch/data/DataNodeStats.js";
import type { ListDocumentsResponse } from "../../../src/common/generated/quidditch/devnode/ListDocumentsResponse.js";
import type { RecoverChunk } from "../../../src/common/generated/quidditch/devnode/RecoverChunk.js";
import type { RecoverRequest__Output } from "../../../src/common/generated/quidditch/devnode/RecoverRequest.js";
import type { HostLoad } from "../../../src/node/library/host-load.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { CallError } from "../../../src/node/library/call-error.js";
import type {
  ControlledCopy,
  ShardRecord,
} from "../../../src/node/library/copies/controlled-copy.js";
import type { UnaryCall } from "../../../src/node/library/network/calls.js";
import { Masters } from "../../../src/node/library/network/masters.js";
import { silentLogger } from "../cluster/silent-logger.js";
import { receivedRequest, receivedResponse } from "../wire-messages.js";
import { ProcessLifetime } from "./process-lifetime.js";
import type { CrashKind, MemoryFiles } from "./memory-files.js";
import {
  masterLinkOver,
  type NetworkCall,
  nextPartMethod,
  type NodeNetwork,
  peerLinksOver,
  type StreamPart,
} from "./node-network.js";
import { joinCluster } from "./simulated-membership.js";

/** Maximum number of outgoing recovery streams. Beyond this number, the oldest is dropped. */
const streamsCountMax = 64;
/** A primary streams its documents to a recovering copy in parts of at most this size. */
const documentsPerPartMax = 8;

/** Load of an idle machine with an empty disk of 1 TiB. */
export const idleMachine: HostLoad = {
  cpuPercent: 0,
  memoryPercent: 0,
  diskTotalBytes: 2 ** 40,
  diskUsedBytes: 0,
};

export interface SimulatedMachine {
  /** True to imitate the older Go data node, whose `heldShards` is always empty. */
  readonly isGo?: boolean;
  /** True if the machine reports no disk size. */
  readonly hidesDisk?: boolean;
  readonly tier?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly version?: string;
  /** Maximum number of shards on the node, or 0 for no limit. */
  readonly maxShards?: number;
  /** Disk size, copy size and recovery speed. By default, none of them is simulated. */
  readonly equipment?: Partial<SimulatedHardware>;
}

export interface SimulatedNodeDeps extends SimulatedMachine {
  readonly nodeId: string;
  /** `host:port` on which the node receives calls. */
  readonly address: string;
  /** `host:port` of each master's API. */
  readonly masters: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  /** The node's disk; it outlives the process. */
  readonly files: MemoryFiles;
  readonly network: NodeNetwork;
}

/** A recovery stream that this node sends. */
interface OpenStream {
  readonly parts: Iterator<RecoverChunk>;
  readonly lastSent: StreamPart | undefined;
}

/** A shard copy on a running node. */
export interface HeldShard extends ShardRecord {
  /** Term in which the copy accepts writes as primary. Undefined if it accepts none. */
  readonly actingTerm: number | undefined;
  /** Reason why the copy is unusable, or empty. */
  readonly failure: string;
}

export interface SimulatedNode {
  readonly nodeId: string;
  readonly address: string;
  /** Kind of search engine. Only other implementations of this interface set it. */
  readonly engineKind?: string;
  /** True while the process serves requests. */
  readonly isUp: boolean;
  /** True while the process runs but does not serve requests yet. */
  readonly isStarting: boolean;
  /** Starts the process from its disk. Resolves when it serves requests. */
  start(): Promise<void>;
  /** Kills the process immediately. Its callers see a connection reset. */
  crash(kind?: CrashKind): void;
  restart(kind?: CrashKind): Promise<void>;
  /** Stops gracefully, and unregisters from a master. */
  stop(): Promise<void>;
  /** Serves a gRPC call, or the next part of a stream. Errors have a gRPC status in `code`. */
  handle(method: string, request: object): Promise<object>;
  /** Returns the shard copies on the node. Empty while the node is down. */
  heldShards(): readonly HeldShard[];
  /** Returns the documents of a copy. Empty if the copy is missing or unreadable. */
  documents(indexUuid: string, shard: number): readonly StoredDocument[];
  /** IDs of the documents in all shards of the running process. */
  documentIds(): readonly string[];
  /** Replaces the current faults. Omitted faults are off. All faults end with the process. */
  setFaults(faults: Partial<Faults>): void;
}

/** The same path for all nodes, because each has a separate disk. */
export const dataDirectory = "/data";

/** Creates a node without starting it. */
export function createSimulatedNode(deps: SimulatedNodeDeps): SimulatedNode {
  return new SimulatedDevNode(deps);
}

interface RunningProcess {
  readonly lifetime: ProcessLifetime;
  readonly node: DevNodeBehaviour;
  /** Applies the faults of `setFaults` to incoming calls. */
  readonly gate: FaultGate;
  readonly stop: () => Promise<void>;
  readonly streams: Map<number, OpenStream>;
}

class SimulatedDevNode implements SimulatedNode {
  readonly nodeId: string;
  readonly address: string;
  readonly #deps: SimulatedNodeDeps;
  #lifetime: ProcessLifetime | undefined; // Set when a start begins.
  #process: RunningProcess | undefined; // Set when the start is complete.
  #lastStreamId = 0;
  #startsCount = 0;

  constructor(deps: SimulatedNodeDeps) {
    this.nodeId = deps.nodeId;
    this.address = deps.address;
    this.#deps = deps;
  }

  get isUp(): boolean {
    return this.#process !== undefined;
  }

  get isStarting(): boolean {
    return this.#lifetime !== undefined && this.#process === undefined;
  }

  async start(): Promise<void> {
    assert(this.#lifetime === undefined, "the node must be down before it starts");
    const lifetime = new ProcessLifetime(this.#deps.clock);
    this.#lifetime = lifetime;
    const process = await this.#startProcess(lifetime);
    if (!lifetime.hasEnded) this.#process = process;
  }

  crash(kind: CrashKind = "process"): void {
    this.#process = undefined;
    this.#lifetime?.end();
    this.#lifetime = undefined;
    this.#deps.files.crash(kind);
  }

  restart(kind: CrashKind = "process"): Promise<void> {
    this.crash(kind);
    return this.start();
  }

  async stop(): Promise<void> {
    const process = assertDefined(this.#process, "the node must be up before it stops");
    await process.stop();
    // Ends the process. This crash loses nothing: the files are closed.
    if (!process.lifetime.hasEnded) this.crash();
  }

  async handle(method: string, request: object): Promise<object> {
    const process = this.#process;
    if (process === undefined) throw new CallError(status.UNAVAILABLE, "connection refused");
    return process.lifetime.rejectOnEnd(this.#serve(process, method, request));
  }

  heldShards(): readonly HeldShard[] {
    return this.#copies().map(heldShardOf);
  }

  documents(indexUuid: string, shard: number): readonly StoredDocument[] {
    const copy = this.#copies().find(
      ({ record }) => record.indexUuid === indexUuid && record.shard === shard,
    );
    return copy?.readable === true ? copy.documents.all() : [];
  }

  documentIds(): readonly string[] {
    const process = this.#process;
    if (process !== undefined && this.#deps.isGo === true) return goDocumentIds(process.node);
    return this.#copies().flatMap((copy) =>
      copy.readable ? copy.documents.all().map(({ id }) => id) : [],
    );
  }

  setFaults(faults: Partial<Faults>): void {
    const { gate } = assertDefined(this.#process, "only a running node has faults");
    gate.set({ ...noFaults, ...faults });
  }

  /** Empty if the node is down, or is a `GoNode` instead of the default `ReferenceNode`. */
  #copies(): ReturnType<ReferenceNode["copies"]> {
    const node = this.#process?.node;
    return node instanceof ReferenceNode ? node.copies() : [];
  }

  async #startProcess(lifetime: ProcessLifetime): Promise<RunningProcess> {
    const { nodeId, address, files, isGo = false, hidesDisk = false } = this.#deps;
    const { clock } = lifetime;
    const network: NodeNetwork = {
      callMaster: (call) => lifetime.whileAlive(this.#deps.network.callMaster(call)),
      callNode: (call) => lifetime.whileAlive(this.#deps.network.callNode(call)),
    };
    const links = this.#deps.masters.map((to) => masterLinkOver(network, clock, to));
    const masters = new Masters(links, clock);
    const crashAndHang = (): Promise<never> => {
      this.crash();
      return new Promise<never>(() => undefined);
    };
    const gate = new FaultGate(clock, crashAndHang);
    const maxShards = this.#deps.maxShards ?? 0;
    const equipment = { ...plainEquipment, ...this.#deps.equipment };
    this.#startsCount += 1;
    const nodeDeps = {
      options: { nodeId, dataDir: dataDirectory, maxShards, equipment },
      processUuid: `${nodeId}-process-${String(this.#startsCount)}`,
      clock,
      files: files.mount(),
      masters,
      peers: peerLinksOver(network, clock),
      problems: { all: [] }, // No connection problems.
      gate,
      logger: silentLogger,
      address,
      hostLoad: () =>
        Promise.resolve(hidesDisk ? { ...idleMachine, diskTotalBytes: 0 } : idleMachine),
    };
    const node = await (isGo ? GoNode.open(nodeDeps) : openReferenceNode(nodeDeps));
    const { stop } = joinCluster(node, { ...this.#deps, masters, clock });
    return { lifetime, node, gate, stop, streams: new Map() };
  }

  async #serve(process: RunningProcess, method: string, request: object): Promise<object> {
    if (method === nextPartMethod) return this.#nextPart(process, request as StreamPart);
    await process.gate.pass();
    if (method === "Recover") return this.#startRecoveryStream(process, request);
    const isDataService = Object.hasOwn(process.node.data, method);
    const service = isDataService ? wire.DataService : wire.DocumentService;
    const handlers: unknown = isDataService ? process.node.data : process.node.documents;
    const handlersByMethod = handlers as Readonly<Record<string, UnaryCall<object, object>>>;
    const handler = assertDefined(handlersByMethod[method], `the node must implement ${method}`);
    // Both messages are encoded and decoded, as on a real connection.
    const response = await handler(receivedRequest(service.service, method, request));
    return receivedResponse(service.service, method, response);
  }

  #startRecoveryStream(process: RunningProcess, request: object): StreamPart {
    const received = receivedRequest(wire.DocumentService.service, "Recover", request);
    const chunks = process.node.documents.Recover(received as RecoverRequest__Output);
    const { streams } = process;
    const [oldestId] = streams.keys();
    if (oldestId !== undefined && streams.size >= streamsCountMax) streams.delete(oldestId);
    this.#lastStreamId += 1;
    streams.set(this.#lastStreamId, { parts: this.#splitIntoParts(chunks), lastSent: undefined });
    return this.#nextPart(process, { stream: this.#lastStreamId, part: 0 });
  }

  /** Returns the next part, or the last one again if the request is a retry. */
  #nextPart(process: RunningProcess, request: Pick<StreamPart, "stream" | "part">): StreamPart {
    const { stream: streamId, part } = request;
    const stream = process.streams.get(streamId);
    const lastPart = stream?.lastSent?.part ?? -1; // The first part has the number 0.
    if (stream?.lastSent !== undefined && part === lastPart) return stream.lastSent;
    if (stream === undefined || part !== lastPart + 1) {
      throw new CallError(status.UNAVAILABLE, "the stream has ended");
    }
    const next = stream.parts.next();
    const chunk =
      next.done === true
        ? undefined
        : receivedResponse(wire.DocumentService.service, "Recover", next.value);
    const lastSent = { stream: streamId, part, chunk: chunk as StreamPart["chunk"] };
    process.streams.set(streamId, { ...stream, lastSent });
    return lastSent;
  }

  /** Splits chunks into small parts, so that faults can occur in the middle of a stream. */
  *#splitIntoParts(chunks: Iterable<RecoverChunk>): Generator<RecoverChunk, undefined> {
    for (const { documents = [], total_bytes: totalBytes = 0 } of chunks) {
      for (let from = 0; from < documents.length;) {
        const to = from + 1 + this.#deps.random.below(documentsPerPartMax);
        yield { documents: documents.slice(from, to), total_bytes: totalBytes };
        from = to;
      }
    }
    return undefined;
  }
}

export function heldShardOf(copy: ControlledCopy): HeldShard {
  return { ...copy.record, actingTerm: copy.authority?.term, failure: copy.failure };
}

/** Lists the document IDs of a Go node. The casts are safe: its handlers return no promises. */
function goDocumentIds({ data, documents }: DevNodeBehaviour): string[] {
  const stats = data.GetNodeStats({ include_shards: true }) as DataNodeStats;
  return (stats.shards ?? []).flatMap((shard) => {
    const response = documents.ListDocuments(shard as never) as ListDocumentsResponse;
    return response.document_ids ?? [];
  });
}

export type ReachableNode = Pick<SimulatedNode, "nodeId" | "address" | "handle">;

/** Delivers a call to the node that has the address `call.to`. */
export function routeTo(
  nodes: Iterable<ReachableNode>,
  call: Pick<NetworkCall, "to" | "method" | "request">,
): Promise<object> {
  for (const node of nodes) {
    if (node.address === call.to) return node.handle(call.method, call.request);
  }
  return Promise.reject(new CallError(status.UNAVAILABLE, `nobody listens on ${call.to}`));
}
