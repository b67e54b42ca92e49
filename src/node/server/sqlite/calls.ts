/** The messages and the shared memory between the main thread and a worker thread. */
import { isMarkedAsUntransferable } from "node:worker_threads";

import type { Failure } from "../database/failures.js";
import type { ReadPart } from "../format-2/images.js";
import type { Built } from "../format-2/rebuilding.js";
import type { Drafted } from "./drafting.js";
import type { Operations } from "./operations.js";

export type Name = keyof Operations;
export type Rest<N extends Name> = Operations[N] extends (path: string, ...rest: infer R) => unknown
  ? R
  : never;
export type Result<N extends Name> = ReturnType<Operations[N]>;

export interface Call {
  readonly name: Name;
  readonly path: string;
  readonly rest: readonly unknown[];
  /** The calls of one search wait for each other instead of taking the reserved thread. */
  readonly searchId?: number | undefined;
}

export interface SentCall extends Call {
  readonly number: number;
  /** The share of this thread in the open databases of the node. */
  readonly connectionsCountMax: number;
}

export interface WorkerData {
  readonly shared: Int32Array;
  /** Relative to the main thread. */
  readonly niceness: number;
}

export type Reply = ({ readonly result: unknown } | { readonly failure: Failure }) & {
  /** True for the failure of a call that has stopped on request. */
  readonly isInterrupted?: boolean;
  /** Databases that the thread should close. */
  readonly surplusPaths?: readonly string[];
};

/**
 * Positions in an Int32Array. A worker runs a call only if it can advance `nextCall` from the number
 * of that call. So the main thread can take back the calls that have not started. The call with
 * the number in `interruptedCall` should stop.
 */
export const sharedSlots = { nextCall: 0, threadId: 1, interruptedCall: 2 } as const;

/** These bytes have their own memory, so they need no copy. */
export function movableIn(result: unknown): ArrayBuffer[] {
  const { rebuilt, draft, part } = (result ?? {}) as Partial<Built & Drafted & ReadPart>;
  // Other results can have members with these names.
  const bytes = [result, draft, part, rebuilt?.segment?.bytes].find(
    (one) => one instanceof Uint8Array,
  );
  return bytes === undefined ? [] : [bytes.buffer as ArrayBuffer];
}

/** A small Buffer is a part of a pool of 64 KiB, all of which a message would copy. */
export function withoutPool(value: unknown): unknown {
  const isPart = value instanceof Uint8Array && isMarkedAsUntransferable(value.buffer);
  return isPart ? new Uint8Array(value) : value;
}
