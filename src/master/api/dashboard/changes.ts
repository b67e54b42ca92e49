/** Lists the changes that an operator can undo: cluster settings and deleted indices. */
import { sortedStrings, sortSteps } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import { commandFor, shortened } from "../../../common/base/text.js";
import { countUnavailableShards, restorableIndex } from "../../placement/explain/last-copies.js";
import type { ClusterState, Tombstone } from "../../../common/model/model.js";
import { recordPrefix } from "../../../common/model/rollout-record.js";
import { keepDeletedMs } from "../../state/settings/allocation-settings.js";
import { isHiddenEntry } from "../../state/settings/transient-settings.js";
import { lastChangeOf } from "../../../common/model/settings-history.js";
import { toSettings } from "../operations/cluster-settings.js";
import { valueLengthMax } from "./limits.js";
import { type ListSelection, pageOf, type Rows } from "./paging.js";
import type { DeletedIndexRow, SettingRow } from "./responses.js";

/** The settings that store a rollout are omitted, because it is a pending operation. */
export function changedSettingKeys({ settings, settingsHistory }: ClusterState): string[] {
  const keys = new Set([...Object.keys(settings), ...Object.keys(settingsHistory.expiries)]);
  return [...keys].filter((key) => !isHiddenEntry(key) && !key.startsWith(recordPrefix));
}

export function settingPage(state: ClusterState, { from, find }: ListSelection): Rows<SettingRow> {
  const keys = sortedStrings(changedSettingKeys(state).filter((key) => key.includes(find)));
  return pageOf(toSettings(keys, state), from, (setting) => {
    const { key: name, expires_at_ms: atMs, value_after_expiry: later = "" } = setting;
    const record = lastChangeOf(state.settingsHistory, name);
    return {
      name,
      value: shortened(setting.value, valueLengthMax),
      defaultValue: setting.default_value,
      change: record ? { atMs: record.atMs, owner: record.owner || record.origin } : null,
      expiry: atMs === undefined ? null : { atMs, value: shortened(later, valueLengthMax) },
    };
  });
}

export function restorableTombstones({ tombstones }: ClusterState): Tombstone[] {
  return [...tombstones.values()].filter(({ kept }) => kept !== undefined);
}

/** The last deleted index comes first. */
export function* deletedIndexPage(
  state: ClusterState,
  { from, find }: ListSelection,
): Steps<Rows<DeletedIndexRow>> {
  const found = yield* sortSteps(
    restorableTombstones(state).filter(({ indexName }) => indexName.includes(find)),
    (a, b) => b.deletedAtMs - a.deletedAtMs,
  );
  const keepMs = keepDeletedMs(state.settings);
  const page = pageOf(found, from, (tombstone) => tombstone);
  const rows: DeletedIndexRow[] = [];
  for (const tombstone of page.rows) {
    const { indexName: name, indexUuid: uuid, deletedAtMs } = tombstone;
    const index = restorableIndex(tombstone);
    const isNameShared = found.some((other) => other !== tombstone && other.indexName === name);
    rows.push({
      name,
      uuid,
      shardsCount: index?.shards.length ?? 0,
      deletedAtMs,
      keptUntilMs: deletedAtMs + keepMs,
      unavailableCount: index === undefined ? 0 : countUnavailableShards(state, index),
      restoreCommand: commandFor("index undelete", isNameShared ? uuid : name),
    });
    yield;
  }
  return { ...page, rows };
}
