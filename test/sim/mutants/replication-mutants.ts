/** Bugs in the replication of documents, which the mode `documents` must find. */
import type { Mutant } from "./mutant.js";

type Bug = Pick<Mutant, "name" | "file" | "find" | "replace" | "also" | "alsoMode">;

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
    also: { find: "this.#group.confirmed(0, commitWaitMsMax),", replace: "" },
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
];

export const replicationMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  file: `node-library/${bug.file}`,
  mode: "documents",
  seedsMax: 600,
}));
