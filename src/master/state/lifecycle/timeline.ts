/** The input and the result of a preview. */
import type { IndexRecord } from "../../../common/model/model.js";
import type { Wait } from "./wait.js";

/** Totals of the primaries of an index, as their nodes have reported them. */
export interface IndexSizes {
  readonly docsCount: number;
  readonly sizeBytes: number;
  readonly largestShardBytes: number;
}

export interface TimelineStep {
  /** The kind of an action, such as `rollover` or `delete`, or else `transition` or `announce`. */
  readonly kind: string;
  /** State of the index after the step. */
  readonly state: string;
  /** Such as "set 1 replica". */
  readonly text: string;
  /** Wall-clock time. Undefined from the first step with `waitsFor`. */
  readonly atMs: number | undefined;
  /** Time since the latest step with `waitsFor`, or else since the time of the preview. */
  readonly afterMs: number;
  /** A wait with an unknown end before this step. For a size, it has the value and the limit. */
  readonly waitsFor: Wait | undefined;
  /** Sizes that would cause the step before its time, with their present values. */
  readonly earlierIf: string | undefined;
  /** The index after the step, or before its deletion. Its shards are the present ones. */
  readonly index: IndexRecord;
}

export interface Timeline {
  readonly steps: readonly TimelineStep[];
  /** The wait after the last step, such as `done` or `write_index`. Undefined after a deletion. */
  readonly end: Wait | undefined;
}
