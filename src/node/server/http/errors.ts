/** Converts errors into the responses that OpenSearch clients read. */
import type { FastifyInstance } from "fastify";

import { errorBody, type ErrorBody, RestError, shortened } from "../../../common/rest/errors.js";
import { AssertionError } from "../../../common/base/assert.js";
import type { Logger } from "../../../common/base/log.js";
import { restErrorOf } from "../requests/errors.js";
import { challengesFor } from "../../../common/security/access/callers.js";

export function errorBodyOf({ statusCode, type, message: reason, details }: RestError): ErrorBody {
  return shortened(errorBody(statusCode, { type, reason }, details));
}

export function respondToErrors(app: FastifyInstance, log: Logger): void {
  app.setErrorHandler((thrown, request, reply) => {
    let error = restErrorOf(thrown) ?? malformedOf(thrown);
    if (error === undefined) {
      // A failed assertion must end the process, so it is thrown again outside of fastify.
      if (thrown instanceof AssertionError) {
        setImmediate(() => {
          throw thrown;
        });
      }
      const fields = { event: "http-request-failed", path: request.url, error: thrown };
      // A response that is sent in pieces fails if its client has disconnected.
      const isCutOff = (thrown as NodeJS.ErrnoException).code === "ERR_STREAM_PREMATURE_CLOSE";
      if (!isCutOff) log.error(fields, "HTTP request failed: internal error");
      error = new RestError(500, "internal_exception", "internal error: see the log of this node");
    }
    const { statusCode: status, type, message } = error;
    if (status === 401) reply.header("www-authenticate", challengesFor(request.headers));
    return reply.code(status).send(type === "" ? { error: message, status } : errorBodyOf(error));
  });
}

/** Converts an error with which fastify rejects a request. */
function malformedOf(thrown: unknown): RestError | undefined {
  if (!(thrown instanceof Error) || !("statusCode" in thrown)) return undefined;
  const status = Number(thrown.statusCode);
  return status < 500 ? new RestError(status, "parse_exception", thrown.message) : undefined;
}
