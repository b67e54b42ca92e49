/** Tests snapshots and log compaction on full, slow and damaged disks. */
import { describe, expect, it } from "vitest";

import type { LogFields } from "../../../../../src/common/base/log.js";
import { snapshotRetryMs } from "../../../../../src/master/cluster/limits.js";
import type { MachineState } from "../../../../../src/master/cluster/machine/machine.js";
import { emptyMachineState } from "../../../../../src/master/cluster/machine/machine-codec.js";
import { Persistence } from "../../../../../src/master/cluster/raft-backend/persistence/persistence.js";
import { SnapshotStore } from "../../../../../src/master/storage/snapshot/snapshot-store.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { MemoryDisk } from "../../../../support/storage/memory-disk.js";

const founders = [{ memberId: 1, nodeId: "m1", address: "10.0.0.1:9300" }];

/** A member with ten entries more in each batch; its store never gets anything done. */
class PersistingMember {
  readonly disk = new MemoryDisk();
  readonly clock = new VirtualClock();
  readonly snapshots: SnapshotStore;
  readonly persistence: Persistence;
  readonly logged: LogFields[] = [];
  readonly errors: unknown[] = [];
  /** The position up to which the log was discarded on disk, and its compaction point in memory. */
  readonly truncated: number[] = [];
  readonly compacted: number[] = [];
  state: MachineState = emptyMachineState(founders);
  readonly onItems = (): void => undefined;

  readonly compactedTo: number[] = [];

  constructor(trailingEntries = 0) {
    const { disk, clock } = this;
    this.snapshots = new SnapshotStore({ disk, directory: "/snapshots", clusterUuid: "c" });
    const log = (fields: LogFields): void => {
      this.logged.push(fields);
    };
    const never = new Promise<never>(() => undefined);
    this.persistence = new Persistence(
      {
        clusterUuid: "c",
        store: { write: () => never, replaceAll: () => never },
        snapshots: this.snapshots,
        wal: { truncatePrefix: (logIndex) => this.truncated.push(logIndex) },
        policy: { entriesCount: 10, logBytes: 2 ** 30, trailingEntries },
        clock,
        log: { ...silentLogger, error: log, info: log },
        machine: this,
        onCompacted: ({ logIndex }, to) => {
          this.compacted.push(logIndex);
          this.compactedTo.push(to);
        },
        onError: (error) => this.errors.push(error),
      },
      { logIndex: 0, bytes: 0 },
      [],
    );
  }

  async applyTen(bytes = 100): Promise<void> {
    for (let n = 0; n < 10; n += 1) {
      const logIndex = this.state.logIndex + 1;
      this.state = { ...this.state, logIndex, term: 1 };
      const entry = { logIndex, term: 1, kind: "normal" as const, data: new Uint8Array(bytes) };
      this.persistence.onApplied(entry);
    }
    this.persistence.onBatchApplied();
    await settled();
  }

  /** Flips a bit in the newest snapshot, and returns its path. */
  damageNewest(): string {
    const path = `/snapshots/${this.snapshots.list()[0]?.id ?? ""}.snap`;
    this.disk.damage(path, (bytes) => {
      bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
      return bytes;
    });
    return path;
  }

  /** Returns the size of the newest snapshot as a peer receives it, or the error. */
  async fetch(): Promise<number | string> {
    const [newest] = this.snapshots.list();
    if (newest === undefined) return "none";
    let bytes = 0;
    try {
      for await (const piece of this.persistence.openForPeer(newest) ?? []) bytes += piece.length;
    } catch (thrown) {
      return String(thrown);
    } finally {
      await settled();
    }
    return bytes;
  }
}

/** All operations on an in-memory disk finish within a few iterations. */
async function settled(): Promise<void> {
  for (let turn = 0; turn < 10; turn += 1) {
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
}

describe("Raft snapshots", () => {
  it("compact the log once they are durable, even if writes to the state database hang", async () => {
    const scene = new PersistingMember();
    await scene.applyTen();
    await scene.applyTen();
    expect(scene).toMatchObject({ compacted: [10, 20], truncated: [10], errors: [] });
  });

  it.each([
    {
      name: "normally leave the configured number of recent entries in the log",
      bytes: 100,
      compactedTo: 5,
    },
    {
      name: "leave fewer recent entries in the log if the entries are large",
      bytes: 2 ** 20,
      compactedTo: 13,
    },
  ])("$name", async ({ bytes, compactedTo }) => {
    const scene = new PersistingMember(15);
    await scene.applyTen(bytes);
    await scene.applyTen(bytes);
    expect(scene.compactedTo.at(-1)).toBe(compactedTo);
  });

  it("are retried later, without a fatal error, if the disk is full", async () => {
    const scene = new PersistingMember();
    scene.disk.capacityBytes = 100;
    await scene.applyTen();
    await scene.applyTen();
    const complaints = scene.logged.filter(({ event }) => event === "snapshot-no-room");
    expect(complaints).toHaveLength(1);
    expect(scene).toMatchObject({ compacted: [], errors: [] });
    expect(scene.disk.paths).toEqual([]);
    scene.disk.capacityBytes = 2 ** 30;
    scene.clock.advanceSync(snapshotRetryMs);
    scene.persistence.onBatchApplied();
    await settled();
    expect(scene).toMatchObject({ compacted: [20], errors: [] });
  });

  it("are rewritten if they are found damaged when a peer fetches them", async () => {
    const scene = new PersistingMember();
    await scene.applyTen();
    await scene.applyTen();
    const whole = await scene.fetch();
    expect(whole).toBeGreaterThan(0);
    const name = scene.damageNewest();
    expect(await scene.fetch()).toContain(`${name} is damaged`);
    expect(scene.logged.map(({ event }) => event)).toContain("snapshot-damaged");
    expect(await scene.fetch()).toBe(whole);
    // Only the first snapshot was known to be good when the second was replaced.
    expect(scene).toMatchObject({ compacted: [10, 20, 20], truncated: [10], errors: [] });
  });

  it("are not rewritten during shutdown, even if they are found damaged", async () => {
    const scene = new PersistingMember();
    await scene.applyTen();
    scene.damageNewest();
    const { mutations } = scene.disk;
    // Its store never gets anything done.
    scene.persistence.close().catch(() => undefined);
    await settled();
    expect(await scene.fetch()).toContain("is damaged");
    expect(scene.disk.mutations).toBe(mutations);
  });
});
