/**
 * Data directories whose parts were deleted, truncated or swapped. A real daemon exits with status
 * 79 and one line that says what to do. It never continues with less data than it had.
 */
import { mkdirSync, readdirSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { exitCode } from "../../src/common/base/errors.js";
import { createDisk } from "../../src/master/storage/disk.js";
import {
  dataPaths,
  writeIdentity,
  type DataPaths,
} from "../../src/master/storage/data-directory.js";
import { backUpDirectory, logEnd } from "../support/cluster/damage.js";
import { MasterClient } from "../support/master-client.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";

const settings = "raft:\n  snapshot_threshold: 100\n";

async function namesAt(client: MasterClient): Promise<string[]> {
  const { indices } = await client.state("CONSISTENCY_LINEARIZABLE", 2000);
  return indices.map((index) => index.index_name).sort();
}

/** Replaces a path with an empty folder or an empty file. */
function replace(path: string, by: "file" | "folder"): void {
  rmSync(path, { recursive: true });
  if (by === "file") writeFileSync(path, "");
  else mkdirSync(path);
}

describe("a master with a damaged data directory", () => {
  let cluster: ProcessCluster;
  let client: MasterClient;
  let paths: DataPaths;
  let putBack: () => void;
  const start = (): void => {
    cluster.master(0).start(["--config", join(cluster.directory, "master.yml")]);
  };

  beforeAll(async () => {
    cluster = await ProcessCluster.create(1);
    client = new MasterClient(cluster.grpcAddress(0));
    paths = dataPaths(cluster.config(0).dataDir);
    writeFileSync(join(cluster.directory, "master.yml"), settings);
    start();
    await eventually("it serves", () => namesAt(client), 60_000);
    // The log starts after the first of two snapshots.
    const snapshots = (): string[] =>
      readdirSync(paths.snapshots).filter((name) => name.endsWith(".snap"));
    for (let n = 0; snapshots().length < 2; n += 1) await client.createIndex(`index-${String(n)}`);
    await cluster.master(0).stop();
    putBack = backUpDirectory(paths.directory);
  }, 120_000);

  afterAll(async () => {
    client.close();
    await cluster.close();
  });

  const isReplaced = /found a file instead of a directory, or the reverse: replace this member/;
  it.each([
    [
      "the Raft log directory is missing",
      () => {
        rmSync(paths.wal, { recursive: true });
      },
      /wal is missing.*replace this member/,
    ],
    [
      "the Raft log directory is replaced by a file",
      () => {
        replace(paths.wal, "file");
      },
      isReplaced,
    ],
    [
      "a Raft log segment is replaced by a directory",
      () => {
        replace(logEnd(paths).file, "folder");
      },
      isReplaced,
    ],
    [
      "its member ID file is replaced by a directory",
      () => {
        replace(paths.identity, "folder");
      },
      isReplaced,
    ],
    [
      "the snapshot directory is replaced by a file",
      () => {
        replace(paths.snapshots, "file");
      },
      isReplaced,
    ],
    [
      "the snapshot directory is missing",
      () => {
        rmSync(paths.snapshots, { recursive: true });
      },
      /no snapshot reaches that far: there is no snapshot in .*\/snapshots; replace this member/,
    ],
    [
      "the snapshots are truncated",
      () => {
        for (const name of readdirSync(paths.snapshots)) {
          truncateSync(join(paths.snapshots, name), 1000);
        }
      },
      /\.snap is damaged at byte \d+: the file ends inside.*replace this member/,
    ],
    [
      "the Raft log belongs to another member",
      () => {
        rmSync(paths.identity);
        writeIdentity(createDisk(), paths.directory, { memberId: 7, nodeId: "m1", createdMs: 1 });
      },
      /not this member's log.*nothing was changed/,
    ],
  ] as const)(
    "refuses to start, and logs the reason, if %s",
    async (_, spoil, words) => {
      const before = cluster.master(0).log().length;
      putBack();
      spoil();
      start();
      expect((await cluster.master(0).exit()).code).toBe(exitCode.dataRefused);
      const lines = cluster.master(0).log().slice(before).split("\n");
      expect(lines.filter((line) => line.includes('"event":"fatal"'))).toEqual([
        expect.stringMatching(words),
      ]);
    },
    60_000,
  );
});
