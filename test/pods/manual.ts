/** Runs the procedures of docs/kubernetes.md as they are written, and knows which ones have run. */
import assert from "node:assert/strict";

import { blockOf, blocksOf } from "../support/page-commands.js";
import { run } from "./release.js";

const page = "docs/kubernetes.md";
/** This Kubernetes has no registry. cluster.sh builds its image. */
const doneLines = new Set([blockOf(page, "docker build").line]);

/** Returns the only block with this text. The caller must run it. */
export function procedure(part: string | RegExp): string {
  const [block, second] = blocksOf(page).filter(({ text }) =>
    typeof part === "string" ? text.includes(part) : part.test(text.trim()),
  );
  assert.ok(block !== undefined && second === undefined, `one block has ${String(part)}`);
  doneLines.add(block.line);
  return block.text.trim();
}

export function follow(part: string | RegExp): Promise<string> {
  return run(procedure(part));
}

export function skippedProcedures(): string[] {
  return blocksOf(page).flatMap(({ line }) => (doneLines.has(line) ? [] : `${page}:${line}`));
}
