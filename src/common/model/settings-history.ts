/**
 * Past changes of the cluster settings, and the pending expiries at which temporary values return
 * to their permanent ones.
 */
import {
  list,
  natural,
  object,
  oneOf,
  optional,
  record,
  string,
  stringOrNull,
  type Codec,
} from "./codec.js";

export interface Expiry {
  readonly atMs: number;
  /** Permanent value, which the expiry restores. Null = the default. */
  readonly value: string | null;
}

/** `from` and `to` are null where the setting is not set. */
export interface ChangedSetting {
  readonly key: string;
  readonly from: string | null;
  readonly to: string | null;
  /** Expiry that the old value had, kept so that a revert can restore the expiry too. */
  readonly fromExpiry?: Expiry | undefined;
  readonly expiresAtMs?: number | undefined;
}

export interface Author {
  /** Name that the client gave. It is not verified. */
  readonly owner: string;
  /** The caller as the masters identified it. */
  readonly origin: string;
}

export interface SettingsRecord extends Author {
  /** Cluster version after the change. */
  readonly version: number;
  readonly atMs: number;
  readonly cause: "set" | "revert" | "expiry";
  /** Sorted by key. */
  readonly changes: readonly ChangedSetting[];
}

export interface SettingsHistory {
  /**
   * Oldest first. Changes are recorded only once the cluster has the feature `settingsHistory`
   * (versions.ts).
   */
  readonly records: readonly SettingsRecord[];
  readonly expiries: Readonly<Record<string, Expiry>>;
  /** Sorted names of the protective settings that have an effect (protections.ts). */
  readonly enforced?: readonly string[];
}

export const noSettingsHistory: SettingsHistory = { records: [], expiries: {} };

const expiryCodec = object<Expiry>({ atMs: natural, value: stringOrNull });
const changedSettingCodec = object<ChangedSetting>({
  key: string,
  from: stringOrNull,
  to: stringOrNull,
  fromExpiry: optional(expiryCodec),
  expiresAtMs: optional(natural),
});
export const settingsHistoryCodec: Codec<SettingsHistory> = object<SettingsHistory>({
  records: list(
    object<SettingsRecord>({
      version: natural,
      atMs: natural,
      cause: oneOf("set", "revert", "expiry"),
      owner: string,
      origin: string,
      changes: list(changedSettingCodec),
    }),
  ),
  expiries: record(expiryCodec),
  enforced: optional(list(string)),
});

/** Returns Infinity if no setting expires. */
export function nextExpiryMs({ expiries }: SettingsHistory): number {
  return Math.min(...Object.values(expiries).map(({ atMs }) => atMs));
}

export function permanentSettings(state: {
  readonly settings: Readonly<Record<string, string>>;
  readonly settingsHistory: SettingsHistory;
}): Readonly<Record<string, string>> {
  const settings = new Map(Object.entries(state.settings));
  for (const [key, { value }] of Object.entries(state.settingsHistory.expiries)) {
    if (value === null) settings.delete(key);
    else settings.set(key, value);
  }
  return Object.fromEntries(settings);
}

/** Returns undefined if the history does not reach back to a change of this setting. */
export function lastChangeOf(
  { records }: SettingsHistory,
  key: string,
): SettingsRecord | undefined {
  return records.findLast(({ changes }) => changes.some((change) => change.key === key));
}
