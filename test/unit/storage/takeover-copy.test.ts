/** A master that has lost a takeover can start with --join, however far its copy had come. */
import { describe, expect, it } from "vitest";

import { dataPaths, readBootstrapRecord } from "../../../src/storage/data-directory.js";
import { setAsideTakeoverCopy } from "../../../src/storage/takeover-copy.js";
import { MemoryDisk } from "../../support/storage/memory-disk.js";

const paths = dataPaths("/data");
const parts = [paths.wal, paths.snapshots, paths.state];

describe("setAsideTakeoverCopy after an interrupted takeover from Kubernetes mode", () => {
  it.each([0, 1, 2, 3, 4, 5, 6, 7])(
    "leaves no cluster data, whichever data folders are empty (combination %i)",
    (mask) => {
      const disk = new MemoryDisk();
      for (const [at, part] of parts.entries()) {
        disk.makeDirectory(part);
        if ((mask & (1 << at)) === 0) disk.putFile(`${part}/file`, new Uint8Array(1));
      }
      setAsideTakeoverCopy(disk, paths.directory, 0);
      expect(readBootstrapRecord(disk, paths.directory)).toBeUndefined();
    },
  );
});
