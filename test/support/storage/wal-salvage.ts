/** Salvages a write-ahead log, and checks that this changes no file and leaves none open. */
import { expect } from "vitest";

import { salvageLog, type Salvage } from "../../../src/master/storage/wal/salvage.js";
import type { LogMarker } from "../../../src/master/storage/wal/types.js";
import type { MemoryDisk } from "./memory-disk.js";
import { directory, identity } from "./wal-fixtures.js";

export function salvaged(disk: MemoryDisk, base: LogMarker): Salvage {
  const { mutations } = disk;
  const found = salvageLog({ disk, directory, identity }, base);
  expect([disk.mutations, disk.openFileCount]).toEqual([mutations, 0]);
  return found;
}
