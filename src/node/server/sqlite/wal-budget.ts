/**
 * Limits the write-ahead logs of all copies together. SQLite resets a log only at a moment without
 * readers, which never comes while searches overlap.
 */

export interface WalLimits {
  /** Above these sizes, a log is reset. At twice these sizes, writes wait for that. */
  readonly copyBytesMax: number;
  readonly nodeBytesMax: number;
}

export interface WalOwner {
  /** Makes new searches wait, and empties the log after the running ones. Never throws. */
  resetWal(): Promise<void>;
}

export class WalBudget {
  readonly #limits: WalLimits;
  readonly #sizes = new Map<WalOwner, number>();
  readonly #resets = new Map<WalOwner, Promise<void>>();
  #totalBytes = 0;

  constructor(limits: WalLimits) {
    this.#limits = limits;
  }

  /** Must be called after each change of the size. */
  note(owner: WalOwner, bytes: number): void {
    this.#totalBytes += bytes - (this.#sizes.get(owner) ?? 0);
    if (bytes === 0) this.#sizes.delete(owner);
    else this.#sizes.set(owner, bytes);
  }

  /** Starts the resets that are due. Returns the one for which the next write must wait, if any. */
  beforeWrite(owner: WalOwner): Promise<void> | undefined {
    const { copyBytesMax, nodeBytesMax } = this.#limits;
    const ownBytes = this.#sizes.get(owner) ?? 0;
    const isLarge = ownBytes * this.#sizes.size >= this.#totalBytes / 2;
    if (ownBytes > 2 * copyBytesMax || (this.#totalBytes > 2 * nodeBytesMax && isLarge)) {
      return this.#reset(owner);
    }
    const next = ownBytes > copyBytesMax ? owner : this.#largestAboveBudget();
    if (next !== undefined) this.#reset(next).catch(() => undefined);
    return undefined;
  }

  /** The logs that are being reset count as empty. */
  #largestAboveBudget(): WalOwner | undefined {
    if (this.#totalBytes <= this.#limits.nodeBytesMax) return undefined;
    const others = [...this.#sizes].filter(([owner]) => !this.#resets.has(owner));
    if (others.reduce((sum, [, bytes]) => sum + bytes, 0) <= this.#limits.nodeBytesMax)
      return undefined;
    return others.reduce((one, other) => (other[1] > one[1] ? other : one))[0];
  }

  #reset(owner: WalOwner): Promise<void> {
    const reset =
      this.#resets.get(owner) ?? owner.resetWal().finally(() => this.#resets.delete(owner));
    this.#resets.set(owner, reset);
    return reset;
  }
}
