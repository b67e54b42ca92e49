/** Gives a new index its lifecycle policy, in the entry that creates the index. */
import type { Rollover } from "../commands/rollover.js";
import { type Draft, patchRecord } from "../draft.js";
import { type IndexLifecycle, pausedLifecycle } from "../../../common/model/index-lifecycle.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { indexSettings, settingValue } from "../../../common/model/settings-table.js";
import { matchingPolicy, newLifecycle, policyOf } from "./position.js";

/** Without a matching template, a rollover passes on the policy of the previous index. */
export function withPolicy(draft: Draft, index: IndexRecord, rollover?: Rollover): IndexRecord {
  const { before, context } = draft;
  const previous = rollover && before.indices.get(rollover.indexName);
  const policy = matchingPolicy(before, index) ?? (previous && policyOf(before, previous));
  if (policy === undefined) return index;
  const managed = { ...index, lifecycle: newLifecycle(policy, context.nowMs) };
  const { settings, stream } = index;
  const { rolloverAlias } = indexSettings;
  const hasTarget = stream !== undefined || settingValue(settings.custom, rolloverAlias) !== "";
  if (rollover === undefined || hasTarget) return managed;
  const custom = patchRecord(settings.custom, { [rolloverAlias.key]: rollover.alias });
  return { ...managed, settings: { ...settings, custom: custom ?? settings.custom } };
}

/**
 * Pauses a record from a snapshot or a data node. It can come from another cluster, whose revisions
 * mean nothing here, so the index begins its state again.
 */
export function importedLifecycle(record?: IndexLifecycle): Pick<IndexRecord, "lifecycle"> {
  return record ? { lifecycle: { ...pausedLifecycle(record), revision: 0, nextAction: 0 } } : {};
}
