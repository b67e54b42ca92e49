/** Crashes a data node's process or machine at a chosen call to its disk. */
import type { NodeFiles, OpenFile } from "../../../src/node/library/files.js";
import type { CrashKind, MemoryFiles } from "./memory-files.js";

interface CrashPoint {
  /** Number of the call, from 1. Only `open`, syncs and calls that change the disk count. */
  readonly at: number;
  readonly kind: CrashKind;
  /** True to crash after the call has taken effect, false to crash before it. */
  readonly isAfter: boolean;
}

/**
 * Runs `work` until the chosen disk call. That call never returns, so `work` stops there. Returns
 * true after the crash, or false if the work ended before that call.
 */
export async function crashAtCall(
  disk: MemoryFiles,
  { at, kind, isAfter }: CrashPoint,
  work: (files: NodeFiles) => Promise<void>,
): Promise<boolean> {
  const crashed = Promise.withResolvers<boolean>();
  let callsCount = 0;
  const callOrCrash = async <T>(call: () => Promise<T>): Promise<T> => {
    callsCount += 1;
    if (callsCount !== at) return call();
    if (isAfter) await call();
    disk.crash(kind);
    crashed.resolve(true);
    return new Promise<never>(() => undefined);
  };
  const files = disk.mount();
  const wrapFile = (file: OpenFile): OpenFile => ({
    write: (bytes, position) => callOrCrash(() => file.write(bytes, position)),
    truncate: (sizeBytes) => callOrCrash(() => file.truncate(sizeBytes)),
    sync: () => callOrCrash(() => file.sync()),
    close: file.close,
  });
  const workDone = work({
    makeDirectory: (path) => callOrCrash(() => files.makeDirectory(path)),
    makeFolder: (path) => callOrCrash(() => files.makeFolder(path)),
    list: (path) => files.list(path),
    read: (path) => files.read(path),
    sizeBytes: (path) => files.sizeBytes(path),
    open: async (path) => wrapFile(await callOrCrash(() => files.open(path))),
    rename: (from, to) => callOrCrash(() => files.rename(from, to)),
    remove: (path) => callOrCrash(() => files.remove(path)),
    syncDirectory: (path) => callOrCrash(() => files.syncDirectory(path)),
  });
  return Promise.race([workDone.then(() => false), crashed.promise]);
}
