/** Ends the process, and chooses its exit code. */
import {
  type ErrorDetails,
  exitCode,
  type ExitCode,
  FatalError,
  systemFailure,
} from "../base/errors.js";
import type { ProcessLogger } from "./logger.js";

export function die(log: ProcessLogger, thrown: unknown): never {
  const { code, message, details } = failureOf(thrown);
  log.fatal({ event: "fatal", exitCode: code, ...details }, message);
  log.flush();
  endAtOnce(code);
}

/** Waits a short time for the last log lines. */
export function endCleanly(log: ProcessLogger): never {
  if (log.flush()) process.exit(exitCode.clean);
  endAtOnce(exitCode.clean);
}

/**
 * Ends the process, even if a thread hangs in a disk operation. `process.exit` would wait for this
 * thread, so `execve` replaces the process with a shell that exits. No exit handlers run.
 */
export function endAtOnce(code: ExitCode): never {
  process.execve?.("/bin/sh", ["sh", "-c", `exit ${code}`], {});
  process.exit(code);
}

interface Failure {
  readonly code: ExitCode;
  readonly message: string;
  readonly details: ErrorDetails;
}

/**
 * A full or broken disk and a missing permission do not count as bugs, because they can make any
 * file operation fail.
 */
export function failureOf(thrown: unknown): Failure {
  if (thrown instanceof FatalError) {
    return { code: thrown.exit, message: thrown.message, details: thrown.details };
  }
  if (!(thrown instanceof Error)) {
    return { code: exitCode.bug, message: String(thrown), details: { error: String(thrown) } };
  }
  const error = thrown.stack ?? thrown.message;
  const system = "code" in thrown ? String(thrown.code) : "";
  const failure = systemFailure(system);
  if (failure === undefined) {
    return { code: exitCode.bug, message: thrown.message, details: { error } };
  }
  const message = `${thrown.message}: ${failure.remedy}`;
  return { code: failure.exit, message, details: { code: system, error } };
}
