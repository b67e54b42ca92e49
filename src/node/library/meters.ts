/** Measures rates and busy times over the recent past. */
import { loadFadeMs, loadSpanMinMs, rateFadeMs } from "./limits.js";

/**
 * Measures events per second with a count that decays exponentially, so it needs neither a timer
 * nor a list of events. All times must be monotonic.
 */
export class RateMeter {
  #weight = 0;
  #atMs = 0;

  note(nowMs: number): void {
    this.#weight = this.#decayed(nowMs) + 1;
    this.#atMs = nowMs;
  }

  perSecond(nowMs: number): number {
    return (this.#decayed(nowMs) * 1000) / rateFadeMs;
  }

  #decayed(nowMs: number): number {
    return this.#weight * Math.exp(-Math.max(0, nowMs - this.#atMs) / rateFadeMs);
  }
}

/** Measures busy time, which decays like the events of a {@link RateMeter}. */
export class TimeMeter {
  totalMs = 0;
  #weightMs = 0;
  #firstMs: number | undefined;
  #endMs = 0;

  /** Overlapping times count once, because writes wait for the same sync. */
  note(startMs: number, endMs: number): void {
    this.#firstMs ??= startMs;
    const busyMs = endMs - Math.max(startMs, this.#endMs);
    this.totalMs += busyMs;
    this.#weightMs = this.#decayed(endMs) + busyMs;
    this.#endMs = endMs;
  }

  msPerSec(nowMs: number): number {
    const ageMs = Math.max(loadSpanMinMs, nowMs - (this.#firstMs ?? nowMs));
    // The elapsed time decays like the busy time, so that a new meter does not report too little.
    const spanMs = loadFadeMs * (1 - Math.exp(-ageMs / loadFadeMs));
    return (this.#decayed(nowMs) * 1000) / spanMs;
  }

  #decayed(nowMs: number): number {
    return this.#weightMs * Math.exp(-(nowMs - this.#endMs) / loadFadeMs);
  }
}
