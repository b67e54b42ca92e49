/**
 * Manages all HTTP/2 connections of a server. The caller listens and decides which connections to
 * accept.
 */
import type { Duplex } from "node:stream";

import type { Clock, TimerHandle } from "../../base/clock.js";
import { ConnectionError, errorCode } from "./frames.js";
import { ageSpreadPercent, buffersCheckMs, sweepMs } from "./limits.js";
import { Connection, type ConnectionLimits, type ConnectionOwner } from "./server-connection.js";

export type Http2Handler = Pick<ConnectionOwner, "onRequest" | "onFailure">;

export class Http2Server {
  readonly #clock: Clock;
  readonly #limits: ConnectionLimits;
  readonly #owner: ConnectionOwner;
  /** Each connection with the monotonic time at which it was accepted. */
  readonly #connections = new Map<Connection, number>();
  #timeoutChecksTimer: TimerHandle | undefined;
  #graceTimer: TimerHandle | undefined;
  #buffersTimer: TimerHandle | undefined;
  #acceptedCount = 0;
  /** Grace period from {@link drain}, which also applies to connections accepted later. */
  #graceMs: number | undefined;
  #waitingForClose: (() => void)[] = [];

  constructor(clock: Clock, limits: ConnectionLimits, handler: Http2Handler) {
    this.#clock = clock;
    this.#limits = limits;
    this.#owner = { ...handler, onClosed: this.#forget.bind(this) };
  }

  accept(socket: Duplex): void {
    this.#acceptedCount += 1;
    const ageMsMax = withJitter(this.#limits.ageMsMax, this.#acceptedCount);
    const connection = new Connection(socket, { ...this.#limits, ageMsMax }, this.#owner);
    this.#connections.set(connection, this.#clock.monotonicMs());
    this.#scheduleTimeoutChecks();
    if (this.#limits.serverBytesMax !== undefined) socket.on("data", this.#scheduleBuffersCheck);
    if (this.#graceMs !== undefined) connection.drain(this.#graceMs);
  }

  /** Closes each connection when its requests have ended, or after `graceMs`. */
  drain(graceMs: number): void {
    this.#graceMs = graceMs;
    for (const connection of [...this.#connections.keys()]) connection.drain(graceMs);
    const destroyAll = (): void => {
      for (const connection of [...this.#connections.keys()]) connection.destroy();
    };
    this.#graceTimer?.cancel();
    if (graceMs <= 0) destroyAll();
    else if (this.#connections.size > 0) this.#graceTimer = this.#clock.after(graceMs, destroyAll);
  }

  /** Like {@link drain}, but younger and later connections stay open. */
  drainConnections(ageMsMin: number, graceMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [connection, acceptedMs] of this.#connections) {
      if (nowMs - acceptedMs >= ageMsMin) connection.drain(graceMs);
    }
  }

  whenClosed(callback: () => void): void {
    if (this.#connections.size === 0) callback();
    else this.#waitingForClose.push(callback);
  }

  #forget(connection: Connection): void {
    this.#connections.delete(connection);
    if (this.#connections.size > 0) return;
    this.#timeoutChecksTimer?.cancel();
    this.#timeoutChecksTimer = undefined;
    this.#graceTimer?.cancel();
    const waiting = this.#waitingForClose;
    this.#waitingForClose = [];
    for (const callback of waiting) callback();
  }

  /** Closes the connections with the largest buffers until the others fit into the limit. */
  readonly #scheduleBuffersCheck = (): void => {
    this.#buffersTimer ??= this.#clock.after(buffersCheckMs, () => {
      this.#buffersTimer = undefined;
      const busy = [...this.#connections.keys()].filter(({ streams }) => streams.size > 0);
      let bytes = 0;
      for (const connection of busy.sort((a, b) => a.bufferedBytes - b.bufferedBytes)) {
        bytes += connection.bufferedBytes;
        if (bytes <= (this.#limits.serverBytesMax ?? Infinity)) continue;
        const text = "all connections together hold too much data, and this one holds the most";
        connection.onUnread(new ConnectionError(errorCode.enhanceYourCalm, text));
      }
      if (busy.length > 0) this.#scheduleBuffersCheck();
    });
  };

  #scheduleTimeoutChecks(): void {
    this.#timeoutChecksTimer ??= this.#clock.after(sweepMs, () => {
      this.#timeoutChecksTimer = undefined;
      for (const connection of [...this.#connections.keys()]) connection.sweep();
      if (this.#connections.size > 0) this.#scheduleTimeoutChecks();
    });
  }
}

/**
 * Varies `ms` by up to {@link ageSpreadPercent}, differently for each connection number, so that
 * connections do not expire at the same time.
 */
function withJitter(ms: number, connectionNumber: number): number {
  const goldenRatio = 0.618_034;
  const share = ((connectionNumber * goldenRatio) % 1) - 0.5;
  return ms * (1 + (2 * share * ageSpreadPercent) / 100);
}
