/** Checks the sorted fields across all shards of a search, including the shards without hits. */
import { RestError } from "../../../common/rest/errors.js";
import type { ShardRequest, SortOrder, SortValue } from "../../search/queries/messages.js";
import { seemsMissing } from "../../search/queries/sort-keys.js";
import { unknownSortText } from "../../search/queries/sort-syntax.js";
import { compareValues } from "./hit-order.js";

export class SortFields {
  /** Each key is from a shard that has the field, if there is one. */
  readonly order: SortOrder[] = [];
  /** The positions whose field is unknown in some shard. */
  readonly #unknown = new Set<number>();
  /** By position in `sort`: the fields that a shard has missed, and those that a shard has. */
  readonly #required = new Map<number, string>();
  readonly #known = new Set<number>();
  /** By position and index. */
  readonly #kinds = new Map<string, string>();

  /** Returns an error if another shard of the index has guessed another type. */
  add(indexName: string, order: readonly SortOrder[]): RestError | undefined {
    for (const [at, key] of order.entries()) {
      const { kind, unknownName, isRequired } = key;
      if (!this.#known.has(at)) this.order[at] = key;
      if (unknownName !== undefined) this.#unknown.add(at);
      if (unknownName === undefined) this.#known.add(at);
      else if (isRequired === true) this.#required.set(at, unknownName);
      if (kind === undefined || unknownName !== undefined) continue;
      const first = this.#kinds.get(`${at} ${indexName}`) ?? kind;
      this.#kinds.set(`${at} ${indexName}`, first);
      if (first === kind || ![first, kind].includes("date")) continue;
      const reason = `key ${at + 1} of [sort] is a ${kind} in this shard and a ${first} in another; add the field to the mapping`;
      return new RestError(400, "illegal_argument_exception", reason);
    }
    return undefined;
  }

  /**
   * Returns the members for a second attempt if a shard without a field has misread `search_after`. For example,
   * 2147483647 stands for a missing integer, but is an ordinary long.
   */
  correctionOf({ searchAfter, areAfterMissing }: ShardRequest): Partial<ShardRequest> | undefined {
    if (!Array.isArray(searchAfter) || areAfterMissing !== undefined) return undefined;
    const values = searchAfter as readonly SortValue[];
    const sides = this.order.map((key, at) =>
      key.hasGivenMissing === true
        ? compareValues(key.missing ?? null, values[at] ?? null, key)
        : undefined,
    );
    const actual = this.order.map(({ missing }, at) => {
      const value = values[at];
      if (sides[at] !== undefined) return sides[at] === 0;
      if (missing === undefined) return seemsMissing(value);
      return missing === null ? value === null : Number(String(value)) === Number(String(missing));
    });
    const areMissingPassed = sides.map((side = 0) => side < 0);
    const isMisread = (at: number): boolean =>
      areMissingPassed[at] === true || actual[at] !== seemsMissing(values[at]);
    return [...this.#unknown].some(isMisread)
      ? { areAfterMissing: actual, areMissingPassed }
      : undefined;
  }

  /** Returns an error if no searched index has one of the fields. */
  get error(): RestError | undefined {
    const [, name] = [...this.#required].find(([at]) => !this.#known.has(at)) ?? [];
    return name === undefined
      ? undefined
      : new RestError(400, "query_shard_exception", unknownSortText(name));
  }
}
