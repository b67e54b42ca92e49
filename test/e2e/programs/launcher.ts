/** Starts third-party programs in a temporary folder. Each test has a separate folder. */
import { execFile, type PromiseWithChild } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterEach, beforeEach } from "vitest";

export type Running = PromiseWithChild<{ stdout: string; stderr: string }>;

export interface Launcher {
  /** Working directory and home of the programs. */
  readonly folder: () => string;
  /** Rejects if the exit status is not 0. The program inherits no proxies and no credentials. */
  readonly run: (
    program: string,
    args: readonly string[],
    variables?: object,
    user?: { readonly uid?: number; readonly gid?: number },
  ) => Running;
}

/** Time limit of a test that runs a program. */
export const timeoutMs = 180_000;
/** For short programs, the optimizing JIT compiler costs more than it saves. */
export const jvmFlags: readonly string[] = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

/** Each program gets `url()` in the variable `NODE_URL`. */
export function useLauncher(url: () => string): Launcher {
  let folder = "";
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "program-"));
  });
  afterEach(() => {
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  });

  const run: Launcher["run"] = (program, args, variables = {}, user = {}) => {
    const { PATH } = globalThis.process.env;
    const env = { PATH, HOME: folder, NODE_URL: url(), ...variables };
    const options = { cwd: folder, env, timeout: timeoutMs - 10_000, ...user };
    return promisify(execFile)(program, args, options);
  };
  return { folder: () => folder, run };
}

/** Runs `check`, then kills the server. After a failure, it prints the end of the server's log. */
export async function whileServing(server: Running, check: () => Promise<void>): Promise<void> {
  const output = server.then(
    ({ stdout, stderr }) => stdout + stderr,
    (error: unknown) => {
      const { stdout = "", stderr = String(error) } = error as Partial<Awaited<Running>>;
      return stdout + stderr;
    },
  );
  const earlyExit = output.then(() => {
    throw new Error("the server exited during the test");
  });
  try {
    await Promise.race([check(), earlyExit]);
  } catch (error) {
    server.child.kill("SIGKILL");
    globalThis.process.stderr.write((await output).slice(-5000));
    throw error;
  }
  server.child.kill("SIGKILL");
  await output;
}
