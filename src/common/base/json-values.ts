/**
 * Builds the value of a valid JSON text in steps. `JSON.parse` cannot pause, and it is more than
 * ten times slower if it has to report the digits of numbers.
 */
import { manyKeysCount, rememberKeys, setMember } from "./large-json.js";
import type { Steps } from "./steps.js";

type Collection = unknown[] | Record<string, unknown>;

interface Level {
  readonly collection: Collection;
  /** Empty for an array. */
  readonly keys: string[];
}

const tokensPerStepCount = 512;
const numberRest = /[\d.eE+-]*/y;
const lineRest = /[^\r\n]*/y;

/**
 * Returns the position after the comment that starts at `start`, or undefined if no complete comment
 * starts there.
 */
export function commentEnd(text: string, start: number): number | undefined {
  if (text.startsWith("//", start)) return matchEnd(lineRest, text, start);
  const end = text.startsWith("/*", start) ? text.indexOf("*/", start + 2) : -1;
  return end < 0 ? undefined : end + 2;
}

/**
 * `text` must be valid JSON, apart from comments.
 *
 * @param numberOf - converts the text of each number to its value.
 */
export function* jsonValueSteps(text: string, numberOf: (text: string) => unknown): Steps<unknown> {
  const builder = new ValueBuilder(text, numberOf);
  while (builder.read(tokensPerStepCount)) yield;
  return builder.value;
}

class ValueBuilder {
  readonly #text: string;
  readonly #numberOf: (text: string) => unknown;
  readonly #root: unknown[] = [];
  readonly #parents: Level[] = [];
  #current: Level = { collection: this.#root, keys: [] };
  /** Key of the next value. Undefined in an array, and before the key is read. */
  #key: string | undefined;
  #at = 0;

  constructor(text: string, numberOf: (text: string) => unknown) {
    this.#text = text;
    this.#numberOf = numberOf;
  }

  get value(): unknown {
    return this.#root[0];
  }

  /** Returns false at the end of the text. */
  read(tokensCount: number): boolean {
    const { length } = this.#text;
    for (let left = tokensCount; left > 0 && this.#at < length; left -= 1) {
      this.#at = this.#token(this.#at);
    }
    return this.#at < length;
  }

  /** Like the other methods with a parameter `start`, returns the position after the token. */
  #token(start: number): number {
    const character = this.#text[start];
    switch (character) {
      case '"':
        return this.#string(start);
      case "{":
      case "[": {
        const collection = character === "{" ? {} : [];
        this.#add(collection);
        this.#parents.push(this.#current);
        this.#current = { collection, keys: [] };
        return start + 1;
      }
      case "}":
      case "]":
        this.#current = this.#parents.pop() ?? this.#current;
        return start + 1;
      case ",":
      case ":":
        return start + 1;
      case "/":
        return commentEnd(this.#text, start) ?? this.#text.length;
      default:
        return this.#text.charCodeAt(start) <= 32 ? start + 1 : this.#scalar(start);
    }
  }

  #scalar(start: number): number {
    const character = this.#text[start];
    if (character === "t" || character === "f" || character === "n") {
      this.#add(character === "n" ? null : character === "t");
      return start + (character === "f" ? 5 : 4);
    }
    const end = matchEnd(numberRest, this.#text, start);
    this.#add(this.#numberOf(this.#text.slice(start, end)));
    return end;
  }

  #string(start: number): number {
    const text = this.#text;
    let end = text.indexOf('"', start + 1);
    while (isEscaped(text, end)) end = text.indexOf('"', end + 1);
    // `JSON.parse` copies the characters. A slice would keep the whole text in memory.
    const value = JSON.parse(text.slice(start, end + 1)) as string;
    if (this.#key === undefined && !Array.isArray(this.#current.collection)) this.#key = value;
    else this.#add(value);
    return end + 1;
  }

  #add(value: unknown): void {
    const { collection, keys } = this.#current;
    const key = this.#key ?? "";
    this.#key = undefined;
    if (Array.isArray(collection)) {
      collection.push(value);
      return;
    }
    if (!Object.hasOwn(collection, key)) keys.push(key);
    if (keys.length === manyKeysCount) rememberKeys(collection, keys);
    setMember(collection, key, value);
  }
}

function isEscaped(text: string, position: number): boolean {
  let start = position;
  while (text[start - 1] === "\\") start -= 1;
  return (position - start) % 2 === 1;
}

function matchEnd(pattern: RegExp, text: string, start: number): number {
  pattern.lastIndex = start;
  pattern.test(text);
  return pattern.lastIndex;
}
