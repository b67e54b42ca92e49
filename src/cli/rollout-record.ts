/**
 * Stores the record of a `node rollout` in the cluster settings, so that a later invocation of the
 * command can continue the rollout. The record names the process that each data node ran at the
 * start. A node counts as restarted once it runs a different process, so the record needs no update
 * after a restart.
 */
import { createHash } from "node:crypto";

import { isJsonObject } from "../base/canonical-json.js";
import { FatalError, refusedExit } from "../base/errors.js";
import type { SettingChange } from "../net/protocol/gen/quidditch/master/SettingChange.js";
import { limits } from "../state/limits.js";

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
  /** The {@link processMark} of the process that each node ran at the start, by node ID. */
  readonly processes: ReadonlyMap<string, string>;
}

/** Returns a hash of the process ID, with only 48 bits to keep the record short. */
export function processMark(processId: string): string {
  return createHash("sha256").update(processId).digest("base64url").slice(0, 8);
}

/**
 * Returns the changes that remove the `stored` settings and, if there is a `record`, store its
 * JSON, split over numbered settings because the length of a value is limited.
 */
export function recordChanges(
  record: RolloutRecord | undefined,
  stored: ReadonlyMap<string, string>,
): SettingChange[] {
  const changes = new Map<string, SettingChange>([...stored.keys()].map((key) => [key, { key }]));
  const text = record ? JSON.stringify({ ...record, processes: [...record.processes] }) : "";
  const partLength = limits.settingValueLengthMax;
  for (let part = 0; part * partLength < text.length; part += 1) {
    const key = `${recordPrefix}${String(part)}`;
    changes.set(key, { key, value: text.slice(part * partLength, (part + 1) * partLength) });
  }
  return [...changes.values()];
}

/** @throws FatalError if the settings do not contain a valid record. */
export function recordOf(stored: ReadonlyMap<string, string>): RolloutRecord | undefined {
  if (stored.size === 0) return undefined;
  const parts = [...stored.keys()].map((_, part) => stored.get(`${recordPrefix}${String(part)}`));
  const record = parseRecord(parts.join(""));
  if (record !== undefined) return record;
  throw new FatalError(
    refusedExit,
    `the settings ${recordPrefix}* do not describe a rollout. To remove them:\n` +
      "  quidditch-admin node rollout --cancel",
  );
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
