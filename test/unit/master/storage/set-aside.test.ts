/**
 * A member changes its identity. After a power cut at any point it has exactly one of the two, and
 * nothing is lost.
 */
import { describe, expect, it } from "vitest";
import { FatalError, exitCode } from "../../../../src/common/base/errors.js";
import { createRandom } from "../../../../src/common/base/random.js";
import {
  dataPaths,
  type Identity,
  prepareDataDirectory,
  readBootstrapRecord,
  readIdentity,
  writeBootstrapRecord,
  writeIdentity,
} from "../../../../src/master/storage/data-directory.js";
import { setAsideCountMax } from "../../../../src/master/storage/limits.js";
import {
  finishIdentityReplacement,
  readSuspicion,
  type IdentityReplacementPlan,
  replaceIdentity,
  writeSuspicion,
} from "../../../../src/master/storage/set-aside.js";
import { crashStyles, DiskCrash, MemoryDisk } from "../../../support/storage/memory-disk.js";

const directory = "/data";
const paths = dataPaths(directory);
const old: Identity = { memberId: 7, nodeId: "m1", createdMs: 1 };
const formation = {
  clusterUuid: "c",
  members: [{ memberId: 7, nodeId: "m1", address: "10.0.0.1:9300" }],
};
const replaces = {
  memberId: 7,
  reason: "suspect-tail",
  clusterUuid: "c",
  addresses: ["10.0.0.2:9300"],
};
const plan: IdentityReplacementPlan = {
  reason: "suspect-tail",
  nowMs: Date.UTC(2026, 0, 2, 3, 4, 5, 678),
  identity: { memberId: 99, nodeId: "m1", createdMs: 2, replaces },
};
const place = `${paths.setAside}/2026-01-02T03-04-05Z-suspect-tail`;

/** Every part that a member's directory can have, each with a distinct byte. */
function grown(): MemoryDisk {
  const disk = new MemoryDisk();
  prepareDataDirectory(disk, directory);
  writeIdentity(disk, directory, old);
  writeBootstrapRecord(disk, directory, formation);
  writeSuspicion(disk, directory, { reason: "suspect-tail", detail: "bytes" });
  disk.putFile(`${paths.wal}/000001.wal`, Uint8Array.of(1));
  disk.putFile(`${paths.wal}/000002.wal`, Uint8Array.of(2));
  disk.putFile(`${paths.snapshots}/a.snap`, Uint8Array.of(4));
  disk.putFile(`${paths.state}/gen-1/CURRENT`, Uint8Array.of(5));
  disk.putFile(paths.boots, Uint8Array.of(6));
  return disk;
}

/**
 * Makes the log's folder a mount point, which cannot be moved. Returns a function that undoes this.
 */
function mountLog(disk: MemoryDisk): () => void {
  const rename = disk.rename.bind(disk);
  disk.rename = (from, to): void => {
    if (from === paths.wal) throw Object.assign(new Error("EBUSY"), { code: "EBUSY" });
    rename(from, to);
  };
  return () => {
    disk.rename = rename;
  };
}

function thrownBy(work: () => unknown): unknown {
  try {
    work();
  } catch (error) {
    return error;
  }
  throw new Error("nothing was thrown");
}

/** The data of the old member that must exist, in any location. */
function expectAllOf(disk: MemoryDisk, base: string): void {
  const contents = new Map([
    ["wal/000001.wal", 1],
    ["wal/000002.wal", 2],
    ["snapshots/a.snap", 4],
    ["state/gen-1/CURRENT", 5],
    ["boots", 6],
  ]);
  for (const [name, byte] of contents) expect(disk.bytesOf(`${base}/${name}`)[0]).toBe(byte);
  expect(readIdentity(disk, base)).toEqual(old);
  expect(readBootstrapRecord(disk, base)).toEqual(formation);
  expect(readSuspicion(disk, base)?.reason).toBe("suspect-tail");
}

describe("the replacement of a Raft member's identity", () => {
  it("moves all old data into the folder set-aside/", () => {
    const disk = grown();
    expect(replaceIdentity(disk, directory, plan)).toBe(place);
    expectAllOf(disk, place);
    expect(readIdentity(disk, directory)).toEqual(plan.identity);
    expect(disk.list(directory)).toEqual(["identity", "lock", "set-aside"]);
    expect(readBootstrapRecord(disk, directory)).toBeUndefined();
    expect(readSuspicion(disk, directory)).toBeUndefined();
  });

  it("loses no data and leaves exactly one identity if power fails at any disk call", () => {
    const whole = grown();
    const before = whole.mutations;
    replaceIdentity(whole, directory, plan);
    let oldCount = 0;
    let newCount = 0;
    for (let call = before + 1; call <= whole.mutations; call += 1) {
      for (const style of crashStyles) {
        for (let seed = 0; seed < 4; seed += 1) {
          const disk = grown();
          disk.crashAt = call;
          expect(() => replaceIdentity(disk, directory, plan)).toThrow(DiskCrash);
          const after = disk.crash(createRandom(seed), style);
          finishIdentityReplacement(after, directory);
          const { memberId } = readIdentity(after, directory) ?? { memberId: 0 };
          if (memberId === old.memberId) {
            oldCount += 1;
            expectAllOf(after, directory);
            expect(after.list(directory)).not.toContain("set-aside");
            expect(replaceIdentity(after, directory, plan)).toBe(place);
          } else newCount += 1;
          expectAllOf(after, place);
          expect(readIdentity(after, directory)).toEqual(plan.identity);
          expect(after.stat(paths.rejoinPlan)).toBeUndefined();
        }
      }
    }
    expect(oldCount).toBeGreaterThan(0);
    expect(newCount).toBeGreaterThan(0);
  });

  it("resumes after any number of consecutive power cuts", () => {
    const random = createRandom(5);
    for (let round = 0; round < 50; round += 1) {
      let disk = grown();
      let cuts = 0;
      for (;;) {
        disk.crashAt = disk.mutations + 1 + random.below(6);
        try {
          finishIdentityReplacement(disk, directory);
          if (readIdentity(disk, directory)?.memberId === 7) replaceIdentity(disk, directory, plan);
          break;
        } catch (error) {
          if (!(error instanceof DiskCrash)) throw error;
          cuts += 1;
          disk = disk.crash(random);
          // A disk that is cut off within each six calls would never get anywhere.
          if (cuts === 20) disk.crashAt = undefined;
          if (cuts >= 20) finishIdentityReplacement(disk, directory);
          if (cuts >= 20) break;
        }
      }
      expect(cuts).toBeGreaterThan(0);
      disk.crashAt = undefined;
      if (readIdentity(disk, directory)?.memberId === 7) replaceIdentity(disk, directory, plan);
      expectAllOf(disk, place);
      expect(readIdentity(disk, directory)).toEqual(plan.identity);
    }
  });

  it("is refused once too many folders of old data exist", () => {
    const disk = grown();
    replaceIdentity(disk, directory, plan);
    for (let next = 2; next <= setAsideCountMax; next += 1) {
      const before = readIdentity(disk, directory)?.memberId ?? 0;
      const identity = {
        ...plan.identity,
        memberId: before + 1,
        replaces: { ...replaces, memberId: before },
      };
      expect(replaceIdentity(disk, directory, { ...plan, identity })).toBe(
        `${place}-${String(next)}`,
      );
    }
    const before = disk.mutations;
    const identity = {
      ...plan.identity,
      memberId: 500,
      replaces: { ...replaces, memberId: readIdentity(disk, directory)?.memberId ?? 0 },
    };
    const error = thrownBy(() => replaceIdentity(disk, directory, { ...plan, identity }));
    expect(error instanceof FatalError && error.exit).toBe(exitCode.dataRefused);
    expect(String(error)).toContain(`${String(setAsideCountMax)} times`);
    expect(String(error)).toContain(paths.setAside);
    expect(disk.mutations).toBe(before);
  });

  it("does not resume after a crash if its saved plan is corrupt", () => {
    const disk = grown();
    disk.crashAt = disk.mutations + 6;
    expect(() => replaceIdentity(disk, directory, plan)).toThrow(DiskCrash);
    const cut = disk.crash(createRandom(1), "kept");
    const { byteLength } = cut.bytesOf(paths.rejoinPlan);
    for (let at = 0; at < byteLength; at += 1) {
      const damaged = cut.restart();
      damaged.damage(paths.rejoinPlan, (bytes) => {
        bytes[at] = (bytes[at] ?? 0) ^ 1;
        return bytes;
      });
      const error = thrownBy(() => {
        finishIdentityReplacement(damaged, directory);
      });
      expect(error instanceof FatalError && error.exit).toBe(exitCode.dataRefused);
      expect(String(error)).toContain(paths.rejoinPlan);
    }
  });

  it("can be retried after a failure to archive the old log", () => {
    const disk = grown();
    const unmountLog = mountLog(disk);
    const error = thrownBy(() => replaceIdentity(disk, directory, plan));
    expect(error instanceof FatalError && error.exit).toBe(exitCode.temporary);
    expect(String(error)).toContain(`${paths.wal} cannot be set aside`);
    unmountLog();
    finishIdentityReplacement(disk, directory);
    expectAllOf(disk, place);
  });

  it("needs an operator to archive the old log if the log folder is a mount point", () => {
    const disk = grown();
    mountLog(disk);
    expect(() => replaceIdentity(disk, directory, plan)).toThrow(/move its content there manually/);
    for (const name of disk.list(paths.wal)) {
      disk.putFile(`${place}/wal/${name}`, disk.bytesOf(`${paths.wal}/${name}`));
      disk.deleteFile(`${paths.wal}/${name}`);
    }
    finishIdentityReplacement(disk, directory);
    expectAllOf(disk, place);
    expect(disk.list(directory)).toContain("wal");
    expect(readIdentity(disk, directory)).toEqual(plan.identity);
    expect(readBootstrapRecord(disk, directory)).toBeUndefined();
  });
});

describe("the file that marks a data directory as untrusted", () => {
  it("is not overwritten when the directory is marked again", () => {
    const disk = new MemoryDisk();
    prepareDataDirectory(disk, directory);
    expect(readSuspicion(disk, directory)).toBeUndefined();
    const first = { reason: "boot-regress", detail: "m2 says so" } as const;
    writeSuspicion(disk, directory, first);
    writeSuspicion(disk, directory, { reason: "state-diverged", detail: "later" });
    expect(readSuspicion(disk, directory)).toEqual(first);
    const { byteLength } = disk.bytesOf(paths.suspect);
    for (let at = 0; at < byteLength; at += 1) {
      const damaged = disk.restart();
      damaged.damage(paths.suspect, (bytes) => {
        bytes[at] = (bytes[at] ?? 0) ^ 1;
        return bytes;
      });
      expect(readSuspicion(damaged, directory)?.reason).toBe("mark-damaged");
    }
  });

  it("can be rewritten after a power cut at any point of the first write", () => {
    const whole = new MemoryDisk();
    prepareDataDirectory(whole, directory);
    const before = whole.mutations;
    const suspicion = { reason: "state-diverged", detail: "at 5" } as const;
    writeSuspicion(whole, directory, suspicion);
    expect(whole.mutations).toBeGreaterThan(before + 3);
    for (let call = before + 1; call <= whole.mutations; call += 1) {
      for (const style of crashStyles) {
        const disk = new MemoryDisk();
        prepareDataDirectory(disk, directory);
        disk.crashAt = call;
        expect(() => {
          writeSuspicion(disk, directory, suspicion);
        }).toThrow(DiskCrash);
        const after = disk.crash(createRandom(call), style);
        writeSuspicion(after, directory, suspicion);
        expect(readSuspicion(after, directory)).toEqual(suspicion);
      }
    }
  });
});
