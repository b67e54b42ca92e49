/** A shard with two real copies, which get the same writes, and number them differently. */
import { bodyOf } from "../../../../../src/node/search/blocks/body.js";
import type { Dice } from "../../../../support/node/dice.js";
import { LocalShard, storedMapping } from "../../../../support/node/local-shard.js";
import { goals } from "./history.js";

export interface Line {
  /** Differs for all lines of all shards. */
  readonly name: string;
  readonly time?: number | readonly number[];
  readonly tags: readonly string[];
  readonly text: string;
  readonly size: number;
}

export const words: readonly string[] = ["disk", "full", "again"];
const keyword = { type: "keyword" };
const fields = { name: keyword, tags: keyword, text: { type: "text" }, size: { type: "long" } };

export class ChangingShard {
  readonly #copies: readonly [LocalShard, LocalShard] = [new LocalShard(), new LocalShard()];
  readonly #lines = new Map<string, Line>();
  readonly #dice: Dice;
  readonly #day: number;
  #hasFailedOver = false;
  #sequence = 0;

  /** Most times are from 10 x `day` up to the next day. */
  constructor(dice: Dice, day: number) {
    this.#dice = dice;
    this.#day = day;
    const properties = { ...fields, time: { type: dice.pick(["date", "long"]) } };
    for (const copy of this.#copies) copy.change({ mapping: storedMapping({ properties }) });
  }

  get primary(): LocalShard {
    return this.#copies[this.#hasFailedOver ? 1 : 0];
  }

  get lines(): Line[] {
    return [...this.#lines.values()];
  }

  /** @param duringWrite Runs after a batch has started, and before it is stored. */
  async change(duringWrite: () => Promise<unknown> = () => Promise.resolve()): Promise<void> {
    const choice = this.#dice.below(10);
    if (choice < 5) await this.#write(duringWrite);
    else if (choice < 6) this.#hasFailedOver = !this.#hasFailedOver;
    else if (choice < 7) this.primary.restart();
    else
      for (const goal of this.#dice.some(1, 4, () => this.#dice.pick(goals)))
        this.primary.build(goal)();
  }

  remove(): void {
    for (const copy of this.#copies) copy.remove();
  }

  async #write(during: () => Promise<unknown>): Promise<void> {
    const { below, some } = this.#dice;
    const ids = new Set(some(1, 6, () => `${this.#day}-${below(12)}`));
    const changes = [...ids].map(
      (id) => [id, below(6) === 0 ? undefined : this.#lineOf(id)] as const,
    );
    const documents = changes.map(([id, line]) => {
      const body = line && bodyOf(Buffer.from(JSON.stringify(line)));
      return { id, body, sequence: this.#sequence++, term: 1, version: 1 };
    });
    const lists = [documents, documents.toReversed()];
    for (const [at, copy] of this.#copies.entries()) {
      const batch = { documents: lists[at] ?? [] };
      await copy.applyInSteps(batch, copy === this.primary ? during : () => Promise.resolve());
    }
    for (const [id, line] of changes) {
      if (line === undefined) this.#lines.delete(id);
      else this.#lines.set(id, line);
    }
  }

  #lineOf(name: string): Line {
    const { below, some, pick } = this.#dice;
    const timeOf = (): number => 10 * this.#day + below(below(30) === 0 ? 30 : 10);
    return {
      name,
      ...(below(8) > 0 && { time: below(8) === 0 ? some(2, 2, timeOf) : timeOf() }),
      tags: some(0, 5, () => `t${below(30)}`),
      text: some(1, 2, () => pick(words)).join(" "),
      size: below(1000),
    };
  }
}
