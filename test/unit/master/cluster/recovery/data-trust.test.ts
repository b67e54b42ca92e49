/**
 * Tests the check of a data directory at startup, and an identity change interrupted at any point.
 */
import { describe, expect, it } from "vitest";

import { FatalError, exitCode } from "../../../../../src/common/base/errors.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import {
  healDirectory,
  markSuspectTail,
  openDataDirectory,
  type OpenedDirectory,
} from "../../../../../src/master/cluster/raft-backend/recovery/data-trust.js";
import { healingProbeIntervalMs } from "../../../../../src/master/cluster/limits.js";
import type { MemberOptions } from "../../../../../src/master/cluster/raft-backend/member-options.js";
import {
  dataPaths,
  prepareDataDirectory,
  readIdentity,
  writeBootstrapRecord,
  writeIdentity,
} from "../../../../../src/master/storage/data-directory.js";
import { writeSmallFile } from "../../../../../src/master/storage/small-file.js";
import { readSuspicion, writeSuspicion } from "../../../../../src/master/storage/set-aside.js";
import type { PeerProbeResponse } from "../../../../../src/master/peers/types.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { crashStyles, DiskCrash, MemoryDisk } from "../../../../support/storage/memory-disk.js";

const dataDir = "/data";
const paths = dataPaths(dataDir);
const addresses = ["m1:1", "m2:1", "m3:1"];
const options = {
  nodeId: "m1",
  dataDir,
  peerAddress: "m1:1",
  peers: addresses,
} as unknown as MemberOptions;
const members = addresses.map((address, at) => ({
  memberId: at + 1,
  nodeId: `m${String(at + 1)}`,
  address,
  suffrage: "voter" as const,
}));

function take(disk: MemoryDisk, given: MemberOptions = options): OpenedDirectory {
  return openDataDirectory(given, 5, {
    disk,
    clock: new VirtualClock(),
    logger: silentLogger,
    newId: () => 1,
    onFatal: (error) => {
      throw error;
    },
  });
}

async function heal(disk: MemoryDisk, { identity, suspicion }: OpenedDirectory): Promise<void> {
  if (suspicion === undefined) throw new Error("only who is not trusted heals");
  let id = 100 + identity.memberId;
  const clock = new VirtualClock();
  const answer: Omit<PeerProbeResponse, "memberId" | "nodeId"> = {
    nonce: 2,
    peers: [],
    joining: false,
    replaces: undefined,
    bootstrapRecord: { clusterUuid: "c", members },
    members,
    removed: [],
    leaderEpoch: 3,
    wantedClusterUuid: undefined,
    leavesIfInvited: false,
  };
  const healing = healDirectory({ identity, suspicion, nonce: 1 }, options, {
    disk,
    clock,
    logger: silentLogger,
    newId: () => (id += 1),
    onFatal: () => undefined,
    transport: {
      probe: (address) => {
        const nodeId = address.slice(0, 2);
        return Promise.resolve({ ...answer, nodeId, memberId: Number(nodeId.slice(1)) });
      },
      administer: () => Promise.reject(new Error("nobody asks yet")),
    },
    signal: new AbortController().signal,
  });
  const progress = { isOver: false };
  const end = (): void => {
    progress.isOver = true;
  };
  healing.then(end, end);
  while (!progress.isOver) {
    clock.advanceSync(healingProbeIntervalMs);
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
  await healing;
}

function formed(founders = members): MemoryDisk {
  const disk = new MemoryDisk();
  prepareDataDirectory(disk, dataDir);
  writeIdentity(disk, dataDir, { memberId: 1, nodeId: "m1", createdMs: 1 });
  writeBootstrapRecord(disk, dataDir, {
    clusterUuid: "c",
    members: founders.map(({ memberId: id, nodeId, address }) => ({
      memberId: id,
      nodeId,
      address,
    })),
  });
  return disk;
}

function thrownBy(work: () => unknown): unknown {
  try {
    work();
  } catch (error) {
    return error;
  }
  throw new Error("nothing was thrown");
}

const marked = { reason: "boot-regress", detail: "m2 says so" } as const;

describe("opening a data directory", () => {
  it("initializes an empty directory with a member ID and a restart counter", () => {
    const disk = new MemoryDisk();
    prepareDataDirectory(disk, dataDir);
    expect(take(disk)).toMatchObject({
      identity: { memberId: 1 },
      boot: { count: 1, nonces: [5] },
    });
    expect(take(disk.restart()).boot.count).toBe(2);
  });

  it("writes nothing if the directory is marked as untrusted", () => {
    const disk = formed();
    writeSuspicion(disk, dataDir, marked);
    const before = disk.mutations;
    expect(take(disk)).toMatchObject({ suspicion: marked, ledger: undefined });
    expect(disk.mutations).toBe(before);
  });

  it("fails if the directory is marked as untrusted and there is no peer to recover from", () => {
    const disk = formed(members.slice(0, 1));
    writeSuspicion(disk, dataDir, marked);
    const before = disk.mutations;
    const error = thrownBy(() => take(disk, { ...options, peers: [] }));
    expect(error instanceof FatalError && error.exit).toBe(exitCode.dataRefused);
    expect(String(error)).toMatch(/boot-regress/);
    expect(disk.mutations).toBe(before);
  });

  it("recreates a corrupt restart-count file if the member has no peers", () => {
    const disk = formed(members.slice(0, 1));
    const alone = { ...options, peers: [] };
    take(disk, alone);
    expect(take(disk, alone).boot.count).toBe(2);
    disk.damage(paths.boots, (bytes) => bytes.slice(0, 30));
    expect(take(disk, alone)).toMatchObject({ boot: { count: 1 }, suspicion: undefined });
    expect(take(disk, alone).boot.count).toBe(2);
  });

  it("fails if a newer release wrote the restart-count file", () => {
    const disk = formed();
    take(disk);
    const boots = disk.bytesOf(paths.boots);
    const newer = { name: "boots", version: 2, remedy: "none" };
    writeSmallFile(disk, paths.boots, newer, { count: 7 });
    const error = thrownBy(() => take(disk));
    expect(error instanceof FatalError && error.exit).toBe(exitCode.dataRefused);
    expect(String(error)).toContain("start the newer program");
    expect(readSuspicion(disk, dataDir)).toBeUndefined();
    disk.putFile(paths.boots, boots);
    expect(take(disk).boot.count).toBe(2);
  });

  it("detects a corrupt restart-count file even if the previous startup crashed midway", () => {
    const harmed = (): MemoryDisk => {
      const disk = formed();
      take(disk);
      disk.damage(paths.boots, (bytes) => bytes.slice(0, 30));
      return disk;
    };
    const whole = harmed();
    const before = whole.mutations;
    expect(take(whole).suspicion?.reason).toBe("boots-damaged");
    expect(whole.mutations).toBeGreaterThan(before);
    for (let call = before + 1; call <= whole.mutations; call += 1) {
      for (const style of crashStyles) {
        const disk = harmed();
        disk.crashAt = call;
        expect(() => take(disk)).toThrow(DiskCrash);
        const after = take(disk.crash(createRandom(call), style));
        expect(after.suspicion?.reason).toBe("boots-damaged");
        expect(after.boot.count).toBe(0);
      }
    }
  });

  it("recreates a corrupt restart-count file during a disaster recovery", () => {
    const disk = new MemoryDisk();
    disk.makeDirectory(dataDir);
    writeIdentity(disk, dataDir, { memberId: 9, nodeId: "m1", createdMs: 0, revives: "old" });
    take(disk);
    disk.damage(paths.boots, (bytes) => bytes.slice(0, 30));
    expect(take(disk)).toMatchObject({ suspicion: undefined, boot: { count: 1 } });
  });

  it("schedules no automatic repair for errors other than a damaged log tail", () => {
    const disk = formed();
    const taken = take(disk);
    const other = new FatalError(exitCode.dataRefused, "a flipped byte", { decision: "refuse" });
    expect(markSuspectTail(other, taken, { options, disk })).toBeUndefined();
    expect(markSuspectTail(new Error("bug"), taken, { options, disk })).toBeUndefined();
    expect(readSuspicion(disk, dataDir)).toBeUndefined();
  });
});

describe("resetting a possibly damaged data directory", () => {
  it("switches to a new member ID atomically, wherever a crash occurs", async () => {
    const harmed = (): MemoryDisk => {
      const disk = formed();
      take(disk);
      disk.putFile(`${paths.wal}/1.wal`, Uint8Array.of(1));
      writeSuspicion(disk, dataDir, marked);
      return disk;
    };
    const whole = harmed();
    const before = whole.mutations;
    await heal(whole, take(whole));
    const found = { old: 0, reborn: 0 };
    for (let call = before + 1; call <= whole.mutations; call += 1) {
      for (const style of crashStyles) {
        const disk = harmed();
        const taken = take(disk);
        disk.crashAt = call;
        await expect(heal(disk, taken)).rejects.toThrow(DiskCrash);
        let after = disk.crash(createRandom(call), style);
        let again = take(after);
        if (again.identity.memberId === 1) {
          found.old += 1;
          expect(again.suspicion).toEqual(marked);
          await heal(after, again);
          again = take(after);
        } else found.reborn += 1;
        expect(again.suspicion).toBeUndefined();
        expect(again.identity.replaces).toEqual({
          memberId: 1,
          reason: "boot-regress",
          clusterUuid: "c",
          addresses: ["m2:1", "m3:1"],
        });
        expect(again.boot.count).toBe(1);
        const [place = ""] = after.list(paths.setAside);
        expect(after.list(paths.setAside)).toHaveLength(1);
        expect(after.bytesOf(`${paths.setAside}/${place}/wal/1.wal`)[0]).toBe(1);
        after = after.crash(createRandom(call), "lost");
        expect(readIdentity(after, dataDir)).toEqual(again.identity);
      }
    }
    expect(Math.min(found.old, found.reborn)).toBeGreaterThan(0);
  });

  it("remembers the original member ID even after a second reset", async () => {
    const disk = formed();
    writeSuspicion(disk, dataDir, marked);
    await heal(disk, take(disk));
    const reborn = take(disk);
    expect(reborn.suspicion).toBeUndefined();
    disk.damage(paths.boots, (bytes) => bytes.slice(0, 30));
    const harmed = take(disk);
    expect(harmed.suspicion?.reason).toBe("boots-damaged");
    await heal(disk, harmed);
    const last = take(disk).identity;
    expect(last.memberId).not.toBe(reborn.identity.memberId);
    expect(last.replaces?.memberId).toBe(1);
    expect(disk.list(paths.setAside)).toHaveLength(2);
  });
});
