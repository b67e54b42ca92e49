/**
 * Trims the log of a primary. Replicas trim theirs to the same floor. An entry stays while a copy
 * of the group lacks it, a running recovery needs it, or its request can still be repeated. Within
 * limits, it also stays until it is uploaded to a repository.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { logAgeMsMin } from "./limits.js";
import { decodeEntry, decodeHead, endOf, type LogEntry } from "./messages.js";
import type { RecoveringCopies } from "./recovering-copies.js";
import type { ReplicaGroup } from "./replica-group.js";
import type { UploadSource } from "./upload-source.js";

export class Retention {
  readonly #group: ReplicaGroup;
  readonly #recovering: RecoveringCopies;
  readonly #uploads: UploadSource;
  /** The first entry, kept so that an idle copy need not open its files. */
  #oldest: Pick<LogEntry, "start" | "time_ms"> | undefined;

  constructor(group: ReplicaGroup, recovering: RecoveringCopies, uploads: UploadSource) {
    this.#uploads = uploads;
    this.#recovering = recovering;
    this.#group = group;
  }

  /** Must be called within `exclusively` of the log. Returns true if it has removed entries. */
  async trimSome(): Promise<boolean> {
    const { log, deps } = this.#group;
    const { position } = log.progress.floor;
    let limit = Math.min(this.#group.globalCheckpoint, this.#recovering.neededPosition);
    if (position >= limit) return false;
    if (this.#oldest?.start.position !== position) {
      const [first] = await log.entriesAfter(position, 1);
      this.#oldest = decodeHead(assertDefined(first, "a log has a first entry"));
    }
    if (!this.#isExpired(this.#oldest)) return false;
    const { neededPosition } = this.#uploads;
    const keptBytes = log.progress.end.bytes - log.progress.floor.bytes;
    if (position < neededPosition) limit = Math.min(limit, neededPosition);
    else if ((await deps.unsentLog?.mayKeep(keptBytes)) === true) return false;
    // Trimming needs space, and a failed write would close a copy that can still serve reads.
    if (await deps.isDiskFull()) return false;
    let last: Uint8Array | undefined;
    for (const bytes of await log.entriesAfter(position, deps.tuning.batchBytesTarget)) {
      const entry = decodeHead(bytes);
      if (entry.start.position >= limit || !this.#isExpired(entry)) break;
      last = bytes;
    }
    if (last !== undefined) await log.change({ floor: endOf(decodeEntry(last).entry) });
    return last !== undefined;
  }

  #isExpired({ start, time_ms: timeMs }: Pick<LogEntry, "start" | "time_ms">): boolean {
    const { log, deps } = this.#group;
    // An entry from a clock that was far ahead must not stay until that time.
    const ageMs = Math.abs(deps.clock.wallMs() - timeMs);
    const isOversized = log.progress.end.bytes - start.bytes > deps.tuning.logBytesMax;
    return ageMs > logAgeMsMin && (isOversized || ageMs > deps.tuning.logAgeMsMax);
  }
}
