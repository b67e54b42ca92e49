/** Runs the demo of `npm start`, a local cluster of masters and data nodes, as a child process. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { onTestFinished } from "vitest";

import { type DemoPlan, makePlan, planFile } from "../../src/tools/demo/plan.js";
import { eventually, freePorts } from "./processes.js";

const demoScript = join(import.meta.dirname, "../../dist/tools/demo/main.js");

/** Chooses the ports of a demo. Avoids the default ports, which another test could be using. */
export function planWithFreePorts(masterCount: number, nodeCount: number): Promise<DemoPlan> {
  // `makePlan` calls `anyFree` only if a default port is taken, so report all of them as taken.
  const isFree = (): Promise<boolean> => Promise.resolve(false);
  const anyFree = async (): Promise<number> => (await freePorts(1))[0] ?? 0;
  return makePlan({ mode: "raft", masters: masterCount, nodes: nodeCount }, { isFree, anyFree });
}

/** A demo in a temporary directory. Runs from construction until the test ends. */
export class RunningDemo {
  readonly directory: string = mkdtempSync(join(tmpdir(), "quidditch-demo-"));
  readonly exitStatus: Promise<number | null>;
  readonly #child: ChildProcess;
  /** Standard output and standard error so far. */
  output = "";

  constructor(plan: DemoPlan, flags: readonly string[] = []) {
    writeFileSync(join(this.directory, planFile), JSON.stringify(plan));
    const sizeFlags = [`--masters=${plan.masters.length}`, `--nodes=${plan.nodes.length}`];
    const args = [demoScript, "--dir", this.directory, ...sizeFlags, ...flags];
    const child = spawn(process.execPath, args);
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk: Buffer) => (this.output += chunk.toString()));
    }
    this.#child = child;
    this.exitStatus = once(child, "close").then(() => child.exitCode);
    onTestFinished(async () => {
      child.kill("SIGTERM");
      await this.exitStatus;
      rmSync(this.directory, { recursive: true });
    });
  }

  async untilOutput(text: string): Promise<void> {
    const assertPrinted = (): true => {
      if (this.output.includes(text)) return true;
      throw new Error(this.output);
    };
    await eventually(`the demo prints "${text}"`, assertPrinted, 60_000);
  }

  /** Kills a data node and erases its directory. The demo then restarts the node without data. */
  async loseNode(id: string): Promise<void> {
    const commandPattern = `^quidditch-node --node-id ${id} `;
    const pid = execFileSync("pgrep", ["-P", String(this.#child.pid), "-f", commandPattern]);
    process.kill(Number(pid), "SIGKILL");
    // Erases the files before the demo restarts the node. The dying node may still create a file,
    // which makes the retries necessary.
    rmSync(join(this.directory, id), { recursive: true, maxRetries: 5 });
    await this.untilOutput(`${id} exited with SIGKILL`);
  }
}
