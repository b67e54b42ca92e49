/**
 * The effects of `cluster.blocks.*` and `cluster.max_shards_per_node`. The state machine uses this
 * file, so a changed rule needs a feature version (versions.ts). No block stops the leader or the
 * administration of nodes, because the cluster must still repair itself.
 */
import { counted } from "../../../common/base/counted.js";
import { shellWord } from "../../../common/base/text.js";
import { clusterHealth } from "../health.js";
import { copiesCountOf, type ClusterState } from "../../../common/model/model.js";
import { rejection, type Rejection } from "../outcome.js";
import { recordPrefix } from "../../../common/model/rollout-record.js";
import {
  clusterSettings,
  type OwnedSetting,
  protectiveSettings,
  settingValue,
} from "../../../common/model/settings-table.js";
import { settingNameOf } from "./transient-settings.js";
import { isExclusionKey } from "./voting-exclusions.js";
import { isEnabled, type Versioned } from "../versions.js";

type WithSettings = Pick<ClusterState, "settings" | "settingsHistory">;

const { readOnly, readOnlyAllowDelete, createIndexBlock, shardsPerNodeMax } = protectiveSettings;
const rows: readonly OwnedSetting[] = Object.values(protectiveSettings);

export function isProtectiveKey(key: string): boolean {
  return rows.some((row) => row.key === key);
}

export function isEnforced({ settingsHistory }: WithSettings, key: string): boolean {
  return settingsHistory.enforced?.includes(key) === true;
}

function enforcedValue<T>(state: WithSettings, row: OwnedSetting<T>): T {
  return isEnforced(state, row.key) ? settingValue(state.settings, row) : row.fallback;
}

/** Names of the settings that promise a protection, but were stored without an effect. */
export function unenforcedKeys(state: WithSettings): string[] {
  return rows
    .filter((row) => settingValue(state.settings, row) !== enforcedValue(state, row))
    .map(({ key }) => key);
}

export function isBlockOn(state: WithSettings, row: OwnedSetting<boolean>): boolean {
  return enforcedValue(state, row);
}

export function isReadOnly(state: WithSettings): boolean {
  return enforcedValue(state, readOnly) || enforcedValue(state, readOnlyAllowDelete);
}

export function changeBlock(state: WithSettings): Rejection | undefined {
  if (!enforcedValue(state, readOnlyAllowDelete)) return deletionBlock(state);
  const description = "FORBIDDEN/13/cluster read-only / allow delete (api)";
  return deletionBlock(state) ?? blocked(description, readOnlyAllowDelete);
}

export function deletionBlock(state: WithSettings): Rejection | undefined {
  if (!enforcedValue(state, readOnly)) return undefined;
  return blocked("FORBIDDEN/6/cluster read-only (api)", readOnly);
}

export function creationBlock(state: WithSettings): Rejection | undefined {
  if (!enforcedValue(state, createIndexBlock)) return changeBlock(state);
  const description = "FORBIDDEN/10/cluster create-index blocked (api)";
  return { ...blocked(description, createIndexBlock), code: "creation_blocked" };
}

/**
 * A blocked cluster accepts changes of the blocks, and the records of rollouts and exclusions. A
 * request that changes a read-only block may change other settings, too, as a reset of `*` does.
 * Policies delete under `read_only_allow_delete`, so an operator can always pause them.
 */
export function settingsBlock(
  state: WithSettings & Versioned,
  keys: readonly string[],
): Rejection | undefined {
  const names = keys.map(settingNameOf);
  const isAllowed =
    names.some((name) => name === readOnly.key || name === readOnlyAllowDelete.key) ||
    names.every(
      (name) =>
        name === createIndexBlock.key ||
        name.startsWith(recordPrefix) ||
        isExclusionKey(name) ||
        (name === clusterSettings.lifecycleEnabled.key && isEnabled(state, "lifecyclePolicies")),
    );
  return isAllowed ? undefined : changeBlock(state);
}

function blocked(description: string, { key }: OwnedSetting): Rejection {
  const text = `blocked by: [${description}]; to remove the block: \`quidditch-admin settings unset ${shellWord(key)}\``;
  return rejection("cluster_blocked", text, { setting: key });
}

/** Checks `addedCount` further copies of open indices. As in OpenSearch, it needs a data node. */
export function shardLimitProblem(state: ClusterState, addedCount: number): Rejection | undefined {
  const perNode = enforcedValue(state, shardsPerNodeMax);
  if (perNode < 0 || addedCount <= 0) return undefined;
  const { numberOfDataNodes, totalShards } = clusterHealth(state);
  const limit = perNode * numberOfDataNodes;
  if (numberOfDataNodes === 0 || totalShards + addedCount <= limit) return undefined;
  let count = 0;
  for (const { state: indexState, settings } of state.indices.values()) {
    if (indexState === "open") count += copiesCountOf(settings);
  }
  if (count + addedCount <= limit) return undefined;
  const text =
    `Validation Failed: 1: this action would add [${String(addedCount)}] total shards, but this ` +
    `cluster currently has [${String(count)}]/[${String(limit)}] maximum shards open on ` +
    `${counted(numberOfDataNodes, "data node")}; close or delete an index, add a node, or raise ` +
    `[${shardsPerNodeMax.key}]`;
  return rejection("limit_exceeded", text, { count, limit });
}
