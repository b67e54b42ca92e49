/** The `resourceVersion` and the checksum that a follower has seen in each object of the ring. */
import type { RecordedBatch } from "./lease-records.js";
import { checksumOf, type LogRing, type Slot } from "./log-ring.js";

export class KnownSlots {
  readonly #ring: LogRing;
  readonly #lastPosition: () => number;
  /** Both by the number of the object in the ring. */
  readonly #versions = new Map<number, string>();
  readonly #checksums = new Map<number, number>();
  #recorded: RecordedBatch | undefined;

  /** `lastPosition` returns the last applied position. */
  constructor(ring: LogRing, lastPosition: () => number) {
    this.#ring = ring;
    this.#lastPosition = lastPosition;
  }

  /** Undefined unless `position` is applied, and still in the ring. */
  checksumAt(position: number): number | undefined {
    return this.#ofLastPass(this.#checksums, position);
  }

  /** Undefined unless `position` is applied, and still in the ring. */
  versionOf(position: number): string | undefined {
    return this.#ofLastPass(this.#versions, position);
  }

  /** `resourceVersion` of the object that a write of `position` replaces. */
  versionBefore(position: number): string | undefined {
    return this.#versions.get(this.#ring.placeOf(position));
  }

  /**
   * True if the slot has other entries than those that were applied at its position. Only the
   * content counts. A restored etcd uses its `resourceVersion`s again. After a change of its
   * encryption key, Kubernetes rewrites all objects with the same content.
   */
  differs({ position, data }: Slot): boolean {
    const applied = this.checksumAt(position);
    return applied !== undefined && data !== "" && checksumOf(data) !== applied;
  }

  /** True if the Lease records other entries for the position of this slot. */
  differsFromRecord({ position, data }: Slot): boolean {
    return position === this.#recorded?.position && checksumOf(data) !== this.#recorded.checksum;
  }

  /** Returns the position of the record if other entries were applied there. */
  noteRecorded(recorded: RecordedBatch | undefined): number | undefined {
    this.#recorded = recorded;
    const applied = recorded && this.checksumAt(recorded.position);
    return applied === undefined || applied === recorded?.checksum ? undefined : recorded?.position;
  }

  noteVersion(position: number, resourceVersion: string): void {
    this.#versions.set(this.#ring.placeOf(position), resourceVersion);
  }

  noteApplied({ position, data, resourceVersion }: Slot): void {
    this.#checksums.set(this.#ring.placeOf(position), checksumOf(data));
    this.noteVersion(position, resourceVersion);
  }

  /** Forgets all objects, and continues from a snapshot. */
  restart(position: number, checksum: number | undefined): void {
    this.#versions.clear();
    this.#checksums.clear();
    if (checksum !== undefined) this.#checksums.set(this.#ring.placeOf(position), checksum);
  }

  #ofLastPass<T>(byPlace: ReadonlyMap<number, T>, position: number): T | undefined {
    const last = this.#lastPosition();
    const isInRing = position <= last && position > last - this.#ring.size;
    return isInRing ? byPlace.get(this.#ring.placeOf(position)) : undefined;
  }
}
