/** Runs a command line of quidditch-admin for main.ts and for tests, without ending the process. */
import { userInfo } from "node:os";

import { assertDefined } from "../common/base/assert.js";
import { exitCode, FatalError, type ExitCode } from "../common/base/errors.js";
import { adminVariables, programVersion } from "../common/config/environment.js";
import { systemClock } from "../common/host/system-clock.js";
import { parseAdminArguments, type CommandInvocation } from "./command-line/arguments.js";
import type { Connection } from "./connection/connection.js";
import type { CommandContext, RunContext, Shell } from "./context.js";
import type { Terminal } from "./output/terminal.js";

/** @throws FatalError with the exit status and the message for the user. */
export async function runCommandLine(
  args: readonly string[],
  terminal: Terminal,
): Promise<ExitCode> {
  const invocation = parseAdminArguments(args, adminVariables());
  switch (invocation.kind) {
    case "help":
      terminal.out(invocation.text);
      return exitCode.clean;
    case "version":
      terminal.out(`quidditch-admin ${programVersion()} (node ${process.version})`);
      return exitCode.clean;
    case "command":
      return runCommand(invocation, { clock: systemClock, terminal, userName: userName() });
  }
}

export async function runCommand(
  invocation: CommandInvocation,
  deps: Pick<CommandContext, "clock" | "terminal" | "userName">,
): Promise<ExitCode> {
  const { clock, terminal: screen, userName } = deps;
  const { form, json, isConfirmed, connection } = invocation;
  const needsOutputConversion = form !== "table" && form !== "json";
  const terminal = needsOutputConversion
    ? (await import("./output/output-formats.js")).withOutputFormat(screen, form)
    : screen;
  const context = { clock, terminal, json, isConfirmed, endMs: undefined };
  if (!invocation.isOnline) return invocation.run({ ...context, scriptOf });
  const { openConnection, unknownCaWarning } = await import("./connection/connect.js");
  const requested = assertDefined(connection, "the connection of an online command");
  const opened = await openConnection(requested, { clock, terminal });
  try {
    return await runOnline(invocation.run, opened, { ...context, userName });
  } catch (thrown) {
    // The client certificate may be the cause of a temporary error.
    const hasNoResponse = thrown instanceof FatalError && thrown.exit === exitCode.temporary;
    if (!hasNoResponse || opened.security === undefined) throw thrown;
    const warning = await unknownCaWarning(opened, clock);
    if (warning !== undefined) terminal.err(`warning: ${warning}`);
    throw thrown;
  }
}

async function runOnline(
  run: (context: CommandContext) => Promise<ExitCode>,
  connection: Connection,
  context: RunContext & Pick<CommandContext, "userName">,
): Promise<ExitCode> {
  const { clock, terminal } = context;
  const { endpoints, security, timeoutMs } = connection;
  const { MasterClient } = await import("./connection/master-client.js");
  const client = new MasterClient(endpoints, clock, security);
  const endMs = timeoutMs === undefined ? undefined : clock.monotonicMs() + timeoutMs;
  terminal.interruptNote = "nothing was changed";
  try {
    return await run({ ...context, endMs, connection, client });
  } finally {
    client.close();
  }
}

async function scriptOf(name: Shell | "man"): Promise<string> {
  if (name === "man") return (await import("./command-line/help.js")).manualPage(programVersion());
  return (await import("./command-line/completion.js")).completionScript(name);
}

/** Empty if the user has no name, as in some containers. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return "";
  }
}
