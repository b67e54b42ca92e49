/**
 * Limits and constants of shard placement, for the allocator (placing/), which assigns copies to
 * nodes in short runs, and the planner (balancer/), which searches for a plan: the steps to the
 * desired placement. In the names, a `unit` is a measure of work, `supposed` refers to hypothetical
 * changes of the cluster, and `rehearsed` to the simulated steps of `quidditch-admin plan`. The
 * limits do not affect the replicated log, so they may differ between releases.
 */
import { assert } from "../../common/base/assert.js";

export const limits = {
  /** Interval at which a failed replica checks whether its node has responded. */
  probeCheckMs: 100,
  /** Time after which the leader has judged a silent node, whatever the delay of the index is. */
  probeWaitMs: 60_000,
  /**
   * Delay after the first failed attempt to create a copy. Doubles with each further failure, up to
   * the maximum.
   */
  retryBaseMs: 500,
  retryMaxMs: 60_000,
  /** At this CPU usage, a node gets new copies only if no less busy node may have them. */
  hotCpuPercentMin: 90,
  /**
   * `hotCpuPercentMin` applies only if the mean CPU usage of the nodes that an index may use is
   * below this value.
   */
  calmCpuPercentMax: 70,
  /**
   * Minimum workload (search and write time) of a busy node, equal to half of one thread's time.
   * Below this value, no copy moves because of its workload.
   */
  busyMsPerSecMin: 500,
  /** Copies leave a node whose workload exceeds this multiple of the mean of its storage tier. */
  highWorkloadRatio: 1.2,
  /**
   * A node can receive copies with a large workload (busy copies) until its own workload reaches
   * this multiple of the mean. The value is below `highWorkloadRatio`, so that noise does not cause
   * moves.
   */
  fairWorkloadRatio: 1.1,
  /**
   * If a node's workload exceeds this multiple of the mean, even copies that are not busy leave it.
   */
  trimmedWorkloadRatio: 1.25,
  /**
   * A copy that is not busy moves only if it causes at least this fraction of its node's excess
   * workload.
   */
  trimmedCopyRatioMin: 0.05,
  /**
   * A node whose workload exceeds this multiple of the mean may exchange copies with another node,
   * even if that overloads the other node until both moves end.
   */
  urgentWorkloadRatio: 1.3,
  /**
   * A move that evens out the numbers of copies may overload its target only if the target stays
   * below the source's current workload by at least this fraction of the mean.
   */
  workloadGainRatioMin: 0.1,
  /**
   * A copy is busy if its workload reaches `busyCopyOfNodeRatio` of the mean workload of a node, or
   * `busyCopyOfTypicalRatio` of the workload of a typical copy.
   */
  busyCopyOfNodeRatio: 0.02,
  busyCopyOfTypicalRatio: 0.1,
  /**
   * A copy of a new shard is assumed to cause this multiple of the workload of a typical copy. The
   * value exceeds 1, because measured workloads often end when traffic shifts to new indices.
   */
  newWorkloadWeight: 3,
  expectedMsPerSecMin: 1,
  /**
   * For a node with a high workload, operators see the busiest shards that together cause this
   * fraction of the workload, but at most `listedBusyShardsCountMax` shards.
   */
  listedWorkloadRatio: 0.7,
  listedBusyShardsCountMax: 5,
  /** In a busy cluster: time after a move in which a shard is not rebalanced. */
  movedShardRestMs: 3_600_000,
  /** The planner removes expired records of moves once per this many moves. */
  movesPerSweepCount: 10_000,
  /**
   * In a busy cluster: time in which a new index is not rebalanced, because its workload is
   * unknown.
   */
  newIndexRestMs: 600_000,
  /**
   * Limits of the search for relief, which finds moves that lower the workload of busy nodes
   * (balancer/relieving.ts): numbers of nodes, of copies per node, and of resulting moves.
   */
  reliefNodesCountMax: 96,
  reliefCopiesCountMax: 16,
  reliefMovesCountMax: 128,
  /**
   * Random trials of the search for relief: for each pair of copy and node, and in total. The
   * maximum total takes about 30 ms.
   */
  reliefTrialsPerPairCount: 40,
  reliefTrialsCountMax: 200_000,
  /**
   * Number of steps in which the search for relief (simulated annealing) lowers its temperature.
   */
  reliefRoundsCount: 50,
  /** The log entry that creates an index places none of its copies if there are more than this. */
  copiesPlacedAtCreationCountMax: 200,
  /** If the mean size of a copy is below this value, the planner gives sizes less weight. */
  weighedBytesMin: 67_108_864,
  assignmentsPerCommandCountMax: 1_000,
  /**
   * Maximum number of pairs of copy and node that one allocator run checks. This takes a few
   * milliseconds.
   */
  evaluationsPerPlanCountMax: 2_000,
  /** Comparing the costs of this many nodes counts as one check of a copy and a node. */
  costsPerUnitCount: 4,
  /** Maximum number of steps of a desired placement that one allocator run checks. */
  movesPerPlanCountMax: 500,
  /** Maximum number of steps that one allocator run scans, for example to reserve their nodes. */
  placesPerPlanCountMax: 2_000,
  /**
   * Maximum number of steps of one kind (moves of copies that must leave their node, swaps of
   * primary and replica, or other moves) that wait for a recovery slot. At this limit, later steps
   * are not checked.
   */
  waitingMovesCountMax: 250,
  /** Number of nodes with the fewest copies that are checked before all others. */
  candidatesCountMax: 16,
  /** Maximum number of lists of nodes whose order is cached between allocator runs. */
  loadOrdersCountMax: 8,
  /**
   * Maximum number of reservations on one node that `exchangePlaces` (assignment/placement.ts)
   * checks to find an unassigned copy that can reserve a better node instead.
   */
  exchangesCountMax: 16,
  /** Maximum number of waiting shards that are checked when one recovery slot becomes free. */
  releasedPerRoomCountMax: 8,
  /** Minimum number of entries at which a `TimeQueue` removes those that are no longer valid. */
  timeQueueSweepCountMin: 64,
  /** Maximum time for which a node that left delays rebalancing. */
  awaitedNodeMsMax: 3_600_000,
  /** Time for which a rebalanced copy stays on its node, unless nodes or settings change. */
  movedCopyRestMs: 600_000,
  movedCopiesCountMax: 100_000,
  /** Maximum work of the search for a requested rebalance, in visits of a copy or node. */
  orderedSearchUnitsCountMax: 20_000_000,
  /** Maximum number of relocations that one requested rebalance returns. */
  listedRelocationsCountMax: 1_000,
  /** Maximum number of records in one response about the history of copies. */
  movesPerPageCountMax: 1_000,
  /** Maximum number of shards that a response lists by name. The others are only counted. */
  listedShardsCountMax: 20,
  /** Maximum number of sets of changes that `shard explain` tries in one search for advice. */
  adviceTrialsCountMax: 100,
  /** Maximum number of times that this search adds further changes to an insufficient set. */
  adviceExtensionsCountMax: 6,
  /** Maximum number of running recoveries that a simulation for advice completes at its start. */
  supposedRecoveriesCountMax: 256,
  /**
   * Limits of a simulation for advice about one shard: the other unassigned shards that it places
   * (rivals), and its allocator runs (plans).
   */
  supposedRivalsCountMax: 50,
  supposedPlansCountMax: 50,
  /** Maximum number of pairs of copy and node that are checked for the progress of a drain. */
  drainJudgementsCountMax: 200_000,
  supposedNodesCountMax: 100,
  /**
   * Maximum number of rounds of recoveries, and of searches for a placement, that `quidditch-admin
   * plan` simulates.
   */
  rehearsedRoundsCountMax: 2_000,
  rehearsedSearchesCountMax: 20,
  /** Maximum number of steps that `quidditch-admin plan` lists. All steps are counted. */
  listedStepsCountMax: 2_000,
  /**
   * Maximum number of records that are sent to another thread at once. This takes a few
   * milliseconds.
   */
  snapshotPortionItemsCountMax: 500,
  /** A part also ends once its items have this many characters. */
  snapshotPortionLengthMax: 262_144,
  /** Visits of a copy or node per call of `Planner.step` in a simulation. */
  searchUnitsPerStepCountMax: 100_000,
  /**
   * Maximum work of the search for nodes that may restart together. At this limit, it returns the
   * best set so far.
   */
  restartSearchStepsCountMax: 1_000_000,
  /** Visits of a copy or node between two checks of the clock. This takes less than 1 ms. */
  unitsPerCheckCount: 20_000,
  /**
   * Visits of a copy or node per slice (work without a pause) if the planner shares its thread.
   * This takes about 2 ms.
   */
  unitsPerSliceCount: 60_000,
  /**
   * Number of slices after which a planner that shares its thread returns its first interim plan:
   * the best result so far of a search that continues.
   */
  interimAfterSlicesCount: 25,
  /** Time after which a planner in its own thread returns its first interim plan. */
  interimAfterMs: 40,
  interimGrowthRatio: 3,
  /** Interval at which a copy checks if its node has reported a current disk usage. */
  diskReportWaitMs: 500,
  /**
   * Maximum number of changes of the cluster that the planner queues until its search ends. At this
   * limit, the planner applies them and restarts the search.
   */
  untakenItemsCountMax: 200_000,
  /**
   * Maximum number of unassigned copies whose nodes one plan lists. The next plan contains the
   * others.
   */
  placesListedCountMax: 10_000,
  /**
   * Number of queued batches of changes at which they are sent to the planner's thread without
   * waiting for the next plan request.
   */
  untoldFeedsCountMax: 64,
  /**
   * Maximum number of copies that are packed for the planner's thread in one iteration of the event
   * loop.
   */
  packedCopiesPerSliceCountMax: 4_000,
  unpackedMovesPerSliceCountMax: 4_000,
  /** Maximum number of moves per cause in one plan. The next plan contains the others. */
  relocationsListedCountMax: 50_000,
  /**
   * The planner caches how many copies of an index each node has, if the number of nodes is at most
   * this multiple of the index's number of copies.
   */
  nodesPerCopyCountMax: 2,
  passesPerPlanCountMax: 64,
  swapsPerPlanCountMax: 10_000,
  /**
   * The tolerated difference between the numbers of primaries on two nodes grows by 1 for every
   * this many primaries on the node that has the most.
   */
  primariesPerIdleGapCount: 40,
  /**
   * Maximum number of copies that one plan visits to even out the total number of primaries per
   * node.
   */
  evenTotalsUnitsCountMax: 100_000,
  /** Maximum number of nodes that one search for a chain of swaps of primary and replica visits. */
  roleVisitsCountMax: 32,
};

assert(limits.calmCpuPercentMax < limits.hotCpuPercentMin, "a calm node is not busy");
assert(
  limits.waitingMovesCountMax < limits.movesPerPlanCountMax,
  "waiting moves do not block a plan",
);
assert(
  limits.fairWorkloadRatio < limits.highWorkloadRatio,
  "the fair workload ratio is below the high one",
);
assert(limits.retryBaseMs < limits.retryMaxMs, "retry delays can grow");
assert(limits.interimGrowthRatio > 1, "interim plans become rarer");
assert(limits.unitsPerCheckCount <= limits.unitsPerSliceCount, "each slice checks the clock");
