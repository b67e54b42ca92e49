/**
 * Persistent and transient settings of the cluster. The state has one record of settings, which
 * contains the values in effect. For a transient setting, the record has a second entry
 * `transient.NAME`, called its mark. The mark contains the persistent value that the transient
 * value overrides, or is empty if there is none. Older releases treat a mark as an unknown setting:
 * they store and ignore it.
 */
import { isExclusionKey } from "./voting-exclusions.js";
import { heldDeletionsKey } from "./held-deletions.js";

type Settings = Readonly<Record<string, string>>;
type Changes = Readonly<Record<string, string | null>>;

export interface SettingLayers {
  readonly persistent: Settings;
  readonly transient: Settings;
}

const markPrefix = "transient.";
/** Precedes the persistent value in a mark, to distinguish an empty value from a missing one. */
const valuePrefix = "=";

const layersCache = new WeakMap<Settings, SettingLayers>();

export function settingLayers(settings: Settings): SettingLayers {
  const known = layersCache.get(settings);
  if (known !== undefined) return known;
  const hasHidden = Object.keys(settings).some(isHiddenEntry);
  const layers = hasHidden ? split(settings) : { persistent: settings, transient: {} };
  layersCache.set(settings, layers);
  return layers;
}

function split(settings: Settings): SettingLayers {
  const persistent: [string, string][] = [];
  const transient: [string, string][] = [];
  for (const [key, value] of Object.entries(settings)) {
    const markValue = settings[transientMarkOf(key)];
    if (isHiddenEntry(key)) continue;
    if (markValue === undefined) persistent.push([key, value]);
    else transient.push([key, value]);
    if (markValue?.startsWith(valuePrefix) === true) persistent.push([key, markValue.slice(1)]);
  }
  return { persistent: Object.fromEntries(persistent), transient: Object.fromEntries(transient) };
}

/** True for the entries of the record that clients do not see as settings. */
export function isHiddenEntry(key: string): boolean {
  return isTransientMark(key) || isExclusionKey(key) || key === heldDeletionsKey;
}

export function isTransientMark(key: string): boolean {
  return key.startsWith(markPrefix);
}

export function settingsInEffect(settings: Settings): Settings {
  const { persistent, transient } = settingLayers(settings);
  return Object.keys(transient).length === 0 ? persistent : { ...persistent, ...transient };
}

/**
 * Converts changes of persistent and transient settings to changes of the stored record, where null
 * removes a key.
 */
export function layeredChanges(
  settings: Settings,
  changes: { readonly persistent: Changes; readonly transient: Changes },
): Changes {
  const layers = settingLayers(settings);
  const names = new Set([...Object.keys(changes.persistent), ...Object.keys(changes.transient)]);
  const entries: [string, string | null][] = [];
  for (const name of names) {
    const persistent = valueAfter(changes.persistent, layers.persistent, name);
    const transient = valueAfter(changes.transient, layers.transient, name);
    const markValue = persistent === null ? "" : `${valuePrefix}${persistent}`;
    const mark = transientMarkOf(name);
    entries.push([name, transient ?? persistent]);
    if (transient !== null) entries.push([mark, markValue]);
    else if (Object.hasOwn(settings, mark)) entries.push([mark, null]);
  }
  return Object.fromEntries(entries);
}

function valueAfter(changes: Changes, settings: Settings, name: string): string | null {
  const source = Object.hasOwn(changes, name) ? changes : settings;
  return Object.hasOwn(source, name) ? (source[name] ?? null) : null;
}

/**
 * Extends `changes` so that each changed setting loses its mark (the entry `transient.NAME`) and so
 * becomes persistent. A mark that `changes` already sets or removes is not touched.
 */
export function overridingTransient(settings: Settings, changes: Changes): Changes {
  const marks = Object.keys(changes)
    .map(transientMarkOf)
    .filter((mark) => Object.hasOwn(settings, mark) && !Object.hasOwn(changes, mark));
  return marks.length === 0
    ? changes
    : { ...changes, ...Object.fromEntries(marks.map((mark) => [mark, null])) };
}

export function transientMarkOf(name: string): string {
  return `${markPrefix}${name}`;
}

/** Returns the name of the setting for its mark. Any other key is returned unchanged. */
export function settingNameOf(key: string): string {
  return isTransientMark(key) ? key.slice(markPrefix.length) : key;
}
