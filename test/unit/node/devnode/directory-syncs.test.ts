import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import { syncDirectory } from "../../../../src/node/library/files.js";

it("requests to sync a directory are merged until the fsync starts", async () => {
  const directory = mkdtempSync(join(tmpdir(), "directory-syncs-"));
  onTestFinished(() => {
    rmSync(directory, { recursive: true });
  });
  const first = syncDirectory(directory);
  expect(syncDirectory(directory)).toBe(first);
  // The first sync starts in this microtask.
  await Promise.resolve();
  const second = syncDirectory(directory);
  expect(second).not.toBe(first);
  expect(syncDirectory(directory)).toBe(second);
  await Promise.all([first, second]);
  expect(syncDirectory(directory)).not.toBe(second);
});

it("a directory can still be synced after an fsync of a missing subdirectory fails", async () => {
  const directory = join(mkdtempSync(join(tmpdir(), "directory-syncs-")), "gone");
  await expect(syncDirectory(directory)).rejects.toMatchObject({ code: "ENOENT" });
  await expect(syncDirectory(directory)).rejects.toMatchObject({ code: "ENOENT" });
  await syncDirectory(join(directory, ".."));
  rmSync(join(directory, ".."), { recursive: true });
});
