/**
 * The record of a `node rollout`, which `quidditch-admin` stores in the cluster settings, so that a
 * later invocation can continue the rollout. It names the process that each data node ran at the
 * start. A node counts as restarted once it runs a different process, so the record needs no update
 * after a restart.
 */
import { isJsonObject } from "../base/canonical-json.js";

export const recordPrefix = "cluster.metadata.rollout.";

/**
 * Health of the cluster at the start of the rollout. The rollout stops if the health becomes worse.
 */
export interface Baseline {
  readonly downNodes: readonly string[];
  readonly redShardsCount: number;
  /** Inactive copies of the indices that were created at or before `newestIndexAtMs`. */
  readonly missingCopiesCount: number;
  readonly newestIndexAtMs: number;
}

export interface RolloutRecord extends Baseline {
  readonly owner: string;
  readonly startedAtMs: number;
  /** A hash of the process that each node ran at the start, by node ID. */
  readonly processes: ReadonlyMap<string, string>;
}

/** Returns undefined unless the settings, which all start with `recordPrefix`, are a valid record. */
export function parseRollout(stored: ReadonlyMap<string, string>): RolloutRecord | undefined {
  const parts = [...stored.keys()].map((_, part) => stored.get(`${recordPrefix}${String(part)}`));
  return parseRecord(parts.join(""));
}

function parseRecord(text: string): RolloutRecord | undefined {
  try {
    const value: unknown = JSON.parse(text);
    if (!isJsonObject(value)) return undefined;
    const numbers = ["startedAtMs", "redShardsCount", "missingCopiesCount", "newestIndexAtMs"];
    const isComplete =
      numbers.every((name) => typeof value[name] === "number") &&
      ["downNodes", "processes"].every((name) => Array.isArray(value[name]));
    if (!isComplete) return undefined;
    const processes = new Map(value["processes"] as [string, string][]);
    return { ...(value as unknown as RolloutRecord), processes };
  } catch {
    return undefined;
  }
}
