/**
 * Checks a new template, alone and against the stored templates, with OpenSearch's errors. A "part"
 * is the settings, mappings and aliases of one template, and a composition is what a new index
 * would get from several parts. The checks yield, so that other work can run.
 */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { MasterError } from "../../../../common/base/errors.js";
import { filterSteps, withConvertedErrors, type Steps } from "../../../../common/base/steps.js";
import {
  emptyTemplate,
  parsedTemplate,
  partOf,
  type ResolvedTemplate,
  withPart,
} from "../../../state/indices/apply-templates.js";
import { templateNameProblem } from "../../../state/commands/templates.js";
import { requireWithinLimits } from "../../../state/mappings/mapping-references.js";
import type { MappingTree } from "../../../state/mappings/mapping.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { parseAliases } from "../../../state/indices/requested-aliases.js";
import { newIndexSettings } from "../../../state/settings/requested-settings.js";
import { indexSettingsOf } from "../../../../common/model/setting-values.js";
import { outlineOf, type Template, templateKey } from "../../../../common/model/template.js";
import { requireAliasName, requireNewAliases } from "./alias-checks.js";
import { illegalArgument, RestError } from "../../../../common/rest/errors.js";
import { failureBecauseOf, rootReasonOf } from "./object-parser.js";
import { overlappingTemplates } from "../../operations/pattern-overlap.js";
import { mappingOf, requireValidReferences, withRestErrors } from "./requested-mappings.js";
import { newSettings } from "./setting-checks.js";
import { readOutlines, TemplateComposer } from "./template-composer.js";
import { exceededLimit } from "./template-limits.js";

/** @throws RestError */
export function requireTemplateName(name: string): void {
  const problem = templateNameProblem(name);
  if (problem !== undefined) throw invalidTemplate(name, problem.message);
}

/** @throws MasterError or RestError */
export function* requireValidTemplate(template: Template, state: ClusterState): Steps<void> {
  yield* readOutlines(state);
  const { kind, name } = template;
  const problem = patternProblem(template);
  if (problem !== undefined) throw invalidTemplate(name, problem);
  yield;
  const part = yield* partOf(template);
  yield* requireAliasNames(template, part, state);
  if (part["settings"] !== undefined) requireSettings(template, part["settings"]);
  yield;
  if (kind === "index") {
    yield* requireUniquePriority(template, state);
    yield* requireComponents(template, state);
    yield* requireValidComposition(template, state);
    return;
  }
  const { mappings } = part as { readonly mappings?: JsonObject };
  if (kind === "legacy") {
    // `mappingOf` throws for a mapping that is nested under the type name `_doc`. It is called
    // before `requireMapping`, which would wrap the error, because OpenSearch returns this error
    // unwrapped for legacy templates.
    if (mappings?.["_doc"] !== undefined) yield* mappingOf(mappings);
    yield* requireMapping(mappings ?? {});
    yield* requireDefinedSomewhere(template, state);
    rejectGlobalHidden(template, indexSettingsOf(part["settings"] ?? {}, "settings"));
  } else {
    if (mappings !== undefined) yield* requireMapping(mappings);
    yield* requireDefinedSomewhere(template, state);
    yield* requireValidDependents(template, state);
  }
  yield;
  const composed = yield* withPart(emptyTemplate, yield* parsedTemplate(template));
  yield* requireIndicesWithinLimits(template, composed, state);
}

function* requireIndicesWithinLimits(
  { name }: Template,
  composed: ResolvedTemplate,
  state: ClusterState,
): Steps<void> {
  const problem = yield* exceededLimit(composed, state);
  if (problem !== undefined) throw invalidTemplate(name, problem);
}

function invalidTemplate(name: string, cause: string): RestError {
  const text = `index_template [${name}] invalid, cause [${cause}]`;
  return new RestError(400, "invalid_index_template_exception", text);
}

function patternProblem(template: Template): string | undefined {
  const { indexPatterns } = outlineOf(template);
  const wrong = indexPatterns.find((one) => one.startsWith("_") || /[\s"\\<|,>/?#:]/.test(one));
  if (wrong === undefined) return undefined;
  return (
    `index_pattern [${wrong}] matches no index: it must not start with [_] or contain a space or one of ` +
    '[" \\ < | , > / ? # :]; date math is not allowed, use [*]'
  );
}

function* requireAliasNames(
  template: Template,
  part: JsonObject,
  state: ClusterState,
): Steps<void> {
  const { indexPatterns } = outlineOf(template);
  for (const alias of Object.keys(part["aliases"] ?? {})) {
    yield;
    requireAliasName(alias, state);
    if (!indexPatterns.includes(alias)) continue;
    const patterns = indexPatterns.join(", ");
    throw illegalArgument(`alias [${alias}] cannot be the same as any pattern in [${patterns}]`);
  }
}

function requireSettings({ kind, name }: Template, settings: unknown): void {
  try {
    const flat = indexSettingsOf(settings, "settings");
    newSettings(flat);
  } catch (thrown) {
    // OpenSearch checks `index.refresh_interval` first, and does not wrap that error.
    const isRefresh = rootReasonOf(thrown).includes("[index.refresh_interval]");
    if (kind !== "index" || isRefresh) throw thrown;
    throw invalidTemplate(name, `Validation Failed: 1: ${rootReasonOf(thrown)};`);
  }
}

function* requireUniquePriority(template: Template, state: ClusterState): Steps<void> {
  const { name } = template;
  const { indexPatterns, priority } = outlineOf(template);
  const conflicting = (yield* overlappingTemplates("index", indexPatterns, state)).filter(
    (other) => other.name !== name && outlineOf(other).priority === priority,
  );
  if (conflicting.length === 0) return;
  const names = conflicting.map((one) => one.name).join(", ");
  const patterns = conflicting
    .map((one) => `${one.name} => [${outlineOf(one).indexPatterns.join(", ")}]`)
    .join(", ");
  const text =
    `index template [${name}] has index patterns [${indexPatterns.join(", ")}] matching patterns ` +
    `from existing templates [${names}] with patterns (${patterns}) that have the same priority ` +
    `[${String(priority)}], multiple index templates may not match during index creation, please ` +
    "use a different priority";
  throw new MasterError("invalid_argument", text, { template: name });
}

function* requireComponents(template: Template, { templates }: ClusterState): Steps<void> {
  const { composedOf } = outlineOf(template);
  const isMissing = (name: string): boolean => !templates.has(templateKey("component", name));
  const missing = yield* filterSteps(composedOf, isMissing);
  if (missing.length === 0) return;
  const names = missing.join(", ");
  const text = `index template [${template.name}] specifies component templates [${names}] that do not exist`;
  throw invalidTemplate(template.name, text);
}

function* requireValidComposition(template: Template, state: ClusterState): Steps<void> {
  const { name } = template;
  const what = `composable template [${name}] template after composition is invalid`;
  const composed = yield* inErrorContext(
    what,
    composition(template, state, new TemplateComposer()),
  );
  yield;
  rejectGlobalHidden(template, composed.settings);
  const named = { fields: {}, named: Object.fromEntries(composed.settings) };
  try {
    newIndexSettings(named, state);
  } catch (thrown) {
    throw invalidTemplate(name, `Validation Failed: 1: ${rootReasonOf(thrown)};`);
  }
  yield* inErrorContext(what, requireComposedAliases(composed, state));
  yield* requireIndicesWithinLimits(template, composed, state);
}

function* requireComposedAliases(composed: ResolvedTemplate, state: ClusterState): Steps<void> {
  for (const [name, definition] of Object.entries(composed.aliases)) {
    yield;
    const { aliases } = parseAliases(Object.fromEntries([[name, definition]]));
    yield* requireNewAliases({ aliases, mapping: () => composed.mapping }, state);
  }
}

function composition(
  template: Template,
  state: ClusterState,
  composer: TemplateComposer,
): Steps<ResolvedTemplate> {
  function* steps(): Steps<ResolvedTemplate> {
    const { mappings } = yield* partOf(template);
    yield;
    if (mappings !== undefined) yield* requireMapping(mappings);
    yield;
    const composed = yield* composer.compose(template, state);
    yield;
    yield* requireUsableMapping(composed.mapping, composed);
    return composed;
  }
  return inErrorContext(`invalid composite mappings for [${template.name}]`, steps());
}

/** Checks the references in `own`, and the limits that the settings put on the whole mapping. */
function* requireUsableMapping(own: MappingTree, whole: ResolvedTemplate): Steps<void> {
  const settings = Object.fromEntries(whole.settings);
  yield* requireValidReferences(own, whole.mapping, settings);
  yield* withRestErrors(requireWithinLimits(whole.mapping, settings));
}

/**
 * Checks the references of a component or legacy template. Unlike in OpenSearch, another stored
 * template of the same kind may define them, because earlier releases accepted such pairs.
 */
function* requireDefinedSomewhere(template: Template, { templates }: ClusterState): Steps<void> {
  const own = yield* parsedTemplate(template);
  function* requireUsableOver(below: ResolvedTemplate): Steps<void> {
    yield* requireUsableMapping(own.mapping, yield* withPart(below, own));
  }
  try {
    yield* requireUsableOver(emptyTemplate);
  } catch (thrown) {
    for (const other of templates.values()) {
      if (other.kind !== template.kind || other.name === template.name) continue;
      const below = yield* withPart(emptyTemplate, yield* parsedTemplate(other));
      if (yield* succeeds(requireUsableOver(below))) return;
    }
    throw thrown;
  }
}

function* requireMapping(mappings: unknown): Steps<void> {
  const type = "mapper_parsing_exception";
  try {
    yield* mappingOf(mappings);
  } catch (thrown) {
    const cause = new RestError(400, type, rootReasonOf(thrown));
    throw failureBecauseOf(type, "Failed to parse mapping [_doc]", cause);
  }
}

/** Rejects `index.hidden` in a template for `*`, because it would hide every new index. */
function rejectGlobalHidden(
  template: Template,
  settings: ReadonlyMap<string, string | null>,
): void {
  const isSet = typeof settings.get("index.hidden") === "string";
  if (!isSet || !outlineOf(template).indexPatterns.includes("*")) return;
  const text = "global templates may not specify the setting index.hidden";
  throw invalidTemplate(template.name, text);
}

/**
 * Checks that the index templates that use this component template stay valid with its new version.
 * Skips index templates that are already invalid, which earlier releases may have accepted.
 */
function* requireValidDependents(component: Template, state: ClusterState): Steps<void> {
  const { name } = component;
  const templates = state.templates.set(templateKey("component", name), component);
  const composer = new TemplateComposer();
  function* requireValid(dependent: Template, within: ClusterState): Steps<void> {
    const composed = yield* composition(dependent, within, composer);
    yield* requireIndicesWithinLimits(dependent, composed, within);
  }
  for (const dependent of state.templates.sortedValues()) {
    yield;
    if (!outlineOf(dependent).composedOf.includes(name)) continue;
    const what =
      `updating component template [${name}] results in invalid composable template ` +
      `[${dependent.name}] after templates are merged`;
    try {
      yield* inErrorContext(what, requireValid(dependent, { ...state, templates }));
    } catch (thrown) {
      if (yield* succeeds(requireValid(dependent, state))) throw thrown;
    }
  }
}

function* succeeds(check: Steps<unknown>): Steps<boolean> {
  try {
    yield* check;
    return true;
  } catch {
    return false;
  }
}

function inErrorContext<T>(messageStart: string, check: Steps<T>): Steps<T> {
  return withConvertedErrors(check, (thrown) =>
    failureBecauseOf("illegal_argument_exception", messageStart, thrown),
  );
}
