/** Measures the simulator's speed: runs some seeds in a separate process, like `npm run sim`. */
import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";

import type { Run } from "./compare.js";
import type { Part } from "./report.js";

const program = fileURLToPath(new URL("../sim/main.ts", import.meta.url));
const seedsCount = 30;
const quickSeedsCount = 6;
const ratioMin = 200;

export async function benchSimulator({ isQuick, lifetime, say }: Run): Promise<Part> {
  const seeds = String(isQuick ? quickSeedsCount : seedsCount);
  say(`${seeds} seeds`);
  const args = [...process.execArgv, program, "--seeds", seeds, "--twice", seeds];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  const kill = (): void => {
    child.kill("SIGKILL");
  };
  lifetime.add({ close: kill, killNow: kill });
  let text = "";
  child.stdout.setEncoding("utf8").on("data", (part: string) => {
    text += part;
  });
  const code = await new Promise<number | null>((resolve, reject) => {
    child.on("error", reject);
    child.on("close", resolve);
  });
  const found = /(\d+) times real time on one core/.exec(text)?.[1];
  if (code !== 0 || found === undefined) throw new Error(`the simulator failed:\n${text}`);
  return {
    lines: [],
    verdicts: [
      {
        bar: `simulator: >= ${String(ratioMin)} x real time on one core`,
        measured: `${found}x, ${seeds} seeds`,
        met: Number(found) >= ratioMin,
      },
    ],
  };
}
