/**
 * `_bulk`. An invalid action line rejects the whole request, because the meaning of the next line
 * is unknown. An invalid document rejects only its own item.
 */
import { setImmediate as nextIteration } from "node:timers/promises";

import { RestError } from "../../api/http/errors.js";
import { assertDefined } from "../../base/assert.js";
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { isJsonNumber } from "../../base/exact-number.js";
import { bulkBytesMax, bulkItemsMax, itemsPerSliceCount } from "../limits.js";
import { illegalArgument, invalidRequest, itemError } from "../requests/errors.js";
import { applyWrites, newDocumentId } from "../requests/writes.js";
import type { NotWritten, Write, Written } from "../requests/writes.js";
import { causeOf } from "./errors.js";
import { objectOf, requireKeys } from "../requests/options.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";
import { conditionOf, fieldsOf, requireShortId, statusOf, updateOf } from "./write-format.js";
import { writeOptionsOf, writeParameters } from "./write-format.js";

export const bulkRoute: Route = {
  methods: ["POST", "PUT"],
  paths: ["/_bulk", "/:index/_bulk"],
  permission: "write_documents",
  parameters: writeParameters,
  bodyBytesMax: bulkBytesMax,
  respond: bulk,
};

const verbs = ["create", "delete", "index", "update"] as const;
const optionKeys = ["_index", "_id", "if_seq_no", "if_primary_term", "retry_on_conflict"];
const lineFeed = 0x0a;
const carriageReturn = 0x0d;

interface Item extends Write {
  readonly verb: (typeof verbs)[number];
}

interface Action {
  readonly verb: Item["verb"];
  readonly options: JsonObject;
}

async function bulk(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const options = writeOptionsOf(request);
  const items = await itemsOf(request);
  const results = await applyWrites(deps, items, options);
  const texts: string[] = [];
  for (const [at, item] of items.entries()) {
    const result = assertDefined(results[at], "each item has a result");
    texts.push(`{"${item.verb}":${JSON.stringify(itemFields(item, result, request))}}`);
    if (texts.length % itemsPerSliceCount === 0) await nextIteration();
  }
  const hasErrors = results.some((result) => "error" in result);
  return { text: `{"took":${request.tookMs()},"errors":${hasErrors},"items":[${texts.join()}]}` };
}

function itemFields({ id }: Item, result: Written | NotWritten, { query }: RouteRequest): object {
  if (!("error" in result)) return { ...fieldsOf(id, result, query), status: statusOf(result) };
  const { indexName, error } = result;
  return { _index: indexName, _id: id, status: error.statusCode, error: causeOf(error) };
}

async function itemsOf({ body, index }: RouteRequest): Promise<Item[]> {
  if (body.length === 0) throw new RestError(400, "parse_exception", "request body is required");
  if (body.at(-1) !== lineFeed) {
    throw illegalArgument("The bulk request must be terminated by a newline [\\n]");
  }
  const items: Item[] = [];
  const lines = linesOf(body);
  for (const { bytes, number } of lines) {
    if (number % itemsPerSliceCount < 2) await nextIteration();
    const action = actionOf(bytes, number);
    if (action === undefined) continue;
    const source = action.verb === "delete" ? undefined : lines.next().value?.bytes;
    if (action.verb !== "delete" && source === undefined) {
      throw illegalArgument(`the action in line [${number}] needs a document in the next line`);
    }
    if (items.push(itemOf(action, source, index)) > bulkItemsMax) {
      const text = `the request has more than ${bulkItemsMax} actions; split it into smaller requests`;
      throw new RestError(413, "parse_exception", text);
    }
  }
  if (items.length === 0) throw invalidRequest("no requests added");
  return items;
}

function* linesOf(body: Buffer): Generator<{ bytes: Buffer; number: number }, undefined> {
  for (let start = 0, number = 1; start < body.length; number += 1) {
    const end = body.indexOf(lineFeed, start);
    const isWindows = end > start && body[end - 1] === carriageReturn;
    yield { bytes: body.subarray(start, isWindows ? end - 1 : end), number };
    start = end + 1;
  }
  return undefined;
}

/** Returns undefined for an empty line. */
function actionOf(line: Buffer, number: number): Action | undefined {
  if (line.every((byte) => byte <= 0x20)) return undefined;
  const malformed = (problem: string): RestError =>
    illegalArgument(`Malformed action/metadata line [${number}], ${problem}`);
  let members: [string, unknown][];
  try {
    members = Object.entries(objectOf(line));
  } catch (error) {
    throw malformed(itemError(error).message);
  }
  const [name, options] = members[0] ?? [];
  const verb = verbs.find((one) => one === name);
  if (verb === undefined || members.length > 1 || !isJsonObject(options)) {
    throw malformed(`expected one of [${verbs.join(", ")}], with an object as its value`);
  }
  requireKeys(options, optionKeys, malformed);
  const isName = (value: unknown): boolean =>
    value === undefined || value === null || typeof value === "string" || isJsonNumber(value);
  if (isName(options["_id"]) && isName(options["_index"])) return { verb, options };
  throw malformed("[_index] and [_id] must be strings");
}

function itemOf({ verb, options }: Action, source: Buffer | undefined, pathIndex: string): Item {
  const index = nameOf(options["_index"]) ?? pathIndex;
  const givenId = nameOf(options["_id"]);
  if (index === "") throw invalidRequest("index is missing");
  if ((verb === "update" || verb === "delete") && (givenId ?? "") === "") {
    throw invalidRequest("id is missing");
  }
  const item = { verb, action: verb, index, id: givenId ?? newDocumentId() };
  const condition = conditionOf(verb, options);
  if (source === undefined) return { ...item, ...condition };
  try {
    requireShortId(item.id);
    if (verb !== "update") return { ...item, ...condition, source };
    const update = updateOf(source);
    return { ...item, ...update, ...conditionOf(update.action, options) };
  } catch (error) {
    return { ...item, error: itemError(error) };
  }
}

function nameOf(given: unknown): string | undefined {
  return typeof given === "string" || isJsonNumber(given) ? String(given) : undefined;
}
