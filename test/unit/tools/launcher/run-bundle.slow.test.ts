/** The programs of dist/ as the build makes them: their stack traces, and what V8 compiled of them. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Script } from "node:vm";
import { expect, it } from "vitest";

import { nodeFlagsOf } from "../../../support/tooling/launcher-flags.js";

const root = fileURLToPath(new URL("../../../..", import.meta.url));
const { keepCode, keptCode } = createRequire(import.meta.url)(
  "../../../../src/tools/launcher/run-bundle.cjs",
) as {
  readonly keepCode: (path: string, script: Script) => void;
  readonly keptCode: (path: string, bundle: Buffer) => Buffer | undefined;
};

it("a stack trace names source lines, even if dist/ is copied to another path", () => {
  const folder = mkdtempSync(join(tmpdir(), "quidditch (a copy) "));
  for (const part of ["run-bundle.js", "package.json", "master/storage"]) {
    cpSync(join(root, "dist", part), join(folder, part), { recursive: true });
  }
  // It is a thread's program, and reports an error if it runs outside a thread.
  const { stderr } = spawnSync(process.execPath, [join(folder, "master/storage/wal/worker.js")], {
    encoding: "utf8",
  });
  rmSync(folder, { recursive: true });
  const [, line] = /at run \(src\/master\/storage\/wal\/worker\.ts:(\d+)\)/.exec(stderr) ?? [];
  const source = readFileSync(join(root, "src/master/storage/wal/worker.ts"), "utf8").split("\n");
  expect(source[Number(line) - 1]).toContain("assert(port !== null");
});

it.each([
  ["main", "quidditch-master"],
  ["master/storage/wal/worker", "quidditch-master"],
  ["cli/main", "quidditch-admin"],
  ["devnode/main", "quidditch-devnode"],
])("the V8 code cache of %s.bundle.js is valid for the program %s", (name, program) => {
  const path = `dist/${name}.bundle.js`;
  const look = `
    const bundle = require("node:fs").readFileSync("${path}");
    const cachedData = require("./dist/run-bundle.js").keptCode("${path}", bundle);
    const script = new (require("node:vm").Script)(bundle.latin1Slice(), { cachedData });
    console.log(script.cachedDataRejected);`;
  const { stdout } = spawnSync(
    process.execPath,
    [...nodeFlagsOf(join(root, "dist", program)), "-e", look],
    {
      cwd: root,
      encoding: "utf8",
    },
  );
  expect(stdout).toBe("false\n");
});

it.each(["quidditch-master", "quidditch-admin", "quidditch-devnode"])(
  "%s sets its process name, truncated to the kernel's limit",
  (name) => {
    const folder = mkdtempSync(join(tmpdir(), "quidditch-name-"));
    cpSync(join(root, "dist/run-bundle.js"), join(folder, "run-bundle.js"));
    const look = `
      const comm = require("node:fs").readFileSync("/proc/self/comm", "utf8");
      console.log(JSON.stringify([comm.trim(), process.title]));`;
    writeFileSync(join(folder, "any.bundle.js"), `(function (exports, require) { ${look} })`);
    writeFileSync(join(folder, "any.js"), 'require("./run-bundle.js").run(__filename);');
    const title = `${name} --log-level info`;
    const program = [join(folder, "any.js"), "--log-level", "info"];
    const { stdout } = spawnSync(process.execPath, [`--title=${title}`, ...program]);
    rmSync(folder, { recursive: true });
    expect(JSON.parse(stdout.toString())).toEqual([name.slice(0, 15), title]);
  },
);

it("a V8 code cache is ignored if it is damaged or belongs to another JavaScript bundle", () => {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-code-"));
  const path = join(folder, "any.js");
  const bundle = Buffer.from("(function () { return 1; })");
  writeFileSync(path, bundle);
  keepCode(path, new Script(bundle.toString()));
  const [name = ""] = readdirSync(folder).filter((file) => file.endsWith(".cache"));
  const kept = readFileSync(join(folder, name));
  expect(keptCode(path, bundle)?.length).toBe(kept.length - 4);
  expect(keptCode(path, Buffer.from("(function () { return 2; })"))).toBeUndefined();
  for (const at of [0, 100, kept.length - 5, kept.length - 1]) {
    const damaged = Buffer.from(kept);
    damaged[at] = (damaged[at] ?? 0) ^ 1;
    writeFileSync(join(folder, name), damaged);
    expect(keptCode(path, bundle), `byte ${String(at)}`).toBeUndefined();
  }
  writeFileSync(join(folder, name), "");
  expect(keptCode(path, bundle)).toBeUndefined();
  rmSync(folder, { recursive: true });
});

it.each(["quidditch-admin", "quidditch-devnode", "quidditch-master"])(
  "%s exits with status 78 and setup advice if it cannot find Node.js",
  (program) => {
    const folder = mkdtempSync(join(tmpdir(), "quidditch-"));
    const launcher = join(folder, "opt/bin", program);
    cpSync(join(root, "dist", program), launcher);
    const { status, stderr } = spawnSync(launcher, {
      env: { PATH: "/usr/bin:/bin" },
      encoding: "utf8",
    });
    rmSync(folder, { recursive: true });
    expect(stderr).toMatch(new RegExp(`^${program}: no Node found .* set QUIDDITCH_NODE\\.\n$`));
    expect(status).toBe(78);
  },
);
