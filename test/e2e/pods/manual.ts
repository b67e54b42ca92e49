/** Runs the procedures of the manual for Kubernetes as written, and knows which ones have run. */
import assert from "node:assert/strict";

import { blockOf, blocksOf, type Block } from "../../support/page-commands.js";
import { run } from "./release.js";

const page = "docs/kubernetes.md";
const blocks = [
  ...blocksOf(page),
  ...blocksOf("docs/kubernetes-recovery.md"),
  ...blocksOf("docs/upgrade.md").filter(({ text }) => text.includes("helm upgrade")),
];
/** This Kubernetes has no registry. cluster.sh builds its image. */
const donePlaces = new Set([placeOf(blockOf(page, "docker build"))]);

function placeOf(block: Block): string {
  return `${block.page}:${block.line}`;
}

/** Returns the only block with this text. The caller must run it. */
export function procedure(part: string | RegExp): string {
  const [block, second] = blocks.filter(({ text }) =>
    typeof part === "string" ? text.includes(part) : part.test(text.trim()),
  );
  assert.ok(block !== undefined && second === undefined, `one block has ${String(part)}`);
  donePlaces.add(placeOf(block));
  return block.text.trim();
}

export function follow(part: string | RegExp): Promise<string> {
  return run(procedure(part));
}

export function skippedProcedures(): string[] {
  return blocks.map(placeOf).filter((place) => !donePlaces.has(place));
}
