/** All mutants that the simulator must find. */
import { chartMutants } from "./chart-mutants.js";
import { coreMutants } from "./core-mutants.js";
import { countMutants } from "./count-mutants.js";
import { incarnationMutants } from "./incarnation-mutants.js";
import { kubernetesMutants } from "./kubernetes-mutants.js";
import { lifecycleMutants } from "./lifecycle-mutants.js";
import { lostMastersMutants } from "./lost-masters-mutants.js";
import { moveMutants } from "./move-mutants.js";
import type { Mutant } from "./mutant.js";
import { queryMutants } from "./query-mutants.js";
import { raftMutants } from "./raft-mutants.js";
import { recoveryMutants } from "./recovery-mutants.js";
import { replicationMutants } from "./replication-mutants.js";
import { shellMutants } from "./shell-mutants.js";
import { snapshotMutants } from "./snapshot-mutants.js";
import { systemMutants } from "./system-mutants.js";
import { timelineMutants } from "./timeline-mutants.js";
import { formatMutants } from "./format-mutants.js";
import { badDayMutants } from "./bad-day-mutants.js";

export const allMutants: readonly Mutant[] = [
  ...shellMutants,
  ...raftMutants,
  ...coreMutants,
  ...lostMastersMutants,
  ...kubernetesMutants,
  ...incarnationMutants,
  ...moveMutants,
  ...chartMutants,
  ...systemMutants,
  ...replicationMutants,
  ...formatMutants,
  ...queryMutants,
  ...countMutants,
  ...snapshotMutants,
  ...lifecycleMutants,
  ...recoveryMutants,
  ...timelineMutants,
  ...badDayMutants,
];
