/** Free space is counted in the right blocks on every file system. */
import { expect, it } from "vitest";
import { countedBlockBytes } from "../../../../src/common/base/files.js";

it.each([
  ["ext4", { bsize: 4096, frsize: 4096 }, 4096],
  ["virtiofs, whose preferred I/O size is 1 MiB", { bsize: 1_048_576, frsize: 4096 }, 4096],
  ["a system whose statfs returns 0 in the field frsize", { bsize: 4096, frsize: 0 }, 4096],
  ["a runtime whose statfs omits the field frsize", { bsize: 4096 }, 4096],
])("free disk space is counted in 4 KiB blocks on %s", (_name, sizes, bytes) => {
  expect(countedBlockBytes(sizes)).toBe(bytes);
});
