/** Bugs in the replication of documents, which the mode `documents` must find. */
import type { Mutant } from "./mutant.js";

type Bug = Omit<Mutant, "mode" | "seedsMax">;

const bugs: readonly Bug[] = [
  {
    name: "checkpoint-ignores-replicas",
    alsoMode: "system",
    file: "replication/replica-group.ts",
    find: "Math.min(this.log.progress.end.position, ...positions)",
    replace: "this.log.progress.end.position",
  },
  {
    name: "read-does-not-confirm-the-term",
    file: "replication/replica-group.ts",
    find: " && waiter.round <= round",
    replace: "",
  },
  {
    name: "restarted-primary-forgets-joined-copies",
    file: "replication/replica-group.ts",
    find: "peer.inSync || recovering.has(peer.allocationId)",
    replace: "peer.inSync",
  },
  {
    name: "read-returns-uncommitted-writes",
    file: "replication/primary.ts",
    find: "await this.#group.committed(this.#log.visiblePosition, commitWaitMsMax);",
    replace: "",
    also: { find: "await confirmation;", replace: "" },
  },
  {
    name: "resync-keeps-dropped-documents",
    alsoMode: "system",
    file: "replication/replica.ts",
    find: "{ truncate: start, entries, repair }",
    replace: "{ truncate: start, entries }",
  },
  {
    name: "replica-accepts-an-old-primary",
    alsoMode: "system",
    file: "replication/replica.ts",
    find: "if (term >= known && copy.authority?.term !== term) return;",
    replace: "return;",
  },
  {
    name: "logs-are-compared-by-length",
    file: "replication/history.ts",
    find: "if (run?.id === otherRun?.id) return position;",
    replace: "return position;",
  },
  {
    name: "recovery-keeps-dropped-documents",
    file: "replication/recovery.ts",
    find: "if (ids.length === 0) return",
    replace: "return",
  },
  {
    name: "snapshot-keeps-deleted-documents",
    file: "replication/recovery.ts",
    find: "if (extraIds.length > 0) await",
    replace: "if (false) await",
  },
  {
    name: "retry-is-applied-again",
    file: "routing/shard-writer.ts",
    find: "{ ...request, after_position: position }",
    replace: "{ ...request, request_id: this.#newId(), after_position: position }",
  },
  {
    name: "recent-requests-are-forgotten",
    file: "replication/recent-ids.ts",
    find: "this.#note(entry.request_id);",
    replace: "",
  },
  {
    name: "unknown-write-is-called-failed",
    file: "routing/shard-writer.ts",
    find: 'request.is_retry ? "unknown" : result',
    replace: "result",
  },
  {
    name: "node-acts-on-an-old-state",
    needs: "oldState",
    file: "routing/state-watch.ts",
    find: "this.#newestVersion = Math.max(this.#newestVersion, version);",
    replace: "",
    foundBy: "old state",
  },
  {
    name: "version-of-the-leader-is-ignored",
    needs: "oldState",
    file: "routing/state-watch.ts",
    find: "nowMs - lacked.atMs >= leaderLagMsMax",
    replace: "false",
    foundBy: "old state",
  },
  {
    name: "hanging-disk-keeps-its-primaries",
    needs: "hangingDisk",
    file: "disk/disk-watch.ts",
    find: "if (call.quietChecksCount * diskCheckMs <= this.#stallMsMax) return;",
    replace: "return;",
    foundBy: "hanging disk",
  },
  {
    name: "idle-disk-is-not-probed",
    needs: "hangingDisk",
    file: "disk/disk-probe.ts",
    find: "deps.onHang(error);",
    replace: "return;",
    foundBy: "hanging disk",
  },
  {
    name: "call-waits-for-a-lost-primary",
    needs: "silentShard",
    file: "routing/shard-calls.ts",
    find: "(this.elapsedMs < this.#waitMs ? primary : undefined)",
    replace: "primary",
    foundBy: "deadline",
  },
  {
    name: "write-ignores-its-time-limit",
    needs: "silentShard",
    file: "routing/shard-calls.ts",
    find: "Math.min(this.#waitMs + runMs, requestMsMax)",
    replace: "requestMsMax",
    foundBy: "deadline",
  },
  {
    name: "slow-replica-is-removed",
    needs: "slowReplica",
    file: "replication/follower.ts",
    find: ", respond_within_ms: busyAfterMs",
    replace: "",
    foundBy: "slow disk",
  },
  {
    name: "search-does-not-confirm-the-term",
    needs: "replacedPrimary",
    file: "replication/primary.ts",
    find: "this.#group.termAgeMs > termAgeMsMax",
    replace: "false",
    foundBy: "search",
  },
];

export const replicationMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  file: `node-library/${bug.file}`,
  mode: "documents",
  seedsMax: 600,
}));
