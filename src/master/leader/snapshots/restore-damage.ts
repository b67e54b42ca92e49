/** Finds out if a restore has failed at a damaged chain, which its node has then marked. */
import { type IndexRecord, primaryOf } from "../../../common/model/model.js";
import { isRestoring } from "../../../common/model/restore-origin.js";
import { chainFolder, damagedName } from "../../../common/repository/keys.js";
import { lastResult } from "../../../common/base/last-result.js";
import { BackgroundTask } from "./background-task.js";
import type { RunParts } from "./manifest-writer.js";
import { orderKey } from "./orders.js";

interface Failure {
  readonly indexUuid: string;
  readonly shard: number;
  readonly chain: string;
}

export class RestoreDamage {
  readonly #parts: RunParts;
  readonly #task: BackgroundTask;
  readonly #restoring = lastResult<readonly IndexRecord[]>();
  /** By restored shard: the number of failed attempts at its last check. */
  readonly #seen = new Map<string, number>();
  /** They stay after their index is deleted, because an operator can be faster than the check. */
  readonly #unchecked = new Set<Failure>();

  constructor(parts: RunParts) {
    this.#parts = parts;
    this.#task = new BackgroundTask(parts.context, `look for damage in ${parts.link.spec.name}`);
  }

  step(): void {
    const { indices } = this.#parts.context.state;
    const restoring = this.#restoring([indices], () => [...indices.values()].filter(isRestoring));
    if (restoring.length === 0) this.#seen.clear();
    for (const index of restoring) this.#noteFailures(index);
    if (this.#unchecked.size > 0) this.#task.request(() => this.#check());
  }

  #noteFailures({ uuid, shards, restoredFrom: origin }: IndexRecord): void {
    const snapshot = this.#parts.catalog.findOwn(origin?.snapshotId ?? "");
    const source = snapshot?.indices.find((one) => one.uuid === origin?.indexUuid);
    if (source === undefined) return;
    for (const shard of shards) {
      const primary = primaryOf(shard);
      const count =
        primary !== undefined && "failedAttempts" in primary ? primary.failedAttempts : 0;
      const key = orderKey(uuid, shard.number);
      const chain = source.shards[shard.number]?.chain;
      if (chain !== undefined && count > (this.#seen.get(key) ?? 0))
        this.#unchecked.add({ indexUuid: source.uuid, shard: shard.number, chain });
      this.#seen.set(key, count);
    }
  }

  async #check(): Promise<void> {
    const { link, chains, catalog } = this.#parts;
    for (const failure of this.#unchecked) {
      const folder = chainFolder({ ...failure, clusterUuid: catalog.own.clusterUuid });
      if (await link.has(folder + damagedName))
        chains.noteDamage(orderKey(failure.indexUuid, failure.shard), failure.chain);
      this.#unchecked.delete(failure);
    }
  }
}
