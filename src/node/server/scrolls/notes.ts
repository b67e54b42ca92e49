/**
 * Keeps the description of a scroll or point in time on its first shard. The ID for the client only
 * names that place, so it is short, and works on each node.
 */
import { parseJson } from "../../../common/base/exact-number.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import { illegalArgument, RestError } from "../../../common/rest/errors.js";
import { preview } from "../../search/request-error.js";
import { searchedShardsCountMax } from "../limits.js";
import { missingPointText, missingPointType, type PointName } from "../points/commands.js";
import { itemError } from "../requests/errors.js";
import type { IndexNames } from "../requests/index-names.js";
import type { Hold } from "../requests/memory-budget.js";
import { parsedBytesOf } from "../requests/options.js";
import type { SearchDeps } from "../requests/searches.js";
import { sendCommand } from "../requests/shard-requests.js";
import type { PointShard } from "./points.js";

export interface NoteDeps extends SearchDeps {
  readonly names: Pick<IndexNames, "forRead">;
}

/** The client of a request that uses an ID. */
export interface Reader extends Omit<PointName, "id"> {
  readonly hold: Hold;
  readonly signal?: AbortSignal;
}

export type Kind = "scroll" | "point in time";

export interface Note<Content> {
  readonly kind: Kind;
  /** For a scroll: the number of pages so far. */
  readonly version: number;
  readonly shards: readonly PointShard[];
  readonly content: Content;
}

export interface NotePlace {
  /** Empty if the search has no shards. */
  readonly indexName: string;
  readonly pointId: string;
  readonly version: number;
}

interface StoredNote<Content> extends Omit<Note<Content>, "shards"> {
  /** Each index has the IDs of its points by shard. */
  readonly indices: readonly (Pick<PointShard, "members"> & { name: string; ids: string[] })[];
}

export function idOf({
  shards: [first],
  version,
}: Pick<Note<unknown>, "shards" | "version">): string {
  const text = `${version} ${first?.point.id ?? ""} ${first?.index.name ?? ""}`;
  return Buffer.from(text).toString("base64url");
}

/** @throws RestError */
export function placeOf(id: string, kind: Kind): NotePlace {
  const text = Buffer.from(id, "base64url").toString();
  const [, version, pointId = "", indexName = ""] =
    /^(\d+) (\S{0,64}) (.{0,255})$/s.exec(text) ?? [];
  if (version !== undefined) return { version: Number(version), pointId, indexName };
  throw illegalArgument(`Cannot parse ${kind} id [${preview(id)}]; use the ID from the response`);
}

/** @throws RestError */
export async function writeNote<Content>(
  deps: SearchDeps,
  { shards, ...note }: Note<Content>,
): Promise<void> {
  const [first] = shards;
  if (first === undefined) return;
  const indices = [...Map.groupBy(shards, ({ index }) => index.name)].map(([name, some]) => ({
    name,
    members: some[0]?.members,
    ids: some.map(({ point }) => point.id),
  }));
  const command = { is: "writeNote", ...first.point, version: note.version } as const;
  const payload = Buffer.from(JSON.stringify({ ...note, indices }));
  const reply = await sendCommand(deps, first, command, payload);
  if (reply instanceof RestError) throw reply;
}

/**
 * @param skipsMissing If true, the result omits the indices that cannot be read any more.
 * @throws RestError
 */
export async function readNote<Content>(
  deps: NoteDeps,
  { indexName, pointId, kind }: NotePlace & { readonly kind: Kind },
  { owner, keepAliveMs, hold }: Reader,
  skipsMissing = false,
): Promise<Note<Content>> {
  const first = { index: await indexOf(deps, indexName), number: 0 };
  const reply = await sendCommand(deps, first, { is: "readNote", id: pointId, owner });
  if (reply instanceof RestError) throw reply;
  const { note: text = "" } = reply;
  hold(parsedBytesOf(Buffer.from(text)));
  const { indices, ...note } = parseJson(text || "{}") as StoredNote<Content>;
  if (note.kind !== kind) throw missingPoint();
  const shards: PointShard[] = [];
  for (const { name, members, ids } of indices) {
    const index = await indexOf(deps, name).catch(itemError);
    if (index instanceof RestError && skipsMissing) continue;
    if (index instanceof RestError) throw index;
    if (index.shardsCount !== ids.length) throw missingPoint();
    for (const [number, id] of ids.entries())
      shards.push({ index, number, members, point: { id, owner, keepAliveMs } });
  }
  return { ...note, shards };
}

/** Omits the notes on unreachable nodes. */
export async function listNotes(
  deps: SearchDeps,
  indices: Iterable<IndexView>,
  owner: string,
): Promise<NotePlace[]> {
  const places: NotePlace[] = [];
  await forEachLimited(indices, searchedShardsCountMax, async (index) => {
    const reply = await sendCommand(deps, { index, number: 0 }, { is: "list", owner });
    const ids = reply instanceof RestError ? [] : (reply.ids ?? []);
    for (const pointId of ids) places.push({ indexName: index.name, pointId, version: 1 });
  });
  return places;
}

/** Another index with the same name knows none of the points. */
async function indexOf({ names }: NoteDeps, name: string): Promise<IndexView> {
  const index = await names.forRead(name).catch(itemError);
  if (!(index instanceof RestError)) return index;
  throw index.statusCode === 404 ? missingPoint() : index;
}

function missingPoint(): RestError {
  return new RestError(404, missingPointType, missingPointText);
}

export function isMissingPoint(error: RestError): boolean {
  return (error.details.root_cause ?? [error]).some(({ type }) => type === missingPointType);
}
