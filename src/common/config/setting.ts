/**
 * The type that describes one setting, and functions that format its name and values. The help,
 * `config/master.yml` and docs/configuration.md are generated from these descriptions.
 */
import type { Parser } from "./values.js";

/**
 * `keys` are the names of the setting in the configuration file, and `env` are its environment
 * variables. In each list, the first name that is set supplies the value, and messages name the
 * setting by `keys[0]`.
 */
export interface Setting<T> {
  readonly keys: readonly string[];
  readonly env: readonly string[];
  readonly flag?: string;
  /** Placeholder for the value in the help, such as `PORT`. Omitted for a switch. */
  readonly flagValue?: string;
  readonly parse: Parser<T>;
  readonly show?: (value: T) => string;
  readonly help: string;
  readonly more?: string;
  /** Description of the default, for a setting without a fixed `fallback`. */
  readonly without?: string;
  /** Example value that `config/master.yml` shows in place of the default. */
  readonly example?: string;
  /** True if a reload changes the value at once. */
  readonly isReloaded?: true;
}

export interface DefaultedSetting<T> extends Setting<T> {
  readonly fallback: T;
}

export type AnySetting = Omit<Setting<unknown>, "show">;

export interface Topic {
  readonly title: string;
  readonly settings: readonly AnySetting[];
  /** Per-port variants, which default to the general settings. */
  readonly ofOnePort?: readonly AnySetting[];
}

export function labelOf(setting: AnySetting): string {
  return setting.keys[0] ?? setting.flag ?? "value";
}

export function defaultText(setting: AnySetting): string | undefined {
  if (!("fallback" in setting)) return undefined;
  return textOf(setting, setting.fallback);
}

/** Formats a value as in the configuration file, or returns "" for undefined. */
export function textOf<T>(setting: Omit<Setting<T>, "show">, value: T | undefined): string {
  if (value === undefined) return "";
  const { show } = setting as Setting<T>;
  return show?.(value) ?? quotedIfNeeded(String(value));
}

function quotedIfNeeded(text: string): string {
  return /^[\w./-]+$/.test(text) ? text : JSON.stringify(text);
}
