/**
 * The command that changes the aliases of several indices atomically. It first computes the aliases
 * of each index, then checks the rules that apply across indices, and only then changes the state.
 */
import { counted } from "../../base/counted.js";
import { boolean, list, object, oneOf, string, union, type Codec } from "../codec.js";
import { deleteBlock, sortedRecord, type Draft } from "../draft.js";
import { indexNamesOfAlias } from "../health.js";
import { limits } from "../limits.js";
import {
  aliasOptionsCodec,
  type AliasOptions,
  type ClusterState,
  type IndexRecord,
} from "../model.js";
import {
  done,
  indexNotFound,
  rejected,
  rejection,
  type CommandResult,
  type Rejection,
} from "../outcome.js";
import { changeBlock } from "../protections.js";
import { firstOf, indexNameProblem, invalid, recordProblem, wordProblem } from "../validation.js";
import { valueLimits } from "../value-limits.js";
import { introducedBy, isEnabled } from "../versions.js";
import type { CommandTable } from "./definition.js";

/** Names contain no wildcards: callers have already resolved them. */
export type AliasAction =
  | {
      readonly action: "add";
      readonly indexName: string;
      readonly alias: string;
      /** A query as JSON, or empty for no filter. */
      readonly filter: string;
      readonly options: AliasOptions;
    }
  | {
      readonly action: "remove";
      readonly indexName: string;
      readonly alias: string;
      readonly mustExist: boolean;
    }
  /** Deletes an index, so that its name can become an alias in the same command. */
  | { readonly action: "removeIndex"; readonly indexName: string };

/** Deletions of indices run first, regardless of the order of the actions. */
export interface IndexAliases {
  readonly kind: "index.aliases";
  readonly actions: readonly AliasAction[];
}

type ActionOf<A extends AliasAction["action"]> = Extract<AliasAction, { readonly action: A }>;
const actionCodec: Codec<AliasAction> = union<AliasAction, "action">("action", {
  add: object<ActionOf<"add">>({
    action: oneOf("add"),
    indexName: string,
    alias: string,
    filter: string,
    options: aliasOptionsCodec,
  }),
  remove: object<ActionOf<"remove">>({
    action: oneOf("remove"),
    indexName: string,
    alias: string,
    mustExist: boolean,
  }),
  removeIndex: object<ActionOf<"removeIndex">>({
    action: oneOf("removeIndex"),
    indexName: string,
  }),
});

export const aliasCommands: CommandTable<IndexAliases> = {
  "index.aliases": {
    block: changeBlock,
    codec: { actions: list(actionCodec) },
    validate: ({ actions }, featureVersion) => {
      const max = limits.aliasActionsCountMax;
      if (actions.length === 0) return invalid("actions", "are missing; name at least one");
      if (actions.length > max) {
        return invalid(
          "actions",
          `have ${counted(actions.length, "item")}; use at most ${String(max)}`,
        );
      }
      return firstOf(...actions.map((action) => () => actionProblem(action, featureVersion)));
    },
    apply: changeAliases,
    since: introducedBy("aliases", "a change of aliases"),
  },
};

export function optionsOf(
  { aliasOptions = {} }: { readonly aliasOptions?: IndexRecord["aliasOptions"] },
  alias: string,
): AliasOptions {
  return Object.hasOwn(aliasOptions, alias) ? (aliasOptions[alias] ?? {}) : {};
}

export function newAliasesProblem(
  { name, aliases, aliasOptions = {} }: Pick<IndexRecord, "name" | "aliases" | "aliasOptions">,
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
    count: limits.aliasesPerIndexCountMax,
    valueLength: valueLimits(featureVersion).aliasFilterLengthMax,
  });
}

function actionProblem(action: AliasAction, featureVersion: number): Rejection | undefined {
  const nameLengthMax = limits.reportedNameLengthMax;
  const problem = wordProblem("index name", action.indexName, nameLengthMax);
  if (problem !== undefined || action.action === "removeIndex") return problem;
  const { alias } = action;
  if (action.action === "remove") return wordProblem("alias name", alias, nameLengthMax);
  const filter = { [alias]: action.filter };
  const max = { count: 1, valueLength: valueLimits(featureVersion).aliasFilterLengthMax };
  return firstOf(
    () => aliasNameProblem(alias, featureVersion),
    () => recordProblem("alias filter", filter, max),
    () => optionsProblem(action.options),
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

interface Alias {
  readonly filter: string;
  readonly options: AliasOptions;
}
type AliasesOfIndex = Map<string, Alias>;

/** Aliases after the command for each index that it affects, or undefined for a deleted index. */
type Plan = Map<string, AliasesOfIndex | undefined>;

function changeAliases(draft: Draft, { actions }: IndexAliases): CommandResult {
  const { before } = draft;
  const plan: Plan = new Map();
  for (const action of actions) {
    if (action.action !== "removeIndex") continue;
    const index = before.indices.get(action.indexName);
    const why = index === undefined ? indexNotFound(action.indexName) : deleteBlock(before, index);
    if (why !== undefined) return rejected(why);
    plan.set(action.indexName, undefined);
  }
  const added = new Set<string>();
  for (const action of actions) {
    if (action.action === "removeIndex") continue;
    const why = planAction(before, plan, action);
    if (why !== undefined) return rejected(why);
    if (action.action === "add") added.add(action.alias);
  }
  const why = planProblem(before, plan, added);
  if (why !== undefined) return rejected(why);
  for (const [name, aliases] of plan) setAliases(draft, name, aliases);
  return done();
}

type NamedAliases = Pick<IndexRecord, "name" | "aliases" | "aliasOptions">;

/**
 * Checks the aliases of a new index against those of the other indices. `changed` is an index whose
 * aliases change in the same command, as in a rollover.
 */
export function newAliasesConflict(
  before: ClusterState,
  index: NamedAliases,
  changed?: NamedAliases,
): Rejection | undefined {
  const plan: Plan = new Map([[index.name, aliasesOf(index)]]);
  if (changed !== undefined) plan.set(changed.name, aliasesOf(changed));
  for (const alias of Object.keys(index.aliases)) {
    const why = crossIndexProblem(before, plan, alias);
    if (why !== undefined) return why;
  }
  return undefined;
}

/** Returns the value for `IndexRecord.aliasOptions`, which omits aliases without options. */
export function recordedOptions(
  options: Iterable<readonly [string, AliasOptions]>,
): IndexRecord["aliasOptions"] {
  const present = [...options].filter(([, each]) => Object.keys(each).length > 0);
  return present.length === 0 ? undefined : sortedRecord(present);
}

function planAction(
  { indices }: ClusterState,
  plan: Plan,
  action: Exclude<AliasAction, { readonly action: "removeIndex" }>,
): Rejection | undefined {
  const { indexName, alias } = action;
  const index = indices.get(indexName);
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
  for (const alias of added) {
    const isDeleted = plan.has(alias) && plan.get(alias) === undefined;
    if (before.indices.has(alias) && !isDeleted) {
      const text = `alias [${alias}] is the name of an index; choose another alias`;
      return rejection("invalid_argument", text, { alias });
    }
    const why = crossIndexProblem(before, plan, alias);
    if (why !== undefined) return why;
  }
  for (const [name, aliases] of plan) {
    const why = aliases && sizeProblem(name, aliases);
    if (why !== undefined) return why;
  }
  return undefined;
}

/** An alias has at most one write index, and is hidden on all of its indices or on none. */
function crossIndexProblem(before: ClusterState, plan: Plan, alias: string): Rejection | undefined {
  const planned = [...plan].flatMap(([name, aliases]) => {
    const found = aliases?.get(alias);
    return found === undefined ? [] : [{ name, options: found.options }];
  });
  const names = indexNamesOfAlias(before, alias);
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

function sizeProblem(name: string, aliases: AliasesOfIndex): Rejection | undefined {
  const { aliasesPerIndexCountMax: countMax, aliasesLengthMax: lengthMax } = limits;
  if (aliases.size > countMax) {
    const count = counted(aliases.size, "alias", "aliases");
    const text = `index [${name}] would have ${count}, more than ${String(countMax)}`;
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
    `${String(lengthMax)}; use shorter filters`;
  return rejection("limit_exceeded", text, { index: name, limit: lengthMax });
}

function setAliases(draft: Draft, name: string, aliases: AliasesOfIndex | undefined): void {
  const index = draft.index(name);
  if (index === undefined) return;
  if (aliases === undefined) {
    draft.deleteIndex(index);
    return;
  }
  if (comparableText(aliases) === comparableText(aliasesOf(index))) return;
  draft.setMetadata(name, {
    aliases: sortedRecord([...aliases].map(([alias, { filter }]) => [alias, filter])),
    aliasOptions: recordedOptions([...aliases].map(([alias, { options }]) => [alias, options])),
  });
}

function aliasesOf(index: Pick<IndexRecord, "aliases" | "aliasOptions">): AliasesOfIndex {
  const aliases = Object.entries(index.aliases).map(([alias, filter]) => {
    return [alias, { filter, options: optionsOf(index, alias) }] as const;
  });
  return new Map(aliases);
}

function comparableText(aliases: AliasesOfIndex): string {
  const entries = [...aliases].map(([alias, { filter, options }]) => {
    const { indexRouting, searchRouting, isWriteIndex, isHidden } = options;
    return [alias, [filter, indexRouting, searchRouting, isWriteIndex, isHidden]] as const;
  });
  return JSON.stringify(sortedRecord(entries));
}
