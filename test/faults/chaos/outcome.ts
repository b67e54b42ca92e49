/**
 * Classifies failed calls. The API guarantees that some statuses mean that nothing happened. The
 * checker relies on this, so a violation is detected.
 */
import { status, type ServiceError } from "@grpc/grpc-js";

import type { IndexOutput } from "../linearizability/models/index-catalogue.js";

/** The outcome of a call, as the client knows it. */
export type Outcome =
  | { readonly kind: "answered"; readonly output: IndexOutput }
  /** It did not happen and never will. */
  | { readonly kind: "failed"; readonly status: string }
  | {
      readonly kind: "unknown";
      readonly status: string;
      /** Set if a client must never receive this status, under any fault. */
      readonly isFinding?: true;
    };

const refusals: ReadonlyMap<number, "exists" | "missing" | "conflict"> = new Map([
  [status.ALREADY_EXISTS, "exists"],
  [status.NOT_FOUND, "missing"],
  [status.ABORTED, "conflict"],
]);
/** Nothing was proposed: no leader in time, a stopping member, or an exceeded limit. */
const certain: ReadonlySet<number> = new Set([
  status.FAILED_PRECONDITION,
  status.RESOURCE_EXHAUSTED,
]);
/** Statuses that mean that the outcome is unknown. Any other indicates a bug or damage. */
const honest: ReadonlySet<number> = new Set([
  status.UNAVAILABLE,
  status.DEADLINE_EXCEEDED,
  status.CANCELLED,
]);
/** The client library's own words for a call that was never sent. */
const neverSent = /^(No connection established|Name resolution failed)/;
/** Its messages for a broken stream, which it may report as an internal or unknown error. */
const brokenStream =
  /^(Received RST_STREAM|Write error|Failed to start HTTP\/2 stream|No status information)/;

/**
 * Classifies a failed call for one name. A get that finds nothing counts as a response. Rethrows
 * errors that are not a gRPC status.
 */
export function outcomeOfError(thrown: unknown, isGet: boolean): Outcome {
  if (!isServiceError(thrown)) throw thrown;
  const { code, details } = thrown;
  const refusal = refusals.get(code);
  if (refusal === "missing" && isGet) {
    const output: IndexOutput = { kind: "read", version: undefined, index: undefined };
    return { kind: "answered", output };
  }
  if (refusal !== undefined) return { kind: "answered", output: { kind: refusal } };
  const name = status[code];
  if (certain.has(code)) return { kind: "failed", status: name };
  if (code === status.UNAVAILABLE && neverSent.test(details)) {
    return { kind: "failed", status: "never sent" };
  }
  if (honest.has(code) || brokenStream.test(details)) return { kind: "unknown", status: name };
  return { kind: "unknown", status: `${name}: ${details}`, isFinding: true };
}

function isServiceError(thrown: unknown): thrown is ServiceError {
  return thrown instanceof Error && "code" in thrown && typeof thrown.code === "number";
}
