/** Records the time at which an index stopped receiving the writes of an alias. */
import { ownValue } from "../../../common/base/own-value.js";
import { compareStrings, sortedRecord } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import type { Draft } from "../draft.js";
import { limits } from "../../../common/model/limits.js";
import type { IndexRecord } from "../../../common/model/model.js";
import type { RolloverRecord } from "../../../common/model/rollover-record.js";
import { rolloverAliasOf, writeAliasOf } from "../policies/write-index.js";

/** Adds the record of a rollover. At the limit, it replaces the oldest record. */
export function withRolloverRecord(
  { rollovers }: IndexRecord,
  { alias, metConditions }: { readonly alias: string } & Partial<RolloverRecord>,
  atMs: number,
): IndexRecord["rollovers"] {
  if (metConditions === undefined) return rollovers;
  const others = Object.entries(rollovers ?? {})
    .filter(([name]) => name !== alias)
    .sort(([a, one], [b, other]) => other.atMs - one.atMs || compareStrings(a, b))
    .slice(0, limits.rolloverRecordsCountMax - 1);
  return sortedRecord([...others, [alias, { atMs, metConditions }]]);
}

/**
 * Records a rollover for each managed index whose writes a change of aliases has moved to another
 * index. Otherwise, its policy could delete it with documents from a minute ago.
 *
 * @param names The indices whose aliases the draft has changed.
 */
export function* recordAliasMoves(draft: Draft, names: readonly string[]): Steps<void> {
  const { before, context } = draft;
  for (const name of names) {
    const [old, index] = [before.indices.get(name), draft.index(name)];
    if (old?.lifecycle === undefined || index === undefined) continue;
    yield;
    const alias = writeAliasOf(before, old);
    if (alias === undefined || alias !== rolloverAliasOf(before, old)) continue;
    if (!hasSuccessor(draft, names, index, alias)) continue;
    const rollovers = withRolloverRecord(index, { alias, metConditions: {} }, context.nowMs);
    draft.setMetadata(name, { rollovers });
  }
}

function hasSuccessor(
  draft: Draft,
  names: readonly string[],
  index: IndexRecord,
  alias: string,
): boolean {
  const hasLeft = !Object.hasOwn(index.aliases, alias);
  return names.some((name) => {
    const { aliases = {}, aliasOptions = {} } = draft.index(name) ?? {};
    if (name === index.name || !Object.hasOwn(aliases, alias)) return false;
    return ownValue(aliasOptions, alias)?.isWriteIndex ?? hasLeft;
  });
}
