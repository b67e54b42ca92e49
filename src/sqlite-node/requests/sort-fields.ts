/** Checks the sorted fields across all shards of a search, including the shards without hits. */
import { RestError } from "../../rest/errors.js";
import type { SortOrder } from "../../search/queries/messages.js";
import { unknownSortText } from "../../search/queries/sort-syntax.js";

export class SortFields {
  /** By position in `sort`: the fields that a shard has missed, and those that a shard has. */
  readonly #required = new Map<number, string>();
  readonly #known = new Set<number>();
  /** By position and index. */
  readonly #kinds = new Map<string, string>();

  /** Returns an error if another shard of the index has guessed another type. */
  add(indexName: string, order: readonly SortOrder[]): RestError | undefined {
    for (const [at, { kind, unknownName, isRequired }] of order.entries()) {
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

  /** Returns an error if no searched index has one of the fields. */
  get error(): RestError | undefined {
    const [, name] = [...this.#required].find(([at]) => !this.#known.has(at)) ?? [];
    return name === undefined
      ? undefined
      : new RestError(400, "query_shard_exception", unknownSortText(name));
  }
}
