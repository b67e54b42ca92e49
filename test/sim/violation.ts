/**
 * Violations are recorded instead of thrown, because the product could catch an error from a
 * callback. Only the first one counts: later ones are usually its consequences.
 */

/** A failed check of safety or liveness. */
export interface Violation {
  /** Name of the check. */
  readonly checker: string;
  readonly text: string;
  readonly atMs: number;
}

export class Findings {
  readonly #nowMs: () => number;
  readonly #onFirst: () => void;
  #first: Violation | undefined;

  constructor(nowMs: () => number, onFirst: () => void) {
    this.#nowMs = nowMs;
    this.#onFirst = onFirst;
  }

  get first(): Violation | undefined {
    return this.#first;
  }

  isFailed(): boolean {
    return this.#first !== undefined;
  }

  add(checker: string, text: string): void {
    if (this.#first !== undefined) return;
    this.#first = { checker, text, atMs: this.#nowMs() };
    this.#onFirst();
  }

  /** Records a violation unless `holds`. */
  expect(holds: boolean, checker: string, text: () => string): void {
    if (!holds) this.add(checker, text());
  }
}

/** Counts events by name. */
export class Coverage {
  readonly counts: Map<string, number> = new Map<string, number>();

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }
}
