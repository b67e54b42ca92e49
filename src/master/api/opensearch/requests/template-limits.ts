/** Rejects a template whose indices would exceed a limit of the cluster state. */
import type { Steps } from "../../../../common/base/steps.js";
import type { ResolvedTemplate } from "../../../state/indices/apply-templates.js";
import { newAliasesProblem } from "../../../state/commands/aliases.js";
import { mappingsProblem } from "../../../state/commands/mappings.js";
import { limits } from "../../../../common/model/limits.js";
import { mappingTextSteps } from "../../../state/mappings/mapping.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { parseAliases } from "../../../state/indices/requested-aliases.js";
import { indexFields } from "../../../../common/model/settings-table.js";
import { recordProblem } from "../../../state/validation.js";
import { valueLimits } from "../../../state/value-limits.js";

/** Of the command that creates an index, in addition to what it has from the template. */
const otherFieldsBytes = 512;

/** Returns the message of the first exceeded limit, or undefined. */
export function* exceededLimit(
  { settings, aliases, mapping }: ResolvedTemplate,
  { featureVersion }: ClusterState,
): Steps<string | undefined> {
  const valueLength = valueLimits(featureVersion).settingValueLengthMax;
  const max = { count: limits.settingsCountMax, valueLength };
  const ofSettings = recordProblem("index settings", Object.fromEntries(settings), max);
  if (ofSettings !== undefined) return ofSettings.message;
  const replicas = settings.get(indexFields.numberOfReplicas.key) ?? "";
  if (Number(replicas) > limits.replicasPerShardCountMax) {
    return `number_of_replicas is ${replicas}; use at most ${String(limits.replicasPerShardCountMax)}`;
  }
  yield;
  const parsed = parseAliases(aliases);
  const ofAliases = newAliasesProblem({ name: "", ...parsed }, featureVersion);
  if (ofAliases !== undefined) return ofAliases.message;
  yield;
  const text = (yield* mappingTextSteps(mapping)) ?? "";
  yield;
  const ofMapping = mappingsProblem(text);
  if (ofMapping !== undefined) return ofMapping.message;
  yield;
  const bytes = Buffer.byteLength(JSON.stringify([Object.fromEntries(settings), parsed, text]));
  const bytesMax = limits.commandBytesMax - otherFieldsBytes;
  if (bytes <= bytesMax) return undefined;
  return `settings, aliases and mappings take ${String(bytes)} bytes together; use at most ${String(bytesMax)}`;
}
