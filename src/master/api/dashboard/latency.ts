/**
 * Samples the latencies of this master for the dashboard, from the histograms of its metrics. The
 * samples cover half an hour, so that operators can see when a problem began. While the dashboard
 * is open in a browser, this master also makes linearizable reads and times them, because it may
 * have no other requests to measure.
 */
import type { TimerHandle } from "../../../common/base/clock.js";
import type { ServerDeps } from "../deps.js";
import type { LatencySample } from "./responses.js";
import { leaderBudgetMs, sampleIntervalMs, samplesKeptCount, watchedMs } from "./limits.js";
import { isMethodName, methodFacts } from "../../../common/net/protocol/methods.js";

/**
 * A histogram that maps each upper bound, in seconds, to the number of events that took at most
 * that long. The last bound is infinite.
 */
type Buckets = ReadonlyMap<number, number>;

interface Counters {
  readonly atMs: number;
  readonly version: number;
  readonly calls: Buckets;
  readonly commits: Buckets;
}

type Deps = Pick<ServerDeps, "clock" | "metrics" | "controlPlane">;

export class LatencySamples {
  readonly #deps: Deps;
  #samples: readonly LatencySample[] = [];
  #previous: Counters | undefined;
  #timer: TimerHandle | undefined;
  #timeReadsUntilMs = -Infinity;
  #isClosed = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Returns the samples for a viewer, and turns on the timed reads for the next `watchedMs`. */
  shown(): readonly LatencySample[] {
    this.#timeReadsUntilMs = this.#deps.clock.monotonicMs() + watchedMs;
    return this.#samples;
  }

  start(): void {
    this.#takeSample().then(
      () => {
        if (this.#isClosed) return;
        this.#timer = this.#deps.clock.after(sampleIntervalMs, () => {
          this.start();
        });
      },
      // If the metrics cannot be read, sampling stops for good.
      () => undefined,
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #takeSample(): Promise<void> {
    const { clock, controlPlane } = this.#deps;
    const readMs = clock.monotonicMs() < this.#timeReadsUntilMs ? await this.#timeOneRead() : null;
    const calls = await this.#bucketsOf("quidditch_master_grpc_request_duration_seconds");
    const commits = await this.#bucketsOf("quidditch_raft_commit_latency_seconds");
    const now: Counters = {
      atMs: clock.wallMs(),
      version: controlPlane.local().state.version,
      calls,
      commits,
    };
    const before = this.#previous;
    this.#previous = now;
    if (before === undefined || now.atMs <= before.atMs) return;
    const sample = { ...sampleOf(before, now), readMs };
    this.#samples = [...this.#samples, sample].slice(-samplesKeptCount);
  }

  async #timeOneRead(): Promise<number | null> {
    const { clock, controlPlane } = this.#deps;
    const startedMs = clock.monotonicMs();
    try {
      await controlPlane.read("linearizable", { deadlineMs: startedMs + leaderBudgetMs });
      return clock.monotonicMs() - startedMs;
    } catch {
      return null;
    }
  }

  async #bucketsOf(name: string): Promise<Buckets> {
    const sums = new Map<number, number>();
    const metric = await this.#deps.metrics.registry.getSingleMetric(name)?.get();
    for (const { labels, value } of metric?.values ?? []) {
      const { le, method = "" } = labels;
      const call = String(method);
      if (le === undefined || (isMethodName(call) && methodFacts[call].isUncharted)) continue;
      const bound = le === "+Inf" ? Infinity : Number(le);
      sums.set(bound, (sums.get(bound) ?? 0) + value);
    }
    return sums;
  }
}

function sampleOf(before: Counters, now: Counters): Omit<LatencySample, "readMs"> {
  const seconds = (now.atMs - before.atMs) / 1_000;
  const calls = difference(before.calls, now.calls);
  const commits = difference(before.commits, now.commits);
  return {
    atMs: now.atMs,
    callsPerSec: (calls.get(Infinity) ?? 0) / seconds,
    changesPerSec: Math.max(0, now.version - before.version) / seconds,
    callP99Ms: quantileMs(calls, 0.99),
    commitMedianMs: quantileMs(commits, 0.5),
    commitP99Ms: quantileMs(commits, 0.99),
  };
}

function difference(before: Buckets, now: Buckets): Buckets {
  return new Map([...now].map(([bound, count]) => [bound, count - (before.get(bound) ?? 0)]));
}

/**
 * Estimates a quantile, such as the median for `share` 0.5, as if events were evenly distributed
 * within each bucket. Returns null if there are no events.
 */
export function quantileMs(buckets: Buckets, share: number): number | null {
  const sorted = [...buckets].sort(([a], [b]) => a - b);
  const total = sorted.at(-1)?.[1] ?? 0;
  if (total <= 0) return null;
  const rank = total * share;
  // Lower bound of the current bucket, and the number of events up to that bound.
  let [lowSeconds, below] = [0, 0];
  for (const [bound, count] of sorted) {
    if (count >= rank) {
      if (bound === Infinity) return lowSeconds * 1_000;
      const part = count === below ? 1 : (rank - below) / (count - below);
      return (lowSeconds + part * (bound - lowSeconds)) * 1_000;
    }
    [lowSeconds, below] = [bound, count];
  }
  return lowSeconds * 1_000;
}
