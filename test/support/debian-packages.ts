/** Reads the package descriptions from apt's local lists. Tests index them as real documents. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

export interface DebianPackage {
  readonly name: string;
  readonly version: string;
  readonly section: string;
  readonly maintainer: string;
  readonly description: string;
  readonly size: number; // Bytes of the .deb file.
}

/** Returns one entry per package name. Empty without apt or its lists. */
export async function debianPackages(): Promise<readonly DebianPackage[]> {
  const { stdout } = await promisify(execFile)("apt-cache", ["dumpavail"], {
    maxBuffer: 512 * 1024 * 1024,
  }).catch(() => ({ stdout: "" }));
  const packages = stdout.split("\n\n").map(parsePackage);
  const byName = new Map(packages.map((entry) => [entry.name, entry]));
  return [...byName.values()].filter(({ name }) => name !== "");
}

/** Parses the `Field: value` lines of one package. An indented line continues the description. */
function parsePackage(paragraph: string): DebianPackage {
  const field = (pattern: RegExp): string => pattern.exec(paragraph)?.[1] ?? "";
  return {
    name: field(/^Package: (.*)/m),
    version: field(/^Version: (.*)/m),
    section: field(/^Section: (.*)/m),
    maintainer: field(/^Maintainer: (.*)/m),
    description: field(/^Description(?:-en)?: (.*(?:\n .*)*)/m),
    size: Number(field(/^Size: (.*)/m)),
  };
}
