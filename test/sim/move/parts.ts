/** The parts of the mode `move`. */
import { aimedFaults } from "../site/aimed-faults.js";
import { basicFaults } from "../site/basic-faults.js";
import type { Part } from "../site/part.js";
import { upgrades } from "../site/upgrades.js";
import { damagedFiles } from "./damaged-files.js";
import { reelectAfterCancellation, stallReopening } from "./episodes.js";
import { moves } from "./moves.js";

export const moveParts: readonly Part[] = [
  basicFaults,
  aimedFaults,
  upgrades,
  { ...moves, drills: [stallReopening, reelectAfterCancellation] },
  damagedFiles,
];
