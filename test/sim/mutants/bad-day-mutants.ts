/** Known bugs around power failures, slow disks, old backups, and scrolls during moves. */
import type { Mutant } from "./mutant.js";

type Bug = Omit<Mutant, "seedsMax">;

const replica = "master/cluster/raft-backend/replica";

const ofPowerFailures: readonly Bug[] = [
  {
    name: "lost-copy-leaves-the-set-at-once",
    file: "master/state/commands/node-loss.ts",
    find: "staysInSync(draft, shard, copy) ?",
    replace: "false ?",
    foundBy: "script",
  },
  {
    name: "silent-primary-outdates-its-replicas",
    file: "master/leader/requests/shard-reconciler.ts",
    find: "if (context.isSilentSinceLoss(place))",
    replace: "if (false)",
    foundBy: "script",
  },
  {
    name: "new-copy-replaces-replica-of-silent-primary",
    file: "master/placement/rules/copy.ts",
    find: "if (!isKept) return yes;",
    replace: "return yes;",
    foundBy: "script",
  },
  {
    name: "update-omits-in-sync-replica",
    file: "master/leader/requests/shard-reconciler.ts",
    find: "isCurrent || lostReplicas(shard).length > 0",
    replace: "isCurrent",
    foundBy: "in-sync",
  },
  {
    name: "report-about-lost-replica-is-ignored",
    file: "master/state/commands/shard-reports.ts",
    find: "const after = withOutdated(shard, [copy]);",
    replace: "const after = shard;",
    foundBy: "in-sync",
  },
];

const ofSlowDisks: readonly Bug[] = [
  {
    name: "election-timeout-never-grows",
    file: `${replica}/election-pace.ts`,
    find: "this.#growth *= 2;",
    replace: "",
  },
  {
    name: "election-ignores-own-disk",
    file: `${replica}/election-pace.ts`,
    find: "if (!isVoteDurable()) {",
    replace: "if (false) {",
  },
  {
    name: "new-leader-awaits-no-responses",
    file: `${replica}/election-pace.ts`,
    find: "this.#deps.clock.monotonicMs() < this.#graceEndMs",
    replace: "false",
  },
  {
    name: "leader-hands-over-to-slow-disk",
    file: `${replica}/follower-delays.ts`,
    find: "this.#delayMs(sample, member) <= delayMsMax",
    replace: "true",
  },
];

const ofOldBackups: readonly Bug[] = [
  {
    name: "revival-holds-no-deletions",
    mode: "disaster",
    file: "master/cluster/raft-backend/recovery/revival.ts",
    find: "holdingDeletions(reconciled, deps.clock.wallMs())",
    replace: "reconciled",
  },
  {
    name: "rewritten-log-holds-no-deletions",
    mode: "disaster",
    file: "master/kubernetes/log/edited-state.ts",
    find: "withHeldDeletions(state.cluster.settings, Math.max(wallMs, state.timeMs))",
    replace: "state.cluster.settings",
  },
  {
    name: "old-policy-deletes-index",
    mode: "lifecycle",
    file: "master/state/lifecycle/facts.ts",
    find: "deletionHold(state.settings, nowMs)",
    replace: "undefined",
    needs: "forgottenRetention",
  },
  {
    name: "old-policy-deletes-snapshots",
    mode: "snapshots",
    file: "master/leader/snapshots/policy-runner.ts",
    find: "const mayDelete = !this.#isHeld && ",
    replace: "const mayDelete = ",
    needs: "forgottenRetention",
  },
  {
    name: "clock-jump-ends-hold",
    mode: "snapshots",
    file: "master/state/settings/held-deletions.ts",
    find: " || lateMs > holdLatenessMsMax",
    replace: "",
    needs: "forgottenRetention",
  },
  {
    name: "old-repository-sweeps-deleted-snapshot",
    mode: "snapshots",
    file: "master/leader/snapshots/sweep-rules.ts",
    find: "isHeld ? Infinity : ",
    replace: "",
    needs: "forgottenRetention",
  },
];

const ofScrolls: readonly Bug[] = [
  {
    name: "balance-ends-scroll",
    file: "master/placement/assignment/moves.ts",
    find: "if (waitMs === 0) return decidePrimaryOn(",
    replace: "return decidePrimaryOn(",
    foundBy: "balance",
  },
  {
    name: "drain-waits-for-scroll",
    file: "master/placement/assignment/moves.ts",
    find: 'move.cause === "must_leave" ? undefined : primaryOf(shard)',
    replace: "primaryOf(shard)",
    foundBy: "drain",
  },
];

const bugs: readonly Bug[] = [
  ...ofPowerFailures.map((bug) => ({ ...bug, needs: "power failures" })),
  ...ofSlowDisks.map((bug) => ({ ...bug, needs: "slow disks", foundBy: "script" })),
  ...ofOldBackups.map((bug) => ({ ...bug, foundBy: "old rule" })),
  ...ofScrolls.map((bug) => ({ ...bug, mode: "documents", needs: "queries" }) as const),
  {
    name: "forgotten-write-index-is-not-paused",
    mode: "lifecycle",
    file: "master/state/commands/reconcile.ts",
    find: "?? gainsWrites(index, stored.index)",
    replace: "",
    needs: "forgottenAlias",
    foundBy: "paused",
  },
];

export const badDayMutants: readonly Mutant[] = bugs.map((bug) => ({ ...bug, seedsMax: 60 }));
