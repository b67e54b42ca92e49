/** Converts the errors of a master's routes into responses. */
import type { FastifyInstance, FastifyRequest } from "fastify";

import { errorTable, errorText, MasterError } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import { bodyTooLarge, errorBody, RestError, shortened } from "../../../common/rest/errors.js";
import type { Details, ErrorBody, ErrorText } from "../../../common/rest/errors.js";
import { internalErrorText } from "../../../common/rest/request-origin.js";
import { crashIfAssertion } from "../failed-assertion.js";
import { errorForClient } from "../retirement.js";

export function respondToErrors(app: FastifyInstance, log: Logger): void {
  app.setErrorHandler((thrown, request, reply) => {
    const body = shortened(bodyOf(thrown, request, log));
    reply.code(body.status);
    const { error_trace: trace } = request.query as Readonly<Record<string, string | undefined>>;
    const isTraced = trace === "" || trace === "true";
    const { error } = body;
    return reply.send(
      isTraced && typeof error !== "string" ? { ...body, error: withTrace(error) } : body,
    );
  });
}

function bodyOf(
  thrown: unknown,
  request: FastifyRequest,
  log: Logger,
): ErrorBody | { readonly error: string; readonly status: number } {
  if (thrown instanceof RestError) {
    const { statusCode: status, type, message: reason, details } = thrown;
    return type === "" ? { error: reason, status } : errorBody(status, { type, reason }, details);
  }
  const status = statusOf(thrown);
  if (status === 413) return bodyOf(bodyTooLarge(), request, log);
  if (status !== undefined && status < 500) {
    const reason = errorText(thrown);
    return errorBody(status, { type: "parse_exception", reason });
  }
  crashIfAssertion(thrown);
  const error = errorForClient(thrown);
  if (error.code === "internal" || error.code === "corrupt") {
    const fields = { event: "http-request-failed", path: request.url, requestId: request.id };
    log.error({ ...fields, error: thrown }, "HTTP request failed: internal error");
  }
  return masterErrorBody(error, request.id);
}

/** If the code is `internal`, the reason is hidden from the client and appears only in the log. */
function masterErrorBody(error: MasterError, requestId: string): ErrorBody {
  const { http, type } = errorTable[error.code];
  if (error.code === "internal") {
    return errorBody(http, { type, reason: internalErrorText(requestId) });
  }
  const { index, indexUuid } = error.details;
  const details = {
    ...(index === undefined ? {} : { index }),
    ...(indexUuid === undefined ? {} : { index_uuid: indexUuid }),
  };
  return errorBody(http, { type, reason: error.message }, details);
}

/**
 * Adds `stack_trace` to an error and its causes, for clients that set `error_trace`. The trace has
 * only the type and the reason, because function names change with each release.
 */
function withTrace(error: ErrorText & Pick<Details, "root_cause" | "caused_by">): object {
  const { root_cause: roots, caused_by: cause, type, reason } = error;
  return {
    ...error,
    ...(roots && { root_cause: roots.map((root) => withTrace(root)) }),
    ...(cause && { caused_by: withTrace(cause) }),
    stack_trace: `${type}: ${reason}`,
  };
}

/** Returns the status that fastify assigned to a malformed request. */
function statusOf(thrown: unknown): number | undefined {
  if (thrown instanceof MasterError || typeof thrown !== "object" || thrown === null) {
    return undefined;
  }
  const status: unknown = "statusCode" in thrown ? thrown.statusCode : undefined;
  return typeof status === "number" && status >= 400 ? status : undefined;
}
