/**
 * Limits and intervals for the leader's management of data nodes. A probe checks that a node is
 * alive and can request a report of the node's shards, and a shard request creates, updates or
 * deletes a copy. An iteration is one run of all components in leader-session.ts, and a plan is a
 * search of the planner (placement/balancer/) for a better placement of the copies.
 */
import { assert } from "../../common/base/assert.js";

export const limits = {
  /** Pause between the checks of an index in disk format 1, and between the reports for them. */
  formatCheckMs: 1_000,
  /** Shards whose formats one tick checks, and the switches that can be proposed at a time. */
  formatChecksCountMax: 2_000,
  formatSwitchesCountMax: 16,
  tickMs: 100,
  /** Time for which changes of indices are batched, unless the allocator is idle. */
  indexIterationGapMs: 20,
  probeIntervalMs: 1_000,
  /** Size of the random variation of `probeIntervalMs`, in percent of that interval. */
  probeJitterPercent: 20,
  /** Time that the leader waits for an overdue heartbeat before it probes the node. */
  heartbeatLateMs: 100,
  probeDeadlineMs: 2_000,
  /** Silence after which a node gets extra probes, and the time between them. */
  extraProbeAfterMs: 2_000,
  extraProbeGapMs: 250,
  /** Deadline of a probe that requests a report of all shards, which can be large. */
  reportDeadlineMs: 10_000,
  /**
   * Must exceed the number of nodes in a lost zone: their probes without a response must not block
   * the probes of healthy nodes.
   */
  probesInFlightCountMax: 1_024,
  /** Maximum number of probes in flight that request a full report. */
  reportsInFlightCountMax: 64,
  /**
   * Number of refused or reset connections in a row after which a node without `peer_recovery`
   * counts as ended. Other nodes do so after one refusal, or after `resetsCountMax` resets.
   */
  refusalsCountMax: 2,
  resetsCountMax: 3,
  suspectAfterMs: 5_000,
  /**
   * Default silence after which a node counts as lost. `lostWithoutRecoveryAfterMs` applies instead
   * to nodes without the capability `peer_recovery`, whose copies cannot be rebuilt elsewhere.
   */
  lostAfterMs: 6_000,
  lostWithoutRecoveryAfterMs: 30_000,
  /**
   * Bounds of the silence after which a node is unhealthy (suspect) or lost, which liveness.ts
   * derives from the node's gaps: the times between its consecutive heartbeats or responses.
   */
  suspectFloorMs: 3_300,
  lostFloorMs: 4_000,
  lostCeilingMs: 20_000,
  /** A node may be silent for this many times its longest gap. */
  silencePerGapFactor: 3,
  /**
   * Number of gaps and age that a node's history needs before it can shorten the silence limits.
   */
  gapsCountMin: 30,
  gapsKnownAfterMs: 60_000,
  /** A gap is remembered for one to two times this period. */
  gapsSpanMs: 1_800_000,
  /**
   * A node counts as lost earlier than `lostAfterMs` only after this many probes without a
   * response.
   */
  probesBeforeLossCount: 2,
  /** Time between probes after a connection was refused or closed. */
  refusedRetryMs: 500,
  /**
   * If all data nodes are silent for this long, the leader itself is probably cut off. Up to
   * `isolationMsMax` of further silence do not count.
   */
  isolationMs: 2_500,
  isolationMsMax: 20_000,
  /**
   * If the leader's own tick is at least this late, the delay does not count as silence of the
   * nodes.
   */
  lateMs: 30,
  /**
   * A probe's deadline grows by this multiple of the leader's event loop delay. The value is the
   * number of event loop iterations for the slowest case, a probe on a new connection.
   */
  delaysPerResponseCount: 12,
  /** Time for which changed statistics are collected before a plan considers them. */
  statsQuietMs: 1_000,
  /**
   * Time over which the load of a node (CPU usage, request rates and workloads) is averaged, and
   * minimum time before the average is used.
   */
  cpuLoadSpanMs: 300_000,
  cpuLoadKnownAfterMs: 60_000,
  /** Minimum time between requests for the workloads (search and write time) of a node's copies. */
  workloadIntervalMs: 10_000,
  /**
   * Maximum number of workloads (one for each busy copy) that all nodes together report per second.
   * With more busy copies, `workloadIntervalMs` is extended.
   */
  workloadsPerSecCountMax: 5_000,
  workloadsPerNodeCountMax: 1_000,
  workloadMsPerSecMax: 1_000_000,
  /** Time over which a data node averages a workload. */
  reportedWorkloadSpanMs: 60_000,
  /**
   * Workload (milliseconds of work per second) below which a copy counts as idle, and minimum
   * change of a workload that is sent to the planner.
   */
  idleMsPerSec: 0.05,
  workloadChangePercent: 3,
  sentWorkloadsPerIterationCountMax: 2_000,
  /** Time for which workloads affect placement after the last node was busy. */
  workloadLastsMs: 3_600_000,
  /** Interval of plans while workloads affect placement. */
  workloadPlanIntervalMs: 30_000,
  /** Time constant of the exponential decay of each node's count of recently received copies. */
  newCopyFadeMs: 3_600_000,
  /**
   * Minimum changes that affect a plan: disk usage in percent of the disk, and CPU usage in
   * percentage points. A request rate must double or halve, and its higher value must be at least
   * `rateChangePerSecMin`.
   */
  diskChangePercent: 5,
  cpuChangePercent: 10,
  rateChangePerSecMin: 10,
  /** Interval of the checks of disks, intents (such as drains) and software versions. */
  checkIntervalMs: 1_000,
  /**
   * Maximum number of concurrent changes of write blocks for full disks (flood stage), and pause
   * between two changes for one index. A block can follow a removal without this pause.
   */
  floodProposalsCountMax: 32,
  /** Pairs of an index and a node that replica-expander.ts checks in one tick. */
  expansionChecksCountMax: 2_000,
  expansionProposalsCountMax: 32,
  floodRepeatMs: 30_000,
  intentProposalsCountMax: 32,
  /** Maximum wait for a node's first report before the start of an intent is recorded. */
  intentNoteWaitMs: 10_000,
  /** Maximum time for which placement waits for the first report of new nodes. */
  firstReportWaitMs: 500,
  /** Interval at which the leader requests a routine full report from the next node. */
  rotationMs: 5_000,
  /** Time that a client waits for new reports, before it gets the counts of the last ones. */
  freshReportWaitMs: 1_000,
  /**
   * Minimum time between reports that are requested because a probe has returned an unexpected
   * number of shards.
   */
  recountMs: 2_000,
  reportGapMs: 50,
  /** Interval of reports while a node opens its copies. Doubles up to the maximum. */
  pollMs: 200,
  pollMaxMs: 2_000,
  /**
   * Time until the leader first requests a report because a copy is recovering. Most nodes announce
   * the end of the recovery themselves before that.
   */
  recoveryPollMs: 1_000,
  /**
   * Maximum number of reported shards per second, which sets the minimum time between reports. It
   * applies to each node's reports, and to the sum of the reports that the leader requests from all
   * nodes with running recoveries.
   */
  polledShardsPerSecCount: 20_000,
  /** Time after which a recovery without progress is cancelled. */
  recoveryIdleMs: 1_800_000,
  /** Time after which `status` warns about an active copy that its node is still opening. */
  openingWarningMs: 600_000,
  /** Time after which the nodes chosen for a pending `index.create` are no longer reserved. */
  creationMs: 1_000,
  /** Time for which the primary of a new shard waits for its empty replicas. */
  emptyReplicaWaitMs: 300,
  requestDeadlineMs: 30_000,
  /** Shorter, because a lost update delays a promotion or a block, and repeating it is cheap. */
  updateDeadlineMs: 10_000,
  requestsPerNodeCountMax: 8,
  requestsCountMax: 256,
  requestsQueuedCountMax: 100_000,
  requestRetryBaseMs: 200,
  requestRetryMaxMs: 10_000,
  /** Number of failed attempts to create a copy after which another node is chosen. */
  createTriesCountMax: 5,
  /** Time for which a node does not get a shard after a temporary rejection. */
  refusalMs: 60_000,
  /** Maximum number of restorable deleted indices, and of their shards. */
  restorableIndicesCountMax: 5_000,
  restorableShardsCountMax: 500_000,
  /** Number of deleted indices on nodes after which one search for missing copies ends. */
  deletedChecksCountMax: 2_000,
  purgeIndicesCountMax: 100,
  purgeShardsCountMax: 1_000,
  /** Time for data nodes to report the space that a purge has freed. */
  purgePauseMs: 3_000,
  /** Fraction of `max_shards` at which the deleted indices on a node are purged. */
  purgeShardsRatio: 0.8,
  /** Maximum number of shards plus nodes that one search for unallocatable copies checks. */
  stuckChecksCountMax: 500,
  /**
   * Delay before a node gets a shard again whose copy has failed there twice, and time for which
   * such a failure counts.
   */
  brokenRetryMs: 1_000,
  brokenSpanMs: 600_000,
  /** Deadline and retry delay for the confirmation of the leadership by a quorum. */
  confirmBudgetMs: 5_000,
  confirmRetryMs: 200,
  /** Time without state changes before the leader records that new shards have no data node. */
  missingNodesPauseMs: 200,
  /** Maximum wait for a pause of `missingNodesPauseMs` if the cluster state keeps changing. */
  missingNodesWaitMsMax: 2_000,
  planGapMs: 250,
  /** Minimum time before a new plan request replaces a running one. */
  planReplaceGapMs: 2_000,
  /**
   * Delay before another plan for copies that cannot leave their node. Doubles up to the maximum.
   */
  planStuckBaseMs: 1_000,
  planStuckMaxMs: 60_000,
  /** Pause in rebalancing after an index was created. */
  creationRestMs: 3_000,
  /**
   * Maximum time for which a plan that is not urgent is delayed while copies are being placed,
   * created or moved.
   */
  planUnsettledMs: 5_000,
  /**
   * Maximum number of shards that are sent to the planner in one iteration while it receives the
   * state.
   */
  sentShardsPerIterationCountMax: 5_000,
  scannedShardsPerIterationCountMax: 1_000,
  /**
   * Maximum time for which the next iteration can wait while `mayWait` (session.ts) returns true,
   * as it does during a garbage collection.
   */
  iterationDelayMsMax: 300,
  /**
   * Interval at which a postponed iteration or probe calls `mayWait` again, and maximum time for
   * which probes are postponed.
   */
  probesDelayMs: 20,
  probesDelayMsMax: 500,
  /** Minimum time between groups of probes. With 1,000 nodes, each group has about 10. */
  probeGapMs: 20,
  /**
   * Time that an iteration may spend on sending probes. The limit rises to the time since the last
   * group of probes divided by `probesTimeShare`, if that is longer.
   */
  probesPerIterationMs: 1,
  probesTimeShare: 8,
  probesPerIterationCountMax: 64,
  reconciledPerIterationCountMax: 1_000,
  /**
   * Maximum number of state changes that are queued while the planner receives the initial state.
   * With more, the rest of the state is sent at once.
   */
  lateVersionsCountMax: 10_000,
  /**
   * Interval at which the allocator retries the unassigned copies that have waited longest for a
   * check, in case it has missed an event.
   */
  recheckMs: 500,
  /** A move for balance waits until a copy has had open scrolls for six hours without a break. */
  pointsWaitMsMax: 21_600_000,
  pointsRecheckMs: 3_000,
  /** After a new plan, such a move waits this long for a current list of the open scrolls. */
  pointsResponseMs: 250,
  proposeBudgetMs: 8_000,
  proposeRetryMs: 500,
  /** Maximum number of copies that one command reports as started or failed. */
  itemsPerCommandCountMax: 1_000,
  /** Maximum time for the check whether a node still responds at its old address. */
  addressCheckMs: 1_000,
  /** Maximum time for which a restored cluster waits for reports of data nodes. */
  restoreWaitMsMax: 300_000,
  /**
   * If a data node has accepted a higher epoch than a restored cluster has, the cluster continues
   * with the node's epoch plus this value.
   */
  overtakenEpochGapCount: 1_000_000_000,
  /** Maximum number of data nodes whose attempts to register are remembered for a restore. */
  arrivalsCountMax: 10_000,
  restoreIntervalMs: 1_000,
  restoreCallMs: 10_000,
  responseBytesMax: 67_108_864,
  detailLengthMax: 512,
  problemsPerNodeCountMax: 64,
  abandonedCopiesCount: 10_000,
};

assert(limits.suspectAfterMs < limits.lostAfterMs, "a node is unhealthy before it is lost");
assert(
  limits.probeDeadlineMs < limits.suspectAfterMs,
  "one lost probe does not make a node unhealthy",
);
assert(limits.pollMaxMs < limits.recoveryIdleMs, "a recovery is checked before it is cancelled");
assert(limits.planGapMs < limits.planReplaceGapMs, "a plan has time to complete");
assert(
  limits.requestsPerNodeCountMax < limits.requestsCountMax,
  "one node cannot use all order slots",
);
assert(
  limits.suspectFloorMs >
    limits.probeIntervalMs * (1 + limits.probeJitterPercent / 200) + limits.probeDeadlineMs,
  "one lost probe never makes a node unhealthy",
);
assert(limits.suspectFloorMs < limits.lostFloorMs, "a node is unhealthy before it is lost");
assert(limits.lostFloorMs < limits.lostAfterMs, "the timeout for a lost node is above its floor");
assert(
  limits.lostAfterMs < limits.lostCeilingMs,
  "the timeout for a lost node is below its ceiling",
);
