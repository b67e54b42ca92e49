/**
 * Parses the text of `query_string`. As in Lucene, `AND` and `OR` have no precedence: they only
 * make the clauses beside them required or optional.
 */
import { preview, type RequestError } from "../../request-error.js";
import { boolOf, boosted, type Comparison, isBool, noWords, type Query } from "../clause.js";
import { stringLevelsMax } from "../limits.js";
import { boostOf } from "../query-type.js";
import type { Field, StringTerms } from "./string-terms.js";
import { stringError, type Token, type TokenKind, tokensOf, unescaped } from "./tokens.js";

interface Member<Leaf> {
  readonly clause: Query<Leaf>;
  role: "must" | "should" | "mustNot";
}

export class LuceneParser<Leaf> {
  readonly #source: string;
  readonly #tokens: readonly Token[];
  readonly #terms: StringTerms<Leaf>;
  #at = 0;
  #level = 0;

  /** @throws RequestError */
  constructor(source: string, terms: StringTerms<Leaf>) {
    this.#source = source;
    this.#tokens = tokensOf(source);
    this.#terms = terms;
  }

  /** @throws RequestError */
  parse(): Query<Leaf> {
    const clause = this.#tokens.length === 0 ? noWords : this.#list(undefined);
    if (this.#peek().kind !== "end") throw this.#error("the end");
    return clause;
  }

  #list(field: Field): Query<Leaf> {
    const members: Member<Leaf>[] = [];
    const start = this.#at;
    let first: Query<Leaf> = noWords;
    do {
      const isFirst = this.#at === start;
      const isUnsigned = !this.#isSign(0, "+", "-");
      const hasWords = this.#isPlainWord(0) && this.#isPlainWord(1);
      const clause = hasWords
        ? this.#addWords(members, field)
        : this.#addClause(members, field, isFirst);
      if (isFirst && isUnsigned) first = clause;
    } while (this.#peek().kind !== "end" && !this.#isSign(0, ")"));
    return members.length === 1 && first !== noWords ? first : joined(members);
  }

  /** Words without operators between them are analyzed together. */
  #addWords(members: Member<Leaf>[], field: Field): Query<Leaf> {
    const words: string[] = [];
    for (; this.#isPlainWord(0); this.#at++) words.push(unescaped(this.#peek().text));
    const whole = this.#text(field, words.join(" "));
    const hasParts = isBool(whole) && whole.mustNot.length === 0;
    for (const clause of hasParts ? [...whole.must, ...whole.should] : [whole]) {
      if (clause !== noWords) members.push({ clause, role: this.#terms.defaultRole });
    }
    return whole;
  }

  #addClause(members: Member<Leaf>[], field: Field, isFirst: boolean): Query<Leaf> {
    const { defaultRole } = this.#terms;
    const conjunction = isFirst ? undefined : this.#takeSign("AND", "OR");
    const sign = this.#takeSign("+", "-");
    const clause = this.#clause(field);
    let role: Member<Leaf>["role"] = sign === "+" ? "must" : defaultRole;
    if (conjunction === "AND" || (conjunction === "OR" && defaultRole === "must")) {
      role = conjunction === "AND" ? "must" : "should";
      const last = members.at(-1);
      if (last !== undefined && last.role !== "mustNot") last.role = role;
    }
    if (clause !== noWords) members.push({ clause, role: sign === "-" ? "mustNot" : role });
    return clause;
  }

  #clause(outer: Field): Query<Leaf> {
    const { kind, text } = this.#peek();
    const hasField = (kind === "word" || text === "*") && this.#isSign(1, ":");
    const field = hasField ? unescaped(text) : outer;
    if (hasField) this.#at += 2;
    if (this.#takeSign("(") === undefined) return this.#term(field);
    if (++this.#level > stringLevelsMax)
      throw this.#error(`at most ${stringLevelsMax} open groups`);
    const clause = this.#list(field);
    if (this.#takeSign(")") === undefined) throw this.#error("a closing parenthesis");
    this.#level--;
    return boosted(clause, boostOf(this.#take("boost")));
  }

  #term(field: Field): Query<Leaf> {
    const token = this.#peek();
    if (["sign", "boost", "tilde", "end"].includes(token.kind)) throw this.#error("a term");
    this.#at++;
    if (token.kind === "range") {
      return boosted(this.#terms.range(field, boundsOf(token)), boostOf(this.#take("boost")));
    }
    const early = this.#take("tilde");
    const boost = boostOf(this.#take("boost"));
    return boosted(this.#leaf(field, token, early ?? this.#take("tilde")), boost);
  }

  #leaf(field: Field, { kind, text, parts }: Token, tilde: string | undefined): Query<Leaf> {
    const terms = this.#terms;
    const inner = parts[0] ?? text;
    if (text === "*") return terms.anyValue(field);
    if (kind === "wildcard" || kind === "regexp") return terms.pattern(field, kind, inner);
    if (kind === "prefix") return terms.prefix(field, unescaped(text.slice(0, -1)));
    if (kind === "quoted") {
      const phrase = unescaped(text.slice(1, -1));
      const slop = /^\d+(\.\d*)?$/.test(tilde ?? "") ? Math.trunc(Number(tilde)) : undefined;
      return field === "_exists_" ? terms.anyValue(phrase) : terms.phrase(field, phrase, slop);
    }
    const word = unescaped(inner);
    return tilde === undefined ? this.#text(field, word) : terms.fuzzy(field, word, tilde);
  }

  #text(field: Field, text: string): Query<Leaf> {
    const terms = this.#terms;
    if (field === "_exists_") return terms.anyValue(text);
    const [, comparison, bound] = /^([<>]=?)(.+)$/s.exec(text) ?? [];
    if (bound === undefined || (field ?? terms.defaultField) === undefined)
      return terms.text(field, text);
    return terms.range(field, [[comparison as Comparison, bound]]);
  }

  /** True for a word that no following token binds. */
  #isPlainWord(offset: number): boolean {
    const { kind, text } = this.#peek(offset + 1);
    const isBound =
      kind === "boost" ||
      kind === "tilde" ||
      text === "*" ||
      this.#isSign(offset + 1, ":", "AND", "OR");
    return this.#peek(offset).kind === "word" && !isBound;
  }

  #isSign(offset: number, ...signs: string[]): boolean {
    const { kind, text } = this.#peek(offset);
    return kind === "sign" && signs.includes(text);
  }

  #takeSign(...signs: string[]): string | undefined {
    return this.#isSign(0, ...signs) ? this.#tokens[this.#at++]?.text : undefined;
  }

  #take(kind: TokenKind): string | undefined {
    return this.#peek().kind === kind ? this.#tokens[this.#at++]?.parts[0] : undefined;
  }

  #peek(offset = 0): Token {
    const position = this.#source.length;
    return this.#tokens[this.#at + offset] ?? { kind: "end", text: "", parts: [], position };
  }

  #error(expected: string): RequestError {
    const { kind, text, position } = this.#peek();
    const found = kind === "end" ? "the end" : `[${preview(text)}]`;
    return stringError(this.#source, position, `expected ${expected}, but found ${found}`);
  }
}

function boundsOf({ text, parts }: Token): [Comparison, string][] {
  const comparisons = [text.startsWith("[") ? ">=" : ">", text.endsWith("]") ? "<=" : "<"] as const;
  return comparisons.flatMap((comparison, at): [Comparison, string][] => {
    const bound = parts[at] ?? "*";
    return bound === "*" ? [] : [[comparison, unescaped(bound.replace(/^"(.+)"$/s, "$1"))]];
  });
}

function joined<Leaf>(members: readonly Member<Leaf>[]): Query<Leaf> {
  if (members.length === 0) return noWords;
  const parts: Record<Member<Leaf>["role"], Query<Leaf>[]> = { must: [], should: [], mustNot: [] };
  for (const { role, clause } of members) parts[role].push(clause);
  const needsOptional = parts.must.length === 0 && parts.should.length > 0;
  return boolOf({ ...parts, shouldCountMin: Number(needsOptional) });
}
