/**
 * Caches the manifests and markers in the folder of one cluster. Objects never change, so each
 * readable manifest is read once. Lists, orders and sweeps all use this cache, so a snapshot never
 * continues a chain that a sweep of this leader has given up.
 */
import {
  manifestHeadKey,
  markerKey,
  parseSnapshotKey,
  type SnapshotKey,
  snapshotsFolder,
} from "../../../common/repository/keys.js";
import { type IndexShards, readHead, readShards } from "../../../common/repository/manifest.js";
import { BadObjectError } from "../../../common/repository/object-store.js";
import { type Context, inParallel } from "./context.js";
import type { ListedIndex, ListedSnapshot } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import type { RepositoryLink } from "./repository-link.js";
import {
  type CachedManifest,
  isReadable,
  type StoredSnapshot,
  storedSnapshotsOf,
} from "./stored-snapshots.js";

interface Known {
  readonly key: SnapshotKey;
  readonly manifest: CachedManifest | undefined;
  /** Monotonic time at which this leader wrote it. */
  readonly writtenAtMs: number;
}

export class ClusterCatalog {
  readonly clusterUuid: string;
  /** Undefined until the first refresh. Each change creates a new list. */
  stored: readonly StoredSnapshot[] | undefined;
  readonly #context: Context;
  readonly #link: RepositoryLink;
  /** By the key of a marker, or the folder of a manifest. */
  #known = new Map<string, Known>();
  /** The readable manifests by folder, including those that a failed refresh has read. */
  readonly #manifests = new Map<string, ListedSnapshot>();
  readonly #sharedIndices = new Map<string, ListedIndex>();
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<void> | undefined;

  constructor(context: Context, link: RepositoryLink, clusterUuid: string) {
    this.#context = context;
    this.#link = link;
    this.clusterUuid = clusterUuid;
  }

  /** Waits for a listing that begins after this call. Concurrent calls share one. */
  refresh(): Promise<void> {
    if (this.#next !== undefined) return this.#next;
    this.#next = this.#running.then(() => {
      this.#next = undefined;
      return this.#load();
    });
    // The callers receive the error.
    this.#running = Promise.allSettled([this.#next]);
    return this.#next;
  }

  /** Reads back a manifest that this leader has written. */
  async addManifest(id: string, folder: string): Promise<void> {
    const manifest = await this.#read(id, folder);
    if (!isReadable(manifest)) throw this.#link.error(manifest.reason);
    this.#noteWritten(folder, manifest);
    this.#publish();
  }

  async writeMarkers(ids: readonly string[]): Promise<void> {
    try {
      await inParallel(ids, async (id) => {
        const key = markerKey(this.clusterUuid, id, this.#context.clusterMs());
        await this.#link.write(key);
        this.#noteWritten(key, undefined);
      });
    } finally {
      this.#publish();
    }
  }

  /** Takes the keys of deleted markers, and the folders of deleted manifests. */
  forget(names: readonly string[]): void {
    for (const name of names) this.#known.delete(name);
    this.#publish();
  }

  #noteWritten(name: string, manifest: CachedManifest | undefined): void {
    const key = parseSnapshotKey(name);
    const writtenAtMs = this.#context.monotonicMs();
    if (key !== undefined) this.#known.set(name, { key, manifest, writtenAtMs });
  }

  async #load(): Promise<void> {
    const startMs = this.#context.monotonicMs();
    const keys = await this.#list();
    const found = new Map<string, Known>();
    await inParallel([...keys], async ([name, key]) => {
      const manifest = key.kind === "marker" ? undefined : await this.#read(key.id, name);
      found.set(name, { key, manifest, writtenAtMs: -Infinity });
    });
    this.#known = merged(this.#known, found, startMs);
    for (const folder of this.#manifests.keys()) {
      if (!this.#known.has(folder)) this.#manifests.delete(folder);
    }
    this.stored ??= [];
    this.#publish();
  }

  async #list(): Promise<Map<string, SnapshotKey>> {
    const keys = new Map<string, SnapshotKey>();
    for (const name of await this.#link.list(snapshotsFolder(this.clusterUuid), "deep")) {
      const key = parseSnapshotKey(name);
      if (key !== undefined) keys.set(key.kind === "marker" ? name : key.folder, key);
    }
    // An incomplete listing must not cost a snapshot its chains, so a read confirms each loss.
    const unlisted = [...this.#known].filter(([name]) => !keys.has(name));
    await inParallel(unlisted, async ([name, { key }]) => {
      const object = key.kind === "marker" ? name : manifestHeadKey(name);
      if (await this.#link.has(object)) keys.set(name, key);
    });
    return keys;
  }

  #publish(): void {
    const keys = [...this.#known.values()].map(({ key }) => key);
    this.stored &&= storedSnapshotsOf(keys, (folder) => this.#known.get(folder)?.manifest);
    this.#context.wake();
  }

  async #read(id: string, folder: string): Promise<CachedManifest> {
    const cached = this.#manifests.get(folder);
    if (cached !== undefined) return cached;
    let name = id;
    try {
      const head = await readHead(this.#link.read, folder);
      name = head.name;
      const lines: IndexShards[] = [];
      const indices: ListedIndex[] = [];
      for await (const line of readShards(this.#link.read, folder, head)) {
        lines.push(line);
        indices.push(this.#share(line));
      }
      const manifest = { ...head, ...totalsOf(lines), ...marksOf(lines), folder, indices };
      this.#manifests.set(folder, manifest);
      return manifest;
    } catch (thrown) {
      if (!(thrown instanceof BadObjectError)) throw thrown;
      const hasHead = thrown.key !== manifestHeadKey(folder) || thrown.fault !== "missing";
      return { id, name, clusterUuid: this.clusterUuid, folder, hasHead, reason: thrown.message };
    }
  }

  /** An index keeps its chains for weeks, so a further manifest needs only a reference to it. */
  #share({ name, uuid, version, shards, failures }: IndexShards): ListedIndex {
    const chains = shards.map(({ number, chain, replaced }) =>
      replaced === undefined ? { number, chain } : { number, chain, replaced },
    );
    const index = { name, uuid, version, isComplete: failures.length === 0, shards: chains };
    const text = JSON.stringify(index);
    const shared = this.#sharedIndices.get(text) ?? index;
    if (this.#sharedIndices.size >= limits.sharedIndicesCountMax) this.#sharedIndices.clear();
    this.#sharedIndices.set(text, shared);
    return shared;
  }
}

/** Keeps the writes that ended after the listing began, and the markers that hide a manifest. */
function merged(
  known: ReadonlyMap<string, Known>,
  found: ReadonlyMap<string, Known>,
  startMs: number,
): Map<string, Known> {
  const recent = [...known].filter(([, { writtenAtMs }]) => writtenAtMs >= startMs);
  const present = [...found, ...recent];
  const ids = new Set(present.flatMap(([, { manifest }]) => manifest?.id ?? []));
  const hiding = [...known].filter(([, { key }]) => key.kind === "marker" && ids.has(key.id));
  return new Map([...hiding, ...present]);
}

function marksOf(
  indices: readonly IndexShards[],
): Pick<ListedSnapshot, "firstMarkMs" | "hasWholeLog"> {
  const shards = indices.flatMap((index) => index.shards);
  return {
    firstMarkMs: shards.reduce((first, { timeMs }) => Math.min(first, timeMs), Infinity),
    hasWholeLog: shards.some(({ hasWholeLog }) => hasWholeLog),
  };
}

type Sum = "docsCount" | "totalBytes" | "addedBytes";

function totalsOf(
  indices: readonly IndexShards[],
): Pick<ListedSnapshot, Sum | "storedShardsCount" | "failedShardsCount" | "failures"> {
  const shards = indices.flatMap((index) => index.shards);
  const failures = indices.flatMap(({ name, uuid, failures: failed }) =>
    failed.map((failure) => ({ ...failure, indexName: name, indexUuid: uuid })),
  );
  const sum = (field: Sum): number => shards.reduce((total, shard) => total + shard[field], 0);
  return {
    storedShardsCount: shards.length,
    failedShardsCount: failures.length,
    docsCount: sum("docsCount"),
    totalBytes: sum("totalBytes"),
    addedBytes: sum("addedBytes"),
    failures: failures.slice(0, limits.listedFailuresCountMax),
  };
}
