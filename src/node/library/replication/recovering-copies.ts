/**
 * The copies that recover from a primary, and how far each has read its log.
 *
 * Under heavy writes, a copy might never catch up, and the log that it needs would fill the disk.
 * So once a copy reads new writes, the primary writes more slowly than that copy reads.
 */
import { pause } from "../../../common/host/pause.js";
import { catchUpCheckMs, catchUpWaitMsMax } from "./limits.js";
import type { PinnedImages } from "./pinned-images.js";
import type { ReplicaGroup } from "./replica-group.js";

interface Reader {
  /** The end of the log at its first call. The speed limit of a recovery applies up to there. */
  readonly backlogPosition: number;
  /** It needs the log after this position. */
  readonly position: number;
  /** True if the last response has left out entries. */
  readonly isBehind: boolean;
  readonly atMs: number;
  /** The number of entries that it lacked before the last batch. */
  lagCount: number;
}

export class RecoveringCopies {
  readonly #group: ReplicaGroup;
  readonly #images: PinnedImages;
  readonly #readers = new Map<string, Reader>();

  constructor(group: ReplicaGroup, images: PinnedImages) {
    this.#images = images;
    this.#group = group;
  }

  /** Infinity if no copy recovers. */
  get neededPosition(): number {
    const positions = this.#present().map(({ position }) => position);
    return Math.min(this.#images.neededPosition, ...positions);
  }

  noteFetch(allocationId: string, position: number, entriesCount: number): void {
    const { log, deps } = this.#group;
    const end = log.progress.end.position;
    const isBehind = entriesCount > 0 && position + entriesCount < end;
    const { backlogPosition = end, lagCount = Infinity } = this.#readers.get(allocationId) ?? {};
    const atMs = deps.clock.monotonicMs();
    const reader = { backlogPosition, position, isBehind, atMs };
    this.#readers.set(allocationId, { ...reader, lagCount: isBehind ? lagCount : Infinity });
  }

  /** Resolves when the next batch may be written. */
  async pace(): Promise<void> {
    const { log, deps } = this.#group;
    const lagOf = ({ position }: Reader): number => log.progress.end.position - position;
    const isSlow = (reader: Reader): boolean =>
      reader.isBehind &&
      reader.position >= reader.backlogPosition &&
      lagOf(reader) >= reader.lagCount &&
      deps.clock.monotonicMs() - reader.atMs < catchUpWaitMsMax;
    while (this.#present().some(isSlow)) await pause(deps.clock, catchUpCheckMs);
    for (const reader of this.#present()) if (reader.isBehind) reader.lagCount = lagOf(reader);
  }

  #present(): Reader[] {
    const peers = this.#group.copy.authority?.peers ?? [];
    for (const id of this.#readers.keys()) {
      const peer = peers.find(({ allocationId }) => allocationId === id);
      if (peer?.inSync !== false) this.#readers.delete(id);
    }
    return [...this.#readers.values()];
  }
}
