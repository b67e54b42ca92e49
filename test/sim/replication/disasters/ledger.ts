/**
 * The last acknowledged write of each document in a disaster. A write leaves this list only if a
 * fault has destroyed its last copy, or if the product has announced its loss.
 */
import type { Scene } from "../scene.js";
import type { DiskCopy, Disks } from "./disks.js";

export interface Write {
  readonly indexUuid: string;
  readonly shard: number;
  /** Unique among all indices. */
  readonly id: string;
  /** Undefined for a deletion. */
  readonly text: string | undefined;
}

export class Ledger {
  readonly #scene: Scene;
  readonly #disks: Disks;
  readonly #writes = new Map<string, Write>();

  constructor(scene: Scene, disks: Disks) {
    this.#scene = scene;
    this.#disks = disks;
  }

  get writes(): Write[] {
    return [...this.#writes.values()];
  }

  of(indexUuid: string, shard?: number): Write[] {
    return this.writes.filter(
      (one) => one.indexUuid === indexUuid && one.shard === (shard ?? one.shard),
    );
  }

  add(write: Write): void {
    this.#writes.set(write.id, write);
  }

  remove({ id }: Write): void {
    this.#writes.delete(id);
  }

  excuse(writes: readonly Write[], why: string): void {
    if (writes.length === 0) return;
    this.#scene.coverage.count(`loss: ${why}`);
    this.#scene.note(`  lost (${why}): ${idsOf(writes)}`);
    for (const write of writes) this.remove(write);
  }

  /** Runs a fault that destroys files. No write may be in progress. */
  destroy(fault: () => void): void {
    this.checkDisks();
    fault();
    this.excuse(lackedBy(this.#disks.copies, this.writes), "last copy destroyed");
  }

  /** A log forgets old deletions, so only the final reads check those. */
  checkDisks(): void {
    const stored = this.writes.filter(({ text }) => text !== undefined);
    const lost = lackedBy(this.#disks.copies, stored);
    this.#scene.findings.expect(lost.length === 0, "lost", () => `no disk has ${idsOf(lost)}`);
  }
}

/** Returns the writes that none of the copies has. */
export function lackedBy(copies: readonly DiskCopy[], writes: readonly Write[]): Write[] {
  return writes.filter((write) => !copies.some((copy) => has(copy, write)));
}

export function has({ indexUuid, store }: DiskCopy, write: Write): boolean {
  const document = indexUuid === write.indexUuid ? store.documents.get(write.id) : undefined;
  if (document === undefined) return false;
  return (document.body && Buffer.from(document.body).toString()) === write.text;
}

/** Unlike `has`, this is also true for a deletion if the copy does not know the document. */
export function agrees(copy: DiskCopy | undefined, write: Write): boolean {
  if (write.text === undefined) return copy?.store.documents.get(write.id)?.body === undefined;
  return copy !== undefined && has(copy, write);
}

export function onlyIn(
  own: DiskCopy | undefined,
  other: DiskCopy | undefined,
  writes: readonly Write[],
): Write[] {
  return lackedBy(other ? [other] : [], writes).filter((write) => agrees(own, write));
}

export function idsOf(writes: readonly Write[]): string {
  return writes
    .map(({ id, text }) => (text === undefined ? `the deletion of ${id}` : id))
    .join(", ");
}
