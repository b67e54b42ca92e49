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

/** Runs `work` on the disk until the crash point. After the crash, `work` does not continue. */
export async function crashAtCall(
  disk: MemoryFiles,
  { at, kind, isAfter }: CrashPoint,
  work: (files: NodeFiles) => Promise<void>,
): Promise<CrashResult> {
  const crashed = createDeferred<CrashResult>();
  let callsCount = 0;
  const counted = async <T>(call: () => Promise<T>): Promise<T> => {
    callsCount += 1;
    if (callsCount !== at) return call();
    if (isAfter) await call();
    disk.crash(kind);
    crashed.resolve({ hasCrashed: true });
    return new Promise<never>(() => undefined);
  };
  const files = disk.mount();
  const openFile = (file: OpenFile): OpenFile => ({
    write: (bytes, position) => counted(() => file.write(bytes, position)),
    truncate: (sizeBytes) => counted(() => file.truncate(sizeBytes)),
    sync: () => counted(() => file.sync()),
    close: () => file.close(),
  });
  const run = work({
    makeDirectory: (path) => counted(() => files.makeDirectory(path)),
    makeFolder: (path) => counted(() => files.makeFolder(path)),
    list: (path) => files.list(path),
    read: (path) => files.read(path),
    sizeBytes: (path) => files.sizeBytes(path),
    open: async (path) => openFile(await counted(() => files.open(path))),
    rename: (from, to) => counted(() => files.rename(from, to)),
    remove: (path) => counted(() => files.remove(path)),
    syncDirectory: (path) => counted(() => files.syncDirectory(path)),
  });
  return Promise.race([run.then(() => ({ hasCrashed: false })), crashed.promise]);
}
