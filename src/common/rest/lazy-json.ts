/**
 * Generates the text of large JSON and YAML responses in pieces, so that other work can run between
 * them. Large objects and arrays are {@link LazyJson}. Everything else is small enough to be
 * written in one step.
 */
import { isJsonObject, type JsonObject } from "../base/canonical-json.js";
import { isCollection, isLongerThan, keysOf } from "../base/large-json.js";
import type { Steps } from "../base/steps.js";
import { capitalized, unicodeEscape } from "../base/text.js";
import { wholeValueLengthMax } from "./limits.js";

/** A property of an object, or an item of an array. For an item, `name` is ignored. */
export type Member = readonly [name: string, value: unknown];

/** A part of a response body. Cached parts are already encoded as bytes. */
export type Piece = string | Uint8Array;

/**
 * A "run": consecutive members whose compact JSON text is produced in one step, and may come from a
 * cache.
 */
export class TextRun {
  readonly members: Iterable<Member>;
  /** Must return the same single-line text as {@link compactText} does for `members`. */
  readonly line: () => Piece;

  constructor(members: Iterable<Member>, line: () => Piece) {
    this.members = members;
    this.line = line;
  }
}

/**
 * The next part of a {@link LazyJson}: a member, a run of members, or undefined, which marks a
 * point at which other work can run.
 */
export type Step = Member | TextRun | undefined;

/** An object or array whose members are generated while it is written. */
export class LazyJson {
  readonly brackets: "{}" | "[]";
  readonly members: Iterable<Step>;

  constructor(brackets: "{}" | "[]", members: Iterable<Step>) {
    this.brackets = brackets;
    this.members = members;
  }
}

/** An object whose values can be {@link LazyJson}. No value may be undefined. */
export function lazyObject(members: JsonObject): LazyJson {
  return new LazyJson("{}", Object.entries(members));
}

export function* chained<Item>(...lists: readonly Iterable<Item>[]): Generator<Item, undefined> {
  for (const list of lists) yield* list;
}

/** Returns a large object or array as a {@link LazyJson}, and any other value unchanged. */
export function lazyIfLarge(value: unknown): unknown {
  if (value instanceof LazyJson || !isCollection(value)) return value;
  if (!isLongerThan(value, wholeValueLengthMax)) return value;
  return Array.isArray(value)
    ? new LazyJson("[]", itemsOf(value))
    : new LazyJson("{}", membersOf(value as JsonObject));
}

function* itemsOf(items: readonly unknown[]): Generator<Member, undefined> {
  for (const item of items) yield ["", lazyIfLarge(item ?? null)];
}

function* membersOf(object: JsonObject): Generator<Member, undefined> {
  for (const key of keysOf(object)) {
    if (object[key] !== undefined) yield [key, lazyIfLarge(object[key])];
  }
}

/** Generates one member for each item. `toValue` returns undefined for an item that is omitted. */
export function* membersInSteps<Item extends { readonly name: string }>(
  items: Iterable<Item>,
  toValue: (item: Item) => Steps<unknown>,
): Generator<Step, undefined> {
  for (const item of items) {
    const value = yield* toValue(item);
    yield value === undefined ? undefined : [item.name, lazyIfLarge(value)];
  }
}

interface OpenLevel {
  readonly members: Iterator<Step>;
  readonly brackets: string;
  /** Line break and indentation. Empty for compact text. */
  readonly lineStart: string;
  readonly memberStart: string;
  isEmpty: boolean;
}

/** With `pretty`, the text has line breaks, also at the end. */
export function* jsonPieces(value: unknown, pretty: boolean): Generator<Piece, undefined> {
  const lineStart = pretty ? "\n" : "";
  if (value instanceof LazyJson) yield* lazyJsonPieces(value, lineStart);
  else yield textOf(value, lineStart);
  if (pretty) yield "\n";
}

/**
 * Writes nested values with a stack of the objects and arrays that are still open (`levels`).
 * Recursive generators would be slower, because each piece would pass through all of them.
 */
function* lazyJsonPieces(whole: LazyJson, lineStart: string): Generator<Piece, undefined> {
  const levels = [levelOf(whole, lineStart)];
  /** Punctuation before the next value. */
  let text = whole.brackets.charAt(0);
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    const next = level.members.next();
    if (next.done === true) {
      yield `${text}${level.isEmpty ? "" : level.lineStart}${level.brackets.charAt(1)}`;
      text = "";
      levels.pop();
      continue;
    }
    const member = next.value;
    if (member === undefined) {
      yield "";
      continue;
    }
    const { memberStart } = level;
    text += level.isEmpty ? memberStart : `,${memberStart}`;
    level.isEmpty = false;
    if (member instanceof TextRun) {
      const line = member.line();
      if (typeof line === "string") {
        yield text + line;
      } else {
        yield text;
        yield line;
      }
      text = "";
      continue;
    }
    const [name, value] = member;
    if (level.brackets === "{}") text += `${JSON.stringify(name)}:${memberStart === "" ? "" : " "}`;
    if (value instanceof LazyJson) {
      text += value.brackets.charAt(0);
      levels.push(levelOf(value, memberStart));
    } else {
      yield text + textOf(value, memberStart);
      text = "";
    }
  }
}

function levelOf(value: LazyJson, lineStart: string): OpenLevel {
  const { brackets } = value;
  const memberStart = lineStart === "" ? "" : `${lineStart}  `;
  const steps = lineStart === "" ? value.members : withoutRuns(value.members);
  return { members: steps[Symbol.iterator](), brackets, lineStart, memberStart, isEmpty: true };
}

export function* withoutRuns(steps: Iterable<Step>): Generator<Member | undefined, undefined> {
  for (const step of steps) {
    if (step instanceof TextRun) yield* step.members;
    else yield step;
  }
}

/** Returns the JSON text of the members, without whitespace and without the outer brackets. */
export function compactText(brackets: "{}" | "[]", members: Iterable<Member>): string {
  return [...lazyJsonPieces(new LazyJson(brackets, members), "")].join("").slice(1, -1);
}

function textOf(value: unknown, lineStart: string): string {
  if (lineStart === "") return JSON.stringify(value);
  return JSON.stringify(value, undefined, 2).replaceAll("\n", lineStart);
}

/** Strings are written as in JSON, which is valid YAML. */
export function* yamlPieces(value: unknown): Generator<string, undefined> {
  yield "---";
  yield* yamlValuePieces(value, { lineStart: "\n", isInList: false });
  yield "\n";
}

interface YamlPosition {
  /** Line break and indentation of the lines below the value. */
  readonly lineStart: string;
  /** True for a list item, whose first member is on the line of its `-`. */
  readonly isInList: boolean;
}

function* yamlValuePieces(value: unknown, position: YamlPosition): Generator<string, undefined> {
  const collection = collectionOf(value);
  if (collection === undefined) {
    yield ` ${scalar(value)}`;
    return undefined;
  }
  const isList = collection.brackets === "[]";
  const below: YamlPosition = { lineStart: `${position.lineStart}  `, isInList: isList };
  let prefix = position.isInList ? " " : position.lineStart;
  let isEmpty = true;
  for (const step of withoutRuns(collection.members)) {
    if (step === undefined) {
      yield "";
      continue;
    }
    const [name, member] = step;
    yield `${prefix}${isList ? "-" : keyText(name, position.lineStart)}`;
    yield* yamlValuePieces(member, below);
    prefix = position.lineStart;
    isEmpty = false;
  }
  if (isEmpty) yield ` ${collection.brackets}`;
}

export function collectionOf(value: unknown): LazyJson | undefined {
  if (value instanceof LazyJson) return value;
  if (!isJsonObject(value) && !Array.isArray(value)) return undefined;
  const all: readonly Member[] = Object.entries(value);
  const members = all.filter(([, member]) => member !== undefined);
  return new LazyJson(Array.isArray(value) ? "[]" : "{}", members);
}

/** Characters that are allowed in JSON strings, but not in YAML. */
const unprintable = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;

function scalar(value: unknown): string {
  return JSON.stringify(value).replace(unprintable, unicodeEscape);
}

/** Words that YAML reads as values, not as strings. */
const reserved: ReadonlySet<string> = new Set(
  ["true", "false", "null", "yes", "no", "on", "off", "y", "n"].flatMap((word) => [
    word,
    word.toUpperCase(),
    capitalized(word),
  ]),
);

/** YAML parsers read a key of more than 1024 characters only if `?` marks it. */
function keyText(name: string, lineStart: string): string {
  const text = nameText(name);
  return text.length > 1_000 ? `? ${text}${lineStart}:` : `${text}:`;
}

function nameText(name: string): string {
  return /^[A-Za-z_][\w.-]*$/.test(name) && !reserved.has(name) ? name : scalar(name);
}
