/**
 * The records that an applied log entry has changed. Watchers, the state store, the health totals
 * and the allocator's indexes (`ClusterView`) are updated from these changes, so none of them
 * compares whole states.
 */
import type { AccessToken } from "../../common/model/access-token.js";
import type {
  ClusterState,
  IndexRecord,
  MoveRecord,
  NodeIntent,
  NodeRecord,
  ShardRecord,
  Tombstone,
} from "../../common/model/model.js";
import type { Absence } from "../../common/model/node-facts.js";
import type { Template } from "../../common/model/template.js";
import type { Repository } from "../../common/model/repository.js";
import type { SnapshotJob } from "../../common/model/snapshot-job.js";
import type { SnapshotPolicy } from "../../common/model/snapshot-policy.js";
import type { LifecyclePolicy } from "../../common/model/lifecycle-policy.js";

/** `before` is undefined if the record is new, and `after` if it is deleted. */
interface RecordChange<Value> {
  readonly before: Value | undefined;
  readonly after: Value | undefined;
}

export type Change =
  | { readonly kind: "cluster" }
  | { readonly kind: "settings" }
  | { readonly kind: "backups" }
  | { readonly kind: "purges" }
  | { readonly kind: "losses" }
  | (RecordChange<Absence> & { readonly kind: "absence"; readonly nodeId: string })
  | (RecordChange<NodeRecord> & { readonly kind: "node"; readonly nodeId: string })
  | (RecordChange<IndexRecord> & {
      /**
       * The index was created or deleted, or its metadata changed. Changes to the shards of an
       * existing index have the kind `shard`.
       */
      readonly kind: "index";
      readonly name: string;
    })
  | (RecordChange<ShardRecord> & {
      /** A shard of an index that existed before and still exists. */
      readonly kind: "shard";
      readonly indexName: string;
      readonly indexUuid: string;
      readonly shard: number;
    })
  | (RecordChange<Tombstone> & { readonly kind: "tombstone"; readonly indexUuid: string })
  | (RecordChange<NodeIntent> & {
      readonly kind: "intent";
      /**
       * Result of `intentKey` for an operator's intent, such as the announced restart of a node.
       */
      readonly key: string;
    })
  | (RecordChange<AccessToken> & { readonly kind: "token"; readonly name: string })
  | (RecordChange<Repository> & { readonly kind: "repository"; readonly name: string })
  | (RecordChange<SnapshotJob> & { readonly kind: "snapshotJob"; readonly id: string })
  | (RecordChange<SnapshotPolicy> & { readonly kind: "snapshotPolicy"; readonly name: string })
  | (RecordChange<LifecyclePolicy> & { readonly kind: "lifecyclePolicy"; readonly name: string })
  | (RecordChange<Template> & {
      readonly kind: "template";
      /** From `templateKey`. */
      readonly key: string;
    })
  | {
      readonly kind: "move";
      /** Key in `ClusterState.moves`, the ring buffer of recent events of shard copies. */
      readonly slot: string;
      /** The older record that `after` overwrites in the ring buffer, if any. */
      readonly before: MoveRecord | undefined;
      readonly after: MoveRecord;
    };

const bookkeepingKinds = [
  "cluster",
  "backups",
  "purges",
  "losses",
  "token",
  "template",
  "repository",
  "snapshotJob",
  "snapshotPolicy",
  "lifecyclePolicy",
  "move",
] as const;
export type Bookkeeping = Extract<Change, { readonly kind: (typeof bookkeepingKinds)[number] }>;
const bookkeeping: ReadonlySet<Change["kind"]> = new Set(bookkeepingKinds);

/** True for a change that affects no node, no copy and no rule of placement. */
export function isBookkeeping(change: Change): change is Bookkeeping {
  return bookkeeping.has(change.kind);
}

export interface StateDelta {
  readonly before: ClusterState;
  readonly after: ClusterState;
  readonly changes: readonly Change[];
  /** Time stamp of the log entry. Absent if no entry made the change, as in a preview. */
  readonly atMs?: number;
  /** Set if the entry is a step of a lifecycle policy. `kind` is that of its `Step`. */
  readonly policyStep?: { readonly indexName: string; readonly kind: string } | undefined;
}

export type StateHead = Omit<
  ClusterState,
  | "nodes"
  | "absences"
  | "indices"
  | "tombstones"
  | "intents"
  | "tokens"
  | "templates"
  | "moves"
  | "repositories"
  | "snapshotJobs"
  | "snapshotPolicies"
  | "lifecyclePolicies"
>;

/**
 * A {@link StateDelta} without the maps of records, so that a list of past deltas does not keep old
 * states in memory.
 */
export interface PastDelta {
  readonly before: StateHead;
  readonly after: StateHead;
  readonly changes: readonly Change[];
}

/**
 * Converts a delta to a {@link PastDelta}. If `last` is the delta of the previous version, both
 * share one object for the state between them.
 */
export function pastOf({ before, after, changes }: StateDelta, last?: PastDelta): PastDelta {
  const beforeHead = last?.after.version === before.version ? last.after : headOf(before);
  return { before: beforeHead, after: headOf(after), changes };
}

function headOf(state: StateHead): StateHead {
  const { version, clusterUuid, clusterName, featureVersion, lastMoveSeq, home } = state;
  const { settings, settingsHistory, backups, purges, losses } = state;
  const { backendMove, coordinationCallAtMs, adopted } = state;
  return {
    version,
    clusterUuid,
    clusterName,
    featureVersion,
    lastMoveSeq,
    home,
    settings,
    settingsHistory,
    backups,
    purges,
    losses,
    backendMove,
    coordinationCallAtMs,
    adopted,
  };
}
