/** Tests the offline inspection of logs and snapshots: its output, and that it changes nothing. */
import { symlinkSync, mkdirSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { FatalError, exitCode } from "../../../src/common/base/errors.js";
import { inspectFiles, type InspectOptions } from "../../../src/cli/cluster/inspect.js";
import { otherOwner, runningMaster } from "../../../src/cli/cluster/data-directory.js";
import { createDisk } from "../../../src/master/storage/disk.js";
import { acquireProcessLock } from "../../../src/common/host/process-lock.js";
import {
  markLogCreated,
  writeBootstrapRecord,
  writeIdentity,
} from "../../../src/master/storage/data-directory.js";
import { openLevel } from "../../../src/common/host/level-key-value.js";
import { SnapshotStore } from "../../../src/master/storage/snapshot/snapshot-store.js";
import { openStateStore } from "../../../src/master/storage/state-store.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { MemoryDisk } from "../../support/storage/memory-disk.js";
import { memoryKeyValue } from "../../support/storage/memory-key-value.js";
import { scratchDirectory } from "../../support/storage/scratch.js";
import {
  appendAll,
  entriesOf,
  identity,
  openSmallLog,
} from "../../support/storage/wal-fixtures.js";

let disk: MemoryDisk;
let terminal: RecordedTerminal;
let daemon: number | undefined;

beforeEach(() => {
  disk = new MemoryDisk();
  terminal = new RecordedTerminal();
  daemon = undefined;
});

/** Runs a command; whatever it does, nothing on the disk may change and no file stay open. */
async function run(
  subject: InspectOptions["subject"],
  verb: InspectOptions["verb"],
  path: string,
  json = false,
): Promise<number> {
  const { mutations, openFileCount } = disk;
  const deps = { disk, terminal, runningMaster: () => daemon };
  try {
    return await inspectFiles({ subject, verb, path }, json, deps);
  } finally {
    expect([disk.mutations, disk.openFileCount]).toEqual([mutations, openFileCount]);
  }
}

async function failure(call: Promise<number>): Promise<FatalError> {
  const thrown = await call.then(
    (code) => code,
    (reason: unknown) => reason,
  );
  if (thrown instanceof FatalError) return thrown;
  throw new Error(`no refusal: ${String(thrown)}`);
}

/** A log of several segments with entries 1 to 60 in terms 1 and 2. */
function writeLog(): void {
  disk.makeDirectory("/data/wal");
  const { writer } = openSmallLog(disk);
  const halves = [entriesOf(1, 30), entriesOf(31, 30, { term: 2 })].flat();
  appendAll(writer, [
    { seq: 1, hardState: { term: 2, vote: 77, commit: 44 }, entries: [] },
    ...halves.map((entry, n) => ({ seq: n + 2, entries: [entry] })),
  ]);
  writer.close();
}

function segments(): string[] {
  return disk.list("/data/wal").filter((name) => name.endsWith(".wal"));
}

/** Inverts one byte. */
function damage(path: string, offset: number): void {
  const file = disk.open(path, "readWrite");
  const byte = new Uint8Array(1);
  disk.pread(file, byte, offset);
  disk.pwrite(file, Uint8Array.of((byte[0] ?? 0) ^ 0xff), offset);
  disk.close(file);
}

describe("wal inspect", () => {
  it("shows the Raft log's segments, given either the data directory or its wal folder", async () => {
    writeLog();
    const count = segments().length;
    expect(count).toBeGreaterThan(3);
    expect(await run("wal", "inspect", "/data")).toBe(exitCode.clean);
    const text = terminal.stdout.join("\n");
    expect(text).toContain("log /data/wal");
    expect(text).toMatch(/verdict +intact$/m);
    expect(text).toMatch(new RegExp(`segments +${String(count)}, `));
    expect(text).toMatch(/log indexes +1 to 60$/m);
    expect(text).toMatch(/last term +2$/m);
    expect(text).toMatch(/hard state +term 2, voted for member 77$/m);
    expect(text).toMatch(/committed +at least 44$/m);
    const rows = terminal.stdout.filter((line) => line.includes(".wal "));
    expect(rows).toHaveLength(count);
    const first = terminal.stdout;
    terminal = new RecordedTerminal();
    expect(await run("wal", "inspect", "/data/wal")).toBe(exitCode.clean);
    expect(terminal.stdout).toEqual(first);
    expect(terminal.stderr).toEqual([]);
  });

  it("lists every written batch of log entries in its JSON output", async () => {
    writeLog();
    await run("wal", "inspect", "/data", true);
    expect(terminal.stdout).toHaveLength(1);
    const seen = JSON.parse(terminal.stdout[0] ?? "") as {
      segments: { batches: { entries?: { first_log_index: number } }[] }[];
    };
    expect(seen).toMatchObject({
      is_running: false,
      decision: "open",
      last_log_index: 60,
      hard_state: { term: 2, vote: 77, commit: 44 },
      findings: [],
    });
    const indexes = seen.segments
      .flatMap(({ batches }) => batches)
      .flatMap(({ entries }) => (entries === undefined ? [] : [entries.first_log_index]));
    expect(indexes).toEqual(Array.from({ length: 60 }, (_, n) => n + 1));
  });

  it("exits with status 0 even if the log that it shows is damaged", async () => {
    writeLog();
    damage(join("/data/wal", segments()[1] ?? ""), 600);
    expect(await run("wal", "inspect", "/data")).toBe(exitCode.clean);
    expect(terminal.stdout.join("\n")).toMatch(/verdict +damaged/);
  });
});

describe("wal verify", () => {
  it("reports an undamaged log as intact", async () => {
    writeLog();
    expect(await run("wal", "verify", "/data")).toBe(exitCode.clean);
    expect(terminal.stdout.join("\n")).toMatch(/verdict +intact$/m);
  });

  it("reports damage with file, offset, expected and actual value, and lost entries", async () => {
    writeLog();
    const name = join("/data/wal", segments()[1] ?? "");
    damage(name, 3 * 512 + 40);
    expect(await run("wal", "verify", "/data")).toBe(exitCode.dataRefused);
    const text = terminal.stdout.join("\n");
    expect(text).toMatch(/^\d+ problems?:$/m);
    expect(text).toMatch(new RegExp(`^ {2}${name} at byte \\d+ \\(\\w+\\)$`, "m"));
    expect(text).toMatch(/expected .+, found .+; log index(es)? \d+.* (is|are) unreadable/);
  });

  it("reports the location of log damage in JSON", async () => {
    writeLog();
    const file = join("/data/wal", segments()[1] ?? "");
    damage(file, 3 * 512 + 40);
    expect(await run("wal", "verify", "/data", true)).toBe(exitCode.dataRefused);
    const seen = JSON.parse(terminal.stdout[0] ?? "") as { findings: object[] };
    expect(seen).toMatchObject({ decision: "refuse" });
    expect(seen.findings).toContainEqual(
      expect.objectContaining({
        file,
        offset: expect.any(Number) as number,
        expected: expect.any(String) as string,
        actual: expect.any(String) as string,
        first_log_index: expect.any(Number) as number,
      }),
    );
  });

  it("finds a damaged byte anywhere in the written data", async () => {
    writeLog();
    const clean = disk;
    for (const name of segments()) {
      const path = join("/data/wal", name);
      for (let offset = 13; offset < 5 * 512; offset += 397) {
        disk = clean;
        damage(path, offset);
        const code = await run("wal", "verify", "/data");
        // The last segment may end before that byte; zeros behind its end are not the log's.
        const isTail = name === segments().at(-1);
        if (!isTail || offset < 512) expect(code, path).toBe(exitCode.dataRefused);
        damage(path, offset);
        expect(await run("wal", "verify", "/data")).toBe(exitCode.clean);
      }
    }
  });

  it("does not report an incomplete last write as damage, because the master truncates it", async () => {
    writeLog();
    const { writer } = openSmallLog(disk);
    appendAll(writer, [{ seq: 99, entries: entriesOf(61, 1, { term: 2, bytes: 900 }) }]);
    writer.close();
    const path = join("/data/wal", segments().at(-1) ?? "");
    const file = disk.open(path, "readWrite");
    const bytes = new Uint8Array(disk.stat(path)?.bytes ?? 0);
    disk.pread(file, bytes, 0);
    const end = bytes.findLastIndex((byte) => byte !== 0);
    const start = Math.floor(end / 512) * 512;
    disk.pwrite(file, new Uint8Array(512), start);
    disk.close(file);
    expect(await run("wal", "verify", "/data")).toBe(exitCode.clean);
    expect(terminal.stdout.join("\n")).toContain("The master removes it");
  });

  it("warns if a running master is writing to the log", async () => {
    writeLog();
    daemon = 4711;
    expect(await run("wal", "verify", "/data")).toBe(exitCode.clean);
    expect(terminal.stderr).toEqual([expect.stringContaining("process 4711 is writing to /data")]);
    damage(join("/data/wal", segments()[0] ?? ""), 600);
    expect(await run("wal", "verify", "/data/wal")).toBe(exitCode.dataRefused);
    expect(terminal.stderr.at(-1)).toContain("Stop the master, then verify again");
  });
});

/** Makes `/data` the directory of a member. */
function belongTo(memberId: number, clusterUuid: string): void {
  disk.makeDirectory("/data");
  writeIdentity(disk, "/data", { memberId, nodeId: "m1", createdMs: 1 });
  const founder = { memberId, nodeId: "m1", address: "m1:9300" };
  writeBootstrapRecord(disk, "/data", { clusterUuid, members: [founder] });
}

describe("wal verify on a data directory", () => {
  const { memberId, clusterUuid } = identity;

  it.each([
    [
      "accepts a log from the master that owns the directory",
      "its own",
      { memberId, clusterUuid },
      /verdict +intact$/m,
    ],
    [
      "rejects a log that another master wrote",
      "another member's",
      { memberId: 5, clusterUuid },
      /expected a log of member 5/,
    ],
    [
      "rejects the log of another cluster",
      "another cluster's",
      { memberId, clusterUuid: "c" },
      /expected a log of cluster c/,
    ],
  ])("%s", async (_title, whose, owner, text) => {
    const code = whose === "its own" ? exitCode.clean : exitCode.dataRefused;
    belongTo(owner.memberId, owner.clusterUuid);
    writeLog();
    for (const path of ["/data", "/data/wal"]) {
      terminal = new RecordedTerminal();
      expect(await run("wal", "verify", path)).toBe(code);
      expect(terminal.stdout.join("\n")).toMatch(text);
    }
    disk.rename("/data/wal", "/copy");
    expect(await run("wal", "verify", "/copy")).toBe(exitCode.clean);
  });

  it.each([
    ["succeeds if the log ends at the last entry that the state store applied", 60, exitCode.clean],
    [
      "fails if the log lacks an entry that the state store already applied",
      61,
      exitCode.dataRefused,
    ],
  ])("%s", async (_title, logIndex, code) => {
    belongTo(memberId, clusterUuid);
    writeLog();
    const place = { disk, directory: "/data/state", bootId: "" };
    const store = await openStateStore({ ...place, openKeyValue: memoryKeyValue(disk) });
    await store.replaceAll([], { logIndex, term: 2, hash: "", meta: "" });
    const inUse = await run("wal", "verify", "/data");
    expect(inUse, "after another boot the store is not trusted").toBe(exitCode.clean);
    await store.close();
    expect(await run("wal", "verify", "/data")).toBe(code);
  });

  it("fails if the file with the master's member ID is damaged", async () => {
    belongTo(memberId, clusterUuid);
    writeLog();
    damage("/data/identity", 30);
    expect((await failure(run("wal", "verify", "/data"))).exit).toBe(exitCode.dataRefused);
    expect(await run("wal", "inspect", "/data")).toBe(exitCode.clean);
    expect(terminal.stderr).toEqual([expect.stringContaining("/data/identity")]);
  });
});

describe("the 'wal' commands, if they find no log", () => {
  it("use different exit statuses for a deleted log and one that never existed", async () => {
    disk.makeDirectory("/data/wal");
    const none = await failure(run("wal", "verify", "/data"));
    expect(none).toMatchObject({
      exit: 1,
      message: expect.stringContaining("there is no log in /data/wal") as string,
    });
    disk.deleteFile("/data/wal");
    const founder = { memberId: 1, nodeId: "m1", address: "m1:9300" };
    writeBootstrapRecord(disk, "/data", { clusterUuid: "c", members: [founder] });
    expect((await failure(run("wal", "verify", "/data"))).exit).toBe(1);
    disk.makeDirectory("/data/wal");
    markLogCreated(disk, "/data");
    const deleted = await failure(run("wal", "inspect", "/data"));
    expect(deleted.exit).toBe(exitCode.dataRefused);
    expect(deleted.message).toContain("records that it existed");
    expect((await failure(run("wal", "verify", "/data/wal"))).exit).toBe(exitCode.dataRefused);
  });

  it("report a path that is missing or is not a directory", async () => {
    expect((await failure(run("wal", "verify", "/nowhere"))).message).toContain("/nowhere");
    disk.makeDirectory("/data");
    disk.close(disk.open("/data/file", "create"));
    const failed = await failure(run("wal", "inspect", "/data/file"));
    expect(failed).toMatchObject({ exit: 1, message: "/data/file is a file, not a directory" });
  });
});

describe("offline inspection of a Raft snapshot file", () => {
  const meta = { version: 12, hash: "abc" };
  let path: string;

  beforeEach(async () => {
    disk.makeDirectory("/data");
    const { clusterUuid } = identity;
    const store = new SnapshotStore({ disk, directory: "/data/snapshots", clusterUuid });
    const bytes = Buffer.from(JSON.stringify(meta));
    const writer = await store.create({ logIndex: 40, term: 3, meta: bytes });
    await writer.write(Buffer.from("one\ntwo\nthree\n"));
    const { id } = await writer.finish();
    path = `/data/snapshots/${id}.snap`;
  });

  it("shows its cluster, log position, state hash and size", async () => {
    expect(await run("snapshot", "inspect", path)).toBe(exitCode.clean);
    const text = terminal.stdout.join("\n");
    expect(text).toContain(`snapshot ${path}`);
    for (const line of [
      /cluster +0b0e7b54/,
      /log index +40$/,
      /term +3$/,
      /state version +12$/,
      /state hash +abc$/,
      /body +1 chunk, 14 bytes$/,
      /items +3$/,
      /checksums +intact$/,
    ]) {
      expect(text).toMatch(new RegExp(line, "m"));
    }
  });

  it("includes the header fields in the JSON output", async () => {
    expect(await run("snapshot", "verify", path, true)).toBe(exitCode.clean);
    expect(JSON.parse(terminal.stdout[0] ?? "")).toMatchObject({
      header: { log_index: 40, term: 3, meta },
      item_count: 3,
      is_whole: true,
      findings: [],
    });
  });

  it("reports damage if any byte was changed", async () => {
    const { bytes } = disk.stat(path) ?? { bytes: 0 };
    expect(bytes).toBeGreaterThan(100);
    for (let offset = 0; offset < bytes; offset += 7) {
      damage(path, offset);
      terminal = new RecordedTerminal();
      expect(await run("snapshot", "verify", path), String(offset)).toBe(exitCode.dataRefused);
      expect(terminal.stdout.join("\n")).toMatch(/1 problem:\n {2}\S+ at byte \d+ \(\w+\)/);
      expect(terminal.stdout.join("\n")).toMatch(/checksums +damaged$/m);
      damage(path, offset);
    }
    expect(await run("snapshot", "verify", path)).toBe(exitCode.clean);
  });

  it("fails if the file is in another cluster's data directory", async () => {
    belongTo(1, "c");
    expect(await run("snapshot", "verify", path)).toBe(exitCode.dataRefused);
    const text = terminal.stdout.join("\n");
    expect(text).toMatch(/expected cluster c, found cluster 0b0e7b54/);
    expect(text).toMatch(/checksums +intact$/m);
    disk.rename(path, "/data/copy");
    expect(await run("snapshot", "verify", "/data/copy")).toBe(exitCode.clean);
  });

  it("fails if the path is a directory or does not exist", async () => {
    for (const folder of ["/data", "/data/snapshots"]) {
      const { exit, message } = await failure(run("snapshot", "verify", folder));
      expect(exit).toBe(1);
      expect(message).toContain(`is a directory. Use one of its files, such as ${path}`);
    }
    const missing = await failure(run("snapshot", "verify", "/data/none.snap"));
    expect(missing).toMatchObject({
      exit: 1,
      message: expect.stringContaining(
        "there is no file /data/none.snap; a master in Kubernetes mode",
      ) as string,
    });
  });
});

describe("detection of a running master", () => {
  it("finds the process that has the data directory's lock file open", async () => {
    const directory = scratchDirectory();
    createDisk().makeDirectory(join(directory, "lock"));
    expect(runningMaster(directory)).toBeUndefined();
    const lock = await acquireProcessLock(join(directory, "lock"), openLevel);
    onTestFinished(() => lock.release());
    expect(runningMaster(directory)).toBe(process.pid);
    const alias = join(scratchDirectory(), "alias");
    symlinkSync(directory, alias);
    expect(runningMaster(alias)).toBe(process.pid);
  });

  it("finds nothing if /proc is missing or no process has the lock file open", () => {
    const processes = scratchDirectory();
    mkdirSync(join(processes, "12"));
    expect(runningMaster("/data", processes)).toBeUndefined();
    expect(runningMaster("/data", join(processes, "missing"))).toBeUndefined();
    mkdirSync(join(processes, "13/fd"), { recursive: true });
    symlinkSync("/data/lock/LOCK", join(processes, "13/fd/7"));
    expect(runningMaster("/data", processes)).toBe(13);
    expect(runningMaster("/data2", processes)).toBeUndefined();
  });
});

describe("the check of who owns the data directory", () => {
  it("returns the owner's name only if it differs from the current user", () => {
    const directory = scratchDirectory();
    const { uid, username } = userInfo();
    expect(otherOwner(directory)).toBeUndefined();
    expect(otherOwner(directory, uid + 1)).toBe(username);
    expect(otherOwner(join(directory, "missing"), uid + 1)).toBeUndefined();
  });
});

describe("a permission error on the data directory", () => {
  it("is reported with advice to run the command as the master's user", async () => {
    const denied = Object.assign(new Error("EACCES: permission denied"), { code: "EACCES" });
    const deps = {
      disk: {
        ...createDisk(),
        stat: () => {
          throw denied;
        },
      },
      terminal,
      runningMaster: () => undefined,
    };
    const command = { subject: "wal", verb: "verify", path: "/data" } as const;
    const failed = await failure(inspectFiles(command, false, deps));
    expect(failed).toMatchObject({
      exit: 1,
      message: "/data: permission denied; run this command as the user of the master",
    });
  });
});
