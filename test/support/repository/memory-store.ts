/** An object store in memory, without timers or random numbers. */
import type {
  Listing,
  ListRequest,
  ObjectStore,
} from "../../../src/common/repository/object-store.js";

export class MemoryStore implements ObjectStore {
  /** Tests can read, damage and remove objects here. */
  readonly objects: Map<string, Uint8Array> = new Map();
  readonly #keysPerPage: number;

  constructor(keysPerPage = 1000) {
    this.#keysPerPage = keysPerPage;
  }

  put(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    return unlessAborted(signal, () => void this.objects.set(key, new Uint8Array(bytes)));
  }

  get(key: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return unlessAborted(signal, () => {
      const bytes = this.objects.get(key);
      return bytes && new Uint8Array(bytes);
    });
  }

  list(request: ListRequest, signal: AbortSignal): Promise<Listing> {
    return unlessAborted(signal, () => this.#list(request));
  }

  delete(key: string, signal: AbortSignal): Promise<void> {
    return unlessAborted(signal, () => void this.objects.delete(key));
  }

  #list({ prefix, isShallow, page = "" }: ListRequest): Listing {
    const found = new Set<string>();
    for (const key of this.objects.keys()) {
      if (!key.startsWith(prefix)) continue;
      const slash = isShallow ? key.indexOf("/", prefix.length) : -1;
      found.add(slash < 0 ? key : key.slice(0, slash + 1));
    }
    const remaining = [...found].filter((key) => key > page).sort();
    const keys = remaining.slice(0, this.#keysPerPage);
    return { keys, next: keys.length < remaining.length ? keys.at(-1) : undefined };
  }
}

function unlessAborted<T>(signal: AbortSignal, call: () => T): Promise<T> {
  return new Promise((resolve) => {
    signal.throwIfAborted();
    resolve(call());
  });
}
