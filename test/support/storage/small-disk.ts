/** A tmpfs that a test can fill. The test is skipped if it may not mount one. */
import { spawnSync } from "node:child_process";
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, statfsSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "vitest";
import { skipOptional } from "../optional-skips.js";
import { scratchDirectory } from "./scratch.js";

export class SmallDisk {
  readonly #path: string;

  constructor(context: TestContext, path: string = scratchDirectory()) {
    this.#path = path;
    mkdirSync(path, { recursive: true });
    if (spawnSync("/bin/mount", ["-t", "tmpfs", "-o", "size=16m", "tmpfs", path]).status !== 0) {
      skipOptional(context, "needs a user who may mount a tmpfs");
    }
    context.onTestFinished(() => {
      spawnSync("/bin/umount", ["--lazy", path]);
    });
  }

  newFolder(): string {
    return mkdtempSync(join(this.#path, "folder-"));
  }

  fill(leftBytes = 0): void {
    const { bavail, bsize } = statfsSync(this.#path);
    try {
      appendFileSync(join(this.#path, "filler"), Buffer.alloc(bavail * bsize - leftBytes));
    } catch (error) {
      // Another thread can have taken some space meanwhile.
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  }

  free(): void {
    rmSync(join(this.#path, "filler"), { force: true });
  }
}
