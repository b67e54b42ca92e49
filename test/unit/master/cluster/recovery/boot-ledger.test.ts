/** Starts are counted, and a member that returns with an older copy of its disk is rejected. */
import { describe, expect, it } from "vitest";

import { FatalError, exitCode } from "../../../../../src/common/base/errors.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { BootLedger } from "../../../../../src/master/cluster/raft-backend/recovery/boot-ledger.js";
import { bootNoncesMax, bootPeersMax } from "../../../../../src/master/cluster/limits.js";
import {
  dataPaths,
  prepareDataDirectory,
} from "../../../../../src/master/storage/data-directory.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { crashStyles, DiskCrash, MemoryDisk } from "../../../../support/storage/memory-disk.js";

const directory = "/data";
const { boots } = dataPaths(directory);

function empty(): MemoryDisk {
  const disk = new MemoryDisk();
  prepareDataDirectory(disk, directory);
  return disk;
}

const errors: unknown[] = [];
const clock = new VirtualClock();

function open(disk: MemoryDisk, nonce = 1): BootLedger {
  const onError = (error: unknown): void => {
    errors.push(error);
  };
  return BootLedger.open(directory, nonce, { disk, clock, onError });
}

describe("a member's counter of process starts", () => {
  it("rises by one at each start, even after a power cut", () => {
    let disk = empty();
    const nonces: number[] = [];
    for (let count = 1; count <= bootNoncesMax + 3; count += 1) {
      nonces.unshift(count * 10);
      expect(open(disk, count * 10).own).toEqual({
        count,
        nonces: nonces.slice(0, bootNoncesMax),
      });
      disk = disk.crash(createRandom(count), "lost");
    }
  });

  it("does not reuse an earlier process's number, wherever a power cut interrupts the counter's update", () => {
    const whole = empty();
    open(whole);
    const before = whole.mutations;
    open(whole);
    for (let call = before + 1; call <= whole.mutations; call += 1) {
      for (const style of crashStyles) {
        const disk = empty();
        open(disk);
        disk.crashAt = call;
        expect(() => open(disk)).toThrow(DiskCrash);
        // The interrupted start never published its number, so the number may be reused.
        expect([2, 3]).toContain(open(disk.crash(createRandom(call), style)).own.count);
      }
    }
  });

  it("fails to load if any byte of its file is damaged", () => {
    const disk = empty();
    open(disk);
    const { byteLength } = disk.bytesOf(boots);
    for (let at = 0; at < byteLength; at += 1) {
      const damaged = disk.restart();
      damaged.damage(boots, (bytes) => {
        bytes[at] = (bytes[at] ?? 0) ^ 4;
        return bytes;
      });
      const before = damaged.mutations;
      expect(() => open(damaged)).toThrow(FatalError);
      expect(damaged.mutations).toBe(before);
    }
  });
});

describe("disk rollback detection (by counting each peer's restarts)", () => {
  it.each([
    ["accepts a peer that connects for the first time", [[5, 1]], true],
    ["accepts a peer that reconnects without a restart", [[5, 1], [5, 1]], true], // prettier-ignore
    ["accepts a peer that has restarted once", [[5, 1], [6, 2, 1]], true], // prettier-ignore
    ["accepts a peer that has restarted several times since its last connection", [[5, 1], [8, 4, 3, 2, 1]], true], // prettier-ignore
    ["accepts a peer that has had too many restarts to verify", [[5, 1], [9, 4, 3]], true], // prettier-ignore
    ["rejects a peer whose restart count has decreased", [[5, 1], [4, 2]], false], // prettier-ignore
    ["rejects a connection from a peer's previous process", [[5, 1], [6, 2, 1], [5, 1]], false], // prettier-ignore
    ["rejects a restarted peer whose restart count is unchanged", [[5, 1], [5, 2]], false], // prettier-ignore
    ["still rejects a rolled-back peer that restarts once more", [[5, 1], [5, 2], [6, 3, 2]], false], // prettier-ignore
    ["rejects a peer that has forgotten one of its restarts", [[5, 1], [8, 6, 5, 4, 3]], false], // prettier-ignore
    ["does not mistake a delayed handshake from a peer's previous process for a rollback", [[5, 1], [6, 2, 1], [5, 1], [6, 2, 1]], true], // prettier-ignore
    ["accepts a restarted peer despite a delayed handshake from its old process", [[5, 1], [6, 2, 1], [5, 1], [7, 3, 2, 1]], true], // prettier-ignore
    ["accepts a peer that reports no restart count", [[5, 1], [0, 2]], true], // prettier-ignore
    ["accepts a peer that reports its restart count for the first time", [[0, 1], [1, 2]], true], // prettier-ignore
  ] as const)("%s", async (_, starts, admitted) => {
    const disk = empty();
    const ledger = open(disk);
    const judged = starts.map(([count, ...nonces]) => ledger.admits(8, { count, nonces }));
    expect(judged.at(-1)).toBe(admitted);
    await ledger.close();

    // The same after a restart between any two of them, and from what is durable.
    let other = empty();
    let last = true;
    for (const [count, ...nonces] of starts) {
      const next = open(other);
      last = next.admits(8, { count, nonces });
      await next.close();
      other = other.crash(createRandom(1), "lost");
    }
    expect(last).toBe(admitted);
    expect(errors).toEqual([]);
  });

  it("tracks the restart count of each peer separately", () => {
    const ledger = open(empty());
    expect(ledger.admits(8, { count: 5, nonces: [1] })).toBe(true);
    expect(ledger.admits(9, { count: 1, nonces: [2] })).toBe(true);
    expect(ledger.admits(9, { count: 0, nonces: [2] })).toBe(true);
  });

  it("forgets the first peer that it recorded when it tracks too many peers", async () => {
    const disk = empty();
    const ledger = open(disk);
    for (let member = 1; member <= bootPeersMax + 1; member += 1) {
      expect(ledger.admits(member, { count: 5, nonces: [1] })).toBe(true);
    }
    await ledger.close();
    const next = open(disk.restart());
    expect(next.admits(1, { count: 1, nonces: [2] })).toBe(true);
    expect(next.admits(bootPeersMax + 1, { count: 1, nonces: [2] })).toBe(false);
  });

  it("reports a fatal error if it cannot save a restart count", async () => {
    const disk = empty();
    const ledger = open(disk);
    disk.failure = { mutation: disk.mutations + 2, code: "EIO" };
    expect(ledger.admits(8, { count: 5, nonces: [1] })).toBe(true);
    await ledger.close();
    const error = errors.pop();
    expect(error instanceof FatalError && error.exit).toBe(exitCode.temporary);
    expect(String(error)).toContain(boots);
  });
});
