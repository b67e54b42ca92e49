/**
 * The command that changes the aliases of several indices atomically. It first computes the aliases
 * of each index, then checks the rules that apply across indices, and only then changes the state.
 */
import { counted } from "../../../common/base/counted.js";
import { ownValue } from "../../../common/base/own-value.js";
import type { Steps } from "../../../common/base/steps.js";
import { boolean, list, oneOf, optional, string, union } from "../../../common/model/codec.js";
import { deleteBlock, type Draft } from "../draft.js";
import { indexNamesOfAlias } from "../health.js";
import { recordAliasMoves } from "../indices/rollover-records.js";
import { limits } from "../../../common/model/limits.js";
import {
  aliasOptionsCodec,
  type AliasOptions,
  type ClusterState,
  type IndexRecord,
} from "../../../common/model/model.js";
import {
  done,
  indexNotFound,
  rejected,
  rejection,
  type CommandResult,
  type Rejection,
} from "../outcome.js";
import { changeBlock } from "../settings/protections.js";
import {
  firstProblem,
  indexNameProblem,
  invalid,
  recordProblem,
  wordProblem,
} from "../validation.js";
import { aliasLimits, fewAliasLimits, valueLimits } from "../value-limits.js";
import { isEnabled, upgradeNeeded } from "../versions.js";
import type { CommandTable } from "./definition.js";
import type { GivenAlias } from "../indices/requested-aliases.js";
import { streamAliasProblem, streamWriterProblem } from "../streams/stream-checks.js";
import { sortedRecord } from "../../../common/base/sorted.js";

/** Names contain no wildcards: callers have already resolved them. */
export type AliasAction =
  | {
      readonly action: "add";
      readonly indexName: string;
      readonly alias: string;
      /** A query as JSON, or empty for no filter. */
      readonly filter: string;
      readonly options: AliasOptions;
      /** The action also applies to these indices, which keeps a command for thousands small. */
      readonly otherIndices?: readonly string[];
    }
  | {
      readonly action: "remove";
      readonly indexName: string;
      readonly alias: string;
      readonly mustExist: boolean;
      readonly otherIndices?: readonly string[];
    }
  /** Deletes an index, so that its name can become an alias in the same command. */
  | { readonly action: "removeIndex"; readonly indexName: string };

/** Deletions of indices run first, regardless of the order of the actions. */
export interface IndexAliases {
  readonly kind: "index.aliases";
  readonly actions: readonly AliasAction[];
}

const actionCodec = union<AliasAction, "action">("action", {
  add: {
    action: oneOf("add"),
    indexName: string,
    alias: string,
    filter: string,
    options: aliasOptionsCodec,
    otherIndices: optional(list(string)),
  },
  remove: {
    action: oneOf("remove"),
    indexName: string,
    alias: string,
    mustExist: boolean,
    otherIndices: optional(list(string)),
  },
  removeIndex: { action: oneOf("removeIndex"), indexName: string },
});

export const aliasCommands: CommandTable<IndexAliases> = {
  "index.aliases": {
    block: changeBlock,
    codec: { actions: list(actionCodec) },
    validate: ({ actions }, featureVersion) => {
      if (actions.length === 0) return invalid("actions", "are missing; name at least one");
      const deletionsCount = actions.filter(({ action }) => action === "removeIndex").length;
      return (
        aliasChangesProblem(changesCountOf(actions), featureVersion) ??
        countProblem("deletions of indices", deletionsCount, limits.aliasDeletionsCountMax) ??
        firstProblem(actions, (action) => actionProblem(action, featureVersion))
      );
    },
    apply: changeAliases,
    since: (state, { actions }) =>
      upgradeNeeded(state, "aliases", "a change of aliases") ??
      (actions.some((one) => "otherIndices" in one)
        ? upgradeNeeded(state, "manyAliases", "an alias action on several indices")
        : undefined),
  },
};

export function indexNamesOf(action: AliasAction): readonly string[] {
  const others = action.action === "removeIndex" ? undefined : action.otherIndices;
  return [action.indexName, ...(others ?? [])];
}

function changesCountOf(actions: readonly AliasAction[]): number {
  return actions.reduce((count, action) => count + indexNamesOf(action).length, 0);
}

/** An action is one change for each of its aliases and indices. */
export function aliasChangesProblem(count: number, featureVersion: number): Rejection | undefined {
  const what = "changes, one for each alias and index";
  const problem = countProblem(what, count, limits.aliasActionsCountMax);
  if (problem !== undefined || count <= fewAliasLimits.aliasActionsCountMax) return problem;
  return upgradeNeeded(
    { featureVersion },
    "manyAliases",
    `a request with ${String(count)} ${what},`,
  );
}

function countProblem(what: string, count: number, max: number): Rejection | undefined {
  if (count <= max) return undefined;
  return invalid("actions", `have ${String(count)} ${what}; use at most ${String(max)}`);
}

const noOptions: AliasOptions = {};

export function optionsOf(
  { aliasOptions }: { readonly aliasOptions?: IndexRecord["aliasOptions"] },
  alias: string,
): AliasOptions {
  return (aliasOptions && ownValue(aliasOptions, alias)) ?? noOptions;
}

export function newAliasesProblem(
  { name, aliases, aliasOptions = {} }: NamedAliases,
  featureVersion: number,
): Rejection | undefined {
  for (const alias of Object.keys(aliases)) {
    const problem = aliasNameProblem(alias, featureVersion);
    if (problem !== undefined) return problem;
    if (alias === name) {
      return invalid(`alias name [${alias}]`, "is the name of the index itself; drop the alias");
    }
  }
  for (const [alias, options] of Object.entries(aliasOptions)) {
    const where = `options of alias [${alias}]`;
    if (!Object.hasOwn(aliases, alias))
      return invalid(where, "refer to an alias that the index does not have");
    const problem = optionsProblem(options);
    if (problem !== undefined) return problem;
  }
  return recordProblem("aliases", aliases, {
    count: aliasLimits(featureVersion).aliasesPerIndexCountMax,
    valueLength: valueLimits(featureVersion).aliasFilterLengthMax,
  });
}

function actionProblem(action: AliasAction, featureVersion: number): Rejection | undefined {
  const nameLengthMax = limits.reportedNameLengthMax;
  const problem = wordProblem("index name", action.indexName, nameLengthMax);
  if (problem !== undefined || action.action === "removeIndex") return problem;
  const { alias } = action;
  if (action.action === "remove") return wordProblem("alias name", alias, nameLengthMax);
  const { filter, options } = action;
  const max = { count: 1, valueLength: valueLimits(featureVersion).aliasFilterLengthMax };
  return (
    aliasNameProblem(alias, featureVersion) ??
    (filter === "" ? undefined : recordProblem("alias filter", { [alias]: filter }, max)) ??
    optionsProblem(options)
  );
}

/**
 * Unlike index names, aliases may contain upper case, as in OpenSearch, because they are never used
 * as directory names.
 */
export function aliasNameProblem(alias: string, featureVersion: number): Rejection | undefined {
  const allowsUpperCase = isEnabled({ featureVersion }, "aliases");
  return indexNameProblem("alias", allowsUpperCase ? alias.toLowerCase() : alias);
}

function optionsProblem(options: AliasOptions): Rejection | undefined {
  const { indexRouting, searchRouting } = options;
  const max = limits.aliasRoutingLengthMax;
  return (
    (indexRouting === undefined ? undefined : wordProblem("index routing", indexRouting, max)) ??
    (searchRouting === undefined ? undefined : wordProblem("search routing", searchRouting, max))
  );
}

type AliasesOfIndex = Map<string, GivenAlias>;

/** Aliases after the command for each index that it affects, or undefined for a deleted index. */
type Plan = Map<string, AliasesOfIndex | undefined>;

function* changeAliases(draft: Draft, { actions }: IndexAliases): Steps<CommandResult> {
  const { before } = draft;
  const plan: Plan = new Map();
  for (const action of actions) {
    if (action.action !== "removeIndex") continue;
    const why = deletionProblem(before, action.indexName);
    if (why !== undefined) return rejected(why);
    plan.set(action.indexName, undefined);
  }
  const tooMuch = workProblem(before, actions);
  if (tooMuch !== undefined) return rejected(tooMuch);
  const added = new Set<string>();
  for (const action of actions) {
    if (action.action === "removeIndex") continue;
    for (const indexName of indexNamesOf(action)) {
      yield;
      const why = planAction(before, plan, indexName, action);
      if (why !== undefined) return rejected(why);
    }
    if (action.action === "add") added.add(action.alias);
  }
  const why = planProblem(before, plan, added);
  if (why !== undefined) return rejected(why);
  for (const [name, aliases] of plan) {
    yield;
    setAliases(draft, name, aliases);
  }
  yield* recordAliasMoves(draft, [...plan.keys()]);
  yield;
  return done();
}

function deletionProblem(state: ClusterState, name: string): Rejection | undefined {
  const index = state.indices.get(name);
  if (index === undefined) return indexNotFound(name);
  return deleteBlock(state, index) ?? streamWriterProblem(index, "deleted");
}

/**
 * All aliases of each affected index are copied. A command within the lower limits
 * of older releases is always accepted.
 */
function workProblem(state: ClusterState, actions: readonly AliasAction[]): Rejection | undefined {
  const names = new Set(actions.flatMap(indexNamesOf));
  const problem = countProblem("indices", names.size, limits.aliasedIndicesCountMax);
  if (problem !== undefined) return problem;
  let isLarge = changesCountOf(actions) > fewAliasLimits.aliasActionsCountMax;
  let totalCount = 0;
  for (const name of names) {
    const count = Object.keys(state.indices.get(name)?.aliases ?? {}).length;
    isLarge ||= count > fewAliasLimits.aliasesPerIndexCountMax;
    totalCount += count;
    const limit = limits.rewrittenAliasesCountMax;
    if (!isLarge || totalCount <= limit || !isEnabled(state, "manyAliases")) continue;
    const text = `the indices of this request have more than ${counted(limit, "alias", "aliases")} together; change fewer indices at once`;
    return rejection("limit_exceeded", text, { limit });
  }
  return undefined;
}

export type NamedAliases = Pick<IndexRecord, "name" | "aliases" | "aliasOptions">;

/**
 * Checks the aliases of a new index against those of the other indices. `changed` is an index whose
 * aliases change in the same command, as in a rollover.
 */
export function newAliasesConflict(
  before: ClusterState,
  index: NamedAliases,
  changed?: NamedAliases,
): Rejection | undefined {
  const names = Object.keys(index.aliases);
  if (names.length === 0) return undefined;
  const plan: Plan = new Map([[index.name, aliasesOf(index)]]);
  if (changed !== undefined) plan.set(changed.name, aliasesOf(changed));
  return firstProblem(plannedUses(plan, names), ([alias, planned]) =>
    crossIndexProblem(before, plan, alias, planned),
  );
}

/** Returns the value for `IndexRecord.aliasOptions`, which omits aliases without options. */
export function recordedOptions(
  options: Iterable<readonly [string, AliasOptions]>,
): IndexRecord["aliasOptions"] {
  const present = [...options].filter(([, each]) => Object.keys(each).length > 0);
  return present.length === 0 ? undefined : sortedRecord(present);
}

function planAction(
  state: ClusterState,
  plan: Plan,
  indexName: string,
  action: Exclude<AliasAction, { readonly action: "removeIndex" }>,
): Rejection | undefined {
  const { alias } = action;
  const why = streamAliasProblem(state, alias);
  if (why !== undefined) return why;
  const index = state.indices.get(indexName);
  if (index === undefined) return indexNotFound(indexName);
  if (!plan.has(indexName)) plan.set(indexName, aliasesOf(index));
  const aliases = plan.get(indexName);
  if (aliases === undefined) return indexNotFound(indexName);
  if (action.action === "add") {
    aliases.set(alias, { filter: action.filter, options: action.options });
  } else if (!aliases.delete(alias) && action.mustExist) {
    const text = `index [${indexName}] does not have the required alias [${alias}]`;
    return rejection("alias_not_found", text, { index: indexName, alias });
  }
  return undefined;
}

function planProblem(
  before: ClusterState,
  plan: Plan,
  added: ReadonlySet<string>,
): Rejection | undefined {
  for (const [alias, planned] of plannedUses(plan, added)) {
    const isDeleted = plan.has(alias) && plan.get(alias) === undefined;
    if (before.indices.has(alias) && !isDeleted) {
      const text = `alias [${alias}] is the name of an index; choose another alias`;
      return rejection("invalid_argument", text, { alias });
    }
    const why = crossIndexProblem(before, plan, alias, planned);
    if (why !== undefined) return why;
  }
  const { featureVersion } = before;
  return firstProblem(plan, ([name, all]) => all && sizeProblem(name, all, featureVersion));
}

interface AliasUse {
  readonly name: string;
  readonly options: AliasOptions;
}

function plannedUses(
  plan: Plan,
  names: Iterable<string>,
): ReadonlyMap<string, readonly AliasUse[]> {
  const uses = new Map<string, AliasUse[]>();
  for (const alias of names) uses.set(alias, []);
  for (const [name, aliases = []] of plan) {
    for (const [alias, { options }] of aliases) uses.get(alias)?.push({ name, options });
  }
  return uses;
}

/** An alias has at most one write index, and is hidden on all of its indices or on none. */
function crossIndexProblem(
  before: ClusterState,
  plan: Plan,
  alias: string,
  planned: readonly AliasUse[],
): Rejection | undefined {
  const names = indexNamesOfAlias(before, alias);
  if (names.length === 0 && planned.length < 2) return undefined;
  const isUnchanged = (name: string): boolean => !plan.has(name);
  const optionsIn = (name: string): AliasOptions =>
    optionsOf(before.indices.get(name) ?? {}, alias);
  // The indices of the alias that the command does not change already agree on `isHidden`, so it is
  // enough to check one of them.
  const other = names.find(isUnchanged);
  const all =
    other === undefined ? planned : [...planned, { name: other, options: optionsIn(other) }];
  const hidden = all.find(({ options }) => options.isHidden === true);
  const visible = all.find(({ options }) => options.isHidden !== true);
  if (hidden !== undefined && visible !== undefined) {
    const text =
      `alias [${alias}] has is_hidden set to true on index [${hidden.name}] but not on ` +
      `[${visible.name}]; it must be the same on all its indices`;
    return rejection("invalid_argument", text, { alias });
  }
  const plannedWriters = planned.filter(({ options }) => options.isWriteIndex === true);
  if (plannedWriters.length === 0) return undefined;
  const otherWriters = names.filter(
    (name) => isUnchanged(name) && optionsIn(name).isWriteIndex === true,
  );
  const writers = [...plannedWriters.map(({ name }) => name), ...otherWriters].sort();
  if (writers.length === 1) return undefined;
  const text = `alias [${alias}] has more than one write index [${writers.join(",")}]`;
  return rejection("wrong_state", text, { alias });
}

function sizeProblem(
  name: string,
  aliases: AliasesOfIndex,
  featureVersion: number,
): Rejection | undefined {
  const { aliasesPerIndexCountMax: countMax, aliasesLengthMax: lengthMax } =
    aliasLimits(featureVersion);
  const upgrade = isEnabled({ featureVersion }, "manyAliases")
    ? ""
    : "; `quidditch-admin upgrade finish` raises this limit";
  if (aliases.size > countMax) {
    const count = counted(aliases.size, "alias", "aliases");
    const text = `index [${name}] would have ${count}, more than ${String(countMax)}${upgrade}`;
    return rejection("limit_exceeded", text, { index: name, limit: countMax });
  }
  let length = 0;
  for (const [alias, { filter, options }] of aliases) {
    const { indexRouting = "", searchRouting = "" } = options;
    length += alias.length + filter.length + indexRouting.length + searchRouting.length;
  }
  if (length <= lengthMax) return undefined;
  const text =
    `the aliases of index [${name}] would have ${String(length)} characters, more than ` +
    `${String(lengthMax)}; use shorter filters${upgrade}`;
  return rejection("limit_exceeded", text, { index: name, limit: lengthMax });
}

function setAliases(draft: Draft, name: string, aliases: AliasesOfIndex | undefined): void {
  const index = draft.index(name);
  if (index === undefined) return;
  if (aliases === undefined) {
    draft.deleteIndex(index);
    return;
  }
  if (hasExactly(index, aliases)) return;
  const filters: [string, string][] = [];
  const options: [string, AliasOptions][] = [];
  for (const [alias, one] of aliases) {
    filters.push([alias, one.filter]);
    if (one.options !== noOptions) options.push([alias, one.options]);
  }
  draft.setMetadata(name, {
    aliases: sortedRecord(filters),
    aliasOptions: recordedOptions(options),
  });
}

function aliasesOf(index: Pick<IndexRecord, "aliases" | "aliasOptions">): AliasesOfIndex {
  const aliases: AliasesOfIndex = new Map();
  for (const alias of Object.keys(index.aliases)) {
    aliases.set(alias, { filter: index.aliases[alias] ?? "", options: optionsOf(index, alias) });
  }
  return aliases;
}

function hasExactly(index: IndexRecord, aliases: AliasesOfIndex): boolean {
  if (aliases.size !== Object.keys(index.aliases).length) return false;
  for (const [alias, { filter, options }] of aliases) {
    if (!Object.hasOwn(index.aliases, alias) || index.aliases[alias] !== filter) return false;
    const known = optionsOf(index, alias);
    const areSame =
      known.indexRouting === options.indexRouting &&
      known.searchRouting === options.searchRouting &&
      known.isWriteIndex === options.isWriteIndex &&
      known.isHidden === options.isHidden;
    if (!areSame) return false;
  }
  return true;
}
