/**
 * The configuration of a run in Kubernetes mode, drawn from its seed: the number of masters, the
 * size of the log, and the faults between the masters and the API server.
 */
import { between, chance, exponential, pick, streamOf, wholeBetween } from "../seeded.js";

export const apiFaultKinds = [
  "kill",
  "killAll",
  "stop",
  "pause",
  "transfer",
  "clockJump",
  "cutOff",
  "cutOffReset",
  "cutApart",
  "lossy",
  "late",
  "repeating",
  "slowWire",
  "deadWatch",
  "apiRestart",
  "etcdStall",
  "compaction",
  "throttling",
  "fullDatabase",
  "nodeKill",
  "nodeSilent",
] as const;

export type ApiFaultKind = (typeof apiFaultKinds)[number];

export interface KubernetesSwarmConfig {
  readonly mastersCount: number;
  readonly unusedCount: 0;
  readonly dataNodesCount: number;
  readonly goNodesCount: number;
  /** Number of positions in the log. */
  readonly ringSize: number;
  /** Latency of the connection to the API server. */
  readonly latencyMinMs: number;
  readonly latencyMeanMs: number;
  /** Maximum fraction by which a clock runs fast or slow. */
  readonly driftMax: number;
  /** Duration of the phase with faults. */
  readonly stormMs: number;
  readonly requestEveryMs: number;
  readonly faultEveryMs: number;
  readonly faultLastsMs: number;
  readonly faults: readonly ApiFaultKind[];
  readonly indicesCount: number;
  readonly valueLengthMax: number;
}

export function drawKubernetesConfig(seed: number): KubernetesSwarmConfig {
  const random = streamOf(seed, "kubernetes config");
  return {
    mastersCount: pick(random, [1, 2, 3, 3, 3, 3, 5]),
    unusedCount: 0,
    dataNodesCount: pick(random, [0, 0, 1, 2, 3]),
    goNodesCount: 0,
    ringSize: pick(random, [2, 4, 4, 8, 16, 64, 256]),
    latencyMinMs: between(random, 0.2, 2),
    latencyMeanMs: Math.min(40, exponential(random, 4)),
    driftMax: chance(random, 0.3) ? between(random, 0, 0.05) : 0.0005,
    stormMs: wholeBetween(random, 15_000, 40_000),
    requestEveryMs: pick(random, [50, 100, 200, 400]),
    faultEveryMs: pick(random, [400, 1000, 2000, 4000]),
    faultLastsMs: pick(random, [300, 1000, 4000, 4000]),
    faults: apiFaultKinds.filter(() => chance(random, 0.5)),
    indicesCount: wholeBetween(random, 1, 6),
    valueLengthMax: pick(random, [12, 12, 600, 4000]),
  };
}
