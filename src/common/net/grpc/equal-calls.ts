/**
 * Coalesces identical unary calls on one connection of the gRPC server: the handler runs once, and
 * all callers receive its response.
 *
 * A call can only join if it arrives in the same read from the socket as the first call. The
 * handler has not awaited anything by then, so its response is as current as that of a separate
 * call. Each call keeps its deadline, and can be cancelled separately.
 */
import type { Metadata } from "@grpc/grpc-js";

import type { RequestHead } from "../http2/headers.js";
import { sharedDeadlineMs, sharedRequestBytesMax } from "./limits.js";
import { isSameButTimeout } from "./request-fields.js";
import type { Outcome } from "./status.js";

/** One call or several coalesced calls, as the handler sees them. */
export interface ServedCall {
  readonly request: unknown;
  readonly caller: unknown;
  readonly metadata: Metadata;
  readonly metadataBytes: number;
  readonly callsCount: number;
  field(name: string): string | undefined;
  getPeer(): string;
  getDeadline(): number;
  on(event: string, listener: () => void): unknown;
  /** `error` is null or undefined after success. */
  readonly respond: (error: unknown, message?: unknown, trailer?: Metadata) => void;
  /** Returns a separate call for each caller that is still waiting. */
  apart(): readonly ServedCall[];
}

interface JoinableCall extends ServedCall {
  readonly head: RequestHead;
  readonly cancelled: boolean;
  outcomeOf(error: unknown, message: unknown, trailer: Metadata | undefined): Outcome;
  end(outcome: Outcome): void;
}

export class EqualCallFinder {
  #joinable: EqualCalls | undefined;
  readonly #endJoining = (): void => {
    this.#joinable = undefined;
  };

  /**
   * Adds `call` to an identical call that has just started, or returns undefined if there is none.
   */
  join(call: JoinableCall, body: Buffer): EqualCalls | undefined {
    return this.#joinable?.add(call, body) === true ? this.#joinable : undefined;
  }

  begin(call: JoinableCall, body: Buffer): EqualCalls {
    if (this.#joinable === undefined) process.nextTick(this.#endJoining);
    this.#joinable = new EqualCalls(call, body);
    return this.#joinable;
  }
}

export class EqualCalls implements ServedCall {
  readonly #first: JoinableCall;
  readonly #body: Buffer;
  readonly #calls: JoinableCall[];
  #openCount = 1;
  #listeners: (() => void)[] = [];

  constructor(first: JoinableCall, body: Buffer) {
    this.#first = first;
    this.#body = body;
    this.#calls = [first];
  }

  get request(): unknown {
    return this.#first.request;
  }

  /**
   * The first call's identity applies to all, because identical calls have the same credentials.
   */
  get caller(): unknown {
    return this.#first.caller;
  }

  get metadata(): Metadata {
    return this.#first.metadata;
  }

  get metadataBytes(): number {
    return this.#first.metadataBytes;
  }

  get callsCount(): number {
    return this.#calls.length;
  }

  field(name: string): string | undefined {
    return this.#first.field(name);
  }

  getPeer(): string {
    return this.#first.getPeer();
  }

  getDeadline(): number {
    return this.#first.getDeadline();
  }

  /**
   * Supports only the event `cancelled`, which fires when all joined calls have ended for any
   * reason.
   */
  on(event: string, listener: () => void): this {
    if (event === "cancelled") this.#listeners.push(listener);
    return this;
  }

  add(call: JoinableCall, body: Buffer): boolean {
    const first = this.#first;
    const isEqual =
      this.#openCount > 0 &&
      body.length <= sharedRequestBytesMax &&
      isSameButTimeout(call.head, first.head) &&
      call.getPeer() === first.getPeer() &&
      isNear(call.getDeadline(), first.getDeadline()) &&
      body.equals(this.#body);
    if (!isEqual) return false;
    this.#calls.push(call);
    this.#openCount += 1;
    return true;
  }

  onCallOver(): void {
    this.#openCount -= 1;
    if (this.#openCount > 0) return;
    const listeners = this.#listeners;
    this.#listeners = [];
    process.nextTick(() => {
      for (const listener of listeners) listener();
    });
  }

  readonly respond = (error: unknown, message?: unknown, trailer?: Metadata): void => {
    const outcome = this.#first.outcomeOf(error, message, trailer);
    for (const call of this.#calls) call.end(outcome);
  };

  apart(): readonly ServedCall[] {
    return this.#calls.filter(({ cancelled }) => !cancelled);
  }
}

/**
 * True if two deadlines are close enough for their calls to be joined. `===` is needed for two
 * calls without a deadline, because Infinity - Infinity is NaN.
 */
function isNear(aMs: number, bMs: number): boolean {
  return aMs === bMs || Math.abs(aMs - bMs) <= sharedDeadlineMs;
}
