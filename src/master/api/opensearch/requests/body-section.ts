/**
 * Reads an object in the body of a request. Null counts as an absent field. Errors name the field
 * but never its value, because the body of a repository can contain secret keys.
 */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { isJsonNumber } from "../../../../common/base/exact-number.js";
import { keysOf } from "../../../../common/base/large-json.js";
import { ownValue } from "../../../../common/base/own-value.js";
import { illegalArgument, type RestError } from "../../../../common/rest/errors.js";
import { indexNamesPerRequestMax } from "../../limits.js";
import type { Schema } from "../../rest/schema.js";

const sectionsCountMax = 100;
const noRemoteStore = "data nodes have no remote store";

/** Fields of OpenSearch, with the reason for their rejection. */
const unsupported: Readonly<Record<string, string>> = {
  crypto_settings: "use the encryption of the bucket or the file system",
  feature_states: "there are no system indices of plugins",
  notification: "use the alerts for Prometheus",
  source_remote_store_repository: noRemoteStore,
  source_remote_translog_repository: noRemoteStore,
};

/** All methods throw a RestError for a value of another type. */
export class BodySection {
  readonly #fields: JsonObject;
  readonly #known: Readonly<Record<string, Schema>>;
  readonly #prefix: string;

  /** @throws RestError if `given` has a field that `schema` lacks. */
  constructor(given: unknown, schema: Schema, prefix = "") {
    const fields = given ?? {};
    if (!isJsonObject(fields)) throw illegalArgument("the request body must be an object");
    this.#fields = fields;
    this.#known = schema["properties"] as Record<string, Schema>;
    this.#prefix = prefix;
    const unknown = keysOf(fields).find((name) => !Object.hasOwn(this.#known, name));
    if (unknown === undefined) return;
    const reason = ownValue(unsupported, unknown);
    throw illegalArgument(
      reason === undefined
        ? `Unknown parameter ${prefix}${unknown}; use [${Object.keys(this.#known).join(", ")}]`
        : `[${prefix}${unknown}] is not supported: ${reason}; remove the field`,
    );
  }

  has(name: string): boolean {
    return this.#value(name) !== undefined;
  }

  text(name: string): string | undefined {
    const value = this.#value(name);
    if (value === undefined || typeof value === "string") return value;
    throw this.#malformed(name, "a string");
  }

  textOrNumber(name: string): string | undefined {
    const value = this.#value(name);
    return isJsonNumber(value) ? String(value) : this.text(name);
  }

  flag(name: string): boolean | undefined {
    const value = this.#value(name);
    if (value === undefined || typeof value === "boolean") return value;
    if (value === "true" || value === "false") return value === "true";
    throw this.#malformed(name, "true or false");
  }

  integer(name: string): number | undefined {
    const value = this.#value(name);
    if (value === undefined) return undefined;
    const digits = typeof value === "string" || isJsonNumber(value) ? String(value) : "";
    if (/^-?\d{1,9}$/.test(digits)) return Number(digits);
    throw this.#malformed(name, "an integer of at most 9 digits");
  }

  /** Accepts a list, or a string with commas. */
  names(name: string): string[] {
    const value = this.#value(name) ?? "";
    if (value === "") return [];
    const max = indexNamesPerRequestMax;
    const list: unknown = typeof value === "string" ? value.split(",", max + 1) : value;
    if (Array.isArray(list) && list.length <= max && list.every((one) => typeof one === "string")) {
      return list.map((one) => one.trim());
    }
    throw this.#malformed(name, `a list of at most ${String(max)} strings`);
  }

  object(name: string): JsonObject | undefined {
    const value = this.#value(name);
    if (value === undefined || isJsonObject(value)) return value;
    throw this.#malformed(name, "an object");
  }

  /** An absent section has no fields. */
  section(name: string): BodySection {
    return new BodySection(this.object(name), this.#known[name] ?? {}, `${this.#prefix}${name}.`);
  }

  /** An absent list is empty. */
  sections(name: string): BodySection[] {
    const list = this.#value(name) ?? [];
    if (!Array.isArray(list) || list.length > sectionsCountMax || !list.every(isJsonObject)) {
      throw this.#malformed(name, `a list of at most ${String(sectionsCountMax)} objects`);
    }
    const schema = this.#known[name]?.["items"] as Schema;
    return list.map((one) => new BodySection(one, schema, `${this.#prefix}${name}.`));
  }

  #value(name: string): unknown {
    return this.#fields[name] ?? undefined;
  }

  #malformed(name: string, expected: string): RestError {
    return illegalArgument(`malformed ${this.#prefix}${name}: it must be ${expected}`);
  }
}

/** Omits undefined values, as the optional fields of gRPC messages require. */
export function definedFields<Fields extends object>(
  fields: Fields,
): { [Name in keyof Fields]?: Exclude<Fields[Name], undefined> } {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as object;
}
