/**
 * The modes of the simulator: masters over Raft, the same with lost masters that are replaced,
 * masters on the Kubernetes API, both kinds of masters with moves or with disasters, the Jobs of the
 * chart, the operations on data nodes, and the replication of documents.
 */
import type { Plan } from "./plan.js";
import type { Violation } from "./violation.js";

/** As they are called in a command. */
export const modeNames = [
  "raft",
  "lost-masters",
  "kubernetes",
  "move",
  "disaster",
  "chart",
  "system",
  "documents",
] as const;

/** See {@link modeNames}. */
export type ModeName = (typeof modeNames)[number];

/** How a run ended. */
export interface Outcome {
  readonly violation: Violation | undefined;
  readonly traceHash: string;
  readonly simulatedMs: number;
  readonly eventsCount: number;
  readonly counts: ReadonlyMap<string, number>;
  /** Faults, commands and log lines in order. Empty if the mode does not record them. */
  readonly timeline: readonly string[];
}

/** Everything about a run that is known before it begins. */
export interface Drawn {
  readonly config: { readonly mastersCount: number; readonly indicesCount: number };
  readonly plan: Plan<string>;
}

/** See the file comment. */
export interface SimMode {
  readonly name: ModeName;
  draw(seed: number): Drawn;
  /** Runs a seed, without the faults and requests that have one of the `dropped` numbers. */
  simulate(seed: number, dropped: ReadonlySet<number>): Promise<Outcome>;
  /** What has to happen in a large batch. */
  readonly required: readonly string[];
  /** Seeds from which on a batch is large: the rarest is in one of fifty. */
  readonly largeSeedsCount: number;
}
