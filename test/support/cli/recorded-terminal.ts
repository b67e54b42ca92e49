/** A terminal that records its output. */
import type { Terminal } from "../../../src/cli/output/terminal.js";

export class RecordedTerminal implements Terminal {
  readonly stdout: string[] = [];
  readonly stderr: string[] = [];
  interruptNote = "";

  out(line: string): void {
    this.stdout.push(line);
  }

  err(line: string): void {
    this.stderr.push(line);
  }
}
