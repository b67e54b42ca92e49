/**
 * Limits the total size of the large gRPC responses that are sent at the same time. The
 * server copies each response, and keeps the copy until the client has read it. Without a limit,
 * many concurrent calls would block the event loop, and clients that do not read would fill the
 * memory. A waiting response needs no extra memory, because all calls for the same state share its
 * bytes.
 */
import type { CancelSignal } from "../../../common/base/cancel-signal.js";
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import {
  responseBytesMax,
  responseUnreadMaxMs,
  largeResponseBytes,
  unsentBytesMax,
  unsentPerConnectionBytesMax,
} from "../limits.js";

interface LargeResponseCall {
  readonly origin: string;
  readonly signal: CancelSignal;
}

interface LargeResponse {
  readonly bytes: number;
  readonly go: () => void;
  /**
   * Timer that disconnects a client that reads too slowly, or undefined while the response waits.
   */
  unread?: TimerHandle;
}

interface Connection {
  readonly waiting: Set<LargeResponse>;
  /** Size of the responses that the client has not read yet. */
  unsentBytes: number;
}

export function isLarge(response: unknown): response is Buffer {
  return Buffer.isBuffer(response) && response.length >= largeResponseBytes;
}

/**
 * Each connection has a separate limit, so that a client that does not read delays no others. Such
 * a client is disconnected after `responseUnreadMaxMs`.
 */
export class LargeResponses {
  readonly #clock: Clock;
  readonly #disconnect: (peer: string) => void;
  /** By host:port of the client, least recently served first. */
  readonly #connections = new Map<string, Connection>();
  #unsentBytes = 0;
  /** Size of the responses that were sent in this iteration of the event loop. */
  #iterationBytes = 0;

  constructor(clock: Clock, disconnect: (peer: string) => void) {
    this.#clock = clock;
    this.#disconnect = disconnect;
  }

  /**
   * Returns a promise that resolves when the response can be sent, or undefined if the response is
   * small or the call has ended. The response counts as read when the call ends, which aborts
   * `signal`.
   */
  waitToSend(
    response: unknown,
    { origin: peer, signal }: LargeResponseCall,
  ): Promise<void> | undefined {
    if (!isLarge(response)) return undefined;
    if (signal.aborted) return undefined;
    const bytes = response.length;
    const connection = this.#connections.get(peer) ?? { waiting: new Set(), unsentBytes: 0 };
    this.#connections.set(peer, connection);
    return new Promise((go) => {
      const large: LargeResponse = { bytes, go };
      connection.waiting.add(large);
      const end = (): void => {
        this.#end(peer, connection, large);
      };
      signal.addEventListener("abort", end, { once: true });
      this.#sendWaiting();
    });
  }

  /** Sends all responses that are within the limits, one per connection in turn. */
  #sendWaiting(): void {
    for (const [peer, connection] of this.#connections) {
      const [first] = connection.waiting;
      if (first === undefined || !this.#isWithinLimits(connection, first.bytes)) continue;
      // Moves the connection to the end of the map, where this loop reaches it again.
      this.#connections.delete(peer);
      this.#connections.set(peer, connection);
      this.#start(peer, connection, first);
    }
  }

  #isWithinLimits({ unsentBytes }: Connection, bytes: number): boolean {
    return (
      this.#iterationBytes + bytes <= responseBytesMax &&
      this.#unsentBytes + bytes <= unsentBytesMax &&
      unsentBytes + bytes <= unsentPerConnectionBytesMax
    );
  }

  #start(peer: string, connection: Connection, large: LargeResponse): void {
    if (this.#iterationBytes === 0) {
      setImmediate(() => {
        this.#iterationBytes = 0;
        this.#sendWaiting();
      });
    }
    this.#iterationBytes += large.bytes;
    this.#unsentBytes += large.bytes;
    connection.unsentBytes += large.bytes;
    connection.waiting.delete(large);
    large.unread = this.#clock.after(responseUnreadMaxMs, () => {
      this.#disconnect(peer);
    });
    large.go();
  }

  #end(peer: string, connection: Connection, large: LargeResponse): void {
    if (large.unread === undefined) {
      connection.waiting.delete(large);
      large.go();
    } else {
      large.unread.cancel();
      connection.unsentBytes -= large.bytes;
      this.#unsentBytes -= large.bytes;
    }
    if (connection.waiting.size === 0 && connection.unsentBytes === 0) {
      this.#connections.delete(peer);
    }
    this.#sendWaiting();
  }
}
