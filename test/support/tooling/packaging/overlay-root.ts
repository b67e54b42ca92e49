/**
 * Runs a command in a temporary overlay of this machine's files, which discards all changes
 * afterwards. Requires root and Linux's overlay file system.
 */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

const run = promisify(execFile);

/** Mounts the overlay in $1, binds the folder $2 into it, and runs the other arguments there. */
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

/** Returns a command prefix. `work` is an empty folder. Only changes in `shared` persist. */
export function overlayCommand(work: string, shared: string): readonly [string, ...string[]] {
  return ["unshare", "--mount", "bash", "-euc", enterScript, "own-root", work, shared];
}

/** Returns the reason why no overlay is possible here, or undefined. */
export async function overlayUnavailableReason(
  work: string,
  shared: string,
): Promise<string | undefined> {
  const [program, ...words] = [...overlayCommand(work, shared), "true"];
  return await run(program, words).then(
    () => undefined,
    (error: unknown) => `needs root and the overlay file system: ${String(error)}`,
  );
}
