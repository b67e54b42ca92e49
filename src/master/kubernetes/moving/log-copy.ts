/** Appends entries of a Raft master to the log on the Kubernetes API, unchanged and in order. */
import { Backoff } from "../../../common/base/backoff.js";
import type { Clock } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import { pause } from "../../../common/host/pause.js";
import { batchBytesMax, batchEntriesMax, logRetryMaxMs, logRetryMs } from "../limits.js";
import { namesNext, type ReservingLog } from "../log/log-reservations.js";
import { checksumOf, encodeBatch, type LogRing } from "../log/log-ring.js";

export class LogCopy {
  readonly first: number;
  readonly #ring: LogRing;
  readonly #clock: Clock;
  readonly #backoff = new Backoff({ minMs: logRetryMs, maxMs: logRetryMaxMs });
  #position: number;
  readonly #log: ReservingLog;
  #checksum: number | undefined;

  /** Continues after `last`, which this master has written. */
  constructor(
    ring: LogRing,
    clock: Clock,
    last: ReservingLog & { readonly position: number; readonly checksum?: number | undefined },
  ) {
    this.first = last.position;
    this.#checksum = last.checksum;
    this.#log = last;
    this.#ring = ring;
    this.#clock = clock;
    this.#position = last.position;
  }

  get position(): number {
    return this.#position;
  }

  /**
   * Number of written positions. The caller must keep it below the size of the ring, or the copy
   * would overwrite its own start.
   */
  get length(): number {
    return this.#position - this.first + 1;
  }

  /**
   * Appends the entries, and repeats failed writes while `shouldRetry` returns true. Returns false
   * if it gives up, or if another process has written to the next position.
   */
  async write(entries: readonly Uint8Array[], shouldRetry: () => boolean): Promise<boolean> {
    for (const batch of batchesOf(entries)) {
      const data = encodeBatch(batch);
      for (;;) {
        const outcome = await this.#put(data);
        if (outcome === "written") break;
        if (outcome === "taken" || !shouldRetry()) return false;
        const delayMs = this.#backoff.nextMs();
        await pause(this.#clock, delayMs);
      }
      this.#backoff.reset();
      this.#position += 1;
      this.#checksum = checksumOf(data);
    }
    return true;
  }

  /**
   * True if the first and the last written position still exist, and no other process has
   * continued the log.
   *
   * @throws MasterError `no_leader`.
   */
  async isIntact(): Promise<boolean> {
    const position = this.#position;
    const positions = [this.first, position, position + 1];
    const [first, last, next] = await Promise.all(positions.map((one) => this.#ring.get(one)));
    const exist = first?.position === this.first && last?.position === position;
    return exist && (next?.position ?? 0) <= position;
  }

  /** Reads the object first, because an earlier write without a response may have taken effect. */
  async #put(data: string): Promise<"written" | "taken" | "unknown"> {
    const position = this.#position + 1;
    try {
      const ring = this.#ring;
      const [slot, next] = await Promise.all([
        ring.get(position),
        namesNext(position, ring.size, this.#log) ? ring.reserve(position + 1) : undefined,
      ]);
      if (slot !== undefined && slot.position >= position) {
        return slot.data === data ? "written" : "taken";
      }
      const links = { previous: this.#checksum, next };
      const response = await ring.put(position, data, slot?.resourceVersion, links);
      return response.kind === "written" ? "written" : "unknown";
    } catch (thrown) {
      if (thrown instanceof MasterError) return "unknown";
      throw thrown;
    }
  }
}

function* batchesOf(entries: readonly Uint8Array[]): Generator<readonly Uint8Array[], undefined> {
  let batch: Uint8Array[] = [];
  let bytes = 0;
  for (const entry of entries) {
    bytes += entry.length;
    if (batch.length > 0 && (bytes > batchBytesMax || batch.length === batchEntriesMax)) {
      yield batch;
      batch = [];
      bytes = entry.length;
    }
    batch.push(entry);
  }
  if (batch.length > 0) yield batch;
  return undefined;
}
