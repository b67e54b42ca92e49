/**
 * The modes of the simulator: masters over Raft, the same with lost masters that are replaced,
 * masters on the Kubernetes API, both kinds of masters with moves or with disasters, the Jobs of
 * the chart, the operations on data nodes, the replication of documents, their snapshots, and
 * lifecycle policies.
 */
import type { Plan } from "./plan.js";
import type { Violation } from "./violation.js";

/** Values of `--mode`. */
export const modeNames = [
  "raft",
  "lost-masters",
  "kubernetes",
  "move",
  "disaster",
  "chart",
  "system",
  "documents",
  "snapshots",
  "lifecycle",
] as const;

export type ModeName = (typeof modeNames)[number];

export interface Outcome {
  readonly violation: Violation | undefined;
  readonly traceHash: string;
  readonly simulatedMs: number;
  readonly eventsCount: number;
  readonly counts: ReadonlyMap<string, number>;
  /** Faults, commands and log lines in order. Empty if the mode does not record them. */
  readonly timeline: readonly string[];
}

/** The inputs of a run, which follow from its seed. */
export interface Drawn {
  readonly config: {
    readonly mastersCount: number;
    readonly indicesCount: number;
    /** Name of the drill of this run, if it has one. */
    readonly drill?: string | undefined;
    /** The way in which the cluster gets disk format 2. */
    readonly formatStory?: string;
    /** Name of a phase that only some seeds add to their run. */
    readonly lastPhase?: string | undefined;
  };
  readonly plan: Plan<string>;
}

export interface SimMode {
  readonly name: ModeName;
  draw(seed: number): Drawn;
  /** Runs a seed, without the faults and requests that have one of the `dropped` numbers. */
  simulate(seed: number, dropped: ReadonlySet<number>): Promise<Outcome>;
  /** Events that a large batch must contain. See small-batches.ts for smaller ones. */
  readonly required: readonly string[];
  /** Minimum number of seeds in a large batch. The rarest event occurs in one seed of fifty. */
  readonly largeSeedsCount: number;
}

/** Returns the outcome of a run that continues in a new cluster. */
export function joined(first: Outcome, second: Outcome, purpose: string): Outcome {
  const counts = new Map(first.counts);
  for (const [name, count] of second.counts) counts.set(name, count + (counts.get(name) ?? 0));
  return {
    violation: second.violation,
    traceHash: first.traceHash.slice(0, 8) + second.traceHash.slice(8),
    simulatedMs: first.simulatedMs + second.simulatedMs,
    eventsCount: first.eventsCount + second.eventsCount,
    counts,
    timeline: [...first.timeline, `0.000 a new cluster starts for ${purpose}`, ...second.timeline],
  };
}
