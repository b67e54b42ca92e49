/** Creates and inspects the errors of a data node's gRPC calls. */
import { status } from "@grpc/grpc-js";

/** If a handler throws it, the client receives its code and message. */
export class CallError extends Error {
  override readonly name = "CallError";
  readonly code: status;

  constructor(code: status, message: string) {
    super(message);
    this.code = code;
  }
}

export function invalid(text: string): CallError {
  return new CallError(status.INVALID_ARGUMENT, text);
}

const statuses: ReadonlySet<unknown> = new Set(Object.values(status));

function isStatus(value: unknown): value is status {
  return typeof value === "number" && statuses.has(value);
}

export function statusOf(thrown: unknown): status {
  if (thrown instanceof Error && "code" in thrown && isStatus(thrown.code)) return thrown.code;
  return status.INTERNAL;
}

/** Returns the message of an error, without the status that grpc-js puts before it. */
export function textOf(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown);
  if ("details" in thrown && typeof thrown.details === "string" && thrown.details !== "") {
    return thrown.details;
  }
  return thrown.message;
}

const rejectionCodes: readonly status[] = [
  status.INVALID_ARGUMENT,
  status.NOT_FOUND,
  status.ALREADY_EXISTS,
  status.PERMISSION_DENIED,
  status.ABORTED,
  status.OUT_OF_RANGE,
  status.UNIMPLEMENTED,
];

/**
 * True if a master or data node processed the call and rejected it, so an immediate retry with the
 * same server would have the same result.
 */
export function isRejection(thrown: unknown): boolean {
  return rejectionCodes.includes(statusOf(thrown));
}

export function isUnknownMethod(thrown: unknown): boolean {
  return statusOf(thrown) === status.UNIMPLEMENTED;
}

export class DiskFullError extends CallError {
  constructor(message: string) {
    super(status.RESOURCE_EXHAUSTED, message);
  }
}

const overloadText = "its node has too many reads and searches; wait, and repeat the request";

export function overloadedNode(): CallError {
  return new CallError(status.RESOURCE_EXHAUSTED, overloadText);
}

/** A response that is too large has the same status, but repeating its request is useless. */
export function isOverload(thrown: unknown): boolean {
  return statusOf(thrown) === status.RESOURCE_EXHAUSTED && textOf(thrown) === overloadText;
}
