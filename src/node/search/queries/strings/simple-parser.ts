/**
 * Parses the text of `simple_query_string`. It has no syntax errors: an operator without a meaning
 * is skipped. Operators apply from left to right.
 */
import { atLeast, boolOf, noWords, type Query } from "../clause.js";
import { stringLevelsMax } from "../limits.js";
import { fieldError } from "../syntax.js";
import type { StringTerms } from "./string-terms.js";

type Role = "must" | "should";

/** The flag that enables each operator. */
const flagsOfSigns = new Map(
  Object.entries({
    "+": "and",
    "|": "or",
    "-": "not",
    '"': "phrase",
    "(": "precedence",
    ")": "precedence",
    "*": "prefix",
    "\\": "escape",
    " ": "whitespace",
    "\t": "whitespace",
    "\n": "whitespace",
    "\r": "whitespace",
  }),
);
const wordEnds = new Set('+|"() \t\n\r');

/** The clauses of one group. Each change of the operator nests the earlier clauses. */
class Chain<Leaf> {
  /** The operator before the next clause. */
  pending: Role | undefined;
  #role: Role | undefined;
  #clauses: Query<Leaf>[] = [];

  get clause(): Query<Leaf> {
    const clauses = this.#clauses;
    if (clauses.length < 2) return clauses[0] ?? noWords;
    return this.#role === "must" ? boolOf({ must: clauses }) : atLeast(1, clauses);
  }

  /** Returns true if the clause adds a level. */
  add(clause: Query<Leaf>, defaultRole: Role): boolean {
    const role = this.pending ?? defaultRole;
    const isNesting = role !== this.#role && this.#clauses.length > 1;
    if (isNesting) this.#clauses = [this.clause];
    this.#clauses.push(clause);
    this.#role = role;
    this.pending = undefined;
    return isNesting;
  }
}

export class SimpleParser<Leaf> {
  readonly #source: string;
  readonly #flags: ReadonlySet<string>;
  readonly #terms: StringTerms<Leaf>;
  /** The position of the closing parenthesis, by that of the opening one. */
  readonly #groupEnds = new Map<number, number>();
  #at = 0;

  constructor(source: string, flags: ReadonlySet<string>, terms: StringTerms<Leaf>) {
    this.#source = source;
    this.#flags = flags;
    this.#terms = terms;
    const open: number[] = [];
    for (let at = 0; at < source.length; at++) {
      const sign = this.#signAt(at);
      if (sign === "(") open.push(at);
      if (sign === ")") this.#groupEnds.set(open.pop() ?? -1, at);
      if (sign === "\\") at++;
    }
  }

  /** @throws RequestError if the query is too large, or does not fit a field */
  parse(): Query<Leaf> {
    return this.#source.trim() === "*" ? { is: "all" } : this.#list(this.#source.length, 0);
  }

  #list(end: number, outerLevel: number): Query<Leaf> {
    const chain = new Chain<Leaf>();
    let level = outerLevel;
    while (this.#at < end) {
      if (level > stringLevelsMax) {
        throw fieldError(`the query string has more than ${stringLevelsMax} levels; simplify it`);
      }
      let isNegated = false;
      for (; this.#signAt(this.#at) === "-"; this.#at++) isNegated = !isNegated;
      const clause = this.#at < end ? this.#next(chain, end, level) : noWords;
      if (clause === noWords) continue;
      const signed = isNegated
        ? boolOf<Leaf>({ should: [{ is: "all" }], mustNot: [clause] })
        : clause;
      if (chain.add(signed, this.#terms.defaultRole)) level++;
    }
    return chain.clause;
  }

  #next(chain: Chain<Leaf>, end: number, level: number): Query<Leaf> {
    const sign = this.#signAt(this.#at);
    if (!wordEnds.has(sign)) return this.#word(end);
    const groupEnd = this.#groupEnds.get(this.#at++);
    if (sign === "+") chain.pending ??= "must";
    if (sign === "|") chain.pending ??= "should";
    if (["()", '""'].includes(sign + this.#signAt(this.#at))) chain.pending = undefined;
    if (sign === '"') return this.#phrase(end);
    if (groupEnd === undefined) return noWords;
    const clause = this.#list(groupEnd, level + 1);
    this.#at = groupEnd + 1;
    return clause;
  }

  #phrase(end: number): Query<Leaf> {
    const start = this.#at;
    const { text } = this.#readUntil(end, (sign) => sign === '"');
    if (this.#at >= end) {
      this.#at = start;
      return noWords;
    }
    this.#at++;
    if (text === "") return noWords;
    return this.#terms.phrase(undefined, text, this.#isAtTilde("near") ? this.#distance(end) : 0);
  }

  #word(end: number): Query<Leaf> {
    const start = this.#at;
    const isAtDistance = (): boolean => this.#at > start && this.#isAtTilde("fuzzy");
    const { text, lastSign } = this.#readUntil(end, (sign) => wordEnds.has(sign) || isAtDistance());
    if (text === "") return noWords;
    if (isAtDistance()) {
      const editsCount = this.#distance(end);
      if (editsCount > 0) return this.#terms.fuzzy(undefined, text, String(editsCount));
    } else if (lastSign === "*" && text.length > 1) {
      return this.#terms.prefix(undefined, text.slice(0, -1));
    }
    return this.#terms.text(undefined, text);
  }

  /** Reads a tilde and its number. */
  #distance(end: number): number {
    const start = ++this.#at;
    while (this.#at < end && !wordEnds.has(this.#signAt(this.#at))) this.#at++;
    const digits = this.#source.slice(start, this.#at) || "2";
    return /^\d{1,9}$/.test(digits) ? Number(digits) : 0;
  }

  /** Returns the text without its escapes. */
  #readUntil(end: number, isEnd: (sign: string) => boolean): { text: string; lastSign: string } {
    let [text, lastSign] = ["", ""];
    for (; this.#at < end && !isEnd(this.#signAt(this.#at)); this.#at++) {
      lastSign = this.#signAt(this.#at);
      if (lastSign === "\\") this.#at++;
      text += this.#source.charAt(this.#at);
    }
    return { text, lastSign };
  }

  #isAtTilde(flag: string): boolean {
    return this.#source[this.#at] === "~" && this.#flags.has(flag);
  }

  /** Returns an empty text for a character that is no enabled operator. */
  #signAt(at: number): string {
    const character = this.#source.charAt(at);
    return this.#flags.has(flagsOfSigns.get(character) ?? "") ? character : "";
  }
}
