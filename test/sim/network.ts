/**
 * The network of the simulator. Each frame has a random latency, and may be lost, duplicated or
 * reordered, separately in each direction. A sample of the frames goes through the real encoding.
 */
import { assert } from "../../src/common/base/assert.js";
import type { Random } from "../../src/common/base/random.js";
import type { MemberId, Message } from "../../src/master/raft/types.js";
import type { ForwardRequest } from "../../src/master/peers/types.js";
import { FakeNetwork } from "../support/cluster/fake-network.js";
import type { FakeTransport } from "../support/cluster/fake-transport.js";
import { messagesThroughWire } from "../support/cluster/through-wire.js";
import { chance, exponential } from "./seeded.js";
import type { Coverage } from "./violation.js";
import type { World } from "./world.js";

/** Faults change these conditions during a run. */
export interface WireConditions {
  readonly latencyMinMs: number;
  readonly latencyMeanMs: number;
  lossRate: number;
  repeatRate: number;
  /** If false, frames arrive in order, as over one connection. */
  overtakes: boolean;
  extraDelayMs: number;
}

/** Share of frames that go through their real encoding. */
const wireSampleRate = 0.02;

/** Upper bound for the places of masters and data nodes. */
const placesMax = 1024;

/** A place is the number of a machine. A link is one direction between two places. */
export class SimNetwork extends FakeNetwork<FakeTransport> {
  readonly conditions: WireConditions;
  readonly world: World;
  readonly coverage: Coverage;
  readonly random: Random;
  /** Number of faults that cut each link. */
  readonly #cuts = new Map<number, number>();
  /** Arrival time of the last frame on each link. */
  readonly #lastArrivalMs = new Map<number, number>();
  /** Epoch for which each proposal was last forwarded. */
  readonly #offered = new Map<string, number>();
  /** Called with all messages that a running process sends. */
  onSent: (from: number, messages: readonly Message[]) => void = () => undefined;
  /** Called when the process at a place handles a message of a member. */
  onReceived: (place: number, from: MemberId, sender: FakeTransport) => void = () => undefined;
  /** Only runs with erased disks need searches. */
  override tracksConnections = false;

  constructor(deps: {
    readonly world: World;
    readonly random: Random;
    readonly coverage: Coverage;
    readonly conditions: WireConditions;
  }) {
    super({ connectsEagerly: false, encodesCalls: false });
    this.world = deps.world;
    this.random = deps.random;
    this.coverage = deps.coverage;
    this.conditions = deps.conditions;
    this.onSnapshotOpened = () => {
      this.coverage.count("snapshot fetch begun");
    };
  }

  /** Cuts a link. Returns the function that heals it. */
  cut(from: number, to: number): () => void {
    const key = linkOf(from, to);
    this.#cuts.set(key, (this.#cuts.get(key) ?? 0) + 1);
    let isCut = true;
    return () => {
      if (!isCut) return;
      isCut = false;
      this.#cuts.set(key, (this.#cuts.get(key) ?? 1) - 1);
    };
  }

  /** Also counts proposals that are forwarded to a second leader. */
  onForward({ tag, epoch }: ForwardRequest): void {
    this.coverage.count("proposal forwarded");
    const key = `${String(tag.member)}/${String(tag.boot)}/${String(tag.sequence)}`;
    const known = this.#offered.get(key) ?? epoch;
    if (known !== epoch) this.coverage.count("proposal superseded");
    this.#offered.set(key, epoch);
  }

  /** Heals all links, and ends loss, duplication and extra delay. */
  heal(): void {
    this.#cuts.clear();
    const { conditions } = this;
    conditions.lossRate = 0;
    conditions.repeatRate = 0;
    conditions.extraDelayMs = 0;
  }

  isOpen(from: number, to: number): boolean {
    return from === to || (this.#cuts.get(linkOf(from, to)) ?? 0) <= 0;
  }

  latencyMs(): number {
    const { latencyMinMs, latencyMeanMs, extraDelayMs } = this.conditions;
    return latencyMinMs + exponential(this.random, latencyMeanMs) + extraDelayMs;
  }

  /** Calls `arrive` after the latency, twice for a duplicate. Returns false if the frame is lost. */
  carry(from: number, to: number, arrive: () => void): boolean {
    const { lossRate, repeatRate, overtakes } = this.conditions;
    const isOpen = this.isOpen(from, to);
    if (!isOpen || chance(this.random, lossRate)) {
      this.coverage.count(isOpen ? "wire: lost" : "wire: cut");
      return false;
    }
    const times = chance(this.random, repeatRate) ? 2 : 1;
    if (times > 1) this.coverage.count("wire: repeated");
    const link = linkOf(from, to);
    for (let time = 0; time < times; time += 1) {
      let atMs = this.world.nowMs + this.latencyMs();
      if (!overtakes) atMs = Math.max(atMs, (this.#lastArrivalMs.get(link) ?? 0) + 0.001);
      this.#lastArrivalMs.set(link, atMs);
      this.world.after(atMs - this.world.nowMs, arrive);
    }
    return true;
  }

  deliver(from: FakeTransport, to: FakeTransport, arrive: () => void): void {
    this.carry(from.machineIndex, to.machineIndex, () => {
      to.loop.run(arrive);
    });
  }

  onSend(from: FakeTransport, messages: readonly Message[]): readonly Message[] {
    if (!from.loop.isRunning) return [];
    this.onSent(from.machineIndex, messages);
    return messages;
  }

  onReceive(from: FakeTransport, to: FakeTransport, frame: readonly Message[]): readonly Message[] {
    const received = chance(this.random, wireSampleRate) ? messagesThroughWire(frame) : frame;
    for (const message of received) {
      this.world.trace.add(message.term);
      this.world.trace.add(message.kind.length);
    }
    this.onReceived(to.machineIndex, from.options.memberId, from);
    return received;
  }

  refusesFrame(): boolean {
    return chance(this.random, 0.3);
  }

  /** A running machine refuses the connection. A machine without power does not respond. */
  protected refusesCall(): boolean {
    return chance(this.random, 0.5);
  }

  protected reset(closed: FakeTransport, peer: FakeTransport, notice: () => void): void {
    if (!this.isOpen(closed.machineIndex, peer.machineIndex)) return;
    this.world.after(this.latencyMs(), () => {
      peer.loop.run(notice);
    });
  }
}

function linkOf(from: number, to: number): number {
  assert(from >= 0 && to >= 0 && to < placesMax, "places are counted from 0");
  return from * placesMax + to;
}
