/** A terminal for quidditch-admin that records the output instead of printing it. */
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
}
