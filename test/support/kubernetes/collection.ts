/** Objects of one kind and namespace in `ModelServer`, the fake Kubernetes API server. */
import type { KubeBody, KubeMetadata } from "../../../src/master/kubernetes/client/types.js";

export interface StoredObject extends KubeBody {
  readonly metadata: KubeMetadata & {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
  };
}

/** An error that `ModelServer` converts to a response with this HTTP status. */
export class StatusError extends Error {
  readonly status: number;
  readonly retryAfterMs: number;

  constructor(status: number, message: string, retryAfterMs = 0) {
    super(message);
    this.status = status;
    this.retryAfterMs = retryAfterMs;
  }
}

export interface ObjectEvent {
  readonly type: "ADDED" | "MODIFIED" | "DELETED";
  readonly version: number; // Resource version of the change.
  readonly path: string; // URL path of the collection.
  readonly object: StoredObject;
}

/** The items of a paged list that the client has not read yet. */
interface UnreadItems {
  readonly version: number;
  readonly limit: number; // Page size, or 0 for a single page.
  readonly items: readonly StoredObject[];
}

export class Collection {
  readonly path: string;
  readonly namespace: string;
  readonly objects: Map<string, StoredObject> = new Map<string, StoredObject>();
  readonly #previousObjects = new Map<string, StoredObject>();
  /** The rest of each paged list, by `continue` token. */
  readonly #unreadByToken = new Map<string, UnreadItems>();
  #events: ObjectEvent[] = [];
  #issuedTokensCount = 0;

  constructor(path: string, namespace: string) {
    this.path = path;
    this.namespace = namespace;
  }

  apply(event: ObjectEvent): void {
    const { name } = event.object.metadata;
    const old = this.objects.get(name);
    if (old !== undefined) this.#previousObjects.set(name, old);
    if (event.type === "DELETED") this.objects.delete(name);
    else this.objects.set(name, event.object);
    this.#events.push(event);
  }

  /** Returns the object before its last change, as a stale cache would. */
  previousVersion(name: string): StoredObject | undefined {
    return this.#previousObjects.get(name);
  }

  eventsAfter(version: number): readonly ObjectEvent[] {
    return this.#events.filter((event) => event.version > version);
  }

  forgetEvents(): void {
    this.#events = [];
  }

  /** Replaces all objects, and discards their history. Creates no events. */
  replace(objects: ReadonlyMap<string, StoredObject>): void {
    this.objects.clear();
    for (const [name, object] of objects) this.objects.set(name, object);
    this.#previousObjects.clear();
    this.#unreadByToken.clear();
    this.#events = [];
  }

  /** Returns the first page of a list. `version` is the resource version of all its pages. */
  list(query: URLSearchParams, version: number): KubeBody {
    const items = [...this.objects.values()]
      .filter((object) => isSelected(object, query))
      .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
    return this.#takePage({ version, limit: Number(query.get("limit") ?? 0), items });
  }

  /** Continues a list. Throws status 410 if that list is older than `compactedVersion`. */
  nextPage(token: string, compactedVersion: number): KubeBody {
    const unread = this.#unreadByToken.get(token);
    if (unread === undefined) throw new StatusError(400, "invalid continue token");
    if (unread.version < compactedVersion) {
      throw new StatusError(410, "The provided continue parameter is too old");
    }
    return this.#takePage(unread);
  }

  #takePage({ version, limit, items }: UnreadItems): KubeBody {
    const metadata = { resourceVersion: String(version) };
    if (limit === 0 || items.length <= limit) return { items, metadata };
    this.#issuedTokensCount += 1;
    const token = `page+${String(this.#issuedTokensCount)}`;
    this.#unreadByToken.set(token, { version, limit, items: items.slice(limit) });
    return { items: items.slice(0, limit), metadata: { ...metadata, continue: token } };
  }
}

/** Applies the selectors of `query`: only `key=value`, and each field means `metadata.name`. */
function isSelected({ metadata }: StoredObject, query: URLSearchParams): boolean {
  const selectorTerms = (name: string): string[][] =>
    (query.get(name) ?? "")
      .split(",")
      .filter((term) => term !== "")
      .map((term) => term.split(/==?/));
  return (
    selectorTerms("labelSelector").every(([key = "", value]) => metadata.labels?.[key] === value) &&
    selectorTerms("fieldSelector").every(([, value]) => metadata.name === value)
  );
}
