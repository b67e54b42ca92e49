/** The views of this thread on its copies, within limits that do not depend on their number. */
import type { Root } from "../../search/blocks/layout.js";
import { guideShareMax, PartCache } from "../../search/blocks/part-cache.js";
import { RecentSegments } from "../../search/blocks/recent-segments.js";
import { ShardView } from "../../search/blocks/shard-view.js";
import type { Connection } from "../database/connection.js";
import { viewsBytesMax } from "../limits.js";
import { ownSizing } from "../sizing.js";
import { readState, RowReader } from "./rows.js";
import type { State } from "./schema.js";

export interface Viewed {
  readonly state: State;
  readonly view: ShardView;
  readonly recent: RecentSegments;
}

interface Kept extends Viewed {
  readonly reader: RowReader;
  readonly bytes: number;
}

/** A connection stands for its present state. */
type ViewKey = Connection | Root;

const pinnedViewsCountMax = 8;
/** The roots that can have a view, the oldest first. */
const pinnedRoots = new WeakMap<Connection, Root[]>();
const cache = new PartCache(ownSizing().cacheBytes);
/** The least recently used first. */
const views = new Map<ViewKey, Kept>();
let totalBytes = 0;
let totalDocumentsCount = 0;
let hasSpareMemory = true;

/**
 * Returns the view for the committed state. It must not follow a write in the same transaction.
 * Outside a transaction, the view is usable until the next rebuild of the copy is committed.
 */
export function viewOf(connection: Connection, state: State = readState(connection)): Viewed {
  return update(connection, connection, state);
}

/** Runs work in a transaction, on the present state or a pinned one. It may index recent rows. */
export function withView<Result>(
  connection: Connection,
  pinned: Root | undefined,
  work: (viewed: Viewed) => Result,
): Result {
  return connection.transaction("DEFERRED", () => {
    const state = readState(connection);
    const root = pinned ?? state.root;
    const key = isSameRoot(root, state.root) ? connection : keyOfPinned(connection, root);
    try {
      return work(update(key, connection, { ...state, root }));
    } finally {
      const grown = take(key);
      if (grown !== undefined) keep(key, grown);
    }
  });
}

export function forgetView(connection: Connection): void {
  for (const key of [connection, ...(pinnedRoots.get(connection) ?? [])]) forget(key);
}

export function sizeCacheForSearches(): void {
  const { cacheBytes, searchCacheBytes, searchCacheBytesPerDocument } = ownSizing();
  const bytes = Math.min(searchCacheBytesPerDocument * totalDocumentsCount, searchCacheBytes);
  cache.bytesMax = Math.max(cacheBytes, hasSpareMemory ? bytes : 0);
}

/** Large requests need the memory more than the caches do. */
export function limitCache(memory: "spare" | "scarce" | "exhausted"): void {
  const { cacheBytes } = ownSizing();
  hasSpareMemory = memory === "spare";
  if (memory === "scarce") cache.shrinkTo(cacheBytes);
  const guideBytes = Math.min(cache.guideBytes, guideShareMax * cacheBytes);
  if (memory === "exhausted") cache.shrinkTo(Math.max(guideBytes, cacheBytes / 8));
}

function isSameRoot(one: Root, other: Root): boolean {
  return one.layout?.key === other.layout?.key && one.recentEnd === other.recentEnd;
}

/** Each message has a new object for the same root. */
function keyOfPinned(connection: Connection, root: Root): ViewKey {
  const roots = pinnedRoots.get(connection) ?? [];
  const known = roots.find((one) => isSameRoot(one, root));
  if (known !== undefined) return known;
  roots.push(root);
  for (const oldest of roots.splice(0, roots.length - pinnedViewsCountMax)) forget(oldest);
  pinnedRoots.set(connection, roots);
  return root;
}

function update(key: ViewKey, connection: Connection, state: State): Viewed {
  // If the update fails, the next call creates a new view.
  const known = take(key);
  const reader = known?.reader ?? new RowReader(connection);
  if (known?.view.canAdvanceTo(state.root) === true) {
    known.view.advanceTo(state.root);
    return keep(key, { ...known, state });
  }
  known?.recent.clear();
  const view = new ShardView(reader, cache, state.root, known?.view);
  return keep(key, { state, view, reader, recent: new RecentSegments(view) });
}

function forget(key: ViewKey): void {
  const known = take(key);
  known?.recent.clear();
  known?.view.close();
}

function take(key: ViewKey): Kept | undefined {
  const known = views.get(key);
  views.delete(key);
  totalBytes -= known?.bytes ?? 0;
  totalDocumentsCount -= known?.state.root.documentsCount ?? 0;
  return known;
}

function keep(key: ViewKey, { state, view, recent, reader }: Omit<Kept, "bytes">): Kept {
  const kept = { state, view, recent, reader, bytes: view.memoryBytes + recent.memoryBytes };
  totalBytes += kept.bytes;
  totalDocumentsCount += state.root.documentsCount;
  for (const oldest of views.keys()) {
    if (totalBytes <= viewsBytesMax || hasOneLargeView(kept)) break;
    forget(oldest);
  }
  views.set(key, kept);
  return kept;
}

/** One view can exceed the limit alone. It and the small ones must not displace each other. */
function hasOneLargeView(added: Kept): boolean {
  let largestBytes = added.bytes;
  for (const { bytes } of views.values()) largestBytes = Math.max(largestBytes, bytes);
  return totalBytes - largestBytes <= viewsBytesMax / 4;
}
