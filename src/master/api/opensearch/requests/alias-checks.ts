/**
 * Validates new aliases, reports problems with the same errors as OpenSearch, and selects aliases
 * by name or pattern.
 */
import { MasterError } from "../../../../common/base/errors.js";
import { globOf } from "../../../../common/base/glob.js";
import { entriesOf } from "../../../../common/base/large-json.js";
import { filterSteps, type Steps } from "../../../../common/base/steps.js";
import { aliasNameProblem } from "../../../state/commands/aliases.js";
import type { MappingTree } from "../../../state/mappings/mapping.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { RestError } from "../../../../common/rest/errors.js";
import { requireFilter } from "./query-check.js";

/** @throws RestError `invalid_alias_name_exception` */
export function requireAliasName(
  alias: string,
  { featureVersion }: Pick<ClusterState, "featureVersion">,
): void {
  const problem = aliasNameProblem(alias, featureVersion);
  if (problem === undefined) return;
  const text = problem.message.replace(/^alias name (?:\[.*?\] )?/s, "");
  throw invalidName(`Invalid alias name [${alias}]: it ${text}`);
}

/** @throws RestError `invalid_alias_name_exception` */
export function requireNoIndexNamed(
  alias: string,
  { indices }: Pick<ClusterState, "indices">,
): void {
  const index = indices.get(alias);
  if (index === undefined) return;
  const text = `Invalid alias name [${alias}], an index exists with the same name as the alias`;
  throw invalidName(text, { index: alias, index_uuid: index.uuid });
}

function invalidName(text: string, details = {}): RestError {
  return new RestError(400, "invalid_alias_name_exception", text, details);
}

interface NewAliases {
  /** Name of the new index. Undefined for a template. */
  readonly index?: string;
  /** Filters as JSON, by alias name. An empty string means no filter. */
  readonly aliases: Readonly<Record<string, string>>;
  readonly mapping: () => MappingTree;
}

/** @throws RestError for an invalid alias, or one with the name of an index */
export function* requireNewAliases(
  { index, aliases, mapping }: NewAliases,
  state: ClusterState,
): Steps<void> {
  for (const [alias, filter] of entriesOf(aliases)) {
    yield;
    if (alias === index) {
      const text = `index and alias names need to be unique: [${alias}] is both; choose another alias`;
      throw new RestError(500, "illegal_state_exception", text);
    }
    requireAliasName(alias, state);
    requireNoIndexNamed(alias, state);
    yield* requireFilter(alias, filter, mapping);
  }
}

/**
 * Converts an error of the state machine to OpenSearch's error if an alias would have several write
 * indices, or would be hidden on only some of its indices. Returns undefined for errors that are
 * not about an alias. Every `invalid_argument` or `wrong_state` about an alias counts as such a
 * conflict, because callers check for the other alias errors before they write.
 */
export function aliasConflictOf(thrown: unknown): RestError | undefined {
  if (!(thrown instanceof MasterError) || thrown.details["alias"] === undefined) return undefined;
  if (!["invalid_argument", "wrong_state"].includes(thrown.code)) return undefined;
  return new RestError(500, "illegal_state_exception", thrown.message);
}

/**
 * Selects aliases by names and patterns. A name that begins with `-` excludes what the names before
 * it selected. An empty list selects all.
 */
export function aliasMatcher(names: readonly string[]): (alias: string) => boolean {
  if (names.length === 0) return () => true;
  const steps = names.map((name) => {
    const isExcluded = name.startsWith("-");
    const pattern = isExcluded ? name.slice(1) : name;
    return { isExcluded, matches: globOf(pattern === "_all" ? "*" : pattern) };
  });
  return (alias) =>
    steps.reduce(
      (isSelected, { isExcluded, matches }) =>
        isExcluded ? isSelected && !matches(alias) : isSelected || matches(alias),
      false,
    );
}

/** Returns an empty list for `_all`, because an empty list selects all aliases. */
export function aliasNamesIn(expression: string): readonly string[] {
  return expression === "_all" ? [] : expression.split(",").filter((name) => name !== "");
}

/**
 * Returns the requested names that are not in `found`, except patterns, exclusions (`-name` after a
 * pattern), and names that a later exclusion matches.
 */
export function* missingAliasNames(
  names: readonly string[],
  found: ReadonlySet<string>,
): Steps<readonly string[]> {
  const firstPattern = names.findIndex((name) => name.includes("*"));
  const exclusionsFrom = firstPattern === -1 ? names.length : firstPattern;
  const exclusions = names.flatMap((name, at) =>
    at >= exclusionsFrom && name.startsWith("-") ? [{ at, matches: globOf(name.slice(1)) }] : [],
  );
  const missing = yield* filterSteps([...names.entries()], ([at, name]) => {
    const isExclusion = name.startsWith("-") && at > exclusionsFrom;
    if (name === "_all" || name.includes("*") || isExclusion || found.has(name)) return false;
    return !exclusions.some((one) => one.at > at && one.matches(name));
  });
  return [...new Set(missing.map(([, name]) => name))].sort();
}
