/** Draws the cluster of a run in the mode `lifecycle`. */
import { defaultTuning } from "../../../src/node/library/replication/limits.js";
import { chance, pick, streamOf } from "../seeded.js";
import { minuteMs } from "../snapshots/config.js";
import type { SiteConfig } from "../snapshots/site.js";

export const hourMs: number = 60 * minuteMs;
export const dayMs: number = 24 * hourMs;

/** Each target has a policy with the same name. `app` is a rollover alias. */
export type Target = "logs" | "app";

export interface LifecycleConfig extends SiteConfig {
  /** Undefined in a calm run, which compares all steps with their preview. */
  readonly drill: string | undefined;
  readonly targets: readonly Target[];
  /** Maximum time between the proposal of a step and its commit. */
  readonly commitMsMax: number;
  readonly routingAgeMsMax: number;
}

export function drawConfig(seed: number, drills: readonly string[]): LifecycleConfig {
  const random = streamOf(seed, "lifecycle");
  const isCalm = seed % 4 === 3;
  const config: LifecycleConfig = {
    mastersCount: 1,
    indicesCount: 1,
    nodesCount: 3,
    shardsCount: pick(random, [1, 1, 1, 2]),
    replicasCount: pick(random, [0, 1]),
    isCalm,
    tuning: defaultTuning,
    diskMsMax: pick(random, [2, 10]),
    delayMsMax: pick(random, [2, 10]),
    requestEveryMs: 1200,
    stormMs: isCalm ? 0 : 20_000,
    drill: isCalm ? undefined : drills[(seed - Math.floor(seed / 4)) % drills.length],
    targets: chance(random, 0.15) ? ["logs", "app"] : [pick(random, ["logs", "logs", "app"])],
    commitMsMax: pick(random, [5, 50, 400]),
    routingAgeMsMax: pick(random, [0, 500, 3000]),
    leaderTuning: { callMs: 5000, retryMsMax: 1000, stallMs: 12_000 },
  };
  return config.drill?.endsWith("Alias") === true ? { ...config, targets: ["app"] } : config;
}
