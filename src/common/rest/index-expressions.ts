/**
 * Resolves an index expression: a list of indices, aliases, data streams, patterns with `*`,
 * `_all`, and exclusions that begin with `-`. Masters and data nodes use it.
 */
import { MasterError } from "../base/errors.js";
import { globOf } from "../base/glob.js";
import { indexPatternsMax } from "./limits.js";
import { invalidRequest, RestError } from "./errors.js";
import { flagOf, type Query } from "./parameters.js";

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
  readonly skipsMissing: boolean;
  readonly allowsNone: boolean;
  /** If false, naming an alias is an error, and patterns do not match aliases. */
  readonly hasAliases: boolean;
  /** If false, data streams count as missing. Their backing indices are only hidden indices. */
  readonly hasStreams: boolean;
}

interface SelectionScope extends Pick<SelectionRules, "catalog" | "hasAliases"> {
  /** Defaults to `hasAliases`. */
  readonly hasStreams?: boolean;
}

/**
 * Returns the sorted names of the selected indices, and yields so that other work can run. Follows
 * OpenSearch, which first replaces patterns by names, and then aliases by their indices.
 *
 * @throws MasterError or RestError
 */
export function* selectNames(
  expression: string,
  query: Query,
  { catalog, hasAliases, hasStreams = hasAliases }: SelectionScope,
): Generator<undefined, readonly string[]> {
  const kinds = expandWildcardsOf(query);
  const skipsMissing = flagOf(query, "ignore_unavailable");
  const allowsNone = query["allow_no_indices"] !== "false";
  const rules = { catalog, kinds, skipsMissing, allowsNone, hasAliases, hasStreams };
  const parts = partsOf(expression);
  yield;
  const expandsPatterns = kinds.has("open") || kinds.has("closed");
  const names = expandsPatterns ? yield* expandPatterns(parts, rules) : parts;
  // `expandPatterns`, if it ran, has rejected missing names unless `ignore_unavailable` is true. As
  // in OpenSearch, the remaining ones are skipped if `allow_no_indices` is true (for an expression
  // with one part) or if `ignore_unavailable` is true (for several parts).
  const isMissingAllowed = parts.length === 1 ? allowsNone : skipsMissing;
  const selected = new Set<string>();
  for (const name of names) {
    if (catalog.indices.has(name)) selected.add(name);
    else if (exists(name, rules)) {
      for (const member of catalog.indexNamesOf(name)) selected.add(member);
    } else if (!isMissingAllowed) {
      throw missingOrAliasError(name, catalog, "index_expression");
    }
    yield;
  }
  if (selected.size === 0 && !allowsNone) throw nothingSelected(parts, "index_expression");
  return [...selected].sort();
}

/** Ignores commas at the end of the list. @throws RestError if the list is empty */
function partsOf(expression: string): readonly string[] {
  const list = expression.replace(/(?<!,),+$/, "");
  if (list === "") throw invalidRequest("index / indices is missing");
  const parts = list.split(",");
  const patterns = list.includes("*") ? parts.filter((part) => part.includes("*")) : [];
  if (patterns.length <= indexPatternsMax) return parts;
  const text = `an index expression can contain at most ${String(indexPatternsMax)} parts with *`;
  throw new MasterError("invalid_argument", text);
}

/**
 * Replaces patterns by the names of indices. A part that begins with `-` removes its matches from
 * the result, but only if an earlier part was a pattern.
 */
function* expandPatterns(
  parts: readonly string[],
  rules: SelectionRules,
): Generator<undefined, Iterable<string>> {
  if (parts.length === 1 && ["_all", "*"].includes(parts.join())) {
    return (yield* matchesOf("*", { ...rules, hasAliases: false })) ?? [];
  }
  const selected = new Set<string>();
  let isAfterPattern = false;
  for (const part of parts) {
    if (part === "") throw noSuchIndex(part);
    if (part.startsWith("_")) throw startsWithUnderscore(part);
    const isExcluded: boolean = isAfterPattern && part.startsWith("-") && !exists(part, rules);
    const name: string = isExcluded ? part.slice(1) : part;
    for (const one of yield* namesOf(name, rules)) {
      if (isExcluded) selected.delete(one);
      else selected.add(one);
    }
    isAfterPattern ||= name.includes("*");
    yield;
  }
  if (selected.size === 0 && !rules.allowsNone) throw nothingSelected(parts, "index_or_alias");
  return selected;
}

function* namesOf(name: string, rules: SelectionRules): Generator<undefined, readonly string[]> {
  if (name.includes("*")) {
    const matches = yield* matchesOf(name, rules);
    if (matches === undefined && !rules.allowsNone) throw noSuchIndex(name);
    return matches ?? [];
  }
  if (!rules.skipsMissing && !exists(name, rules)) {
    throw missingOrAliasError(name, rules.catalog, "index_or_alias");
  }
  // A stream becomes its indices here, so that an exclusion can name either.
  const { catalog, hasStreams } = rules;
  return hasStreams && isStream(name, catalog) ? catalog.indexNamesOf(name) : [name];
}

function exists(name: string, { catalog, hasAliases, hasStreams }: SelectionRules): boolean {
  if (catalog.indices.has(name)) return true;
  if (catalog.indexNamesOf(name).length === 0) return false;
  return isStream(name, catalog) ? hasStreams : hasAliases;
}

function isStream(name: string, catalog: IndexCatalog): boolean {
  const [member = ""] = catalog.indexNamesOf(name);
  return catalog.indices.get(member)?.stream?.name === name;
}

/** Returns undefined if no name matches, and an empty list if `kinds` excludes all matches. */
function* matchesOf(
  pattern: string,
  { catalog, kinds, hasAliases, hasStreams }: SelectionRules,
): Generator<undefined, readonly string[] | undefined> {
  const matches = globOf(pattern);
  const isVisible = isVisibleTo(pattern, kinds);
  const selected: string[] = [];
  let hasMatch = false;
  for (const [name, index] of catalog.indices.entries()) {
    const matchesStream = hasStreams && index.stream !== undefined && matches(index.stream.name);
    if (matchesStream || matches(name)) {
      hasMatch = true;
      const isShown = matchesStream || isVisible(name, isHidden(index));
      if (kinds.has(index.state) && isShown) selected.push(name);
    }
    yield;
  }
  for (const alias of hasAliases ? catalog.aliasNames() : []) {
    if (matches(alias) && !isStream(alias, catalog)) {
      hasMatch = true;
      const names = isVisible(alias, catalog.isHiddenAlias(alias))
        ? catalog.indexNamesOf(alias)
        : [];
      selected.push(
        ...names.filter((name) => kinds.has(catalog.indices.get(name)?.state ?? "none")),
      );
    }
    yield;
  }
  return hasMatch ? selected : undefined;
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
