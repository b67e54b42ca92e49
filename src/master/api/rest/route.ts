/**
 * Types and builders for routes. Each file in `routes/` defines the routes of one topic: paths,
 * permission, parameters, bodies and handler. `/_openapi.json` and the permission checks use the
 * same definitions.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest, HTTPMethods } from "fastify";

import { isJsonObject } from "../../../common/base/canonical-json.js";
import { hostOf, hostPortText } from "../../../common/base/host-port.js";
import type { ReadView } from "../../cluster/control-plane.js";
import type { Permission } from "../../../common/security/access/callers.js";
import type { WithFindings } from "../findings/monitor.js";
import type { AllocationDeps } from "../operations/allocation-deps.js";
import type { CallContext } from "../call-context.js";
import type { LocalApi } from "../operations/local-api.js";
import { Slicer } from "../slicer.js";
import { callBudgetDefaultMs, callBudgetMaxMs, callBudgetMinMs } from "../limits.js";
import { originOf } from "../../../common/rest/request-origin.js";
import { requireNotRetired } from "../retirement.js";
import type { ReadMode } from "../read-policy.js";
import { bodyOfGet } from "./body.js";
import {
  type EntryPoint,
  entryPointField,
  entryPointIn,
} from "../../../common/rest/entry-point.js";
import { isFromThisHost } from "../../../common/rest/origins.js";
import { parseError } from "../../../common/rest/errors.js";
import type { RestStats } from "./stats.js";
import { filtered } from "../../../common/rest/filter-path.js";
import { withReadable } from "./human.js";
import type { ConnectionCounts } from "../../../common/rest/connections.js";
import { missingIndexName } from "../../../common/rest/index-expressions.js";
import { lazyIfLarge } from "../../../common/rest/lazy-json.js";
import type { LongResponses, ResponseText } from "./long-responses.js";
import { durationMsOf, flagOf, queryOf, type Query } from "../../../common/rest/parameters.js";
import { encoded, requestedFormat, responseFormat, type DataFormat } from "./response-format.js";
import type { RequestBody, ResponseBody } from "./schema.js";
import type { TextCache } from "./text-cache.js";
import { warningHeaders } from "./warning-headers.js";
import { methodFacts, type MethodName } from "../../../common/net/protocol/methods.js";
import { viewFor } from "../operations/limited-state.js";

export interface HttpDeps extends Omit<AllocationDeps, "findings">, WithFindings {
  readonly api: LocalApi;
  readonly stats: RestStats;
  readonly responses: LongResponses;
  readonly texts: TextCache;
  /** Address of the coordination nodes, for error messages. */
  readonly coordinationUrl: string | undefined;
  readonly connections: () => Promise<ConnectionCounts>;
  readonly isStopping: () => boolean;
}

type Handler = (request: FastifyRequest, reply: FastifyReply) => unknown;

export interface Route<Deps = HttpDeps> {
  /** A `GET` route also serves `HEAD`. */
  readonly methods: readonly HTTPMethods[];
  readonly paths: readonly string[];
  readonly permission: Permission;
  /** Undefined if the route ignores the request body. */
  readonly body?: RequestBody;
  readonly handler: (deps: Deps) => Handler;
}

interface Description {
  readonly paths: readonly string[];
  readonly summary: string;
  /**
   * Query parameters besides the common ones. Undefined if the route ignores the query, except in
   * the argument of a builder such as {@link apiRoute}, where it means an empty list.
   */
  readonly parameters?: readonly string[];
  readonly body?: RequestBody;
  readonly response: ResponseBody;
  /** True if the parameter `human` adds readable sizes and durations. */
  readonly hasStats?: true;
  /** Status of a successful response, if it is not 200. */
  readonly status?: 201 | 202 | 404;
  /** Status with which the route reports a problem, in the same body format as a success. */
  readonly problemStatus?: 408 | 503;
}

export interface ApiRoute extends Route, Description {}

declare module "fastify" {
  interface FastifyContextConfig {
    /** Requests to a route without a permission are rejected. */
    permission?: Permission;
    takesBody?: boolean;
  }
}

export function addRoutes<Deps>(
  app: FastifyInstance,
  routes: readonly Route<Deps>[],
  deps: Deps,
): void {
  for (const { methods, paths, permission, body, handler } of routes) {
    const handle = handler(deps);
    const config = { permission, takesBody: body !== undefined };
    for (const url of paths) {
      app.route({ method: [...methods], url, config, exposeHeadRoute: true, handler: handle });
    }
  }
}

export interface RouteRequest {
  readonly query: Query;
  /**
   * Undefined if the client requests no data format. Tables are then plain text, and other
   * responses have the format of the request's `Content-Type`, by default JSON.
   */
  readonly format: DataFormat | undefined;
  readonly body: unknown;
  /** Returns the path or query parameter with this name. Empty if the request has neither. */
  readonly part: (name: string) => string;
  /** True if the request has this path or query parameter, even an empty one. */
  readonly hasPart: (name: string) => boolean;
  readonly context: CallContext;
  readonly entryPoint: EntryPoint;
  /** Pauses long work, so that it does not block the event loop. */
  readonly slicer: Slicer;
  /** Records the change before a long wait, during which the client may disconnect. */
  readonly writeAuditLine: () => void;
}

export interface RouteResponse {
  /** A value to encode in the requested format, or a {@link PlainText} to send unchanged. */
  readonly body: unknown;
  readonly status?: number;
  /** Sentences for the header `Warning`, which OpenSearch clients display. */
  readonly warnings?: readonly string[];
}

export class PlainText {
  readonly pieces: Iterable<string>;
  readonly type: string;

  constructor(pieces: Iterable<string>, type = "text/plain; charset=utf-8") {
    this.pieces = pieces;
    this.type = type;
  }
}

/** A response without a body, with the content type that OpenSearch sends in this case. */
export const noBody: PlainText = new PlainText([], "application/json; charset=utf-8");

/** A route that parses its query and sends its response in the requested format. */
export function apiRoute({
  respond,
  ...route
}: Omit<ApiRoute, "handler"> & {
  readonly respond: (deps: HttpDeps) => (request: RouteRequest) => Promise<RouteResponse>;
}): ApiRoute {
  const { parameters = [], body: bodySchema, status: successStatus = 200 } = route;
  // As in OpenSearch, `/_stats?index=logs` is the same as `/logs/_stats`.
  const partNames = route.paths.flatMap((path) => path.match(/(?<=:)\w+/g) ?? []);
  const known = [...new Set([...parameters, ...partNames])];
  const handler: ApiRoute["handler"] = (deps) => {
    const respondTo = respond(deps);
    return async (request, reply) => {
      const isGetWithBody = request.method === "GET" && bodySchema !== undefined;
      const received = isGetWithBody ? await bodyOfGet(request, deps.clock) : request;
      if (bodySchema?.required === true && received.body === undefined) {
        throw parseError("request body is required");
      }
      const query = queryOf(received.query, known, request.url);
      const parts = request.params as Readonly<Record<string, string>>;
      const format = requestedFormat(query["format"], request.headers.accept);
      const slicer = new Slicer(deps.clock);
      const response = await respondTo({
        query,
        format,
        context: contextOf(request, reply, query, { clock: deps.clock, slicer }),
        part: (name) => parts[name] ?? query[name] ?? "",
        hasPart: (name) => (parts[name] ?? query[name]) !== undefined,
        entryPoint: entryPointOf(request),
        body: received.body,
        slicer,
        writeAuditLine: () => request.writeAuditLine?.(),
      });
      const { status = successStatus, warnings = [] } = response;
      const isReadable = route.hasStats === true && flagOf(query, "human");
      const whole = isPlainObject(response.body) ? lazyIfLarge(response.body) : response.body;
      const body = isReadable ? withReadable(whole) : whole;
      if (warnings.length > 0) reply.header("warning", warningHeaders(warnings));
      const dataFormat = format ?? responseFormat(query["format"], request.headers);
      return deps.responses.send(reply.code(status), responseText(body, query, dataFormat));
    };
  };
  return { ...route, parameters, handler };
}

export interface ReadRequest extends RouteRequest {
  readonly view: ReadView;
}

/**
 * A route that only reads the cluster state (`view`), by default with the method `GET`. The read is
 * linearizable, unless {@link readModeOf} returns "local".
 */
export function readRoute({
  respond,
  ...route
}: Description & {
  readonly methods?: ApiRoute["methods"];
  readonly respond: (
    request: ReadRequest,
    deps: HttpDeps,
  ) => RouteResponse | Promise<RouteResponse>;
}): ApiRoute {
  return apiRoute({
    methods: ["GET"],
    permission: "read",
    ...route,
    respond: (deps) => async (request) => {
      if (!flagOf(request.query, "local")) requireNotRetired(deps);
      const { context, slicer } = request;
      const whole = await deps.reader.read(readModeOf(request.query, deps), context);
      await slicer.begin();
      return respond({ ...request, view: await viewFor(context.caller, whole, slicer) }, deps);
    },
  });
}

/**
 * Returns "local" if the client sets `local`, or if the cluster state has been migrated between
 * Raft and Kubernetes. After a migration, the old masters have no leader, which a linearizable read
 * needs.
 */
export function readModeOf(
  query: Query,
  { controlPlane }: Pick<HttpDeps, "controlPlane">,
): ReadMode {
  const isMoved = controlPlane.leader().movedTo !== undefined;
  return flagOf(query, "local") || isMoved ? "local" : "linearizable";
}

export interface ChangeRequest extends RouteRequest {
  /** Adds sentences to the header `Warning`. */
  readonly warn: (texts: readonly string[]) => void;
  readonly read: () => Promise<ReadView>;
}

/**
 * Builds a route that changes the cluster state, and whose `respond` returns only the response
 * body, not a {@link RouteResponse}.
 */
export function changeRoute({
  operation,
  respond,
  parameters = [],
  ...route
}: Description & {
  readonly methods: ApiRoute["methods"];
  /** The gRPC method with the same or the most similar effect. The route needs its permission. */
  readonly operation: MethodName;
  readonly respond: (request: ChangeRequest, deps: HttpDeps) => Promise<unknown>;
}): ApiRoute {
  return apiRoute({
    ...route,
    permission: methodFacts[operation].permission,
    parameters: [...parameters, "timeout"],
    respond: (deps) => async (request) => {
      // `timeout` is only validated: it does not limit the wait for the change to be committed.
      durationMsOf(request.query, "timeout");
      // An unset variable in a script must not turn a change of one index into one of all.
      if (request.hasPart("index") && request.part("index") === "") throw missingIndexName();
      const warnings: string[] = [];
      const warn = (texts: readonly string[]): void => {
        warnings.push(...texts);
      };
      const { context, slicer } = request;
      const read = async (): Promise<ReadView> =>
        viewFor(context.caller, await deps.reader.read("linearizable", context), slicer);
      return { body: await respond({ ...request, warn, read }, deps), warnings };
    },
  });
}

/** Returns the context in which handlers call the gRPC API in this process. @throws MasterError */
function contextOf(
  request: FastifyRequest,
  reply: FastifyReply,
  query: Query,
  { clock, slicer }: Pick<HttpDeps, "clock"> & Pick<RouteRequest, "slicer">,
): CallContext {
  if (query["cluster_manager_timeout"] !== undefined && query["master_timeout"] !== undefined) {
    throw parseError("use only one of [master_timeout, cluster_manager_timeout]");
  }
  const waitMs =
    durationMsOf(query, "cluster_manager_timeout") ??
    durationMsOf(query, "master_timeout") ??
    callBudgetDefaultMs;
  const { ip, socket, caller, id: requestId } = request;
  const peerHost = hostOf(`${ip}:0`);
  const peer = hostPortText({ host: peerHost, port: socket.remotePort ?? 0 });
  const deadlineMs =
    clock.monotonicMs() + Math.min(Math.max(waitMs, callBudgetMinMs), callBudgetMaxMs);
  return {
    caller,
    peerHost,
    origin: originOf(caller, peer, undefined),
    requestId,
    signal: signalOf(reply),
    // The timeout is for the leader, so the pauses of long checks do not count.
    get deadlineMs() {
      return deadlineMs + slicer.pausedMs;
    },
    callerDeadlineMs: undefined,
    changeFacts: request.changeFacts,
  };
}

function entryPointOf({ headers, ip: peer }: FastifyRequest): EntryPoint {
  const given = entryPointIn(headers[entryPointField]);
  return given ?? { via: isFromThisHost({ peer, headers }) ? "host" : "network" };
}

/** Aborted if the client disconnects before it has the response. */
export function signalOf(reply: FastifyReply): AbortSignal {
  const aborter = new AbortController();
  reply.raw.once("close", () => {
    if (!reply.raw.writableFinished) aborter.abort();
  });
  return aborter.signal;
}

function isPlainObject(body: unknown): boolean {
  return isJsonObject(body) && !(body instanceof PlainText);
}

export function responseText(body: unknown, query: Query, format: DataFormat): ResponseText {
  return body instanceof PlainText
    ? body
    : encoded(filtered(body, query), format, flagOf(query, "pretty"));
}
