/** Runs quidditch-admin as a process, and records its output. */
import { spawn } from "node:child_process";

import { adminProgram } from "./processes.js";

export interface AdminRun {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** A run that can be interrupted. */
export interface StartedAdmin {
  readonly done: Promise<AdminRun>;
  /** Standard output so far. */
  stdout(): string;
  stderr(): string;
  interrupt(): void;
}

export function startAdmin(args: readonly string[]): StartedAdmin {
  const child = spawn(adminProgram, args, {
    stdio: ["ignore", "pipe", "pipe"],
    env: { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" },
  });
  let stdout = "";
  let stderr = "";
  child.stdout.on("data", (chunk: Buffer) => (stdout += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
  const done = new Promise<AdminRun>((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => {
      resolve({ code, stdout, stderr });
    });
  });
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
