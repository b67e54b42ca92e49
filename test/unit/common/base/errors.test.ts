/** The table of expected failures, spelled out a second time, and the two kinds of errors. */
import { describe, expect, it } from "vitest";
import {
  errorTable,
  exitCode,
  FatalError,
  grpcStatus,
  MasterError,
  type ErrorCode,
} from "../../../../src/common/base/errors.js";

/** Code, gRPC status, HTTP status, whether the same call may be repeated. */
const rows: readonly (readonly [ErrorCode, keyof typeof grpcStatus, number, boolean])[] = [
  ["invalid_argument", "invalidArgument", 400, false],
  ["index_not_found", "notFound", 404, false],
  ["node_not_found", "notFound", 404, false],
  ["shard_not_found", "notFound", 404, false],
  ["alias_not_found", "notFound", 404, false],
  ["template_not_found", "notFound", 404, false],
  ["token_not_found", "notFound", 404, false],
  ["repository_not_found", "notFound", 404, false],
  ["snapshot_not_found", "notFound", 404, false],
  ["policy_not_found", "notFound", 404, false],
  ["invalid_snapshot_name", "invalidArgument", 400, false],
  ["snapshot_in_use", "aborted", 503, false],
  ["repository_failed", "aborted", 500, false],
  ["repository_unverified", "aborted", 500, false],
  ["restore_rejected", "aborted", 500, false],
  ["invalid_index_name", "invalidArgument", 400, false],
  ["index_already_exists", "alreadyExists", 400, false],
  ["not_leader", "failedPrecondition", 503, true],
  ["no_leader", "failedPrecondition", 503, true],
  ["stopping", "failedPrecondition", 503, true],
  ["leader_lost", "unavailable", 503, false],
  ["cluster_moved", "unavailable", 503, true],
  ["version_conflict", "aborted", 409, false],
  ["wrong_state", "aborted", 400, false],
  ["cluster_blocked", "aborted", 403, false],
  ["creation_blocked", "aborted", 403, false],
  ["deadline", "deadlineExceeded", 503, false],
  ["cancelled", "cancelled", 499, false],
  ["falling_behind", "unavailable", 503, true],
  ["overloaded", "resourceExhausted", 429, true],
  ["limit_exceeded", "resourceExhausted", 400, false],
  ["unimplemented", "unimplemented", 501, false],
  ["unauthenticated", "unauthenticated", 401, false],
  ["permission_denied", "permissionDenied", 403, false],
  ["corrupt", "dataLoss", 500, false],
  ["internal", "internal", 500, false],
];

describe("the table of error codes", () => {
  it("contains exactly the codes that this test lists", () => {
    expect(Object.keys(errorTable)).toEqual(rows.map(([code]) => code));
  });

  it.each(rows)(
    "maps the error '%s' to the gRPC status %s and the HTTP status %i",
    (code, grpc, http, retryable) => {
      expect(errorTable[code]).toMatchObject({ grpc: grpcStatus[grpc], http, retryable });
      expect(errorTable[code].type).toMatch(/^[a-z_]+$/);
    },
  );

  it("uses the gRPC status FAILED_PRECONDITION only for errors that occur before a write is proposed", () => {
    const repeated = rows.filter(([, grpc]) => grpc === "failedPrecondition").map(([code]) => code);
    expect(repeated).toEqual(["not_leader", "no_leader", "stopping"]);
  });
});

describe("MasterError", () => {
  it("keeps the error code, details and cause that it was created with", () => {
    const cause = new Error("below");
    const error = new MasterError("wrong_state", "text", { shard: 1 }, cause);
    expect(error).toBeInstanceOf(Error);
    expect(error).toMatchObject({ name: "MasterError", code: "wrong_state", message: "text" });
    expect(error).toMatchObject({ details: { shard: 1 }, cause });
    expect("cause" in new MasterError("internal", "text")).toBe(false);
  });

  it("from() converts any thrown value to a MasterError", () => {
    const known = new MasterError("deadline", "late");
    expect(MasterError.from(known)).toBe(known);
    const cause = new TypeError("broken");
    expect(MasterError.from(cause)).toMatchObject({ code: "internal", message: "broken", cause });
    expect(MasterError.from("text")).toMatchObject({ code: "internal", message: "text" });
  });
});

describe("an error that ends the process (FatalError)", () => {
  it("carries its exit status and details", () => {
    const error = new FatalError(exitCode.dataRefused, "damaged", { file: "wal" });
    expect(error).toMatchObject({ name: "FatalError", exit: 79, details: { file: "wal" } });
  });

  it("uses the exit statuses that the systemd service files rely on", () => {
    expect(exitCode).toEqual({
      clean: 0,
      bug: 1,
      usage: 64,
      temporary: 75,
      config: 78,
      dataRefused: 79,
    });
  });
});
