/** Continues and deletes scrolls, and creates, lists and deletes points in time. */
import { setImmediate as nextIteration } from "node:timers/promises";

import { illegalArgument, invalidRequest, RestError } from "../../../common/rest/errors.js";
import { selectionParameters } from "../../../common/rest/index-expressions.js";
import { listOf } from "../../search/queries/syntax.js";
import { nodePointsCountMax } from "../limits.js";
import { itemError } from "../requests/errors.js";
import { parsedBytesOf, requestOf, requireKeys } from "../requests/options.js";
import { shardCountsOf } from "../requests/search-failures.js";
import { idOf, listNotes, placeOf, readNote, writeNote } from "../scrolls/notes.js";
import type { Kind, Note, NotePlace } from "../scrolls/notes.js";
import { closePoints, openPoints } from "../scrolls/points.js";
import { nextPage } from "../scrolls/stored-scroll.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";
import { keepAliveMsOf } from "./scroll-options.js";
import { type SearchInput, searchOptionsOf } from "./search-options.js";
import { searchResponseOf } from "./search-response.js";
import { ownerOf } from "../cluster/owners.js";

const permission = "read_documents";
const scrollPaths = ["/_search/scroll", "/_search/scroll/:id"];
const pointPath = "/_search/point_in_time";

export const scrollRoutes: readonly Route[] = [
  {
    methods: ["GET", "POST"],
    paths: scrollPaths,
    permission,
    parameters: ["scroll", "scroll_id", "rest_total_hits_as_int"],
    respond: continueScroll,
  },
  {
    methods: ["DELETE"],
    paths: scrollPaths,
    permission,
    parameters: ["scroll_id"],
    respond: deleteScrolls,
  },
  {
    methods: ["POST"],
    paths: [`/:index${pointPath}`],
    permission,
    parameters: [...selectionParameters, "keep_alive", "allow_partial_pit_creation", "preference"],
    respond: createPoint,
  },
  {
    methods: ["GET"],
    paths: [`${pointPath}/_all`],
    permission,
    parameters: [],
    respond: listPoints,
  },
  {
    methods: ["DELETE"],
    paths: [pointPath, `${pointPath}/:id`],
    permission,
    parameters: [],
    respond: deletePoints,
  },
];

async function continueScroll(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const { query, hold, signal } = request;
  hold(parsedBytesOf(request.body));
  const body = requestOf(request.body);
  requireKeys(body, ["scroll_id", "scroll"], illegalArgument);
  const id = body["scroll_id"] ?? query["scroll_id"] ?? request.id;
  if (typeof id !== "string" || id === "") throw invalidRequest("scrollId is missing");
  const keepAliveMs = keepAliveMsOf("scroll", body["scroll"] ?? query["scroll"], deps);
  const reader = { owner: ownerOf(request.caller), keepAliveMs, hold, signal };
  const page = await nextPage<SearchInput>(deps, id, reader);
  const { rest_total_hits_as_int = "false" } = query;
  const options = searchOptionsOf({
    body: page.format?.body ?? {},
    query: { ...page.format?.query, rest_total_hits_as_int },
  });
  const head = { _scroll_id: page.id, took: request.tookMs() };
  return searchResponseOf(page.found, options, head, deps);
}

async function deleteScrolls(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const ids = idsOf(request, "scroll_id");
  let count = 0;
  for await (const [, note] of notesOf(ids, "scroll", request, deps))
    count += await closePoints(deps, note?.shards ?? []);
  const status = count > 0 || ids.includes("_all") ? 200 : 404;
  return { status, text: JSON.stringify({ succeeded: true, num_freed: count }) };
}

async function createPoint(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const keepAliveMs = keepAliveMsOf("keep_alive", request.query["keep_alive"], deps);
  if (keepAliveMs === undefined) throw invalidRequest("keep alive not specified; set [keep_alive]");
  const indices = await deps.names.forSearch(request.index || "_all", request.query);
  const shards = await openPoints(deps, indices, { owner: ownerOf(request.caller), keepAliveMs });
  const content = { creation_time: Date.now(), keep_alive: keepAliveMs };
  const note = { kind: "point in time", version: 1, shards, content } as const;
  await writeNote(deps, note).catch(async (error: unknown) => {
    await closePoints(deps, shards);
    throw error;
  });
  const _shards = shardCountsOf({ shardsCount: shards.length, failures: [] });
  const { creation_time } = content;
  return { text: JSON.stringify({ pit_id: idOf(note), _shards, creation_time }) };
}

async function listPoints(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const pits = [];
  for await (const [pit_id, note] of notesOf(["_all"], "point in time", request, deps))
    pits.push({ pit_id, ...note?.content });
  return { text: JSON.stringify({ pits }) };
}

/** As in OpenSearch, the deletion of a point that has ended succeeds. */
async function deletePoints(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const ids = idsOf(request, "pit_id");
  const pits = [];
  for await (const [pit_id, note] of notesOf(ids, "point in time", request, deps)) {
    await closePoints(deps, note?.shards ?? []);
    pits.push({ successful: true, pit_id });
  }
  return { text: JSON.stringify({ pits }) };
}

function idsOf(request: RouteRequest, key: string): string[] {
  request.hold(parsedBytesOf(request.body));
  const body = requestOf(request.body);
  requireKeys(body, [key], illegalArgument);
  const given = listOf(body[key] ?? (request.query[key] ?? request.id).split(","));
  const ids = given.filter((id) => typeof id === "string").filter((id) => id !== "");
  if (ids.length > 0 && ids.length === given.length && ids.length <= nodePointsCountMax) return ids;
  throw invalidRequest(`[${key}] must have 1 to ${nodePointsCountMax} IDs, or be [_all]`);
}

/** Yields each ID with its note, if that still exists. `_all` means all those of the client. */
async function* notesOf(
  ids: readonly string[],
  kind: Kind,
  request: RouteRequest,
  deps: RouteDeps,
): AsyncGenerator<[string, Note<object> | undefined]> {
  const owner = ownerOf(request.caller);
  const noteAt = async (place: NotePlace): Promise<Note<object> | undefined> => {
    // A shard on this node responds without any I/O.
    await nextIteration();
    // Only one note is in memory at a time.
    const reader = { owner, hold: (): void => undefined };
    const note = await readNote<object>(deps, { ...place, kind }, reader, true).catch(itemError);
    if (note instanceof RestError && note.statusCode >= 429) throw note;
    return note instanceof RestError ? undefined : note;
  };
  if (!ids.includes("_all")) {
    const places = ids.map((id) => [id, placeOf(id, kind)] as const);
    for (const [id, place] of places) yield [id, await noteAt(place)];
    return;
  }
  const indices = await deps.names.select("_all", { expand_wildcards: "open,hidden" });
  for (const place of await listNotes(deps, indices, owner)) {
    const note = await noteAt(place);
    if (note !== undefined) yield [idOf(note), note];
  }
}
