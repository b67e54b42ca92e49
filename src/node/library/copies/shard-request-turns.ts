/** Decides when an order of the masters may run. */
import { ended } from "../async.js";

/**
 * Runs steps for different shards concurrently, and those for one shard in order. A step for the
 * whole node runs alone. If a step throws, later steps still run.
 */
export class ShardRequestTurns {
  /** Last step for each shard since the last step that ran alone. */
  readonly #shards = new Map<string, Promise<void>>();
  #alone: Promise<void> = Promise.resolve();

  run<T>(shard: string, step: () => Promise<T>): Promise<T> {
    const result = (this.#shards.get(shard) ?? this.#alone).then(step);
    const end = ended(result).then(() => {
      if (this.#shards.get(shard) === end) this.#shards.delete(shard);
    });
    this.#shards.set(shard, end);
    return result;
  }

  runAlone<T>(step: () => Promise<T>): Promise<T> {
    const result = this.idle().then(step);
    this.#shards.clear();
    this.#alone = ended(result);
    return result;
  }

  async idle(): Promise<void> {
    await Promise.all([this.#alone, ...this.#shards.values()]);
  }
}
