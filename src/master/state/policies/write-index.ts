/** Finds the names through which clients write to an index that a policy manages. */
import { ownValue } from "../../../common/base/own-value.js";
import { compareStrings } from "../../../common/base/sorted.js";
import { indexNamesOfAlias } from "../health.js";
import type { ClusterState, IndexRecord, IndexMetadata } from "../../../common/model/model.js";
import { indexSettings, settingValue } from "../../../common/model/settings-table.js";
import { policyOf } from "./position.js";

/** True if the index gets the documents of this alias or stream. */
export function writesTo(state: ClusterState, alias: string, index: IndexRecord): boolean {
  if (!Object.hasOwn(index.aliases, alias)) return false;
  return writeFlagOf(index, alias) ?? indexNamesOfAlias(state, alias).length === 1;
}

function writeFlagOf({ aliasOptions = {} }: IndexMetadata, alias: string): boolean | undefined {
  return ownValue(aliasOptions, alias)?.isWriteIndex;
}

function declaredAliasOf({ stream, settings }: IndexMetadata): string | undefined {
  const alias = stream?.name ?? settingValue(settings.custom, indexSettings.rolloverAlias);
  return alias === "" ? undefined : alias;
}

/**
 * Returns the target of the action `rollover`: the stream, the setting `rollover_alias`, the alias
 * of the last rollover, or the only alias that writes to the index. Among several that write, the
 * only one with `is_write_index` wins.
 */
export function rolloverAliasOf(state: ClusterState, index: IndexRecord): string | undefined {
  const declared = declaredAliasOf(index);
  if (declared !== undefined) return declared;
  const [last] = Object.entries(index.rollovers ?? {}).sort(
    ([a, one], [b, other]) => other.atMs - one.atMs || compareStrings(a, b),
  );
  if (last !== undefined) return last[0];
  const writing = Object.keys(index.aliases).filter((alias) => writesTo(state, alias, index));
  const marked = writing.filter((alias) => writeFlagOf(index, alias) === true);
  const candidates = marked.length > 0 ? marked : writing;
  return candidates.length === 1 ? candidates[0] : undefined;
}

/**
 * Returns the stream or alias whose write index this is. An alias without `is_write_index` may only
 * serve searches, so it counts only if the settings or the policy make it the rollover alias.
 */
export function writeAliasOf(state: ClusterState, index: IndexRecord): string | undefined {
  const marked = Object.entries(index.aliasOptions ?? {}).find(([, one]) => one.isWriteIndex);
  if (marked !== undefined) return marked[0];
  const states = policyOf(state, index)?.states ?? [];
  const rollsOver = states.some(({ actions }) => actions.some(({ kind }) => kind === "rollover"));
  const alias = rollsOver ? rolloverAliasOf(state, index) : declaredAliasOf(index);
  return alias !== undefined && writesTo(state, alias, index) ? alias : undefined;
}

/**
 * True if the newer record can be the write index of an alias for which the older one is not. An
 * alias without `is_write_index` depends on other indices, whose newer records are unknown.
 */
export function gainsWrites(older: IndexMetadata, newer: IndexMetadata): boolean {
  const declared = declaredAliasOf(newer);
  const isWriter = Object.values(older.aliasOptions ?? {}).some((one) => one.isWriteIndex);
  return Object.keys(newer.aliases).some((alias) => {
    const [before, flag] = [writeFlagOf(older, alias), writeFlagOf(newer, alias)];
    if (flag !== undefined) return flag && before !== true;
    const isNew = !Object.hasOwn(older.aliases, alias) || before === false;
    if (alias === declared) return isNew || declaredAliasOf(older) !== alias;
    return isNew && !isWriter && older.stream === undefined;
  });
}
