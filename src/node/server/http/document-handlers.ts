/** Connects the routes for documents with fastify: access, parameters, bodies and responses. */
import { Readable } from "node:stream";

import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { RestError } from "../../../common/rest/errors.js";
import { filtered } from "../../../common/rest/filter-path.js";
import { type Query, queryOf } from "../../../common/rest/parameters.js";
import { bodyBytesMax, largeTextLength, requestBytes, responseMsMax } from "../limits.js";
import { unsupported } from "../requests/errors.js";
import { readText } from "./bodies.js";
import { creatorFor, forward } from "./forwarding.js";
import { credentialsOf, type HttpDeps } from "./http-deps.js";
import { wordOf } from "../requests/options.js";
import { largeTurn } from "../requests/sliced.js";
import { onResponseEnd } from "./response-end.js";
import { payloadOf } from "./responses.js";
import type { Route, RouteRequest } from "./route.js";
import { routes, unsupportedPaths } from "./routes.js";
import { requireAnyCopy } from "./search-options.js";
import { depsFor } from "./limited-deps.js";

/** Parameters of OpenSearch for features that are missing. Other unknown ones may be misspelt. */
const unsupportedParameters: ReadonlyMap<string, string> = new Map([
  ["routing", "documents are placed by their IDs"],
  ["pipeline", "change the documents before you send them"],
  ["version", "use [if_seq_no] and [if_primary_term]"],
  ["version_type", "use [if_seq_no] and [if_primary_term]"],
]);

export function addDocumentRoutes(app: FastifyInstance, deps: HttpDeps): void {
  for (const route of routes) {
    for (const url of route.paths) {
      const handler = (request: FastifyRequest, reply: FastifyReply): Promise<unknown> =>
        route.isOnMasters && requestsOtherFormat(request)
          ? forward(request, reply, deps)
          : respond(route, { request, reply }, deps);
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

function requestsOtherFormat({ query, headers }: FastifyRequest): boolean {
  const { format } = query as Query;
  if (format !== undefined) return format !== "json";
  return /yaml|cbor|smile/i.test([headers.accept, headers["content-type"]].join());
}

async function respond(
  route: Route,
  { request, reply }: { readonly request: FastifyRequest; readonly reply: FastifyReply },
  deps: HttpDeps,
): Promise<string | Buffer | Readable> {
  const { method, routeOptions, raw, params } = request;
  const startMs = deps.clock.monotonicMs();
  const tookMs = (): number => Math.round(deps.clock.monotonicMs() - startMs);
  const caller = await deps.access.require(
    credentialsOf(raw),
    `${method} ${routeOptions.url}`,
    route.permission,
  );
  const query = parametersOf(route, request);
  const { index = "", id = "" } = params as Readonly<Record<string, string>>;
  const lease = deps.budget.lease();
  const { hold } = lease;
  const isOver = Promise.withResolvers<undefined>();
  const disconnected = new AbortController();
  onResponseEnd(raw, reply.raw, () => {
    if (!reply.raw.writableFinished) disconnected.abort();
    isOver.resolve(undefined);
  });
  try {
    hold(requestBytes);
    const body = await readText(raw, { bytesMax: route.bodyBytesMax ?? bodyBytesMax, hold });
    if (body.length > largeTextLength) await largeTurn();
    const create = creatorFor(raw, deps);
    const getFromMaster: RouteRequest["getFromMaster"] = (path, limit) =>
      deps.forwarder.send({ client: raw, method: "GET", path, signal: limit });
    const { signal } = disconnected;
    const response = await route.respond(
      { index, id, query, body, caller, signal, create, getFromMaster, hold, tookMs },
      depsFor(caller, deps),
    );
    const payload = await payloadOf(response, query, { clock: deps.clock, lease });
    if (response.location !== undefined) reply.header("location", response.location);
    reply.code(response.status ?? 200).type("application/json; charset=UTF-8");
    // A write continues if its client disconnects, so its memory counts until here.
    const isLarge = payload instanceof Readable || payload.length > largeTextLength;
    const timer = isLarge ? deps.clock.after(responseMsMax, () => raw.socket.destroy()) : undefined;
    const release = (): void => {
      timer?.cancel();
      lease.release();
    };
    isOver.promise.then(release, release);
    return payload;
  } catch (error) {
    lease.release();
    throw error;
  }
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
