/**
 * Turns off V8's memory reducer for the programs of a comparison. The reducer runs when a process
 * has been idle for some seconds, and discards optimized code. One build is idle while the other
 * starts or warms up, so the order of the starts would decide which build is faster.
 */
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";

/**
 * Writes a script into `directory` that runs `launcher` without the reducer, and returns its path.
 * The flag makes V8 reject the code cache, so the program starts more slowly.
 */
export function withoutMemoryReducer(launcher: string, directory: string): string {
  const node = join(directory, "node");
  writeScript(node, `exec '${process.execPath}' --no-memory-reducer "$@"`);
  const program = join(directory, basename(launcher));
  writeScript(program, `QUIDDITCH_NODE='${node}' exec '${launcher}' "$@"`);
  return program;
}

function writeScript(path: string, command: string): void {
  writeFileSync(path, `#!/bin/sh\n${command}\n`, { mode: 0o755 });
}
