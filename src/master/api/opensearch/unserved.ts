/**
 * Responds to requests that no route of a master serves, as OpenSearch does. There are four cases:
 * OpenSearch has the path but masters do not serve it, the method is wrong, the name of an index is
 * invalid, or OpenSearch does not have the path.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { MasterError } from "../../../common/base/errors.js";
import { coordinationError, invalidRequest, listOfPaths } from "../../../common/rest/errors.js";
import { openSearchPaths, pathPattern } from "./opensearch-paths.js";
import { startsWithUnderscore } from "../../../common/rest/index-expressions.js";

interface KnownPath {
  /** Segments of the path, in which `:` stands for a parameter such as an index name. */
  readonly parts: readonly string[];
  /** Methods that errors list as allowed. `served` has those that a master accepts. */
  readonly methods: Set<string>;
  readonly served: Set<string>;
}

/**
 * Must be called before routes are added, because it records each route as it is added.
 * `coordinationUrl` is the address to which errors refer clients for documents and searches.
 */
export function respondToUnserved(app: FastifyInstance, coordinationUrl: string | undefined): void {
  const known = new Map<string, KnownPath>();
  const pathOf = (pattern: string): KnownPath => {
    const path = known.get(pattern) ?? {
      parts: partsOf(pattern),
      methods: new Set(),
      served: new Set(),
    };
    known.set(pattern, path);
    return path;
  };
  for (const [pattern, methods] of openSearchPaths) {
    for (const method of methods) pathOf(pattern).methods.add(method);
  }
  app.addHook("onRoute", ({ url, method }) => {
    const { methods, served } = pathOf(pathPattern(url));
    for (const one of [method].flat()) {
      // Errors and `Allow` list the methods of OpenSearch, which rarely has `HEAD`.
      if (one !== "HEAD" || !openSearchPaths.has(pathPattern(url))) methods.add(one);
      served.add(one);
    }
  });
  // Responds before the body is parsed, so that an unserved request with an unsupported body format
  // gets the error about its path.
  app.addHook("onRequest", (request, reply, done) => {
    const names = Object.values(request.params as Readonly<Record<string, string>>);
    if (!request.is404 && !names.some(mayBeFixedSegment)) {
      done();
      return;
    }
    try {
      const response = responseTo(request, known, coordinationUrl);
      if (response === undefined) done();
      else send(reply, response);
    } catch (thrown) {
      done(thrown as Error);
    }
  });
}

/** Values of path parameters that select indices or nodes, and are valid despite their `_`. */
const specialNames: ReadonlySet<string> = new Set([
  "_all",
  "_local",
  "_master",
  "_cluster_manager",
]);
/** Fixed segments of OpenSearch's paths that a route of the masters would match as a parameter. */
const fixedSegments: ReadonlySet<string> = new Set([
  "hot_threads",
  "hotthreads",
  "usage",
  "reload_secure_settings",
]);

/**
 * True if the value of a route parameter suggests that fastify matched the wrong route, as when it
 * takes `_search` for an index name.
 */
function mayBeFixedSegment(name: string): boolean {
  if (name === "" || fixedSegments.has(name)) return true;
  return (name.startsWith("_") || name.includes(",_")) && !specialNames.has(name);
}

interface TextResponse {
  readonly status: number;
  readonly error?: string;
  readonly allowed?: readonly string[];
}

/**
 * Returns the error response for an unserved request, or undefined if the route that fastify has
 * matched can serve the request.
 *
 * @throws MasterError or RestError
 */
function responseTo(
  { method, url, params, is404 }: FastifyRequest,
  known: ReadonlyMap<string, KnownPath>,
  coordinationUrl: string | undefined,
): TextResponse | undefined {
  const [path = ""] = url.split("?", 1);
  const parts = partsOf(path);
  const found = path.includes("//") ? undefined : bestMatch(known, parts);
  if (found === undefined || !(found.methods.has(method) || found.served.has(method))) {
    return noHandlerResponse(method, path, found);
  }
  if (!found.served.has(method)) throw notServed(`${method} ${path}`, parts, coordinationUrl);
  const { index = "" } = params as Readonly<Record<string, string>>;
  const invalid =
    index === "_all" ? undefined : index.split(",").find((name) => name.startsWith("_"));
  if (invalid !== undefined) throw startsWithUnderscore(invalid);
  return is404 ? noHandlerResponse(method, path, undefined) : undefined;
}

function partsOf(path: string): string[] {
  return path.split("/").filter((part) => part !== "");
}

/**
 * Returns the known path that matches `parts`, preferring fixed segments to parameters from left to
 * right.
 */
function bestMatch(
  known: ReadonlyMap<string, KnownPath>,
  parts: readonly string[],
): KnownPath | undefined {
  const found = [...known.values()].filter(
    (one) =>
      one.parts.length === parts.length &&
      one.parts.every((part, position) => part === ":" || part === parts[position]),
  );
  const rank = (path: KnownPath): string =>
    path.parts.map((part) => (part === ":" ? "1" : "0")).join("");
  return found.sort((one, other) => (rank(one) < rank(other) ? -1 : 1))[0];
}

function noHandlerResponse(
  method: string,
  path: string,
  found: KnownPath | undefined,
): TextResponse {
  const allowed = [...(found?.methods ?? [])].sort();
  if (method === "OPTIONS") return { status: 200, allowed };
  if (allowed.length === 0) {
    const alternative = alternativeTo(partsOf(path));
    const text = `no handler found for uri [${path}] and method [${method}]`;
    return { status: 400, error: alternative === undefined ? text : `${text}: ${alternative}` };
  }
  const list = allowed.join(", ");
  const error = `Incorrect HTTP method for uri [${path}] and method [${method}], allowed: [${list}]`;
  return { status: 405, error, allowed };
}

function send(reply: FastifyReply, { status, error, allowed = [] }: TextResponse): void {
  reply.code(status);
  if (allowed.length > 0) reply.header("allow", allowed.join(", "));
  if (error === undefined) reply.type("text/plain; charset=utf-8").send("");
  // OpenSearch's body has the field `status` only if the path exists.
  else reply.send(status === 400 ? { error } : { error, status });
}

/** Requests that lack an index name, and are rejected instead of applied to all indices. */
const requestsWithoutIndex: ReadonlySet<string> = new Set([
  "DELETE /",
  "POST /_close",
  "POST /_open",
]);

function notServed(
  request: string,
  parts: readonly string[],
  coordinationUrl: string | undefined,
): Error {
  if (requestsWithoutIndex.has(request)) return invalidRequest("index / indices is missing");
  const alternative = alternativeTo(parts);
  const text = `masters do not serve [${request}]`;
  return alternative === undefined
    ? coordinationError(text, coordinationUrl)
    : new MasterError("unimplemented", `${text}: ${alternative}; ${listOfPaths}`);
}

/**
 * Paths of OpenSearch that masters do not serve, and what to use instead. Each path is listed by
 * its first segment that starts with `_`, so `_clone` stands for `/{index}/_clone`.
 */
const alternatives: readonly (readonly [paths: string, text: string])[] = [
  [
    "_clone _shrink _split",
    "data nodes cannot rewrite the files of an index; create a new index with PUT /{index}, and " +
      "index the documents again",
  ],
  ["_ingest", "coordination nodes manage pipelines at /api/v1/pipelines"],
  ["_snapshot", "snapshots cannot be cloned; take another one, which stores only the changes"],
  ["_ilm _slm", "use the policies at /_plugins/_ism/policies and /_plugins/_sm/policies"],
  [
    "_cache _forcemerge _upgrade",
    "data nodes manage segments and caches; GET /_cat/shards shows the size of each copy",
  ],
  [
    "_opendistro _plugins _remotestore _render _script_context _script_language _scripts _wlm",
    "Quidditch has no plugins, remote clusters, stored scripts or workload groups",
  ],
];

const alternativesByPath: ReadonlyMap<string, string> = new Map(
  alternatives.flatMap(([paths, text]) => paths.split(" ").map((path) => [path, text] as const)),
);

/** Returns advice from `alternatives`. There is none for documents, searches and served paths. */
function alternativeTo(parts: readonly string[]): string | undefined {
  if (parts[0] === "_snapshot" && !parts.includes("_clone")) return undefined;
  if (parts[1] === "_ism") return "GET /_openapi.json lists the paths under /_plugins/_ism";
  return alternativesByPath.get(parts.find((part) => part.startsWith("_")) ?? "");
}
