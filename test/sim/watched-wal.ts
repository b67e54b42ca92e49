/**
 * Wraps the log of a simulated member. The checkers see each appended batch and each durable one.
 * As with a log in a worker thread, batches that arrive during a sync wait for the next sync.
 */
import type { WalBatch } from "../../src/master/storage/wal/types.js";
import type { Wal } from "../../src/master/storage/wal/wal.js";
import type { RaftChecker } from "./raft-checker.js";
import type { Coverage } from "./violation.js";

type WalChecker = Pick<RaftChecker, "onAppend" | "onDurable">;

export function watchedWal(
  wal: Wal,
  place: number,
  deps: { readonly checker: WalChecker; readonly coverage: Coverage },
): Wal {
  return new WatchedWal(wal, place, deps);
}

class WatchedWal implements Wal {
  readonly #wal: Wal;
  readonly #place: number;
  readonly #deps: { readonly checker: WalChecker; readonly coverage: Coverage };
  #waiting: (() => void)[] = [];
  /** Sequence number of the newest batch in the current sync. */
  #underWaySeq = 0;
  #durableSeq = 0;

  constructor(
    wal: Wal,
    place: number,
    deps: { readonly checker: WalChecker; readonly coverage: Coverage },
  ) {
    this.#wal = wal;
    this.#place = place;
    this.#deps = deps;
  }

  append(batch: WalBatch): void {
    this.#deps.checker.onAppend(this.#place, batch);
    this.#inTurn(() => {
      this.#underWaySeq = batch.seq;
      this.#wal.append(batch);
    });
  }

  truncatePrefix(logIndex: number): void {
    this.#deps.coverage.count("log compacted");
    this.#inTurn(() => {
      this.#wal.truncatePrefix(logIndex);
    });
  }

  onDurable(callback: (seq: number) => void): void {
    this.#wal.onDurable((seq) => {
      this.#durableSeq = seq;
      this.#deps.checker.onDurable(this.#place, seq);
      // Waiting batches go first, because the callback may append more.
      if (seq === this.#underWaySeq) this.#release();
      callback(seq);
    });
  }

  onError(callback: Parameters<Wal["onError"]>[0]): void {
    this.#wal.onError(callback);
  }

  stats(): ReturnType<Wal["stats"]> {
    return this.#wal.stats();
  }

  close(): Promise<void> {
    this.#release();
    return this.#wal.close();
  }

  #inTurn(work: () => void): void {
    if (this.#underWaySeq > this.#durableSeq) this.#waiting.push(work);
    else work();
  }

  #release(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const work of waiting) work();
  }
}
