/** The events that a batch must contain if it has as many seeds as in `.ci/run --all`. */
import type { ModeName, SimMode } from "./mode.js";

interface SmallBatch {
  /** Minimum number of seeds. */
  readonly seedsCount: number;
  /**
   * Required events that occur in fewer than about six of these seeds. Any change of the product
   * changes the runs, so such an event can be missing by chance. Only a large batch must have it.
   */
  readonly rare: readonly string[];
}

export const smallBatches: Readonly<Record<ModeName, SmallBatch>> = {
  raft: { seedsCount: 200, rare: [] },
  "lost-masters": { seedsCount: 60, rare: ["suspended vote moved", "votes restored"] },
  kubernetes: { seedsCount: 100, rare: [] },
  move: {
    seedsCount: 150,
    rare: [
      "disk: full",
      "fault: nodePower",
      "fault: nodeCut",
      "member operation done: remove",
      "closed by release 0.5: kubernetes",
      "first master rejoined after damage",
    ],
  },
  disaster: {
    seedsCount: 150,
    rare: [
      "fault: powerAll",
      "disk: full",
      "member operation done: remove",
      "wire: request lost",
      "wire: answer lost",
      "wire: request late",
      "aimed answer lost",
      "feature version raised: kubernetes",
      "disaster: deleteLogEnd",
      "disaster: deleteLog",
      "disaster: deleteLogAndSnapshots",
      "disaster: deleteSnapshotObject",
      "disaster: deleteEverything",
      "etcd restored after: move to Raft",
      "etcd restored after: revival",
      "etcd restored after: restored backup",
      "etcd restored after: later move",
      "etcd restored after: cancellation with loss",
      "etcd restored after: two moves",
      "late write after a restore",
      "fast restore",
      "remedy: cluster revive after a move",
      "closed by release 0.5: raft",
      "closed by release 0.5: kubernetes",
      "requested move finished without a command",
      "poll of an old master at a fenced node",
    ],
  },
  chart: {
    seedsCount: 40,
    rare: [
      "helm rollback failed",
      "Job: new masters need empty volumes",
      "volume of another cluster",
    ],
  },
  system: {
    seedsCount: 60,
    rare: [
      "method: AdoptIndex",
      "command: node.coordinationCall",
      "command: token.delete",
      "command: shard.missing",
      "claim: plan",
      "claim: restorable",
      "advice: index adopt",
      "advice: settings set",
      "advice: settings unset",
      "advice: shard retry",
      "write to a Go node",
      "claim: loss warning",
      "claim: loss of a deleted index",
      "claim: safe with a deleted index",
      "claim: rollout",
      "claim: moves have ended",
      "claim: drain under load",
      "claim: rebalancing under load",
      "claim: join under load",
      "claim: coordination node under load",
      "claim: rollout under load",
      "claim: read-only",
      "purge for memory",
      "mixed cluster: index on other nodes",
      "search: unavailable",
      "promotion during a resync",
    ],
  },
  documents: {
    seedsCount: 40,
    rare: [
      "drill: hangingDisk",
      "drill: silentShard",
      "drill: replacedPrimary",
      "drill: resetConnection",
      "drill: fullPrimary",
      "shard without a primary",
      "append: repaired",
      "command: index adopt",
      "command: index undelete",
      "command: shard allocate-stale-primary",
      "command: shard promote-remaining",
      "fault: leader change in a takeover",
      "loss: only on lost nodes",
      "disaster: useNewIndex",
      "finding: index_changes_lost",
      "loss: copy discarded",
      "old disk",
      "recovery: later stored page",
      "search: partial response",
    ],
  },
  snapshots: {
    seedsCount: 64,
    rare: ["snapshot: partial", "snapshot: failed", "second manifest", "primary forced"],
  },
  lifecycle: { seedsCount: 100, rare: ["command: lifecyclePolicy.delete", "outdated step"] },
};

/** Returns the events that a batch with this many seeds must contain. */
export function requiredIn(mode: SimMode, seedsCount: number): readonly string[] {
  if (seedsCount >= mode.largeSeedsCount) return mode.required;
  const small = smallBatches[mode.name];
  if (seedsCount < small.seedsCount) return [];
  return mode.required.filter((name) => !small.rare.includes(name));
}
