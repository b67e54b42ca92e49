/**
 * Finds the first error in JSON that a person or a client wrote, with its position and a remedy.
 * `JSON.parse` names no position for most errors, and accepts an object that has a key twice.
 */
import { commentEnd } from "./json-values.js";
import { runToEnd, type Steps } from "./steps.js";

export interface JsonFault {
  /** `line` and `column` are counted from 1. */
  readonly line: number;
  readonly column: number;
  readonly text: string;
  /** True if the error is inside a nested object or array, not directly in the outermost one. */
  readonly isNested: boolean;
}

export function faultText({ line, column, text }: Omit<JsonFault, "isNested">): string {
  return `line ${String(line)}, column ${String(column)}: ${text}`;
}

/** True if the text could become valid with more characters at its end. */
export function isEarlyEnd({ text }: JsonFault): boolean {
  return /^(?:the text ends|the text is empty|a (?:string|comment) has no end)/.test(text);
}

export function longNumberText(lengthMax: number): string {
  return `a number has more than ${String(lengthMax)} characters; send it as a string`;
}

type Expected = "value" | "value or ]" | "key" | "key or }" | "colon" | "comma" | "end";

interface OpenBracket {
  readonly start: number;
  /** Position in the text of each key that this object has so far, or undefined for an array. */
  readonly keys: Map<string, number> | undefined;
}

const remediesByWord: ReadonlyMap<string, string> = new Map([
  ["/", "remove the comment"],
  ["#", "remove the comment"],
  ["'", 'put strings in `"`'],
]);

const space = /[ \t\r\n]*/y;
/** The number of escapes is limited, because each takes space on the stack of the matcher. */
const stringPart = /[^"\\\0-\x1f]*(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})[^"\\\0-\x1f]*){0,256}/y;
const scalar = /(?:-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?|true|false|null)(?![\w.+-])/y;

/**
 * Returns undefined exactly if `JSON.parse` accepts `text`, no object has a key twice, and objects
 * and arrays nest at most `levelsMax` deep.
 */
export function findJsonFault(text: string, levelsMax: number): JsonFault | undefined {
  const rules = { levelsMax, numberLengthMax: Infinity, allowsComments: false };
  return runToEnd(jsonFaultSteps(text, rules));
}

export interface JsonRules {
  readonly levelsMax: number;
  readonly numberLengthMax: number;
  /** True if comments with one or two slashes, as in JavaScript, count as whitespace. */
  readonly allowsComments: boolean;
}

/** Like {@link findJsonFault}, in steps and with more rules. */
export function* jsonFaultSteps(text: string, rules: JsonRules): Steps<JsonFault | undefined> {
  const scan = new Scan(text, rules);
  while (!scan.isAtEnd) {
    const fault = scan.read(tokensPerStepCount);
    if (fault !== undefined) return fault;
    yield;
  }
  return scan.faultAtEnd();
}

export const tokensPerStepCount = 512;

class Scan {
  readonly #text: string;
  readonly #rules: JsonRules;
  readonly #levels: OpenBracket[] = [];
  #expected: Expected = "value";
  #at = 0;
  #isAfterComma = false;

  constructor(text: string, rules: JsonRules) {
    this.#text = text;
    this.#rules = rules;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#text.length;
  }

  read(tokensCount: number): JsonFault | undefined {
    for (let left = tokensCount; left > 0; left -= 1) {
      this.#at = endOf(space, this.#text, this.#at) ?? this.#at;
      if (this.isAtEnd) break;
      const character = this.#text.charAt(this.#at);
      const result = this.#token(character);
      if (typeof result !== "number") return result;
      if (character !== "/") this.#isAfterComma = character === ",";
      this.#at = result;
    }
    return undefined;
  }

  faultAtEnd(): JsonFault | undefined {
    if (this.#expected === "end") return undefined;
    const open = this.#levels.at(-1);
    if (open === undefined) return this.#fault("the text is empty; write a value");
    const [bracket, closing] = open.keys === undefined ? ["[", "]"] : ["{", "}"];
    return this.#fault(
      `the text ends, but the \`${bracket}\` at ${positionText(this.#text, open.start)} is still ` +
        `open; complete the text and close it with \`${closing}\``,
    );
  }

  /** Like `#open`, `#close` and `#string`, returns the position after the token, or a fault. */
  #token(character: string): number | JsonFault {
    switch (character) {
      case "{":
      case "[":
        return this.#open(character);
      case "}":
      case "]":
        return this.#close(character);
      case ",":
        if (this.#expected !== "comma" || this.#levels.length === 0) return this.#unexpected();
        this.#expected = this.#levels.at(-1)?.keys === undefined ? "value" : "key";
        return this.#at + 1;
      case ":":
        if (this.#expected !== "colon") return this.#unexpected();
        this.#expected = "value";
        return this.#at + 1;
      case '"':
        return this.#string();
      case "/":
        return this.#comment();
      default:
        return this.#scalar();
    }
  }

  #comment(): number | JsonFault {
    if (!this.#rules.allowsComments) return this.#unexpected();
    return (
      commentEnd(this.#text, this.#at) ??
      this.#fault(
        this.#text.startsWith("/*", this.#at)
          ? "a comment has no end; add the closing `*/`"
          : "unexpected `/`; start a comment with `//` or `/*`",
      )
    );
  }

  #scalar(): number | JsonFault {
    const end = endOf(scalar, this.#text, this.#at);
    if (end === undefined || !this.#expectsValue()) return this.#unexpected();
    const { numberLengthMax } = this.#rules;
    if (end - this.#at > numberLengthMax) return this.#fault(longNumberText(numberLengthMax));
    this.#expected = this.#afterValue();
    return end;
  }

  #open(bracket: "{" | "["): number | JsonFault {
    if (!this.#expectsValue()) return this.#unexpected();
    if (this.#levels.length >= this.#rules.levelsMax) {
      return this.#fault(`it nests deeper than ${String(this.#rules.levelsMax)} levels; use fewer`);
    }
    const keys = bracket === "{" ? new Map<string, number>() : undefined;
    this.#levels.push({ start: this.#at, keys });
    this.#expected = keys === undefined ? "value or ]" : "key or }";
    return this.#at + 1;
  }

  #close(bracket: "}" | "]"): number | JsonFault {
    const isObject = this.#levels.at(-1)?.keys !== undefined;
    const isEmpty = this.#expected === (isObject ? "key or }" : "value or ]");
    const isEnd = this.#levels.length > 0 && (isEmpty || this.#expected === "comma");
    if (!isEnd || isObject !== (bracket === "}")) return this.#unexpected();
    this.#levels.pop();
    this.#expected = this.#afterValue();
    return this.#at + 1;
  }

  #string(): number | JsonFault {
    const end = stringEnd(this.#text, this.#at + 1);
    if (this.#text.charAt(end) !== '"') return this.#brokenString(end);
    if (this.#expectsValue()) {
      this.#expected = this.#afterValue();
      return end + 1;
    }
    const keys = this.#levels.at(-1)?.keys;
    if (keys === undefined || !this.#expected.startsWith("key")) return this.#unexpected();
    const quoted = this.#text.slice(this.#at, end + 1);
    const key = quoted.includes("\\") ? (JSON.parse(quoted) as string) : quoted.slice(1, -1);
    const first = keys.get(key);
    if (first !== undefined) {
      return this.#fault(
        `the key [${shortened(key)}] appears twice in one object, first at ` +
          `${positionText(this.#text, first)}; remove one of them`,
      );
    }
    keys.set(key, this.#at);
    this.#expected = "colon";
    return end + 1;
  }

  #expectsValue(): boolean {
    return this.#expected === "value" || this.#expected === "value or ]";
  }

  #afterValue(): Expected {
    return this.#levels.length === 0 ? "end" : "comma";
  }

  /** `end` is the position of the first character that cannot be part of the string. */
  #brokenString(end: number): JsonFault {
    if (end >= this.#text.length) return this.#fault('a string has no end; add the closing `"`');
    this.#at = end;
    if (this.#text.charAt(end) === "\\") {
      return this.#fault(
        `unexpected \`${this.#text.slice(end, end + 2)}\`; write \`\\\` as \`\\\\\``,
      );
    }
    const code = JSON.stringify(this.#text.charAt(end)).slice(1, -1);
    return this.#fault(`a string has a control character; write it as \`${code}\``);
  }

  #unexpected(): JsonFault {
    const rest = this.#text.slice(this.#at, this.#at + 100);
    const word = /^(?:[\w.+-]+|[^])/u.exec(rest)?.[0] ?? "";
    return this.#fault(`unexpected \`${shortened(word)}\`; ${this.#remedy(word)}`);
  }

  #remedy(word: string): string {
    if (/^[\]},]/.test(word) && this.#isAfterComma) return "remove the comma before it";
    return remediesByWord.get(word) ?? this.#remedyForExpected(word);
  }

  #remedyForExpected(word: string): string {
    switch (this.#expected) {
      case "value":
      case "value or ]":
        if (/^[-+.\d]/.test(word)) return "write numbers as in `-1.5` or `2e3`";
        return /^\W/.test(word) ? "write a value before it" : "write strings in double quotes";
      case "key":
      case "key or }":
        return "write a key in double quotes";
      case "colon":
        return "write `:` between a key and its value";
      case "comma": {
        const closing = this.#levels.at(-1)?.keys === undefined ? "]" : "}";
        return `write \`,\` or \`${closing}\` before it`;
      }
      case "end":
        return "remove everything after the first value";
    }
  }

  #fault(text: string): JsonFault {
    return { ...lineAndColumn(this.#text, this.#at), text, isNested: this.#levels.length > 1 };
  }
}

function endOf(pattern: RegExp, text: string, start: number): number | undefined {
  pattern.lastIndex = start;
  return pattern.test(text) ? pattern.lastIndex : undefined;
}

/** Returns the position of the first character from `start` on that cannot be inside a string. */
function stringEnd(text: string, start: number): number {
  for (let at = start; ;) {
    const end = endOf(stringPart, text, at) ?? at;
    if (end === at || text[end] !== "\\") return end;
    at = end;
  }
}

function lineAndColumn(
  text: string,
  at: number,
): { readonly line: number; readonly column: number } {
  let line = 1;
  let lineStart = 0;
  for (let position = 0; position < at; position += 1) {
    if (text[position] !== "\n") continue;
    line += 1;
    lineStart = position + 1;
  }
  return { line, column: at - lineStart + 1 };
}

function positionText(text: string, at: number): string {
  const { line, column } = lineAndColumn(text, at);
  return `line ${String(line)}, column ${String(column)}`;
}

function shortened(text: string): string {
  return text.length > 100 ? `${text.slice(0, 100)}…` : text;
}
