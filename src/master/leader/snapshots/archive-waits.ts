/** The reasons why an index waits for its snapshot, or for the check of that snapshot. */
import type { Wait } from "../../state/lifecycle/wait.js";
import { type ClusterState, hasCapability, type IndexRecord } from "../../../common/model/model.js";
import { primaryNodeOf } from "./orders.js";

export type ArchiveWait = Omit<Wait, "cause">;

/** Work is not blocked without a problem, however long it takes. */
export function working(activity: string, problem: string | undefined): ArchiveWait {
  if (problem !== undefined) return failing(activity, problem);
  return { message: activity, isBlocked: false };
}

export function failing(activity: string, problem: string): ArchiveWait {
  return {
    message: `${activity}: ${problem}`,
    isBlocked: true,
    remedy: "check the data nodes, their access to the repository, and its free space",
  };
}

export function unusableRepository(name: string, problem: string): ArchiveWait {
  return {
    message: `repository [${name}] ${problem}`,
    isBlocked: true,
    remedy: `register a writable repository with the name [${name}]`,
  };
}

/** Returns undefined if all primaries are active on nodes that can take snapshots. */
export function primariesWait(state: ClusterState, index: IndexRecord): ArchiveWait | undefined {
  for (const shard of index.shards) {
    const node = state.nodes.get(primaryNodeOf(shard));
    if (node === undefined) {
      const message = `the primary of shard ${shard.number} is not active`;
      return { message, isBlocked: true, remedy: "run 'quidditch-admin shard explain'" };
    }
    if (!hasCapability(node, "snapshots")) {
      const message = `node [${node.nodeId}] cannot take snapshots`;
      return { message, isBlocked: true, remedy: "upgrade that node, or remove the policy" };
    }
  }
  return undefined;
}
