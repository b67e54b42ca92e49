/** Lets clients through, or holds them back for a moment in which the members can be compared. */

export class Gate {
  #opened: Promise<void> = Promise.resolve();

  /** Clients await this before each call. */
  readonly ready = (): Promise<void> => this.#opened;

  /** Holds back every call that has not begun while `work` runs. */
  async closedFor<T>(work: () => Promise<T>): Promise<T> {
    let open = (): void => undefined;
    this.#opened = new Promise((resolve) => {
      open = resolve;
    });
    try {
      return await work();
    } finally {
      open();
    }
  }
}
