/** Keeps a watch on the objects of the log open, and reopens it with a backoff. */
import { Backoff } from "../../../common/base/backoff.js";
import type { Clock } from "../../../common/base/clock.js";
import { retryAfterMsOf } from "../client/retry-after.js";
import { idleReadMs, retryMs, slowRetryMs } from "../limits.js";
import type { LogRing, RingSink } from "./log-ring.js";

export interface LogWatchSink extends Pick<RingSink, "onSlot" | "onDeleted"> {
  /** The watch starts at the current version, so it does not report earlier writes. */
  onOpened(): void;
  onEnded(): void;
  onFailure(thrown: unknown): void;
}

export class LogWatch {
  readonly #ring: LogRing;
  readonly #clock: Clock;
  readonly #sink: LogWatchSink;
  readonly #backoff = new Backoff({ minMs: retryMs, maxMs: slowRetryMs });
  #isOpen = false;
  #isStopped = false;
  #close: () => void = () => undefined;

  constructor(ring: LogRing, clock: Clock, sink: LogWatchSink) {
    this.#ring = ring;
    this.#clock = clock;
    this.#sink = sink;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  start(): void {
    this.#schedule(0);
  }

  stop(): void {
    this.#isStopped = true;
    this.#close();
  }

  #schedule(delayMs: number, from?: string): void {
    this.#clock.after(delayMs, () => {
      if (this.#isStopped) return;
      this.#open(from).catch((thrown: unknown) => {
        this.#sink.onFailure(thrown);
        this.#schedule(this.#backoff.nextMs(retryAfterMsOf(thrown)));
      });
    });
  }

  async #open(known: string | undefined): Promise<void> {
    const from = known ?? (await this.#ring.now());
    if (this.#isStopped) return;
    const openedMs = this.#clock.monotonicMs();
    this.#isOpen = true;
    this.#close = this.#ring.watch(from, {
      onSlot: (slot) => {
        this.#backoff.reset();
        this.#sink.onSlot(slot);
      },
      onDeleted: (slot) => {
        this.#sink.onDeleted(slot);
      },
      onEnd: (why, retryAfterMs) => {
        this.#isOpen = false;
        this.#sink.onEnded();
        if (this.#clock.monotonicMs() - openedMs > idleReadMs) this.#backoff.reset();
        // Resume from the same `resourceVersion` only after a 429. Otherwise, the server may no
        // longer have it.
        this.#schedule(this.#backoff.nextMs(retryAfterMs), why === 429 ? from : undefined);
      },
    });
    if (known === undefined) this.#sink.onOpened();
  }
}
