/** A master that has lost a takeover can start with --join, however far its copy had come. */
import { describe, expect, it } from "vitest";

import { dataPaths, readBootstrapRecord } from "../../../src/storage/data-directory.js";
import { setAsideTakeoverCopy } from "../../../src/storage/takeover-copy.js";
import { MemoryDisk } from "../../support/storage/memory-disk.js";

const paths = dataPaths("/data");
const parts = [paths.wal, paths.snapshots, paths.state];

describe("the cleanup after an interrupted move from Kubernetes mode to Raft mode", () => {
  it.each([
    ["the log, the snapshots and the state store", 0],
    ["the snapshots and the state store", 1],
    ["the log and the state store", 2],
    ["only the state store", 3],
    ["the log and the snapshots", 4],
    ["only the snapshots", 5],
    ["only the log", 6],
    ["nothing but empty folders", 7],
  ])("leaves no cluster data if the move had written %s", (_, mask) => {
    const disk = new MemoryDisk();
    for (const [at, part] of parts.entries()) {
      disk.makeDirectory(part);
      if ((mask & (1 << at)) === 0) disk.putFile(`${part}/file`, new Uint8Array(1));
    }
    setAsideTakeoverCopy(disk, paths.directory, 0);
    expect(readBootstrapRecord(disk, paths.directory)).toBeUndefined();
  });
});
