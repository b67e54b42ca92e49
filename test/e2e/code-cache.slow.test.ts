/** V8 rejects a code cache that was created with other flags, and the program then starts slowly. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

const printRejections = `
  const vm = require("node:vm");
  vm.Script = class extends vm.Script {
    constructor(code, options) {
      super(code, options);
      console.log("rejected:", this.cachedDataRejected);
    }
  };`;

it.each(["quidditch-master", "quidditch-node"])("V8 accepts the code cache of %s", (program) => {
  const folder = mkdtempSync(join(tmpdir(), "code-cache-"));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const hook = join(folder, "hook.cjs");
  writeFileSync(hook, printRejections);
  const output = execFileSync(join(import.meta.dirname, "../../dist", program), ["--version"], {
    env: { PATH: "/usr/bin:/bin", NODE_OPTIONS: `--require ${hook}` },
    encoding: "utf8",
  });
  expect(output).toContain("rejected: false");
});
