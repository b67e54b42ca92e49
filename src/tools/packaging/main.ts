/**
 * `npm run package`: for each architecture, writes a tarball and a Debian package to
 * dist-packages/. Run it in a checkout, after the build.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { errorText } from "../../common/base/errors.js";
import { debianFileName, hasDpkgDeb, makeDebianPackage } from "./debian.js";
import { installedFiles, pinnedNode } from "./installed-files.js";
import { makeTarball, readManifest, setTimes, stage } from "./stage.js";

const usage = `usage: npm run package -- [--arch x64|arm64]... [--out DIR] [--uncompressed]
  --uncompressed  skip compression: faster, but larger files; for tests`;
const root = fileURLToPath(new URL("../../../", import.meta.url));

/**
 * Returns the modification time for all packaged files: the time of the last commit, in seconds
 * since 1970. Without Git, returns the start of 1980, the earliest time that ZIP supports.
 */
function sourceSeconds(): number {
  const result = spawnSync("git", ["log", "-1", "--format=%ct"], { cwd: root, encoding: "utf8" });
  return result.status === 0 ? Number(result.stdout) : Date.UTC(1980, 0) / 1000;
}

async function makePackages(
  arch: string,
  out: string,
  isCompressed: boolean,
): Promise<readonly string[]> {
  const manifest = readManifest(root);
  const work = mkdtempSync(join(out, ".work-"));
  try {
    const node = pinnedNode(root, arch, work);
    const name = `quidditch-master-${manifest.version}-linux-${arch}`;
    const folder = join(work, name);
    const seconds = sourceSeconds();
    const script = join(root, "src/tools/packaging/install.sh");
    stage(folder, [
      ...installedFiles(root, manifest, { arch, node }),
      { path: "install.sh", from: script, executable: true },
    ]);
    setTimes(folder, seconds);
    const made = [`${name}.tar.gz`];
    await makeTarball(join(work, `${name}.tar.gz`), folder, isCompressed);
    rmSync(join(folder, "install.sh"));
    if (hasDpkgDeb()) {
      const target = { root, manifest, arch, seconds, isCompressed };
      makeDebianPackage(join(work, debianFileName(target)), folder, target);
      made.push(debianFileName(target));
    }
    // Files get their final name when they are complete.
    for (const file of made) renameSync(join(work, file), join(out, file));
    return made.map((file) => join(out, file));
  } finally {
    rmSync(work, { recursive: true });
  }
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      arch: { type: "string", multiple: true, default: ["x64", "arm64"] },
      out: { type: "string", default: join(root, "dist-packages") },
      uncompressed: { type: "boolean", default: false },
      help: { type: "boolean", short: "h", default: false },
    },
  });
  if (values.help) {
    say(usage);
    return;
  }
  process.umask(0o022);
  mkdirSync(values.out, { recursive: true });
  for (const arch of values.arch) {
    try {
      for (const path of await makePackages(arch, values.out, !values.uncompressed)) {
        say(`${path} (${Math.round(statSync(path).size / 1e6)} MB)`);
      }
    } catch (error) {
      say(`cannot package ${arch}: ${errorText(error)}`);
      process.exitCode = 1;
    }
  }
  if (!hasDpkgDeb())
    say("skipped the Debian package: dpkg-deb is not installed (apt-get install dpkg)");
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

main().catch((thrown: unknown) => {
  process.stderr.write(`${thrown instanceof Error ? String(thrown.stack) : String(thrown)}\n`);
  process.exitCode = 1;
});
