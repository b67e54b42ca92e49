/** Processes of the demo, after the demo itself was killed. */
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { expect, it, onTestFinished } from "vitest";

import { eventually } from "../../../support/processes.js";

const root = fileURLToPath(new URL("../../../..", import.meta.url));

it("child processes exit when the demo is killed, even if they have just started", async () => {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-children-"));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const program = join(folder, "demo.ts");
  writeFileSync(
    program,
    `import { Children } from "${root}/src/tools/demo/children.ts";
    const children = new Children(() => undefined);
    const ids = ["a", "b", "c"];
    for (const id of ids) {
      children.start({ id, program: "/bin/sleep", args: ["600"], logFile: "${folder}/log" });
    }
    console.log(ids.map((id) => children.pidOf(id)).join(" "));
    process.kill(process.pid, "SIGKILL");`,
  );
  const loader = join(root, "test/support/ts-imports.mjs");
  const demo = spawn(process.execPath, ["--import", loader, program], { cwd: root });
  let output = "";
  demo.stdout.on("data", (text: Buffer) => (output += text.toString()));
  await eventually("the demo was killed", () => demo.signalCode ?? undefined);
  const ids = output.trim().split(" ");
  expect(ids).toHaveLength(3);
  await eventually("its processes have ended", () =>
    ids.some((pid) => isSleeping(pid)) ? undefined : true,
  );
});

function isSleeping(pid: string): boolean {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "latin1").startsWith("/bin/sleep");
  } catch {
    return false;
  }
}
