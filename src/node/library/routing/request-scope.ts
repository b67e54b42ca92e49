/** The state that the calls of one request to many shards share. */
import { sentBytesMax, writeBytesPerSecMin } from "../replication/limits.js";

export class RequestScope {
  /** Nodes that have let a call reach its deadline. The request does not wait for them again. */
  readonly silentNodeIds: Set<string> = new Set<string>();
  readonly #waiting: { readonly bytes: number; readonly start: () => void }[] = [];
  #sentBytes = 0;
  #totalBytes = 0;

  /** Time that healthy nodes can need for the writes of the request so far. */
  get workMs(): number {
    return Math.floor((1000 * this.#totalBytes) / writeBytesPerSecMin);
  }

  /** Waits until few enough bytes are under way. The result ends the turn at its first call. */
  async turn(bytes: number): Promise<() => void> {
    this.#totalBytes += bytes;
    await new Promise<void>((start) => {
      this.#waiting.push({ bytes, start });
      this.#startSome();
    });
    let ownBytes = bytes;
    return () => {
      this.#sentBytes -= ownBytes;
      ownBytes = 0;
      this.#startSome();
    };
  }

  #startSome(): void {
    while (this.#sentBytes < sentBytesMax) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      this.#sentBytes += next.bytes;
      next.start();
    }
  }
}
