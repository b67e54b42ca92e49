/**
 * A client that writes documents to each new shard as soon as the shard exists. It sends them to
 * the primary of the committed state, and does not wait until that has started.
 */
import type { Clock } from "../../src/common/base/clock.js";
import { primaryOf, type ShardCopy, type ShardRecord } from "../../src/common/model/model.js";
import type { Reference, ShardChange } from "./reference.js";
import type { ShardPlace } from "./shard-place.js";
import type { Coverage } from "./violation.js";

/** Number of acknowledged documents after which the client stops writing to a shard. */
const documentsCount = 4;
const pauseMinMs = 2;
const pauseMaxMs = 50;
const clientTimeMs = 5000;
/** Time after its start for which a primary counts as new. */
const firstMomentMs = 100;

export interface FirstDocumentsDeps {
  readonly clock: Clock;
  readonly reference: Reference;
  readonly coverage: Coverage;
  /** Writes a document through a node; true if it was acknowledged. */
  readonly put: (place: ShardPlace, nodeId: string, id: string) => Promise<boolean>;
}

export class FirstDocuments {
  readonly #deps: FirstDocumentsDeps;
  /** Times at which primaries started for the first time, by index uuid and shard. */
  readonly #startedMs = new Map<string, number>();

  constructor(deps: FirstDocumentsDeps) {
    this.#deps = deps;
  }

  /** Called with each committed change. */
  async note({ index, before, after }: ShardChange): Promise<void> {
    const place = { indexName: index.name, indexUuid: index.uuid, shard: after.number };
    if (before !== undefined) {
      this.#noteStart(place, before, after);
      return;
    }
    await this.#write(place);
  }

  #noteStart(place: ShardPlace, before: ShardRecord, after: ShardRecord): void {
    const { coverage, clock } = this.#deps;
    if (before.everStarted || !after.everStarted) return;
    this.#startedMs.set(keyOf(place), clock.monotonicMs());
    for (const { slot } of before.copies.filter(isEmptyReplica)) {
      const isStarted = after.copies.find((copy) => copy.slot === slot)?.state === "STARTED";
      coverage.count(isStarted ? "empty replica started" : "empty replica late");
    }
  }

  async #write(place: ShardPlace): Promise<void> {
    const { clock, put } = this.#deps;
    const endMs = clock.monotonicMs() + clientTimeMs;
    let pauseMs = pauseMinMs;
    let acknowledgedCount = 0;
    for (let no = 1; acknowledgedCount < documentsCount && clock.monotonicMs() < endMs; no += 1) {
      const shard = this.#shardAt(place);
      if (shard === undefined) return;
      const nodeId = primaryOf(shard)?.nodeId ?? "";
      if (nodeId !== "") {
        const isAcknowledged = await put(place, nodeId, `first-${String(no)}`);
        this.#count(place, isAcknowledged);
        if (isAcknowledged) acknowledgedCount += 1;
      }
      await new Promise<void>((resolve) => {
        clock.after(pauseMs, resolve);
      });
      pauseMs = Math.min(pauseMs * 2, pauseMaxMs);
    }
  }

  #count(place: ShardPlace, isAcknowledged: boolean): void {
    const { clock, coverage } = this.#deps;
    const startedMs = this.#startedMs.get(keyOf(place));
    if (!isAcknowledged) {
      if (startedMs === undefined) coverage.count("document before its primary is ready");
      return;
    }
    const nowMs = clock.monotonicMs();
    if (nowMs - (startedMs ?? nowMs) < firstMomentMs)
      coverage.count("document in the first moment");
    const copies = this.#shardAt(place)?.copies ?? [];
    if (copies.some(({ state }) => state !== "STARTED")) {
      coverage.count("document without a late replica");
    }
  }

  /** Undefined if the index was deleted. */
  #shardAt({ indexName, indexUuid, shard }: ShardPlace): ShardRecord | undefined {
    const index = this.#deps.reference.state.indices.get(indexName);
    return index?.uuid === indexUuid ? index.shards[shard] : undefined;
  }
}

function isEmptyReplica(copy: ShardCopy): boolean {
  return copy.role === "replica" && copy.state === "INITIALIZING" && copy.source === "empty";
}

function keyOf({ indexUuid, shard }: ShardPlace): string {
  return `${indexUuid}/${String(shard)}`;
}
