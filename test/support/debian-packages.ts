/** Reads the descriptions of the Debian packages from the lists of apt, as real documents. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

export interface DebianPackage {
  readonly name: string;
  readonly version: string;
  readonly section: string;
  readonly maintainer: string;
  readonly description: string;
  readonly size: number;
}

/** Returns one entry for each name. Empty if the machine has no apt, or no lists. */
export async function debianPackages(): Promise<readonly DebianPackage[]> {
  const { stdout } = await promisify(execFile)("apt-cache", ["dumpavail"], {
    maxBuffer: 2 ** 29,
  }).catch(() => ({ stdout: "" }));
  const packages = stdout.split("\n\n").map(packageOf);
  return [...new Map(packages.map((one) => [one.name, one])).values()].filter(
    ({ name }) => name !== "",
  );
}

function packageOf(stanza: string): DebianPackage {
  const field = (pattern: RegExp): string => pattern.exec(stanza)?.[1] ?? "";
  return {
    name: field(/^Package: (.*)/m),
    version: field(/^Version: (.*)/m),
    section: field(/^Section: (.*)/m),
    maintainer: field(/^Maintainer: (.*)/m),
    description: field(/^Description(?:-en)?: (.*(?:\n .*)*)/m),
    size: Number(field(/^Size: (.*)/m)),
  };
}
