/**
 * Reads the production dependencies from the lock file, and lists their files, licences and bill of
 * materials for the tarball and the Debian package.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, extname, join } from "node:path";

import type { Manifest } from "./stage.js";

export interface ProductionPackage {
  /** Relative to the project, such as `node_modules/yaml`. */
  readonly path: string;
  readonly name: string;
  readonly version: string;
  /** As an SPDX expression. */
  readonly license: string;
  /** Checksum in the format of npm: `sha512-...`. */
  readonly integrity: string;
  /** Directories of its dependencies. */
  readonly needs: readonly string[];
}

interface LockEntry {
  readonly version: string;
  readonly license?: string;
  readonly integrity?: string;
  readonly dev?: boolean;
  readonly os?: unknown;
  readonly dependencies?: Readonly<Record<string, string>>;
}

type LockEntries = Readonly<Record<string, LockEntry>>;

/**
 * Omits the project itself (the empty path), development packages, and Node.js, which has a
 * separate npm package for each platform (`os`).
 */
export function productionPackages(root: string): readonly ProductionPackage[] {
  const entries = lockEntries(root);
  return Object.entries(entries)
    .filter(([path, { dev, os }]) => path !== "" && dev !== true && os === undefined)
    .map(([path, entry]) => packageAt(path, entry, entries));
}

export function nodePackage(root: string, arch: string): ProductionPackage {
  const path = `node_modules/node-linux-${arch}`;
  const entries = lockEntries(root);
  const entry = entries[path];
  if (entry === undefined) throw new Error(`package-lock.json has no ${path}`);
  return packageAt(path, entry, entries);
}

/** Lists the files of a package that are needed at run time on Linux with glibc and `arch`. */
export function runtimeFiles(folder: string, arch: string, below = ""): readonly string[] {
  return readdirSync(join(folder, below), { withFileTypes: true })
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const path = join(below, entry.name);
      if (entry.isDirectory()) {
        const isOther = basename(below) === "prebuilds" && entry.name !== `linux-${arch}`;
        return isOther || unneededFolders.has(entry.name) ? [] : runtimeFiles(folder, arch, path);
      }
      const isCode = codeSuffixes.has(extname(path)) && !/\.musl\.node$|eslint/.test(entry.name);
      return isCode ? [path] : [];
    });
}

const codeSuffixes: ReadonlySet<string> = new Set([
  ".js",
  ".cjs",
  ".mjs",
  ".json",
  ".node",
  ".proto",
]);
/** Includes `node_modules`, because nested dependencies are listed as separate packages. */
const unneededFolders: ReadonlySet<string> = new Set([
  "node_modules",
  "deps",
  "docs",
  ".github",
  ".husky",
  "test",
  "tests",
  "bench",
  "benchmark",
  "benchmarks",
  "integration",
  "example",
  "examples",
]);

function lockEntries(root: string): LockEntries {
  const lock = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8")) as {
    readonly packages: LockEntries;
  };
  return lock.packages;
}

function packageAt(path: string, entry: LockEntry, entries: LockEntries): ProductionPackage {
  const { version, license, integrity, dependencies = {} } = entry;
  if (license === undefined || integrity === undefined) {
    throw new Error(`package-lock.json has no licence or no checksum for ${path}`);
  }
  const needs = Object.keys(dependencies).map((name) => resolved(path, name, entries));
  const name = path.slice(path.lastIndexOf("node_modules/") + "node_modules/".length);
  return { path, name, version, license, integrity, needs };
}

/**
 * Finds a dependency in the same way as Node.js: in the `node_modules` of the package at `from`,
 * then in the directories above.
 */
function resolved(from: string, name: string, entries: LockEntries): string {
  for (let folder = from; ; folder = folder.slice(0, folder.lastIndexOf("/node_modules/"))) {
    const nested = `${folder}/node_modules/${name}`;
    if (nested in entries) return nested;
    if (!folder.includes("/node_modules/")) return `node_modules/${name}`;
  }
}

interface Component {
  readonly type: "application" | "library" | "platform";
  readonly "bom-ref": string;
  readonly name: string;
  readonly version: string;
  readonly licenses: readonly { readonly license: { readonly id: string } }[];
  readonly purl: string;
  readonly cpe?: string;
  readonly hashes?: readonly { readonly alg: string; readonly content: string }[];
}

/**
 * A bill of materials in CycloneDX JSON, for vulnerability scanners. It has no serial number and no
 * time, so that two builds of the same sources produce the same file.
 */
export function billOfMaterials(
  manifest: Manifest,
  node: ProductionPackage,
  packages: readonly ProductionPackage[],
): string {
  const own = componentOf("application", { ...manifest, name: "quidditch-master" });
  const runtime: Component = {
    ...componentOf("platform", node),
    // Vulnerability databases list Node.js under this name.
    cpe: `cpe:2.3:a:nodejs:node.js:${node.version}:*:*:*:*:*:*:*`,
  };
  const refs = new Map(packages.map((one) => [one.path, purlOf(one)]));
  // npm can install a version of a package in several places.
  const components = new Map(packages.map((one) => [purlOf(one), componentOf("library", one)]));
  const needs = new Map(
    packages.map((one) => [purlOf(one), one.needs.map((path) => refs.get(path) ?? path)]),
  );
  const direct = Object.keys(manifest.dependencies).map(
    (name) => refs.get(`node_modules/${name}`) ?? name,
  );
  const document = {
    bomFormat: "CycloneDX",
    specVersion: "1.6",
    version: 1,
    metadata: { component: own },
    components: [runtime, ...components.values()],
    dependencies: [
      { ref: own["bom-ref"], dependsOn: [runtime["bom-ref"], ...direct] },
      ...[...needs].map(([ref, dependsOn]) => ({ ref, dependsOn })),
    ],
  };
  return `${JSON.stringify(document, undefined, 2)}\n`;
}

type Described = Pick<ProductionPackage, "name" | "version" | "license"> &
  Partial<ProductionPackage>;

function componentOf(type: Component["type"], described: Described): Component {
  const { name, version, license, integrity } = described;
  const [, sum] = (integrity ?? "").split(/^sha512-/);
  const content = sum === undefined ? undefined : Buffer.from(sum, "base64").toString("hex");
  return {
    type,
    "bom-ref": purlOf(described),
    name,
    version,
    licenses: [{ license: { id: license } }],
    purl: purlOf(described),
    ...(content !== undefined && { hashes: [{ alg: "SHA-512", content }] }),
  };
}

function purlOf({ name, version }: Described): string {
  return `pkg:npm/${name.replace("@", "%40")}@${version}`;
}

export interface LicensedPackage {
  readonly part: ProductionPackage;
  readonly folder: string;
}

export function copyrightText(homepage: string, parts: readonly LicensedPackage[]): string {
  return [
    `quidditch-master comes from ${homepage}.`,
    "",
    "License: Apache-2.0",
    "On Debian systems its text is in /usr/share/common-licenses/Apache-2.0.",
    "",
    "It is distributed with the following packages, each under its own licence.",
    ...parts.map(noticeOf),
  ].join("\n");
}

function noticeOf({ part, folder }: LicensedPackage): string {
  const { name, version, license } = part;
  const text = licenseText(folder) ?? "The package has no file with the text of its licence.";
  return `\n${"-".repeat(80)}\n${name} ${version}\nLicense: ${license}\n\n${text.trim()}\n`;
}

function licenseText(folder: string): string | undefined {
  const name = readdirSync(folder).find((one) => /^(licen[cs]e|copying)([.-]|$)/i.test(one));
  if (name === undefined || !existsSync(join(folder, name))) return undefined;
  return readFileSync(join(folder, name), "utf8").replaceAll("\r\n", "\n");
}
