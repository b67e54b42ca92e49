/**
 * Lists the files that the tarball and the Debian package install, generates manual pages, and
 * provides the Node.js binary that both include.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, matchesGlob } from "node:path";
import { gzipSync } from "node:zlib";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";

import { capitalized } from "../../common/base/text.js";
import { completionScript } from "../../cli/command-line/completion.js";
import { literal, manualPage } from "../../cli/command-line/help.js";
import {
  billOfMaterials,
  copyrightText,
  nodePackage,
  type LicensedPackage,
  type ProductionPackage,
  productionPackages,
  runtimeFiles,
} from "./production-packages.js";
import { filesBelow, type Manifest, type StagedFile } from "./stage.js";
import { flagHelps as daemonFlags } from "../../common/config/args.js";
import type { FlagHelp } from "../../common/config/command-line.js";
import { flagHelps as devnodeFlags } from "../../node/devnode/options.js";
import { flagHelps as nodeFlags } from "../../node/server/config/node-config.js";

const program = "usr/lib/quidditch-master";
const documents = "usr/share/doc/quidditch-master";

/**
 * The installed configuration files, each with its source. An upgrade keeps the operator's edits.
 * The sources must never change: dpkg would ask which version to keep, and fail without a terminal.
 */
export const configurationFiles: ReadonlyMap<string, string> = new Map([
  ["etc/quidditch/master.yml", "src/tools/packaging/master.yml"],
  ["etc/quidditch/node.yml", "src/tools/packaging/node.yml"],
]);

export function installedFiles(
  root: string,
  manifest: Manifest,
  { arch, node }: { readonly arch: string; readonly node: LicensedPackage },
): readonly StagedFile[] {
  const from = (path: string, source: string): StagedFile => ({ path, from: join(root, source) });
  const packages = productionPackages(root);
  const parts = [node, ...packages.map((part) => ({ part, folder: join(root, part.path) }))];
  const projectFiles = ["dist", "proto"].flatMap((folder) => filesBelow(root, folder));
  // The programs in dist/ bundle all npm packages except this native one and its dependencies.
  const unbundled = withDependencies("node_modules/classic-level", packages);
  return [
    ...projectFiles
      .filter((path) => isListed(path, manifest.files))
      // The library needs npm packages that the programs have bundled.
      .filter((path) => !path.startsWith("dist/library/"))
      // A V8 code cache is valid only for one architecture.
      .filter((path) => !path.endsWith(".cache") || path.endsWith(`.${arch}.cache`))
      .map((path) => ({
        ...from(`${program}/${path}`, path),
        executable: launchers.some((name) => path === `dist/${name}`),
      })),
    ...packages.flatMap(({ path }) =>
      runtimeFiles(join(root, path), arch)
        .filter((file) => unbundled.has(path) || /^package\.json$|\.proto$/.test(file))
        .map((file) => from(`${program}/${path}/${file}`, `${path}/${file}`)),
    ),
    from(`${program}/package.json`, "package.json"),
    { path: `${program}/dist/node`, from: join(node.folder, "bin/node"), executable: true },
    ...launchers.map((name) => ({
      path: `usr/bin/${name}`,
      link: `../lib/quidditch-master/dist/${name}`,
    })),
    ...readdirSync(join(root, "systemd"))
      .filter((name) => /\.(service|timer)$/.test(name))
      .map((name) => from(`usr/lib/systemd/system/${name}`, `systemd/${name}`)),
    from("usr/lib/sysusers.d/quidditch.conf", "systemd/quidditch.sysusers"),
    ...[...configurationFiles].map(([path, source]) => from(path, source)),
    ...shellFiles(),
    ...manualFiles(manifest.version),
    ...documentFiles(root).map((path) => from(`${documents}/${path}`, path)),
    { path: `${documents}/copyright`, text: copyrightText(manifest.homepage, parts) },
    { path: `${documents}/sbom.cdx.json`, text: billOfMaterials(manifest, node.part, packages) },
  ];
}

const launchers = ["quidditch-master", "quidditch-admin", "quidditch-node", "quidditch-devnode"];

function withDependencies(first: string, packages: readonly ProductionPackage[]): Set<string> {
  const found = new Set([first]);
  for (const path of found) {
    for (const need of packages.find((one) => one.path === path)?.needs ?? []) found.add(need);
  }
  return found;
}

function isListed(path: string, patterns: readonly string[]): boolean {
  const has = (pattern: string): boolean => matchesGlob(path, pattern.replace(/\/$/, "/**"));
  const leftOut = patterns.filter((one) => one.startsWith("!")).map((one) => one.slice(1));
  return patterns.some((one) => !one.startsWith("!") && has(one)) && !leftOut.some(has);
}

function shellFiles(): readonly StagedFile[] {
  const paths = {
    bash: "usr/share/bash-completion/completions/quidditch-admin",
    zsh: "usr/share/zsh/vendor-completions/_quidditch-admin",
    fish: "usr/share/fish/vendor_completions.d/quidditch-admin.fish",
  };
  return (["bash", "zsh", "fish"] as const).map((shell) => ({
    path: paths[shell],
    text: completionScript(shell),
  }));
}

function manualFiles(version: string): readonly StagedFile[] {
  const pages = {
    "quidditch-master": masterPage(version),
    "quidditch-admin": manualPage(version),
    "quidditch-node": nodePage(version),
    "quidditch-devnode": devnodePage(version),
  };
  return Object.entries(pages).map(([name, text]) => ({
    path: `usr/share/man/man1/${name}.1.gz`,
    text: gzipSync(text, { level: 9 }),
  }));
}

function documentFiles(root: string): readonly string[] {
  return [
    "README.md",
    "ARCHITECTURE.md",
    "CHANGELOG.md",
    "SECURITY.md",
    "config/master.yml",
    "config/node.yml",
    ...["docs", "config/monitoring"].flatMap((folder) => filesBelow(root, folder)),
  ];
}

function masterPage(version: string): string {
  return page(version, "quidditch-master", "control plane of a Quidditch search cluster", [
    ...daemonSynopsis("quidditch-master"),
    ".SH DESCRIPTION",
    "Runs a master until it receives a signal. Each setting can also come from an environment",
    "variable or the configuration file.",
    ...entry("health", "Exits with status 0 if a running master is ready."),
    ...entry("config check", "Shows the configuration and its errors, then exits."),
    ".SH FLAGS",
    ...daemonFlags.ofDaemon.flatMap(flagLines),
    ".SH FLAGS OF HEALTH",
    ...daemonFlags.ofHealth.flatMap(flagLines),
    ".SH EXIT STATUS",
    ...entry("0", "Normal stop."),
    ...entry("1", "A bug. A restart can help."),
    ...entry("64", "Wrong command line."),
    ...entry("75", "Disk error, full disk, or a port that is in use. A restart can help."),
    ...entry("78", "Wrong configuration, or a file that this user cannot read."),
    ...entry("79", "Rejected data directory, or a member that was removed from its cluster."),
    ".SH FILES",
    ...entry("/etc/quidditch/master.yml", "Configuration file."),
    ...entry("/var/lib/quidditch/master", "Data directory."),
    ...entry("/usr/share/doc/quidditch-master", "Documentation."),
  ]);
}

function nodePage(version: string): string {
  return page(version, "quidditch-node", "data node of a Quidditch search cluster", [
    ...daemonSynopsis("quidditch-node"),
    ".SH DESCRIPTION",
    "Stores, replicates and searches documents until it receives a signal. Each setting can also",
    "come from an environment variable or the configuration file.",
    ...entry("health", "Exits with status 0 if a running node is ready."),
    ...entry("config check", "Shows the configuration and its errors, then exits."),
    ".SH FLAGS",
    ...nodeFlags.flatMap(flagLines),
    ".SH EXIT STATUS",
    ...entry("0", "Normal stop."),
    ...entry("1", "A bug. A restart can help."),
    ...entry("64", "Wrong command line."),
    ...entry("75", "A temporary failure, such as a port that is in use. A restart can help."),
    ...entry("78", "Wrong configuration, or a file that this user cannot read."),
    ...entry("79", "Rejected data directory."),
    ".SH FILES",
    ...entry("/etc/quidditch/node.yml", "Configuration file."),
    ...entry("/var/lib/quidditch/node", "Data directory."),
    ...entry("/usr/share/doc/quidditch-master", "Documentation."),
  ]);
}

function daemonSynopsis(program: string): readonly string[] {
  const form = (command: string): string[] => [`.B ${literal(program + command)}`, "[flags]"];
  return [".SH SYNOPSIS", ...form(""), ".br", ...form(" health"), ".br", ...form(" config check")];
}

function devnodePage(version: string): string {
  return page(version, "quidditch-devnode", "reference data node of a Quidditch search cluster", [
    ".SH SYNOPSIS",
    ".B quidditch\\-devnode",
    "[flags]",
    ".SH FLAGS",
    ...devnodeFlags.flatMap(([flags, text]) => entry(flags, `${capitalized(text)}.`)),
  ]);
}

function page(
  version: string,
  program: string,
  summary: string,
  sections: readonly string[],
): string {
  const others = launchers
    .filter((name) => name !== program)
    .map((name) => `.BR ${literal(name)} (1)`);
  return [
    `.TH ${program.toUpperCase()} 1 "" "quidditch-master ${literal(version)}" "User Commands"`,
    ".SH NAME",
    `${literal(program)} \\- ${literal(summary)}`,
    ...sections,
    ".SH SEE ALSO",
    ...others,
    "",
  ].join("\n");
}

function flagLines({ name, value, text }: FlagHelp): readonly string[] {
  return entry(`--${name} ${value}`.trimEnd(), `${capitalized(text)}.`);
}

function entry(term: string, text: string): readonly string[] {
  return [".TP", `.B ${literal(term)}`, ...(text === "" ? [] : [literal(text)])];
}

/**
 * Returns the npm package of Node.js that package-lock.json pins for `arch`, with its directory.
 * Downloads the package to the directory `work` if it is not installed.
 *
 * @throws an error if package-lock.json has no such package, or if the download fails.
 */
export function pinnedNode(root: string, arch: string, work: string): LicensedPackage {
  const part = nodePackage(root, arch);
  const { path, name, version, integrity } = part;
  const installed = join(root, path);
  if (existsSync(join(installed, "bin/node"))) return { part, folder: installed };
  // npm only installs packages for the architecture of this machine.
  const packed = run("npm", ["pack", "--silent", `${name}@${version}`], work).trim();
  const [algorithm = "", sum] = integrity.split(/-(.*)/s);
  const found = createHash(algorithm)
    .update(readFileSync(join(work, packed)))
    .digest("base64");
  if (found !== sum) throw new Error(`${packed} does not match the checksum in package-lock.json`);
  run("tar", ["-xzf", packed, "package/bin/node", "package/LICENSE"], work);
  return { part, folder: join(work, "package") };
}

function run(program: string, args: readonly string[], cwd: string): string {
  const result = spawnSync(program, args, { cwd, encoding: "utf8" });
  if (result.error !== undefined) throw result.error;
  if (result.status !== 0) throw new Error(`${program} ${args.join(" ")}: ${result.stderr}`);
  return result.stdout;
}
