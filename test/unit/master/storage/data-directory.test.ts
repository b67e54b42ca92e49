/** Damaged files in the data directory are refused and named. Only one process can lock it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { FatalError, exitCode } from "../../../../src/common/base/errors.js";
import { createRandom } from "../../../../src/common/base/random.js";
import { createDisk } from "../../../../src/master/storage/disk.js";
import { acquireProcessLock } from "../../../../src/common/host/process-lock.js";
import {
  dataPaths,
  type StoredBootstrapRecord,
  type Identity,
  prepareDataDirectory,
  readBootstrapRecord,
  readIdentity,
  writeBootstrapRecord,
  writeIdentity,
} from "../../../../src/master/storage/data-directory.js";
import { isHeldElsewhere, openLevel } from "../../../../src/common/host/level-key-value.js";
import { DiskCrash, MemoryDisk } from "../../../support/storage/memory-disk.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";

const directory = "/data";
const paths = dataPaths(directory);
const segment = `${paths.wal}/0000000000000001-0000000000000001.wal`;
const identity: Identity = { memberId: 2 ** 53 - 1, nodeId: "master-1", createdMs: 1_700_000 };
const formation: StoredBootstrapRecord = {
  clusterUuid: "6f1c2b7e-1f0e-4b6a-9f4f-0d9a4f4f7a11",
  members: [{ memberId: 5, nodeId: "master-1", address: "10.0.0.1:9300" }],
};

function formatted(): MemoryDisk {
  const disk = new MemoryDisk();
  prepareDataDirectory(disk, directory);
  writeIdentity(disk, directory, identity);
  return disk;
}

function refusal(work: () => unknown): FatalError {
  try {
    work();
  } catch (error) {
    if (error instanceof FatalError) return error;
    throw error;
  }
  throw new Error("nothing was refused");
}

describe("the data directory", () => {
  it("stores the member identity and the initial cluster membership", () => {
    const disk = new MemoryDisk();
    prepareDataDirectory(disk, directory);
    expect(readIdentity(disk, directory)).toBeUndefined();
    writeIdentity(disk, directory, identity);
    expect(readIdentity(disk, directory)).toEqual(identity);
    expect(readBootstrapRecord(disk, directory)).toBeUndefined();
    writeBootstrapRecord(disk, directory, formation);
    expect(readBootstrapRecord(disk, directory)).toEqual(formation);
  });

  it("refuses a second write of the member identity or of the initial cluster membership", () => {
    const disk = formatted();
    expect(() => {
      writeIdentity(disk, directory, identity);
    }).toThrow(/formatted once/);
    writeBootstrapRecord(disk, directory, formation);
    expect(() => {
      writeBootstrapRecord(disk, directory, formation);
    }).toThrow(/recorded once/);
  });

  it("is refused with the file name and offset if any byte of a metadata file is changed", () => {
    const disk = formatted();
    writeBootstrapRecord(disk, directory, formation);
    for (const path of [paths.identity, paths.formation]) {
      const { byteLength } = disk.bytesOf(path);
      for (let at = 0; at < byteLength; at += 1) {
        const damaged = disk.restart();
        damaged.damage(path, (bytes) => {
          bytes[at] = (bytes[at] ?? 0) ^ 0x10;
          return bytes;
        });
        const read = path === paths.identity ? readIdentity : readBootstrapRecord;
        const error = refusal(() => read(damaged, directory));
        expect(error.exit).toBe(exitCode.dataRefused);
        expect(error.message).toMatch(new RegExp(`${path} is damaged at byte \\d+:.*replace`));
      }
    }
  });

  it("is refused if a metadata file is truncated or has the content of another file", () => {
    const short = formatted();
    short.damage(paths.identity, (bytes) => bytes.slice(0, 10));
    expect(refusal(() => readIdentity(short, directory)).message).toContain("byte 10");

    const swapped = formatted();
    const bytes = swapped.bytesOf(paths.identity).slice();
    writeBootstrapRecord(swapped, directory, formation);
    swapped.damage(paths.formation, () => bytes);
    expect(refusal(() => readBootstrapRecord(swapped, directory)).message).toContain(
      "another kind",
    );
  });

  it("is refused if it has Raft data but lacks the member identity or the initial membership", () => {
    const orphan = new MemoryDisk();
    orphan.putFile(segment, Uint8Array.of(1));
    expect(refusal(() => readIdentity(orphan, directory)).message).toContain(
      `${paths.identity} is missing although ${paths.wal} exists`,
    );
    const unformed = formatted();
    unformed.putFile(segment, Uint8Array.of(1));
    expect(refusal(() => readBootstrapRecord(unformed, directory)).exit).toBe(exitCode.dataRefused);
    const logless = formatted();
    logless.makeDirectory(paths.snapshots);
    expect(refusal(() => readBootstrapRecord(logless, directory)).message).toContain(
      paths.snapshots,
    );
  });

  it("counts as empty if the log directory contains only lost+found", () => {
    const disk = new MemoryDisk();
    disk.makeDirectory(`${paths.wal}/lost+found`);
    prepareDataDirectory(disk, directory);
    expect(readIdentity(disk, directory)).toBeUndefined();
    writeIdentity(disk, directory, identity);
    expect(readBootstrapRecord(disk, directory)).toBeUndefined();
  });

  it.each(["raft", "raft/raft"])(
    "is refused if it contains a Raft log of the earlier Go implementation (in %s/)",
    (folder) => {
      const log = join(directory, folder, "raft-log.db");
      const beside = new MemoryDisk();
      prepareDataDirectory(beside, directory);
      beside.makeDirectory(join(directory, folder));
      expect(readIdentity(beside, directory)).toBeUndefined();
      beside.close(beside.open(log, "create"));
      const error = refusal(() => readIdentity(beside, directory));
      expect(error.exit).toBe(exitCode.dataRefused);
      expect(error.message).toContain(`${log} is `);
      expect(error.message).toContain("data_dir");

      const member = formatted();
      member.makeDirectory(join(directory, folder));
      member.close(member.open(log, "create"));
      expect(readIdentity(member, directory)).toEqual(identity);
    },
  );

  it("has a complete member identity file or none after a power cut at any disk call", () => {
    const whole = formatted();
    for (let crashAt = 1; crashAt <= whole.mutations; crashAt += 1) {
      for (let seed = 0; seed < 10; seed += 1) {
        const disk = new MemoryDisk();
        disk.crashAt = crashAt;
        expect(() => {
          prepareDataDirectory(disk, directory);
          writeIdentity(disk, directory, identity);
        }).toThrow(crashAt === 1 ? FatalError : DiskCrash);
        const after = disk.crash(createRandom(seed));
        const found = readIdentity(after, directory);
        if (found !== undefined) expect(found).toEqual(identity);
        else {
          prepareDataDirectory(after, directory);
          writeIdentity(after, directory, identity);
        }
        expect(readIdentity(after, directory)).toEqual(identity);
      }
    }
  });

  it.each(["/", "//", "/data/.."])(
    "is refused if its path %j resolves to the root directory",
    (root) => {
      const error = refusal(() => {
        prepareDataDirectory(new MemoryDisk(), root);
      });
      expect(error.exit).toBe(exitCode.config);
      expect(error.message).toContain("root");
    },
  );

  it("may be the current working directory", () => {
    const disk = new MemoryDisk();
    prepareDataDirectory(disk, ".");
    expect(disk.stat("lock")?.isDirectory).toBe(true);
  });

  it.each(["ENOSPC", "EDQUOT", "EIO"])(
    "the mkdir error %s counts as a temporary failure",
    (code) => {
      const disk = new MemoryDisk();
      disk.makeDirectory = () => {
        throw Object.assign(new Error(code), { code });
      };
      const error = refusal(() => {
        prepareDataDirectory(disk, directory);
      });
      expect(error.exit).toBe(exitCode.temporary);
    },
  );

  it("an unusable path counts as a configuration error", () => {
    const file = "/proc/version";
    const error = refusal(() => {
      prepareDataDirectory(createDisk(), join(file, "data"));
    });
    expect(error.exit).toBe(exitCode.config);
    expect(error.message).toContain(join(file, "data"));
  });
});

describe("the lock on the data directory", () => {
  const holder = `
    import { ClassicLevel } from "classic-level";
    const store = new ClassicLevel(process.argv[1]);
    await store.open();
    console.log("held");
    setInterval(() => {}, 1000);
  `;

  it("excludes other processes until its holder is killed", async () => {
    const lock = join(scratchDirectory(), "lock");
    const child = spawn(process.execPath, ["--input-type=module", "-e", holder, lock], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    await once(child.stdout, "data");
    const refused = acquireProcessLock(lock, openLevel);
    await expect(refused).rejects.toMatchObject({ exit: exitCode.dataRefused });
    const text = `another process uses the data directory ${dirname(lock)}: stop it`;
    await expect(refused).rejects.toThrow(text);
    child.kill("SIGKILL");
    await once(child, "exit");
    const mine = await acquireProcessLock(lock, openLevel);
    await expect(acquireProcessLock(lock, openLevel)).rejects.toBeInstanceOf(FatalError);
    await mine.release();
    await (await acquireProcessLock(lock, openLevel)).release();
  });

  it.each(["No locks available", "Operation not supported", "Function not implemented"])(
    "reports that file locks are unsupported if locking fails with '%s'",
    async (words) => {
      const cause = new Error(`IO error: lock /mnt/q/lock/LOCK: ${words}`);
      const open = new Error("Database failed to open", {
        cause: Object.assign(cause, { code: "LEVEL_LOCKED" }),
      });
      expect(isHeldElsewhere(open)).toBe(false);
      const refused = acquireProcessLock("/mnt/q/lock", () => Promise.reject(open));
      await expect(refused).rejects.toMatchObject({ exit: exitCode.config });
      await expect(refused).rejects.toThrow(/the file system has no working file locks/);
    },
  );

  it("still works after a power cut has emptied a lock file", async () => {
    const lock = join(scratchDirectory(), "lock");
    await (await acquireProcessLock(lock, openLevel)).release();
    const empty = (): void => {
      writeFileSync(join(lock, "CURRENT"), "");
    };
    empty();
    const mine = await acquireProcessLock(lock, openLevel);
    for (const damage of [(): void => undefined, empty]) {
      damage();
      await expect(acquireProcessLock(lock, openLevel)).rejects.toThrow(/another process uses/);
    }
    await mine.release();
    await (await acquireProcessLock(lock, openLevel)).release();
  });

  it("fails with repair advice if its lock files are damaged", async () => {
    const lock = join(scratchDirectory(), "lock");
    await (await acquireProcessLock(lock, openLevel)).release();
    const disk = createDisk();
    for (const name of disk.list(lock)) {
      if (name.startsWith("MANIFEST")) disk.unlink(join(lock, name));
    }
    await expect(acquireProcessLock(lock, openLevel)).rejects.toThrow(
      /cannot be opened .*holds no data/,
    );
  });
});
