/**
 * Checks a new template, alone and against the stored templates, with OpenSearch's errors. A "part"
 * is the settings, mappings and aliases of one template, and the function `resolved` merges a list
 * of parts into what a new index would get.
 */
import type { JsonObject } from "../../base/canonical-json.js";
import { MasterError } from "../../base/errors.js";
import { bodyOf, partsOf, resolved, type ResolvedTemplate } from "../../state/apply-templates.js";
import { templateNameProblem } from "../../state/commands/templates.js";
import type { ClusterState } from "../../state/model.js";
import { parseAliases } from "../../state/requested-aliases.js";
import { newIndexSettings } from "../../state/requested-settings.js";
import { indexSettingsOf } from "../../state/setting-values.js";
import { outlineOf, type Template, templateKey } from "../../state/template.js";
import { requireAliasName, requireNewAliases } from "./alias-checks.js";
import { RestError } from "./errors.js";
import { failureBecauseOf, rootReasonOf, illegalArgument } from "./object-parser.js";
import { doOverlap } from "./pattern-overlap.js";
import { mappingOf } from "./requested-mappings.js";
import { newSettings } from "./setting-checks.js";

const illegalArgumentType = "illegal_argument_exception";

/** @throws RestError */
export function requireTemplateName(name: string): void {
  const problem = templateNameProblem(name);
  if (problem !== undefined) throw invalidTemplate(name, problem.message);
}

/** @throws MasterError or RestError */
export function requireValidTemplate(template: Template, state: ClusterState): void {
  const { kind, name } = template;
  const problem = patternProblem(template);
  if (problem !== undefined) throw invalidTemplate(name, problem);
  const content = bodyOf(template);
  const part = (kind === "legacy" ? content : content["template"]) as JsonObject | undefined;
  requireAliasNames(template, part, state);
  if (part?.["settings"] !== undefined) requireSettings(template, part["settings"]);
  if (kind === "index") {
    requireUniquePriority(template, state);
    requireComponents(template, state);
    requireValidComposition(template, state);
    return;
  }
  const { mappings } = (part ?? {}) as { readonly mappings?: JsonObject };
  if (kind === "legacy") {
    // `mappingOf` throws for a mapping that is nested under the type name `_doc`. It is called
    // before `requireMapping`, which would wrap the error, because OpenSearch returns this error
    // unwrapped for legacy templates.
    if (mappings?.["_doc"] !== undefined) mappingOf(mappings);
    requireMapping(mappings ?? {});
    rejectGlobalHidden(template, resolved([part ?? {}]));
  } else {
    if (mappings !== undefined) requireMapping(mappings);
    requireValidDependents(template, state);
  }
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

function requireAliasNames(
  template: Template,
  part: JsonObject | undefined,
  state: ClusterState,
): void {
  const { indexPatterns } = outlineOf(template);
  for (const alias of Object.keys(part?.["aliases"] ?? {})) {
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

function requireUniquePriority(template: Template, state: ClusterState): void {
  const { name } = template;
  const { indexPatterns, priority } = outlineOf(template);
  const conflicting = overlappingTemplates("index", indexPatterns, state).filter(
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

function requireComponents(template: Template, { templates }: ClusterState): void {
  const { composedOf } = outlineOf(template);
  const missing = composedOf.filter((name) => !templates.has(templateKey("component", name)));
  if (missing.length === 0) return;
  const names = missing.join(", ");
  const text = `index template [${template.name}] specifies component templates [${names}] that do not exist`;
  throw invalidTemplate(template.name, text);
}

function requireValidComposition(template: Template, state: ClusterState): void {
  const { name } = template;
  const body = bodyOf(template);
  const what = `composable template [${name}] template after composition is invalid`;
  const composed = withErrorContext(illegalArgumentType, what, () =>
    composition(name, body, state),
  );
  rejectGlobalHidden(template, composed);
  const named = { fields: {}, named: Object.fromEntries(composed.settings) };
  try {
    newIndexSettings(named, state);
  } catch (thrown) {
    throw invalidTemplate(name, `Validation Failed: 1: ${rootReasonOf(thrown)};`);
  }
  withErrorContext(illegalArgumentType, what, () => {
    const { aliases } = parseAliases(composed.aliases);
    requireNewAliases({ aliases, mapping: () => composed.mapping }, state);
  });
}

function composition(name: string, body: JsonObject, state: ClusterState): ResolvedTemplate {
  return withErrorContext(illegalArgumentType, `invalid composite mappings for [${name}]`, () => {
    const { mappings } = (body["template"] ?? {}) as { readonly mappings?: unknown };
    if (mappings !== undefined) requireMapping(mappings);
    return resolved(partsOf(body, state));
  });
}

function requireMapping(mappings: unknown): void {
  withErrorContext("mapper_parsing_exception", "Failed to parse mapping [_doc]", () => {
    try {
      mappingOf(mappings);
    } catch (thrown) {
      throw new RestError(400, "mapper_parsing_exception", rootReasonOf(thrown));
    }
  });
}

/** Rejects `index.hidden` in a template for `*`, because it would hide every new index. */
function rejectGlobalHidden(template: Template, { settings }: ResolvedTemplate): void {
  if (!outlineOf(template).indexPatterns.includes("*") || !settings.has("index.hidden")) return;
  const text = "global templates may not specify the setting index.hidden";
  throw invalidTemplate(template.name, text);
}

/**
 * Checks that the index templates that use this component template stay valid with its new version.
 * Skips index templates that are already invalid, which earlier releases may have accepted.
 */
function requireValidDependents(component: Template, state: ClusterState): void {
  const { name } = component;
  const templates = state.templates.set(templateKey("component", name), component);
  for (const dependent of state.templates.sortedValues()) {
    if (!outlineOf(dependent).composedOf.includes(name) || !isValidNow(dependent, state)) continue;
    const what =
      `updating component template [${name}] results in invalid composable template ` +
      `[${dependent.name}] after templates are merged`;
    withErrorContext(illegalArgumentType, what, () =>
      composition(dependent.name, bodyOf(dependent), { ...state, templates }),
    );
  }
}

function isValidNow(template: Template, state: ClusterState): boolean {
  try {
    composition(template.name, bodyOf(template), state);
    return true;
  } catch {
    return false;
  }
}

function withErrorContext<T>(type: string, messageStart: string, check: () => T): T {
  try {
    return check();
  } catch (thrown) {
    throw failureBecauseOf(type, messageStart, thrown);
  }
}

export function overlappingTemplates(
  kind: "index" | "legacy",
  patterns: readonly string[],
  { templates }: ClusterState,
): readonly Template[] {
  return templates
    .sortedValues()
    .filter(
      (template) =>
        template.kind === kind &&
        outlineOf(template).indexPatterns.some((one) =>
          patterns.some((other) => doOverlap(one, other)),
        ),
    );
}
