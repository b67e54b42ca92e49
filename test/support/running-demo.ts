/** Runs the demo of `npm start`: a local cluster of masters and data nodes. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { onTestFinished } from "vitest";

import { type DemoPlan, makePlan, planFile } from "../../src/tooling/demo/plan.js";
import { eventually, freePorts } from "./processes.js";

const program = join(import.meta.dirname, "../../dist/tooling/demo/main.js");

/** Chooses the ports of a demo. Avoids the default ports, which another test could be using. */
export function planWithFreePorts(masters: number, nodes: number): Promise<DemoPlan> {
  const isFree = (): Promise<boolean> => Promise.resolve(false); // Skips all default ports.
  const anyFree = async (): Promise<number> => (await freePorts(1))[0] ?? 0;
  return makePlan({ mode: "raft", masters, nodes }, { isFree, anyFree });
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
    const counts = [`--masters=${plan.masters.length}`, `--nodes=${plan.nodes.length}`];
    const child = spawn(process.execPath, [program, "--dir", this.directory, ...counts, ...flags]);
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

  async untilOutput(part: string): Promise<void> {
    const check = (): true => {
      if (this.output.includes(part)) return true;
      throw new Error(this.output);
    };
    await eventually(`the demo prints "${part}"`, check, 60_000);
  }

  /** Kills a data node and erases its directory. The demo then restarts the node without data. */
  async loseNode(id: string): Promise<void> {
    const pattern = `^quidditch-node --node-id ${id} `;
    const pid = execFileSync("pgrep", ["-P", String(this.#child.pid), "-f", pattern]);
    process.kill(Number(pid), "SIGKILL");
    // Must finish before the restart. Retries, because the dying node may still create a file.
    rmSync(join(this.directory, id), { recursive: true, maxRetries: 5 });
    await this.untilOutput(`${id} exited with SIGKILL`);
  }
}
