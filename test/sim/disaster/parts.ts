/** The parts of the mode `disaster`. */
import { moves } from "../move/moves.js";
import { aimedFaults } from "../site/aimed-faults.js";
import { commonFaults } from "../site/common-faults.js";
import type { Part } from "../site/part.js";

export const disasterParts: readonly Part[] = [commonFaults, aimedFaults, moves];
