/** The views of this thread on its copies, within limits that do not depend on their number. */
import { PartCache } from "../../search/blocks/part-cache.js";
import { RecentSegments } from "../../search/blocks/recent-segments.js";
import { ShardView } from "../../search/blocks/shard-view.js";
import type { Connection } from "../database/connection.js";
import {
  cachedBytesPerDocument,
  cachedPartsBytesMax,
  searchedPartsBytesMax,
  viewsBytesMax,
} from "../limits.js";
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

const cache = new PartCache(cachedPartsBytesMax);
/** The least recently used first. */
const views = new Map<Connection, Kept>();
let totalBytes = 0;
let totalDocumentsCount = 0;

/**
 * Returns the view for the committed state. It must not follow a write in the same transaction.
 * Outside a transaction, the view is usable until the next rebuild of the copy is committed.
 */
export function viewOf(connection: Connection, state: State = readState(connection)): Viewed {
  // If the update fails, the next call creates a new view.
  const known = take(connection);
  const reader = known?.reader ?? new RowReader(connection);
  if (known?.view.canAdvanceTo(state.root) === true) {
    known.view.advanceTo(state.root);
    return keep(connection, { ...known, state });
  }
  known?.recent.clear();
  const view = new ShardView(reader, cache, state.root, known?.view);
  return keep(connection, { state, view, reader, recent: new RecentSegments(view) });
}

/** Must follow the growth of the recent segments. */
export function measureView(connection: Connection): void {
  const known = take(connection);
  if (known !== undefined) keep(connection, known);
}

export function forgetView(connection: Connection): void {
  const known = take(connection);
  known?.recent.clear();
  known?.view.close();
}

export function sizeCacheForSearches(): void {
  const bytes = Math.min(cachedBytesPerDocument * totalDocumentsCount, searchedPartsBytesMax);
  cache.bytesMax = Math.max(cachedPartsBytesMax, bytes);
}

/** Frees most of the cached parts. */
export function shrinkCache(): void {
  cache.shrinkTo(cachedPartsBytesMax / 8);
}

function take(connection: Connection): Kept | undefined {
  const known = views.get(connection);
  views.delete(connection);
  totalBytes -= known?.bytes ?? 0;
  totalDocumentsCount -= known?.state.root.documentsCount ?? 0;
  return known;
}

function keep(connection: Connection, { state, view, recent, reader }: Omit<Kept, "bytes">): Kept {
  const kept = { state, view, recent, reader, bytes: view.memoryBytes + recent.memoryBytes };
  totalBytes += kept.bytes;
  totalDocumentsCount += state.root.documentsCount;
  for (const oldest of views.keys()) {
    if (totalBytes <= viewsBytesMax) break;
    forgetView(oldest);
  }
  views.set(connection, kept);
  return kept;
}
