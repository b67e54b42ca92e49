/**
 * Recognises what a crash leaves of a new copy. The record is written last, so the masters never
 * learned of such a copy, and it has no documents.
 */
import { join } from "node:path";

import { ShardLog } from "./shard-log.js";
import type { CopyDeps } from "./stored-copy.js";

const namesBeforeRecord = new Set(["store", "index.json", "index.json.tmp", "shard.json.tmp"]);

/** Returns false in case of doubt, because the folder may have documents whose record is lost. */
export async function isUnfinishedCopy(deps: CopyDeps, folder: string): Promise<boolean> {
  const names = await deps.files.list(folder);
  if (!names.every((name) => namesBeforeRecord.has(name))) return false;
  if (!names.includes("store")) return true;
  return wasNeverWritten(deps, join(folder, "store")).catch(() => false);
}

async function wasNeverWritten(deps: CopyDeps, storeFolder: string): Promise<boolean> {
  if ((await deps.files.list(storeFolder)).length === 0) return true;
  const store = await deps.engine.open(storeFolder, () => undefined, {
    index: () => ({ name: "", uuid: "" }),
    format: deps.directory?.format ?? 1,
  });
  try {
    const position = (await ShardLog.progressOf(store))?.end.position ?? 0;
    return position === 0 && store.sizes.documentsCount === 0;
  } finally {
    await store.close();
  }
}
