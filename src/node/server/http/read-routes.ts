/** The routes that read documents by their IDs. */
import {
  illegalArgument,
  invalidRequest,
  parseError,
  RestError,
} from "../../../common/rest/errors.js";
import type { Query } from "../../../common/rest/parameters.js";
import { assertDefined } from "../../../common/base/assert.js";
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import type { Steps } from "../../../common/base/steps.js";
import type { Failure, ReadResult } from "../../library/documents.js";
import { requestMsMax } from "../../library/replication/limits.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import { RequestScope } from "../../library/routing/request-scope.js";
import { shardOf } from "../../library/routing/routing.js";
import { sourceTextOf } from "../../search/blocks/body.js";
import type { Mapping } from "../../search/fields/mapping.js";
import {
  itemBytes,
  largeTextLength,
  multiGetItemsMax,
  multiGetPartCount,
  responseBytesMax,
  textBytesPerCharacter,
} from "../limits.js";
import { withoutDefaults } from "../../search/queries/syntax.js";
import { blockedIndexOf, errorOfFailure, itemError } from "../requests/errors.js";
import { withMappedFilter } from "../requests/mapped-source.js";
import type { Hold } from "../requests/memory-budget.js";
import { runSliced } from "../requests/sliced.js";
import { errorBodyOf } from "./errors.js";
import {
  countOf,
  requestOf,
  parsedBytesOf,
  parsingError,
  requiredBody,
  requireKeys,
  requireShortIndex,
  scalarTextOf,
  switchOf,
} from "../requests/options.js";
import { withItems } from "./responses.js";
import {
  type Route,
  type RouteDeps,
  type RouteRequest,
  type RouteResponse,
  withRawMember,
} from "./route.js";
import {
  filterOfBody,
  filterOfQuery,
  type SourceFilter,
  sourceParameters,
  wholeSource,
} from "./source-filter.js";
import { storedFieldsOf, storedNamesOf } from "./stored-fields.js";
import { versionKeys, versionTypeOf } from "./version-options.js";

/** Each read is current and uses the primary, so the last three have nothing to change. */
const parameters = [...sourceParameters, "realtime", "refresh", "preference"];

export const readRoutes: readonly Route[] = [
  {
    methods: ["GET"],
    paths: ["/:index/_doc/:id"],
    permission: "read_documents",
    parameters: [...parameters, "stored_fields", ...versionKeys],
    respond: get,
  },
  {
    methods: ["GET"],
    paths: ["/:index/_source/:id"],
    permission: "read_documents",
    parameters: [...parameters, ...versionKeys],
    respond: getSource,
  },
  {
    methods: ["GET", "POST"],
    paths: ["/_mget", "/:index/_mget"],
    permission: "read_documents",
    parameters: [...parameters, "stored_fields"],
    respond: multiGet,
  },
];

const itemDefaults = {
  routing: null,
  stored_fields: null,
  _source: null,
  version: -3,
  version_type: "internal",
};

interface Selection {
  readonly filter: SourceFilter;
  readonly storedNames: readonly string[];
}

interface ReadIndex {
  readonly index: IndexView;
  /** Present if a document needs stored fields. */
  readonly mapping?: Mapping;
}

interface Wanted extends Selection {
  /** An index or an alias. */
  readonly name: string;
  readonly id: string;
}

async function get(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const wanted = { name: request.index, id: request.id, ...selectionParser(request.query)({}) };
  const target = await readIndexOf(wanted.name, [wanted], deps);
  const result = await readOne(target.index, request, deps);
  const status = result.result === "found" ? 200 : 404;
  const steps = documentText(target, wanted, result);
  return { status, text: await runSliced(steps, deps.clock, isLargeWork(wanted, result)) };
}

async function getSource(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const selection = selectionParser(request.query)({});
  if (selection.filter === false) throw invalidRequest("fetching source can not be disabled");
  const index = await deps.names.forRead(request.index);
  const result = await readOne(index, request, deps);
  if (result.result !== "found") {
    const reason = `Document not found [${index.name}]/[${request.id}]`;
    throw new RestError(404, "resource_not_found_exception", reason);
  }
  const steps = withMappedFilter<never>(selection.filter, index)(sourceTextOf(result.body));
  return { text: await runSliced(steps, deps.clock, isLargeWork(selection, result)) };
}

async function readIndexOf(name: string, all: Wanted[], deps: RouteDeps): Promise<ReadIndex> {
  const index = await deps.names.forRead(name);
  if (all.every(({ storedNames }) => storedNames.length === 0)) return { index };
  return { index, mapping: await deps.mappings.parsed(index) };
}

async function readOne(
  index: IndexView,
  { id, query, hold }: RouteRequest,
  { router }: RouteDeps,
): Promise<ReadResult> {
  // For a read, all types of versions require an equal one.
  versionTypeOf(query["version_type"]);
  const version = query["version"] === "-3" ? undefined : countOf("version", query["version"]);
  const [first] = await router.read(index.name, [id], { onBytes: hold });
  const result = assertDefined(first, "the read has a result");
  if ("reason" in result) throw errorOfFailure(result, index);
  if (result.result !== "found") return result;
  if (version !== undefined && version !== result.version) {
    const reason =
      `[${id}]: version conflict, current version [${result.version}] ` +
      `is different than the one provided [${version}]`;
    throw new RestError(409, "version_conflict_engine_exception", reason, { index: index.name });
  }
  hold(result.body.length);
  return result;
}

async function multiGet(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const { hold, body } = request;
  hold(parsedBytesOf(body));
  const all = wantedOf(request);
  hold(all.length * itemBytes);
  const texts = new Map<Wanted, string>();
  const groups = [...Map.groupBy(all, (wanted) => wanted.name)];
  // The unknown names share their calls to the masters.
  const indices = await Promise.all(
    groups.map(([name, group]) => readIndexOf(name, group, deps).catch(itemError)),
  );
  const waits = { scope: new RequestScope(), leftMs: requestMsMax };
  let length = 0;
  for (const [position, [, group]] of groups.entries()) {
    const index = assertDefined(indices[position], "each name has a result");
    const failures = new Map<number, Failure>();
    // The parts limit the memory that large documents need before the size is checked.
    for (let from = 0; from < group.length; from += multiGetPartCount) {
      const part = group.slice(from, from + multiGetPartCount);
      const read = await readPart(deps, index, part, { failures, waits, hold });
      for (const [at, wanted] of part.entries()) texts.set(wanted, read[at] ?? "");
      length += read.reduce((sum, text) => sum + text.length, 0);
      if (length > responseBytesMax) {
        throw illegalArgument(`the documents have more than ${responseBytesMax} bytes; get fewer`);
      }
    }
  }
  return withItems(
    '{"docs":[]}',
    all.map((wanted) => texts.get(wanted) ?? ""),
  );
}

function isLargeWork({ filter, storedNames }: Selection, result: ReadResult | undefined): boolean {
  const usesSource = filter !== false || storedNames.length > 0;
  return usesSource && result?.result === "found" && result.body.length > largeTextLength;
}

/** The options of a document override those in the URL. Also validates the other parameters. */
function selectionParser(query: Query): (document: JsonObject) => Selection {
  for (const name of ["realtime", "refresh"]) switchOf(name, query[name]);
  const commonFilter = filterOfQuery(query);
  const commonNames = storedNamesOf(query["stored_fields"]?.split(","));
  return (document) => {
    const names = storedNamesOf(document["stored_fields"]) ?? commonNames;
    const filter = filterOfBody(document["_source"], parseError) ?? commonFilter;
    const hasSource = names?.includes("_source") ?? true;
    return { filter: filter ?? (hasSource && wholeSource), storedNames: names ?? [] };
  };
}

interface Reading {
  /** By shard. Without them, each part would wait for an unavailable shard again. */
  readonly failures: Map<number, Failure>;
  /** All unavailable shards of a request share one time limit. */
  readonly waits: { readonly scope: RequestScope; leftMs: number };
  readonly hold: Hold;
}

async function readPart(
  { router, clock }: RouteDeps,
  target: ReadIndex | RestError,
  part: readonly Wanted[],
  { failures, waits, hold }: Reading,
): Promise<string[]> {
  if (target instanceof RestError) return part.map((one) => errorText(one, target));
  const { index } = target;
  const { shardsCount } = index;
  const ids = part.map(({ id }) => id).filter((id) => !failures.has(shardOf(id, shardsCount)));
  let readBytes = 0;
  const onBytes = (bytes: number): void => {
    hold(bytes);
    readBytes += bytes;
  };
  const startMs = clock.monotonicMs();
  const limits = { waitMs: waits.leftMs, scope: waits.scope, onBytes };
  const read = ids.length === 0 ? [] : await router.read(index.name, ids, limits);
  if (read.some((one) => "reason" in one)) waits.leftMs -= clock.monotonicMs() - startMs;
  const results = new Map(ids.map((id, at) => [id, read[at]]));
  function* textsOf(of: ReadIndex): Steps<string[]> {
    const texts: string[] = [];
    for (const wanted of part) {
      const shard = shardOf(wanted.id, shardsCount);
      const known = results.get(wanted.id) ?? failures.get(shard);
      const result = assertDefined(known, "each read has a result");
      if ("reason" in result) {
        failures.set(shard, result);
        texts.push(errorText(wanted, errorOfFailure(result, index)));
      } else texts.push(yield* itemText(of, wanted, result));
      hold(textBytesPerCharacter * (texts.at(-1)?.length ?? 0));
    }
    return texts;
  }
  const isLarge = part.some((wanted) => isLargeWork(wanted, results.get(wanted.id)));
  const texts = await runSliced(textsOf(target), clock, isLarge);
  hold(-readBytes);
  return texts;
}

function* itemText(target: ReadIndex, wanted: Wanted, result: ReadResult): Steps<string> {
  if (wanted.id === "") return errorText(wanted, illegalArgument("the ID is empty"));
  try {
    return yield* documentText(target, wanted, result);
  } catch (error) {
    return errorText(wanted, itemError(error));
  }
}

function* documentText(
  { index, mapping }: ReadIndex,
  { id, filter, storedNames }: Wanted,
  result: ReadResult,
): Steps<string> {
  const names = { _index: index.name, _id: id };
  if (result.result !== "found") return JSON.stringify({ ...names, found: false });
  const { version, sequence, term, body } = result;
  const fields = { ...names, _version: version, _seq_no: sequence, _primary_term: term };
  const select = withMappedFilter(filter, index);
  const source = select === false ? undefined : yield* select(sourceTextOf(body));
  const stored = mapping && (yield* storedFieldsOf(sourceTextOf(body), storedNames, mapping));
  return withRawMember({ ...fields, found: true, fields: stored }, "_source", source);
}

function errorText({ name, id }: Wanted, error: RestError): string {
  return JSON.stringify({
    _index: blockedIndexOf(error) ?? name,
    _id: id,
    error: errorBodyOf(error).error,
  });
}

function wantedOf(request: RouteRequest): Wanted[] {
  const { index, query } = request;
  const fields = requestOf(requiredBody(request));
  requireKeys(fields, ["docs", "ids"]);
  const documents = Object.entries(fields).flatMap(([key, list]): unknown[] => {
    if (!Array.isArray(list)) throw parsingError(`[${key}] must be an array`);
    if (key === "docs") return list;
    if (list.every((id) => scalarTextOf(id) !== undefined))
      return list.map((id: unknown) => ({ _id: id }));
    throw illegalArgument("[ids] must contain strings");
  });
  if (documents.length === 0) throw invalidRequest("no documents to get");
  if (documents.length > multiGetItemsMax) {
    throw illegalArgument(`[_mget] gets at most ${multiGetItemsMax} documents; split the request`);
  }
  const selectionOf = selectionParser(query);
  requireShortIndex(index);
  return documents.map((given, at) => {
    if (!isJsonObject(given)) throw illegalArgument("[docs] must contain objects");
    const document = withoutDefaults(given, itemDefaults);
    requireKeys(document, ["_index", "_id", "_source", "stored_fields"], parseError);
    const name = scalarTextOf(document["_index"] ?? index);
    if (name === undefined) throw parseError(`[_index] of doc ${at} must be a string`);
    const id = scalarTextOf(document["_id"]);
    if (name === "") throw invalidRequest(`index is missing for doc ${at}`);
    if (id === undefined) throw invalidRequest(`id is missing for doc ${at}`);
    return { name, id, ...selectionOf(document) };
  });
}
