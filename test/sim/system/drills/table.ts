/**
 * Drills: sequences that need exact timing or an idle cluster, and so hardly ever arise from random
 * steps. One follows the faults of each run, on the cluster that those faults have left.
 */
import type { Action } from "../scene.js";
import { drainAfterDeletion, floodOneDisk } from "./disks.js";
import { moveUnderLoad, promoteDuringResync } from "./library.js";
import {
  failEachCopy,
  loseAfterWarning,
  loseTwoNodes,
  outdateRestartedPrimary,
  returnRemovedNode,
} from "./losses.js";
import { remountDisk, restartUnnoticed, rollOutIdleCluster } from "./restarts.js";
import { restoreOlderIndex } from "./restores.js";
import { waitForMoves } from "./waits.js";

export const drills: Readonly<Record<string, Action>> = {
  loseAfterWarning,
  rollOutIdleCluster,
  restoreOlderIndex,
  loseTwoNodes,
  outdateRestartedPrimary,
  restartUnnoticed,
  remountDisk,
  failEachCopy,
  returnRemovedNode,
  waitForMoves,
  floodOneDisk,
  drainAfterDeletion,
};

export const libraryDrills: Readonly<Record<string, Action>> = {
  moveUnderLoad,
  promoteDuringResync,
};

export const requiredOfDrills: readonly string[] = [
  "claim: loss warning",
  "claim: no loss warning",
  "claim: loss of a deleted index",
  "claim: safe with a deleted index",
  "claim: rollout",
  "claim: moves have ended",
  ...["drain", "rebalancing", "join", "coordination node", "rollout"].map(
    (one) => `claim: ${one} under load`,
  ),
];
