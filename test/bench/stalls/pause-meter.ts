/** Collects the measurements of pause-probe.mjs from all masters. */
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

import { masterProgram } from "../../support/processes.js";
import type { Lifetime } from "../lifetime.js";

const probeFile = new URL("./pause-probe.mjs", import.meta.url).href;
/** A master is idle if it uses less than half of this time. */
const idleWindowMs = 10;
const idleWaitMsMax = 5_000;

interface Report {
  readonly longestMs: number;
  readonly totalMs: number;
}

export class PauseMeter {
  /** A program that starts the given one with the probe. */
  readonly program: string;
  readonly #sockets: Socket[] = [];

  constructor(lifetime: Lifetime, program: string = masterProgram) {
    const directory = mkdtempSync(join(tmpdir(), "quidditch-bench-stalls-"));
    const path = join(directory, "pauses");
    this.program = join(directory, "master");
    const variables = `PAUSE_SOCKET='${path}' NODE_OPTIONS='--import=${probeFile}'`;
    const script = `#!/bin/sh\nexport ${variables}\nexec '${program}' "$@"\n`;
    writeFileSync(this.program, script, { mode: 0o755 });
    const server = createServer((socket) => this.#sockets.push(socket)).listen(path);
    const close = (): void => {
      server.close();
      for (const socket of this.#sockets) socket.destroy();
      rmSync(directory, { recursive: true, force: true });
    };
    lifetime.add({ close, killNow: close });
  }

  get mastersCount(): number {
    return this.#sockets.length;
  }

  /**
   * Waits until all masters are idle, so that work after a response counts for its request. Returns
   * the longest pause of any master since the previous call.
   *
   * @throws Error if a master has exited
   */
  async longestPauseMs(): Promise<number> {
    const endMs = performance.now() + idleWaitMsMax;
    let longestMs = 0;
    for (;;) {
      const reports = await Promise.all(this.#sockets.map(reportOf));
      longestMs = Math.max(longestMs, ...reports.map((report) => report.longestMs));
      const isIdle = reports.every(({ totalMs }) => totalMs < idleWindowMs / 2);
      if (isIdle || performance.now() > endMs) return longestMs;
      await pause(idleWindowMs);
    }
  }
}

async function reportOf(socket: Socket): Promise<Report> {
  const exited = new AbortController();
  const abort = (): void => {
    exited.abort(new Error("a master has exited"));
  };
  if (socket.closed) abort();
  socket.once("close", abort).write("?");
  const [line] = (await once(socket, "data", { signal: exited.signal })) as [Buffer];
  socket.off("close", abort);
  return JSON.parse(line.toString()) as Report;
}
