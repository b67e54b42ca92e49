/**
 * A member that cannot be opened lets go of everything it had opened, so that the same process can
 * say why, and try again; and a disk that fails while a snapshot arrives ends the process.
 */
import { describe, expect, it } from "vitest";
import { exitCode, type FatalError } from "../../../../../src/common/base/errors.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { bootstrapProbeIntervalMs } from "../../../../../src/master/cluster/limits.js";
import type {
  MemberOptions,
  OpenDeps,
} from "../../../../../src/master/cluster/raft-backend/member-options.js";
import { RaftMember } from "../../../../../src/master/cluster/raft-backend/raft-member.js";
import { SnapshotReceiver } from "../../../../../src/master/cluster/raft-backend/persistence/snapshots.js";
import type { SnapshotMessage } from "../../../../../src/master/raft/types.js";
import { dataPaths } from "../../../../../src/master/storage/data-directory.js";
import { SnapshotStore } from "../../../../../src/master/storage/snapshot/snapshot-store.js";
import { openInlineWal } from "../../../../../src/master/storage/wal/wal.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { FakeTransport } from "../../../../support/cluster/fake-transport.js";
import { MemoryNetwork } from "../../../../support/cluster/memory-network.js";
import { ProcessLoop } from "../../../../support/cluster/process-loop.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { MemoryDisk } from "../../../../support/storage/memory-disk.js";
import { memoryKeyValue } from "../../../../support/storage/memory-key-value.js";

const dataDir = "/data";
const address = "10.0.0.1:9300";

const options: MemberOptions = {
  nodeId: "m1",
  dataDir,
  listenAddress: address,
  peerAddress: address,
  grpcAddress: "10.0.0.1:9301",
  peers: [],
  clusterUuid: undefined,
  join: false,
  tickMs: 100,
  electionTimeoutTicks: 10,
  appendEntriesCountMax: 100,
  walSegmentBytes: 64 * 1024,
  diskLowBytes: 1024,
  snapshot: { entriesCount: 1000, logBytes: 2 ** 30 },
};

function depsOn(disk: MemoryDisk, clock = new VirtualClock()): OpenDeps {
  const random = createRandom(3);
  const lane = new ProcessLoop(clock);
  const network = new MemoryNetwork();
  return {
    disk,
    clock: lane.clock,
    random,
    logger: silentLogger,
    soon: lane.soon,
    newId: () => random.uint32() + 1,
    newUuid: () => "u".repeat(22),
    newClusterUuid: () => "cluster-1",
    onFatal: (error) => {
      throw error;
    },
    openKeyValue: memoryKeyValue(disk),
    openWal: async (walOptions) => {
      await Promise.resolve();
      const wal = { ...walOptions, snapshot: walOptions.snapshot, schedule: lane.soon };
      return openInlineWal({ ...wal, disk, monotonicMs: () => 0 });
    },
    createTransport: (transport, handlers) =>
      new FakeTransport(transport, handlers, { network, loop: lane, machineIndex: 0 }),
  };
}

/** Starts the member, lets it join, and stops it; returns its disk. */
async function lifeOn(disk: MemoryDisk): Promise<void> {
  const clock = new VirtualClock();
  const member = await RaftMember.open(options, depsOn(disk, clock));
  try {
    await member.listen();
    const progress = { isOver: false };
    const joining = member.join().finally(() => {
      progress.isOver = true;
    });
    joining.catch(() => undefined);
    while (!progress.isOver) {
      clock.advanceSync(bootstrapProbeIntervalMs);
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
    }
    await joining;
  } finally {
    await member.close();
  }
}

async function formed(): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await lifeOn(disk);
  expect(disk.openFileCount).toBe(0);
  return disk;
}

function damage(disk: MemoryDisk, path: string): void {
  disk.damage(path, (bytes) => {
    bytes[30] = (bytes[30] ?? 0) ^ 1;
    return bytes;
  });
}

describe("a member that fails to start", () => {
  it("releases its data directory lock if its identity file is damaged", async () => {
    const disk = await formed();
    damage(disk, dataPaths(dataDir).identity);
    const deps = depsOn(disk);
    for (let attempt = 0; attempt < 2; attempt += 1) {
      await expect(RaftMember.open(options, deps)).rejects.toThrow(/identity file .* is damaged/);
      expect(disk.openFileCount).toBe(0);
    }
  });

  it("closes its state database if its log is damaged", async () => {
    const disk = await formed();
    const segment = disk.paths.find((path) => path.endsWith(".wal")) ?? "";
    damage(disk, segment);
    const deps = depsOn(disk);
    for (let attempt = 0; attempt < 2; attempt += 1) {
      const member = await RaftMember.open(options, deps);
      await member.listen();
      await expect(member.join()).rejects.toMatchObject({ exit: exitCode.dataRefused });
      await member.close();
      expect(disk.openFileCount).toBe(0);
    }
  });
});

describe("a member whose disk fills up during startup or shutdown", () => {
  it.each([
    ["its first run", (): MemoryDisk => new MemoryDisk()],
    ["a later run", formed],
  ] as const)("exits with a retryable error on %s", async (_, prepare) => {
    const before = await prepare();
    const whole = before.restart();
    await lifeOn(whole);
    expect(whole.mutations).toBeGreaterThan(40);
    const wentOn: string[] = [];
    for (let mutation = 1; mutation <= whole.mutations; mutation += 1) {
      const disk = before.restart();
      disk.failure = { mutation, code: "ENOSPC" };
      disk.onMutation = (call, path) => {
        if (disk.mutations === mutation) wentOn.push(`${call} ${path}`);
      };
      const ended: unknown = await lifeOn(disk).catch((thrown: unknown) => thrown);
      if (ended !== undefined) {
        const message = expect.stringMatching(/ \/data.*: .*, then (re)?start/) as string;
        const call = wentOn.pop();
        expect([call, ended]).toMatchObject([call, { exit: exitCode.temporary, message }]);
      }
      await lifeOn(disk.restart());
    }
    // A state store that cannot be opened is rebuilt.
    expect(wentOn.filter((call) => !/^sync \/data\/state\/gen-\d+\/batches$/.test(call))).toEqual(
      [],
    );
  });
});

describe("a disk error during a snapshot download", () => {
  it("makes the member exit with status 75 without leaking a file handle", async () => {
    const disk = new MemoryDisk();
    const store = { disk, directory: "/data/snapshots", clusterUuid: "cluster-1" };
    const snapshots = new SnapshotStore(store);
    const fatal: FatalError[] = [];
    const ended = new Promise<void>((resolve) => {
      disk.failure = { mutation: disk.mutations + 2, code: "EIO" };
      const receiver = new SnapshotReceiver({
        snapshots,
        logger: silentLogger,
        founders: [],
        pause: () => Promise.resolve(),
        transport: {
          fetchSnapshot: async function* () {
            yield await Promise.resolve(new Uint8Array(600));
          },
        },
        install: () => {
          throw new Error("nothing arrived");
        },
        onFatal: (error) => {
          fatal.push(error);
          resolve();
        },
      });
      const membership = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [] };
      const snapshot = { logIndex: 9, term: 2, membership: { ...membership, autoLeave: false } };
      receiver.onOffered({ snapshot, from: 2 } as unknown as SnapshotMessage);
    });
    await ended;
    expect(fatal.map(({ exit }) => exit)).toEqual([exitCode.temporary]);
    expect(disk.openFileCount).toBe(0);
  });
});
