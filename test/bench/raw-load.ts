/**
 * Runs a client with prepared requests as a separate process: ours, or the one in `LOAD_CLIENT`,
 * which takes the same arguments and prints the same line.
 */
import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";

import type { Lifetime } from "./lifetime.js";
import { loadProgram } from "./programs.js";
import { endedChildrenMs, processorMs } from "./processor-time.js";
import type { RawLoad } from "./raw-client.js";
import type { GiveTurn } from "./turns.js";

const ownClient = fileURLToPath(new URL("./raw-client.ts", import.meta.url));

/** One load of one method. */
export interface RawCalls {
  readonly address: string;
  readonly method: string;
  readonly request: Uint8Array;
  readonly callersCount: number;
  readonly connectionsCount: number;
  readonly seconds: number;
  /** The folder with the files of a certificate; absent = plain text. The own client alone has TLS. */
  readonly certificate?: string;
}

/** The client's results, and the cost of each call. */
export interface RawResult extends RawLoad {
  readonly clientUs: number;
  readonly serversUs: number;
}

/** Owner of the client process. With `giveTurn`, our client pauses after each slice of its load. */
interface Owner {
  readonly lifetime: Lifetime;
  readonly giveTurn?: GiveTurn;
}

/** Names the client that is used. */
export function rawClientName(): string {
  return loadProgram ?? "the project's own";
}

/**
 * `pids` are the server processes.
 * @throws Error if a call has failed. An error is faster than a response, and would raise the rate.
 */
export async function runRawLoad(
  owner: Owner,
  calls: RawCalls,
  pids: readonly number[],
): Promise<RawResult> {
  await owner.giveTurn?.();
  const before = { client: endedChildrenMs(), servers: processorMs(pids) };
  const text = await outputOf(owner, [
    ...[calls.address, calls.method, Buffer.from(calls.request).toString("hex")],
    ...[calls.callersCount, calls.connectionsCount, calls.seconds].map(String),
    ...(calls.certificate === undefined ? [] : [calls.certificate]),
  ]);
  const load = JSON.parse(text) as RawLoad;
  if (load.bad > 0) {
    throw new Error(`${String(load.bad)} calls of ${calls.method} on ${calls.address} failed`);
  }
  const callsCount = load.calls ?? load.rps * calls.seconds;
  const perCallUs = (ms: number): number => (ms * 1000) / Math.max(1, callsCount);
  return {
    ...load,
    clientUs: perCallUs(endedChildrenMs() - before.client),
    serversUs: perCallUs(processorMs(pids) - before.servers),
  };
}

function outputOf({ lifetime, giveTurn }: Owner, args: readonly string[]): Promise<string> {
  const [program, all] =
    loadProgram === undefined
      ? [process.execPath, [...process.execArgv, ownClient, ...args]]
      : [loadProgram, args];
  const channel = giveTurn === undefined ? "ignore" : "ipc";
  const child = spawn(program, all, { stdio: ["ignore", "pipe", "inherit", channel] });
  const kill = (): void => {
    child.kill("SIGKILL");
  };
  lifetime.add({ close: kill, killNow: kill });
  return new Promise((resolve, reject) => {
    let text = "";
    child.stdout?.setEncoding("utf8").on("data", (part: string) => {
      text += part;
    });
    child.on("message", () => {
      giveTurn?.().then(() => child.send("continue"), reject);
    });
    child.on("error", reject);
    child.on("close", (code) => {
      if (code === 0) resolve(text);
      else reject(new Error(`${program} ended with ${String(code)}`));
    });
  });
}
