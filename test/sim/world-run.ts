/** A run with real masters, in the virtual time of a `World`. Its checks follow every event. */
import type { TimerHandle } from "../../src/common/base/clock.js";
import type { Random } from "../../src/common/base/random.js";
import { isolated } from "./guard.js";
import type { ClockFaults } from "./event-loop.js";
import type { Outcome } from "./mode.js";
import { SimNetwork, type WireConditions } from "./network.js";
import { Routes } from "./routes.js";
import { Run } from "./run.js";
import { between, streamOf } from "./seeded.js";
import { World } from "./world.js";

export interface WorldConfig extends Partial<WireConditions> {
  readonly latencyMinMs: number;
  readonly latencyMeanMs: number;
  readonly driftMax: number;
}

export abstract class WorldRun<Config extends WorldConfig> extends Run {
  readonly seed: number;
  readonly config: Config;
  readonly world: World = new World();
  readonly network: SimNetwork;
  protected readonly routes: Routes;

  constructor(seed: number, config: Config) {
    super();
    this.seed = seed;
    this.config = config;
    const { latencyMinMs, latencyMeanMs, lossRate = 0, repeatRate = 0, overtakes = false } = config;
    this.network = new SimNetwork({
      world: this.world,
      coverage: this.coverage,
      random: streamOf(seed, "wire"),
      conditions: { latencyMinMs, latencyMeanMs, lossRate, repeatRate, overtakes, extraDelayMs: 0 },
    });
    this.routes = new Routes(this.network);
  }

  get nowMs(): number {
    return this.world.nowMs;
  }

  /** Checks the masters that the last event has touched. Returns true after a violation. */
  protected abstract check(): boolean;

  protected override onFailed(): void {
    this.world.stop();
  }

  /** Runs `work` without real clocks, timers and random numbers. Their use is a violation. */
  async execute(work: () => Promise<void>): Promise<Outcome> {
    await isolated(work, (label) => {
      this.findings.add("isolation", label);
    });
    return this.outcomeWith(this.world.trace.digest(), this.world.eventsCount);
  }

  /** Runs the world for this time, or until a check fails. */
  pass(durationMs: number): Promise<void> {
    if (this.findings.isFailed()) return Promise.resolve();
    return this.world.run(this.nowMs + durationMs, () => this.check());
  }

  /** Calls `act` for each step at its time, which counts from now. */
  schedule<Step extends { readonly atMs: number }>(
    steps: readonly Step[],
    act: (step: Step) => void,
  ): TimerHandle[] {
    return steps.map((step) =>
      this.world.after(step.atMs, () => {
        act(step);
      }),
    );
  }

  drawClock(
    place: number,
    random: Random = streamOf(this.seed, `clock ${String(place)}`),
  ): ClockFaults {
    const { driftMax } = this.config;
    const rate = 1 + between(random, -driftMax, driftMax);
    return { rate, wallOffsetMs: random.below(2000) - 1000 };
  }
}
