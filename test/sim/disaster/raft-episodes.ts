/** Draws the steps of raft-disasters.ts. */
import type { Random } from "../../../src/common/base/random.js";
import { between, chance, exponential, pick } from "../seeded.js";
import type { SiteConfig } from "../site/config.js";
import { drawStep, type Step } from "../site/part.js";

type Steps = Omit<Step, "no">[];

export function drawRaftEpisodes(random: Random, { stormMs }: SiteConfig): Steps {
  const steps: Steps = [];
  for (let atMs = 2500; atMs < stormMs; atMs += between(random, 1000, 12_000)) {
    steps.push(drawStep(random, "backUp", atMs, 0));
  }
  const episodes = [oldCopy, oldCopy, damage, restarts, restarts];
  for (let left = pick(random, [1, 1, 2, 3]); left > 0; left -= 1) {
    steps.push(...pick(random, episodes)(random, stormMs));
  }
  return steps;
}

/** Sometimes another master is down during the last writes, and the leader after the reset. */
function oldCopy(random: Random, stormMs: number): Steps {
  const copyMs = between(random, 0, stormMs * 0.8);
  const resetMs = copyMs + pick(random, [500, 3000, 3000, 10_000]) + exponential(random, 3000);
  const reset = drawStep(random, "resetDisk", resetMs, exponential(random, 500));
  const steps = [drawStep(random, "copyDisk", copyMs, 0), reset];
  if (chance(random, 0.5)) {
    const downMs = between(random, 200, 2000);
    steps.push(drawStep(random, "raft.kill", Math.max(0, resetMs - downMs), downMs));
    steps.push({ ...drawStep(random, "raft.kill", resetMs, between(random, 1000, 6000)), who: -1 });
  }
  return steps;
}

function damage(random: Random, stormMs: number): Steps {
  const atMs = between(random, 4000, stormMs);
  return Array.from({ length: pick(random, [1, 1, 2, 3]) }, () => {
    const kind = pick(random, ["flipBit", "flipBit", "removeFile", "removeFile", "wipeDisk"]);
    return drawStep(random, kind, atMs + exponential(random, 2000), exponential(random, 1000));
  });
}

/** `lastsMs` is the time for which the other masters are lost or cut off. */
function restarts(random: Random, stormMs: number): Steps {
  const steps: Steps = [];
  let atMs = between(random, 4000, stormMs / 3);
  for (let left = pick(random, [1, 2, 2]); left > 0; left -= 1) {
    const kind = pick(random, ["revive", "revive", "restore"]);
    const awayMs = chance(random, 0.2)
      ? between(random, 0, 11_000)
      : between(random, 11_000, 20_000);
    steps.push(drawStep(random, kind, atMs, awayMs));
    atMs += chance(random, 0.2) ? between(random, 0, 11_000) : between(random, 12_000, 18_000);
  }
  return steps;
}
