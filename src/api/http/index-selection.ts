/**
 * Selects the indices that a request names. An index expression is a list of names, aliases,
 * patterns with `*`, `_all`, and exclusions that begin with `-`. The file also checks index blocks,
 * such as `read_only`, as OpenSearch does.
 */
import type { Clock } from "../../base/clock.js";
import { MasterError } from "../../base/errors.js";
import { globOf } from "../../base/glob.js";
import type { Steps } from "../../base/steps.js";
import { optionsOf } from "../../state/commands/aliases.js";
import { writeIndexOf } from "../../state/commands/rollover.js";
import { aliasNames, indexNamesOfAlias } from "../../state/health.js";
import type { ClusterState, IndexRecord } from "../../state/model.js";
import { nextIteration } from "../grpc/slicer.js";
import { indexChangesCountMax, indexPatternsMax, longValidationMs } from "../limits.js";
import { RestError } from "./errors.js";
import { LazyJson, membersInSteps } from "./lazy-json.js";
import { flagOf, type Query } from "./parameters.js";
import type { ReadRequest, RouteResponse } from "./route.js";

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

/**
 * Selects the indices that the path of a request names, or all indices if it names none, sorted by
 * name.
 *
 * @throws MasterError or RestError, also if one of the indices has a block that rejects `access`
 */
export async function selectedIndices(
  { view: { state }, part, query, slicer }: Pick<ReadRequest, "view" | "part" | "query" | "slicer">,
  access: Access = "none",
): Promise<readonly IndexRecord[]> {
  const indices = await slicer.runAll(selectIndices(part("index") || "_all", query, state));
  requireUnblocked(indices, access);
  return indices;
}

/**
 * Like {@link selectedIndices}, but patterns match only open indices.
 *
 * @throws MasterError or RestError if a named index does not exist or is closed
 */
export async function selectedOpenIndices(
  request: ReadRequest,
  access?: Access,
): Promise<readonly IndexRecord[]> {
  const query = { ...request.query, expand_wildcards: "open" };
  const indices = await selectedIndices({ ...request, query }, access);
  const closed = indices.find(({ state }) => state === "closed");
  if (closed === undefined) return indices;
  const details = { index: closed.name, index_uuid: closed.uuid };
  throw new RestError(400, "index_closed_exception", "closed", details);
}

export function withDefaultWildcards<R extends Pick<ReadRequest, "query">>(
  request: R,
  kinds: string,
): R {
  return { ...request, query: { expand_wildcards: kinds, ...request.query } };
}

export function eachIndexInSteps(
  indices: readonly IndexRecord[],
  toBody: (index: IndexRecord) => Steps<object | undefined>,
): RouteResponse {
  return { body: new LazyJson("{}", membersInSteps(indices, toBody)) };
}

/** Calls `change` for each item, for at most `indexChangesCountMax` items at the same time. */
export async function changeEach<T>(
  items: readonly T[],
  clock: Clock,
  change: (item: T) => Promise<unknown>,
): Promise<void> {
  // A batch that changes nothing ends without a pause, so the time adds up across batches.
  let busyMs = 0;
  for (let from = 0; from < items.length; from += indexChangesCountMax) {
    const batch = items.slice(from, from + indexChangesCountMax);
    const started: Promise<unknown>[] = [];
    for (const item of batch) {
      const startMs = clock.monotonicMs();
      const changed = change(item);
      started.push(changed);
      // A failure during a pause is reported after the loop.
      changed.catch(() => undefined);
      busyMs += clock.monotonicMs() - startMs;
      if (busyMs <= longValidationMs) continue;
      await nextIteration();
      busyMs = 0;
    }
    await Promise.all(started);
  }
}

/**
 * Selects indices by name, alias or pattern, and yields so that other work can run.
 *
 * @throws MasterError or RestError
 */
export function* selectIndices(
  expression: string,
  query: Query,
  state: ClusterState,
): Generator<undefined, readonly IndexRecord[]> {
  return yield* select(expression, { ...rulesOf(query), state, hasAliases: true });
}

/**
 * Selects indices by their own names, for requests that delete them or change their aliases:
 * naming an alias is an error, and patterns do not match aliases.
 *
 * @throws MasterError or RestError
 */
export function* selectNamedIndices(
  expression: string,
  query: Query,
  state: ClusterState,
): Generator<undefined, readonly IndexRecord[]> {
  return yield* select(expression, { ...rulesOf(query), state, hasAliases: false });
}

interface SelectionRules {
  readonly state: ClusterState;
  /** Kinds of indices that patterns match, from `expand_wildcards`. */
  readonly kinds: Kinds;
  readonly skipsMissing: boolean;
  readonly allowsNone: boolean;
  /** If false, naming an alias is an error, and patterns do not match aliases. */
  readonly hasAliases: boolean;
}

function rulesOf(query: Query): Pick<SelectionRules, "kinds" | "skipsMissing" | "allowsNone"> {
  return {
    kinds: expandWildcardsOf(query),
    skipsMissing: flagOf(query, "ignore_unavailable"),
    allowsNone: query["allow_no_indices"] !== "false",
  };
}

/**
 * Follows OpenSearch, which first replaces patterns by names, and then aliases by their indices.
 */
function* select(
  expression: string,
  rules: SelectionRules,
): Generator<undefined, readonly IndexRecord[]> {
  const { state, kinds, allowsNone, skipsMissing } = rules;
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
    if (state.indices.has(name)) selected.add(name);
    else if (exists(name, rules)) {
      for (const member of indexNamesOfAlias(state, name)) selected.add(member);
    } else if (!isMissingAllowed) {
      throw missingOrAliasError(name, state, "index_expression");
    }
    yield;
  }
  if (selected.size === 0 && !allowsNone) throw nothingSelected(parts, "index_expression");
  return [...selected].sort().flatMap((name) => state.indices.get(name) ?? []);
}

/** Ignores commas at the end of the list. @throws RestError if the list is empty */
function partsOf(expression: string): readonly string[] {
  const list = expression.replace(/(?<!,),+$/, "");
  if (list === "") {
    const text = "Validation Failed: 1: index / indices is missing;";
    throw new RestError(400, "action_request_validation_exception", text);
  }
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
    throw missingOrAliasError(name, rules.state, "index_or_alias");
  }
  return [name];
}

function exists(name: string, { state, hasAliases }: SelectionRules): boolean {
  return state.indices.has(name) || (hasAliases && indexNamesOfAlias(state, name).length > 0);
}

/** Returns undefined if no name matches, and an empty list if `kinds` excludes all matches. */
function* matchesOf(
  pattern: string,
  { state, kinds, hasAliases }: SelectionRules,
): Generator<undefined, readonly string[] | undefined> {
  const matches = globOf(pattern);
  const isVisible = isVisibleTo(pattern, kinds);
  const selected: string[] = [];
  let hasMatch = false;
  for (const [name, index] of state.indices.entries()) {
    if (matches(name)) {
      hasMatch = true;
      if (kinds.has(index.state) && isVisible(name, isHidden(index))) selected.push(name);
    }
    yield;
  }
  for (const alias of hasAliases ? aliasNames(state) : []) {
    if (matches(alias)) {
      hasMatch = true;
      const names = isVisible(alias, isHiddenAlias(alias, state))
        ? indexNamesOfAlias(state, alias)
        : [];
      selected.push(...names.filter((name) => kinds.has(state.indices.get(name)?.state ?? "none")));
    }
    yield;
  }
  return hasMatch ? selected : undefined;
}

/**
 * Returns the write index of an alias. Returns any other name unchanged.
 *
 * @throws MasterError `invalid_argument` if the alias has no write index.
 */
export function writeIndexNameOf(name: string, state: ClusterState): string {
  if (state.indices.has(name) || indexNamesOfAlias(state, name).length === 0) return name;
  const writer = writeIndexOf(state, name);
  if (writer !== undefined) return writer.name;
  const text = `no write index is defined for alias [${name}]; set is_write_index on one index`;
  throw new MasterError("invalid_argument", text, { alias: name });
}

/** Rejects patterns and `_all` if `action.destructive_requires_name` is set. @throws MasterError */
export function requireExplicitIndexNames(expression: string, { settings }: ClusterState): void {
  if (settings["action.destructive_requires_name"] !== "true") return;
  if (!expression.split(",").includes("_all") && !expression.includes("*")) return;
  const text =
    "Wildcard expressions or all indices are not allowed: " +
    "[action.destructive_requires_name] is true, so name each index";
  throw new MasterError("invalid_argument", text, { setting: "action.destructive_requires_name" });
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

function startsWithUnderscore(name: string): RestError {
  const text = `Invalid index name [${name}], must not start with '_'.`;
  const details = { index: name, index_uuid: "_na_" };
  return new RestError(400, "invalid_index_name_exception", text, details);
}

function missingOrAliasError(
  name: string,
  state: ClusterState,
  resourceType: "index_or_alias" | "index_expression",
): Error {
  if (indexNamesOfAlias(state, name).length === 0) return noSuchIndex(name, resourceType);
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

export function isHidden({ settings }: Pick<IndexRecord, "settings">): boolean {
  return settings.custom["index.hidden"] === "true";
}

/** An alias is hidden on all of its indices or on none. */
export function isHiddenAlias(alias: string, state: ClusterState): boolean {
  const [name = ""] = indexNamesOfAlias(state, alias);
  return optionsOf(state.indices.get(name) ?? {}, alias).isHidden === true;
}

export function matcherOf(expression: string): (name: string) => boolean {
  if (expression === "" || expression === "_all") return () => true;
  const parts = new Set(expression.split(","));
  const matchers = [...parts].filter((part) => part.includes("*")).map(globOf);
  return (name) => parts.has(name) || matchers.some((matches) => matches(name));
}

export function plainNames(expression: string): readonly string[] {
  const names = expression.split(",");
  return names.filter((name) => name !== "" && name !== "_all" && !name.includes("*"));
}

/**
 * The access that a request needs to the metadata of an index: its settings, mappings and aliases.
 * No block rejects `none`.
 */
export type Access = "none" | "read" | "write" | "delete";

interface Block {
  readonly key: string;
  readonly description: string;
  readonly rejects: readonly Access[];
}

const readOnlyAllowDelete: Block = {
  key: "index.blocks.read_only_allow_delete",
  description:
    "TOO_MANY_REQUESTS/12/disk usage exceeded flood-stage watermark, index has " +
    "read-only-allow-delete block",
  rejects: ["write"],
};
const blocks: readonly Block[] = [
  {
    key: "index.blocks.metadata",
    description: "FORBIDDEN/9/index metadata (api)",
    rejects: ["read", "write", "delete"],
  },
  {
    key: "index.blocks.read_only",
    description: "FORBIDDEN/5/index read-only (api)",
    rejects: ["write", "delete"],
  },
  readOnlyAllowDelete,
  { key: "index.blocks.delete", description: "FORBIDDEN/index delete (api)", rejects: ["delete"] },
];

/** @throws RestError `cluster_block_exception` for the first index that blocks `access`. */
export function requireUnblocked(indices: readonly IndexRecord[], access: Access): void {
  const rejecting = blocks.filter(({ rejects }) => rejects.includes(access));
  for (const { name, settings } of indices) {
    const first = rejecting.find(({ key }) => settings.custom[key] === "true");
    if (first === undefined) continue;
    const found = rejecting.filter(({ key }) => settings.custom[key] === "true");
    const list = found.map(({ description }) => description).join(", ");
    const text =
      `index [${name}] blocked by: [${list}]; to remove the block, set only [${first.key}] to ` +
      "null with PUT /{index}/_settings";
    const status = found.every((block) => block === readOnlyAllowDelete) ? 429 : 403;
    throw new RestError(status, "cluster_block_exception", text);
  }
}
