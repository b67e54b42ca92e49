/**
 * Translates a clause to a SELECT with the columns `document` and `score`, which has one row for
 * each matching document. The tables are in sqlite/schema.ts.
 */
import { assertNever } from "../../../common/base/assert.js";
import type { Value } from "./values.js";
import { tokensOf } from "./words.js";
import { clausesMax } from "../../search/limits.js";
import { RequestError } from "../../search/request-error.js";
import type { BoolClause, Bound, Clause } from "./clause.js";
import { prefixBounds } from "./field-clauses.js";
import {
  joined,
  lastIndexedNumber,
  raw,
  sql,
  storedValueOf,
  type FieldNumberOf,
  type Sql,
} from "./sql.js";
import { tooManyClauses } from "../../search/queries/syntax.js";

type ClauseOf<Name> = Extract<Clause, { is: Name }>;

/** The plus sign keeps SQLite from choosing its plan by this condition. */
const isIndexed = raw(`+number <= ${lastIndexedNumber}`);
const nothing = sql`SELECT 0 AS document, 0 AS score WHERE 0`;
/** SQLite allows 500 parts in a compound SELECT. */
const unionPartsMax = 500;

/**
 * A condition that is always true. For a sample of the rows it calls `in_time`, which throws after
 * the time limit. `node:sqlite` has no other way to interrupt a statement.
 */
export function inTime(column: "document" | "number" | "rowid"): Sql {
  return raw(`(${column} % 61 OR in_time())`);
}

/** @throws RequestError if the clause is too large */
export function clauseSql(clause: Clause, isScored: boolean, numberOf: FieldNumberOf): Sql {
  return new Translation(numberOf).select(clause, isScored);
}

class Translation {
  readonly #numberOf: FieldNumberOf;
  #clausesCount = 0;

  constructor(numberOf: FieldNumberOf) {
    this.#numberOf = numberOf;
  }

  select(clause: Clause, isScored: boolean): Sql {
    this.#count(clause.is === "words" ? clause.words.length : 1);
    switch (clause.is) {
      case "none":
        return nothing;
      case "all":
        // This form reads only indexes, and no bodies.
        return sql`SELECT number AS document, 1 AS score FROM documents INDEXED BY documents_by_id
          WHERE ${inTime("number")} AND ${isIndexed} AND number NOT IN (SELECT number FROM documents
            INDEXED BY markers WHERE body IS NULL)`;
      case "ids":
        return sql`SELECT number AS document, 1 AS score FROM documents
          WHERE id IN (${listSql(clause.ids)}) AND body IS NOT NULL AND ${isIndexed}`;
      case "exists":
      case "values":
      case "range":
        return sql`SELECT DISTINCT document, 1 AS score FROM field_values INDEXED BY values_by_field
          WHERE ${this.#valueCondition(clause)} AND ${inTime("document")}`;
      case "words":
        return this.#words(clause, isScored);
      case "bool":
        return this.#bool(clause, isScored);
      case "best":
        return sql`SELECT document, max(score) AS score
          FROM (${unionOf(clause.clauses.map((child) => this.select(child, isScored)))})
          GROUP BY document`;
      case "boosted":
        return sql`SELECT document, score * ${clause.boost} AS score
          FROM (${this.select(clause.clause, isScored)})`;
      case "constant":
        return sql`SELECT document, 1 AS score FROM (${this.select(clause.clause, false)})`;
      default:
        return assertNever(clause, "unknown clause");
    }
  }

  #count(count: number): void {
    this.#clausesCount += count;
    if (this.#clausesCount > clausesMax) throw tooManyClauses();
  }

  #valueCondition(clause: ClauseOf<"exists" | "values" | "range">): Sql {
    if (clause.is === "exists") {
      const inside = joined(boundsSql("name", prefixBounds(`${clause.name}.`)), " AND ");
      return sql`field IN
        (SELECT number FROM fields WHERE name = ${storedValueOf(clause.name)} OR (${inside}))`;
    }
    // Fields are numbered from 1.
    const field = sql`field = ${this.#numberOf(clause.field) ?? 0}`;
    if (clause.is === "values") return sql`${field} AND value IN (${listSql(clause.values)})`;
    return joined([field, ...boundsSql("value", clause.bounds)], " AND ");
  }

  #words({ field, words, mode }: ClauseOf<"words">, isScored: boolean): Sql {
    const number = this.#numberOf(field);
    if (number === undefined) return nothing;
    // Words contain no quotes, so FTS5 cannot read any part of them as an operator.
    const phrases = (mode === "phrase" ? [words] : words.map((word) => [word])).map(
      (phrase) => `"${tokensOf(number, phrase)}"${mode === "prefix" ? "*" : ""}`,
    );
    const expression = phrases.join(mode === "all" ? " AND " : " OR ");
    // OFFSET keeps SQLite from moving `bm25` into an outer query, where it cannot run.
    return sql`SELECT rowid AS document, ${raw(isScored ? "-bm25(words)" : "0")} AS score FROM words
      WHERE words MATCH ${expression} AND ${inTime("rowid")} LIMIT -1 OFFSET 0`;
  }

  /**
   * Counts the matching children of each document. Filters on values are tested only for the
   * documents that remain, so that a broad filter does not slow down a narrow query.
   */
  #bool({ must, filter, should, mustNot, shouldCountMin }: BoolClause, isScored: boolean): Sql {
    const parts: Sql[] = [];
    const conditions: Sql[] = [];
    let requiredCount = 0;
    const add = (
      child: Clause,
      role: "required" | "optional" | "excluded",
      scores: boolean,
    ): void => {
      if (role === "required") requiredCount++;
      parts.push(sql`SELECT document, ${raw(scores ? "score" : "0")} AS score,
        ${raw(`'${role}'`)} AS role FROM (${this.select(child, scores)})`);
    };
    const restrict = (child: Clause, role: "required" | "excluded"): void => {
      const hasCandidates = requiredCount > 0 || (shouldCountMin > 0 && should.length > 0);
      if (!hasCandidates || (child.is !== "values" && child.is !== "range")) {
        add(child, role, false);
        return;
      }
      this.#count(1);
      conditions.push(sql`${raw(role === "required" ? "" : "NOT")} EXISTS (SELECT 1 FROM field_values
        WHERE document = candidate.document AND ${this.#valueCondition(child)})`);
    };
    for (const child of must) add(child, "required", isScored);
    for (const child of should) add(child, "optional", isScored);
    for (const child of filter) restrict(child, "required");
    for (const child of mustNot) restrict(child, "excluded");
    checkWidth(parts.length + conditions.length);
    return sql`SELECT document, total(score) AS score FROM (${unionOf(parts)}) AS candidate
      GROUP BY document HAVING sum(role = 'required') = ${requiredCount}
        AND sum(role = 'optional') >= ${shouldCountMin} AND sum(role = 'excluded') = 0
        AND ${joined([inTime("document"), ...conditions], " AND ")}`;
  }
}

function checkWidth(partsCount: number): void {
  if (partsCount <= unionPartsMax) return;
  const reason = `a query combines more than ${unionPartsMax} clauses directly`;
  throw new RequestError("too_many_clauses", reason);
}

function unionOf(parts: readonly Sql[]): Sql {
  checkWidth(parts.length);
  const selects = parts.map((part) => sql`SELECT * FROM (${part})`);
  return joined(selects, " UNION ALL ");
}

function listSql(values: readonly Value[]): Sql {
  return { text: values.map(() => "?").join(), parameters: values.map(storedValueOf) };
}

function boundsSql(column: "name" | "value", bounds: readonly Bound[]): Sql[] {
  return bounds.map(([sign, value]) => sql`${raw(`${column} ${sign}`)} ${storedValueOf(value)}`);
}
