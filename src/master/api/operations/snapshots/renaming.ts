/** Renames restored indices and aliases like `replaceAll` of Java, which OpenSearch uses. */
import { createContext, Script } from "node:vm";

import { errorText, invalidField } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import { renameCpuMsMax, renameLengthMax, renameMsMax } from "./limits.js";

export type Renamer = (name: string) => Steps<string>;

/** The common start of the names of the two fields in the request. */
type Prefix = "rename" | "rename_alias";

/** @throws MasterError, like the renamer. */
export function renamerOf(
  prefix: Prefix,
  pattern: string | undefined,
  replacement: string | undefined,
): Renamer {
  const field = `${prefix}_pattern`;
  const both = `[${field}] and [${prefix}_replacement]`;
  const source = pattern ?? "";
  if (source === "" && (replacement ?? "") === "") return keepName;
  if (source === "" || replacement === undefined) {
    throw invalidField(field, `the request has only one of ${both}; set both`);
  }
  if (Math.max(source.length, replacement.length) > renameLengthMax) {
    throw invalidField(field, `${both} can have at most ${String(renameLengthMax)} characters`);
  }
  const findMatches = finderOf(field, source);
  return function* (name) {
    let renamed = "";
    let end = 0;
    for (const match of yield* findMatches(name)) {
      renamed += name.slice(end, match.index) + expand(replacement, match, prefix);
      end = match.index + match[0].length;
      // The name is invalid already, and further matches could make it huge.
      if (renamed.length > renameLengthMax) break;
    }
    return renamed + name.slice(end);
  };
}

function* keepName(name: string): Steps<string> {
  yield;
  return name;
}

/** Only the timeout of a script can interrupt a regular expression. */
function finderOf(field: string, pattern: string): (name: string) => Steps<RegExpExecArray[]> {
  const expression = compile(field, pattern);
  if (isAlwaysFast(pattern)) {
    return function* (name) {
      yield;
      return [...name.matchAll(expression)];
    };
  }
  const scope = createContext({ expression });
  const script = new Script("[...name.matchAll(expression)]");
  return function* (name) {
    scope["name"] = name;
    for (let spentMs = 0; spentMs < renameCpuMsMax;) {
      yield;
      const before = process.threadCpuUsage();
      try {
        return script.runInContext(scope, { timeout: renameMsMax }) as RegExpExecArray[];
      } catch {
        // The expression has run out of time or stack.
        const { user, system } = process.threadCpuUsage(before);
        spentMs += (user + system) / 1000;
      }
    }
    throw invalidField(field, `[${field}] is too slow for [${name}]; avoid nested repetitions`);
  };
}

/** Most patterns have only one choice or repetition, so they cannot backtrack for long. */
function isAlwaysFast(pattern: string): boolean {
  return !/\{|\\[1-9]|[*+?|].*[*+?|]/s.test(pattern);
}

/**
 * The flag `u` rejects the escapes that only Java knows, such as `\Q`. It also rejects escaped
 * punctuation, which therefore becomes a code point.
 */
function compile(field: string, pattern: string): RegExp {
  const source = pattern.replace(
    /\\([^a-zA-Z\d])/gu,
    (_, character: string) => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`,
  );
  try {
    return new RegExp(source, "gu");
  } catch (thrown) {
    const reason = errorText(thrown).split(": ").at(-1) ?? "";
    throw invalidField(field, `[${field}] is not a supported regular expression: ${reason}`);
  }
}

function expand(replacement: string, match: RegExpExecArray, prefix: Prefix): string {
  return replacement.replace(/\\.|\$(?:\d+|\{\w+\})?/g, (token) => {
    const text = token.startsWith("\\") ? token.slice(1) : groupText(token.slice(1), match);
    if (text !== undefined) return text;
    const field = `${prefix}_replacement`;
    throw invalidField(
      field,
      `[${field}] has [${token}], but [${prefix}_pattern] lacks that group`,
    );
  });
}

/** As in Java, `$12` is the first group and a 2, unless there are twelve groups. */
function groupText(reference: string, match: RegExpExecArray): string | undefined {
  if (reference.startsWith("{")) {
    const { groups = {} } = match;
    const name = reference.slice(1, -1);
    return Object.hasOwn(groups, name) ? (groups[name] ?? "") : undefined;
  }
  for (let length = reference.length; length > 0; length--) {
    const group = Number(reference.slice(0, length));
    if (group < match.length) return (match[group] ?? "") + reference.slice(length);
  }
  return undefined;
}
