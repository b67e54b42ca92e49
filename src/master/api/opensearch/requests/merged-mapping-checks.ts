/** Checks the mapping of a new index together with the mappings and settings of its templates. */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { MasterError } from "../../../../common/base/errors.js";
import { entriesOf } from "../../../../common/base/large-json.js";
import { ownValue } from "../../../../common/base/own-value.js";
import type { Steps } from "../../../../common/base/steps.js";
import {
  bestTemplate,
  bodyOf,
  legacyTemplates,
  type RequestedIndex,
  withTemplates,
} from "../../../state/indices/apply-templates.js";
import { checkedField } from "../../../state/mappings/field-types.js";
import { requireWithinLimits } from "../../../state/mappings/mapping-references.js";
import {
  isGroup,
  type MappingTree,
  mappingTreeSteps,
  propertiesOf,
  typeOf,
} from "../../../state/mappings/mapping.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { fieldAt, mappingOfTemplate, overlaid } from "../../../state/mappings/requested-mapping.js";
import { listOf } from "../../../../common/model/setting-values.js";
import type { Template } from "../../../../common/model/template.js";
import { illegalArgument } from "../../../../common/rest/errors.js";
import { analysisWarnings } from "./analysis-warnings.js";
import {
  requireValidReferences,
  withMappingErrorAsCause,
  withRestErrors,
} from "./requested-mappings.js";
import { requireSortable } from "./sort-fields.js";
import { featureWarnings, mappingWarnings } from "./mapping-warnings.js";

const sortKey = "index.sort.field";

/**
 * Checks only the references in the request's own fields, because earlier releases stored templates
 * without checking theirs, and these templates must still apply. Returns warnings.
 *
 * @throws MasterError or RestError
 */
export function* requireValidMergedMapping(
  name: string,
  requested: RequestedIndex,
  state: ClusterState,
): Steps<readonly string[]> {
  const merged = yield* withTemplates(name, requested, state);
  const own = yield* mappingTreeSteps(requested.mappings);
  const all = yield* mappingTreeSteps(merged.mappings);
  const settings = merged.settings.named;
  yield* requireValidReferences(own, all, settings);
  yield* withRestErrors(requireWithinLimits(all, settings));
  const unsorted: string[] = [];
  for (const path of listOf(settings[sortKey] ?? "")) {
    const field = fieldAt(all, path.split("."));
    const isOwn =
      sortKey in requested.settings.named || fieldAt(own, path.split(".")) !== undefined;
    const text = `unknown index sort field:[${path}]`;
    if (field === undefined && isOwn) throw illegalArgument(text);
    if (field === undefined) unsorted.push(`${text}; correct the template that names it`);
    else if (isOwn) requireSortable(path, field);
    yield;
  }
  yield;
  const warnings = [
    ...unsorted,
    ...(yield* featureWarnings({ name, mapping: all, settings }, state)),
    ...analysisWarnings(requested.settings.named, settings),
    ...(yield* mappingWarnings(all, state)),
  ];
  if ((yield* bestTemplate(name, state)) !== undefined) return warnings;
  yield* requireLegacyTypesFit(own, yield* legacyTemplates(name, state));
  return warnings;
}

/**
 * OpenSearch merges the fields of legacy templates parameter by parameter. So if a field gets
 * another type, that type must accept the parameters of the overridden definition.
 */
function* requireLegacyTypesFit(own: MappingTree, templates: readonly Template[]): Steps<void> {
  const sources = [{ label: "the request", mapping: own }];
  let above = own;
  for (const template of templates.toReversed()) {
    const below = yield* mappingOfTemplate((yield* bodyOf(template))["mappings"] ?? {});
    const label = `legacy template [${template.name}]`;
    const adviceFor = (path: readonly string[]): string => {
      const source = sources.find(({ mapping }) => fieldAt(mapping, path) !== undefined);
      return (
        `${source?.label ?? ""} changes the type that field [${path.join(".")}] has in ${label}; ` +
        `use the same type in both, or remove the parameter from [${template.name}]`
      );
    };
    yield* withMappingErrorAsCause(withRestErrors(requireParametersFit(below, above, adviceFor)));
    sources.push({ label, mapping: below });
    above = yield* overlaid(below, above);
  }
}

function* requireParametersFit(
  below: JsonObject,
  above: JsonObject,
  adviceFor: (path: readonly string[]) => string,
): Steps<void> {
  const overridden = propertiesOf(below);
  for (const [name, field] of entriesOf(propertiesOf(above))) {
    yield;
    const old = ownValue(overridden, name);
    if (old === undefined) continue;
    if (isGroup(old) || isGroup(field)) {
      yield* requireParametersFit(old, field, (path) => adviceFor([name, ...path]));
      continue;
    }
    try {
      if (typeOf(old) !== typeOf(field)) checkedField(name, typeOf(field), { ...old, ...field });
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      const { code, message, details } = thrown;
      throw new MasterError(code, `${message}; ${adviceFor([name])}`, details);
    }
  }
}
