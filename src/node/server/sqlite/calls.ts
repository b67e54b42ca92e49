/** The messages and the shared memory between the main thread and a worker thread. */
import type { Failure } from "../database/failures.js";
import type { Built } from "../format-2/rebuilding.js";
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
}

export interface SentCall extends Call {
  readonly number: number;
  /** The share of this thread in the open databases of the node. */
  readonly connectionsCountMax: number;
}

export type Reply = ({ readonly result: unknown } | { readonly failure: Failure }) & {
  /** Databases that the thread should close. */
  readonly surplusPaths?: readonly string[];
};

/**
 * Positions in an Int32Array. A worker runs a call only if it can advance `nextCall` from the number
 * of that call. So the main thread can take back the calls that have not started.
 */
export const sharedSlots = { nextCall: 0, threadId: 1 } as const;

/** The result of a search and new segments have their own memory, so they need no copy. */
export function movableIn(result: unknown): ArrayBuffer[] {
  const segments = (result as Partial<Built> | undefined)?.rebuilt?.segments ?? [];
  const lists = result instanceof Uint8Array ? [result] : segments.map(({ bytes }) => bytes);
  return lists.map(({ buffer }) => buffer as ArrayBuffer);
}
