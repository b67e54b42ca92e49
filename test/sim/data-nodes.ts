/**
 * All simulated data nodes: those with all capabilities, and those like the Go node. Checks that in
 * each term of a shard, only one copy is appointed as primary, and only one acts as primary.
 */
import type { DataNodeClient } from "../../src/master/leader/requests/data-node-calls.js";
import type { StoredDocument } from "../../src/node/devnode/document-log.js";
import { createNetworkDataNodeClient } from "../support/data-nodes/network-data-node-client.js";
import type { NetworkCall } from "../support/devnode/node-network.js";
import { GoDataNodes } from "./go-nodes.js";
import type { EventLoop } from "./event-loop.js";
import type { LeftCopy } from "./left-copy.js";
import type { MasterPlace } from "./place.js";
import type { SimNetwork } from "./network.js";
import { type CallObserver, ReferenceDataNode } from "./reference-nodes.js";
import type { Routes } from "./routes.js";
import type { Coverage, Findings } from "./violation.js";
import type { World } from "./world.js";
import { type NodeHost, hostLibraryNode } from "./library-host.js";
import { hostDevnode } from "./devnode-host.js";

/** Place of the first data node. The places of masters start at 0. */
export const firstNodePlace = 100;

/** Name of the event that shows that nodes of the library take part. */
export const libraryPrimary = "primary of the library acts";

/** Longest mean delay of an order to create a replica. */
const replicaDelayMs = 2000;

export interface DataNodesDeps {
  readonly seed: number;
  readonly world: World;
  readonly network: SimNetwork;
  readonly routes: Routes;
  readonly findings: Findings;
  readonly coverage: Coverage;
  readonly masters: () => readonly MasterPlace[];
  readonly masterAddresses: readonly string[];
  readonly hostNode: NodeHost;
}

/**
 * One of six runs has the devnode instead of the library. These include all runs that start with an
 * old feature version, which admits no node with a storage engine.
 */
export function hostOf(seed: number, usesDevnode: boolean = seed % 6 === 0): NodeHost {
  return usesDevnode ? hostDevnode : hostLibraryNode;
}

export class DataNodes {
  /** Listeners for the calls that masters send to reference nodes. */
  readonly onSent: ((masterPlace: number, call: NetworkCall) => void)[] = [];
  readonly #deps: DataNodesDeps;
  readonly #go: GoDataNodes;
  readonly #reference: readonly ReferenceDataNode[];
  /** The acting primary by index UUID, shard and term, for the whole run. */
  readonly #acting = new Map<string, string>();

  constructor(counts: { readonly all: number; readonly go: number }, deps: DataNodesDeps) {
    this.#deps = deps;
    this.#go = new GoDataNodes(counts.go, firstNodePlace, deps);
    this.#reference = Array.from({ length: counts.all - counts.go }, (_, at) => {
      const number = counts.go + at + 1;
      return new ReferenceDataNode(number, firstNodePlace + number - 1, deps);
    });
  }

  get count(): number {
    return this.#go.count + this.#reference.length;
  }

  get capableCount(): number {
    return this.#reference.length;
  }

  get capableIds(): readonly string[] {
    return this.#reference.map(({ nodeId }) => nodeId);
  }

  /** Starts all nodes, with the copies that are already on their disks. */
  start(leftOn: (nodeId: string) => readonly LeftCopy[] = () => []): void {
    this.#go.start();
    for (const node of this.#reference) node.startWith(leftOn(node.nodeId));
  }

  /** Kills the process of a node, or cuts the power of its machine. */
  kill(at: number, kind: "process" | "power"): void {
    const node = this.#referenceAt(at);
    if (node === undefined) this.#go.kill(at);
    else node.crash(kind);
  }

  /** Pauses a node. It neither responds nor refuses connections. */
  silence(at: number): void {
    const node = this.#referenceAt(at);
    if (node === undefined) this.#go.silence(at);
    else node.pause();
  }

  /** Restarts a killed node, or resumes a paused one. */
  revive(at: number): void {
    const node = this.#referenceAt(at);
    if (node === undefined) this.#go.revive(at);
    else node.start();
  }

  reviveAll(): void {
    for (let at = 0; at < this.count; at += 1) this.revive(at);
  }

  /** Delays orders to create replicas; returns the function that ends this. */
  delayReplicas(amount: number): () => void {
    const addMs = (addedMs: number): void => {
      for (const node of this.#reference) node.replicaDelayMs += addedMs;
    };
    const meanMs = Math.ceil(amount * replicaDelayMs);
    addMs(meanMs);
    return () => {
      addMs(-meanMs);
    };
  }

  /** Returns a master's client for the node at an address. */
  dial(masterPlace: number, loop: EventLoop, address: string): DataNodeClient {
    const go = this.#go.dial(masterPlace, loop, address);
    if (go !== undefined) return go;
    const routes = this.#deps.routes.from(masterPlace, loop);
    const callNode = (call: NetworkCall): Promise<object> => {
      for (const listener of this.onSent) listener(masterPlace, call);
      return routes.callNode(call);
    };
    const network = { ...routes, callNode };
    const client = createNetworkDataNodeClient(address, { network, clock: loop.clock });
    const { coverage } = this.#deps;
    return {
      ...client,
      send: (order, authority, limits) => {
        coverage.count(`order: ${order.kind}`);
        return client.send(order, authority, limits);
      },
    };
  }

  observeCalls(observer: CallObserver): void {
    for (const node of this.#reference) node.observeCall = observer;
  }

  /** The reference node with this id, if it runs. */
  node(nodeId: string): ReferenceDataNode | undefined {
    return this.#reference.find((one) => one.nodeId === nodeId);
  }

  /** Documents of a copy; none if its node does not run. */
  documents(nodeId: string, indexUuid: string, shard: number): readonly StoredDocument[] {
    return this.node(nodeId)?.node.documents(indexUuid, shard) ?? [];
  }

  /** Checks the copies that act as primaries now. */
  check(): void {
    const { findings, coverage } = this.#deps;
    for (const { node, nodeId } of this.#reference) {
      for (const held of node.heldShards()) {
        if (held.actingTerm === undefined) continue;
        const term = String(held.actingTerm);
        const key = `${held.indexUuid}/${String(held.shard)}/${term}`;
        const known = this.#acting.get(key);
        if (known === undefined) coverage.count("primary acts in a new term");
        if (known === undefined && node.engineKind !== undefined) coverage.count(libraryPrimary);
        this.#acting.set(key, held.allocationId);
        findings.expect(
          known === undefined || known === held.allocationId,
          "one acting primary",
          () => {
            return `${key}: ${String(known)}, and ${held.allocationId} on ${nodeId}`;
          },
        );
      }
    }
  }

  #referenceAt(at: number): ReferenceDataNode | undefined {
    if (this.count === 0) return undefined;
    return this.#reference[(at % this.count) - this.#go.count];
  }
}
