/** The tests that each kind of store must pass, and functions for further tests of stores. */
import { setMaxListeners } from "node:events";
import { expect, it, onTestFinished } from "vitest";

import type { Clock } from "../../../src/common/base/clock.js";
import { nodeClock } from "../../../src/node/library/async.js";
import type { StoreOptions } from "../../../src/node/library/stores/store-options.js";
import { Stores } from "../../../src/node/library/stores/stores.js";
import { BadObjectError, type SealedStore } from "../../../src/common/repository/object-store.js";

/** Never aborted. */
export const signal: AbortSignal = new AbortController().signal;
setMaxListeners(0, signal);
export const content: Buffer = Buffer.from("content");

/** The threads end with the running test. */
export function openStores(options: Partial<StoreOptions>, clock: Clock = nodeClock): Stores {
  const stores = new Stores({ folders: [], s3Clients: new Map(), ...options }, clock);
  onTestFinished(() => {
    stores.stop();
  });
  return stores;
}

export async function keysOf(
  store: SealedStore,
  prefix: string,
  isShallow = false,
): Promise<string[]> {
  const keys: string[] = [];
  let page: string | undefined;
  do {
    const listing = await store.list({ prefix, isShallow, page }, signal);
    expect(listing.keys.length).toBeLessThanOrEqual(1000);
    keys.push(...listing.keys);
    page = listing.next;
  } while (page !== undefined);
  return keys.sort();
}

/** `open` returns an empty store. */
export function testStoreContract(open: () => SealedStore): void {
  const storeWith = async (keys: readonly string[]): Promise<SealedStore> => {
    const store = open();
    expect(await keysOf(store, "", true)).toEqual([]);
    await store.write("c/format", content, signal);
    await Promise.all(keys.map((key) => store.write(key, content, signal)));
    return store;
  };

  it("returns the written bytes, also after a repeated write", async () => {
    const store = await storeWith([]);
    const numbers = Int32Array.from({ length: 2 ** 20 }, (_, at) => Math.imul(at * at, 0x9e3779b1));
    for (const length of [0, 1, 65_536, 3_000_000]) {
      const [key, bytes] = [`c/a:b=_/${length}`, Buffer.from(numbers.buffer, 5, length)];
      const sizes = await Promise.all([1, 2].map(() => store.write(key, bytes, signal)));
      const found = await store.read(key, signal);
      expect(bytes.equals(found.content)).toBe(true);
      expect(sizes).toEqual([found.storedBytes, found.storedBytes]);
    }
  }, 180_000);

  it("lists by folder, deletes twice, and ignores a cancelled write", async () => {
    const store = await storeWith(["c/a/1", "c/a/b/2", "c/a-b/3", "c/ab"]);
    expect(await keysOf(store, "", true)).toEqual(["c/"]);
    expect(await keysOf(store, "c/", true)).toEqual(["c/a-b/", "c/a/", "c/ab", "c/format"]);
    expect(await keysOf(store, "c/none/")).toEqual([]);
    await store.delete("c/a/1", signal);
    await store.delete("c/a/1", signal);
    await expect(store.write("c/a/1", content, AbortSignal.abort())).rejects.toThrow("aborted");
    await expect(store.read("c/a/1", signal)).rejects.toEqual(
      new BadObjectError("c/a/1", "missing"),
    );
    expect(await keysOf(store, "c/a/")).toEqual(["c/a/b/2"]);
  });

  it("lists more than 1000 keys and folders, even while the first ones are deleted", async () => {
    const folders = Array.from({ length: 1010 }, (_, at) => `c/many/${at}/`).sort();
    const keys = folders.map((folder) => `${folder}head`);
    const store = await storeWith(keys);
    expect(await keysOf(store, "c/many/", true)).toEqual(folders);
    const request = { prefix: "c/many/", isShallow: false };
    const first = await store.list(request, signal);
    for (const key of first.keys.slice(-3)) await store.delete(key, signal);
    const second = await store.list({ ...request, page: first.next }, signal);
    expect([...first.keys, ...second.keys].sort()).toEqual(keys);
    expect(second.next).toBeUndefined();
  }, 300_000);
}
