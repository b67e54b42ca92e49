/** Creates the Debian package for `npm run package`. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { lstatSync, mkdirSync, readFileSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { configurationFiles } from "./installed-files.js";
import { filesBelow, type Manifest, setTimes, stage } from "./stage.js";

export interface DebianTarget {
  readonly root: string;
  readonly manifest: Manifest;
  /** Architecture under its Node.js name: `x64` or `arm64`. */
  readonly arch: string;
  /** Modification time of all files, in seconds since 1970. */
  readonly seconds: number;
  readonly isCompressed: boolean;
}

const architectures: Readonly<Record<string, string>> = { x64: "amd64", arm64: "arm64" };

/**
 * The libraries that the Node.js binary needs, with their minimum versions. systemd-sysusers
 * creates the user of the service, and every machine with systemd has it.
 */
const dependencies = [
  "libc6 (>= 2.28)",
  "libgcc-s1 (>= 3.4)",
  "libstdc++6 (>= 5.2)",
  "systemd | systemd-standalone-sysusers | systemd-sysusers",
];

/**
 * A minimal Debian lacks this library. If a package of `Depends` is missing, `dpkg --install` still
 * replaces the files. If one of `Pre-Depends` is missing, it keeps the working release.
 */
const earlyDependency = "libatomic1 (>= 4.8)";

export function hasDpkgDeb(): boolean {
  return spawnSync("dpkg-deb", ["--version"]).status === 0;
}

/** Converts a version so that Debian sorts it correctly: 1.0.0~rc.1 is older than 1.0.0. */
function debianVersion(version: string): string {
  return version.replace("-", "~");
}

export function debianFileName({ manifest, arch }: DebianTarget): string {
  return `quidditch-master_${debianVersion(manifest.version)}_${architectures[arch] ?? arch}.deb`;
}

/**
 * Adds the control files to `folder`, which already contains the files to install, and builds the
 * package `path` from it.
 */
export function makeDebianPackage(path: string, folder: string, target: DebianTarget): void {
  const { root, manifest, seconds, isCompressed } = target;
  const units = readdirSync(join(folder, "usr/lib/systemd/system")).sort();
  const sources = join(root, "src/tools/packaging/debian");
  const scripts = ["preinst", "postinst", "prerm", "postrm"].map((name) => ({
    path: `DEBIAN/${name}`,
    text: readFileSync(join(sources, name), "utf8").replaceAll("@UNITS@", units.join(" ")),
    executable: true,
  }));
  stage(folder, [
    {
      path: "usr/share/doc/quidditch-master/changelog.gz",
      text: gzipSync(changelog(manifest, seconds), { level: 9 }),
    },
    {
      path: "usr/share/lintian/overrides/quidditch-master",
      from: join(sources, "lintian-overrides"),
    },
  ]);
  const sums = md5Sums(folder);
  const conffiles = [...configurationFiles.keys()].map((file) => `/${file}\n`);
  stage(folder, [
    ...scripts,
    { path: "DEBIAN/control", text: control(target, folder) },
    { path: "DEBIAN/conffiles", text: conffiles.join("") },
    { path: "DEBIAN/md5sums", text: sums },
  ]);
  setTimes(folder, seconds);
  mkdirSync(join(path, ".."), { recursive: true });
  // Uses xz at level 1, because higher levels take minutes and not all Debian tools support zstd.
  const compression = isCompressed ? ["-Zxz", "-z1"] : ["-Znone"];
  const options = ["--root-owner-group", "--uniform-compression", ...compression];
  const made = spawnSync("dpkg-deb", [...options, "--build", folder, path], {
    env: { PATH: "/usr/bin:/bin", SOURCE_DATE_EPOCH: String(seconds) },
    encoding: "utf8",
  });
  if (made.status !== 0) throw new Error(`dpkg-deb failed: ${made.stderr}`);
}

function control({ manifest, arch }: DebianTarget, folder: string): string {
  const bytes = regularFiles(folder).reduce(
    (sum, path) => sum + statSync(join(folder, path)).size,
    0,
  );
  return [
    "Package: quidditch-master",
    `Version: ${debianVersion(manifest.version)}`,
    `Architecture: ${architectures[arch] ?? arch}`,
    `Maintainer: ${manifest.author}`,
    `Installed-Size: ${Math.ceil(bytes / 1024)}`,
    `Pre-Depends: ${earlyDependency}`,
    `Depends: ${dependencies.join(", ")}`,
    "Section: database",
    "Priority: optional",
    `Homepage: ${manifest.homepage}`,
    "Description: control plane of the Quidditch search engine",
    " Masters keep the state of an OpenSearch-compatible search cluster with Raft,",
    " and allocate its shards to data nodes. The package contains the master,",
    " quidditch-admin, the data node quidditch-node, a data node for tests, and the",
    " Node.js runtime.",
    "",
  ].join("\n");
}

function changelog({ version, author }: Manifest, seconds: number): string {
  const date = new Date(seconds * 1000).toUTCString().replace("GMT", "+0000");
  return [
    `quidditch-master (${debianVersion(version)}) unstable; urgency=medium`,
    "",
    "  * See CHANGELOG.md in this directory for the changes.",
    "",
    ` -- ${author}  ${date}`,
    "",
  ].join("\n");
}

function md5Sums(folder: string): string {
  const lines = regularFiles(folder)
    .filter((path) => !configurationFiles.has(path))
    .map((path) => {
      const sum = createHash("md5")
        .update(readFileSync(join(folder, path)))
        .digest("hex");
      return `${sum}  ${path}\n`;
    });
  return lines.join("");
}

function regularFiles(folder: string): readonly string[] {
  return filesBelow(folder).filter((path) => lstatSync(join(folder, path)).isFile());
}
