import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import { syncDirectory } from "../../../src/node-library/files.js";

it("syncDirectory calls for one directory share a sync only if it has not started", async () => {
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

it("syncing a missing directory fails each time, and its parent can still be synced", async () => {
  const directory = join(mkdtempSync(join(tmpdir(), "directory-syncs-")), "gone");
  await expect(syncDirectory(directory)).rejects.toMatchObject({ code: "ENOENT" });
  await expect(syncDirectory(directory)).rejects.toMatchObject({ code: "ENOENT" });
  await syncDirectory(join(directory, ".."));
  rmSync(join(directory, ".."), { recursive: true });
});
