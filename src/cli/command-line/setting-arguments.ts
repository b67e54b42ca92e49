/** Parses the `KEY=VALUE` arguments of commands that change settings. */
import { durationMs, wholeNumber } from "../../common/config/values.js";
import { limits } from "../../common/model/limits.js";
import type { CommandLine } from "./command.js";

/** Without `value`, the setting is reset to its default. */
export interface SettingChange {
  readonly key: string;
  readonly value?: string;
}

/**
 * Parses words such as `a=1`, and suggests that form in the error for mistakes such as `a 1`,
 * `a= 1`, `a = 1` or `a: 1`.
 */
export function settingsOf(line: CommandLine, words: readonly string[]): SettingChange[] {
  return words.map((word, position) => {
    const [next, afterNext] = words.slice(position + 1);
    const isComplete = word.includes("=") && !(word.endsWith("=") && next?.includes("=") === false);
    if (isComplete) return settingOf(line, "KEY=VALUE", word);
    const value = next === "=" ? afterNext : next?.replace(/^=/, "");
    const suggestion = `${word.replace(/[=:]$/, "")}=${value ?? "VALUE"}`;
    throw line.error(`${word} has no value; write ${suggestion}`);
  });
}

export function settingOf(line: CommandLine, argumentName: string, text: string): SettingChange {
  const at = text.indexOf("=");
  if (at <= 0) throw line.error(`${argumentName}: ${text} has no value; write ${text}=VALUE`);
  const value = text.slice(at + 1);
  return { key: text.slice(0, at), ...(value !== "" && { value }) };
}

export interface SettingsOptions {
  readonly changes: readonly SettingChange[];
  readonly owner: string | undefined;
  readonly expiresInMs: number | undefined;
}

export function settingsOptions(
  line: CommandLine,
  changes: readonly SettingChange[],
): SettingsOptions {
  const expiresInMs = line.value("expires", durationMs(1_000, limits.settingExpiryMsMax));
  return { changes, owner: line.text("owner"), expiresInMs };
}

/** Validates the numbers of shards and replicas, and accepts their names without `index.`. */
export function withCounts(line: CommandLine, settings: readonly SettingChange[]): SettingChange[] {
  const keys = new Set<string>();
  return settings.map((setting) => {
    const { value } = setting;
    const [, count] = /^(?:index\.)?number_of_(shards|replicas)$/.exec(setting.key) ?? [];
    const key = count === undefined ? setting.key : `index.number_of_${count}`;
    if (keys.has(key)) throw line.error(`${key} is given twice`);
    keys.add(key);
    if (count !== undefined && value !== undefined) {
      const isShards = count === "shards";
      const max = isShards ? limits.shardsPerIndexCountMax : Number.MAX_SAFE_INTEGER;
      line.parse(key, value, wholeNumber(isShards ? 1 : 0, max));
    }
    // A reset (no value) sends the key as the user typed it, because an older release may have
    // stored the setting without the prefix `index.`.
    return value === undefined ? setting : { key, value };
  });
}

/** Reads `--shards`, `--replicas` and `--set`. */
export function newIndexSettings(line: CommandLine): SettingChange[] {
  const counts = (["shards", "replicas"] as const).flatMap((name) => {
    const value = line.text(name);
    return value === undefined ? [] : [{ key: `index.number_of_${name}`, value }];
  });
  const others = line.texts("set").map((word) => settingOf(line, "--set", word));
  return withCounts(line, [...counts, ...others]);
}
