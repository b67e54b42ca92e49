/**
 * Resolves an index expression: a list of indices, aliases, data streams, patterns with `*`,
 * `_all`, and exclusions that begin with `-`. Masters and data nodes use it.
 *
 * Invariant: an index that only filtered aliases select has their filters. So one pass decides both
 * which indices a request gets, and with which filter.
 */
import { assertDefined } from "../base/assert.js";
import { MasterError } from "../base/errors.js";
import { globOf } from "../base/glob.js";
import type { Steps } from "../base/steps.js";
import { type Match, Selection } from "./index-selection.js";
import { indexPatternsMax } from "./limits.js";
import { invalidRequest, RestError } from "./errors.js";
import { flagOf, type Query } from "./parameters.js";
import type { IndexLimit } from "../security/access/index-limit.js";

export interface CatalogIndex {
  readonly state: "open" | "closed";
  readonly settings: { readonly custom: Readonly<Record<string, string>> };
  /** Only for a backing index. The catalog lists its data stream as an alias. */
  readonly stream?: { readonly name: string } | undefined;
}

export interface IndexCatalog {
  readonly indices: {
    has(name: string): boolean;
    get(name: string): CatalogIndex | undefined;
    entries(): Iterable<readonly [string, CatalogIndex]>;
  };
  aliasNames(): Iterable<string>;
  indexNamesOf(alias: string): readonly string[];
  isHiddenAlias(alias: string): boolean;
  /** Returns a query as JSON, or an empty text if the alias shows the whole index. */
  filterOf(alias: string, indexName: string): string;
}

export type IndexFilter<Filter = string> =
  | { readonly is: "none" }
  /** A document must match one of the queries. */
  | { readonly is: "any"; readonly queries: readonly [Filter, ...Filter[]] };

export const noFilter = { is: "none" } as const;

export interface SelectedIndex {
  readonly name: string;
  readonly filter: IndexFilter;
  /** The aliases that select the index. Empty if its own name or its data stream selects it. */
  readonly aliases: readonly string[];
}

export const selectionParameters: readonly string[] = [
  "ignore_unavailable",
  "allow_no_indices",
  "expand_wildcards",
  "ignore_throttled",
];

const kinds = ["open", "closed", "hidden", "all", "none"] as const;

type Kinds = ReadonlySet<(typeof kinds)[number]>;

const notHidden: Kinds = new Set(["open", "closed"]);
const everyKind: Kinds = new Set(["all", "open", "closed", "hidden"]);

interface SelectionRules {
  readonly catalog: IndexCatalog;
  /** Kinds of indices that patterns match, from `expand_wildcards`. */
  readonly kinds: Kinds;
  /** If false, a pattern is a missing name. */
  readonly expands: boolean;
  readonly skipsMissing: boolean;
  readonly allowsNone: boolean;
  /** If false, naming an alias is an error, and patterns do not match aliases. */
  readonly hasAliases: boolean;
  /** If false, data streams count as missing. Their backing indices are only hidden indices. */
  readonly hasStreams: boolean;
  /** Only for a limited token. A forbidden name is an error, and no pattern matches it. */
  readonly limit?: IndexLimit | undefined;
}

interface SelectionScope extends Pick<SelectionRules, "catalog" | "hasAliases" | "limit"> {
  /** Defaults to `hasAliases`. */
  readonly hasStreams?: boolean;
}

/**
 * Returns the selected indices, sorted by name, and yields so that other work can run.
 *
 * @throws MasterError or RestError
 */
export function* resolveExpression(
  expression: string,
  query: Query,
  { hasAliases, hasStreams = hasAliases, ...scope }: SelectionScope,
): Steps<readonly SelectedIndex[]> {
  const kinds = expandWildcardsOf(query);
  const skipsMissing = flagOf(query, "ignore_unavailable");
  const allowsNone = query["allow_no_indices"] !== "false";
  const expands = kinds.has("open") || kinds.has("closed");
  const rules = { ...scope, kinds, expands, skipsMissing, allowsNone, hasAliases, hasStreams };
  const parts = partsOf(expression);
  yield;
  const selection = yield* selectionOf(parts, rules);
  const selected: SelectedIndex[] = [];
  for (const name of selection.sortedNames()) {
    const aliases = selection.aliasesOf(name);
    selected.push({ name, aliases, filter: filterOf(name, aliases, scope.catalog) });
    yield;
  }
  return selected;
}

/** For requests about whole indices, such as their settings. @throws MasterError or RestError */
export function* selectNames(
  expression: string,
  query: Query,
  scope: SelectionScope,
): Steps<readonly string[]> {
  return (yield* resolveExpression(expression, query, scope)).map(({ name }) => name);
}

function filterOf(name: string, aliases: readonly string[], catalog: IndexCatalog): IndexFilter {
  if (aliases.length === 0) return noFilter;
  const texts = aliases.map((alias) => catalog.filterOf(alias, name));
  if (texts.includes("")) return noFilter;
  return { is: "any", queries: [assertDefined(texts[0], "an alias exists"), ...texts.slice(1)] };
}

/** Ignores commas at the end of the list. @throws RestError if the list is empty */
function partsOf(expression: string): readonly string[] {
  const list = expression.replace(/(?<!,),+$/, "");
  if (list === "") throw missingIndexName();
  const parts = list.split(",");
  const patterns = list.includes("*") ? parts.filter((part) => part.includes("*")) : [];
  if (patterns.length <= indexPatternsMax) return parts;
  const text = `an index expression can contain at most ${String(indexPatternsMax)} parts with *`;
  throw new MasterError("invalid_argument", text);
}

/** The errors and their order are those of OpenSearch, which expands patterns in a first pass. */
function* selectionOf(parts: readonly string[], rules: SelectionRules): Steps<Selection> {
  const { catalog, expands, skipsMissing, allowsNone } = rules;
  const selection = new Selection();
  const isAll = expands && parts.length === 1 && ["_all", "*"].includes(parts.join());
  if (isAll) selection.add((yield* matchesOf("*", { ...rules, hasAliases: false })) ?? []);
  const missing = isAll ? [] : yield* applyParts(selection, parts, rules);
  const isMissingAllowed = parts.length === 1 ? allowsNone : skipsMissing;
  if (missing[0] !== undefined && !isMissingAllowed)
    throw missingOrAliasError(missing[0], catalog, "index_expression");
  if (!selection.isEmpty || allowsNone) return selection;
  const isFirstPass = expands && !isAll && missing.length === 0;
  throw nothingSelected(parts, isFirstPass ? "index_or_alias" : "index_expression");
}

/** Returns the missing names that the options have let pass so far. */
function* applyParts(
  selection: Selection,
  parts: readonly string[],
  rules: SelectionRules,
): Steps<string[]> {
  const missing: string[] = [];
  let canExclude = false;
  for (const part of parts) {
    const isExcluded: boolean = canExclude && part.startsWith("-") && !exists(part, rules);
    const name: string = isExcluded ? part.slice(1) : part;
    if (name === "" && (isExcluded || rules.expands)) throw noSuchIndex(part);
    if (rules.expands && part.startsWith("_")) throw startsWithUnderscore(part);
    const matches = yield* (isExcluded ? matchesOfExclusion : matchesOfPart)(name, rules);
    if (isExcluded) selection.remove(excludedMatchesOf(name, matches));
    else if (matches === undefined) missing.push(name);
    else selection.add(matches);
    // Before a pattern, an exclusion is a missing name. `ignore_unavailable` must not skip it.
    canExclude ||= rules.skipsMissing || isPattern(name, rules);
    yield;
  }
  return missing;
}

/** As in OpenSearch, an exclusion cannot have date math. To skip it would select its indices. */
function excludedMatchesOf(name: string, matches: Match[] | undefined): Match[] {
  if (!/^<.*>$/.test(name)) return matches ?? [];
  const { statusCode, type, message, details } = noSuchIndex(name);
  const text = `${message}: an exclusion cannot contain date math; write the name of the index`;
  throw new RestError(statusCode, type, text, details);
}

function isPattern(name: string, { expands }: SelectionRules): boolean {
  return expands && name.includes("*");
}

function* matchesOfExclusion(name: string, rules: SelectionRules): Steps<Match[] | undefined> {
  return rules.limit?.hides(name) === true ? [] : yield* matchesOfPart(name, rules);
}

/** Returns undefined for a missing name. */
function* matchesOfPart(name: string, rules: SelectionRules): Steps<Match[] | undefined> {
  if (isPattern(name, rules)) {
    const matches = yield* matchesOf(name, rules);
    if (matches === undefined && !rules.allowsNone) throw noSuchIndex(name);
    return matches ?? [];
  }
  const { catalog, limit } = rules;
  limit?.require(name);
  if (catalog.indices.has(name)) return [{ index: name }];
  if (exists(name, rules)) {
    const alias = isStream(name, catalog) ? undefined : { name, isSpelledOut: true };
    return catalog.indexNamesOf(name).map((index) => ({ index, alias }));
  }
  if (rules.skipsMissing || !rules.expands) return undefined;
  throw missingOrAliasError(name, catalog, "index_or_alias");
}

function exists(name: string, rules: SelectionRules): boolean {
  const { catalog, hasAliases, hasStreams, limit } = rules;
  if (limit?.allows(name) === false) return false;
  if (catalog.indices.has(name)) return true;
  if (catalog.indexNamesOf(name).length === 0) return false;
  return isStream(name, catalog) ? hasStreams : hasAliases;
}

function isStream(name: string, catalog: IndexCatalog): boolean {
  const [member = ""] = catalog.indexNamesOf(name);
  return catalog.indices.get(member)?.stream?.name === name;
}

/** Returns undefined if no name matches, and an empty list if `kinds` excludes all matches. */
function* matchesOf(pattern: string, rules: SelectionRules): Steps<Match[] | undefined> {
  const indices = yield* indicesMatching(pattern, rules);
  const members = rules.hasAliases ? yield* aliasMembersMatching(pattern, rules) : undefined;
  return members === undefined ? indices : [...(indices ?? []), ...members];
}

function* indicesMatching(
  pattern: string,
  { catalog, kinds, hasStreams, limit }: SelectionRules,
): Steps<Match[] | undefined> {
  const matches = globOf(pattern);
  const isVisible = isVisibleTo(pattern, kinds);
  const selected: Match[] = [];
  let hasMatch = false;
  for (const [name, index] of catalog.indices.entries()) {
    const matchesStream = hasStreams && index.stream !== undefined && matches(index.stream.name);
    if ((matchesStream || matches(name)) && limit?.allowsIndex(name, index) !== false) {
      hasMatch = true;
      const isShown = matchesStream || isVisible(name, isHidden(index));
      if (kinds.has(index.state) && isShown) selected.push({ index: name });
    }
    yield;
  }
  return hasMatch ? selected : undefined;
}

function* aliasMembersMatching(
  pattern: string,
  { catalog, kinds, limit }: SelectionRules,
): Steps<Match[] | undefined> {
  const matches = globOf(pattern);
  const isVisible = isVisibleTo(pattern, kinds);
  const selected: Match[] = [];
  let hasMatch = false;
  for (const alias of catalog.aliasNames()) {
    if (matches(alias) && !isStream(alias, catalog) && limit?.allows(alias) !== false) {
      hasMatch = true;
      if (isVisible(alias, catalog.isHiddenAlias(alias)))
        selected.push(...membersOf(alias, catalog, kinds));
    }
    yield;
  }
  return hasMatch ? selected : undefined;
}

function membersOf(name: string, catalog: IndexCatalog, allowed: Kinds): Match[] {
  const alias = { name, isSpelledOut: false };
  return catalog
    .indexNamesOf(name)
    .filter((index) => allowed.has(catalog.indices.get(index)?.state ?? "none"))
    .map((index) => ({ index, alias }));
}

export function missingIndexName(): RestError {
  return invalidRequest("index / indices is missing");
}

export function noSuchIndex(
  name: string,
  resourceType: "index_or_alias" | "index_expression" = "index_or_alias",
): RestError {
  const resource = { "resource.type": resourceType, "resource.id": name };
  const details = { index: name, index_uuid: "_na_", ...resource };
  return new RestError(404, "index_not_found_exception", `no such index [${name}]`, details);
}

function nothingSelected(parts: readonly string[], resourceType: string): RestError {
  const text = `no index matches [${parts.join(",")}]`;
  const details = {
    "resource.type": resourceType,
    "resource.id": parts.length === 1 ? parts[0] : parts,
  };
  return new RestError(404, "index_not_found_exception", text, details);
}

export function startsWithUnderscore(name: string): RestError {
  const text = `Invalid index name [${name}], must not start with '_'.`;
  const details = { index: name, index_uuid: "_na_" };
  return new RestError(400, "invalid_index_name_exception", text, details);
}

function missingOrAliasError(
  name: string,
  catalog: IndexCatalog,
  resourceType: "index_or_alias" | "index_expression",
): Error {
  if (catalog.indexNamesOf(name).length === 0) return noSuchIndex(name, resourceType);
  if (isStream(name, catalog)) {
    const { statusCode, type, message, details } = noSuchIndex(name, resourceType);
    const advice = `name its backing indices, or use /_data_stream/${name}`;
    return new RestError(statusCode, type, `${message}: it is a data stream; ${advice}`, details);
  }
  const text =
    `The provided expression [${name}] matches an alias, ` +
    "specify the corresponding concrete indices instead.";
  return new MasterError("invalid_argument", text, { alias: name });
}

/** @throws MasterError `invalid_argument` if `expand_wildcards` is invalid. */
export function expandWildcardsOf(query: Query, fallback: Kinds = notHidden): Kinds {
  const given = query["expand_wildcards"];
  if (given === undefined) return fallback.has("all") ? everyKind : fallback;
  const selected = new Set<(typeof kinds)[number]>();
  for (const word of given === "" ? [] : given.split(",")) {
    const kind = kinds.find((one) => one === word);
    if (kind === undefined) {
      const text = `No valid expand wildcard value [${word}]; use [${kinds.join(", ")}]`;
      throw new MasterError("invalid_argument", text);
    }
    if (kind === "none") selected.clear();
    else for (const one of kind === "all" ? everyKind : [kind]) selected.add(one);
  }
  return selected;
}

/** A pattern that begins with a dot also matches hidden names that begin with a dot. */
export function isVisibleTo(
  pattern: string,
  allowed: Kinds,
): (name: string, isHidden: boolean) => boolean {
  const isDotted = pattern.startsWith(".");
  return (name, hidden) => !hidden || allowed.has("hidden") || (isDotted && name.startsWith("."));
}

export function isHidden({ settings }: Pick<CatalogIndex, "settings">): boolean {
  return settings.custom["index.hidden"] === "true";
}
