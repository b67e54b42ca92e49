/** The HTTP server of a node, on port 9200. */
import { Server } from "node:net";

import fastify, { type FastifyInstance } from "fastify";

import { checkOrigins } from "../../../common/rest/origins.js";
import { addTlsGate, limitConnectionsPerHost } from "../../../common/rest/connections.js";
import { respondToMalformed } from "../../../common/rest/errors.js";
import { respondToInvalidHttp } from "../../../common/rest/invalid-http.js";
import { httpPathPartLengthMax } from "../../../common/rest/limits.js";
import { opaqueIdField } from "../../../common/rest/request-origin.js";
import { exitCode, FatalError } from "../../../common/base/errors.js";
import { hostPortText } from "../../../common/base/host-port.js";
import type { IncomingSecurity } from "../../../common/net/protocol/security.js";
import { textOf } from "../../library/call-error.js";
import { openFilesMax } from "../../library/open-files.js";
import { httpConnectionsMax, httpIdleGraceMs, httpRequestMs, httpStopGraceMs } from "../limits.js";
import { addDocumentRoutes } from "./document-handlers.js";
import { respondToErrors } from "./errors.js";
import { forward } from "./forwarding.js";
import { credentialsOf, type HttpDeps } from "./http-deps.js";
import { closeIfUnread } from "./response-end.js";
import { addTaskRoutes } from "./task-handlers.js";
import { addSearchPage } from "./search-page.js";

export interface HttpOptions {
  readonly host: string;
  /** 0 selects a free port. */
  readonly port: number;
  readonly advertiseHost: string;
  readonly corsOrigins: readonly string[];
  readonly security: IncomingSecurity | undefined;
}

export interface HttpServer {
  readonly port: number;
  /** Lets running requests finish for a limited time. */
  stop(): Promise<void>;
}

/** @throws FatalError if the port cannot be used. */
export async function startHttpServer(options: HttpOptions, deps: HttpDeps): Promise<HttpServer> {
  const app = createApp();
  const gate = options.security && addTlsGate(app.server, options.security);
  limitConnections(app, deps);
  let isStopping = false;
  respondToErrors(app, deps.log);
  checkOrigins(app, options);
  app.addHook("onRequest", (request, reply, done) => {
    closeIfUnread(request.raw, reply.raw);
    done();
  });
  app.addHook("onSend", (request, reply, _payload, done) => {
    const opaqueId = request.headers[opaqueIdField];
    if (opaqueId !== undefined) reply.header(opaqueIdField, opaqueId);
    if (isStopping) reply.header("connection", "close");
    done();
  });
  app.addHook("onResponse", ({ method, routeOptions }, { statusCode, elapsedTime }, done) => {
    deps.metrics.httpRequest(method, routeOptions.url ?? "unknown", statusCode, elapsedTime / 1000);
    done();
  });
  addProbes(app, deps);
  addSearchPage(app);
  addDocumentRoutes(app, deps);
  addTaskRoutes(app, deps);
  app.all("/*", (request, reply) => forward(request, reply, deps));
  return {
    port: await listen(app, options),
    stop: async () => {
      isStopping = true;
      await stopListening(app.server, deps);
      gate?.close();
      const timer = deps.clock.after(httpStopGraceMs, () => {
        app.server.closeAllConnections();
      });
      await app.close();
      timer.cancel();
    },
  };
}

/** The limit for open files can change while the node runs. */
function limitConnections({ server }: FastifyInstance, deps: HttpDeps): void {
  const bounds = { countMax: 0, perHostCountMax: 0 };
  const update = (): void => {
    server.maxConnections = Math.min(httpConnectionsMax, openFilesMax("clients"));
    bounds.countMax = bounds.perHostCountMax = server.maxConnections;
  };
  update();
  limitConnectionsPerHost(server, bounds, deps);
  server.on("connection", update).on("drop", update);
}

/**
 * A client cannot know if a request was applied when its connection closes at the same moment. So
 * open connections get time for one more request, whose response ends them.
 */
function stopListening(server: Server, { clock }: HttpDeps): Promise<void> {
  return new Promise((resolve) => {
    const timer = clock.after(httpIdleGraceMs, resolve);
    // The method of the HTTP server would close idle connections at once.
    Server.prototype.close.call(server, () => {
      timer.cancel();
      resolve();
    });
  });
}

function createApp(): FastifyInstance {
  const rejectSchemas = (): never => {
    throw new Error("routes must not have fastify schemas");
  };
  const app = fastify({
    logger: false,
    requestTimeout: httpRequestMs,
    forceCloseConnections: "idle",
    // A request that has reached a stopping node is still served.
    return503OnClosing: false,
    frameworkErrors: respondToMalformed,
    clientErrorHandler: respondToInvalidHttp,
    schemaController: {
      compilersFactory: { buildValidator: rejectSchemas, buildSerializer: rejectSchemas },
    },
    routerOptions: { ignoreTrailingSlash: true, maxParamLength: httpPathPartLengthMax },
  });
  // A handler reads its body itself, after it has checked the client.
  for (const method of ["POST", "PUT", "DELETE", "PATCH", "OPTIONS"]) {
    app.addHttpMethod(method, { hasBody: false, overrideExisting: true });
  }
  return app;
}

function addProbes(app: FastifyInstance, deps: HttpDeps): void {
  const { access, metrics, notReady, returnedCopies } = deps;
  for (const path of ["/livez", "/health"]) app.get(path, () => ({ status: "alive" }));
  app.get<{ Querystring: { copies?: string } }>("/ready", async ({ query }, reply) => {
    const needsCopies = query.copies === "true";
    const reason = notReady() ?? (needsCopies ? await returnedCopies.whyNotBack() : undefined);
    if (reason === undefined) return { status: "ready" };
    return reply.code(503).send({ status: "not ready", reason });
  });
  app.get("/metrics", async ({ raw }, reply) => {
    await access.require(credentialsOf(raw), "GET /metrics", "metrics");
    reply.type(metrics.registry.contentType);
    return metrics.registry.metrics();
  });
}

async function listen(app: FastifyInstance, { host, port }: HttpOptions): Promise<number> {
  await app.ready();
  try {
    await app.listen({ host, port });
  } catch (thrown) {
    const text =
      `cannot listen on ${hostPortText({ host, port })} for HTTP: ${textOf(thrown)}; free this ` +
      "port, or choose another http_port (Go coordination nodes use 9200, too)";
    throw new FatalError(exitCode.temporary, text, { host, port }, thrown);
  }
  const address = app.server.address();
  return typeof address === "object" && address !== null ? address.port : port;
}
