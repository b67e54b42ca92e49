/** Entry point of quidditch-admin: connects run.ts to the terminal, signals and the exit status. */
import { exitCode, FatalError } from "../common/base/errors.js";
import { exitCheckMs } from "./limits.js";
import { runCommandLine } from "./run.js";
import { askYesNo, Screen } from "./output/terminal.js";

/** Exit status of a program that Ctrl-C ended, as in shells. */
const interruptedExit = 130;

const ask = (question: string): Promise<boolean> => askYesNo(question, process);
const screen = new Screen(process, process.stdin.isTTY ? ask : undefined);

function fail(thrown: unknown): void {
  const fatal = thrown instanceof FatalError ? thrown : undefined;
  const text = fatal?.message ?? (thrown instanceof Error ? thrown.stack : String(thrown));
  screen.stopTimer();
  screen.err(`quidditch-admin: ${text ?? "unknown failure"}`);
  process.exitCode = fatal?.exit ?? exitCode.bug;
}

process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  // The reader of a pipe can close it early, as `head` does.
  if (error.code !== "EPIPE")
    screen.err(`quidditch-admin: cannot write the output: ${error.message}`);
  process.exit(exitCode.temporary);
});
// Errors of stderr cannot be reported anywhere.
process.stderr.on("error", () => undefined);
process.once("SIGINT", () => {
  screen.err(`quidditch-admin: interrupted: ${screen.interruptNote}`);
  process.exit(interruptedExit);
});

/**
 * grpc-js cannot cancel an attempt to connect. With a silent master, its socket would keep the
 * process alive for minutes. Output, child processes and file operations still end first.
 */
function exitDespiteSockets(): void {
  setInterval(() => {
    const isBusy = process.getActiveResourcesInfo().some((name) => /^(FSReq|Process)/.test(name));
    const unwrittenLength = process.stdout.writableLength + process.stderr.writableLength;
    if (!isBusy && unwrittenLength === 0) process.exit();
  }, exitCheckMs).unref();
}

runCommandLine(process.argv.slice(2), screen)
  .finally(exitDespiteSockets)
  .then((code) => {
    process.exitCode = code;
  }, fail);
