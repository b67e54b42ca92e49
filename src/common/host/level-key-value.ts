/** Implements the interface in key-value.ts with LevelDB, a native library. */
import { setImmediate } from "node:timers/promises";
import { ClassicLevel } from "classic-level";

import { assert } from "../base/assert.js";
import {
  KeyValueLocked,
  type KeyValueMode,
  type KeyValuePair,
  type KeyValueStore,
} from "./key-value.js";
import {
  stateCacheBytes,
  stateOperationsPerTurnCount,
  stateReadAheadBytes,
  stateWriteBufferBytes,
} from "./limits.js";

export async function openLevel(path: string, mode: KeyValueMode): Promise<KeyValueStore> {
  assert(stateWriteBufferBytes > 0, "the store has a write buffer");
  const level = new ClassicLevel(path, {
    createIfMissing: mode !== "existing",
    errorIfExists: mode === "create",
    cacheSize: stateCacheBytes,
    writeBufferSize: stateWriteBufferBytes,
    // Lets a worker thread read the state store, which is opened as "existing". The store that
    // serves as the lock of the data directory (the process lock) must not be shared like this.
    multithreading: mode === "existing",
  });
  try {
    await level.open().catch(async (error: unknown) => {
      if (mode !== "either" || codeOf(error) !== "LEVEL_CORRUPTION") throw error;
      // Only the process lock uses the mode "either". Its store has no data, so it is safe to
      // repair after a power cut. The repair keeps the lock file.
      await ClassicLevel.repair(path);
      await level.open();
    });
  } catch (error) {
    if (!isHeldElsewhere(error)) throw error;
    throw new KeyValueLocked(`${path} is in use`, { cause: error });
  }
  assert(level.status === "open", "the store is open after open() returns");
  return {
    hasMany: (keys) => level.hasMany([...keys]),
    pages: (pairsCountMax) => pages(level, pairsCountMax),
    write: async ({ puts, deletes }, { sync }) => {
      const batch = level.batch();
      for (const [key, value] of puts) {
        batch.put(key, value);
        if (batch.length % stateOperationsPerTurnCount === 0) await setImmediate();
      }
      for (const key of deletes) batch.del(key);
      // LevelDB ends an empty write at once, but callers use it to let other work run.
      if (batch.length === 0) await setImmediate();
      await batch.write({ sync });
    },
    close: () => level.close(),
  };
}

async function* pages(
  level: ClassicLevel,
  pairsCountMax: number,
): AsyncGenerator<readonly KeyValuePair[]> {
  assert(pairsCountMax > 0, "a page has at least one item");
  const iterator = level.iterator({ highWaterMarkBytes: stateReadAheadBytes });
  try {
    let next = iterator.nextv(pairsCountMax);
    for (;;) {
      const page = await next;
      if (page.length === 0) return;
      // The store reads the next page while the caller processes this one.
      next = iterator.nextv(pairsCountMax);
      // Prevents an unhandled rejection. The caller gets the error if it requests the next page.
      next.catch(() => undefined);
      yield page;
    }
  } finally {
    await iterator.close();
  }
}

/**
 * LevelDB uses one code for all failures of a lock, so only the system's message shows the reason.
 */
export function isHeldElsewhere(error: unknown): boolean {
  if (codeOf(error) !== "LEVEL_LOCKED") return false;
  const { message } = (error as Error).cause as Error;
  return /already held|temporarily unavailable|permission denied/i.test(message);
}

function codeOf(error: unknown): unknown {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof Error && "code" in cause ? cause.code : undefined;
}
