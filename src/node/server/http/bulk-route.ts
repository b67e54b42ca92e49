/**
 * `_bulk`. An invalid action line rejects the whole request, because the meaning of the next line
 * is unknown. An invalid document rejects only its own item.
 */
import { illegalArgument, invalidRequest, RestError } from "../../../common/rest/errors.js";
import { assertDefined } from "../../../common/base/assert.js";
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { commentEnd } from "../../../common/base/json-values.js";
import type { Steps } from "../../../common/base/steps.js";
import {
  actionBytesMax,
  bodyBytesMax,
  bulkBytesMax,
  bulkItemsMax,
  itemBytes,
  largeTextLength,
  lazyItemsCountMin,
  prettyLengthMax,
} from "../limits.js";
import { itemError } from "../requests/errors.js";
import { applyWrites, newDocumentId } from "../requests/writes.js";
import type { NotWritten, Write, Written } from "../requests/writes.js";
import { causeOf } from "../requests/search-failures.js";
import {
  countInBodyOf,
  objectOf,
  requiredBody,
  requireKeys,
  requireShortIndex,
  scalarTextOf,
  switchOf,
  wordOf,
} from "../requests/options.js";
import { runSliced } from "../requests/sliced.js";
import { Lines } from "./lines.js";
import { withItems } from "./responses.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";
import {
  filterOfBody,
  filterOfQuery,
  type SourceFilter,
  sourceParameters,
} from "./source-filter.js";
import { versionKeys } from "./version-options.js";
import {
  type Change,
  conditionOf,
  requireNoPipeline,
  requireShortId,
  updateOf,
} from "./write-format.js";
import { writeOptionsOf, writeParameters, writtenText } from "./write-format.js";
import { permittedWrite } from "../requests/shipped-writes.js";

export const bulkRoute: Route = {
  methods: ["POST", "PUT"],
  paths: ["/_bulk", "/:index/_bulk"],
  permission: "write_documents",
  parameters: [...writeParameters, ...sourceParameters, "batch_size"],
  bodyBytesMax: bulkBytesMax,
  respond: bulk,
};

const verbs = ["create", "delete", "index", "update"] as const;
const optionKeys = [
  "_index",
  "_id",
  "if_seq_no",
  "if_primary_term",
  "retry_on_conflict",
  "require_alias",
  "op_type",
  "pipeline",
  "_source",
  ...versionKeys,
];
const lineFeed = 0x0a;
const openingBrace = 0x7b;
const repeatedItemsPerStepCount = 256;
/** Each item of a response is longer. */
const itemLengthMin = 64;

interface Item extends Write {
  readonly verb: (typeof verbs)[number];
  readonly hasNewId: boolean;
}

interface Action {
  readonly verb: Item["verb"];
  readonly options: JsonObject;
}

/** The options in the URL, which an action line can override. */
interface Defaults {
  readonly index: string;
  readonly requiresAlias: boolean;
  readonly filter: SourceFilter | undefined;
}

async function bulk(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const options = writeOptionsOf(request);
  const items = await runSliced(
    itemsOf(request, deps),
    deps.clock,
    request.body.length > largeTextLength,
  );
  const results = await applyWrites(deps, items, options);
  function* texts(): Generator<string> {
    for (const [at, item] of items.entries()) {
      const result = assertDefined(results[at], "each item has a result");
      yield `{"${item.verb}":${itemText(item, result, request)}}`;
    }
  }
  const hasErrors = results.some((result) => "error" in result);
  const text = `{"took":${request.tookMs()},"errors":${hasErrors},"items":[]}`;
  // A filter such as `errors` never reads the items.
  const isLazy = "filter_path" in request.query && !("pretty" in request.query);
  const isLong = items.length * itemLengthMin > prettyLengthMax;
  return isLong || (isLazy && items.length >= lazyItemsCountMin)
    ? { text, items: texts() }
    : withItems(text, texts());
}

function itemText(
  { id, hasNewId }: Item,
  result: Written | NotWritten,
  { query }: RouteRequest,
): string {
  if (!("error" in result)) return writtenText(id, result, { query, isBulk: true });
  const { indexName, error, isUnrouted = false } = result;
  return JSON.stringify({
    _index: indexName,
    _id: isUnrouted && hasNewId ? null : id,
    status: error.statusCode,
    error: causeOf(error),
  });
}

function* itemsOf(request: RouteRequest, { names }: RouteDeps): Steps<Item[]> {
  const { index, query } = request;
  const requiresAlias = switchOf("require_alias", query["require_alias"]) === true;
  const defaults = { index, requiresAlias, filter: filterOfQuery(query) };
  requireShortIndex(index);
  const body = requiredBody(request);
  if (body.at(-1) !== lineFeed) {
    throw illegalArgument("The bulk request must be terminated by a newline [\\n]");
  }
  const items: Item[] = [];
  const lines = new Lines(body);
  let repeated: { readonly line: Buffer; readonly item: Item } | undefined;
  while (lines.hasMore) {
    if (repeated !== undefined && lines.skip(repeated.line)) {
      if (items.length % repeatedItemsPerStepCount === 0) yield;
      const { item, line } = repeated;
      request.hold(itemBytes + line.length);
      addTo(items, { ...item, id: newDocumentId(), source: sourceAfter(lines) });
      continue;
    }
    yield;
    const line = lines.next();
    const action = actionOf(line, lines.number);
    if (action === undefined) continue;
    const source = action.verb === "delete" ? undefined : sourceAfter(lines);
    // The item has a copy of its names, and an update has one of its source.
    request.hold(itemBytes + line.length + (action.verb === "update" ? (source?.length ?? 0) : 0));
    const item = permittedWrite(yield* itemOf(action, source, defaults), names.limit);
    addTo(items, item);
    // A log shipper usually sends the same action for each document.
    repeated = item.hasNewId ? { line, item } : undefined;
  }
  if (items.length === 0) throw invalidRequest("no requests added");
  return items;
}

function sourceAfter(lines: Lines): Buffer {
  if (lines.hasMore) return lines.next();
  throw invalidRequest(`the action in line [${lines.number}] needs a document in the next line`);
}

function addTo(items: Item[], item: Item): void {
  if (items.push(item) <= bulkItemsMax) return;
  const text = `the request has more than ${bulkItemsMax} actions; split it into smaller requests`;
  throw new RestError(413, "parse_exception", text);
}

/** True if the line has only white space and comments. */
function isBlank(line: Buffer): boolean {
  if (line[0] === openingBrace) return false;
  const text = line.toString();
  let at: number | undefined = 0;
  while (at !== undefined && at < text.length) {
    at = text.charCodeAt(at) <= 0x20 ? at + 1 : commentEnd(text, at);
  }
  return at !== undefined;
}

/** Returns undefined for a blank line. */
function actionOf(line: Buffer, number: number): Action | undefined {
  const malformed = (problem: string): RestError =>
    illegalArgument(`Malformed action/metadata line [${number}], ${problem}`);
  if (line.length > actionBytesMax) throw malformed(`it has more than ${actionBytesMax} bytes`);
  if (isBlank(line)) return undefined;
  let members: [string, unknown][];
  try {
    members = Object.entries(objectOf(line));
  } catch (error) {
    const { type, message } = itemError(error);
    const inLine = malformed(message);
    throw type.startsWith("json") ? new RestError(400, type, inLine.message) : inLine;
  }
  if (members.length === 0) throw malformed("expected FIELD_NAME but found [END_OBJECT]");
  const [name, given] = members[0] ?? [];
  const verb = verbs.find((one) => one === name);
  // Some loggers add their own keys, which OpenSearch ignores. A second action must not get lost.
  const hasSecond = members.some(([key], at) => at > 0 && verbs.some((one) => one === key));
  if (verb === undefined || hasSecond || !isJsonObject(given)) {
    throw malformed(`expected one of [${verbs.join(", ")}], with an object as its value`);
  }
  const options = Object.values(given).includes(null)
    ? Object.fromEntries(Object.entries(given).filter(([, value]) => value !== null))
    : given;
  requireKeys(options, optionKeys, malformed);
  requireNoPipeline(options);
  const isName = (value: unknown): boolean =>
    value === undefined || scalarTextOf(value) !== undefined;
  if (isName(options["_id"]) && isName(options["_index"]))
    return { verb: verbOf(verb, options), options };
  throw malformed("[_index] and [_id] must be strings");
}

function verbOf(verb: Item["verb"], options: JsonObject): Item["verb"] {
  return (
    wordOf("op_type", options["op_type"], verb === "index" ? [verb, "create"] : [verb]) ?? verb
  );
}

function* itemOf(
  { verb, options }: Action,
  source: Buffer | undefined,
  defaults: Defaults,
): Steps<Item> {
  const index = scalarTextOf(options["_index"]) ?? defaults.index;
  const givenId = scalarTextOf(options["_id"]);
  if (index === "") throw invalidRequest("index is missing");
  if ((verb === "update" || verb === "delete") && (givenId ?? "") === "") {
    throw invalidRequest("id is missing");
  }
  const item = {
    verb,
    action: verb,
    index,
    id: givenId ?? newDocumentId(),
    hasNewId: givenId === undefined,
    requiresAlias: switchOf("require_alias", options["require_alias"]) ?? defaults.requiresAlias,
  };
  const condition = conditionOf(item, options, countInBodyOf);
  if (source === undefined) return { ...item, ...condition };
  try {
    if (item.id === "") throw illegalArgument("if _id is specified it must not be empty");
    requireShortId(item.id);
    if (verb !== "update") return Object.assign(item, condition, { source });
    return { ...item, ...(yield* updateIn(source, options, defaults)) };
  } catch (error) {
    return { ...item, error: itemError(error) };
  }
}

function* updateIn(
  line: Buffer,
  options: JsonObject,
  { filter }: Defaults,
): Steps<Change & Pick<Write, "expected">> {
  if (line.length > bodyBytesMax) {
    throw illegalArgument(
      `the update has ${line.length} bytes, and the maximum is ${bodyBytesMax}`,
    );
  }
  const update = yield* updateOf(line, filterOfBody(options["_source"]) ?? filter);
  return { ...update, ...conditionOf(update, options, countInBodyOf) };
}
