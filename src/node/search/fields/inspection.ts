/** Checks the documents of one batch against a mapping, and finds the fields that it lacks. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { ExactNumber } from "../../../common/base/exact-number.js";
import type { NewField } from "../../library/engine.js";
import {
  documentFieldsMax,
  fieldNameLengthMax,
  keywordBytesMax,
  defaultMappedFieldsCountMax,
  newFieldsMax,
} from "../limits.js";
import { invalidValue, mapperError, preview, RequestError } from "../request-error.js";
import { GramsBudget } from "./grams-budget.js";
import type { ValueCheck } from "./layout-walker.js";
import {
  type Field,
  hasMembers,
  isStrict,
  type Mapping,
  parentsOf,
  withMultiFields,
} from "./mapping.js";
import { guessMarkOf, type Rule } from "./rule.js";
import { isScalar } from "./scalars.js";
import { exactValueOf, integerRanges, keyOf, roundedFor } from "./values.js";

export interface Verdict {
  /** The first reason to reject the document. */
  readonly problem: RequestError | undefined;
  readonly newFields: readonly NewField[];
}

interface Guess {
  readonly field: Field;
  readonly mappingJson: string;
}

interface Path {
  readonly field: Field;
  /** Number of the last document that had this path. */
  documentNumber: number;
}

export class Inspection {
  readonly #mapping: Mapping;
  readonly #guessesCountMax: number;
  readonly #paths = new Map<string, Path>();
  /** The first value of a field in the batch decides its type. */
  readonly #guesses = new Map<string, Guess>();
  readonly #newFields = new Map<string, NewField>();
  /** For the present document, because an array can repeat a long name a million times. */
  readonly #introduced = new Map<string, Field>();
  readonly #introducedByNull = new Map<string, Field>();
  readonly #grams = new GramsBudget();
  /** The values of the present document in guessed fields with n-grams. */
  readonly #guessedGrams: (readonly [Rule, unknown])[] = [];
  #documentNumber = 0;
  #pathsCount = 0;
  #problem: RequestError | undefined;

  constructor(mapping: Mapping) {
    this.#mapping = mapping;
    this.#guessesCountMax = guessesCountMaxOf(mapping);
  }

  /** True if further documents add no field. They can still show that a field is mixed. */
  get isFull(): boolean {
    return this.#guesses.size >= this.#guessesCountMax;
  }

  inspect(source: JsonObject): Verdict {
    const guessesCount = this.#guesses.size;
    // Keys that never repeat should become garbage early, while collecting it is fast.
    if (this.#paths.size > this.#mapping.fieldsCount + defaultMappedFieldsCountMax)
      this.#paths.clear();
    this.#documentNumber++;
    this.#pathsCount = 0;
    this.#visitMembers("", source);
    const problem = this.#problem ?? this.#grams.problem;
    if (this.#guessedGrams.length > 0) this.#checkGuessedGrams();
    const verdict = { problem, newFields: [...this.#newFields.values()] };
    if (verdict.problem !== undefined && this.#guesses.size > guessesCount) {
      for (const name of [...this.#guesses.keys()].slice(guessesCount)) this.#guesses.delete(name);
    }
    this.#problem = undefined;
    if (this.#newFields.size > 0) this.#newFields.clear();
    if (this.#introduced.size > 0) this.#introduced.clear();
    if (this.#introducedByNull.size > 0) this.#introducedByNull.clear();
    this.#grams.reset();
    return verdict;
  }

  #noteGrams(rule: Rule, value: unknown): void {
    if (rule.isGuessed) this.#guessedGrams.push([rule, value]);
    else this.#grams.spend(rule, value);
  }

  #checkGuessedGrams(): void {
    const values = this.#guessedGrams.splice(0);
    for (const [rule, value] of values) this.#grams.spend(rule, value);
    if (this.#grams.problem === undefined) return;
    for (const [{ name, json }] of values) this.#noteMixed(name, json);
  }

  #visitMembers(prefix: string, object: JsonObject): void {
    for (const key of Object.keys(object)) {
      const name = prefix + key;
      const path = this.#paths.get(name) ?? this.#addPath(name, key);
      if (path !== undefined) this.#visit(name, path, object[key]);
      if (this.#pathsCount > documentFieldsMax) {
        this.#problem ??= invalidValue(`the document has more than ${documentFieldsMax} fields`);
        return;
      }
    }
  }

  #addPath(name: string, key: string): Path | undefined {
    if (name.length > fieldNameLengthMax) {
      this.#problem ??= mapperError(
        `field name [${preview(name)}] is longer than ${fieldNameLengthMax} characters`,
      );
    } else if (/(^|\.)\s*(\.|$)/.test(key)) {
      this.#problem ??= mapperError(`field name [${name}] has an empty part`);
    } else {
      const path = { field: this.#mapping.fieldAt(name), documentNumber: 0 };
      this.#paths.set(name, path);
      return path;
    }
    return undefined;
  }

  #visit(name: string, path: Path, value: unknown): void {
    if (Array.isArray(value)) {
      for (const element of value) this.#visit(name, path, element);
      return;
    }
    if (path.documentNumber !== this.#documentNumber) this.#pathsCount++;
    path.documentNumber = this.#documentNumber;
    const field = this.#check(name, path.field, value);
    const problem = this.#problem;
    if (isJsonObject(value)) {
      if (hasMembers(path.field)) this.#visitMembers(`${name}.`, value);
    } else if (field.is === "value" && field.rule.name === name) {
      this.#checkCopies(field.rule.copyTargets, value);
      if (field.rule.isGuessed && this.#problem !== problem) {
        this.#problem = problem;
        this.#noteMixed(name, field.rule.json);
      }
    } else if (field.is === "stored") {
      this.#checkCopies(this.#mapping.copyTargetsOf(name), value);
    }
    // As in release 0.6, a nested object accepts any names and values.
    if (path.field.is === "stored") this.#problem = problem;
  }

  #checkCopies(targets: readonly string[], value: unknown): void {
    for (const target of targets) this.#check(target, this.#mapping.fieldAt(target), value);
  }

  /** Returns the mapped or guessed field. */
  #check(name: string, mapped: Field, value: unknown): Field {
    const field =
      mapped.is === "unmapped" ? this.#introduceOnce(name, mapped.parent, value) : mapped;
    if (field.is === "value") {
      const { rule } = field;
      if (rule.makesGrams) this.#noteGrams(rule, value);
      if (!rule.isGuessed) this.#problem ??= problemOf(rule, name, value);
      else if (isInfinite(value) && rule.kind === "number")
        this.#problem ??= misfitError(rule, value);
      else if (rule.name === name && !fitsGuess(rule, value)) this.#noteMixed(name, rule.json);
    } else if (field.is === "object" && isScalar(value)) {
      if (field.isGuessed) this.#noteMixed(name, field.json);
      else
        this.#problem ??= mapperError(
          `field [${name}] is mapped as an object, but has a concrete value`,
        );
    }
    return field;
  }

  #introduceOnce(name: string, parent: string, value: unknown): Field {
    const known = value === null ? this.#introducedByNull : this.#introduced;
    let field = known.get(name);
    if (field?.is === "stored" && isInfinite(value)) return this.#introduce(name, parent, value);
    if (field === undefined) known.set(name, (field = this.#introduce(name, parent, value)));
    return field;
  }

  /** Guesses a field, and the objects between it and its nearest mapped parent. */
  #introduce(name: string, parent: string, value: unknown): Field {
    let [around, aroundName] = [this.#mapping.fieldAt(parent), parent];
    const inner = name.includes(".", parent.length + 1) ? parentsOf(name) : [];
    for (const next of [...inner.filter(({ length }) => length > parent.length), name]) {
      const nextValue = next === name ? value : {};
      if (around.is === "value" && hasMembers(around))
        this.#noteMixed(aroundName, around.rule.json);
      if (around.is !== "object" || around.dynamic.startsWith("false")) return { is: "stored" };
      if (isStrict(around) && !this.#isAllowed(around.dynamic, next, nextValue)) {
        if (this.#isDeclaredStrict(parent)) {
          this.#problem ??= strictError(around.dynamic, aroundName, next);
        } else this.#noteMixed(aroundName, around.json);
        return { is: "stored" };
      }
      if (nextValue === null || !this.#mayGuess(next, value)) return { is: "stored" };
      [around, aroundName] = [this.#guess(next, nextValue, around.dynamic), next];
    }
    return around;
  }

  /** A number that no type can hold always gets a guess, which rejects it. */
  #mayGuess(name: string, value: unknown): boolean {
    return !this.isFull || this.#guesses.has(name) || isInfinite(value);
  }

  #isAllowed(dynamic: string, name: string, value: unknown): boolean {
    const { guesses } = this.#mapping;
    return (
      dynamic !== "strict" && value !== null && guesses.hasTemplate(name, guesses.detect(value))
    );
  }

  /** A template can make a guessed object strict, but a guess rejects no document. */
  #isDeclaredStrict(name: string): boolean {
    const objects = ["", ...parentsOf(name), name].map((one) => this.#mapping.fieldAt(one));
    const declared = objects.findLast((one) => one.is === "object" && !one.isGuessed);
    return declared !== undefined && isStrict(declared);
  }

  #guess(name: string, value: unknown, dynamic: string): Field {
    let guess = this.#guesses.get(name);
    if (guess === undefined) {
      if (!name.isWellFormed()) return { is: "stored" };
      const { guesses } = this.#mapping;
      const json = guesses.mappingOf(name, guesses.detect(value));
      const field = this.#mapping.fieldOf(name, json, true, dynamic);
      guess = { field, mappingJson: JSON.stringify(json) };
      this.#guesses.set(name, guess);
    }
    const { field, mappingJson } = guess;
    if (!this.#newFields.has(name))
      this.#newFields.set(name, { name, mappingJson, isMixed: false });
    return field;
  }

  #noteMixed(name: string, json: JsonObject): void {
    const known = this.#newFields.get(name);
    if (known?.isMixed === true || guessMarkOf(json) === "mixed") return;
    const mappingJson = known?.mappingJson ?? JSON.stringify({ type: json["type"] ?? "object" });
    this.#newFields.set(name, { name, mappingJson, isMixed: true });
  }
}

/**
 * Returns a check for the values at a path. If an inspection has found nothing in a document, it
 * finds nothing in one with other values that pass these checks.
 */
export function valueCheckOf(mapping: Mapping, path: string): ValueCheck | undefined {
  const field = mapping.fieldAt(path);
  if (mapping.copyTargetsOf(path).length > 0) return undefined;
  if (field.is === "stored") return () => true;
  if (field.is !== "value" || field.rule.name !== path || field.rule.makesGrams) return undefined;
  const { rule } = field;
  if (rule.copyTargets.length > 0) return undefined;
  if (path === mapping.rules.timestampField) {
    const isDate: ValueCheck = (value) => value !== null && typeof keyOf(rule, value) === "string";
    return rule.multiFields.length === 0 ? isDate : undefined;
  }
  const check: ValueCheck = rule.isGuessed
    ? (value) => !isInfinite(value) && fitsGuess(rule, value)
    : (value) => problemOf(rule, path, value) === undefined;
  if (!withMultiFields(rule).every(takesEachShortText)) return check;
  return (value) =>
    (typeof value === "string" && 3 * value.length <= keywordBytesMax) || check(value);
}

function takesEachShortText({ type, kind, normalizer }: Rule): boolean {
  return kind === "text" || (type === "keyword" && kind === "keyword" && normalizer === undefined);
}

/** Guesses are slow. For a full mapping, one is enough to get the warning of the masters. */
function guessesCountMaxOf({ rules, fieldsCount }: Mapping): number {
  const limit = Number(
    rules.settings["index.mapping.total_fields.limit"] ?? defaultMappedFieldsCountMax,
  );
  if (fieldsCount >= limit) return 1;
  // The masters can skip guesses for other limits, so there must be more than they can add.
  return Math.min(limit - fieldsCount + defaultMappedFieldsCountMax, newFieldsMax);
}

/** True for a number such as 1e999, which no type can hold. */
function isInfinite(value: unknown): boolean {
  return value instanceof ExactNumber && exactValueOf(value) === undefined;
}

/** False if a declared field with the same mapping would reject the value, or drop its fraction. */
function fitsGuess(rule: Rule, value: unknown): boolean {
  if (rule.kind === "flat") return !isScalar(value);
  for (const inner of rule.multiFields) if (!fitsGuess(inner, value)) return false;
  const key = keyOf(rule.withOwnFormat ?? rule, value);
  if (key === undefined || rule.kind !== "number" || !isScalar(value)) return key !== undefined;
  const number = exactValueOf(value) ?? 0;
  const rounded = roundedFor(rule, number);
  if (!rule.coerces && typeof value === "string") return false;
  return integerRanges.has(rule.type) ? rounded === number : rounded !== undefined;
}

function problemOf(rule: Rule, path: string, value: unknown): RequestError | undefined {
  const { name, kind } = rule;
  if (name !== path) {
    if (kind === "flat" || kind === "other") return undefined;
    return mapperError(`cannot add field [${path}]: [${name}] is not an object`);
  }
  if (!fits(rule, value) && !ignores(rule, value)) return misfitError(rule, value);
  if (kind === "other" && !isScalar(value)) return undefined;
  for (const inner of rule.multiFields) {
    const problem = problemOf(inner, inner.name, value);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function fits(rule: Rule, value: unknown): boolean {
  if (value === null && (rule.type === "alias" || rule.type === "constant_keyword")) return false;
  return rule.kind === "flat" ? !isScalar(value) : keyOf(rule, value) !== undefined;
}

function ignores(rule: Rule, value: unknown): boolean {
  if (rule.type === "alias" || (rule.type === "keyword" && isScalar(value))) return false;
  return (
    rule.ignoresAllMisfits ||
    (rule.ignoresMalformed && isScalar(value) && mayBeMalformed.has(rule.kind))
  );
}

const mayBeMalformed: ReadonlySet<string> = new Set(["number", "date", "nanos", "ip"]);

function misfitError({ name, type }: Rule, value: unknown): RequestError {
  if (type === "alias") return mapperError(`field [${name}] is an alias; write to its [path]`);
  if (type === "keyword" && isScalar(value)) {
    return invalidValue(
      `keyword field [${name}] has a value of more than ${keywordBytesMax} bytes; set [ignore_above]`,
    );
  }
  return mapperError(
    `failed to parse field [${name}] of type [${type}]: invalid value [${preview(value)}]`,
  );
}

function strictError(dynamic: string, parent: string, name: string): RequestError {
  const [key, within] = parent === "" ? [name, "_doc"] : [name.slice(parent.length + 1), parent];
  return new RequestError(
    "strict_dynamic_mapping_exception",
    `mapping set to ${dynamic}, dynamic introduction of [${key}] within [${within}] is not allowed`,
  );
}
