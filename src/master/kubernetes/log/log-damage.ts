/** The kinds of damage to the log on the Kubernetes API, with their messages for operators. */
import type { EpochLeader } from "../../cluster/machine/machine.js";

/**
 * A problem that makes the log unusable, such as a deleted object. A master cannot distinguish a
 * deliberate deletion from a mistake, so it never rewrites the log automatically.
 */
export interface Damage {
  readonly event: string;
  /** Problem and remedy, for operators. */
  readonly text: string;
  /** True if this master only lacks entries, so that any newer snapshot repairs the damage. */
  readonly isOfSnapshot?: true;
  /**
   * True if another entry has the position of an applied one. This master then records the next
   * position in the Lease, because its own would not stop the masters that have the other entry.
   */
  readonly isFork?: true;
}

const remedy =
  "Writes have stopped, and this master keeps the state in memory: do not restart it. To rewrite " +
  "the log from the master with the newest state, run `quidditch-admin cluster rewrite`";

export const obsoleteText =
  "the cluster runs on Raft masters, and this log is an old copy from a backup of etcd";

function found(event: string, what: string): Damage {
  return { event, text: `${what}. ${remedy}` };
}

export const damage = {
  deleted: (position: number): Damage =>
    found("log-deleted", `the object with position ${String(position)} of the log was deleted`),
  wentBack: (position: number, actual: number): Damage => {
    const content = actual === 0 ? "is empty" : `has position ${String(actual)}`;
    const objects = `position ${String(position)} of the log is missing, its object ${content}`;
    return found("log-went-back", `${objects}: etcd was restored from a backup`);
  },
  differs: (position: number): Damage => {
    const what = `position ${String(position)} of the log differs from the applied one`;
    const text = `${what}: etcd was restored from a backup, and the position was written again`;
    return { ...found("log-differs", text), isFork: true };
  },
  noSnapshot: (position: number): Damage => {
    const what = `position ${String(position)} of the log was overwritten`;
    const text = `${what}, and the snapshot that covers it was deleted`;
    return { ...found("snapshot-deleted", text), isOfSnapshot: true };
  },
  /** Not real damage: a cluster is moving to this log, and its state will follow. */
  takenOver: ({ nodeId, grpcAddress }: EpochLeader): Damage => ({
    event: "log-taken-over",
    text:
      `master ${nodeId} (${grpcAddress}) in Raft mode is copying its cluster to this log: this ` +
      "master will follow the log when the copy is complete. If no move is running, the snapshot of " +
      "that copy was deleted: run `quidditch-admin cluster rewrite`",
  }),
  obsolete: (): Damage => ({
    event: "log-obsolete",
    text:
      `${obsoleteText}: stop this master, and use the Raft masters. If they cannot serve the ` +
      "cluster again, run `quidditch-admin cluster rewrite`",
  }),
  /** A restore of etcd has removed the fences of a new log, but its writer has still saved this. */
  noClaim: (position: number): Damage => {
    const what = `a snapshot starts a new log after position ${String(position)}, which does not exist`;
    return found("log-deleted", `${what}: its object was deleted, or etcd was restored`);
  },
  unreadable: (position: number): Damage => {
    const what = `position ${String(position)} of the log cannot be read`;
    return found("log-unreadable", `${what}: its object was changed manually`);
  },
  unusable: (why: string): Damage => ({
    ...found("snapshot-unusable", why),
    isOfSnapshot: true,
  }),
  noNext: (position: number): Damage => {
    const what = `the object after position ${String(position)} of the log was deleted or replaced`;
    return { ...found("log-deleted", what), isOfSnapshot: true };
  },
  /** The log agrees with this master, but ends too early. */
  lost: (position: number, known: number): Damage => ({
    isOfSnapshot: true,
    event: "log-lost",
    text:
      `the log ends at position ${String(position)}, but masters had reached ${String(known)}: ` +
      "its objects were deleted, or etcd was restored from a backup. To rewrite the log from the " +
      "master with the newest state, run `quidditch-admin cluster rewrite`; a master that still " +
      "runs has everything. To start with an empty cluster, stop all masters, delete the Lease, " +
      "and start them again",
  }),
} as const;

/** Exit message of a master that cannot read the first snapshot, and so has no state to keep. */
export function unusableAtStartText(why: string): string {
  return (
    `${why}. If another master still runs, it writes a new snapshot within a minute: start this ` +
    "master again. Otherwise, discard the log with `kubectl delete quidditchlogs,quidditchsnapshots " +
    "--all`, and restore a backup on Raft masters"
  );
}
