/** Reads one object of a policy. Null counts as an absent field. Errors have the field's path. */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { invalidField, type MasterError } from "../../../../common/base/errors.js";
import { isJsonNumber } from "../../../../common/base/exact-number.js";
import { ownValue } from "../../../../common/base/own-value.js";
import { shortened } from "../../../../common/base/text.js";
import { quotedLengthMax } from "./limits.js";

const useAlerts = "remove it, and use the alerts for Prometheus";
const noSummaries = "data nodes cannot summarize an index into another one; remove the action";
const useAge = "use an age such as [min_index_age]";

/** Fields of other systems, with a remedy. */
const unsupported: Readonly<Record<string, string>> = {
  shrink: "data nodes cannot rewrite the files of an index; remove the action",
  rollup: noSummaries,
  transform: noSummaries,
  alias: "use a data stream, or [copy_alias] of [rollover]",
  notification: useAlerts,
  error_notification: useAlerts,
  convert_index_to_remote: "snapshots are not searchable; use [snapshot] and [delete]",
  search_only: "there are no search replicas; use [read_only]",
  stop_replication: "there is no replication between clusters; remove the action",
  custom: "there are no plugins; remove the action",
  warm_migration: "use [allocation] with a tier",
  cron: useAge,
  no_alias: useAge,
  phases: "it belongs to Elasticsearch's ILM; describe the policy with [states]",
};

/** All methods throw a MasterError for an invalid value, or a missing one without a default. */
export class PolicySection {
  readonly #fields: JsonObject;
  readonly #path: string;

  constructor(given: unknown, path: string) {
    this.#path = path;
    if (!isJsonObject(given)) throw this.invalid("", "must be an object");
    this.#fields = given;
  }

  /** Includes the fields that are null. */
  get names(): string[] {
    return Object.keys(this.#fields);
  }

  /** Rejects all other fields. The error recommends only those in `known`. */
  allow(known: readonly string[], ignored: readonly string[] = []): this {
    for (const name of this.names) {
      if (known.includes(name) || ignored.includes(name)) continue;
      const remedy = ownValue(unsupported, name);
      if (remedy === undefined) {
        const advice = known.length === 0 ? "remove it" : `use [${known.join(", ")}]`;
        throw this.invalid(name, `is unknown; ${advice}`);
      }
      if (this.has(name)) throw this.invalid(name, `is not supported: ${remedy}`);
    }
    return this;
  }

  has(name: string): boolean {
    return this.value(name) !== undefined;
  }

  value(name: string): unknown {
    return ownValue(this.#fields, name) ?? undefined;
  }

  text(name: string, fallback?: string): string {
    const value = this.value(name) ?? fallback;
    if (typeof value === "string") return value;
    throw this.mustBe(name, "a string");
  }

  flag(name: string, fallback: boolean): boolean {
    const value = this.value(name) ?? fallback;
    if (typeof value === "boolean") return value;
    if (value === "true" || value === "false") return value === "true";
    throw this.mustBe(name, "true or false");
  }

  integer(name: string, min: number, fallback?: number): number {
    const value = this.value(name) ?? fallback;
    const digits = typeof value === "string" || isJsonNumber(value) ? String(value) : "";
    if (/^\d{1,15}$/.test(digits) && Number(digits) >= min) return Number(digits);
    throw this.mustBe(name, `an integer of at least ${String(min)}, with at most 15 digits`);
  }

  /** An absent section has no fields. */
  section(name: string): PolicySection {
    return new PolicySection(this.value(name) ?? {}, this.#pathOf(name));
  }

  /** An absent list is empty. */
  sections(name: string): PolicySection[] {
    const list = this.value(name) ?? [];
    if (!Array.isArray(list)) throw this.mustBe(name, "a list");
    return list.map((one, at) => new PolicySection(one, `${this.#pathOf(name)}[${String(at)}]`));
  }

  mustBe(name: string, expected: string): MasterError {
    return this.invalid(name, `${this.has(name) ? "" : "is missing; it "}must be ${expected}`);
  }

  /** With an empty name, the error is about this section. */
  invalid(name: string, problem: string): MasterError {
    const path = this.#pathOf(name);
    return invalidField(path, `[${path}] ${problem}`);
  }

  #pathOf(name: string): string {
    return [this.#path, shortened(name, quotedLengthMax)].filter((part) => part !== "").join(".");
  }
}
