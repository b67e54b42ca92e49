/** Reads the options of one aggregation. Each method throws a RequestError for an invalid value. */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { isScalar, type Scalar } from "../../fields/scalars.js";
import { isNumeric } from "../../fields/values.js";
import type { PatternBudget } from "../../patterns/expressions.js";
import { listOf } from "../../queries/syntax.js";
import { invalidValue, preview, RequestError } from "../../request-error.js";
import { listedItemsCountMax } from "../limits.js";

export interface Owner {
  readonly name: string;
  readonly type: string;
  /** Shared by all aggregations of a request. */
  readonly counts: { items: number } & PatternBudget;
}

export class Options {
  readonly owner: Owner;
  readonly json: JsonObject;

  constructor(owner: Owner, given: unknown) {
    this.owner = owner;
    if (!isJsonObject(given)) throw this.malformed(`expected an object, not [${preview(given)}]`);
    this.json = given;
  }

  /** Rejects all other options. */
  allow(...keys: readonly string[]): this {
    const unknown = Object.keys(this.json).find((key) => !keys.includes(key));
    if (unknown === undefined) return this;
    throw this.malformed(`[${preview(unknown)}] is not supported; use [${keys.join(", ")}]`);
  }

  has(key: string): boolean {
    return this.json[key] !== undefined && this.json[key] !== null;
  }

  inner(given: unknown): Options {
    return new Options(this.owner, given);
  }

  object(key: string): Options {
    return this.inner(this.json[key] ?? {});
  }

  list(key: string): readonly unknown[] {
    const items = listOf(this.json[key] ?? undefined);
    this.countItems(items.length);
    return items;
  }

  countItems(count: number): void {
    this.owner.counts.items += count;
    if (this.owner.counts.items <= listedItemsCountMax) return;
    throw this.invalid(`the lists of all aggregations can have ${listedItemsCountMax} items`);
  }

  scalar(key: string): Scalar | undefined {
    const value = this.json[key] ?? undefined;
    if (value === undefined || isScalar(value)) return value;
    throw this.malformed(`[${key}] must be a string, a number or a boolean`);
  }

  text(key: string): string | undefined {
    return this.scalar(key)?.toString();
  }

  /** Accepts a string, which Grafana sends. */
  number(key: string): number | undefined {
    const text = this.text(key);
    if (text === undefined) return undefined;
    if (isNumeric(text) && Number.isFinite(Number(text))) return Number(text);
    throw this.malformed(`[${key}] must be a number, not [${preview(text)}]`);
  }

  integer(key: string, min: number): number | undefined {
    const value = this.number(key);
    if (value === undefined) return undefined;
    if (value >= min) return Math.trunc(value);
    throw this.tooLow(key, min, String(value));
  }

  flag(key: string): boolean | undefined {
    return this.has(key) ? this.choice(key, ["true", "false"]) === "true" : undefined;
  }

  choice<Choice extends string>(key: string, choices: readonly Choice[]): Choice | undefined {
    const text = this.text(key)?.toLowerCase();
    const choice = choices.find((one) => one === text);
    if (text === undefined || choice !== undefined) return choice;
    throw this.malformed(`[${key}] must be one of [${choices.join(", ")}], not [${preview(text)}]`);
  }

  tooLow(key: string, min: number, found: string): RequestError {
    const bound = min === 1 ? "0" : `or equal to ${min}`;
    const name = preview(this.owner.name);
    return invalidValue(`[${key}] must be greater than ${bound}. Found [${found}] in [${name}]`);
  }

  invalid(reason: string): RequestError {
    return invalidValue(`${this.owner.type} aggregation [${preview(this.owner.name)}]: ${reason}`);
  }

  malformed(reason: string): RequestError {
    return new RequestError("x_content_parse_exception", this.invalid(reason).message);
  }
}
