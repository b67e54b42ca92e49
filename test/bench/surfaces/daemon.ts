/**
 * Starts a real daemon as the only master of a large cluster, with all its data nodes, in separate
 * processes. Also reports the delays of the daemon's main thread.
 */
import { fork, type ChildProcess } from "node:child_process";
import { existsSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { setPriority, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { assertDefined } from "../../../src/common/base/assert.js";
import { AllocationClient } from "../../support/allocation-client.js";
import { eventually, freePorts } from "../../support/processes.js";
import { nodeFlagsOf } from "../../support/tooling/launcher-flags.js";
import type { Run } from "../compare.js";
import { fillWith } from "../scale.js";
import { surfacesState, withFullHistory } from "./large-state.js";

const ownDist = fileURLToPath(new URL("../../../dist", import.meta.url));
const probeFile = new URL("./loop-probe.mjs", import.meta.url).href;
const nodesProgram = fileURLToPath(new URL("./data-nodes.ts", import.meta.url));
const writerProgram = fileURLToPath(new URL("./writer.ts", import.meta.url));
const usersProgram = fileURLToPath(new URL("./users.ts", import.meta.url));
/** Nodes report their copies a few at a time, which is slow on a busy machine. */
const readyWithinMs = 90_000;
const readyLookMs = 2_000;
/**
 * Real readers run on other machines, so here they get only spare processor time. Data nodes keep
 * their priority, because pending calls to them would age in the master's heap.
 */
const readersPriority = 19;
/**
 * Readers do not use the disk, and a shared disk may delay writes in some rounds only. So the
 * master's files are in memory if Linux supports that.
 */
const memoryDisk = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();

/** Figures of the main thread since the previous report. */
export interface LoopReport {
  /** The 99.9th percentile of the event loop delay. */
  readonly delayMs: number;
  readonly longestMs: number;
  /** Processor time of each turn. */
  readonly turnsMs: readonly number[];
}

/** The running daemon and its clients. */
export interface Daemon {
  readonly pid: number;
  readonly grpcAddress: string;
  readonly httpUrl: string;
  readonly loop: () => Promise<LoopReport>;
  /** Writes for the given number of ms, and reports the duration of each write. */
  readonly writer: ChildProcess;
  /** The readers, which have not started reading yet. */
  readonly users: ChildProcess;
}

/**
 * Starts everything and waits until each node has reported its copies. `probes`: modules that the
 * daemon loads before its own code; `loop` needs that of the main loop, which wakes every ms.
 */
export async function startDaemon(
  run: Run,
  nodesCount: number,
  probes: readonly string[] = [probeFile],
): Promise<Daemon> {
  run.say(`starting ${String(nodesCount)} data nodes`);
  const nodes = started(run, fork(nodesProgram, [String(nodesCount)]));
  const { port } = await told<{ readonly port: number }>(nodes);
  run.say("filling a master with their copies");
  const dataDir = await fillWith(run, withFullHistory(surfacesState(nodesCount, port)), memoryDisk);
  const [raftPort = 0, grpcPort = 0, httpPort = 0] = await freePorts(3);
  const args = [
    ...["--node-id", "m1", "--bind-addr", "127.0.0.1", "--data-dir", dataDir, "--peers", ""],
    ...["--raft-port", String(raftPort), "--grpc-port", String(grpcPort)],
    ...["--http-port", String(httpPort), "--log-level", "error"],
  ];
  const dist = run.build === undefined ? ownDist : join(run.build, "dist");
  const daemon = started(
    run,
    fork(join(dist, "main.js"), args, {
      execArgv: [
        ...nodeFlagsOf(join(dist, "quidditch-master")),
        ...probes.flatMap((file) => ["--import", file]),
      ],
      env: { UV_THREADPOOL_SIZE: "16" },
      stdio: ["ignore", "ignore", 2, "ipc"],
    }),
  );
  const grpcAddress = `127.0.0.1:${String(grpcPort)}`;
  nodes.send(grpcAddress);
  run.say("waiting until each node has said what it holds");
  await allReady(grpcAddress, nodesCount);
  const httpUrl = `http://127.0.0.1:${String(httpPort)}`;
  return {
    pid: assertDefined(daemon.pid, "it runs"),
    grpcAddress,
    httpUrl,
    loop: () => {
      const answer = told<LoopReport>(daemon);
      daemon.send("report");
      return answer;
    },
    writer: started(run, fork(writerProgram, [grpcAddress])),
    users: withPriority(readersPriority, started(run, fork(usersProgram, [httpUrl, grpcAddress]))),
  };
}

async function allReady(grpcAddress: string, nodesCount: number): Promise<void> {
  const client = new AllocationClient(grpcAddress);
  const isReady = async (): Promise<true | undefined> => {
    // Listing all nodes costs as much as handling several reports.
    await pause(readyLookMs);
    return (await client.readyNodesCount()) === nodesCount ? true : undefined;
  };
  try {
    await eventually("all nodes are ready", isReady, readyWithinMs);
  } catch (thrown) {
    const text = "the machine is too busy to measure anything: the master cannot keep its nodes";
    throw new Error(text, { cause: thrown });
  } finally {
    client.close();
  }
}

function started({ lifetime }: Run, child: ChildProcess): ChildProcess {
  const kill = (): void => {
    child.kill("SIGKILL");
  };
  lifetime.add({ close: kill, killNow: kill });
  return child;
}

function withPriority(priority: number, child: ChildProcess): ChildProcess {
  setPriority(assertDefined(child.pid, "it runs"), priority);
  return child;
}

/** The next message of a program. */
export function told<Message>(child: ChildProcess): Promise<Message> {
  return new Promise((resolve, reject) => {
    const onExit = (code: number | null): void => {
      reject(new Error(`${child.spawnfile} ${child.spawnargs.join(" ")} ended: ${String(code)}`));
    };
    child.once("exit", onExit);
    child.once("message", (message) => {
      child.off("exit", onExit);
      resolve(message as Message);
    });
  });
}
