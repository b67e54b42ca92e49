/** Crashes a data node's process or machine at a chosen call to its disk. */
import type { NodeFiles, OpenFile } from "../../../src/node-library/files.js";
import { createDeferred } from "../../../src/node-library/async.js";
import type { CrashKind, MemoryFiles } from "./memory-files.js";

export interface CrashPoint {
  /** False if the work ended before the chosen call. */
  readonly hasCrashed: boolean;
}

/**
 * Runs `work` on the files until call number `at`, counted from 1. The crash comes after the effect
 * of that call if `isAfter` is true, and otherwise before it. The work does not continue.
 */
export async function crashAtCall(
  disk: MemoryFiles,
  {
    at,
    kind,
    isAfter,
  }: { readonly at: number; readonly kind: CrashKind; readonly isAfter: boolean },
  work: (files: NodeFiles) => Promise<void>,
): Promise<CrashPoint> {
  const crashed = createDeferred<CrashPoint>();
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
