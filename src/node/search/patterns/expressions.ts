/**
 * Regular expressions with intersection and complement, and their derivatives. The derivative for
 * a character matches the rest of each matching text that begins with this character. Equal
 * expressions are the same object, so the derivatives of a pattern are the states of its automaton.
 */
import { RequestError } from "../request-error.js";
import { automatonStepsMax, expressionLevelsMax } from "./limits.js";

/** Patterns that share a budget have one limit together. */
export interface PatternBudget {
  stepsCount: number;
}

export interface Expression {
  readonly id: number;
  readonly matchesEmpty: boolean;
  /** Depth of the recursion in `derive`. */
  readonly level: number;
  readonly derive: (codePoint: number) => Expression;
  readonly operator?: "|" | "&";
  readonly operands?: readonly Expression[];
}

/** A new expression takes about as long as this many derivatives. */
const stepsPerExpression = 10;

export function tooComplex(): RequestError {
  return new RequestError(
    "query_shard_exception",
    "the patterns of this request need too large an automaton; use fewer or simpler patterns",
  );
}

/** Each method throws a RequestError when the budget is spent. */
export class Expressions {
  /** All characters from one boundary up to the next one have the same derivatives. */
  readonly boundaries: Set<number> = new Set([0]);
  readonly nothing: Expression = this.#constant(-1, false, () => this.nothing);
  readonly empty: Expression = this.#constant(-2, true, () => this.nothing);
  readonly anyCharacter: Expression = this.#constant(-3, false, () => this.empty);
  readonly anyText: Expression = this.#constant(-4, true, () => this.anyText);
  readonly #known = new Map<string, Expression>();
  readonly #budget: PatternBudget;
  readonly #ignoresCase: boolean;

  constructor(budget: PatternBudget, ignoresCase: boolean) {
    this.#budget = budget;
    this.#ignoresCase = ignoresCase;
  }

  derivative(expression: Expression, codePoint: number): Expression {
    this.#spend(1);
    return expression.derive(codePoint);
  }

  range(first: string, last: string): Expression {
    const [min, max] = [first.codePointAt(0) ?? 0, last.codePointAt(0) ?? 0];
    this.boundaries.add(min).add(max + 1);
    return this.#shared(`${min}-${max}`, {
      matchesEmpty: false,
      level: 0,
      derive: (codePoint) => (codePoint >= min && codePoint <= max ? this.empty : this.nothing),
    });
  }

  /** As in OpenSearch, only the case of ASCII letters can be ignored. */
  character(given: string): Expression {
    if (!this.#ignoresCase || !/[a-zA-Z]/.test(given)) return this.range(given, given);
    const cases = [given.toLowerCase(), given.toUpperCase()];
    return this.union(cases.map((one) => this.range(one, one)));
  }

  sequence(parts: readonly Expression[]): Expression {
    return parts.reduceRight((tail, head) => this.#pair(head, tail), this.empty);
  }

  union(operands: readonly Expression[]): Expression {
    return this.#combined("|", operands);
  }

  intersection(operands: readonly Expression[]): Expression {
    return this.#combined("&", operands);
  }

  complement(inner: Expression): Expression {
    if (inner === this.nothing) return this.anyText;
    if (inner === this.anyText) return this.nothing;
    return this.#shared(`~${inner.id}`, {
      matchesEmpty: !inner.matchesEmpty,
      level: inner.level + 1,
      derive: (codePoint) => this.complement(this.derivative(inner, codePoint)),
    });
  }

  repetition(inner: Expression, min: number, max: number): Expression {
    if (max === 0) return this.empty;
    if (inner === this.anyCharacter && min === 0 && max === Infinity) return this.anyText;
    let rest: Expression | undefined;
    return this.#shared(`${inner.id}{${min},${max}}`, {
      matchesEmpty: min === 0 || inner.matchesEmpty,
      level: inner.level + 1,
      derive: (codePoint) => {
        rest ??= this.repetition(inner, Math.max(0, min - 1), max - 1);
        return this.#continued(this.derivative(inner, codePoint), rest);
      },
    });
  }

  #pair(head: Expression, tail: Expression): Expression {
    if (head === this.nothing || tail === this.empty) return head;
    if (tail === this.nothing || head === this.empty) return tail;
    return this.#shared(`${head.id} ${tail.id}`, {
      matchesEmpty: head.matchesEmpty && tail.matchesEmpty,
      level: Math.max(head.level, head.matchesEmpty ? tail.level : 0) + 1,
      derive: (codePoint) => {
        const inHead = this.#continued(this.derivative(head, codePoint), tail);
        return head.matchesEmpty ? this.union([inHead, this.derivative(tail, codePoint)]) : inHead;
      },
    });
  }

  /** Keeps alternatives at the top, where equal ones are merged. */
  #continued(head: Expression, tail: Expression): Expression {
    if (head.operator !== "|") return this.#pair(head, tail);
    return this.union((head.operands ?? []).map((one) => this.#pair(one, tail)));
  }

  #combined(operator: "|" | "&", given: readonly Expression[]): Expression {
    const neutral = operator === "|" ? this.nothing : this.anyText;
    const deciding = this.complement(neutral);
    if (given.includes(deciding)) return deciding;
    const relevant = given.filter((one) => one !== neutral);
    if (relevant.length < 2) return relevant[0] ?? neutral;
    const distinct = new Set<Expression>();
    for (const one of relevant) {
      const parts = one.operator === operator ? (one.operands ?? []) : [one];
      this.#spend(parts.length);
      for (const part of parts) distinct.add(part);
    }
    const operands = [...distinct].sort((one, other) => one.id - other.id);
    if (operands.length < 2) return operands[0] ?? neutral;
    return this.#shared(operands.map(({ id }) => id).join(operator), {
      operator,
      operands,
      matchesEmpty: operands[operator === "|" ? "some" : "every"]((one) => one.matchesEmpty),
      level: operands.reduce((max, { level }) => Math.max(max, level), 0) + 1,
      derive: (codePoint) => {
        const derivatives = operands.map((one) => this.derivative(one, codePoint));
        return this.#combined(operator, derivatives);
      },
    });
  }

  #constant(id: number, matchesEmpty: boolean, derive: () => Expression): Expression {
    return { id, matchesEmpty, level: 0, derive };
  }

  #shared(key: string, members: Omit<Expression, "id">): Expression {
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    if (members.level > expressionLevelsMax) throw tooComplex();
    this.#spend(stepsPerExpression);
    const expression = { id: this.#known.size, ...members };
    this.#known.set(key, expression);
    return expression;
  }

  #spend(stepsCount: number): void {
    this.#budget.stepsCount += stepsCount;
    if (this.#budget.stepsCount > automatonStepsMax) throw tooComplex();
  }
}
