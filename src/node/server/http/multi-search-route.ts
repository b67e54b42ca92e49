/** `_msearch`: pairs of lines, each with the options and the body of one search. */
import { setImmediate as nextIteration } from "node:timers/promises";

import type { Steps } from "../../../common/base/steps.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import { illegalArgument, invalidRequest, RestError } from "../../../common/rest/errors.js";
import { selectionParameters } from "../../../common/rest/index-expressions.js";
import { listOf, withoutDefaults } from "../../search/queries/syntax.js";
import { itemBytes, multiSearchItemsMax, multiSearchRunningCountMax } from "../limits.js";
import { responseBytesMax, textBytesPerCharacter } from "../limits.js";
import { itemError } from "../requests/errors.js";
import { countOf, parsedBytesOf, requestOf, requiredBody } from "../requests/options.js";
import { requireKeys, scalarTextOf } from "../requests/options.js";
import { runSliced } from "../requests/sliced.js";
import { withoutMarks } from "./bodies.js";
import { errorBodyOf } from "./errors.js";
import { piecesOf, withItems } from "./responses.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";
import { requireAnyCopy, searchOptionsOf, tuningParameters } from "./search-options.js";
import type { SearchOptions } from "./search-options.js";
import { respondToSearch } from "./search-route.js";

interface Item {
  readonly request: RouteRequest;
  readonly options: SearchOptions;
}

const sharedOptions = [
  ...selectionParameters,
  ...tuningParameters,
  "search_type",
  "allow_partial_search_results",
];

export const multiSearchRoute: Route = {
  methods: ["GET", "POST"],
  paths: ["/_msearch", "/:index/_msearch"],
  permission: "read_documents",
  parameters: [...sharedOptions, "typed_keys", "rest_total_hits_as_int", "max_concurrent_searches"],
  respond: multiSearch,
};

async function multiSearch(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const items = await runSliced(itemsOf(request), deps.clock);
  const name = "max_concurrent_searches";
  const countMax = Math.min(
    countOf(name, request.query[name]) || Infinity,
    multiSearchRunningCountMax,
  );
  const texts = new Array<string>(items.length);
  let length = 0;
  await forEachLimited(items.entries(), countMax, async ([at, item]) => {
    // A search that reaches no shard waits for nothing else.
    if (at >= countMax) await nextIteration();
    const text = await textOf(item, deps);
    length += text.length;
    if (length > responseBytesMax)
      throw illegalArgument(
        `the responses have more than ${responseBytesMax} bytes; split the request`,
      );
    request.hold(textBytesPerCharacter * text.length);
    texts[at] = text;
  });
  return withItems(JSON.stringify({ took: request.tookMs(), responses: [] }), texts);
}

/** The memory of a search is free as soon as its response is text. */
async function textOf({ request, options }: Item, deps: RouteDeps): Promise<string> {
  let heldBytes = 0;
  const hold = (bytes: number): void => {
    request.hold(bytes);
    heldBytes += bytes;
  };
  const response = await respondToSearch({ ...request, hold }, options, deps).catch(itemError);
  request.hold(-heldBytes);
  if (response instanceof RestError) return JSON.stringify(errorBodyOf(response));
  const text = `{"status":200,${response.text.slice(1)}`;
  return [...piecesOf({ ...response, text })].join("");
}

/** An empty first line of a pair means no options. */
function* itemsOf(request: RouteRequest): Steps<Item[]> {
  const lines = requiredBody(request)
    .toString("latin1")
    .split("\n", 2 * multiSearchItemsMax + 2);
  if (lines.length > 2 * multiSearchItemsMax + 1)
    throw illegalArgument(`[_msearch] can have ${multiSearchItemsMax} searches; split the request`);
  while (lines.at(-1)?.trim() === "") lines.pop();
  if (lines.length === 0) throw invalidRequest("no requests added");
  // An empty line before complete pairs is no line of options.
  const start = lines[0]?.trim() === "" ? lines.length % 2 : 0;
  const items: Item[] = [];
  for (let at = start; at < lines.length; at += 2) {
    try {
      const [head, body] = lines
        .slice(at, at + 2)
        .map((line) => withoutMarks(Buffer.from(line, "latin1")));
      if (head === undefined || body === undefined) throw illegalArgument("its body is missing");
      items.push(itemOf(request, head, body));
    } catch (thrown) {
      const { statusCode, type, message } = itemError(thrown);
      throw new RestError(statusCode, type, `the search at line ${at + 1}: ${message}`);
    }
    yield;
  }
  return items;
}

function itemOf(request: RouteRequest, head: Buffer, body: Buffer): Item {
  request.hold(itemBytes + parsedBytesOf(head) + parsedBytesOf(body));
  const given = withoutDefaults(requestOf(head), { routing: null });
  requireKeys(given, ["index", "indices", ...sharedOptions], illegalArgument);
  const query: Record<string, string> = { ...request.query };
  for (const [key, value] of Object.entries(given)) {
    if (value === null) continue;
    const texts = listOf(value).map(scalarTextOf);
    if (texts.includes(undefined))
      throw illegalArgument(`[${key}] must be a text or a list of texts`);
    query[key] = texts.join();
  }
  requireAnyCopy(query["preference"]);
  const index = query["index"] ?? query["indices"] ?? request.index;
  const options = searchOptionsOf({ body: requestOf(body), query });
  return { request: { ...request, index, query, body }, options };
}
