/** The parts of the mode `disaster`. */
import { moves } from "../move/moves.js";
import { aimedFaults } from "../site/aimed-faults.js";
import { basicFaults } from "../site/basic-faults.js";
import type { Part } from "../site/part.js";
import { apiDisasters } from "./api-disasters.js";
import { upgrades } from "../site/upgrades.js";

export const disasterParts: readonly Part[] = [
  basicFaults,
  aimedFaults,
  upgrades,
  apiDisasters,
  moves,
];
