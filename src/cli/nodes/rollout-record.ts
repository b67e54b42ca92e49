/** Writes and reads the record of a `node rollout` (common/model/rollout-record.ts). */
import { createHash } from "node:crypto";

import { FatalError, refusedExit } from "../../common/base/errors.js";
import type { SettingChange } from "../../common/generated/quidditch/master/SettingChange.js";
import { shortValueLimits } from "../../master/state/value-limits.js";
import {
  parseRollout,
  recordPrefix,
  type RolloutRecord,
} from "../../common/model/rollout-record.js";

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
  const partLength = shortValueLimits.settingValueLengthMax;
  for (let part = 0; part * partLength < text.length; part += 1) {
    const key = `${recordPrefix}${String(part)}`;
    changes.set(key, { key, value: text.slice(part * partLength, (part + 1) * partLength) });
  }
  return [...changes.values()];
}

/** @throws FatalError if the settings do not contain a valid record. */
export function recordOf(stored: ReadonlyMap<string, string>): RolloutRecord | undefined {
  if (stored.size === 0) return undefined;
  const record = parseRollout(stored);
  if (record !== undefined) return record;
  throw new FatalError(
    refusedExit,
    `the settings ${recordPrefix}* do not describe a rollout. To remove them:\n` +
      "  quidditch-admin node rollout --cancel",
  );
}
