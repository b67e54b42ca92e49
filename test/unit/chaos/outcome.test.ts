import { Metadata, status } from "@grpc/grpc-js";
import { describe, expect, it } from "vitest";

import { outcomeOfError } from "../../chaos/outcome.js";

function failure(code: number, details = ""): Error {
  return Object.assign(new Error(details), { code, details, metadata: new Metadata() });
}

describe("the chaos test's classification of errors", () => {
  it.each([
    [status.ALREADY_EXISTS, "exists"],
    [status.NOT_FOUND, "missing"],
    [status.ABORTED, "conflict"],
  ])("treats gRPC status code %i as the definite response '%s'", (code, kind) => {
    const outcome = outcomeOfError(failure(code), false);
    expect(outcome).toEqual({ kind: "answered", output: { kind } });
  });

  it("treats NOT_FOUND as a successful read if the call was a get", () => {
    expect(outcomeOfError(failure(status.NOT_FOUND), true)).toEqual({
      kind: "answered",
      output: { kind: "read", version: undefined, index: undefined },
    });
  });

  it.each([
    [status.FAILED_PRECONDITION, "", "failed"],
    [status.RESOURCE_EXHAUSTED, "", "failed"],
    [status.UNAVAILABLE, "No connection established. Last error: connect ECONNREFUSED", "failed"],
    [status.UNAVAILABLE, "Connection dropped", "unknown"],
    [status.UNAVAILABLE, "the leader was lost", "unknown"],
    [status.DEADLINE_EXCEEDED, "", "unknown"],
    [status.CANCELLED, "", "unknown"],
    [status.INTERNAL, "Received RST_STREAM with code 2 (Internal server error)", "unknown"],
    [status.UNKNOWN, "No status information received", "unknown"],
  ])("classifies a call with gRPC status %i and message %j as '%s'", (code, details, kind) => {
    const outcome = outcomeOfError(failure(code, details), false);
    expect(outcome.kind).toBe(kind);
    expect(outcome).not.toHaveProperty("isFinding");
  });

  it.each([
    ...[status.INVALID_ARGUMENT, status.UNIMPLEMENTED, status.DATA_LOSS, status.OUT_OF_RANGE],
    ...[status.INTERNAL, status.UNKNOWN, status.PERMISSION_DENIED],
  ])("reports the unexpected gRPC status %i as a problem", (code) => {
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
