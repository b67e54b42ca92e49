/**
 * Counts a master's work for one API call, in a separate real daemon: a cluster of one, one caller,
 * sequential calls. The daemon runs without optimizing compilers, which would remove different
 * allocations in each run, and with a heap so large that no garbage is collected. Its timers are
 * held during the calls. Otherwise, a slow machine would count more periodic work, such as the
 * check for findings, which allocates as much as 50 writes.
 */
import { fork, type ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { MasterClient } from "../../support/master-client.js";
import { eventually, freePorts } from "../../support/processes.js";
import { readIndexMetadata, readRouting } from "../bench-masters.js";
import type { WorkCounts } from "./budgets.js";

const mainFile = fileURLToPath(new URL("../../../dist/main.js", import.meta.url));
const probeFile = new URL("./probe.mjs", import.meta.url).href;
/** Flags that make allocations reproducible and countable. */
export const countingFlags: readonly string[] = [
  ...["--no-opt", "--no-maglev", "--no-memory-reducer", "--initial-old-space-size=1024"],
  ...["--min-semi-space-size=512", "--max-semi-space-size=512", "--import", probeFile],
];
const indicesCount = 20;
const callsCount = 300;
/** Time for the daemon to finish the work of earlier calls. */
const settleMs = 500;
/** The round that allocates least counts, because V8 compiles some functions late. */
const roundsCount = 2;
const attemptsCount = 6;
const startsWithinMs = 60_000;

type Order = "count" | "hold" | "finish" | "release";

interface Probed {
  readonly allocatedBytes: number;
  readonly encodes: number;
  readonly encodedBytes: number;
  readonly timers: number;
  readonly collections: number;
}

/** Counts reads and writes. */
export async function countApi(): Promise<WorkCounts> {
  const directory = mkdtempSync(join(tmpdir(), "quidditch-work-"));
  const [raftPort = 0, grpcPort = 0, httpPort = 0] = await freePorts(3);
  const args = [
    ...["--node-id", "m1", "--bind-addr", "127.0.0.1", "--data-dir", directory],
    ...["--raft-port", String(raftPort), "--grpc-port", String(grpcPort)],
    ...["--http-port", String(httpPort), "--log-level", "error", "--peers", ""],
  ];
  const execArgv = [...countingFlags];
  const daemon = fork(mainFile, args, { execArgv, stdio: ["ignore", "ignore", 2, "ipc"] });
  const client = new MasterClient(`127.0.0.1:${String(grpcPort)}`);
  const names = Array.from({ length: indicesCount }, (_, i) => `work-${String(i)}`);
  const create = async (): Promise<void> => {
    names.push(`work-${String(names.length)}`);
    await client.createIndex(names.at(-1) ?? "", { shards: 1 });
  };
  try {
    await eventually("it serves", () => client.state(), startsWithinMs);
    for (const name of names) await client.createIndex(name, { shards: 1 });
    // The leader marks the shards once, because there is no data node. That changes the state.
    const isMarked = async (): Promise<true | undefined> =>
      (await client.state()).status === "CLUSTER_STATUS_RED" || undefined;
    await eventually("the shards are marked", isMarked, startsWithinMs);
    return {
      ...(await countCalls(daemon, "GetClusterState", () => readRouting(client))),
      ...(await countCalls(daemon, "GetIndexMetadata", () => readIndexMetadata(client, "work-0"))),
      ...(await countCalls(daemon, "CreateIndex", create)),
    };
  } finally {
    client.close();
    daemon.kill("SIGKILL");
    rmSync(directory, { recursive: true, force: true });
  }
}

async function countCalls(
  daemon: ChildProcess,
  name: string,
  call: () => Promise<unknown>,
): Promise<WorkCounts> {
  const repeat = async (): Promise<void> => {
    for (let i = 0; i < callsCount; i += 1) await call();
  };
  await repeat();
  const rounds: WorkCounts[] = [];
  for (let attempt = 0; attempt < attemptsCount && rounds.length < roundsCount; attempt += 1) {
    await wait(settleMs);
    const before = await probe(daemon, "hold");
    await repeat();
    const after = await probe(daemon, "finish");
    await probe(daemon, "release");
    if (after.collections === before.collections) rounds.push(countsOf(name, before, after));
  }
  if (rounds.length < roundsCount) throw new Error(`${name}: too many rounds had a collection`);
  const bytesOf = (counts: WorkCounts): number => counts[`${name}: allocated bytes`] ?? 0;
  return rounds.reduce((least, one) => (bytesOf(one) < bytesOf(least) ? one : least));
}

function countsOf(name: string, before: Probed, after: Probed): WorkCounts {
  const each = (of: keyof Probed): number => (after[of] - before[of]) / callsCount;
  return {
    [`${name}: allocated bytes`]: each("allocatedBytes"),
    [`${name}: messages encoded`]: each("encodes"),
    [`${name}: their bytes`]: each("encodedBytes"),
    [`${name}: timers`]: each("timers"),
  };
}

/** Sends an order to probe.mjs, and returns what the process has counted so far. */
export function probe(daemon: ChildProcess, order: Order = "count"): Promise<Probed> {
  const counted = nextMessage<Probed>(daemon);
  daemon.send(order);
  return counted;
}

/** The next message of a process, which must not end before. */
export function nextMessage<Message>(daemon: ChildProcess): Promise<Message> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => {
      reject(new Error("the daemon has ended"));
    };
    daemon.once("exit", onExit);
    daemon.once("message", (message) => {
      daemon.off("exit", onExit);
      resolve(message as Message);
    });
  });
}
