/** The mode `disaster`. A seed strikes either the Kubernetes API or the disks of Raft masters. */
import type { SimMode } from "../mode.js";
import { moves } from "../move/moves.js";
import { aimedFaults } from "../site/aimed-faults.js";
import { basicFaults } from "../site/basic-faults.js";
import type { Part } from "../site/part.js";
import { chance, pick, streamOf, wholeBetween } from "../seeded.js";
import { drawSiteConfig, type SiteConfig } from "../site/config.js";
import { modeOf } from "../site/simulation.js";
import { raftDisasters } from "./raft-disasters.js";
import { apiDisasters } from "./api-disasters.js";
import { upgrades } from "../site/upgrades.js";

const apiParts: readonly Part[] = [basicFaults, aimedFaults, upgrades, apiDisasters, moves];

/** The cluster moves only after the disasters, to show that a revived cluster can move. */
const raftParts: readonly Part[] = [
  basicFaults,
  upgrades,
  raftDisasters,
  { ...moves, draw: () => [] },
];

/** Two revivals take about 25 s. */
function drawRaftConfig(seed: number): SiteConfig {
  const random = streamOf(seed, "raft disaster config");
  const stormMs = wholeBetween(random, 25_000, 45_000);
  const config = drawSiteConfig(seed);
  const dataNodesCount = Math.max(config.dataNodesCount, pick(random, [0, 0, 0, 1, 2]));
  return { ...config, stormMs, dataNodesCount, tickMs: 200, requestEveryMs: 600 };
}

const apiMode = modeOf("disaster", apiParts);
/** Without moves during the faults, each disaster strikes the log that is in use. */
const stayingMode = modeOf("disaster", [
  basicFaults,
  aimedFaults,
  upgrades,
  apiDisasters,
  { ...moves, draw: () => [] },
]);
const raftMode = modeOf("disaster", raftParts, drawRaftConfig);

function modeFor(seed: number): SimMode {
  const startsOnRaft = drawSiteConfig(seed).startsOn === "raft";
  const random = streamOf(seed, "disaster side");
  if (startsOnRaft) return chance(random, 0.7) ? raftMode : apiMode;
  return chance(random, 0.45) ? stayingMode : apiMode;
}

export const disasterMode: SimMode = {
  ...apiMode,
  required: [...new Set([...apiMode.required, ...raftMode.required])],
  draw: (seed) => modeFor(seed).draw(seed),
  simulate: (seed, dropped) => modeFor(seed).simulate(seed, dropped),
};
