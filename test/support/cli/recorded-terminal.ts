/** A terminal for quidditch-admin that records the output instead of printing it. */
import { type ExitCode, FatalError } from "../../../src/common/base/errors.js";
import type { Terminal } from "../../../src/cli/output/terminal.js";

export class RecordedTerminal implements Terminal {
  readonly stdout: string[] = [];
  readonly stderr: string[] = [];
  /** Message that the CLI would print if the user pressed Ctrl-C now. */
  interruptNote = "";

  out(line: string): void {
    this.stdout.push(line);
  }

  err(line: string): void {
    this.stderr.push(line);
  }

  /** Returns the exit status of a running command, and records the message if it fails. */
  exitOf(command: Promise<ExitCode>): Promise<ExitCode> {
    return command.catch((thrown: unknown) => {
      if (!(thrown instanceof FatalError)) throw thrown;
      this.err(thrown.message);
      return thrown.exit;
    });
  }
}
