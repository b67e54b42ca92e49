import { Metadata, status } from "@grpc/grpc-js";
import { describe, expect, it } from "vitest";

import { outcomeOfError } from "./outcome.js";

function failure(code: number, details = ""): Error {
  return Object.assign(new Error(details), { code, details, metadata: new Metadata() });
}

describe("the chaos test's classification of errors", () => {
  it.each([
    ["ALREADY_EXISTS", status.ALREADY_EXISTS, "exists"],
    ["NOT_FOUND", status.NOT_FOUND, "missing"],
    ["ABORTED", status.ABORTED, "conflict"],
  ])("treats the gRPC status %s as a definite answer from the cluster", (_, code, kind) => {
    const outcome = outcomeOfError(failure(code), false);
    expect(outcome).toEqual({ kind: "answered", output: { kind } });
  });

  it("treats NOT_FOUND for a read as a successful read of a missing index", () => {
    expect(outcomeOfError(failure(status.NOT_FOUND), true)).toEqual({
      kind: "answered",
      output: { kind: "read", version: undefined, index: undefined },
    });
  });

  it.each([
    ["FAILED_PRECONDITION as a definite failure", status.FAILED_PRECONDITION, "", "failed"],
    ["RESOURCE_EXHAUSTED as a definite failure", status.RESOURCE_EXHAUSTED, "", "failed"],
    [
      "a refused connection as a definite failure",
      status.UNAVAILABLE,
      "No connection established. Last error: connect ECONNREFUSED",
      "failed",
    ],
    [
      "a dropped connection as an unknown outcome",
      status.UNAVAILABLE,
      "Connection dropped",
      "unknown",
    ],
    [
      "the loss of the leader as an unknown outcome",
      status.UNAVAILABLE,
      "the leader was lost",
      "unknown",
    ],
    ["DEADLINE_EXCEEDED as an unknown outcome", status.DEADLINE_EXCEEDED, "", "unknown"],
    ["CANCELLED as an unknown outcome", status.CANCELLED, "", "unknown"],
    [
      "a reset HTTP/2 stream as an unknown outcome",
      status.INTERNAL,
      "Received RST_STREAM with code 2 (Internal server error)",
      "unknown",
    ],
    [
      "a response without a gRPC status as an unknown outcome",
      status.UNKNOWN,
      "No status information received",
      "unknown",
    ],
  ])("treats %s", (_, code, details, kind) => {
    const outcome = outcomeOfError(failure(code, details), false);
    expect(outcome.kind).toBe(kind);
    expect(outcome).not.toHaveProperty("isFinding");
  });

  it.each([
    ...[status.INVALID_ARGUMENT, status.UNIMPLEMENTED, status.DATA_LOSS, status.OUT_OF_RANGE],
    ...[status.INTERNAL, status.UNKNOWN, status.PERMISSION_DENIED],
  ])("reports the unexpected gRPC status code %i as a problem", (code) => {
    const outcome = outcomeOfError(failure(code, "why"), false);
    expect(outcome).toMatchObject({ kind: "unknown", isFinding: true });
    expect(outcome).toHaveProperty("status", `${status[code]}: why`);
  });

  it("rethrows an error that is not a gRPC status", () => {
    const bug = new TypeError("a bug");
    expect(() => outcomeOfError(bug, false)).toThrow(bug);
    const system = Object.assign(new Error("gone"), { code: "ENOENT" });
    expect(() => outcomeOfError(system, false)).toThrow(system);
  });
});
