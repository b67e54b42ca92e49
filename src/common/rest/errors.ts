/** Errors with the structure that OpenSearch clients read. */
import type { FastifyError, FastifyReply, FastifyRequest } from "fastify";

import { isJsonObject } from "../base/canonical-json.js";
import { errorItemsCountMax, errorTextLengthMax, httpBodyBytesMax } from "./limits.js";

const noDetails: Details = {};

/**
 * An error that only the REST API returns. Errors that the gRPC API also returns are
 * `MasterError`s, and `errorTable` defines their status and type.
 */
export class RestError extends Error {
  override readonly name = "RestError";
  readonly statusCode: number;
  /** OpenSearch's name of the error. Empty if the response contains only the reason. */
  readonly type: string;
  readonly details: Details;

  constructor(statusCode: number, type: string, reason: string, details: Details = noDetails) {
    // A bulk request can have an error for each item. Their stacks would need over 100 MiB.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(reason);
    Error.stackTraceLimit = stackTraceLimit;
    this.statusCode = statusCode;
    this.type = type;
    this.details = details;
  }
}

export interface ErrorText {
  readonly type: string;
  readonly reason: string;
}

export interface ErrorCause extends ErrorText {
  readonly [name: string]: unknown;
  readonly caused_by?: ErrorCause;
}

export interface Details {
  readonly [name: string]: unknown;
  readonly caused_by?: ErrorCause;
  /** The innermost cause. If absent, the response lists the error itself as its root cause. */
  readonly root_cause?: readonly ErrorText[];
}

export interface ErrorBody {
  readonly error: ErrorText & Details;
  readonly status: number;
}

/**
 * Returns the error for a request that needs documents, which masters do not have. `url` is the
 * address that serves them, if known.
 */
export function coordinationError(what: string, url: string | undefined): RestError {
  const address = url === undefined ? ", by default on port 9200" : `; send this request to ${url}`;
  const text = `${what}: quidditch-node and coordination nodes serve documents and searches${address}; ${listOfPaths}`;
  const details = url === undefined ? {} : { coordination_url: url };
  return new RestError(501, "unsupported_operation_exception", text, details);
}

export function parseError(reason: string, details?: Details): RestError {
  return new RestError(400, "parse_exception", reason, details);
}

export function illegalArgument(reason: string, details?: Details): RestError {
  return new RestError(400, "illegal_argument_exception", reason, details);
}

/** `given` is the part of a parameter that is not a number. */
export function invalidNumber(reason: string, given: string): RestError {
  const cause = { type: "number_format_exception", reason: `For input string: "${given}"` };
  return illegalArgument(reason, { caused_by: cause });
}

export function invalidRequest(problem: string): RestError {
  const text = `Validation Failed: 1: ${problem};`;
  return new RestError(400, "action_request_validation_exception", text);
}

/** `when` is added after the limit, such as " when uncompressed". */
export function bodyTooLarge(when = ""): RestError {
  const max = String(httpBodyBytesMax);
  const text = `the request body has more than ${max} bytes${when}; split it into smaller requests`;
  return new RestError(413, "parse_exception", text);
}

export const listOfPaths = "GET /_openapi.json lists the paths that masters serve";

export function errorBody(status: number, error: ErrorText, details: Details = {}): ErrorBody {
  const { caused_by: causedBy, ...otherDetails } = details;
  const cause = causedBy && { caused_by: causedBy };
  return {
    error: { root_cause: [{ ...error, ...otherDetails }], ...error, ...otherDetails, ...cause },
    status,
  };
}

/** An error can repeat a name or a list of the request several times. */
export function shortened<Value>(value: Value): Value;
export function shortened(value: unknown): unknown {
  if (typeof value === "string") {
    if (value.length <= errorTextLengthMax) return value;
    const half = errorTextLengthMax / 2;
    return `${value.slice(0, half)}...${value.slice(-half)}`;
  }
  if (Array.isArray(value)) return value.slice(0, errorItemsCountMax).map<unknown>(shortened);
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, shortened(one)]));
}

/** Responds to a request that fails before routing. */
export function respondToMalformed(
  { message: error, statusCode: status = 400 }: FastifyError,
  _request: FastifyRequest,
  reply: FastifyReply,
): void {
  reply.code(status).send({ error, status });
}
