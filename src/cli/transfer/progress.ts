/** Shows the progress of a transfer, and stores it so that a repeated command can resume. */
import { readFile, rename, writeFile } from "node:fs/promises";

import { isJsonObject } from "../../common/base/canonical-json.js";
import { errorText, exitCode, FatalError } from "../../common/base/errors.js";
import { readFailure } from "../../common/base/files.js";

export const resumeAdvice = "to resume, repeat the command";

export function progressText(doneCount: number, totalCount: number): string {
  const percent = doneCount >= totalCount ? 100 : Math.floor((100 * doneCount) / totalCount);
  return `${doneCount} of ${Math.max(doneCount, totalCount)} documents (${percent} %)`;
}

/** Returns undefined if the file is missing or damaged. */
export async function loadProgress<Progress>(path: string): Promise<Progress | undefined> {
  try {
    const value: unknown = JSON.parse(await readFile(path, "utf8"));
    return isJsonObject(value) ? (value as Progress) : undefined;
  } catch {
    return undefined;
  }
}

export async function saveProgress(path: string, progress: object): Promise<void> {
  await writeFile(`${path}.new`, JSON.stringify(progress), { mode: 0o600, flush: true });
  await rename(`${path}.new`, path);
}

/** Converts an error of the file system to a message. Returns other errors unchanged. */
export function fileError(thrown: unknown, action: string): unknown {
  if (!(thrown instanceof Error && "syscall" in thrown)) return thrown;
  const reason = readFailure(thrown, "check the permissions of the file and its directory");
  const exit = reason === undefined ? exitCode.temporary : exitCode.config;
  return new FatalError(exit, `cannot ${action}: ${reason ?? errorText(thrown)}`);
}

/** Adds the next step to an error that has stopped a running transfer. */
export function resumable(thrown: unknown): unknown {
  if (!(thrown instanceof FatalError)) return thrown;
  return new FatalError(thrown.exit, `${thrown.message}\n${resumeAdvice}`);
}
