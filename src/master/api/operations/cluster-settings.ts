/**
 * Handlers of OpenIndex, CloseIndex, and the methods for cluster settings and their history. A
 * transient mark is an internal entry among the stored settings that flags another setting as
 * transient, in the sense of OpenSearch.
 */
import { invalidField, MasterError, throwIfRejected } from "../../../common/base/errors.js";
import { ownValue } from "../../../common/base/own-value.js";
import { sortedStrings } from "../../../common/base/sorted.js";
import { timeValueText } from "../../../common/base/text.js";
import { clusterSettings } from "../../../common/model/settings-table.js";
import { clusterDefaults, isClusterSetting } from "../../state/settings/allocation-settings.js";
import { limits as stateLimits } from "../../../common/model/limits.js";
import type { ClusterState, IndexState } from "../../../common/model/model.js";
import type { ClusterSetting__Output as ClusterSetting } from "../../../common/generated/quidditch/master/ClusterSetting.js";
import type { SettingChange__Output } from "../../../common/generated/quidditch/master/SettingChange.js";
import type {
  HandlerRequest,
  HandlerResponse,
  ResponseOf,
} from "../../../common/net/protocol/methods.js";
import type { AllocationDeps } from "./allocation-deps.js";
import type { CallContext } from "../call-context.js";
import { checkClusterSettings } from "../../state/settings/requested-settings.js";
import {
  isHiddenEntry,
  overridingTransient,
  settingsInEffect,
} from "../../state/settings/transient-settings.js";
import type { Author } from "../../../common/model/settings-history.js";
import { recordPrefix } from "../../../common/model/rollout-record.js";
import { isEnabled, upgradeNeeded } from "../../state/versions.js";
import { isExclusionKey } from "../../state/settings/voting-exclusions.js";
import { excludedNodeWarnings, writeOptions } from "./indices.js";
import { requireText, toPrecondition } from "./convert.js";
import { runInSlicesIfLong } from "../slicer.js";
import { heldDeletionsKey } from "../../state/settings/held-deletions.js";

/** Returns all settings that this release defines, and any others that have a stored value. */
export async function getClusterSettings(
  request: HandlerRequest<"GetClusterSettings">,
  context: CallContext,
  deps: Pick<AllocationDeps, "reader">,
): Promise<HandlerResponse<"GetClusterSettings">> {
  const isRequested = matcherOf(request.prefixes);
  const { state } = await deps.reader.read("linearizable", context);
  const known = defaultsOf(state).keys();
  const set = Object.keys(settingsInEffect(state.settings));
  const keys = sortedStrings(new Set([...known, ...set]));
  return { settings: toSettings(keys.filter(isRequested), state), cluster_version: state.version };
}

/**
 * Also serves SetExpiringSettings, which is a separate gRPC method so that older masters reject the
 * call instead of ignoring the expiry.
 */
export async function updateClusterSettings(
  request: HandlerRequest<"UpdateClusterSettings"> & { readonly expires_in_ms?: number },
  context: CallContext,
  deps: AllocationDeps,
): Promise<ResponseOf<"UpdateClusterSettings">> {
  const before = deps.controlPlane.local().state;
  const given = overridingTransient(before.settings, toChanges(request.changes));
  const { changes, warnings } = checkClusterSettings(given, before);
  const { owner, expires_in_ms: expiresInMs } = request;
  const command = {
    kind: "cluster.settings",
    changes,
    ...(isEnabled(before, "settingsHistory") && { author: authorOf(owner, context) }),
    ...(expiresInMs !== undefined && { expiresInMs }),
  } as const;
  const { version } = await deps.writer.write(command, writeOptions(context));
  return respond({ before, version, keys: Object.keys(changes), warnings }, context, deps);
}

export async function revertSettings(
  request: HandlerRequest<"RevertSettings">,
  context: CallContext,
  deps: AllocationDeps,
): Promise<ResponseOf<"UpdateClusterSettings">> {
  const { state: before } = await deps.reader.read("linearizable", context);
  const author = authorOf(request.owner, context);
  const command = { kind: "cluster.revertSettings", version: request.version, author } as const;
  const reverted = before.settingsHistory.records.find((one) => one.version === request.version);
  const keys = reverted?.changes.map(({ key }) => key) ?? [];
  if (keys.some(isOfRollout)) {
    const text =
      `version ${String(request.version)} belongs to a rollout, and cannot be reverted; to end a ` +
      "rollout: `quidditch-admin node rollout --cancel`";
    throw new MasterError("invalid_argument", text, { version: request.version });
  }
  if (keys.some(isExclusionKey)) {
    const text = `version ${String(request.version)} is a voting exclusion, and cannot be reverted`;
    throw new MasterError("invalid_argument", text, { version: request.version });
  }
  const { version } = await deps.writer.write(command, writeOptions(context));
  return respond({ before, version, keys, warnings: [] }, context, deps);
}

export async function listSettingsHistory(
  request: HandlerRequest<"ListSettingsHistory">,
  context: CallContext,
  deps: Pick<AllocationDeps, "reader">,
): Promise<HandlerResponse<"ListSettingsHistory">> {
  const isRequested = matcherOf(request.prefixes);
  const { state } = await deps.reader.read("linearizable", context);
  throwIfRejected(upgradeNeeded(state, "settingsHistory", "the history of settings"));
  const changes = state.settingsHistory.records.flatMap((record) => {
    const { version, atMs, cause, owner, origin } = record;
    const shown = record.changes.filter(
      ({ key }) => isRequested(key) && !isHiddenEntry(key) && !isOfRollout(key),
    );
    return shown.map(({ key, from, to, expiresAtMs }) => ({
      version,
      at_ms: atMs,
      cause,
      owner,
      origin,
      key,
      ...(from !== null && { old_value: from }),
      ...(to !== null && { new_value: to }),
      ...(expiresAtMs !== undefined && { expires_at_ms: expiresAtMs }),
    }));
  });
  return { changes, cluster_version: state.version };
}

function isOfRollout(key: string): boolean {
  return key.startsWith(recordPrefix);
}

export function authorOf(owner: string, { origin }: CallContext): Author {
  const printable = origin.replace(/[^ -~]/g, "?");
  return { owner, origin: printable.slice(0, stateLimits.originLengthMax) };
}

interface SettingsWrite {
  readonly before: ClusterState;
  readonly version: number;
  readonly keys: readonly string[];
  readonly warnings: readonly string[];
}

async function respond(
  write: SettingsWrite,
  { origin }: CallContext,
  deps: AllocationDeps,
): Promise<ResponseOf<"UpdateClusterSettings">> {
  const keys = sortedStrings(write.keys).filter((key) => !isHiddenEntry(key));
  const fields = { event: "cluster-settings-changed", keys: keys.join(" "), origin };
  if (write.keys.includes(heldDeletionsKey))
    deps.log.warn({ event: "deletions-confirmed", origin }, "automatic deletions continue");
  deps.log.info(fields, "cluster settings were changed");
  const { state } = deps.controlPlane.local();
  const excluded = await runInSlicesIfLong(
    excludedNodeWarnings(state, write.before.settings),
    deps.clock,
  );
  return {
    cluster_version: write.version,
    settings: toSettings(keys, state),
    warnings: [...write.warnings, ...excluded],
  };
}

function matcherOf(prefixes: readonly string[]): (key: string) => boolean {
  if (prefixes.length > stateLimits.settingsCountMax) {
    const most = String(stateLimits.settingsCountMax);
    throw new MasterError("invalid_argument", `prefixes has more than ${most} entries`);
  }
  return (key) => prefixes.length === 0 || prefixes.some((prefix) => key.startsWith(prefix));
}

export function setIndexState(
  targetState: IndexState,
): (
  request: HandlerRequest<"OpenIndex">,
  context: CallContext,
  deps: AllocationDeps,
) => Promise<ResponseOf<"OpenIndex">> {
  return async (request, context, deps) => {
    const name = requireText(request.index_name, "index_name");
    const { version } = await deps.writer.write(
      { kind: "index.state", name, state: targetState, ...toPrecondition(request) },
      writeOptions(context),
    );
    const fields = { event: "index-state-set", index: name, state: targetState };
    deps.log.info({ ...fields, origin: context.origin }, "an index was opened or closed");
    return { acknowledged: true, cluster_version: version };
  };
}

function defaultsOf({ settings }: ClusterState): ReadonlyMap<string, string> {
  const { lifecycleEnabled, lateDeleteDelay } = clusterSettings;
  return new Map(clusterDefaults(settings).map(({ key, value }) => [key, value]))
    .set(lifecycleEnabled.key, String(lifecycleEnabled.fallback))
    .set(lateDeleteDelay.key, timeValueText(lateDeleteDelay.fallback));
}

export function toSettings(keys: readonly string[], state: ClusterState): ClusterSetting[] {
  const defaults = defaultsOf(state);
  return keys.map((key) => {
    const isSet = Object.hasOwn(state.settings, key);
    const fallback = defaults.get(key) ?? "";
    const expiry = ownValue(state.settingsHistory.expiries, key);
    return {
      key,
      value: isSet ? (state.settings[key] ?? "") : fallback,
      default_value: fallback,
      is_set: isSet,
      is_known: isClusterSetting(key),
      ...(expiry && { expires_at_ms: expiry.atMs, value_after_expiry: expiry.value ?? fallback }),
    };
  });
}

function toChanges(given: readonly SettingChange__Output[]): Record<string, string | null> {
  if (given.length === 0) throw invalidField("changes", "changes is empty");
  const changes = new Map<string, string | null>();
  for (const { key, value } of given) {
    requireText(key, "changes.key");
    if (isExclusionKey(key)) {
      const text = `[${key}] is reserved for voting exclusions; use /_cluster/voting_config_exclusions`;
      throw new MasterError("invalid_argument", text, { setting: key });
    }
    if (changes.has(key)) {
      const text = `setting [${key}] is named twice`;
      throw new MasterError("invalid_argument", text, { setting: key });
    }
    changes.set(key, value ?? null);
  }
  return Object.fromEntries(changes);
}
