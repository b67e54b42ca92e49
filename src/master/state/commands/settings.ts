/**
 * Commands that change, revert and expire cluster settings. A change is accepted only if the
 * settings also stay valid after each pending expiry, so an expiry is never rejected.
 */
import { counted } from "../../../common/base/counted.js";
import { ownValue } from "../../../common/base/own-value.js";
import { sortedNumbers, sortedStrings, sortedRecord } from "../../../common/base/sorted.js";
import { clusterSettingProblem, clusterSettingsConflict } from "../settings/allocation-settings.js";
import {
  natural,
  object,
  optional,
  record,
  string,
  stringOrNull,
} from "../../../common/model/codec.js";
import { patchRecord, type Draft } from "../draft.js";
import { limits } from "../../../common/model/limits.js";
import type { ClusterState } from "../../../common/model/model.js";
import { done, rejected, rejection, type CommandResult, type Rejection } from "../outcome.js";
import { isEnforced, isProtectiveKey, settingsBlock } from "../settings/protections.js";
import {
  lastChangeOf,
  type Author,
  type ChangedSetting,
  type Expiry,
  type SettingsHistory,
  type SettingsRecord,
} from "../../../common/model/settings-history.js";
import { settingNameOf, transientMarkOf } from "../settings/transient-settings.js";
import {
  integerProblem,
  naturalProblem,
  recordProblem,
  settingsLengthProblem,
  settingsProblem,
  textProblem,
} from "../validation.js";
import { valueLimits } from "../value-limits.js";
import { introducedBy, isEnabled, upgradeNeeded } from "../versions.js";
import type { CommandTable } from "./definition.js";

/**
 * Sets cluster settings by flat name, such as `cluster.routing.rebalance.enable`. Null removes a
 * setting.
 */
export interface ClusterSettingsUpdate {
  readonly kind: "cluster.settings";
  readonly changes: Readonly<Record<string, string | null>>;
  readonly author?: Author;
  /**
   * Duration after which the changed settings return to their last values without an expiry (their
   * permanent values). If omitted, the new values are permanent, and pending expiries of these
   * settings are cancelled.
   */
  readonly expiresInMs?: number;
}

/** Reverts the change of settings that produced this version of the cluster state. */
export interface ClusterSettingsRevert {
  readonly kind: "cluster.revertSettings";
  readonly version: number;
  readonly author: Author;
}

export interface ClusterSettingsExpire {
  readonly kind: "cluster.expireSettings";
  /**
   * Temporary values that are due by this wall-clock time expire, except those that are not yet due
   * at the time of the log entry.
   */
  readonly untilMs: number;
}

const authorCodec = object<Author>({ owner: string, origin: string });
const noAuthor: Author = { owner: "", origin: "" };
const expiryRange = { min: 1_000, max: limits.settingExpiryMsMax };

export const settingsCommands: CommandTable<
  ClusterSettingsUpdate | ClusterSettingsRevert | ClusterSettingsExpire
> = {
  "cluster.settings": {
    codec: {
      changes: record(stringOrNull),
      author: optional(authorCodec),
      expiresInMs: optional(natural),
    },
    validate: ({ changes, author = noAuthor, expiresInMs = expiryRange.min }, version) =>
      recordProblem("cluster settings", changes, {
        count: limits.settingsCountMax,
        valueLength: valueLimits(version).settingValueLengthMax,
      }) ??
      settingsProblem(changes, (key, value) => clusterSettingProblem(key, value, version)) ??
      integerProblem("expires_in_ms", expiresInMs, expiryRange) ??
      authorProblem(author),
    apply: update,
    since: (state, { author, expiresInMs }) =>
      author === undefined && expiresInMs === undefined
        ? undefined
        : upgradeNeeded(state, "settingsHistory", "a setting that expires"),
  },
  "cluster.revertSettings": {
    codec: { version: natural, author: authorCodec },
    validate: ({ version, author }) => naturalProblem("version", version) ?? authorProblem(author),
    apply: revert,
    since: introducedBy("settingsHistory", "reverting settings"),
  },
  "cluster.expireSettings": {
    codec: { untilMs: natural },
    validate: ({ untilMs }) => naturalProblem("time", untilMs),
    apply: expire,
    since: introducedBy("settingsHistory", "a setting that expires"),
  },
};

function authorProblem({ owner, origin }: Author): Rejection | undefined {
  return (
    textProblem("owner", owner, limits.ownerLengthMax) ??
    textProblem("origin", origin, limits.originLengthMax)
  );
}

interface Setting {
  readonly value: string | null;
  readonly expiry: Expiry | undefined;
}

interface Edit extends Author {
  readonly cause: SettingsRecord["cause"];
  readonly targets: ReadonlyMap<string, Setting>;
}

function settingOf({ settings, settingsHistory }: ClusterState, key: string): Setting {
  return {
    value: ownValue(settings, key) ?? null,
    expiry: ownValue(settingsHistory.expiries, key),
  };
}

function update(draft: Draft, command: ClusterSettingsUpdate): CommandResult {
  const { changes, author = noAuthor, expiresInMs } = command;
  const targets = new Map<string, Setting>();
  const add = (key: string, value: string | null): void => {
    // If one temporary value replaces another, the expiry still restores the permanent value.
    const current = settingOf(draft.before, key);
    const permanent = (current.expiry ?? current).value;
    const atMs = draft.context.nowMs + (expiresInMs ?? 0);
    const expires = expiresInMs !== undefined && value !== permanent;
    targets.set(key, { value, expiry: expires ? { atMs, value: permanent } : undefined });
  };
  for (const [key, value] of Object.entries(changes)) {
    add(key, value);
    // A transient setting has a second entry `transient.NAME`, called its mark, which holds the
    // overridden persistent value and must expire together with the setting.
    const mark = transientMarkOf(key);
    if (!Object.hasOwn(changes, mark)) add(mark, settingOf(draft.before, mark).value);
  }
  return edit(draft, { ...author, cause: "set", targets });
}

function revert(draft: Draft, { version, author }: ClusterSettingsRevert): CommandResult {
  const { before } = draft;
  const found = before.settingsHistory.records.find((one) => one.version === version);
  const named = `version ${String(version)}`;
  if (found === undefined) {
    const text =
      `the history has no change of settings with ${named}; to list the changes: ` +
      "`quidditch-admin settings history`";
    return rejected(rejection("invalid_argument", text, { version }));
  }
  if (found.cause === "expiry") {
    const text = `${named} is an expiry, which cannot be reverted; set the value again`;
    return rejected(rejection("invalid_argument", text, { version }));
  }
  const targets = new Map<string, Setting>();
  for (const { key, from, to, fromExpiry } of found.changes) {
    const isExpired = fromExpiry !== undefined && fromExpiry.atMs <= draft.context.nowMs;
    // If the old value was temporary and has expired since, the permanent value is restored.
    const old = isExpired
      ? { ...fromExpiry, expiry: undefined }
      : { value: from, expiry: fromExpiry };
    const { value } = settingOf(before, key);
    if (value !== to && value !== old.value) return rejected(changedSince(before, key, version));
    targets.set(key, old);
  }
  return edit(draft, { ...author, cause: "revert", targets });
}

function changedSince(state: ClusterState, key: string, version: number): Rejection {
  const last = lastChangeOf(state.settingsHistory, key);
  const name = settingNameOf(key);
  const text =
    `setting [${name}] was changed again in version ${String(last?.version)}; revert that ` +
    `change before version ${String(version)}, or set the value directly`;
  return rejection("version_conflict", text, { setting: name });
}

function expire(draft: Draft, { untilMs }: ClusterSettingsExpire): CommandResult {
  const endMs = Math.min(untilMs, draft.context.nowMs);
  const due = Object.entries(draft.before.settingsHistory.expiries)
    .filter(([, { atMs }]) => atMs <= endMs)
    .map(([key, { value }]) => [key, { value, expiry: undefined }] as const);
  return edit(draft, { owner: "", origin: "leader", cause: "expiry", targets: new Map(due) });
}

function edit(draft: Draft, { targets, ...about }: Edit): CommandResult {
  const { before, version, context } = draft;
  const expiries = new Map(Object.entries(before.settingsHistory.expiries));
  const changes: ChangedSetting[] = [];
  const starting = startingProtections(before, targets, about.cause);
  for (const key of sortedStrings(targets.keys())) {
    const old = settingOf(before, key);
    const { value, expiry } = targets.get(key) ?? old;
    if (isSame(old, { value, expiry }) && !starting.includes(key)) continue;
    if (expiry === undefined) expiries.delete(key);
    else expiries.set(key, expiry);
    const times = { fromExpiry: old.expiry, expiresAtMs: expiry?.atMs };
    changes.push({ key, from: old.value, to: value, ...times });
  }
  if (changes.length === 0) return done();
  const values = Object.fromEntries(changes.map(({ key, to }) => [key, to]));
  const settings = patchRecord(before.settings, values) ?? before.settings;
  const why =
    about.cause === "expiry"
      ? undefined
      : (settingsBlock(before, Object.keys(values)) ?? conflictOf(settings, expiries));
  if (why !== undefined) return rejected(why);
  const enforced = sortedStrings([...(before.settingsHistory.enforced ?? []), ...starting]);
  const added = { ...about, version, atMs: context.nowMs, changes };
  const history: SettingsHistory = isEnabled(before, "settingsHistory")
    ? {
        records: trimHistory([...before.settingsHistory.records, added]),
        expiries: sortedRecord(expiries),
        ...(enforced.length > 0 && { enforced }),
      }
    : before.settingsHistory;
  draft.setSettings(settings, history);
  return done();
}

function isSame(one: Setting, other: Setting): boolean {
  return one.value === other.value && one.expiry?.atMs === other.expiry?.atMs;
}

/** Names of the protective settings that get their effect now, even if their value stays. */
function startingProtections(
  state: ClusterState,
  targets: Edit["targets"],
  cause: Edit["cause"],
): string[] {
  if (cause !== "set" || !isEnabled(state, "protections")) return [];
  return [...targets]
    .filter(([key, { value }]) => value !== null && isProtectiveKey(key) && !isEnforced(state, key))
    .map(([key]) => key);
}

/** Checks the number of settings, and their conflicts now and after each pending expiry. */
function conflictOf(
  settings: ClusterState["settings"],
  expiries: ReadonlyMap<string, Expiry>,
): Rejection | undefined {
  const count = new Set([...Object.keys(settings), ...expiries.keys()]).size;
  const limit = limits.settingsCountMax;
  if (count > limit) {
    const text =
      `the cluster would have ${counted(count, "setting")}, more than ${String(limit)}; ` +
      "remove some by setting them to null";
    return rejection("limit_exceeded", text, { count, limit });
  }
  const returning = [...expiries].map(([key, { value }]) => [key, value ?? ""] as const);
  const tooLong =
    settingsLengthProblem(settings) ?? settingsLengthProblem(Object.fromEntries(returning));
  if (tooLong !== undefined) return tooLong;
  const conflict = clusterSettingsConflict(settings);
  if (conflict !== undefined) return rejection("invalid_argument", conflict);
  const watermarks = [...expiries].filter(([key]) => isWatermark(key));
  for (const endMs of sortedNumbers(watermarks.map(([, { atMs }]) => atMs))) {
    const due = watermarks.filter(([, { atMs }]) => atMs <= endMs);
    const values = Object.fromEntries(due.map(([key, { value }]) => [key, value]));
    const laterConflict = clusterSettingsConflict(patchRecord(settings, values) ?? settings);
    if (laterConflict === undefined) continue;
    const names = due.map(([key]) => `[${key}]`).join(" and ");
    return rejection("invalid_argument", `after the expiry of ${names}, ${laterConflict}`);
  }
  return undefined;
}

/** The disk watermarks are the only settings that can conflict with each other. */
function isWatermark(key: string): boolean {
  return key.startsWith("cluster.routing.allocation.disk.watermark.");
}

/** Drops the oldest records that exceed the limits, but always keeps the newest record. */
function trimHistory(records: readonly SettingsRecord[]): readonly SettingsRecord[] {
  const newest = records.slice(-limits.settingsRecordsCountMax);
  let length = 0;
  const lastToDrop = newest.findLastIndex(({ changes }) => {
    for (const { key, from, to, fromExpiry } of changes) {
      length += key.length + (from ?? "").length + (to ?? "").length;
      length += (fromExpiry?.value ?? "").length;
    }
    return length > limits.settingsRecordsLengthMax;
  });
  return newest.slice(Math.min(lastToDrop + 1, newest.length - 1));
}
