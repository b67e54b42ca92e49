/** Helpers for files: error messages, permissions and block sizes. */
import { shellWord } from "./text.js";

export const missingFile = "there is no such file; correct the path";

const reasons: ReadonlyMap<string, string> = new Map([
  ["ENOENT", missingFile],
  ["ENOTDIR", "a part of the path is not a directory; correct the path"],
  ["EISDIR", "it is a directory; use a file in it"],
]);

const deniedCodes: ReadonlySet<string> = new Set(["EACCES", "EPERM"]);
const ownerRemedy = "make this user the owner of the file (chown)";

/**
 * Returns the reason why a file could not be read and the remedy, or undefined for rare errors.
 *
 * @param deniedRemedy Remedy for files that belong to another user.
 */
export function readFailure(
  thrown: unknown,
  deniedRemedy: string = ownerRemedy,
): string | undefined {
  if (!(thrown instanceof Error && "code" in thrown)) return undefined;
  const code = String(thrown.code);
  if (deniedCodes.has(code)) return `permission denied; ${deniedRemedy}`;
  return reasons.get(code);
}

/** Returns a warning if users besides the owner and the group have access to a secret file. */
export function exposureOf(
  path: string,
  { mode, secret }: { readonly mode: number; readonly secret: "key" | "token" },
): string | undefined {
  if ((mode & 0o007) === 0) return undefined;
  const bits = (mode & 0o777).toString(8);
  return `other users can read this ${secret} (mode ${bits}); run: chmod 600 ${shellWord(path)}`;
}

interface BlockSizes {
  /** Preferred size of reads and writes. Up to 1 MiB on virtiofs and NFS. */
  readonly bsize: number;
  /** Size of one block. 0 or missing in some runtimes. */
  readonly frsize?: number;
}

/** Returns the size of the blocks in the `statfs` fields `blocks`, `bfree` and `bavail`. */
export function countedBlockBytes({ bsize, frsize = 0 }: BlockSizes): number {
  return frsize > 0 ? frsize : bsize;
}
