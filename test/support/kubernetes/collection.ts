/** One collection in the model of the API server: its objects, their history, and paged lists. */
import type { KubeBody, KubeMetadata } from "../../../src/kubernetes/client/types.js";

export interface StoredObject extends KubeBody {
  readonly metadata: KubeMetadata & {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
  };
}

/** An error response, with its status and retry delay. */
export class Refusal extends Error {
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
  readonly version: number;
  /** Path of the collection. */
  readonly path: string;
  readonly object: StoredObject;
}

/** The rest of a list that was not read to its end. */
interface Rest {
  readonly version: number;
  readonly limit: number;
  readonly items: readonly StoredObject[];
}

export class Collection {
  readonly path: string;
  readonly namespace: string;
  readonly objects: Map<string, StoredObject> = new Map<string, StoredObject>();
  /** Each object before its last change. */
  readonly #former = new Map<string, StoredObject>();
  readonly #rests = new Map<string, Rest>();
  #events: ObjectEvent[] = [];
  #pages = 0;

  constructor(path: string, namespace: string) {
    this.path = path;
    this.namespace = namespace;
  }

  apply(event: ObjectEvent): void {
    const { name } = event.object.metadata;
    const old = this.objects.get(name);
    if (old !== undefined) this.#former.set(name, old);
    if (event.type === "DELETED") this.objects.delete(name);
    else this.objects.set(name, event.object);
    this.#events.push(event);
  }

  /** Returns the object as in a cache that is one change behind. */
  former(name: string): StoredObject | undefined {
    return this.#former.get(name);
  }

  eventsAfter(version: number): readonly ObjectEvent[] {
    return this.#events.filter((event) => event.version > version);
  }

  forgetEvents(): void {
    this.#events = [];
  }

  /** Replaces all objects without notifying watchers. */
  replace(objects: ReadonlyMap<string, StoredObject>): void {
    this.objects.clear();
    for (const [name, object] of objects) this.objects.set(name, object);
    this.#former.clear();
    this.#rests.clear();
    this.#events = [];
  }

  /** Returns the first page, which has the version of the whole list. */
  list(query: URLSearchParams, version: number): KubeBody {
    const items = [...this.objects.values()]
      .filter((object) => isSelected(object, query))
      .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
    return this.#page({ version, limit: Number(query.get("limit") ?? 0), items });
  }

  /** Returns the page for a token. Throws status 410 if the list's version was compacted. */
  nextPage(token: string, compactedVersion: number): KubeBody {
    const rest = this.#rests.get(token);
    if (rest === undefined) throw new Refusal(400, "invalid continue token");
    if (rest.version < compactedVersion) {
      throw new Refusal(410, "The provided continue parameter is too old");
    }
    return this.#page(rest);
  }

  #page({ version, limit, items }: Rest): KubeBody {
    const metadata = { resourceVersion: String(version) };
    if (limit === 0 || items.length <= limit) return { items, metadata };
    this.#pages += 1;
    const token = `page+${String(this.#pages)}`;
    this.#rests.set(token, { version, limit, items: items.slice(limit) });
    return { items: items.slice(0, limit), metadata: { ...metadata, continue: token } };
  }
}

function isSelected({ metadata }: StoredObject, query: URLSearchParams): boolean {
  const pairs = (name: string): string[][] =>
    (query.get(name) ?? "")
      .split(",")
      .filter((one) => one !== "")
      .map((one) => one.split(/==?/));
  return (
    pairs("labelSelector").every(([key = "", value]) => metadata.labels?.[key] === value) &&
    pairs("fieldSelector").every(([, value]) => metadata.name === value)
  );
}
