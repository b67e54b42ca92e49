/** Regular expressions in the syntax of Lucene. They always match a whole text. */
import { preview, RequestError } from "../request-error.js";
import { type Automaton, compiled, parsedAutomaton } from "./automaton.js";
import type { PatternOptions, TextPattern } from "./automaton.js";
import type { Expression, Expressions } from "./expressions.js";
import { groupLevelsMax } from "./limits.js";

export interface RegexpOptions extends PatternOptions {
  /** The operators among `&~#@<` that count as plain characters. */
  readonly disabledOperators?: string | undefined;
}

/** Each range is its first and its last character. */
const namedClasses: ReadonlyMap<string, readonly string[]> = new Map([
  ["d", ["09"]],
  ["s", ["  ", "\t\n", "\r\r"]],
  ["w", ["az", "AZ", "09", "__"]],
]);

/** @throws RequestError if the pattern is invalid or too complex */
export function regexpPatternOf(source: string, options: RegexpOptions = {}): TextPattern {
  return compiled(source, options, (expressions) =>
    new RegexpParser(source, expressions, options.disabledOperators ?? "").parse(),
  );
}

/** @throws RequestError if the pattern is invalid or too complex */
export function regexpAutomatonOf(source: string, options: PatternOptions): Automaton {
  return parsedAutomaton(source, options, (expressions) =>
    new RegexpParser(source, expressions, "").parse(),
  );
}

class RegexpParser {
  readonly #source: string;
  readonly #build: Expressions;
  readonly #disabled: string;
  #at = 0;
  #level = 0;

  constructor(source: string, expressions: Expressions, disabled: string) {
    this.#source = source;
    this.#build = expressions;
    this.#disabled = disabled;
  }

  parse(): Expression {
    const expression = this.#source === "" ? this.#build.empty : this.#union();
    if (!this.#isAtEnd()) throw this.#error("its end");
    return expression;
  }

  #union(): Expression {
    const operands = [this.#intersection()];
    while (this.#take("|")) operands.push(this.#intersection());
    return this.#build.union(operands);
  }

  #intersection(): Expression {
    const operands = [this.#sequence()];
    while (this.#take("&")) operands.push(this.#sequence());
    return this.#build.intersection(operands);
  }

  #sequence(): Expression {
    const parts = [this.#repetition()];
    while (!this.#isAtEnd() && ![")", "|", "&"].some((sign) => this.#isAt(sign))) {
      parts.push(this.#repetition());
    }
    return this.#build.sequence(parts);
  }

  #repetition(): Expression {
    let isComplement = false;
    while (this.#take("~")) isComplement = !isComplement;
    let result = isComplement ? this.#build.complement(this.#atom()) : this.#atom();
    for (let counts = this.#counts(); counts !== undefined; counts = this.#counts()) {
      result = this.#build.repetition(result, ...counts);
    }
    return result;
  }

  #counts(): [min: number, max: number] | undefined {
    if (this.#take("?")) return [0, 1];
    if (this.#take("*")) return [0, Infinity];
    if (this.#take("+")) return [1, Infinity];
    if (!this.#take("{")) return undefined;
    const [min, max = min] = this.#read(/(\d{1,9})(?:,(\d{0,9}))?\}/y, "counts such as {2,5}");
    if (max === "") return [Number(min), Infinity];
    if (Number(min) > Number(max)) throw this.#error("the lower count first");
    return [Number(min), Number(max)];
  }

  #atom(): Expression {
    const build = this.#build;
    if (this.#take(".")) return build.anyCharacter;
    if (this.#take("#")) return build.nothing;
    if (this.#take("@")) return build.anyText;
    if (this.#take("(")) return this.#group();
    if (this.#take("[")) return this.#class();
    if (this.#take("<")) return this.#interval();
    if (!this.#take('"')) return this.#namedClass() ?? build.character(this.#character());
    const [text = ""] = this.#read(/([^"]*)"/y, "a closing quote");
    return build.sequence(Array.from(text, (character) => build.character(character)));
  }

  #group(): Expression {
    if (this.#take(")")) return this.#build.empty;
    if (++this.#level > groupLevelsMax) throw this.#error(`at most ${groupLevelsMax} open groups`);
    const inner = this.#union();
    this.#read(/\)/y, "a closing parenthesis");
    this.#level--;
    return inner;
  }

  #class(): Expression {
    const isNegated = this.#take("^");
    const members: Expression[] = [];
    do {
      if (this.#isAtEnd()) throw this.#error("a closing bracket");
      members.push(this.#namedClass() ?? this.#range());
    } while (!this.#take("]"));
    return this.#oneOf(members, isNegated);
  }

  #range(): Expression {
    const first = this.#character();
    if (!this.#take("-")) return this.#build.character(first);
    const last = this.#character();
    if ((first.codePointAt(0) ?? 0) > (last.codePointAt(0) ?? 0)) {
      throw this.#error("the lower character first");
    }
    return this.#build.range(first, last);
  }

  #namedClass(): Expression | undefined {
    const letter = this.#source.charAt(this.#at + 1);
    if (!this.#isAt("\\") || !/[a-zA-Z]/.test(letter)) return undefined;
    const ranges = namedClasses.get(letter.toLowerCase());
    if (ranges === undefined) throw this.#error("one of \\d, \\D, \\s, \\S, \\w and \\W");
    this.#at += 2;
    const members = ranges.map((range) => this.#build.range(range.charAt(0), range.charAt(1)));
    return this.#oneOf(members, !namedClasses.has(letter));
  }

  #oneOf(members: readonly Expression[], isNegated: boolean): Expression {
    const build = this.#build;
    const union = build.union(members);
    return isNegated ? build.intersection([build.anyCharacter, build.complement(union)]) : union;
  }

  /** Bounds of equal length require that length. Others allow any number of leading zeros. */
  #interval(): Expression {
    const build = this.#build;
    const bounds = this.#read(/(\d{1,10})-(\d{1,10})>/y, "an interval such as <1-20>");
    const [low = "", high = ""] = bounds.sort((one, other) => Number(one) - Number(other));
    if (low.length === high.length) return this.#digitsBetween(low, high);
    const [min, max] = [String(Number(low)), String(Number(high))];
    const choices: Expression[] = [];
    for (let { length } = min; length <= max.length; length++) {
      const last = length === max.length ? max : "9".repeat(length);
      choices.push(this.#digitsBetween(min.padStart(length, "0"), last));
    }
    const zeros = build.repetition(build.character("0"), 0, Infinity);
    return build.sequence([zeros, build.union(choices)]);
  }

  /** Both bounds must have the same length. */
  #digitsBetween(low: string, high: string): Expression {
    const build = this.#build;
    const { length } = low;
    if (/^0*-9*$/.test(`${low}-${high}`)) {
      return build.repetition(build.range("0", "9"), length, length);
    }
    const [first, last] = [Number(low[0]), Number(high[0])];
    const choices: Expression[] = [];
    for (let digit = first; digit <= last; digit++) {
      const rest = this.#digitsBetween(
        digit === first ? low.slice(1) : "0".repeat(length - 1),
        digit === last ? high.slice(1) : "9".repeat(length - 1),
      );
      choices.push(build.sequence([build.character(String(digit)), rest]));
    }
    return build.union(choices);
  }

  #character(): string {
    this.#take("\\");
    return this.#read(/(.)/suy, "a character")[0] ?? "";
  }

  /** Returns the groups of a sticky pattern. */
  #read(syntax: RegExp, expected: string): (string | undefined)[] {
    syntax.lastIndex = this.#at;
    const found = syntax.exec(this.#source);
    if (found === null) throw this.#error(expected);
    this.#at = syntax.lastIndex;
    return found.slice(1);
  }

  #take(sign: string): boolean {
    const isFound = this.#isAt(sign);
    if (isFound) this.#at++;
    return isFound;
  }

  #isAt(sign: string): boolean {
    return this.#source[this.#at] === sign && !this.#disabled.includes(sign);
  }

  #isAtEnd(): boolean {
    return this.#at >= this.#source.length;
  }

  #error(expected: string): RequestError {
    return new RequestError(
      "query_shard_exception",
      `invalid regular expression [${preview(this.#source)}]: ` +
        `expected ${expected} at position ${this.#at}`,
    );
  }
}
