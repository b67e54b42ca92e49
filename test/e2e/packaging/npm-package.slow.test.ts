/**
 * The npm package, installed by the command of docs/install.md into an empty prefix: no checkout, no
 * compiler, and no program but those that npm and a shell script need.
 */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runBlock } from "../../support/page-commands.js";
import { skipOptional } from "../../support/optional-skips.js";

const run = promisify(execFile);
const root = fileURLToPath(new URL("../../..", import.meta.url));
const folder = mkdtempSync("/var/tmp/quidditch-npm-");
const tools = join(folder, "tools");
const prefix = join(folder, "prefix");
/** The machine's own Node and npm, not those of the checkout. */
const machine = { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" };
/** Hides the checkout from the commands. */
const hidden = `mount -t tmpfs tmpfs ${root}`;
const apart = ["--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"];

/** npm reads its global settings from the prefix, which has no CA certificates. */
const { NODE_EXTRA_CA_CERTS: authorities = "" } = globalThis.process.env;

let missing: string | undefined;

beforeAll(async () => {
  mkdirSync(tools);
  for (const name of ["dirname", "env", "node", "npm", "readlink", "sh", "sleep", "uname"]) {
    const { stdout } = await run("sh", ["-c", `command -v ${name}`], { env: machine });
    symlinkSync(stdout.trim(), join(tools, name));
  }
  missing = await run("unshare", [...apart, "sh", "-c", `${hidden} && ip link set lo up`]).then(
    () => undefined,
    () => "needs root, unshare and ip, to hide the checkout",
  );
});

afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

interface Packed {
  readonly files: readonly { readonly path: string }[];
}

it("the npm package contains only the files needed at run time", async () => {
  const { stdout } = await run("npm", ["pack", "--json", "--pack-destination", folder], {
    cwd: root,
    maxBuffer: 2 ** 24,
  });
  // The output of `prepare` comes first.
  const [packed] = JSON.parse(stdout.slice(stdout.search(/^\[$/m))) as readonly Packed[];
  const paths = (packed?.files ?? []).map(({ path }) => path);
  const outside = paths.filter((path) => !/^(dist|proto)\//.test(path));
  expect(outside.sort()).toEqual(["LICENSE", "README.md", "package.json"]);
  const programs = paths.filter((path) => !/^dist\/library\/types\/.*\.d\.ts$/.test(path));
  expect(paths).toContain("dist/library/types/node/library/data-node.d.ts");
  expect(programs.filter((path) => /\.(map|ts|tsbuildinfo)$|^dist\/tools\//.test(path))).toEqual(
    [],
  );
  const names = ["admin", "devnode", "master", "node"].map((name) => `dist/quidditch-${name}`);
  expect(paths).toEqual(expect.arrayContaining([...names, "dist/proto/api.binpb"]));
});

it("a fresh npm install runs a master and a data node with a green index", async (context) => {
  if (missing !== undefined) skipOptional(context, missing);
  await runBlock("docs/install.md", "npm install -g ./", {
    before: `${hidden}\nPATH=${tools}`,
    variables: { HOME: homedir(), npm_config_prefix: prefix, NODE_EXTRA_CA_CERTS: authorities },
    directory: folder,
    within: ["unshare", "--mount"],
    timeoutMs: 200_000,
  });
  const { stdout } = await runBlock("README.md", "dist/quidditch-admin index show books", {
    replaced: { "dist/": `${prefix}/bin/` },
    before: `ip link set lo up\n${hidden}\nmount -t tmpfs tmpfs /tmp\nPATH=${tools}`,
    directory: folder,
    within: ["unshare", ...apart],
    timeoutMs: 60_000,
  });
  expect(stdout).toContain("index books: green, 2 shards");
}, 300_000);
