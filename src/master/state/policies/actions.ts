/** The effects of lifecycle actions on an index. */
import type { IndexSettingsPatch } from "../commands/indices.js";
import type { Action } from "../../../common/model/lifecycle-policy.js";
import { filterActions, filterPrefixes } from "../../../common/model/setting-families.js";
import { indexSettings } from "../../../common/model/settings-table.js";

export const writeBlockPatch: IndexSettingsPatch = {
  custom: { [indexSettings.writeBlock.key]: "true" },
};

/** True for an action that must never run on a write index. */
export function stopsWrites({ kind }: Action): boolean {
  return kind === "read_only" || kind === "force_merge" || kind === "close" || kind === "delete";
}

/** Returns undefined for an action that changes no setting. */
export function patchOf(action: Action): IndexSettingsPatch | undefined {
  switch (action.kind) {
    case "replica_count":
      return { numberOfReplicas: action.count };
    case "allocation": {
      const entries = filterActions.flatMap((filter) =>
        Object.entries(action[filter]).map(
          ([attribute, value]) =>
            [`${filterPrefixes.index}.${filter}.${attribute}`, value || null] as const,
        ),
      );
      return { custom: Object.fromEntries(entries) };
    }
    case "read_only":
    case "force_merge":
      return writeBlockPatch;
    case "read_write":
      return { custom: { [indexSettings.writeBlock.key]: "false" } };
    case "index_priority":
      return { custom: { "index.priority": String(action.priority) } };
    case "rollover":
    case "close":
    case "open":
    case "snapshot":
    case "delete":
      return undefined;
  }
}
