/**
 * `/_list`: the tables of `/_cat/indices` and `/_cat/shards` in pages, by default with the oldest
 * index first.
 */
import { compareStrings } from "../../../../common/base/sorted.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import {
  tableBody,
  tableParameters,
  tableResponse,
  type Rows,
  type Table,
} from "../responses/cat-table.js";
import { illegalArgument, invalidNumber, parseError } from "../../../../common/rest/errors.js";
import { selectedIndices } from "../requests/index-selection.js";
import { LazyJson, chained, lazyObject } from "../../../../common/rest/lazy-json.js";
import { flagOf, type Query } from "../../../../common/rest/parameters.js";
import {
  PlainText,
  readRoute,
  type ApiRoute,
  type HttpDeps,
  type ReadRequest,
} from "../../rest/route.js";
import { object, orNull, text } from "../../rest/schema.js";
import { indexRows, indicesTable } from "./cat-indices.js";
import { shardRows, shardsTable } from "./cat-shards.js";

type SortKey = Pick<IndexRecord, "createdAtMs" | "name">;

interface Page {
  readonly indices: readonly IndexRecord[];
  readonly next: string | undefined;
}

/** Default, minimum and maximum of the parameter `size`. */
interface PageSizes {
  readonly usual: number;
  readonly least: number;
  readonly most: number;
}

const indexPageSizes: PageSizes = { usual: 500, least: 1, most: 5_000 };
/** For `/_list/shards`, the size of a page is its number of copies, not of shards. */
const shardPageSizes: PageSizes = { usual: 2_000, least: 2_000, most: 20_000 };

function pageSizeOf({ size: given }: Query, { usual, least, most }: PageSizes): number {
  if (given === undefined) return usual;
  if (!/^[+-]?\d{1,9}$/.test(given)) {
    throw invalidNumber(`Failed to parse int parameter [size] with value [${given}]`, given);
  }
  const size = Number(given);
  if (size >= least && size <= most) return size;
  const text = `size must be between [${String(least)}] and [${String(most)}]`;
  throw illegalArgument(text);
}

function orderOf({ sort = "asc" }: Query): (one: SortKey, other: SortKey) => number {
  if (sort !== "asc" && sort !== "desc") {
    const text = `value of sort can either be asc or desc, not [${sort}]`;
    throw illegalArgument(text);
  }
  const sign = sort === "asc" ? 1 : -1;
  return (one, other) =>
    sign * (one.createdAtMs - other.createdAtMs || compareStrings(one.name, other.name));
}

/**
 * Decodes `next_token`, which identifies the last index or shard of the previous page, or returns
 * undefined if the request has none. @throws RestError
 */
function tokenParts({ next_token: token }: Query, form: RegExp): readonly string[] | undefined {
  if (token === undefined) return undefined;
  const parts = form.exec(Buffer.from(token, "base64").toString());
  if (parts !== null) return parts.slice(1);
  const text = `Parameter [next_token] is incorrect: [${token}]; use the token of the previous page`;
  throw parseError(text);
}

function tokenOf(...parts: readonly (string | number)[]): string {
  return Buffer.from(parts.join("|")).toString("base64");
}

function sortKeyOf(createdAt: string | undefined, name = ""): SortKey {
  return { createdAtMs: Number(createdAt), name };
}

/**
 * If the request names no index, pages are formed from all indices, as in OpenSearch. Indices that
 * `expand_wildcards` excludes are then removed from the page, so it can be shorter than `size`.
 */
async function pageOfIndices(request: ReadRequest): Promise<Page> {
  const { query, part, view } = request;
  const size = pageSizeOf(query, indexPageSizes);
  const compare = orderOf(query);
  const parts = tokenParts(query, /^(\d+)\|([^|]+)$/);
  const after = parts && sortKeyOf(...(parts as [string, string]));
  const selected = new Set(await selectedIndices(request));
  const candidates = part("index") === "" ? view.state.indices.values() : selected;
  const indices = [...candidates].filter((one) => after === undefined || compare(one, after) > 0);
  const page = indices.sort(compare).slice(0, size);
  const last = page.at(-1);
  const isLast = last === undefined || indices.length <= size;
  return {
    indices: page.filter((index) => selected.has(index)),
    next: isLast ? undefined : tokenOf(last.createdAtMs, last.name),
  };
}

/**
 * All copies of a shard are on the same page. The first shard is included even if its copies exceed
 * the size of the page.
 */
async function pageOfShards(request: ReadRequest): Promise<Page> {
  const { query, part } = request;
  const size = pageSizeOf(query, shardPageSizes);
  const compare = orderOf(query);
  const parts = tokenParts(query, /^(\d+)\|(\d+)\|([^|]+)$/);
  const [lastShard, ...last] = parts ?? [];
  const after = parts && sortKeyOf(...(last as [string, string]));
  const allKinds = part("index") === "" ? { expand_wildcards: "all" } : {};
  // Indices are selected with fixed options, because this route does not accept selection
  // parameters such as `expand_wildcards`.
  const selection = { ...request, query: { ignore_unavailable: "true", ...allKinds } };
  const indices = [...(await selectedIndices(selection))].sort(compare);
  const page: IndexRecord[] = [];
  let copiesCount = 0;
  let next: string | undefined;
  for (const index of indices) {
    const order = after === undefined ? 1 : compare(index, after);
    if (order < 0) continue;
    // If the previous page ended in this index (`order` is 0), continues after `lastShard`.
    const shards = index.shards.slice(order === 0 ? Number(lastShard) + 1 : 0);
    const fitting: (typeof shards)[number][] = [];
    for (const shard of shards) {
      copiesCount += shard.copies.length;
      if (copiesCount > size && next !== undefined) break;
      fitting.push(shard);
      next = tokenOf(shard.number, index.createdAtMs, index.name);
    }
    if (fitting.length > 0) page.push({ ...index, shards: fitting });
    if (copiesCount > size) return { indices: page, next };
  }
  return { indices: page, next: undefined };
}

interface PagedTable<T> {
  /** Name of the table in its paths, and in JSON and YAML. */
  readonly name: string;
  readonly summary: string;
  /** Query parameters besides those of every page. */
  readonly parameters: readonly string[];
  readonly table: Pick<Table<T>, "columns" | "defaultColumns">;
  readonly pageOf: (request: ReadRequest) => Promise<Page>;
  readonly rowsOf: (
    indices: readonly IndexRecord[],
    request: ReadRequest,
    deps: HttpDeps,
  ) => Promise<Rows<T>>;
}

async function pageBody<T>(
  { name, table, pageOf, rowsOf }: PagedTable<T>,
  request: ReadRequest,
  deps: HttpDeps,
): Promise<PlainText | LazyJson> {
  const isHelp = flagOf(request.query, "help");
  const { indices, next } = isHelp ? { indices: [] } : await pageOf(request);
  const find = (): Promise<Rows<T>> => rowsOf(indices, request, deps);
  const body = await tableBody({ ...table, find }, request, deps);
  if (isHelp) return body;
  if (body instanceof LazyJson) return lazyObject({ next_token: next ?? null, [name]: body });
  return new PlainText(chained(body.pieces, [`next_token ${next ?? "null"}\n`]));
}

function pageRoute<T>(paged: PagedTable<T>): ApiRoute {
  const { name, summary, parameters } = paged;
  const schema = object({ next_token: orNull(text), [name]: tableResponse.schema });
  return readRoute({
    paths: [`/_list/${name}`, `/_list/${name}/:index`],
    summary,
    parameters: [...new Set([...tableParameters, "next_token", "sort", "index", ...parameters])],
    response: { name: `PageOf${name}`, schema, isText: true },
    respond: async (request, deps) => ({ body: await pageBody(paged, request, deps) }),
  });
}

export const listPageRoutes: readonly ApiRoute[] = [
  pageRoute({
    name: "indices",
    summary: "A page of the indices",
    parameters: indicesTable.parameters ?? [],
    table: indicesTable,
    pageOf: pageOfIndices,
    rowsOf: indexRows,
  }),
  pageRoute({
    name: "shards",
    summary: "A page of the copies of all shards",
    parameters: ["cancel_after_time_interval"],
    table: shardsTable,
    pageOf: pageOfShards,
    rowsOf: shardRows,
  }),
];
