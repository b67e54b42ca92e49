/** The parts that all uploads of one primary to one repository use. */
import { Backoff } from "../../../common/base/backoff.js";
import type { Clock } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import { textOf } from "../call-error.js";
import type { UploadSource } from "../replication/upload-source.js";
import type { SnapshotTuning } from "./limits.js";
import type { Repository } from "./repository.js";

export interface UploadContext {
  readonly source: UploadSource;
  readonly repository: Repository;
  readonly tuning: SnapshotTuning;
  readonly clock: Clock;
  /** Estimates the wall clock of the leader. -Infinity if it is unknown. */
  readonly leaderMs: () => number;
  readonly folderOf: (chain: string) => string;
  /** Returns a text that no other call on any node returns. */
  readonly newId: () => string;
  /** Called when a snapshot, a flush or a check of the shard is complete. */
  readonly onDone: () => void;
}

export interface Uploaded {
  bytes: number;
  objectsCount: number;
}

/** Repeats steps until they succeed or the signal is aborted. */
export class Retries {
  /** The last error of the running step, or empty. */
  problem = "";
  readonly #context: UploadContext;
  readonly #signal: AbortSignal;

  constructor(context: UploadContext, signal: AbortSignal) {
    this.#context = context;
    this.#signal = signal;
  }

  async run<Result>(step: () => Promise<Result>): Promise<Result> {
    const { tuning, clock } = this.#context;
    const backoff = new Backoff({ minMs: tuning.retryMsMin, maxMs: tuning.retryMsMax });
    for (;;) {
      this.#signal.throwIfAborted();
      try {
        const result = await step();
        this.problem = "";
        return result;
      } catch (error) {
        this.problem = textOf(error);
      }
      await pause(clock, backoff.nextMs(), this.#signal);
    }
  }
}
