/** Creates a temporary directory on the real disk, which is removed when the running test ends. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

export function scratchDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), "quidditch-storage-"));
  onTestFinished(() => {
    rmSync(path, { recursive: true, force: true });
  });
  return path;
}
