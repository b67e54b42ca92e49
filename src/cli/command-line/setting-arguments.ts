/** Parses the `KEY=VALUE` arguments of commands that change settings. */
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
