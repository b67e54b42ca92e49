/**
 * Builds a schedule of faults from a seed: all kinds, in several overlapping lanes. The plan has
 * kinds, times and numbers for choosing targets. The actual target, such as the leader, is resolved
 * when the fault starts. Pure.
 */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";

/** Everything that can happen to a cluster here. */
export const faultKinds = [
  "kill",
  "kill-all",
  "stop",
  "pause",
  "partition",
  "one-way",
  "loss",
  "delay",
  "disk-full",
  "transfer",
  "replace",
  "wipe",
  "node-kill",
  "node-kill-all",
  "node-pause",
  "node-power",
  "node-restart",
  "node-kill-twice",
] as const;
/** One of {@link faultKinds}. */
export type FaultKind = (typeof faultKinds)[number];
/** A fault of data nodes, not of members. */
export type NodeFaultKind = Extract<FaultKind, `node-${string}`>;

/** One fault of a plan. */
export interface Fault<Kind = FaultKind> {
  readonly kind: Kind;
  readonly startMs: number;
  /** Time until it is undone. Transfers, replacements and restarts end automatically. */
  readonly durationMs: number;
  /** True if it targets the current leader. */
  readonly atLeader: boolean;
  /** Chooses among the members otherwise, and how strong it is. */
  readonly choice: number;
}

interface Bounds {
  readonly minMs: number;
  readonly maxMs: number;
}

const durations: Readonly<Record<FaultKind, Bounds>> = {
  kill: { minMs: 100, maxMs: 4000 },
  "kill-all": { minMs: 100, maxMs: 2000 },
  stop: { minMs: 100, maxMs: 2000 },
  pause: { minMs: 300, maxMs: 6000 },
  partition: { minMs: 1000, maxMs: 7000 },
  "one-way": { minMs: 1000, maxMs: 7000 },
  loss: { minMs: 2000, maxMs: 7000 },
  delay: { minMs: 2000, maxMs: 7000 },
  "disk-full": { minMs: 2000, maxMs: 7000 },
  transfer: { minMs: 100, maxMs: 100 },
  replace: { minMs: 100, maxMs: 100 },
  wipe: { minMs: 100, maxMs: 100 },
  "node-kill": { minMs: 100, maxMs: 6000 },
  "node-kill-all": { minMs: 100, maxMs: 1000 },
  "node-pause": { minMs: 300, maxMs: 4000 },
  "node-power": { minMs: 100, maxMs: 1000 },
  "node-restart": { minMs: 2000, maxMs: 2000 },
  "node-kill-twice": { minMs: 100, maxMs: 2000 },
};

const memberLanesCount = 2;
const pause: Bounds = { minMs: 300, maxMs: 2500 };
/** Without time between their faults, data nodes accept few documents. */
const nodePause: Bounds = { minMs: 1000, maxMs: 4000 };
/** The cluster forms and clients begin before the first fault. */
const quietMs = 1000;
const leaderPercent = 50;

/** The faults of a run, by their start. The same arguments give the same plan. */
export function planFaults(
  seed: number,
  durationMs: number,
  without: ReadonlySet<FaultKind> = new Set(),
): readonly Fault[] {
  assert(durationMs > 0, "a run takes time");
  assert(without.size < faultKinds.length, "something is to go wrong");
  const random = createRandom(seed);
  const kinds = faultKinds.filter((kind) => !without.has(kind));
  const ofMembers = kinds.filter((kind) => !isFaultOfNodes(kind));
  const ofNodes = kinds.filter(isFaultOfNodes);
  const faults = [
    ...drawFaults({ random, durationMs, kinds: ofMembers, pause, lanesCount: memberLanesCount }),
    ...drawFaults({ random, durationMs, kinds: ofNodes, pause: nodePause, lanesCount: 1 }),
  ];
  return faults.sort((a, b) => a.startMs - b.startMs);
}

/** See {@link NodeFaultKind}. */
export function isFaultOfNodes(kind: FaultKind): kind is NodeFaultKind {
  return kind.startsWith("node-");
}

function drawFaults(options: {
  readonly random: Random;
  readonly durationMs: number;
  readonly kinds: readonly FaultKind[];
  readonly pause: Bounds;
  readonly lanesCount: number;
}): readonly Fault[] {
  const { random, durationMs, kinds, lanesCount } = options;
  const faults: Fault[] = [];
  if (kinds.length === 0) return faults;
  const deck = new Deck(kinds, random);
  const laneEndsMs = Array.from({ length: lanesCount }, () => quietMs);
  for (;;) {
    const lane = laneEndsMs.indexOf(Math.min(...laneEndsMs));
    const startMs = assertDefined(laneEndsMs[lane], "a lane") + between(random, options.pause);
    if (startMs >= durationMs) return faults;
    const kind = deck.draw();
    const lastsMs = Math.min(between(random, durations[kind]), durationMs - startMs);
    const atLeader = random.below(100) < leaderPercent;
    faults.push({ kind, startMs, durationMs: lastsMs, atLeader, choice: random.uint32() });
    laneEndsMs[lane] = startMs + lastsMs;
  }
}

/** Deals all kinds in repeated random orders, so that every kind occurs. */
class Deck {
  readonly #kinds: readonly FaultKind[];
  readonly #random: Random;
  #cards: FaultKind[] = [];

  constructor(kinds: readonly FaultKind[], random: Random) {
    this.#kinds = kinds;
    this.#random = random;
  }

  draw(): FaultKind {
    if (this.#cards.length === 0) this.#cards = [...this.#kinds];
    const [card] = this.#cards.splice(this.#random.below(this.#cards.length), 1);
    return assertDefined(card, "a deck that was filled has a card");
  }
}

function between(random: Random, { minMs, maxMs }: Bounds): number {
  return minMs + random.below(maxMs - minMs + 1);
}
