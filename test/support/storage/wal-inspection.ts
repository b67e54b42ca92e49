/** Inspects a write-ahead log, and checks that the inspection does not change the disk. */
import { expect } from "vitest";
import { assertDefined } from "../../../src/common/base/assert.js";
import { inspectWal, verifyWal, type WalInspection } from "../../../src/master/storage/inspect.js";
import type { MemoryDisk } from "./memory-disk.js";
import { directory } from "./wal-fixtures.js";

export function inspected(disk: MemoryDisk): WalInspection {
  const { mutations } = disk;
  const found = assertDefined(inspectWal(disk, directory), "there is a log");
  expect(disk.mutations).toBe(mutations);
  expect(found).toMatchObject({ ...verifyWal(disk, directory) });
  return found;
}

export function segmentPath(disk: MemoryDisk, order: number): string {
  const names = disk.list(directory).filter((name) => name.endsWith(".wal"));
  return `${directory}/${names.at(order) ?? ""}`;
}
