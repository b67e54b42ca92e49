/** The lag of a member, as operators see it. */
import type { RaftView } from "../../../raft/types.js";

/**
 * Returns the number of entries that a member lacks if its log ends at `logIndex`. A member without
 * a log lacks the entries that the leader has, and a snapshot that counts as one. The difference of
 * the positions would be no count, because a revival or a restore skips about 10^15 positions.
 */
export function entriesBehind(
  { firstLogIndex, lastLogIndex }: Pick<RaftView, "firstLogIndex" | "lastLogIndex">,
  logIndex: number,
): number {
  const start = logIndex === 0 ? Math.max(0, firstLogIndex - 2) : logIndex;
  return Math.max(0, lastLogIndex - start);
}
