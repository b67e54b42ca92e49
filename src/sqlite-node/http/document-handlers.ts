/** Connects the routes for documents with fastify: access, parameters, bodies and responses. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { RestError } from "../../api/rest/errors.js";
import { filtered } from "../../api/rest/filter-path.js";
import { flagOf, type Query, queryOf } from "../../api/rest/parameters.js";
import { parseJsonSteps } from "../../base/exact-number.js";
import type { Steps } from "../../base/steps.js";
import { bodyBytesMax, prettyLengthMax } from "../limits.js";
import { preview } from "../request-error.js";
import { unsupported } from "../requests/errors.js";
import { readText } from "./bodies.js";
import { creatorFor } from "./forwarding.js";
import { credentialsOf, type HttpDeps } from "./http-deps.js";
import { wordOf } from "../requests/options.js";
import { runSliced } from "../requests/sliced.js";
import type { Route } from "./route.js";
import { routes, unsupportedPaths } from "./routes.js";

/** Parameters of OpenSearch for features that are missing. Other unknown ones may be misspelt. */
const unsupportedParameters: ReadonlyMap<string, string> = new Map([
  ["routing", "documents are placed by their IDs"],
  ["scroll", "page through the hits with [sort] and [search_after]"],
  ["q", "send a [query] in the body"],
  ["pipeline", "change the documents before you send them"],
  ["version", "use [if_seq_no] and [if_primary_term]"],
  ["version_type", "use [if_seq_no] and [if_primary_term]"],
]);

export function addDocumentRoutes(app: FastifyInstance, deps: HttpDeps): void {
  for (const route of routes) {
    for (const url of route.paths) {
      const handler = (request: FastifyRequest, reply: FastifyReply): Promise<string> =>
        respond(route, { request, reply }, deps);
      app.route({ method: [...route.methods], url, handler });
    }
  }
  for (const [path, advice] of unsupportedPaths) {
    const reject = (): never => {
      const text = `[${path}] is not supported by quidditch-node; ${advice}`;
      throw new RestError(501, "unsupported_operation_exception", text);
    };
    for (const url of [`/${path}`, `/:index/${path}`]) app.all(url, reject).all(`${url}/*`, reject);
  }
}

async function respond(
  route: Route,
  { request, reply }: { readonly request: FastifyRequest; readonly reply: FastifyReply },
  deps: HttpDeps,
): Promise<string> {
  const { method, routeOptions, raw, params } = request;
  const startMs = deps.clock.monotonicMs();
  const tookMs = (): number => Math.round(deps.clock.monotonicMs() - startMs);
  await deps.access.require(credentialsOf(raw), `${method} ${routeOptions.url}`, route.permission);
  const query = parametersOf(route, request);
  const { index = "", id = "" } = params as Readonly<Record<string, string>>;
  const response = await deps.budget.holding(async (hold) => {
    const body = await readText(raw, { bytesMax: route.bodyBytesMax ?? bodyBytesMax, hold });
    const create = creatorFor(raw, deps);
    return route.respond({ index, id, query, body, create, hold, tookMs }, deps);
  });
  if (response.location !== undefined) reply.header("location", response.location);
  reply.code(response.status ?? 200).type("application/json; charset=UTF-8");
  const isFormatted = flagOf(query, "pretty") || query["filter_path"] !== undefined;
  return isFormatted ? runSliced(formatted(response.text, query), deps.clock) : response.text;
}

function parametersOf({ parameters }: Route, { query: given, url }: FastifyRequest): Query {
  if (!url.includes("?")) return {};
  for (const name of Object.keys(given as object)) {
    const advice = parameters.includes(name) ? undefined : unsupportedParameters.get(name);
    if (advice !== undefined) throw unsupported(`the parameter [${name}]`, advice);
  }
  const query = queryOf(given, parameters, url);
  wordOf("format", query["format"], ["json"]);
  requireAnyCopy(query["preference"]);
  // An invalid filter must be rejected before the request has an effect.
  filtered({}, query);
  return query;
}

/** Reads use the primary, which meets each preference that does not exclude shards or copies. */
function requireAnyCopy(preference = ""): void {
  if (/^(?!_)|^_(?:local|primary|primary_first|replica_first)$|^_prefer_nodes:/.test(preference))
    return;
  throw unsupported(`the preference [${preview(preference)}]`);
}

function* formatted(text: string, query: Query): Steps<string> {
  const isPretty = flagOf(query, "pretty") && text.length <= prettyLengthMax;
  if (!isPretty && query["filter_path"] === undefined) return text;
  const value = filtered(yield* parseJsonSteps(text), query);
  return isPretty ? `${JSON.stringify(value, undefined, 2)}\n` : JSON.stringify(value);
}
