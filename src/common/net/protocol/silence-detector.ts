/**
 * Detects a master that is frozen or whose packets are dropped. The duration of a call proves
 * nothing, so a waiting client sends probes, to which a master responds without a leader. A master
 * is silent if its probe is overdue, and another master responds to a later probe first. An idle
 * client sends nothing.
 *
 * A repeatable call to a silent master also goes to another one, so a slow master can still
 * respond.
 */
import { assert } from "../../base/assert.js";
import { doubledMs } from "../../base/backoff.js";
import type { Clock, TimerHandle } from "../../base/clock.js";
import {
  patienceMsMax,
  patienceMsMin,
  patienceStepMs,
  probeGapMsMax,
  slowProbeKeptMs,
} from "./limits.js";

export interface SilenceDeps<Master> {
  readonly clock: Clock;
  readonly masters: () => readonly Master[];
  /** Resolves if the master serves calls. Must have a deadline. */
  probe(master: Master): Promise<unknown>;
  onSilent?(silent: Master, responding: Master): void;
}

/**
 * The reaction to a failed attempt: fail the call, try the next master, or only wait for the
 * attempts that still run.
 */
export type AfterFailure = "fail" | "next" | "wait";

/** `superseded` is aborted if another attempt has ended the call. */
export type Attempt<Master, Result> = (master: Master, superseded: AbortSignal) => Promise<Result>;

interface Listener<Master> {
  /** Receives a responding master if the checked one is silent. */
  onEnd(responding: Master | undefined): void;
}

export class SilenceDetector<Master> {
  readonly #deps: SilenceDeps<Master>;
  /** The listeners of each running check. All calls that wait for a master share one check. */
  readonly #checks = new Map<Master, Listener<Master>[]>();
  readonly #checkedAtMs = new Map<Master, number>();
  #raised = { patienceMs: patienceMsMin, untilMs: -Infinity };

  constructor(deps: SilenceDeps<Master>) {
    this.#deps = deps;
  }

  /** Checks a master until it is silent, or the result is cancelled. */
  monitor(master: Master, onSilent?: (responding: Master) => void): TimerHandle {
    const { clock, masters } = this.#deps;
    let timer: TimerHandle | undefined;
    const checkAfter = (gapMs: number): void => {
      timer = clock.after(gapMs, () => {
        this.#check(master, (responding) => {
          if (timer === undefined) return;
          if (responding === undefined) checkAfter(doubledMs(gapMs, 1, probeGapMsMax));
          else onSilent?.(responding);
        });
      });
    };
    if (masters().length > 1) checkAfter(this.#patienceMs / 2);
    return {
      cancel: () => {
        timer?.cancel();
        timer = undefined;
      },
    };
  }

  /**
   * Sends a call that is safe to repeat to the first master, and also to another one if the first
   * is silent. The earlier attempt continues, because its master may only be slow. No master gets
   * the call twice.
   *
   * @throws the error of the attempt that failed last.
   */
  firstResponse<Result>(
    masters: readonly Master[],
    attempt: Attempt<Master, Result>,
    afterFailure: (error: unknown) => AfterFailure,
  ): Promise<Result> {
    assert(masters.length > 0, "there is a master");
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const untried = [...masters];
    const running = new Set<AbortController>();
    let newest: TimerHandle | undefined;
    const end = (): void => {
      newest?.cancel();
      for (const other of running) other.abort();
      running.clear();
    };
    const start = (position: number): void => {
      const [master] = untried.splice(position, 1);
      if (master === undefined) return;
      const own = new AbortController();
      running.add(own);
      const monitor = this.monitor(master, (responding) => {
        start(Math.max(0, untried.indexOf(responding)));
      });
      newest = monitor;
      const onResult = (result: Result): void => {
        running.delete(own);
        resolve(result);
        end();
      };
      attempt(master, own.signal).then(onResult, (error: unknown) => {
        if (!running.delete(own)) return;
        monitor.cancel();
        const reaction = afterFailure(error);
        if (reaction === "next" && monitor === newest) start(0);
        if (reaction !== "fail" && running.size > 0) return;
        reject(error);
        end();
      });
    };
    start(0);
    return promise;
  }

  get #patienceMs(): number {
    const { patienceMs, untilMs } = this.#raised;
    return this.#deps.clock.monotonicMs() < untilMs ? patienceMs : patienceMsMin;
  }

  #check(master: Master, onEnd: Listener<Master>["onEnd"]): void {
    const { clock } = this.#deps;
    const sinceCheckMs = clock.monotonicMs() - (this.#checkedAtMs.get(master) ?? -Infinity);
    if (sinceCheckMs < patienceMsMin / 2) {
      onEnd(undefined);
      return;
    }
    const listeners = this.#checks.get(master) ?? [];
    if (listeners.push({ onEnd }) > 1) return;
    this.#checks.set(master, listeners);
    this.#probe(master, (responding) => {
      this.#checks.delete(master);
      if (responding === undefined) this.#checkedAtMs.set(master, clock.monotonicMs());
      else this.#deps.onSilent?.(master, responding);
      for (const each of listeners) each.onEnd(responding);
    });
  }

  #probe(master: Master, onEnd: Listener<Master>["onEnd"]): void {
    const { clock, masters } = this.#deps;
    const probe = (one: Master): Promise<unknown> => this.#deps.probe(one);
    const startMs = clock.monotonicMs();
    let timer: TimerHandle | undefined;
    const end = (responding: Master | undefined): void => {
      if (timer === undefined) return;
      timer.cancel();
      timer = undefined;
      onEnd(responding);
    };
    const probeOthersAfter = (leftMs: number): void => {
      if (leftMs > 0) {
        timer = clock.after(patienceStepMs, () => {
          probeOthersAfter(leftMs - patienceStepMs);
        });
        return;
      }
      const others = masters().filter((other) => other !== master);
      Promise.any(others.map((other) => probe(other).then(() => other))).then(end, () => undefined);
    };
    probeOthersAfter(this.#patienceMs);
    probe(master).then(
      () => {
        this.#noteResponse(clock.monotonicMs() - startMs);
        end(undefined);
      },
      () => {
        end(undefined);
      },
    );
  }

  /** More patience keeps a client from moving back and forth between slow masters. */
  #noteResponse(tookMs: number): void {
    const patienceMs = Math.min(2 * tookMs, patienceMsMax);
    if (patienceMs < this.#patienceMs) return;
    this.#raised = { patienceMs, untilMs: this.#deps.clock.monotonicMs() + slowProbeKeptMs };
  }
}
