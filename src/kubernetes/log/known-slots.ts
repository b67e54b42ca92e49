/** The `resourceVersion` and the checksum that a follower has seen in each object of the ring. */
import { checksumOf, type LogRing, type Slot } from "./log-ring.js";

export class KnownSlots {
  readonly #ring: LogRing;
  readonly #lastPosition: () => number;
  /** Both by the number of the object in the ring. */
  readonly #versions = new Map<number, string>();
  readonly #checksums = new Map<number, number>();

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
