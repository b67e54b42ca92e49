/**
 * The Debian package and the tarball, built by the command of docs/install.md: their contents, and
 * the effects of their scripts. `machines.sh` has them on real systemd machines.
 */
import { execFile, spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { globSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runBlock } from "../../support/page-commands.js";
import {
  overlayUnavailableReason,
  overlayCommand,
} from "../../support/tooling/packaging/overlay-root.js";
import { skipOptional } from "../../support/optional-skips.js";

const run = promisify(execFile);
const { builtPathOf } = createRequire(import.meta.url)(
  "../../../src/tools/launcher/built-paths.mjs",
) as { readonly builtPathOf: (source: string) => string };

const root = fileURLToPath(new URL("../../..", import.meta.url));
const folder = mkdtempSync("/var/tmp/quidditch-packages-");
const packages = join(folder, "packages");
const version = manifestVersion();
const tarball = `quidditch-master-${version}-linux-x64.tar.gz`;
const debian = `quidditch-master_${version}_amd64.deb`;
const hasDpkg = spawnSync("dpkg-deb", ["--version"]).status === 0;
/** The tarball's files. */
const unpacked = join(folder, "unpacked", basename(tarball, ".tar.gz"));

function manifestVersion(): string {
  const text = readFileSync(join(root, "package.json"), "utf8");
  return (JSON.parse(text) as { version: string }).version;
}

beforeAll(async () => {
  const options = `--arch x64 --uncompressed --out ${packages}`;
  await runBlock("docs/install.md", "npm run package", {
    replaced: { "npm run package": `npm run package -- ${options}` },
    timeoutMs: 240_000,
  });
  mkdirSync(join(folder, "unpacked"));
  await run("tar", ["-xzf", join(packages, tarball), "-C", join(folder, "unpacked")]);
}, 240_000);

afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

/** Paths of files, below a folder of the unpacked tarball. */
function filesBelow(below: string): string[] {
  return readdirSync(join(unpacked, below), { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => join(entry.parentPath, entry.name).slice(unpacked.length + 1))
    .sort();
}

const programs = ["admin", "devnode", "master", "node"];

/** Files of the package outside the program's folder and the documentation. */
const placed = [
  "etc/quidditch/master.yml",
  "etc/quidditch/node.yml",
  "install.sh",
  ...programs.map((name) => `usr/bin/quidditch-${name}`),
  ...readdirSync(join(root, "systemd"))
    .filter((name) => !name.endsWith(".sysusers"))
    .map((name) => `usr/lib/systemd/system/${name}`),
  "usr/lib/sysusers.d/quidditch.conf",
  "usr/share/bash-completion/completions/quidditch-admin",
  "usr/share/fish/vendor_completions.d/quidditch-admin.fish",
  ...programs.map((name) => `usr/share/man/man1/quidditch-${name}.1.gz`),
  "usr/share/zsh/vendor-completions/_quidditch-admin",
];

interface Components {
  readonly components: readonly { readonly purl: string; readonly licenses: readonly unknown[] }[];
}

describe("the release packages", () => {
  it("give all files the same owner and timestamp, so that builds are reproducible", async () => {
    expect(readdirSync(packages).sort()).toEqual([tarball, ...(hasDpkg ? [debian] : [])].sort());
    const list = "tar --list --verbose --full-time --numeric-owner";
    const lists = [`${list} --gzip --file ${tarball}`];
    if (hasDpkg) lists.push(`dpkg-deb --fsys-tarfile ${debian} | ${list}`);
    for (const command of lists) {
      const { stdout } = await run("bash", ["-euo", "pipefail", "-c", command], { cwd: packages });
      const line = /^\S+ (\S+) +\d+ (\S+ \S+) (.*)$/gm;
      const entries = [...stdout.matchAll(line)].map(([, owner, time, name]) => ({
        owner,
        time,
        name,
      }));
      expect(entries.length).toBeGreaterThan(100);
      expect(new Set(entries.map(({ owner, time }) => `${owner} ${time}`)).size).toBe(1);
      expect(entries[0]?.owner).toBe("0/0");
    }
  });

  it("contain exactly the expected files", () => {
    const own = /^usr\/(lib\/quidditch-master|share\/doc\/quidditch-master)\//;
    expect(filesBelow("").filter((path) => !own.test(path))).toEqual([...placed].sort());
    expect(readdirSync(join(unpacked, "usr/lib/quidditch-master")).sort()).toEqual(
      ["dist", "node_modules", "package.json", "proto"].sort(),
    );
  });

  it("keep each released configuration file unchanged, so that dpkg asks no question", () => {
    const sums = filesBelow("etc").map((path) => [
      path,
      hash("md5", readFileSync(join(unpacked, path))),
    ]);
    // dpkg has stored these checksums on each machine with release 0.6.
    expect(sums).toEqual([
      ["etc/quidditch/master.yml", "c1e86b3994fc437dfb13a9cb790c4f2a"],
      ["etc/quidditch/node.yml", "a9348f53e2b08ce88037f21cb51536d9"],
    ]);
  });

  it("contain only the build output needed at run time, and the Node.js binary", () => {
    const dist = filesBelow("usr/lib/quidditch-master/dist").map((path) =>
      path.replace("usr/lib/quidditch-master/dist/", ""),
    );
    const bundled = /\.bundle\.js(\.lines|\.x64\.cache)?$/;
    const sources = globSync("**/{main,*worker}.ts", { cwd: join(root, "src") });
    const entries = sources.map((path) => `${builtPathOf(path.replace(/\.ts$/, ""))}.js`);
    const others = dist.filter((path) => !entries.includes(path.replace(bundled, ".js")));
    expect(dist).toEqual(
      expect.arrayContaining(["dashboard/index.html", "search-page/index.html"]),
    );
    expect(others.filter((path) => !/^(dashboard|search-page)\//.test(path))).toEqual([
      ...["licenses.txt", "node", "package.json", "proto/api.binpb"],
      ...programs.map((p) => `quidditch-${p}`),
      "run-bundle.js",
    ]);
    expect(dist.filter((path) => path.startsWith("tools/"))).toEqual([]);
  });

  it("omit the dependencies' non-code files and non-x64 native modules", () => {
    const files = filesBelow("usr/lib/quidditch-master/node_modules");
    expect(files.filter((path) => !/\.(c|m)?js$|\.json$|\.proto$|\.node$/.test(path))).toEqual([]);
    expect(files.filter((path) => path.endsWith(".node"))).toEqual([
      expect.stringContaining("classic-level/prebuilds/linux-x64/"),
    ]);
  });

  it("give the data node's systemd unit the same hardening as the master's", () => {
    const [master = "", node = ""] = ["master", "node"].map((name) =>
      readFileSync(join(unpacked, `usr/lib/systemd/system/quidditch-${name}.service`), "utf8"),
    );
    const restrictions = master.slice(master.indexOf("NoNewPrivileges="));
    expect(restrictions).toContain("ProtectSystem=strict");
    expect(node).toContain(restrictions);
  });

  it("have an SBOM that lists every production dependency with its license", () => {
    const listed = readFileSync(
      join(unpacked, "usr/share/doc/quidditch-master/sbom.cdx.json"),
      "utf8",
    );
    const { components } = JSON.parse(listed) as Components;
    const flags = ["--omit=dev", "--all", "--parseable", "--long"];
    const npm = spawnSync("npm", ["ls", ...flags], { cwd: root, encoding: "utf8" });
    const expected = [...npm.stdout.matchAll(/\/node_modules\/[^:\n]*:([^:\n]+)/g)].map(
      ([, name = ""]) => `pkg:npm/${name.replace(/^@/, "%40")}`,
    );
    expect(expected.length).toBeGreaterThan(100);
    expect(components.map(({ purl }) => purl).sort()).toEqual([...new Set(expected)].sort());
    expect(components.filter(({ licenses }) => licenses.length === 0)).toEqual([]);
  });

  it("need no newer glibc or libstdc++ than they declare", () => {
    const node = readFileSync(join(unpacked, "usr/lib/quidditch-master/dist/node"), "latin1");
    const newest = (symbol: string): string | undefined =>
      [...new Set(node.match(new RegExp(`\\b${symbol}_\\d+(\\.\\d+)+`, "g")))]
        .sort((a, b) => a.localeCompare(b, "en", { numeric: true }))
        .at(-1);
    // src/tools/packaging/debian.ts has the versions of Debian's packages that these came with.
    expect([newest("GLIBC"), newest("GLIBCXX")]).toEqual(["GLIBC_2.28", "GLIBCXX_3.4.21"]);
  });

  it("declare each library that the Node.js binary loads", async (context) => {
    if (!hasDpkg) skipOptional(context, "there is no dpkg-deb");
    const node = join(unpacked, "usr/lib/quidditch-master/dist/node");
    const { stdout: loaded } = await run("ldd", [node]);
    const fields = ["--field", join(packages, debian), "Pre-Depends", "Depends"];
    const { stdout: declared } = await run("dpkg-deb", fields);
    const packageOf = (name: string, number: string): string => {
      if (["libc", "libdl", "libm", "libpthread"].includes(name)) return "libc6";
      return `${name.replace("_", "-")}${number}`;
    };
    const needed = [...loaded.matchAll(/(\S+)\.so\.(\d+) =>/g)].map(([, name = "", number = ""]) =>
      packageOf(name, number),
    );
    expect(needed).toContain("libc6");
    expect(needed.filter((name) => !declared.includes(`${name} (`))).toEqual([]);
  });

  it("have manual pages that man shows without warnings", async (context) => {
    if (spawnSync("man", ["--version"]).status !== 0) skipOptional(context, "there is no man");
    for (const name of programs) {
      const page = join(unpacked, `usr/share/man/man1/quidditch-${name}.1.gz`);
      const { stdout, stderr } = await run("man", ["--warnings", "-E", "UTF-8", "-l", page]);
      expect(stdout).toMatch(/^QUIDDITCH-/);
      expect(stderr).toBe("");
    }
  });
});

describe("installation from a release package", () => {
  const work = join(folder, "work");
  let missing: string | undefined;

  beforeAll(async () => {
    mkdirSync(work);
    missing = await overlayUnavailableReason(work, folder);
  });

  /** Runs shell commands on a machine with this one's files, and returns all output. */
  async function onMachine(commands: string): Promise<string> {
    const [program, ...words] = overlayCommand(work, folder);
    const shell = ["bash", "-euc", `exec 2>&1 < /dev/null\ncd ${packages}\n${commands}`];
    const { stdout } = await run(program, [...words, ...shell]);
    return stdout;
  }

  it("the .deb package replaces a manual installation", async (context) => {
    if (!hasDpkg) skipOptional(context, "there is no dpkg-deb");
    if (missing !== undefined) skipOptional(context, missing);
    const said = await onMachine(`
        mkdir -p /usr/lib/quidditch-master/dist /etc/quidditch
        touch /usr/lib/quidditch-master/dist/old.js
        echo 'peers: []' > /etc/quidditch/master.yml
        # This machine's own settings may answer the question that is asked here.
        echo | dpkg --refuse-confold,confnew,confdef -i ${debian}
        find /usr/lib/quidditch-master* -name old.js
        cat /etc/quidditch/master.yml
        systemctl is-enabled quidditch-master
        quidditch-master --version
        systemctl is-enabled quidditch-node || id -un quidditch-node
        quidditch-node --version`);
    expect(said).toContain("The default action is to keep your current version.");
    expect(said).toContain("/usr/lib/quidditch-master.by-hand/dist/old.js");
    expect(said).toMatch(/^peers: \[\]\nenabled\nquidditch-master \d/m);
    expect(said).toMatch(/^disabled\nquidditch-node\nquidditch-node \d/m);
  });

  it("the .deb package keeps configuration and data when it is reinstalled or removed", async (context) => {
    if (!hasDpkg) skipOptional(context, "there is no dpkg-deb");
    if (missing !== undefined) skipOptional(context, missing);
    const said = await onMachine(`
        dpkg -i ${debian}
        echo 'peers: []' > /etc/quidditch/master.yml
        mkdir -p /var/lib/quidditch/master
        touch /var/lib/quidditch/master/identity
        echo 'masters: [m1]' > /etc/quidditch/node.yml
        dpkg -i ${debian}
        dpkg -r quidditch-master
        cat /etc/quidditch/master.yml /etc/quidditch/node.yml
        test ! -e /usr/lib/quidditch-master
        dpkg -P quidditch-master
        test ! -e /etc/quidditch
        ls /var/lib/quidditch/master/identity`);
    expect(said).toContain("1. list the masters of the cluster in /etc/quidditch/master.yml");
    expect(said).toContain("\npeers: []\nmasters: [m1]\n");
    expect(said).toContain("data is kept; to delete it: rm -r /var/lib/quidditch");
  });

  it("the tarball's installer removes an older release's files and enables the systemd service", async (context) => {
    if (missing !== undefined) skipOptional(context, missing);
    const { stdout } = await runBlock("docs/install.md", "install.sh", {
      before: `cd ${packages}
        mkdir -p /usr/lib/quidditch-master
        touch /usr/lib/quidditch-master/old.js
        trap 'ls /usr/lib/quidditch-master; systemctl is-enabled quidditch-master; quidditch-master --version; ls /etc/quidditch' EXIT`,
      within: overlayCommand(work, folder),
      timeoutMs: 60_000,
    });
    expect(stdout).toContain("2. systemctl start quidditch-master");
    expect(stdout).toMatch(/dist\nnode_modules\npackage.json\nproto\nenabled\nquidditch-master \d/);
    expect(stdout).toContain("master.yml\nnode.yml\n");
  });

  it("the tarball's installer changes nothing if the new Node.js cannot run", async (context) => {
    if (missing !== undefined) skipOptional(context, missing);
    const said = await onMachine(`
        mkdir -p /usr/lib/quidditch-master /root/new
        touch /usr/lib/quidditch-master/old.js
        tar -xzf ${tarball} -C /root/new --strip-components 1
        printf '#!/bin/sh\\nexit 127\\n' > /root/new/usr/lib/quidditch-master/dist/node
        /root/new/install.sh || echo "status $?"
        ls /usr/lib/quidditch-master`);
    expect(said).toMatch(/Nothing was changed.*libatomic.*\nstatus 1\nold.js\n$/s);
  });
});
