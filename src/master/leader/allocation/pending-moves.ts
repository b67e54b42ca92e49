/**
 * The moves that the cluster state does not show yet. A client that waits for the end of all moves
 * must also wait for these.
 */

export interface PendingMoves {
  /** Oldest version that changed nodes or settings, and whose effects may not have started. */
  readonly unplannedVersion: number | undefined;
  /** Indices with planned moves that wait for other recoveries. */
  readonly indexNames: ReadonlySet<string>;
}

export const noMoves: PendingMoves = { unplannedVersion: undefined, indexNames: new Set() };

/**
 * Follows changes through three stages: before a plan, during a plan, and until the first moves of
 * that plan have started. Each stage keeps its oldest version, or Infinity.
 */
export class UnplannedChanges {
  /** A new leader has planned for no version. */
  #requested = 0;
  #planning = Infinity;
  #planned = Infinity;

  get oldestVersion(): number | undefined {
    const version = Math.min(this.#requested, this.#planning, this.#planned);
    return version === Infinity ? undefined : version;
  }

  get awaitsMoves(): boolean {
    return this.#planned !== Infinity;
  }

  noteChange(version: number): void {
    this.#requested = Math.min(this.#requested, version);
  }

  notePlanStarted(): void {
    this.#planning = Math.min(this.#planning, this.#requested);
    this.#requested = Infinity;
  }

  notePlanFinished(): void {
    this.#planned = Math.min(this.#planned, this.#planning);
    this.#planning = Infinity;
  }

  noteMovesStarted(): void {
    this.#planned = Infinity;
  }
}
