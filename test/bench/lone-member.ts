/**
 * One real member - log with its syncs, state store, snapshots - without servers or data nodes
 * around it. Runs as a separate process (`fork`): opens the given data directory, reports how long
 * that took, and then starts the requested number of copies, one after the other.
 */
import { fileURLToPath } from "node:url";

import { assert, assertDefined } from "../../src/common/base/assert.js";
import type { ControlPlane } from "../../src/master/cluster/control-plane.js";
import { RaftMember } from "../../src/master/cluster/raft-backend/raft-member.js";
import {
  randomClusterUuid,
  randomId,
  randomShortUuid,
  systemRandom,
} from "../../src/common/host/entropy.js";
import { systemClock } from "../../src/common/host/system-clock.js";
import { createDisk } from "../../src/master/storage/disk.js";
import { silentLogger } from "../support/cluster/silent-logger.js";
import { eventually } from "../support/processes.js";
import { beginningCopies } from "./large-cluster.js";

/** Message to the parent process: the time to open, or the durations of starts. */
export type MemberReport = Opened | { readonly tookMs: readonly number[] };

/** Elapsed time and processor time for opening the directory. */
export interface Opened {
  readonly openedMs: number;
  readonly processorMs: number;
}

/** Opens a cluster of one; resolves when it leads. */
export async function openLoneMember(dataDir: string): Promise<RaftMember> {
  const address = "127.0.0.1:0";
  const member = await RaftMember.open(
    {
      nodeId: "m1",
      dataDir,
      listenAddress: address,
      peerAddress: address,
      grpcAddress: address,
      peers: [],
      clusterUuid: undefined,
      join: false,
      tickMs: 100,
      electionTimeoutTicks: 10,
      appendEntriesCountMax: 100,
      walSegmentBytes: 64 * 2 ** 20,
      diskLowBytes: 2 ** 20,
      snapshot: { entriesCount: 10_000, logBytes: 64 * 2 ** 20 },
    },
    {
      disk: createDisk(),
      clock: systemClock,
      random: systemRandom(),
      logger: silentLogger,
      newId: randomId,
      newUuid: randomShortUuid,
      newClusterUuid: randomClusterUuid,
      soon: (callback) => {
        setImmediate(callback);
      },
      onFatal: (error) => {
        throw error;
      },
    },
  );
  await member.listen();
  await member.join();
  const { controlPlane } = member;
  await eventually("it leads", () => (controlPlane.leader().isSelf ? true : undefined));
  return member;
}

async function run(dataDir: string): Promise<void> {
  const beganMs = performance.now();
  const { controlPlane } = await openLoneMember(dataDir);
  const { user, system } = process.cpuUsage();
  report({ openedMs: performance.now() - beganMs, processorMs: (user + system) / 1_000 });
  const startOne = copyStarter(controlPlane);
  process.on("message", (count: number) => {
    const startAll = async (): Promise<void> => {
      const tookMs: number[] = [];
      while (tookMs.length < count) tookMs.push(await startOne());
      report({ tookMs });
    };
    startAll().catch((thrown: unknown) => {
      throw thrown;
    });
  });
}

/** Returns a function that starts the next initializing copy and returns the duration. */
export function copyStarter(controlPlane: ControlPlane): () => Promise<number> {
  const copies = beginningCopies(controlPlane.local().state);
  return async () => {
    const next = copies.next();
    const found = assertDefined(next.done === true ? undefined : next.value, "copies are left");
    const { indexName, indexUuid, shard, copy } = found;
    const { number, primaryTerm } = shard;
    const { allocationId } = copy;
    const item = { indexName, indexUuid, shard: number, primaryTerm, allocationId };
    const startedMs = performance.now();
    const command = { kind: "shard.started", items: [item] } as const;
    const { result } = await controlPlane.propose(command, { deadlineMs: undefined, origin: "" });
    const tookMs = performance.now() - startedMs;
    assert(result.ok && result.items.every(({ ok }) => ok), "the copy starts");
    return tookMs;
  };
}

function report(message: MemberReport): void {
  process.send?.(message);
}

const [, program, dataDir] = process.argv;
if (program === fileURLToPath(import.meta.url)) {
  await run(assertDefined(dataDir, "a data directory is named"));
}
