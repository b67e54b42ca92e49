/** A master that has lost a takeover can start with --join, however far its copy had come. */
import { describe, expect, it } from "vitest";

import { dataPaths, readBootstrapRecord } from "../../../../src/master/storage/data-directory.js";
import { setAsideTakeoverCopy } from "../../../../src/master/storage/takeover-copy.js";
import { MemoryDisk } from "../../../support/storage/memory-disk.js";

const paths = dataPaths("/data");
const parts = [paths.wal, paths.snapshots, paths.state];

describe("the cleanup of an interrupted Kubernetes-to-Raft migration", () => {
  it.each([
    ["a log, snapshots and a state database", 0],
    ["snapshots and a state database", 1],
    ["a log and a state database", 2],
    ["only a state database", 3],
    ["a log and snapshots", 4],
    ["only snapshots", 5],
    ["only a log", 6],
    ["nothing but empty folders", 7],
  ])("lets a master start empty after the migration has left %s", (_, mask) => {
    const disk = new MemoryDisk();
    for (const [at, part] of parts.entries()) {
      disk.makeDirectory(part);
      if ((mask & (1 << at)) === 0) disk.putFile(`${part}/file`, new Uint8Array(1));
    }
    setAsideTakeoverCopy(disk, paths.directory, 0);
    expect(readBootstrapRecord(disk, paths.directory)).toBeUndefined();
  });
});
