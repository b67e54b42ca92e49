/**
 * ReadBackup sends as fast as its caller reads, and holds the state only while the caller reads.
 */
import { credentials, status, type ServiceError } from "@grpc/grpc-js";
import { afterEach, describe, expect, it } from "vitest";

import type { BackupPiece, RunningBackup } from "../../../../src/master/cluster/member.js";
import { backupsMax, backupSilenceMs } from "../../../../src/master/api/limits.js";
import type { ReadBackupResponse__Output } from "../../../../src/common/generated/quidditch/master/ReadBackupResponse.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { eventually } from "../../../support/processes.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";

const pieceBytes = 256 * 1024;
const piecesCount = 80;

/** Fake backups that count the pieces read, and track if the state is still held. */
class CountedBackups {
  madeCount = 0;
  heldCount = 0;

  backup(): Promise<RunningBackup> {
    const facts = { clusterUuid: "c", clusterName: "library", version: 7, takenAtMs: 1 };
    return Promise.resolve({ ...facts, itemsCount: piecesCount, pieces: this.#pieces() });
  }

  *#pieces(): Generator<BackupPiece> {
    this.heldCount += 1;
    try {
      for (let n = 0; n < piecesCount; n += 1) {
        this.madeCount += 1;
        yield { bytes: new Uint8Array(pieceBytes).fill(n), itemsCount: 1 };
      }
    } finally {
      this.heldCount -= 1;
    }
  }
}

let harness: GrpcHarness | undefined;
let client: InstanceType<typeof wire.AdminService> | undefined;

afterEach(async () => {
  client?.close();
  await harness?.stop();
});

async function started(backups: CountedBackups): Promise<InstanceType<typeof wire.AdminService>> {
  harness = new GrpcHarness({ backups });
  await harness.start();
  const address = `127.0.0.1:${String(harness.port)}`;
  client = new wire.AdminService(address, credentials.createInsecure());
  return client;
}

describe("ReadBackup", () => {
  it("sends all chunks in order, with the metadata in the first chunk", async () => {
    const backups = new CountedBackups();
    const stream = (await started(backups)).ReadBackup({});
    const seen: number[] = [];
    let first: ReadBackupResponse__Output | undefined;
    for await (const piece of stream as AsyncIterable<ReadBackupResponse__Output>) {
      first ??= piece;
      expect(piece.data).toHaveLength(pieceBytes);
      seen.push(piece.data[0] ?? -1);
    }
    expect(first?.summary).toMatchObject({ cluster_name: "library", version: 7 });
    expect(seen).toEqual(Array.from({ length: piecesCount }, (_, n) => n));
    expect(backups.heldCount).toBe(0);
  });

  it("counts stalled downloads against its concurrency limit until they time out", async () => {
    const backups = new CountedBackups();
    const asked = await started(backups);
    const streams = Array.from({ length: backupsMax }, () => asked.ReadBackup({}));
    for (const stream of streams) stream.on("error", () => undefined);
    await eventually("all have begun", () => (backups.heldCount === backupsMax ? true : undefined));
    const refused = await new Promise<ServiceError>((resolve) => {
      asked.ReadBackup({}).on("error", resolve).resume();
    });
    expect(refused).toMatchObject({ code: status.RESOURCE_EXHAUSTED });
    expect(backups.madeCount).toBeLessThan((backupsMax * piecesCount) / 2);
    harness?.clock.advanceSync(backupSilenceMs);
    await eventually("the state is held no longer", () =>
      backups.heldCount === 0 ? true : undefined,
    );
    for (const stream of streams) stream.cancel();
  });
});
