/** A running cluster whose new indices are measured. */
import type { GiveTurn } from "../turns.js";

export const nodesCount = 3;

/** Processor time since the start of the processes. */
export interface ProcessorTime {
  readonly mastersMs: number;
  readonly dataNodesMs: number;
}

/** The name of a cluster, and the means to use and observe it. */
export interface Site {
  readonly name: string;
  /** Only set while two builds are compared. */
  readonly giveTurn?: GiveTurn | undefined;
  /** Addresses of the data nodes' REST API, which receive requests in turn. */
  readonly urls: readonly string[];
  readonly processorTime: () => ProcessorTime;
  /** Copies cancelled since the last call, such as empty replicas that were late. */
  readonly cancelledCount: () => Promise<number>;
}
