/**
 * Runs a command in a chroot that is a copy-on-write overlay of `/`, so that a test can install
 * packages without changing the machine. Requires root and Linux's overlay file system.
 */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

const execFileAsync = promisify(execFile);

/** Mounts the overlay in $1, binds the folder $2 into it, and runs $3... in the chroot. */
const enterScript = `
work=$1 shared=$2
shift 2
mount -t tmpfs tmpfs "$work"
mkdir "$work/upper" "$work/work" "$work/root"
mount -t overlay -o "lowerdir=/,upperdir=$work/upper,workdir=$work/work" overlay "$work/root"
mount -t proc proc "$work/root/proc"
mount --bind /dev "$work/root/dev"
mkdir -p "$work/root$shared"
mount --bind "$shared" "$work/root$shared"
# Otherwise, each call of dpkg indexes all manual pages of the machine, which takes seconds.
rm -f "$work/root/var/lib/man-db/auto-update"
exec chroot "$work/root" "$@"`;

/**
 * Returns the words to put before a command, so that it runs in the overlay. The overlay is mounted
 * in the empty folder `work`. Only writes below the folder `shared` reach the real file system.
 */
export function overlayCommand(work: string, shared: string): readonly [string, ...string[]] {
  // "own-root" becomes $0, the script's name in error messages.
  return ["unshare", "--mount", "bash", "-euc", enterScript, "own-root", work, shared];
}

/** Runs `true` in an overlay. Returns the reason for a failure, or undefined. */
export async function overlayUnavailableReason(
  work: string,
  shared: string,
): Promise<string | undefined> {
  const [program, ...args] = [...overlayCommand(work, shared), "true"];
  return await execFileAsync(program, args).then(
    () => undefined,
    (error: unknown) => `needs root and the overlay file system: ${String(error)}`,
  );
}
