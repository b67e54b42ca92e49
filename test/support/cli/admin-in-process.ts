/** Runs quidditch-admin in the test's process, which is faster than spawning a new one. */
import { runCommandLine } from "../../../src/cli/run.js";
import type { AdminRun } from "../admin-program.js";
import { RecordedTerminal } from "./recorded-terminal.js";

/** Runs a command, and returns the exit status and output that a separate process would have. */
export async function runAdminInProcess(...args: readonly string[]): Promise<AdminRun> {
  const terminal = new RecordedTerminal();
  const code = await terminal.exitOf(runCommandLine(args, terminal));
  return { code, stdout: terminal.stdout.join("\n"), stderr: terminal.stderr.join("\n") };
}
