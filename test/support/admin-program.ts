/** Runs the built quidditch-admin as a process, and records its output. For end-to-end tests. */
import { spawn } from "node:child_process";
import { once } from "node:events";

import { adminProgram, systemPath } from "./processes.js";

export interface AdminRun {
  /** Exit status, or null if a signal ended the process. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface StartedAdmin {
  /** Resolves when the process has ended, whatever its exit status. */
  readonly done: Promise<AdminRun>;
  /** Standard output so far. */
  stdout(): string;
  stderr(): string;
  /** Sends SIGINT. */
  interrupt(): void;
}

export function startAdmin(args: readonly string[]): StartedAdmin {
  const child = spawn(adminProgram, args, {
    stdio: ["ignore", "pipe", "pipe"],
    env: { PATH: systemPath },
  });
  let stdout = "";
  let stderr = "";
  child.stdout.on("data", (chunk: Buffer) => (stdout += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
  const done = once(child, "close").then(() => ({ code: child.exitCode, stdout, stderr }));
  return {
    done,
    stdout: () => stdout,
    stderr: () => stderr,
    interrupt: () => child.kill("SIGINT"),
  };
}

export function runAdmin(...args: readonly string[]): Promise<AdminRun> {
  return startAdmin(args).done;
}
