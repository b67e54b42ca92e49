/** Rejects a template whose indices would exceed a limit of the cluster state. */
import type { ResolvedTemplate } from "../../state/apply-templates.js";
import { newAliasesProblem } from "../../state/commands/aliases.js";
import { mappingsProblem } from "../../state/commands/mappings.js";
import { limits } from "../../state/limits.js";
import { mappingText } from "../../state/mapping.js";
import type { ClusterState } from "../../state/model.js";
import { parseAliases } from "../../state/requested-aliases.js";
import { recordProblem } from "../../state/validation.js";
import { valueLimits } from "../../state/value-limits.js";
import type { Steps } from "./template-composer.js";

/** Returns the message of the first exceeded limit, or undefined. */
export function* exceededLimit(
  { settings, aliases, mapping }: ResolvedTemplate,
  { featureVersion }: ClusterState,
): Steps<string | undefined> {
  const valueLength = valueLimits(featureVersion).settingValueLengthMax;
  const max = { count: limits.settingsCountMax, valueLength };
  const ofSettings = recordProblem("index settings", Object.fromEntries(settings), max);
  if (ofSettings !== undefined) return ofSettings.message;
  yield;
  const ofAliases = newAliasesProblem({ name: "", ...parseAliases(aliases) }, featureVersion);
  if (ofAliases !== undefined) return ofAliases.message;
  yield;
  const text = mappingText(mapping) ?? "";
  yield;
  return mappingsProblem(text)?.message;
}
