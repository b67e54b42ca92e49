/** The names of repositories, snapshots and policies, and their selection by patterns. */
import { invalidField, MasterError } from "../../../../common/base/errors.js";
import { globOf } from "../../../../common/base/glob.js";
import { shortened } from "../../../../common/base/text.js";
import { nameBytesMax, patternsCountMax } from "./limits.js";
import { listed } from "../../words.js";

/** The result continues a sentence that begins with "the name". */
export function nameProblem(name: string): string | undefined {
  if (name === "") return "must not be empty";
  if (Buffer.byteLength(name) > nameBytesMax) {
    return `must have at most ${String(nameBytesMax)} bytes`;
  }
  if (name.startsWith("_")) return "must not start with '_'";
  if (name === "." || name === "..") return "must not be '.' or '..'";
  if (/[\s\p{Cc}\p{Cs}]/u.test(name)) return "must not contain whitespace or control characters";
  const forbidden = /[\\/*?"<>|,#]/.exec(name)?.[0];
  return forbidden === undefined ? undefined : `must not contain '${forbidden}'`;
}

export function snapshotNameProblem(name: string): string | undefined {
  return nameProblem(name) ?? (name === name.toLowerCase() ? undefined : "must be lowercase");
}

export function labelOf(repository: string, snapshot: string): string {
  return `[${repository}:${shortened(snapshot, nameBytesMax)}]`;
}

export function namesText(names: readonly string[]): string {
  return listed(names.map((name) => `[${name}]`));
}

export function isPattern(name: string): boolean {
  return name === "_all" || name.includes("*");
}

export function matcherOf(name: string): (candidate: string) => boolean {
  return globOf(name === "_all" ? "*" : name);
}

/** A deletion never selects everything by default. */
export function requireNames(names: readonly string[]): void {
  if (names.length === 0) throw invalidField("names", "names is empty; give a name or a pattern");
}

/** @throws MasterError if the list would be slow to match. */
export function requireFewPatterns(names: readonly string[]): void {
  const patterns = names.filter(isPattern);
  const areShort = patterns.every(({ length }) => length <= nameBytesMax);
  if (areShort && patterns.length <= patternsCountMax) return;
  const text =
    `a list of names can have at most ${String(patternsCountMax)} patterns ` +
    `of at most ${String(nameBytesMax)} characters`;
  throw new MasterError("invalid_argument", text);
}

/** An empty list selects all records. `unmatched` has the entries that select none. */
export function selectByName<T extends { readonly name: string }>(
  records: readonly T[],
  names: readonly string[],
): { readonly selected: readonly T[]; readonly unmatched: readonly string[] } {
  requireFewPatterns(names);
  const given = new Set(names);
  const unmatched = new Set(names.filter((name) => name !== "*" && name !== "_all"));
  const patterns = names.filter(isPattern).map((text) => ({ text, matches: matcherOf(text) }));
  const selected = records.filter(({ name }) => {
    const matching = patterns.filter(({ matches }) => matches(name));
    for (const { text } of matching) unmatched.delete(text);
    unmatched.delete(name);
    return given.size === 0 || given.has(name) || matching.length > 0;
  });
  return { selected, unmatched: [...unmatched].map((name) => shortened(name, nameBytesMax)) };
}
