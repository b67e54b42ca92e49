/** Loads the raw items of a state store. */
import type { LoadedState, StateStore } from "../../../src/storage/state-store.js";

/** Content of a store, with its items if they can be trusted. */
export type LoadedItems =
  | (Extract<LoadedState, { kind: "loaded" }> & { readonly items: Map<string, string> })
  | Extract<LoadedState, { kind: "rebuild" }>;

/** Reads everything; `hashItems` gives the hash that was recorded. */
export async function loadItems(
  store: StateStore,
  hashItems: (items: ReadonlyMap<string, string>) => string,
): Promise<LoadedItems> {
  const items = new Map<string, string>();
  const loaded = await store.load(async (reading) => {
    for await (const page of reading.pages())
      for (const [key, value] of page) items.set(key, value);
    return hashItems(items);
  });
  return loaded.kind === "loaded" ? { ...loaded, items } : loaded;
}
