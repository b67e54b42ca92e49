/** Runs a command of quidditch-admin in this process, with a given clock and terminal. */
import type { Clock } from "../../../src/common/base/clock.js";
import type { ExitCode } from "../../../src/common/base/errors.js";
import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import type { ConnectionVariables } from "../../../src/cli/command-line/connection-arguments.js";
import { runCommand } from "../../../src/cli/run.js";
import type { Terminal } from "../../../src/cli/output/terminal.js";

interface RunOptions {
  readonly clock: Clock;
  readonly terminal: Terminal;
  /** Environment variables, such as the one for the endpoint. */
  readonly variables?: ConnectionVariables;
}

/** Runs the command as the user `eve`. @throws FatalError if the command fails */
export async function runAdminCommand(
  args: readonly string[],
  options: RunOptions,
): Promise<ExitCode> {
  const { clock, terminal, variables } = options;
  const invocation = parseAdminArguments(args, variables);
  if (invocation.kind !== "command") throw new Error(`${args.join(" ")}: this is not a command`);
  return runCommand(invocation, { clock, terminal, userName: "eve" });
}
