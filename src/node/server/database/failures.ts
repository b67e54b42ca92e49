/**
 * Classifies the errors of a worker thread, which lose their class on the way to the main thread.
 */
import { errorText } from "../../../common/base/errors.js";
import { DamagedStoreError } from "../../library/engine.js";

export interface Failure {
  readonly isDamage: boolean;
  readonly message: string;
}

export const sqliteCodes = {
  error: 1,
  inputOutput: 10,
  corrupt: 11,
  full: 13,
  constraint: 19,
  notADatabase: 26,
} as const;

/** Returns the primary result code. */
export function sqliteCodeOf(error: unknown): number | undefined {
  return error instanceof Error && "errcode" in error ? Number(error.errcode) & 0xff : undefined;
}

export function failureOf(error: unknown, path: string): Failure {
  const text = errorText(error);
  const code = sqliteCodeOf(error);
  const nodeCode = error instanceof Error && "code" in error ? error.code : undefined;
  const isDamage =
    error instanceof DamagedStoreError ||
    code === sqliteCodes.corrupt ||
    code === sqliteCodes.notADatabase ||
    // A batch inserts only keys that a lookup has not found.
    code === sqliteCodes.constraint ||
    // Only damage makes an integer column too large for a JavaScript number.
    nodeCode === "ERR_OUT_OF_RANGE";
  if (isDamage) return { isDamage, message: `${path} is damaged: ${text}` };
  if (code === sqliteCodes.full || nodeCode === "ENOSPC") {
    return { isDamage, message: `cannot write ${path}: the disk is full; free some space` };
  }
  // SQLite reports some failures on a full disk only as I/O errors.
  const hint = code === sqliteCodes.inputOutput ? "; check the disk and its free space" : "";
  return { isDamage, message: `cannot use ${path}: ${text}${hint}` };
}

export function errorOf({ isDamage, message }: Failure): Error {
  return isDamage ? new DamagedStoreError(message) : new Error(message);
}
