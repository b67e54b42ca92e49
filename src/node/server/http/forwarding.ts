/**
 * Lets a master respond to all requests that are not for documents, so clients need one address.
 */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";

import type { FastifyReply, FastifyRequest } from "fastify";

import { entryPointField, entryPointText } from "../../../common/rest/entry-point.js";
import { RestError } from "../../../common/rest/errors.js";
import { httpBodyBytesMax } from "../../../common/rest/limits.js";
import { changeVersionField, forWriteField } from "../../../common/rest/request-origin.js";
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { callGraceMs, requestMsMax } from "../../library/replication/limits.js";
import { challengesFor, requestedWithField } from "../../../common/security/access/callers.js";
import { requestBytes } from "../limits.js";
import type { CreateIndex } from "../requests/index-names.js";
import { readBytes } from "./bodies.js";
import { entryPointOf } from "./entry-point.js";
import { credentialsOf, type HttpDeps } from "./http-deps.js";
import { onResponseEnd } from "./response-end.js";

/** No other header of a client reaches a master, because some of them name a caller. */
const requestHeaders = [
  "accept",
  "accept-encoding",
  "content-type",
  "content-encoding",
  "if-none-match",
  "x-opaque-id",
  "x-request-id",
  requestedWithField,
];
/** These describe the connection to the master. */
const connectionHeaders = [
  "connection",
  "keep-alive",
  "transfer-encoding",
  "date",
  changeVersionField,
];
/** Part of the error for an index whose template has `data_stream`. Nodes know no templates. */
const streamTemplateText = "creates data streams only";

interface MasterFailure {
  readonly statusCode: number;
  readonly type: string;
  readonly reason: string;
}

export async function forward(
  { raw: client, method, url: path }: FastifyRequest,
  reply: FastifyReply,
  deps: HttpDeps,
): Promise<unknown> {
  const credentials = credentialsOf(client);
  // Otherwise clients without a valid token could fill the budget for bodies.
  if (credentials.secret !== undefined) await deps.access.callerOf(credentials);
  // On this node's TLS connection, the master could not treat the client as an anonymous one.
  else if (credentials.connected?.via === "nobody")
    await deps.access.require(credentials, `${method} ${path.slice(0, 100)}`, "read");
  const aborter = new AbortController();
  onResponseEnd(client, reply.raw, () => {
    if (!reply.raw.writableFinished) aborter.abort();
  });
  const headers = selected(client.headers, (name) => requestHeaders.includes(name));
  headers[entryPointField] = entryPointText(entryPointOf(client, deps.self));
  const response = await deps.budget.holding(async (hold) => {
    hold(requestBytes);
    const body = await readBytes(client, { bytesMax: httpBodyBytesMax, hold });
    return deps.forwarder.send({ client, method, path, headers, body, signal: aborter.signal });
  });
  // The stream can fail before fastify reads it.
  response.on("error", () => undefined);
  const { statusCode = 502 } = response;
  const isChange = !["GET", "HEAD", "OPTIONS"].includes(method) && statusCode < 300;
  const version = Number(response.headers[changeVersionField]);
  if (Number.isSafeInteger(version)) await deps.barrier.announce(version);
  else if (isChange) await deps.barrier.onAllNodes();
  reply.headers(selected(response.headers, (name) => !connectionHeaders.includes(name)));
  // The response of the master has joined these lines, which some clients cannot separate.
  if (statusCode === 401) reply.header("www-authenticate", challengesFor(client.headers));
  return reply.code(statusCode).send(response);
}

function selected(
  headers: IncomingHttpHeaders,
  isWanted: (name: string) => boolean,
): IncomingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => isWanted(name)));
}

/** The master applies the templates, and checks the permissions of the client. */
export function creatorFor(client: IncomingMessage, { forwarder }: HttpDeps): CreateIndex {
  return async (name, waitMs = requestMsMax) => {
    // For a master, the paths of such names would have another meaning.
    if (/^_|^\.{1,2}$|\p{Surrogate}/u.test(name)) {
      const reason = `Invalid index name [${name}], must be valid Unicode, not '.' or '..', and not start with '_'`;
      throw new RestError(400, "invalid_index_name_exception", reason, { index: name });
    }
    // The master waits up to 30 s for the new primaries.
    const signal = AbortSignal.timeout(
      Math.ceil(Math.min(Math.max(0, waitMs), requestMsMax)) + callGraceMs,
    );
    const put = async (path: string): Promise<MasterFailure | undefined> => {
      const headers = { [forWriteField]: "true" };
      const response = await forwarder.send({ client, method: "PUT", path, headers, signal });
      const { statusCode = 502 } = response;
      const error = errorIn(await text(response).catch(() => ""), statusCode);
      const exists = statusCode === 200 || error.type === "resource_already_exists_exception";
      return exists ? undefined : error;
    };
    const indexError = await put(`/${encodeURIComponent(name)}`);
    const isStream = indexError?.reason.includes(streamTemplateText) === true;
    const error = isStream ? await put(`/_data_stream/${encodeURIComponent(name)}`) : indexError;
    if (error === undefined) return;
    const kind = isStream ? "data stream" : "index";
    const why = `cannot create the missing ${kind} [${name}]: ${error.reason}`;
    throw new RestError(error.statusCode, error.type, why, { index: name, index_uuid: "_na_" });
  };
}

/** Reads the error in the response of a master. */
function errorIn(body: string, statusCode: number): MasterFailure {
  const { type = "illegal_argument_exception", reason = `status ${statusCode}` } = causeIn(body);
  return { statusCode, type: String(type), reason: String(reason) };
}

function causeIn(body: string): JsonObject {
  try {
    const { error } = JSON.parse(body) as JsonObject;
    return isJsonObject(error) ? error : { reason: error };
  } catch {
    return {};
  }
}
