/** Protects indices and data streams from a destructive request with a pattern. */
import { MasterError } from "../../../common/base/errors.js";
import type { ClusterState } from "../../../common/model/model.js";
import { clusterSettings, settingValue } from "../../../common/model/settings-table.js";

/** Rejects patterns and `_all` if `action.destructive_requires_name` is set. @throws MasterError */
export function requireExplicitIndexNames(expression: string, { settings }: ClusterState): void {
  const { namesRequired } = clusterSettings;
  if (!settingValue(settings, namesRequired)) return;
  if (!expression.split(",").includes("_all") && !expression.includes("*")) return;
  const text =
    "Wildcard expressions or all indices are not allowed: " +
    `[${namesRequired.key}] is true, so name each index`;
  throw new MasterError("invalid_argument", text, { setting: namesRequired.key });
}
