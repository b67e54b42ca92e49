/**
 * All expected errors, with their form in gRPC and HTTP, and the exit codes of the programs. Bugs
 * are failed assertions instead; see assert.ts.
 */

export type ErrorCode =
  | "invalid_argument"
  | "index_not_found"
  | "node_not_found"
  | "shard_not_found"
  | "alias_not_found"
  | "template_not_found"
  | "token_not_found"
  | "repository_not_found"
  | "snapshot_not_found"
  | "policy_not_found"
  | "invalid_snapshot_name"
  | "snapshot_in_use"
  | "repository_failed"
  | "repository_unverified"
  | "restore_rejected"
  | "invalid_index_name"
  | "index_already_exists"
  | "not_leader"
  | "no_leader"
  | "stopping"
  | "leader_lost"
  | "cluster_moved"
  | "version_conflict"
  | "wrong_state"
  | "cluster_blocked"
  | "creation_blocked"
  | "deadline"
  | "cancelled"
  | "overloaded"
  | "falling_behind"
  | "limit_exceeded"
  | "unimplemented"
  | "unauthenticated"
  | "permission_denied"
  | "corrupt"
  | "internal";

export interface ErrorMapping {
  readonly grpc: number;
  readonly http: number;
  /** `error.type` in OpenSearch. */
  readonly type: string;
  /** True if the caller can repeat the same call. */
  readonly retryable: boolean;
}

export const grpcStatus = {
  ok: 0,
  cancelled: 1,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const;

const noLeaderType = "cluster_manager_not_discovered_exception";

/**
 * The gRPC status FAILED_PRECONDITION is used only if nothing was changed, because existing Go
 * clients repeat calls with this status. After UNAVAILABLE, a client that sees only the status
 * cannot know whether the call took effect.
 */
export const errorTable: Readonly<Record<ErrorCode, ErrorMapping>> = {
  invalid_argument: row(grpcStatus.invalidArgument, 400, "illegal_argument_exception", false),
  index_not_found: row(grpcStatus.notFound, 404, "index_not_found_exception", false),
  node_not_found: row(grpcStatus.notFound, 404, "node_not_found_exception", false),
  shard_not_found: row(grpcStatus.notFound, 404, "shard_not_found_exception", false),
  alias_not_found: row(grpcStatus.notFound, 404, "aliases_not_found_exception", false),
  template_not_found: row(grpcStatus.notFound, 404, "index_template_missing_exception", false),
  token_not_found: row(grpcStatus.notFound, 404, "resource_not_found_exception", false),
  repository_not_found: row(grpcStatus.notFound, 404, "repository_missing_exception", false),
  snapshot_not_found: row(grpcStatus.notFound, 404, "snapshot_missing_exception", false),
  policy_not_found: row(grpcStatus.notFound, 404, "status_exception", false),
  invalid_snapshot_name: row(
    grpcStatus.invalidArgument,
    400,
    "invalid_snapshot_name_exception",
    false,
  ),
  snapshot_in_use: row(grpcStatus.aborted, 503, "concurrent_snapshot_execution_exception", false),
  repository_failed: row(grpcStatus.aborted, 500, "repository_exception", false),
  repository_unverified: row(grpcStatus.aborted, 500, "repository_verification_exception", false),
  restore_rejected: row(grpcStatus.aborted, 500, "snapshot_restore_exception", false),
  invalid_index_name: row(grpcStatus.invalidArgument, 400, "invalid_index_name_exception", false),
  index_already_exists: row(
    grpcStatus.alreadyExists,
    400,
    "resource_already_exists_exception",
    false,
  ),
  not_leader: row(grpcStatus.failedPrecondition, 503, noLeaderType, true),
  no_leader: row(grpcStatus.failedPrecondition, 503, noLeaderType, true),
  stopping: row(grpcStatus.failedPrecondition, 503, "node_closed_exception", true),
  leader_lost: row(grpcStatus.unavailable, 503, noLeaderType, false),
  cluster_moved: row(grpcStatus.unavailable, 503, noLeaderType, true),
  version_conflict: row(grpcStatus.aborted, 409, "version_conflict_engine_exception", false),
  wrong_state: row(grpcStatus.aborted, 400, "illegal_state_exception", false),
  cluster_blocked: row(grpcStatus.aborted, 403, "cluster_block_exception", false),
  creation_blocked: row(grpcStatus.aborted, 403, "index_create_block_exception", false),
  deadline: row(grpcStatus.deadlineExceeded, 503, "process_cluster_event_timeout_exception", false),
  cancelled: row(grpcStatus.cancelled, 499, "task_cancelled_exception", false),
  falling_behind: row(grpcStatus.unavailable, 503, "cluster_manager_throttling_exception", true),
  overloaded: row(grpcStatus.resourceExhausted, 429, "cluster_manager_throttling_exception", true),
  limit_exceeded: row(grpcStatus.resourceExhausted, 400, "validation_exception", false),
  unimplemented: row(grpcStatus.unimplemented, 501, "unsupported_operation_exception", false),
  unauthenticated: row(grpcStatus.unauthenticated, 401, "security_exception", false),
  permission_denied: row(grpcStatus.permissionDenied, 403, "security_exception", false),
  corrupt: row(grpcStatus.dataLoss, 500, "corrupt_state_exception", false),
  internal: row(grpcStatus.internal, 500, "internal_exception", false),
};

function row(grpc: number, http: number, type: string, retryable: boolean): ErrorMapping {
  return { grpc, http, type, retryable };
}

export type ErrorDetails = Readonly<Record<string, string | number | boolean>>;

/** The message describes what went wrong, where, and what to do. */
export class MasterError extends Error {
  override readonly name = "MasterError";
  readonly code: ErrorCode;
  readonly details: ErrorDetails;

  constructor(code: ErrorCode, message: string, details: ErrorDetails = {}, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.details = details;
  }

  /** Wraps any other error as `internal`, just before the response is sent. */
  static from(thrown: unknown): MasterError {
    if (thrown instanceof MasterError) return thrown;
    return new MasterError("internal", errorText(thrown), {}, thrown);
  }
}

type Rejection = Pick<MasterError, "code" | "message" | "details">;

export function rejectionError({ code, message, details }: Rejection): MasterError {
  return new MasterError(code, message, details);
}

export function throwIfRejected(rejection: Rejection | undefined): void {
  if (rejection !== undefined) throw rejectionError(rejection);
}

export function invalidField(field: string, message: string): MasterError {
  return new MasterError("invalid_argument", message, { field });
}

export function hasErrorCode(thrown: unknown, ...codes: ErrorCode[]): thrown is MasterError {
  return thrown instanceof MasterError && codes.includes(thrown.code);
}

export function errorText(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/** Exit codes of all programs. The restart rules of the systemd unit depend on them. */
export const exitCode = {
  clean: 0,
  /** A failed assertion or an unexpected exception. A restart can help. */
  bug: 1,
  /** Wrong command line (EX_USAGE in sysexits). */
  usage: 64,
  /** Temporary problem, such as a disk error (EX_TEMPFAIL). A restart can help. */
  temporary: 75,
  /** Wrong configuration (EX_CONFIG). */
  config: 78,
  /** The data is damaged, incompatible, or belongs to another member. A restart cannot help. */
  dataRefused: 79,
} as const;
/** Exit code of `quidditch-admin status` for an unhealthy cluster. */
export const unhealthyExit = 10;
/** Exit code of quidditch-admin if the cluster rejected a command. */
export const refusedExit: typeof exitCode.bug = exitCode.bug;
/**
 * Exit code of `quidditch-admin node rollout` if it was given no command for restarting nodes, and
 * no nodes are left to restart.
 */
export const rolloutFinishedExit = 3;
export type ExitCode =
  (typeof exitCode)[keyof typeof exitCode] | typeof unhealthyExit | typeof rolloutFinishedExit;

/** An error that ends the process with its exit code and one line of text. */
export class FatalError extends Error {
  override readonly name = "FatalError";
  readonly exit: ExitCode;
  readonly details: ErrorDetails;

  constructor(exit: ExitCode, message: string, details: ErrorDetails = {}, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.exit = exit;
    this.details = details;
  }
}

export interface SystemFailure {
  readonly exit: ExitCode;
  readonly remedy: string;
}

export const diskFailure: SystemFailure = {
  exit: exitCode.temporary,
  remedy: "check the disk and its free space, then restart",
};
const deniedFailure: SystemFailure = {
  exit: exitCode.config,
  remedy: "make the user of this process the owner of the data directory and its files (chown -R)",
};
/** Advice for a master whose data directory cannot be used, without a full stop. */
export const replaceMemberAdvice: string =
  "replace this member with an empty one. If most members have lost their data, run " +
  "`quidditch-admin cluster revive` on the one with the most, or else `quidditch-admin backup restore`";

const misplacedFailure: SystemFailure = {
  exit: exitCode.dataRefused,
  remedy: `found a file instead of a directory, or the reverse: ${replaceMemberAdvice}`,
};

const systemFailures: ReadonlyMap<string, SystemFailure> = new Map([
  ...["ENOSPC", "EDQUOT", "EIO", "EROFS"].map((code) => [code, diskFailure] as const),
  ...["EACCES", "EPERM"].map((code) => [code, deniedFailure] as const),
  ...["ENOTDIR", "EISDIR"].map((code) => [code, misplacedFailure] as const),
]);

/**
 * Returns the exit code and the remedy for a system error such as `ENOSPC`, or undefined if the
 * error is probably a bug.
 */
export function systemFailure(code: string): SystemFailure | undefined {
  return systemFailures.get(code);
}
