/** Reads all items (key-value pairs) of a `StateStore`, which keeps the cluster state on disk. */
import type { LoadedState, StateStore } from "../../../src/master/storage/state-store.js";

/** The kind "rebuild" means that the store is unusable, and must be rebuilt from other files. */
export type LoadedItems =
  | (Extract<LoadedState, { kind: "loaded" }> & { readonly items: Map<string, string> })
  | Extract<LoadedState, { kind: "rebuild" }>;

/** Returns all items. The store verifies them by comparing `hashItems` with its saved hash. */
export async function loadItems(
  store: StateStore,
  hashItems: (items: ReadonlyMap<string, string>) => string,
): Promise<LoadedItems> {
  const items = new Map<string, string>();
  const result = await store.load(async (reader) => {
    for await (const page of reader.pages()) for (const [key, value] of page) items.set(key, value);
    return hashItems(items);
  });
  return result.kind === "loaded" ? { ...result, items } : result;
}
