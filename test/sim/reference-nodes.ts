/**
 * Simulated data nodes with all capabilities. Each runs the library or the devnode in a separate
 * simulated process, on a disk that loses unsynced data. They register, send heartbeats and accept
 * documents.
 */
import type { Random } from "../../src/common/base/random.js";
import type { CreateShardRequest } from "../../src/common/generated/quidditch/data/CreateShardRequest.js";
import type { SimulatedNode } from "../support/devnode/simulated-node.js";
import { EventLoop, type ClockFaults } from "./event-loop.js";
import type { NetworkCall } from "../support/devnode/node-network.js";
import type { Routes } from "./routes.js";
import type { LeftCopy } from "./left-copy.js";
import type { HostedNode, NodeHost } from "./library-host.js";
import { exponential, streamOf } from "./seeded.js";
import type { Coverage, Findings } from "./violation.js";
import type { World } from "./world.js";

export interface ReferenceNodeDeps {
  readonly world: World;
  readonly seed: number;
  readonly routes: Routes;
  readonly findings: Findings;
  readonly coverage: Coverage;
  /** host:port of the masters' API. */
  readonly masterAddresses: readonly string[];
  readonly hostNode: NodeHost;
}

/** Called when a node receives a call. Returns a listener for the response if the call succeeds. */
export type CallObserver = (nodeId: string, call: NetworkCall) => (response: object) => void;

/** A node with the machine it runs on. */
export class ReferenceDataNode {
  readonly nodeId: string;
  readonly address: string;
  readonly place: number;
  readonly node: SimulatedNode;
  /** Mean delay of orders to create replicas. */
  replicaDelayMs = 0;
  observeCall: CallObserver | undefined;
  startsCount = 0;
  readonly #coverage: Coverage;
  readonly #random: Random;
  readonly #loop: EventLoop;
  readonly #findings: Findings;
  readonly #world: World;
  readonly #prepare: HostedNode["prepare"];
  /** True once its disk has the initial copies. */
  #isPrepared = false;

  constructor(number: number, place: number, deps: ReferenceNodeDeps) {
    const { world, seed, routes, findings, masterAddresses, hostNode: host } = deps;
    this.nodeId = `n${String(number)}`;
    this.place = place;
    this.#findings = findings;
    this.#coverage = deps.coverage;
    this.#random = streamOf(seed, `${this.nodeId}/late replicas`);
    this.#world = world;
    const random = streamOf(seed, this.nodeId);
    this.#loop = new EventLoop(world, {
      random: streamOf(seed, `${this.nodeId}/timers`),
      faults: noClockFaults(),
      onTouched: () => undefined,
      onThrown: (thrown) => {
        findings.add("data node died", String(thrown));
      },
    });
    const { clock } = this.#loop;
    const network = routes.from(place, this.#loop);
    const { node, prepare } = host({ number, masters: masterAddresses, clock, random, network });
    this.node = node;
    this.address = node.address;
    this.#prepare = prepare;
    routes.add(this.address, {
      place,
      loop: () => (this.node.isUp ? this.#loop : undefined),
      answer: async (call) => {
        await this.#delayReplica(call);
        const onResponse = this.observeCall?.(this.nodeId, call);
        const response = await this.node.handle(call.method, call.request);
        onResponse?.(response);
        return response;
      },
    });
  }

  /** Starts for the first time, on a disk that holds these copies. */
  startWith(copies: readonly LeftCopy[]): void {
    const begin = (): void => {
      this.#isPrepared = true;
      this.start();
    };
    if (copies.length === 0) begin();
    else this.#watch(this.#prepare(copies).then(begin));
  }

  start(): void {
    this.#loop.resume();
    if (!this.#isPrepared || this.node.isUp || this.node.isStarting) return;
    this.startsCount += 1;
    this.#watch(this.node.start());
  }

  crash(kind: "process" | "power"): void {
    if (this.node.isUp || this.node.isStarting) this.node.crash(kind);
  }

  /** Pauses the node. It neither responds nor refuses connections. */
  pause(): void {
    this.#loop.pause();
  }

  async #delayReplica({ method, request }: NetworkCall): Promise<void> {
    if (this.replicaDelayMs === 0 || method !== "CreateShard") return;
    if ((request as CreateShardRequest).is_primary === true) return;
    this.#coverage.count("replica created late");
    const delayMs = exponential(this.#random, this.replicaDelayMs);
    await new Promise<void>((resolve) => {
      this.#loop.clock.after(delayMs, resolve);
    });
  }

  #watch(work: Promise<void>): void {
    work.catch((thrown: unknown) => {
      const text = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
      // After a power loss, disk errors in the ended process are expected.
      if (this.node.isStarting) this.#findings.add("data node died", `${this.nodeId}: ${text}`);
    });
    this.#world.trace.addText(this.nodeId);
  }
}

function noClockFaults(): ClockFaults {
  return { rate: 1, wallOffsetMs: 0 };
}
