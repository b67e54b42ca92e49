/** Reads all items (key-value pairs) of a `StateStore`, which keeps the cluster state on disk. */
import type { LoadedState, StateStore } from "../../../src/storage/state-store.js";

/** "rebuild" means that the store is unusable, and must be rebuilt from a snapshot and the log. */
export type LoadedItems =
  | (Extract<LoadedState, { kind: "loaded" }> & { readonly items: Map<string, string> })
  | Extract<LoadedState, { kind: "rebuild" }>;

/** The store compares the result of `hashItems` with the hash that was saved with the items. */
export async function loadItems(
  store: StateStore,
  hashItems: (items: ReadonlyMap<string, string>) => string,
): Promise<LoadedItems> {
  const items = new Map<string, string>();
  const loaded = await store.load(async (reader) => {
    for await (const page of reader.pages()) for (const [key, value] of page) items.set(key, value);
    return hashItems(items);
  });
  return loaded.kind === "loaded" ? { ...loaded, items } : loaded;
}
