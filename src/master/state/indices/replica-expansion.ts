/**
 * `index.auto_expand_replicas`: the number of replicas follows the number of nodes. The leader
 * proposes the changes (master/leader/allocation/replica-expander.ts). The state machine uses this file, so a
 * changed rule needs a feature version (versions.ts).
 */
import { limits } from "../../../common/model/limits.js";
import {
  type IndexRecord,
  type IndexSettings,
  isActive,
  primaryOf,
} from "../../../common/model/model.js";
import type { ReplicaRange } from "../../../common/model/setting-values.js";
import { indexSettings } from "../../../common/model/settings-table.js";
import { isEnabled, type Versioned } from "../versions.js";

const { key, form } = indexSettings.autoExpandReplicas;

function parsedRange(text: string | null | undefined): ReplicaRange | undefined {
  return form.parse(text ?? "") || undefined;
}

/** The stored range, which has an effect only if the index has `expandsReplicas`. */
export function replicaRangeOf({ custom }: IndexSettings): ReplicaRange | undefined {
  return parsedRange(custom[key]);
}

export function startsExpanding(state: Versioned, settings: IndexSettings): boolean {
  return isEnabled(state, "protections") && replicaRangeOf(settings) !== undefined;
}

/** Returns the new `expandsReplicas` after a change of settings, or undefined if it stays. */
export function changedExpansion(
  state: Versioned,
  index: IndexRecord,
  changes: Readonly<Record<string, string | null>>,
): Pick<IndexRecord, "expandsReplicas"> | undefined {
  if (!isEnabled(state, "protections") || !Object.hasOwn(changes, key)) return undefined;
  const expandsReplicas = parsedRange(changes[key]) && true;
  return expandsReplicas === index.expandsReplicas ? undefined : { expandsReplicas };
}

export function replicasFor({ min, max }: ReplicaRange, nodesCount: number): number {
  return Math.min(Math.max(min, Math.min(max, nodesCount - 1)), limits.replicasPerShardCountMax);
}

/** False while a shard has lost its primary, because a replica may then be the last copy. */
export function mayLoseReplicas({ shards }: IndexRecord): boolean {
  return shards.every((shard) => {
    const primary = primaryOf(shard);
    return !shard.everStarted || (primary !== undefined && isActive(primary));
  });
}
