/**
 * A scroll that a client continues through any node. Each page has a new ID, so a client that has
 * lost a response gets the same page again. Only the first ID always gives the next page: in
 * OpenSearch, the ID never changes, and many programs keep using the first one.
 */
import { randomUUID } from "node:crypto";

import { illegalArgument } from "../../../common/rest/errors.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import type { SearchedIndex } from "../requests/index-names.js";
import { type Found, searchShards } from "../requests/searches.js";
import { idOf, type NoteDeps, placeOf, type Reader, readNote, writeNote } from "./notes.js";
import type { ReadAhead } from "./read-ahead.js";
import { Scroll, type ScrollOptions } from "./scroll.js";

export interface Page<Format> {
  readonly id: string;
  readonly found: Found;
  /** JSON from the first request. Undefined if the scroll has no shards. */
  readonly format: Format | undefined;
}

interface Content<Format> {
  readonly request: ShardRequest;
  readonly format: Format;
  /** Before and after the last page. */
  readonly before?: Scroll["positions"];
  readonly after: Scroll["positions"];
  /** True if the first ID was used for more than one page. */
  readonly hasReusedFirstId?: boolean;
  /** Makes the notes of concurrent requests with the first ID differ, so that only one succeeds. */
  readonly requestId?: string;
}

const kind = "scroll";

/** @throws RestError */
export async function firstPage<Format>(
  deps: NoteDeps,
  indices: readonly SearchedIndex[],
  { format, hold, signal, ...options }: ScrollOptions & Reader & { readonly format: Format },
): Promise<Page<Format>> {
  const scroll = await Scroll.open(deps, indices, options);
  try {
    const found = await scroll.next(hold, signal);
    const content: Content<Format> = { request: scroll.request, format, after: scroll.positions };
    const note = { kind, version: 1, shards: scroll.shards, content } as const;
    await writeNote(deps, note);
    return { id: idOf(note), found, format };
  } catch (error) {
    await scroll.close();
    throw error;
  }
}

/** @throws RestError */
export async function nextPage<Format>(
  deps: NoteDeps & { readonly readAhead?: ReadAhead | undefined },
  id: string,
  reader: Reader,
): Promise<Page<Format>> {
  const place = placeOf(id, kind);
  if (place.indexName === "") {
    const found = await searchShards(deps, [], { size: 0, includesSources: false }, reader);
    return { id, found, format: undefined };
  }
  const note = await readNote<Content<Format>>(deps, { ...place, kind }, reader);
  const { request, format, before, after, hasReusedFirstId } = note.content;
  const isFirstId = place.version === 1;
  const isRepeated = !isFirstId && place.version === note.version - 1;
  const isNext = isFirstId || place.version === note.version;
  // A client that switches to the new IDs has probably repeated the first one after a lost page.
  if (!(isNext || isRepeated) || (!isFirstId && hasReusedFirstId === true)) {
    throw illegalArgument(
      "this scroll may have skipped a page, because an old ID was sent again; start a new one, " +
        "and always send the [_scroll_id] of the last response",
    );
  }
  const scroll = new Scroll(deps, note.shards, request);
  scroll.positions = isRepeated ? before : after;
  const found = await (deps.readAhead?.next(scroll, reader) ??
    scroll.next(reader.hold, reader.signal));
  if (isRepeated) return { id: idOf(note), found, format };
  const content: Content<Format> = {
    request,
    format,
    before: after,
    after: scroll.positions,
    hasReusedFirstId: isFirstId && note.version > 1,
    ...(isFirstId && { requestId: randomUUID() }),
  };
  const next = { ...note, version: note.version + 1, content };
  await writeNote(deps, next);
  return { id: idOf(next), found, format };
}
