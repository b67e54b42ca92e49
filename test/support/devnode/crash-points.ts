/** Crashes a data node's process or machine at a chosen call to its disk. */
import type { NodeFiles, OpenFile } from "../../../src/node-library/files.js";
import { createDeferred } from "../../../src/node-library/async.js";
import type { CrashKind, MemoryFiles } from "./memory-files.js";

interface CrashPoint {
  /** Number of the call, counted from 1. Only calls that change the disk count. */
  readonly at: number;
  readonly kind: CrashKind;
  /** True to crash after the call has taken effect, false to crash before it. */
  readonly isAfter: boolean;
}

interface CrashResult {
  /** False if the work ended before the chosen call. */
  readonly hasCrashed: boolean;
}

/** Runs `work` on the disk until the chosen call. After the crash, `work` does not continue. */
export async function crashAtCall(
  disk: MemoryFiles,
  { at, kind, isAfter }: CrashPoint,
  work: (files: NodeFiles) => Promise<void>,
): Promise<CrashResult> {
  const crashed = createDeferred<CrashResult>();
  let callsCount = 0;
  const countOrCrash = async <T>(call: () => Promise<T>): Promise<T> => {
    callsCount += 1;
    if (callsCount !== at) return call();
    if (isAfter) await call();
    disk.crash(kind);
    crashed.resolve({ hasCrashed: true });
    return new Promise<never>(() => undefined);
  };
  const files = disk.mount();
  const wrapFile = (file: OpenFile): OpenFile => ({
    write: (bytes, position) => countOrCrash(() => file.write(bytes, position)),
    truncate: (sizeBytes) => countOrCrash(() => file.truncate(sizeBytes)),
    sync: () => countOrCrash(() => file.sync()),
    close: () => file.close(),
  });
  const run = work({
    makeDirectory: (path) => countOrCrash(() => files.makeDirectory(path)),
    makeFolder: (path) => countOrCrash(() => files.makeFolder(path)),
    list: (path) => files.list(path),
    read: (path) => files.read(path),
    sizeBytes: (path) => files.sizeBytes(path),
    open: async (path) => wrapFile(await countOrCrash(() => files.open(path))),
    rename: (from, to) => countOrCrash(() => files.rename(from, to)),
    remove: (path) => countOrCrash(() => files.remove(path)),
    syncDirectory: (path) => countOrCrash(() => files.syncDirectory(path)),
  });
  return Promise.race([run.then(() => ({ hasCrashed: false })), crashed.promise]);
}
