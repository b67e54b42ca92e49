/** Checks the web page and the host from which a request comes. */
import { isIP } from "node:net";
import type { FastifyInstance } from "fastify";

import { isLoopback, splitAddress } from "../base/host-port.js";
import { RestError } from "./errors.js";

export interface OriginOptions {
  /** Origins of other web pages that may send requests (`http_cors_origins`). */
  readonly corsOrigins: readonly string[];
  readonly advertiseHost: string;
}

/** Browsers cache the response to a CORS preflight request for 600 s. */
const preflightHeaders = {
  "access-control-allow-methods": "GET, HEAD, POST, PUT, DELETE, OPTIONS",
  "access-control-allow-headers": "Authorization, Content-Type",
  "access-control-max-age": "600",
};

/** Rejects requests from web pages of other origins (CORS). Call it before adding other checks. */
export function checkOrigins(app: FastifyInstance, options: OriginOptions): void {
  app.addHook("onRequest", (request, reply, done) => {
    const { origin } = request.headers;
    if (origin === undefined) {
      done();
      return;
    }
    reply.header("vary", "Origin");
    const isListed = options.corsOrigins.includes(origin.toLowerCase());
    if (!isListed && !isOwnPage(origin, request.headers.host, options)) {
      done(originRejected(origin));
      return;
    }
    if (isListed) reply.header("access-control-allow-origin", origin);
    const isPreflight = request.headers["access-control-request-method"] !== undefined;
    if (isListed && request.method === "OPTIONS" && isPreflight) {
      reply.headers(preflightHeaders).code(204).send();
    } else {
      done();
    }
  });
}

const proxyHeaders = ["forwarded", "x-forwarded-for", "x-real-ip", "via"];

/**
 * True if the request came from a loopback address and not through a proxy, and its header `Host`
 * names a loopback host such as `localhost`.
 */
export function isFromThisHost({
  peer,
  headers,
}: {
  readonly peer: string;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}): boolean {
  if (proxyHeaders.some((name) => headers[name] !== undefined)) return false;
  const { host } = headers;
  return isLoopback(`${peer}:0`) && typeof host === "string" && isLoopback(withPort(host));
}

/**
 * True if the web page at `origin` was loaded from this server. An attacker can point a public
 * domain at this host (DNS rebinding), so a host name with a dot is trusted only if it is
 * `advertiseHost`.
 */
export function isOwnPage(
  origin: string,
  hostHeader: string | undefined,
  { advertiseHost }: Pick<OriginOptions, "advertiseHost">,
): boolean {
  if (hostHeader === undefined) return false;
  const [, originHost] = /^https?:\/\/([^/]+)$/.exec(origin.toLowerCase()) ?? [];
  if (originHost !== hostHeader.toLowerCase()) return false;
  const { host } = splitAddress(withPort(originHost));
  const cannotBeRebound =
    isIP(host) !== 0 || !host.includes(".") || isLoopback(withPort(originHost));
  return cannotBeRebound || host === advertiseHost.toLowerCase();
}

/**
 * Adds port 0 if `host` has none, because the address helpers expect host:port. The colons of an
 * IPv6 address are not a port.
 */
function withPort(host: string): string {
  return /:\d+$/.test(host) && !/^[^[]*:.*:/.test(host) ? host : `${host}:0`;
}

function originRejected(origin: string): RestError {
  const text =
    `requests from web pages of [${origin.slice(0, 200)}] are not allowed; to allow them, add the ` +
    "origin to http_cors_origins (QUIDDITCH_HTTP_CORS_ORIGINS, --http-cors-origins)";
  return new RestError(403, "security_exception", text, { setting: "http_cors_origins" });
}
