/** Limits and default values of quidditch-admin. */
import { assert } from "../common/base/assert.js";

/** Default of `--timeout`, for commands without a separate default below. */
export const callTimeoutDefaultMs: number = 10_000;
/**
 * Share of its timeout that `member list` reserves to query each master directly, in case there is
 * no leader.
 */
export const ownViewsPercent = 20;
/** Maximum time for one master to return the list of members as it knows them. */
export const ownViewMs: number = 1_000;
/** Maximum time that `status` waits for the end of an election. */
export const leaderWaitMs: number = 3_000;
/**
 * Time without a heartbeat (sent every second) after which a master in Raft mode is shown as
 * silent.
 */
export const memberSilentMs: number = 3_000;
/**
 * Replaces `memberSilentMs` in Kubernetes mode, where masters report every 10 seconds. In Raft
 * mode, `upgrade check` treats a spare master as lost after this time without a heartbeat.
 */
export const masterSilentMs: number = 25_000;
/** Time that `upgrade check` gives masters to send a heartbeat and to catch up. */
export const catchUpMs: number = 1_000;
export const catchUpPollMs = 50;
/**
 * Number of log entries by which a master may lag in `upgrade check`, if the master does not
 * respond and only the leader reports its lag.
 */
export const catchUpEntriesCountMax = 1_000;
/** Default of `--timeout` for `plan`, which takes seconds to compute in a large cluster. */
export const planTimeoutDefaultMs: number = 60_000;
/** Default time to wait until a new member is a voter, or until `cluster move` has finished. */
export const followTimeoutDefaultMs: number = 600_000;
export const timeoutMsMin: number = 100;
export const timeoutMsMax: number = 86_400_000;

/** Interval at which `member add` and `member replace` retry while the new master starts. */
export const newMemberRetryMs: number = 1_000;
/** Minimum time for such a retry. The leader waits 2 s for a response of the new master. */
export const newMemberCallMs: number = 3_000;
/** Maximum time that they wait for the previous process at that address to stop. */
export const oldProcessMsMax: number = 60_000;

/** Minimum time for a call that can start a move after a wait, so that its result is known. */
export const moveCallMsMin: number = 1_000;

/** Interval at which a command checks the progress of a change. */
export const followIntervalMs: number = 500;
/** Maximum time for one call that checks the progress of a change. */
export const followCallMsMax: number = 5_000;
/** Minimum interval between progress lines of the same step. */
export const progressIntervalMs: number = 5_000;

export const drainTimeoutDefaultMs: number = 86_400_000;
/** Range of `--expires` in the `node` commands, up to 30 days. */
export const intentMsMin: number = 1_000;
export const intentMsMax: number = 2_592_000_000;
/** Default time after `node restart` for which the copies of the node are not rebuilt elsewhere. */
export const restartMsDefault: number = 900_000;
/** Range of `--expires` for access tokens, up to ten years. */
export const tokenMsMin: number = 1_000;
export const tokenMsMax: number = 315_360_000_000;
/** Default time for which the old secret of a token stays valid after the token gets a new one. */
export const overlapMsDefault: number = 3_600_000;
/** `cluster rewrite` lists all objects of the log three times, and writes a snapshot. */
export const rewriteTimeoutDefaultMs: number = 300_000;
export const backupTimeoutDefaultMs: number = 900_000;
/** Maximum time between two parts of a backup. */
export const backupSilenceMs: number = 30_000;
/** Time that `backup restore` waits for a master before it treats that master as absent. */
export const restoreProbeMs: number = 3_000;
export const backupsKeptCountMax: number = 10_000;
/** Pause before a command that waits for a drain reconnects to a master. */
export const drainRetryMs: number = 500;
export const logLevelMsDefault: number = 600_000;
export const logLevelMsMin: number = 1_000;
export const bundleMovesCount = 1_000;
/** Number of recent versions of the cluster state that `events` shows without `--since`. */
export const eventsListedDefault = 100;
/** Pause after a failed watch, before `events` connects to the next master. */
export const eventsRetryMs: number = 500;
export const explainedNodesDefault: number = 5;
export const explainedNodesMax: number = 500;
export const listedRowsDefault: number = 50;
export const listedRowsMax: number = 1_000;
export const nodesPerPageCount: number = 500;
export const indicesPerPageCount: number = 1_000;
/** Upper bound for paging loops, which no real cluster reaches. */
export const pagesCountMax: number = 100;

export const endpointsCountMax = 16;
/** The pause before a reconnect grows from the minimum to the maximum. */
export const reconnectMsMin: number = 100;
export const reconnectMsMax: number = 1_000;
export const importTimeoutDefaultMs: number = 3_600_000;
/** Maximum time for a response of a Go master (the older program) or a Go data node. */
export const goCallMs: number = 10_000;
/** Maximum number of passes of an import, which repeats if the Go master has changed meanwhile. */
export const importPassesMax = 5;
/** Maximum time that `import` waits for the imported shards to start. */
export const servedWaitMs: number = 30_000;
export const removedIdsShownCount = 8;
/** Default and maximum validity of a certificate; the maximum is the lifetime of the CA. */
export const certificateDaysDefault = 365;
export const certificateDaysMax = 3_650;

export const rolloutLimits = {
  checkIntervalMs: 1_000,
  /**
   * Time that a rollout (a restart of all data nodes) gives the leader to notice a stopped node, or
   * to start a recovery.
   */
  settleMs: 5_000,
  /**
   * Interval at which a running `node rollout` (a run) updates one of the restarts that it has
   * announced to the masters, to show other runs that it is active.
   */
  renewIntervalMs: 10_000,
  /**
   * Time without a renewal (see `renewIntervalMs`) after which a run counts as ended, so that
   * another run can continue its rollout.
   */
  takeOverMs: 30_000,
  /** Time in which a node must stop after the command that restarts it has succeeded. */
  stopWaitMs: 120_000,
  /**
   * A rollout waits for recoveries that let it restart more nodes at once, but stops waiting if no
   * recovery completes for this time.
   */
  largerSetWaitMs: 120_000,
  /**
   * Time to wait for a second copy of a shard, if no node is safe to restart. It is longer than the
   * default delay before lost copies are rebuilt.
   */
  secondCopyWaitMs: 90_000,
  /** Maximum time for which a rollout waits for a restarted node to open its copies. */
  openingWaitMs: 900_000,
  /** A rollout stops if the cluster is less healthy than at its start for this time. */
  worseWaitMs: 60_000,
  /** Maximum time for which a rollout retries a call, for example while there is no leader. */
  leaderWaitMs: 120_000,
  /** The masters check at most this number of nodes in one request. */
  setNodesCountMax: 1_000,
  nodesShownCount: 8,
} as const;
/** Matches `{node}` and `{host}`, but not shell variables such as `${node}`. */
export const rolloutPlaceholders: RegExp = /(?<!\$)\{(node|host)\}/g;

assert(
  rolloutLimits.takeOverMs > 2 * rolloutLimits.renewIntervalMs,
  "a takeover waits longer than two renewal intervals",
);
assert(
  followIntervalMs < progressIntervalMs,
  "the poll interval is shorter than the progress interval",
);
assert(followCallMsMax < followTimeoutDefaultMs, "one poll is shorter than the default timeout");
assert(drainTimeoutDefaultMs <= timeoutMsMax, "the default drain timeout is a valid --timeout");
assert(restartMsDefault >= intentMsMin, "the default restart time is a valid --expires");

/** Default timeout of `index adopt --all`, which reads every index from the data nodes twice. */
export const adoptionTimeoutMs = 1_800_000;
/** Number of shards in one request of `shard promote-remaining`. */
export const promotedPerCallCount = 50;

/** After a command has ended: interval at which the program checks if it can exit. */
export const exitCheckMs: number = 20;
