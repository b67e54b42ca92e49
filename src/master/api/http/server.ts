/** The HTTP server of a master: connections, the hooks that every request runs, and shutdown. */
import type { IncomingMessage, Server } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import fastify from "fastify";
import type { FastifyInstance } from "fastify";

import { errorText, exitCode, FatalError } from "../../../common/base/errors.js";
import { hostPortText } from "../../../common/base/host-port.js";
import type { IncomingSecurity } from "../../../common/net/protocol/security.js";
import type { Admission } from "../admission.js";
import type { ServerDeps } from "../deps.js";
import type { WithFindings } from "../findings/monitor.js";
import type { AllocationDeps } from "../operations/allocation-deps.js";
import { LocalApi } from "../operations/local-api.js";
import {
  httpConnectionsMax,
  httpConnectionsPerHostMax,
  httpIdleNoticeMs,
  httpRequestMs,
} from "../limits.js";
import { httpBodyBytesMax, httpPathPartLengthMax } from "../../../common/rest/limits.js";
import {
  givenRequestId,
  opaqueIdField,
  requestIdField,
} from "../../../common/rest/request-origin.js";
import { retiredTo, whileRetired } from "../retirement.js";
import {
  auditChanges,
  checkPermissions,
  defaultHttpAccess,
  type HttpAccessOptions,
  rejectOtherClusters,
  sendChangeVersions,
} from "./access.js";
import { checkOrigins } from "../../../common/rest/origins.js";
import { acceptBodies } from "../rest/body.js";
import { addTlsGate, limitConnectionsPerHost } from "../../../common/rest/connections.js";
import { addDashboard } from "../dashboard/routes.js";
import { resolveNames } from "../../../common/rest/dated-names.js";
import { respondToMalformed } from "../../../common/rest/errors.js";
import { respondToErrors } from "../rest/error-responses.js";
import { RestStats } from "../rest/stats.js";
import { filtered } from "../../../common/rest/filter-path.js";
import { respondToInvalidHttp } from "../../../common/rest/invalid-http.js";
import { LongResponses } from "../rest/long-responses.js";
import { flagOf } from "../../../common/rest/parameters.js";
import { encodedWhole, mediaTypes, responseFormat } from "../rest/response-format.js";
import { addRoutes, type HttpDeps } from "../rest/route.js";
import { routes } from "./routes.js";
import { TextCache } from "../rest/text-cache.js";
import { respondToUnserved } from "../opensearch/unserved.js";
import { addVary } from "../rest/vary.js";
import { reserveDanglingNames } from "./dangling-names.js";

export interface HttpServerOptions {
  readonly host: string;
  /** 0 selects a free port. */
  readonly port: number;
  /** If undefined, the port serves plain HTTP instead of TLS. */
  readonly security?: IncomingSecurity | undefined;
  /**
   * Access rules, which by default accept changes only from this host, and reject requests from web
   * pages of other origins.
   */
  readonly openness?: HttpAccessOptions;
  /** Address of the coordination nodes (`http.coordination_url`), for error messages. */
  readonly coordinationUrl?: string | undefined;
}

export interface HttpServer {
  /** Starts listening and returns the port. @throws FatalError if the port is not available. */
  bind(): Promise<number>;
  /** Makes `/ready` fail. Other requests are still served. */
  setStopping(): void;
  /** Completes the requests in progress, and stops after about `graceMs` at the latest. */
  stop(graceMs: number): Promise<void>;
}

type Deps = AllocationDeps & WithFindings & { readonly admission: Admission };

export function createHttpServer(options: HttpServerOptions, deps: Deps): HttpServer {
  const { openness = defaultHttpAccess, coordinationUrl } = options;
  const app = fastify({
    logger: false,
    bodyLimit: httpBodyBytesMax,
    requestTimeout: httpRequestMs,
    forceCloseConnections: "idle",
    frameworkErrors: respondToMalformed,
    clientErrorHandler: respondToInvalidHttp,
    genReqId: ({ headers }) =>
      givenRequestId((name) => headers[name]?.toString()) ?? deps.newRequestId?.() ?? "",
    rewriteUrl: requestedPath,
    // Routes check their own input. Loading fastify's schema compilers would delay each start.
    schemaController: {
      compilersFactory: { buildValidator: rejectSchemas, buildSerializer: rejectSchemas },
    },
    routerOptions: {
      ignoreTrailingSlash: true,
      maxParamLength: httpPathPartLengthMax,
    },
  });
  app.server.maxConnections = httpConnectionsMax;
  const gate = options.security && addTlsGate(app.server, options.security);
  const bounds = { countMax: httpConnectionsMax, perHostCountMax: httpConnectionsPerHostMax };
  limitConnectionsPerHost(app.server, bounds, deps);
  const connections = countConnections(app.server);
  let isStopping = false;
  addResponseHeaders(app, () => isStopping || retiredTo(deps) !== undefined);
  closeIdleAtRetirement(app, deps);
  respondToErrors(app, deps.log);
  checkOrigins(app, openness);
  respondToUnserved(app, coordinationUrl);
  checkPermissions(app, { admission: deps.admission, openness });
  serveDataNodes(app, deps);
  auditChanges(app, deps.audit);
  resolveDateMath(app, deps);
  formatSerializedResponses(app);
  countRequests(app, deps);
  acceptBodies(app, deps);
  const api = new LocalApi(deps);
  const texts = new TextCache(deps.clock);
  app.addHook("onClose", (_app, done) => {
    texts.close();
    done();
  });
  const shared = {
    ...deps,
    api,
    stats: new RestStats({ ...deps, api }),
    responses: new LongResponses(deps.clock),
    texts,
    coordinationUrl,
    connections,
    isStopping: () => isStopping,
  };
  addRoutes(app, routes, shared);
  addDashboard(app, shared);
  return {
    bind: () => bind(app, options),
    setStopping: () => {
      isStopping = true;
    },
    stop: async (graceMs) => {
      isStopping = true;
      gate?.close();
      const remainingMs = await awaitIdleClients(app.server, graceMs);
      await close(app, remainingMs, deps);
    },
  };
}

/**
 * Rewrites `/` to `/_dashboard` for browsers, which accept HTML. Other clients get OpenSearch's
 * response to `GET /`. The two need separate routes, because their permissions differ.
 */
function requestedPath({ url = "/", headers }: IncomingMessage): string {
  const isRoot = url === "/" || url.startsWith("/?");
  const isBrowser = headers.accept?.toLowerCase().includes("text/html") === true;
  return isRoot && isBrowser ? `/_dashboard${url.slice(1)}` : url;
}

function addResponseHeaders(app: FastifyInstance, closesConnections: () => boolean): void {
  app.addHook("onRequest", (request, reply, done) => {
    if (request.id !== "") reply.header(requestIdField, request.id);
    const opaqueId = request.headers[opaqueIdField];
    if (opaqueId !== undefined) reply.header(opaqueIdField, opaqueId);
    done();
  });
  app.addHook("onSend", (request, reply, _payload, done) => {
    if (request.routeOptions.url === "/") addVary(reply, "Accept");
    // In HTTP/1.1, only a response can announce that the connection will close.
    if (closesConnections()) reply.header("connection", "close");
    done();
  });
}

/** Otherwise, one request would fail on each connection in the pool of a client. */
function closeIdleAtRetirement(app: FastifyInstance, deps: ServerDeps): void {
  const subscription = whileRetired(deps, (_backend, checksCount) => {
    if (checksCount === 0) app.server.closeIdleConnections();
  });
  app.addHook("onClose", (_app, done) => {
    subscription.close();
    done();
  });
}

/**
 * Resolves date math in the path, and saves the original name in the path parameter `givenName`.
 * Handlers call {@link resolveNames} for the names in a body.
 */
function resolveDateMath(app: FastifyInstance, { clock }: Pick<ServerDeps, "clock">): void {
  app.addHook("preValidation", (request, _reply, done) => {
    const parts = request.params as Record<string, string>;
    const isIndexName = request.routeOptions.url?.endsWith("/_simulate_index/:name") === true;
    const key = isIndexName ? "name" : "index";
    const given = parts[key];
    try {
      if (given?.includes("<") === true) {
        parts[key] = resolveNames(given, clock.wallMs());
        parts["givenName"] = given;
      }
      done();
    } catch (thrown) {
      done(thrown as Error);
    }
  });
}

function countConnections(server: Server): HttpDeps["connections"] {
  let openedCount = 0;
  server.on("connection", () => {
    openedCount += 1;
  });
  return async () => ({ openCount: await connectionsCountOf(server), openedCount });
}

/**
 * Applies `format`, `pretty` and `filter_path` to responses that fastify serializes, such as errors
 * and `/health`. Errors are never filtered.
 */
function formatSerializedResponses(app: FastifyInstance): void {
  app.addHook("preSerialization", (request, reply, payload, done) => {
    const query = request.query as Record<string, string>;
    const format = responseFormat(query["format"], request.headers);
    const isPretty = flagOf(query, "pretty");
    if (format !== "json" || isPretty) {
      reply.type(mediaTypes[format]);
      // Fastify accepts bytes here, although its types do not.
      reply.serializer(
        (value: unknown) => encodedWhole(value, format, isPretty) as unknown as string,
      );
    }
    try {
      done(null, reply.statusCode < 400 ? filtered(payload, query) : payload);
    } catch (thrown) {
      done(thrown as Error);
    }
  });
}

function countRequests(app: FastifyInstance, { metrics }: Pick<ServerDeps, "metrics">): void {
  app.addHook("onResponse", (request, reply, done) => {
    metrics.httpRequest({
      method: request.method,
      path: request.routeOptions.url ?? "unknown",
      status: reply.statusCode,
      seconds: reply.elapsedTime / 1000,
      requestBytes: sizeOf(request.headers["content-length"]),
      responseBytes: sizeOf(reply.getHeader("content-length")),
    });
    done();
  });
}

function sizeOf(header: string | number | string[] | undefined): number {
  const bytes = Number(header ?? 0);
  return Number.isFinite(bytes) ? bytes : 0;
}

async function bind(app: FastifyInstance, options: HttpServerOptions): Promise<number> {
  const { host, port } = options;
  await app.ready();
  try {
    await app.listen({ host, port });
  } catch (thrown) {
    const reason = errorText(thrown);
    const text =
      `cannot listen on ${hostPortText({ host, port })} for HTTP: ${reason}: free this port, ` +
      "or set bind_addr and http_port to an address and a free port of this machine";
    throw new FatalError(exitCode.temporary, text, { host, port }, thrown);
  }
  const address = app.server.address();
  return typeof address === "object" && address !== null ? address.port : port;
}

async function close(
  app: FastifyInstance,
  graceMs: number,
  { clock, log }: Pick<ServerDeps, "clock" | "log">,
): Promise<void> {
  const forceCloseTimer = setTimeout(() => {
    app.server.closeAllConnections();
  }, graceMs);
  const graceEnd = Promise.withResolvers<undefined>();
  const timer = clock.after(graceMs, () => {
    graceEnd.resolve(undefined);
  });
  const closed = app.close().catch((error: unknown) => {
    log.warn({ event: "http-close-failed", error }, "failed to close the HTTP server");
  });
  await Promise.race([closed, graceEnd.promise]);
  timer.cancel();
  clearTimeout(forceCloseTimer);
}

/**
 * Waits for requests that clients may already have sent on idle connections. Returns the remaining
 * part of `graceMs`.
 */
async function awaitIdleClients(server: Server, graceMs: number): Promise<number> {
  const waitMs = Math.min(httpIdleNoticeMs, graceMs / 2);
  if (waitMs === 0 || (await connectionsCountOf(server)) === 0) return graceMs;
  await sleep(waitMs);
  return graceMs - waitMs;
}

function connectionsCountOf(server: Server): Promise<number> {
  return new Promise((resolve) => {
    server.getConnections((_error, count) => {
      resolve(count);
    });
  });
}

function rejectSchemas(): never {
  throw new Error("routes must not have fastify schemas");
}

/** Adds the rules for requests that a data node has forwarded. */
function serveDataNodes(app: FastifyInstance, deps: Deps): void {
  rejectOtherClusters(app, deps.controlPlane);
  reserveDanglingNames(app, deps);
  sendChangeVersions(app, deps.controlPlane);
}
