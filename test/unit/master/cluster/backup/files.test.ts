/**
 * Backup files: whatever is cut or changed in one is found, by name and place; one that cannot be
 * finished leaves nothing; and only old ones of the same cluster are ever removed.
 */
import { describe, expect, it } from "vitest";

import {
  BackupFile,
  backupName,
  removeOldBackups,
} from "../../../../../src/master/cluster/backup/backup-file.js";
import { addFacts } from "../../../../../src/master/cluster/backup/backup-reader.js";
import { createBackup } from "../../../../../src/cli/cluster/backup-create.js";
import {
  restoreBackup,
  type RestoreOptions,
} from "../../../../../src/cli/cluster/backup-restore.js";
import type { Connection } from "../../../../../src/cli/connection/connection.js";
import { printState, verifyBackup } from "../../../../../src/cli/cluster/backup.js";
import { exitCode } from "../../../../../src/common/base/errors.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import {
  emptyMachineState,
  encodeMeta,
  hashText,
  itemLines,
  metaOf,
} from "../../../../../src/master/cluster/machine/machine-codec.js";
import { hashState } from "../../../../../src/master/state/encoding/hash.js";
import type { ClusterState } from "../../../../../src/common/model/model.js";
import { SnapshotEncoder } from "../../../../../src/master/storage/snapshot/format.js";
import type { ReadBackupResponse__Output } from "../../../../../src/common/generated/quidditch/master/ReadBackupResponse.js";
import { RecordedTerminal } from "../../../../support/cli/recorded-terminal.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { indexCreate } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";
import { MemoryDisk } from "../../../../support/storage/memory-disk.js";
import { memoryKeyValue } from "../../../../support/storage/memory-key-value.js";

const folder = "/backups";

function stateOf(clusterUuid: string, indicesCount = 3): ClusterState {
  const cluster = StateFixture.withNodes(2);
  cluster.isThorough = false;
  for (let n = 0; n < indicesCount; n += 1) cluster.ok(indexCreate(`index-${String(n)}`));
  return { ...cluster.state, clusterUuid, clusterName: "library" };
}

/** The bytes of a backup, and the pieces in which a master sends them. */
function backupOf(cluster: ClusterState, takenAtMs: number): ReadBackupResponse__Output[] {
  const { clusterUuid, clusterName, version } = cluster;
  const hash = hashState(cluster, hashText);
  const state = { ...emptyMachineState([]), logIndex: 9, term: 2, cluster, hash };
  const meta = addFacts(encodeMeta(metaOf(state, clusterUuid)), { takenAtMs, masters: [] });
  const encoder = new SnapshotEncoder();
  const parts = [encoder.begin({ clusterUuid, logIndex: 9, term: 2, meta: Buffer.from(meta) })];
  for (const { text } of itemLines(cluster)) parts.push(...encoder.body(Buffer.from(text)));
  parts.push(...encoder.end());
  const summary = {
    cluster_uuid: clusterUuid,
    cluster_name: clusterName,
    version,
    taken_at_ms: takenAtMs,
    items_count: 1,
  };
  return parts.map((data, at) => ({
    data: Buffer.from(data),
    items_count: 0,
    summary: at === 0 ? summary : null,
  }));
}

interface Made {
  readonly disk: MemoryDisk;
  readonly terminal: RecordedTerminal;
}

/** Tests how `backup create` handles the data from a master. */
async function create(
  disk: MemoryDisk,
  path: string,
  pieces: AsyncIterable<ReadBackupResponse__Output> | Iterable<ReadBackupResponse__Output>,
  keepCount?: number,
): Promise<Made> {
  const terminal = new RecordedTerminal();
  const context = { clock: new VirtualClock(), terminal, json: false, endMs: undefined };
  const self = { hostName: "host", processId: 7, isRunning: (id: number) => id === 8 };
  async function* sent(): AsyncGenerator<ReadBackupResponse__Output> {
    yield* pieces;
  }
  const deps = { disk, self, atExit: () => undefined };
  await createBackup({ path, keepCount }, sent, context, deps);
  return { disk, terminal };
}

function emptyFolder(): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory(folder);
  return disk;
}

function bytesAt(disk: MemoryDisk, path: string): Uint8Array {
  const bytes = new Uint8Array(disk.stat(path)?.bytes ?? 0);
  const file = disk.open(path, "read");
  disk.pread(file, bytes, 0);
  disk.close(file);
  return bytes;
}

describe("backup files", () => {
  it("a backup fails verification if any byte is changed or the file is truncated", async () => {
    const whole = Buffer.concat(backupOf(stateOf("c1"), 1_000).map((piece) => piece.data));
    const random = createRandom(17);
    const offsets = Array.from({ length: 60 }, () => random.below(whole.length));
    // The magic, the version, the lengths, and the last byte.
    offsets.push(0, 8, 32, 36, 40, whole.length - 1);
    const look = async (bytes: Uint8Array): Promise<{ code: number; said: string }> => {
      const disk = emptyFolder();
      const file = disk.open(`${folder}/b`, "create");
      if (bytes.length > 0) disk.pwrite(file, bytes, 0);
      disk.close(file);
      const terminal = new RecordedTerminal();
      const code = await verifyBackup(`${folder}/b`, { json: false, terminal }, disk);
      return { code, said: [...terminal.stdout, ...terminal.stderr].join("\n") };
    };
    const sound = await look(whole);
    expect(sound).toMatchObject({ code: exitCode.clean });
    expect(sound.said).toMatch(/is intact\n.*library \(c1\)\n[^]*3 indices, 3 shards, 2 nodes/);
    const small = Buffer.concat(backupOf(stateOf("c1", 1), 1_000).map((piece) => piece.data));
    expect((await look(small)).said).toContain("1 index, 1 shard, 2 nodes, 0 templates");
    for (const offset of offsets) {
      const changed = Uint8Array.from(whole);
      changed[offset] = (changed[offset] ?? 0) ^ (1 + random.below(255));
      for (const bytes of [changed, whole.subarray(0, offset)]) {
        const { code, said } = await look(bytes);
        expect([offset, code]).toEqual([offset, exitCode.dataRefused]);
        expect(said).toMatch(/\/backups\/b is damaged at byte \d+: /);
      }
    }
  });

  it("a failed backup neither leaves a partial file nor overwrites an existing one", async () => {
    const pieces = backupOf(stateOf("c1"), 1_000);
    const path = `${folder}/mine`;
    const full = emptyFolder();
    full.capacityBytes = 1_000;
    await expect(create(full, path, pieces)).rejects.toThrow(/the disk is full: free disk space/);
    async function* broken(): AsyncGenerator<ReadBackupResponse__Output> {
      yield* pieces.slice(0, 2);
      await Promise.reject(new Error("connection lost"));
    }
    const lost = emptyFolder();
    await expect(create(lost, path, broken())).rejects.toThrow("connection lost");
    const short = emptyFolder();
    await expect(create(short, path, pieces.slice(0, -1))).rejects.toThrow(
      /the written backup is damaged/,
    );
    for (const disk of [full, lost, short]) expect(disk.list(folder)).toEqual([]);
    const { disk } = await create(emptyFolder(), path, pieces);
    expect(disk.list(folder)).toEqual(["mine"]);
    const before = bytesAt(disk, path);
    await expect(create(disk, path, pieces)).rejects.toThrow(/already exists/);
    expect(bytesAt(disk, path)).toEqual(before);
  });

  it("pruning deletes the oldest backups, except those that are damaged or from another cluster", async () => {
    const disk = emptyFolder();
    const [own, other] = [stateOf("c1"), stateOf("c2")];
    const at = (version: number, cluster = own): ReadBackupResponse__Output[] =>
      backupOf({ ...cluster, version: own.version + version }, version * 1_000);
    await create(disk, folder, at(1, other));
    for (const version of [1, 2, 3]) await create(disk, folder, at(version));
    const note = disk.open(`${folder}/library-1970-01-01T00-00-00Z-v1.backup`, "create");
    disk.close(note);
    for (const id of [7, 8, 9])
      disk.close(disk.open(`${folder}/.quidditch-backup.host.${String(id)}.part`, "create"));
    const { terminal } = await create(disk, folder, at(4), 2);
    expect(terminal.stderr.join("\n")).toMatch(
      /00-00Z-v1.backup: it is damaged.*\n.*deleted 2 older backups/,
    );
    const name = (version: number): string =>
      backupName({
        clusterName: "library",
        takenAtMs: version * 1_000,
        version: own.version + version,
      });
    expect(disk.list(folder)).toEqual(
      [
        ".quidditch-backup.host.8.part",
        "library-1970-01-01T00-00-00Z-v1.backup",
        ...[1, 3, 4].map(name),
      ].sort(),
    );
    const kept = { clusterUuid: "c3", keepCount: 1, written: `${folder}/mine` };
    expect((await removeOldBackups(disk, folder, kept)).removed).toEqual([]);
  });

  it("pruning keeps new backups after a restore has lowered the cluster state version", async () => {
    const disk = emptyFolder();
    const state = stateOf("c1", 0);
    const keptAfter = async (version: number): Promise<number[]> => {
      await create(disk, folder, backupOf({ ...state, version }, 1e6 - version), 3);
      return disk
        .list(folder)
        .map((name) => Number(/-v(\d+)\./.exec(name)?.[1]))
        .sort((a, b) => a - b);
    };
    for (const version of [110, 120, 130]) await keptAfter(version);
    expect(await keptAfter(101)).toEqual([101, 110, 120, 130]);
    for (const version of [102, 103]) await keptAfter(version);
    expect(await keptAfter(104)).toEqual([102, 103, 104, 110, 120, 130]);
    expect(await keptAfter(140)).toEqual([120, 130, 140]);
  });

  it("pruning keeps the backup just written, even if another has a higher cluster state version", async () => {
    const disk = emptyFolder();
    const state = stateOf("c1", 0);
    for (const version of [100, 102, 101]) {
      await create(disk, folder, backupOf({ ...state, version }, 1_000), 1);
    }
    expect(disk.list(folder).map((name) => /v\d+/.exec(name)?.[0])).toEqual(["v101", "v102"]);
  });

  it("a backup succeeds even if pruning fails to delete an old backup", async () => {
    const disk = emptyFolder();
    const at = (version: number): ReadBackupResponse__Output[] =>
      backupOf({ ...stateOf("c1"), version }, version * 1_000);
    for (const version of [101, 102]) await create(disk, folder, at(version));
    const codes = ["ENOENT", "EPERM"];
    Object.assign(disk.background, {
      unlink: () => Promise.reject(Object.assign(new Error("no"), { code: codes.shift() })),
    });
    const { terminal } = await create(disk, folder, at(103), 1);
    expect(terminal.stdout).toEqual([expect.stringContaining("-v103.backup")]);
    expect(terminal.stderr).toEqual([
      expect.stringMatching(
        /^warning: did not delete .*-v101\.backup: it cannot be removed \(EPERM\)$/,
      ),
      expect.stringMatching(/^version 103 of library, [^;]*$/),
    ]);
  });

  it("a backup cannot be created in a folder that does not exist", () => {
    const self = { hostName: "host", processId: 7, isRunning: () => false };
    expect(() => BackupFile.begin(new MemoryDisk(), "/nowhere", self)).toThrow(
      /cannot write \/nowhere/,
    );
  });
});

describe("backup restore", () => {
  const path = `${folder}/b`;

  function restore(
    disk: MemoryDisk,
    options: Partial<RestoreOptions>,
    { owner, connection }: { owner?: string; connection?: Partial<Connection> } = {},
  ): Promise<void> {
    return restoreBackup(
      { path, directory: undefined, isCopy: false, ...options },
      { endpoints: ["m1:9301", "m2:9301"], isLocal: true, timeoutMs: undefined, ...connection },
      {
        disk,
        openKeyValue: memoryKeyValue(emptyFolder()),
        socketName: "admin.sock",
        clock: new VirtualClock(),
        terminal: new RecordedTerminal(),
        json: false,
        master: { dataDir: "/data", nodeId: "m1" },
        otherOwner: () => owner,
        askMasters: () => Promise.resolve([]),
        newId: () => 5,
        newClusterUuid: () => "copy",
      },
    );
  }

  it.each([
    ["a 'runuser' command", {}, true, ""],
    [
      "a 'runuser' command with the same directory argument",
      { directory: "/copy" },
      true,
      " /copy",
    ],
    [
      "a 'runuser' command with the same --new-uuid flag",
      { directory: "/copy", isCopy: true },
      true,
      " /copy --new-uuid",
    ],
    [
      "a 'runuser' command with the same --endpoint flags",
      {},
      false,
      " --endpoint m1:9301 --endpoint m2:9301",
    ],
  ])(
    "suggests %s if another OS user owns the data directory",
    async (_, options, isLocal, rest) => {
      const done = restore(emptyFolder(), options, { owner: "q", connection: { isLocal } });
      await expect(done).rejects.toThrow(
        new RegExp(`runuser -u q -- quidditch-admin backup restore ${path}${rest}$`),
      );
    },
  );

  it.each([false, true])(
    "succeeds on a retry after a failed disk write (with a new cluster UUID: %s)",
    async (isCopy) => {
      const { disk: saved } = await create(emptyFolder(), path, backupOf(stateOf("c1", 1), 1_000));
      const whole = saved.restart();
      const before = whole.mutations;
      await restore(whole, { isCopy });
      expect(whole.mutations).toBeGreaterThan(before);
      for (let mutation = before + 1; mutation <= whole.mutations; mutation += 1) {
        const disk = saved.restart();
        disk.failure = { mutation, code: "ENOSPC" };
        await expect(restore(disk, { isCopy })).rejects.toMatchObject({ exit: exitCode.temporary });
        await restore(disk, { isCopy });
        expect(disk.list("/data")).toEqual(whole.list("/data"));
      }
    },
  );
});

describe("the JSON export of a backup's cluster state", () => {
  it("omits the hashes of access tokens from the records", async () => {
    const cluster = StateFixture.withNodes(1);
    const hash = "0123456789abcdef".repeat(4);
    cluster.upgrade();
    cluster.ok({
      ...({ kind: "token.set", name: "ci", role: "reader", hash, createdBy: "me" } as const),
      expiresAtMs: 0,
      formerUntilMs: 0,
    });
    const state = { ...cluster.state, clusterUuid: "c1", clusterName: "library" };
    const { disk } = await create(emptyFolder(), `${folder}/b`, backupOf(state, 1_000));
    const terminal = new RecordedTerminal();
    await printState(`${folder}/b`, disk, terminal);
    const text = terminal.stdout.join("\n");
    expect(JSON.parse(text)).toMatchObject({
      version: state.version,
      records: { "node/n1": { nodeId: "n1" }, "token/ci": { name: "ci", role: "reader" } },
    });
    expect(text).not.toContain(hash);
  });
});
