/** Parses the part of Java's regular expressions that an automaton can match. */
import { invalidValue } from "../request-error.js";
import { type CharacterSet, complementOf, setOf, withBothCases } from "./character-sets.js";
import { groupLevelsMax, javaPatternLengthMax } from "./limits.js";

export type Part =
  | { readonly is: "set"; readonly set: CharacterSet }
  | { readonly is: "sequence" | "choice"; readonly parts: readonly Part[] }
  | Repetition;

export interface Repetition {
  readonly is: "repetition";
  readonly part: Part;
  readonly min: number;
  readonly max: number;
  readonly isLazy: boolean;
}

export interface JavaOptions {
  /** Applies only to ASCII letters. */
  readonly ignoresCase: boolean;
  readonly dotMatchesAll: boolean;
  /** Returns the characters of a Unicode category, such as `L`. */
  readonly categoryOf: (name: string) => CharacterSet | undefined;
}

/** Ranges for `setOf`, by the letter after a backslash or by the name in `\p{...}`. */
const namedClasses: ReadonlyMap<string, string> = new Map(
  Object.entries({
    d: "09",
    s: "\t\r  ",
    w: "azAZ09__",
    Lower: "az",
    Upper: "AZ",
    Alpha: "azAZ",
    Digit: "09",
    Alnum: "azAZ09",
    Punct: "!/:@[`{~",
    Blank: "\t\t  ",
    Space: "\t\r  ",
    XDigit: "09afAF",
    ASCII: "\0\x7f",
  }),
);
const controls: ReadonlyMap<string, number> = new Map(
  Object.entries({ a: 7, t: 9, n: 10, f: 12, r: 13, e: 27 }),
);
const lineEnds = "\n\n\r\r\x85\x85\u2028\u2029";

/** @throws RequestError whose message is a noun phrase for the unsupported syntax */
export function parseJavaPattern(source: string, options: JavaOptions): Part {
  if (source.length > javaPatternLengthMax) {
    throw invalidValue(`the characters after the first ${javaPatternLengthMax}`);
  }
  const parser = source.startsWith("(?i)")
    ? new JavaParser(source.slice(4), { ...options, ignoresCase: true })
    : new JavaParser(source, options);
  return parser.parse();
}

function matchesEmpty(part: Part): boolean {
  if (part.is === "set") return false;
  if (part.is === "repetition") return part.min === 0 || matchesEmpty(part.part);
  return part.is === "choice" ? part.parts.some(matchesEmpty) : part.parts.every(matchesEmpty);
}

class JavaParser {
  readonly #source: string;
  readonly #options: JavaOptions;
  /** A category has hundreds of ranges, so all its uses share one set. */
  readonly #namedSets = new Map<string | undefined, CharacterSet>();
  #at = 0;
  #level = 0;

  constructor(source: string, options: JavaOptions) {
    this.#source = source;
    this.#options = options;
  }

  parse(): Part {
    const part = this.#choice();
    this.#reject(/\)/y, "the unmatched parenthesis");
    return part;
  }

  #choice(): Part {
    const parts = [this.#sequence()];
    while (this.#take(/\|/y)) parts.push(this.#sequence());
    return { is: "choice", parts };
  }

  #sequence(): Part {
    const parts: Part[] = [];
    while (!this.#take(/(?=[|)]|$)/y)) parts.push(this.#repetition(this.#atom()));
    return { is: "sequence", parts };
  }

  #repetition(part: Part): Part {
    const [sign, low, high = low] = this.#take(/[?*+]|\{(\d{1,9})(?:,(\d{0,9}))?\}/y) ?? [];
    if (sign === undefined) return part;
    const min = Number(low ?? sign === "+");
    const max = sign === "?" ? 1 : Number(high || Infinity);
    if (min > max) throw invalidValue(`the reversed counts [${sign}]`);
    // Java has special rules for an iteration that matches no character.
    if (max > 1 && matchesEmpty(part)) throw invalidValue(`the repeated optional part`);
    this.#reject(/\+/y, "the possessive quantifier");
    return { is: "repetition", part, min, max, isLazy: this.#take(/\?/y) !== undefined };
  }

  #atom(): Part {
    this.#reject(/\(\?<?[=!]/y, "the lookaround");
    this.#reject(/\\[1-9k]/y, "the back reference");
    this.#reject(/[$^]|\\[bBAGzZ]/y, "the anchor");
    this.#reject(/[?*+{]/y, "the misplaced quantifier");
    if (this.#take(/\((?:\?:|\?<[a-zA-Z][a-zA-Z\d]*>|(?!\?))/y)) return this.#group();
    this.#reject(/\(\?.?/y, "the special group");
    if (this.#take(/\[/y)) return { is: "set", set: this.#class() };
    if (this.#take(/\./y)) {
      return { is: "set", set: complementOf(setOf(this.#options.dotMatchesAll ? "" : lineEnds)) };
    }
    return { is: "set", set: this.#namedClass() ?? this.#range(false) };
  }

  #group(): Part {
    if (++this.#level > groupLevelsMax)
      throw invalidValue(`more than ${groupLevelsMax} open groups`);
    const part = this.#choice();
    if (!this.#take(/\)/y)) throw invalidValue("the unclosed group");
    this.#level--;
    return part;
  }

  #class(): CharacterSet {
    const isNegated = this.#take(/\^/y) !== undefined;
    const members = new Set<CharacterSet>();
    do {
      this.#reject(/\[|&&/y, "the nested class");
      members.add(this.#namedClass() ?? this.#range(true));
    } while (!this.#take(/\]/y));
    const set = [...members].flat();
    return isNegated ? complementOf(set) : set;
  }

  #namedClass(): CharacterSet | undefined {
    const found = this.#take(/\\(?:([dsw])|(p)(?:\{(\w*)\}|(\w)))/iy);
    if (found === undefined) return undefined;
    const set = this.#namedSets.get(found[0]) ?? this.#namedSetOf(found);
    this.#namedSets.set(found[0], set);
    return set;
  }

  #namedSetOf(found: readonly (string | undefined)[]): CharacterSet {
    const letter = found[1] ?? found[2] ?? "";
    const property = found[3] ?? found[4];
    const ranges =
      property?.length === 1 ? undefined : namedClasses.get(property ?? letter.toLowerCase());
    const set = ranges === undefined ? this.#options.categoryOf(property ?? "") : setOf(ranges);
    if (set === undefined) throw invalidValue(`the class [${found[0]}]`);
    return letter === letter.toLowerCase() ? this.#cased(set) : complementOf(this.#cased(set));
  }

  #range(isInClass: boolean): CharacterSet {
    const first = this.#character();
    const last = isInClass && this.#take(/-(?![[\]])/y) ? this.#character() : first;
    if (first > last) throw invalidValue("the reversed range");
    return this.#cased([[first, last + 1]]);
  }

  #character(): number {
    const pair = this.#take(/\\u([dD][89abAB][\da-fA-F]{2})\\u([dD][c-fC-F][\da-fA-F]{2})/y);
    if (pair !== undefined) {
      const units = pair.slice(1).map((digits = "") => parseInt(digits, 16));
      return String.fromCharCode(...units).codePointAt(0) ?? 0;
    }
    const hex = this.#take(/\\(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|x\{([\da-fA-F]{1,5})\})/y);
    if (hex !== undefined) return parseInt(hex.slice(1).join(""), 16);
    const control = controls.get(this.#take(/\\([atnfre])/y)?.[1] ?? "");
    if (control !== undefined) return control;
    this.#reject(/\\[a-zA-Z\d]/y, "the escape");
    const code = this.#take(/\\.|[^\\]/suy)?.[0]
      ?.replace(/^\\/, "")
      .codePointAt(0);
    if (code === undefined) throw invalidValue("the incomplete end");
    return code;
  }

  #cased(set: CharacterSet): CharacterSet {
    return this.#options.ignoresCase ? withBothCases(set) : set;
  }

  #reject(syntax: RegExp, name: string): void {
    const found = this.#take(syntax);
    if (found !== undefined) throw invalidValue(`${name} [${found[0]}]`);
  }

  /** Returns the match and the groups of a sticky pattern. */
  #take(syntax: RegExp): readonly (string | undefined)[] | undefined {
    syntax.lastIndex = this.#at;
    const found = syntax.exec(this.#source);
    if (found !== null) this.#at = syntax.lastIndex;
    return found ?? undefined;
  }
}
