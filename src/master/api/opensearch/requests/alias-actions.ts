/** Turns the actions of a request into those of a command: resolves patterns, and checks aliases. */
import { throwIfRejected } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import { type AliasAction, aliasChangesProblem } from "../../../state/commands/aliases.js";
import { fieldsTreeOf } from "../../../state/mappings/mapping.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { parseAlias, requireExactFilters } from "../../../state/indices/requested-aliases.js";
import { isEnabled } from "../../../state/versions.js";
import type { RequestedAction } from "./alias-bodies.js";
import { aliasMatcher, requireAliasName, requireNoIndexNamed } from "./alias-checks.js";
import { resolveNames } from "../../../../common/rest/dated-names.js";
import { illegalArgument, RestError } from "../../../../common/rest/errors.js";
import { noSuchIndex } from "../../../../common/rest/index-expressions.js";
import { requireUnblocked, selectNamedIndices, shownAliasNames } from "./index-selection.js";
import { requireFilter } from "./query-check.js";
import { requireExplicitIndexNames } from "../../operations/explicit-names.js";
import { limitIn, requireAllowedNames } from "../../operations/limited-state.js";

type RequestOf<Kind> = Extract<RequestedAction, { readonly kind: Kind }>;

/** An action, whose `indexName` is not set yet, and its indices. */
interface Group {
  readonly action: AliasAction;
  readonly indices: readonly IndexRecord[];
}

/** @throws MasterError or RestError */
export function* resolveActions(
  requests: readonly RequestedAction[],
  state: ClusterState,
  nowMs: number,
): Steps<readonly AliasAction[]> {
  const groups: Group[] = [];
  let changesCount = 0;
  for (const request of requests) {
    const names: string[] = [];
    for (const name of request.indices) {
      names.push(resolveNames(name, nowMs));
      yield;
    }
    requireAllowedAliases(request, state);
    if (request.kind === "removeIndex") requireExplicitIndexNames(names.join(","), state);
    const indices = yield* selectOpenIndices(names, state);
    requireNoBackingIndex(request, indices);
    requireUnblocked(indices, request.kind === "removeIndex" ? "delete" : "write");
    for (const group of groupsOf(request, indices)) {
      if (group !== undefined && group.indices.length > 0) {
        groups.push(group);
        changesCount += group.indices.length;
        throwIfRejected(aliasChangesProblem(changesCount, state.featureVersion));
      }
      yield;
    }
  }
  // A request that only removes aliases fails if it matches none, unless `must_exist` is false.
  const allowsNoActions = requests.some(
    (request) => request.kind !== "remove" || request.mustExist === false,
  );
  if (groups.length === 0 && !allowsNoActions) throw missingAliases(requests.flatMap(aliasesIn));
  yield* requireValidGroups(groups, state);
  return groups.flatMap((group) => commandActions(group, state));
}

function requireAllowedAliases(request: RequestedAction, state: ClusterState): void {
  const limit = limitIn(state);
  if (limit === undefined) return;
  if (request.kind === "remove") requireAllowedNames(request.aliases, state);
  else for (const alias of aliasesIn(request)) limit.require(alias);
}

/**
 * Selects indices by their names, not by their aliases. Patterns select only open indices, and a
 * pattern that matches no index, open or closed, is an error.
 *
 * @throws MasterError or RestError
 */
function* selectOpenIndices(
  names: readonly string[],
  state: ClusterState,
): Generator<undefined, readonly IndexRecord[]> {
  const nameWithComma = names.find((name) => name.includes(","));
  if (nameWithComma !== undefined) throw noSuchIndex(nameWithComma);
  yield;
  const query = { expand_wildcards: "open", allow_no_indices: "false" };
  return yield* selectNamedIndices(names.join(","), query, state);
}

/** Unlike in OpenSearch, a backing index can lose an alias that a template has added. */
function requireNoBackingIndex(request: RequestedAction, indices: readonly IndexRecord[]): void {
  const removed = request.kind === "remove" ? new Set(request.aliases) : undefined;
  for (const { name, stream } of indices) {
    if (stream === undefined || removed?.has(stream.name) === false) continue;
    throw illegalArgument(
      `index [${name}] belongs to data stream [${stream.name}], so alias actions cannot change ` +
        "it; put aliases into the index template of the stream",
    );
  }
}

/** Yields undefined where it may pause without a result. */
function* groupsOf(
  request: RequestedAction,
  indices: readonly IndexRecord[],
): Generator<Group | undefined> {
  const indexName = "";
  if (request.kind === "removeIndex")
    yield { action: { action: "removeIndex", indexName }, indices };
  else if (request.kind === "remove") yield* removals(request, indices);
  else if (indices.length > 0) {
    let parsed: ReturnType<typeof parseAlias> | undefined;
    for (const alias of request.aliases) {
      parsed ??= parseAlias(alias, request.options);
      yield { action: { action: "add", indexName, alias, ...parsed }, indices };
    }
  }
}

function* removals(
  { aliases, mustExist = false }: RequestOf<"remove">,
  indices: readonly IndexRecord[],
): Generator<Group | undefined> {
  const holders = new Map<string, IndexRecord[]>();
  // Plain names are looked up, because an index can have thousands of aliases.
  const plain = aliases.length > 0 && aliases.every(isPlainName) ? new Set(aliases) : undefined;
  const isSelected = aliasMatcher(plain === undefined ? aliases : []);
  for (const index of indices) {
    if (mustExist) yield* requireExisting(aliases, index);
    for (const alias of plain ?? shownAliasNames(index)) {
      if (Object.hasOwn(index.aliases, alias) && isSelected(alias)) {
        const found = holders.get(alias) ?? [];
        found.push(index);
        holders.set(alias, found);
      }
      yield undefined;
    }
    yield undefined;
  }
  for (const [alias, found] of holders) {
    yield { action: { action: "remove", indexName: "", alias, mustExist }, indices: found };
  }
}

function isPlainName(name: string): boolean {
  return name !== "_all" && !name.startsWith("-") && !name.includes("*");
}

function* requireExisting(names: readonly string[], { aliases }: IndexRecord): Steps<void> {
  const missing: string[] = [];
  for (const name of names) {
    const exists = isPlainName(name)
      ? Object.hasOwn(aliases, name)
      : name.startsWith("-") || Object.keys(aliases).some(aliasMatcher([name]));
    if (!exists) missing.push(name);
    yield;
  }
  if (missing.length > 0) throw missingAliases(missing);
}

function* requireValidGroups(groups: readonly Group[], state: ClusterState): Steps<void> {
  const deletions = groups.filter(({ action }) => action.action === "removeIndex");
  const removed = new Set(deletions.flatMap(({ indices }) => indices.map(({ name }) => name)));
  const filters = new Set<string>();
  for (const { action, indices } of groups) {
    if (action.action === "removeIndex") continue;
    const deleted = indices.find(({ name }) => removed.has(name));
    if (deleted !== undefined) {
      const details = { index: deleted.name, index_uuid: deleted.uuid };
      const text = `no such index [${deleted.name}]: another action of this request deletes it`;
      throw new RestError(404, "index_not_found_exception", text, details);
    }
    if (action.action === "remove") continue;
    requireAliasName(action.alias, state);
    if (!removed.has(action.alias)) requireNoIndexNamed(action.alias, state);
    yield* requireFilterOn(indices, action);
    filters.add(action.filter);
  }
  for (const filter of filters) {
    requireExactFilters([filter], state);
    yield;
  }
}

/** A filter that does not read the mapping is checked once. */
function* requireFilterOn(
  indices: readonly IndexRecord[],
  { alias, filter }: { readonly alias: string; readonly filter: string },
): Steps<void> {
  let checked: IndexRecord["mappings"] | undefined;
  for (const { mappings } of indices) {
    if (mappings === checked) continue;
    yield* requireFilter(alias, filter, () => fieldsTreeOf((checked = mappings)));
    yield;
    if (checked === undefined) return;
  }
}

function commandActions({ action, indices }: Group, state: ClusterState): AliasAction[] {
  const names = indices.map(({ name }) => name);
  const [indexName = "", ...otherIndices] = names;
  const isCompact = otherIndices.length > 0 && isEnabled(state, "manyAliases");
  if (isCompact && action.action !== "removeIndex") return [{ ...action, indexName, otherIndices }];
  return names.map((name) => ({ ...action, indexName: name }));
}

function aliasesIn(request: RequestedAction): readonly string[] {
  return request.kind === "removeIndex" ? [] : request.aliases;
}

function missingAliases(aliases: readonly string[]): RestError {
  const names = [...new Set(aliases)];
  const resource = {
    "resource.type": "aliases",
    "resource.id": names.length > 1 ? names : names[0],
  };
  const text = `aliases [${names.join(", ")}] missing`;
  return new RestError(404, "aliases_not_found_exception", text, resource);
}
