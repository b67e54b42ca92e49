/** Lets tasks take turns: only one of them runs at any time. */
export class Turns {
  #last: Promise<void> = Promise.resolve();

  /** Runs `task` after the earlier ones. It calls `giveTurn` to let waiting tasks run first. */
  async run<T>(task: (giveTurn: () => Promise<void>) => Promise<T>): Promise<T> {
    let release = await this.#acquire();
    try {
      return await task(async () => {
        release();
        release = await this.#acquire();
      });
    } finally {
      release();
    }
  }

  async #acquire(): Promise<() => void> {
    const previous = this.#last;
    let release = (): void => undefined;
    this.#last = new Promise((resolve) => (release = resolve));
    await previous;
    return release;
  }
}
