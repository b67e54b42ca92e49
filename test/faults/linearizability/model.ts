/**
 * Types for a history and a sequential model. A model defines the effect and the result of one
 * operation on one state. The checker handles concurrency.
 */

/** Return time of an operation with an unknown outcome, which may take effect at any time. */
export const neverReturned: number = Number.POSITIVE_INFINITY;

/** One call as its client saw it. Times come from one monotonic clock. */
export interface Operation<Input, Output> {
  /** The calling client. Used only in reports. */
  readonly client: number;
  readonly input: Input;
  /** Undefined when the outcome is unknown: it may have happened, may yet happen, or never. */
  readonly output: Output | undefined;
  readonly calledAt: number;
  /** {@link neverReturned} exactly when the outcome is unknown. */
  readonly returnedAt: number;
}

/** The behaviour of operations that run sequentially. Pure: no function changes its arguments. */
export interface Model<State, Input, Output> {
  readonly init: State;
  /**
   * The states that may follow when the operation runs in `state` and answers `output`; undefined
   * or none when it cannot have answered that. More than one where the answer leaves it open.
   * An unknown output (undefined) allows whatever the operation may do.
   */
  readonly step: (
    state: State,
    input: Input,
    output: Output | undefined,
  ) => readonly State[] | undefined;
  /**
   * True if the operation never changes the object, like a read. As soon as it fits and leaves the
   * state of the model unchanged, the search places it and tries no later position. Otherwise,
   * concurrent reads take exponential time.
   */
  readonly isObservation?: (input: Input, output: Output | undefined) => boolean;
  /** Equal states have equal keys, others have not. */
  readonly key: (state: State) => string;
  /** Names the independent object that the operation is about; absent = there is one object. */
  readonly partition?: (input: Input) => string;
  /** Describes a call and its result for reports. */
  readonly describe: (input: Input, output: Output | undefined) => string;
}
