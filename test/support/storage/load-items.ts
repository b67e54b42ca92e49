/** Loads all keys and values of a state store without decoding them, for tests that inspect it. */
import type { LoadedState, StateStore } from "../../../src/storage/state-store.js";

/** Result of `StateStore.load`. If the store was usable, `items` has its values by key. */
export type LoadedItems =
  | (Extract<LoadedState, { kind: "loaded" }> & { readonly items: Map<string, string> })
  | Extract<LoadedState, { kind: "rebuild" }>;

/** `hashItems` must be the hash function with which the store was written. */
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
