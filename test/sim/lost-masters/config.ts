/**
 * Runs in which lost masters are replaced automatically: masters stay down for good or lose their
 * disks, and spares take their votes.
 */
import type { SwarmConfig } from "../config.js";
import { drawConfig } from "../config.js";
import { faultKinds, type FaultKind } from "../fault-kinds.js";
import { drawPlan, numbersOf, type Fault, type Plan } from "../plan.js";
import { chance, pick, streamOf, wholeBetween } from "../seeded.js";

type Loss = Pick<Fault, "who" | "kind" | "atMs">;

/** Faults that matter for masters, without those of data nodes. */
const masterFaults = faultKinds.filter((kind) => !kind.startsWith("node"));
/** Time until the first loss: the masters have formed a cluster, and the spares keep up. */
const firstLossMs = 9000;
/** Time after which a spare has certainly replaced a lost master, in addition to the absence. */
const replacedMs = 7000;

/** The configuration of a seed. */
export function drawLostMastersConfig(seed: number): SwarmConfig {
  const random = streamOf(seed, "lost masters");
  const losesFounders = chance(random, 0.15);
  const lostAfterMs = 1000 * pick(random, [3, 3, 4, 6]);
  const founders = 3 * (lostAfterMs + replacedMs) + firstLossMs;
  return {
    ...drawConfig(seed),
    mastersCount: losesFounders ? 3 : pick(random, [3, 3, 3, 5, 5]),
    unusedCount: losesFounders ? 0 : pick(random, [0, 0, 1, 2]),
    dataNodesCount: 0,
    goNodesCount: 0,
    tickMs: 100,
    stormMs: losesFounders ? founders + 8000 : wholeBetween(random, 30_000, 50_000),
    requestEveryMs: pick(random, [400, 800]),
    faultEveryMs: pick(random, [3000, 5000, 8000]),
    faultLastsMs: pick(random, [1000, 4000, 8000]),
    faults: losesFounders ? [] : drawFaults(random),
    replacement: {
      sparesCount: losesFounders ? 3 : random.below(4),
      lostAfterMs,
      hasZones: chance(random, 0.4),
      losesFounders,
    },
  };
}

function drawFaults(random: Parameters<typeof chance>[0]): FaultKind[] {
  const others = masterFaults.filter(() => chance(random, 0.25));
  return ["lose", "lose", "wipe", "wipe", "kill", "suspend", ...others];
}

/** The plan of a seed. */
export function drawLostMastersPlan(seed: number, config: SwarmConfig): Plan {
  const plan = drawPlan(seed, config);
  const first = (numbersOf(plan).at(-1) ?? 0) + 1;
  const faults = [...founderLosses(config), ...drawLostPair(seed, config)].map(
    (loss, at): Fault => ({ no: first + at, lastsMs: 10, amount: 0, ...loss }),
  );
  return { ...plan, faults: [...plan.faults, ...faults] };
}

function founderLosses({ replacement }: SwarmConfig): Loss[] {
  if (replacement?.losesFounders !== true) return [];
  const stepMs = replacement.lostAfterMs + replacedMs;
  const founders = [0, 1, 2];
  return [
    ...founders.map((who): Loss => ({ who, kind: "lose", atMs: firstLossMs + who * stepMs })),
    ...founders.map((who): Loss => ({ who, kind: "wipe", atMs: firstLossMs + 3 * stepMs })),
  ];
}

/**
 * Two of five voters are lost together, as with a rack, and two spares can take their votes. This
 * tests the pause between two changes, which single random losses almost never do.
 */
function drawLostPair(seed: number, { mastersCount, replacement }: SwarmConfig): Loss[] {
  const random = streamOf(seed, "lost pair");
  if (mastersCount < 5 || (replacement?.sparesCount ?? 0) < 2 || chance(random, 0.5)) return [];
  const first = random.below(mastersCount - 1);
  return [first, first + 1].map((who) => ({ who, kind: "lose", atMs: firstLossMs }));
}
