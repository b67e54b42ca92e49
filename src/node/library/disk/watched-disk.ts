/** The files and the engine of a node, with the deadlines of a {@link DiskWatch}. */
import { join, sep } from "node:path";

import { trashPrefix } from "../copies/copy-registry.js";
import type { Engine, ShardStore, StoreImage } from "../engine.js";
import type { NodeFiles, OpenFile } from "../files.js";
import type { DiskCall, DiskWatch } from "./disk-watch.js";

type Place = Pick<DiskCall<unknown>, "folder" | "isWorking">;

export function watchedFiles(files: NodeFiles, watch: DiskWatch, dataDir: string): NodeFiles {
  const shardsPrefix = join(dataDir, "shards", sep);
  const watched =
    <Rest extends unknown[], Result>(call: (path: string, ...rest: Rest) => Promise<Result>) =>
    (path: string, ...rest: Rest): Promise<Result> =>
      watch.run({ folder: folderOf(shardsPrefix, path), start: () => call(path, ...rest) });
  return {
    makeDirectory: watched((path) => files.makeDirectory(path)),
    makeFolder: watched((path) => files.makeFolder(path)),
    list: watched((path) => files.list(path)),
    read: watched((path) => files.read(path)),
    sizeBytes: watched((path) => files.sizeBytes(path)),
    ...(files.writeSynced && { writeSynced: watched(files.writeSynced) }),
    rename: watched((from, to: string) => files.rename(from, to)),
    remove: watched((path) => files.remove(path)),
    syncDirectory: watched((path) => files.syncDirectory(path)),
    open: async (path) => {
      const folder = folderOf(shardsPrefix, path);
      const start = (): Promise<OpenFile> => files.open(path);
      const file = await watch.run({ folder, start, discard: (late) => late.close() });
      return {
        write: (bytes, position) => watch.run({ folder, start: () => file.write(bytes, position) }),
        truncate: (sizeBytes) => watch.run({ folder, start: () => file.truncate(sizeBytes) }),
        sync: () => watch.run({ folder, start: () => file.sync() }),
        close: () => watch.close({ folder, start: () => file.close() }),
      };
    },
  };
}

export function watchedEngine(engine: Engine, watch: DiskWatch, dataDir: string): Engine {
  const shardsPrefix = join(dataDir, "shards", sep);
  const placeOf = (storeFolder: string): Place => ({
    folder: folderOf(shardsPrefix, storeFolder),
    isWorking: engine.isWorking?.bind(engine, storeFolder),
  });
  const openEmpty = engine.openEmpty?.bind(engine);
  return {
    kind: engine.kind,
    formatMax: engine.formatMax ?? 1,
    ...(engine.useFormat3 && { useFormat3: engine.useFormat3.bind(engine) }),
    ...(engine.preparerOf && { preparerOf: engine.preparerOf.bind(engine) }),
    ...(engine.prepareAll && { prepareAll: engine.prepareAll.bind(engine) }),
    open: async (storeFolder, onDamage, context) => {
      const place = placeOf(storeFolder);
      const start = (): Promise<ShardStore> => engine.open(storeFolder, onDamage, context);
      const store = await watch.run({ ...place, start, discard: (late) => late.close() });
      return watchedStore(store, watch, place);
    },
    ...(openEmpty && {
      openEmpty: (storeFolder, onDamage, context) => {
        const place = placeOf(storeFolder);
        const store = openEmpty(storeFolder, onDamage, context);
        return Object.assign(watchedStore(store, watch, place), {
          createFiles: () => watch.run({ ...place, start: () => store.createFiles() }),
        });
      },
    }),
  };
}

function watchedStore(store: ShardStore, watch: DiskWatch, place: Place): ShardStore {
  const run = <Result>(start: () => Promise<Result>): Promise<Result> =>
    watch.run({ ...place, start });
  // Only the engine can tell long work from a hanging disk.
  const runLong: typeof run = place.isWorking === undefined ? (start) => start() : run;
  const convert = store.convert?.bind(store);
  const newFields = store.newFields?.bind(store);
  const expunge = store.expunge?.bind(store);
  const scanStored = store.scanStored?.bind(store);
  const pinImage = async (kind: string): Promise<StoreImage | undefined> => {
    const start = async (): Promise<StoreImage | undefined> => store.pinImage?.(kind);
    const image = await watch.run({ ...place, start });
    return (
      image && {
        totalBytes: image.totalBytes,
        read: (cursor, bytesTarget) => run(() => image.read(cursor, bytesTarget)),
        release: image.release.bind(image),
      }
    );
  };
  return {
    get imageKind() {
      return store.imageKind;
    },
    ...(store.pinImage && { pinImage }),
    get sizes() {
      return store.sizes;
    },
    get format() {
      return store.format ?? 1;
    },
    get hasPoints() {
      return store.hasPoints ?? false;
    },
    get conversion() {
      return store.conversion;
    },
    ...(convert && { convert: () => runLong(convert) }),
    ...(newFields && { newFields: () => runLong(newFields) }),
    ...(expunge && { expunge: () => runLong(expunge) }),
    progress: () => run(() => store.progress()),
    apply: (batch) => run(() => store.apply(batch)),
    read: (ids, bytesTarget) => run(() => store.read(ids, bytesTarget)),
    scan: (afterId, bytesTarget) => run(() => store.scan(afterId, bytesTarget)),
    ...(scanStored && { scanStored: (...given) => run(() => scanStored(...given)) }),
    readLog: (position, bytesTarget) => run(() => store.readLog(position, bytesTarget)),
    findRequests: (requestIds) => run(() => store.findRequests(requestIds)),
    search: (query, index) => runLong(() => store.search(query, index)),
    close: () => watch.close({ ...place, start: () => store.close() }),
  };
}

/** All paths of a copy share one folder, also while the copy is being deleted. */
function folderOf(shardsPrefix: string, path: string): string {
  if (!path.startsWith(shardsPrefix)) return path;
  const [name = ""] = path.slice(shardsPrefix.length).split(sep, 1);
  return shardsPrefix + (name.startsWith(trashPrefix) ? name.slice(trashPrefix.length) : name);
}
