/** Keeps the aggregations of the shards until all of them have responded. */
import { illegalArgument } from "../../../common/rest/errors.js";
import { summariesBytesMax } from "../../search/aggregations/limits.js";
import type { Hold } from "./memory-budget.js";

/** Includes the objects into which the merge parses the text. */
const bytesPerCharacter = 10;

export class Summaries {
  readonly #hold: Hold;
  readonly #texts: string[] = [];
  #length = 0;

  constructor(hold: Hold) {
    this.#hold = hold;
  }

  /** In the order of the shards, so that the result does not depend on their speed. */
  get all(): string[] {
    return this.#texts.filter((text) => text !== "");
  }

  /** Replaces the earlier text of the shard. @throws RestError */
  set(shardRank: number, text = ""): void {
    const addedLength = text.length - (this.#texts[shardRank]?.length ?? 0);
    this.#length += addedLength;
    if (this.#length > summariesBytesMax) {
      throw illegalArgument(
        `the aggregations of all shards have more than ${summariesBytesMax} bytes; ` +
          "use fewer buckets or sub-aggregations, or search fewer indices",
      );
    }
    this.#hold(bytesPerCharacter * addedLength);
    this.#texts[shardRank] = text;
  }
}
