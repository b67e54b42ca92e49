import { execFileSync } from "node:child_process";
import nodeFs, * as fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";

import {
  folderCallMsMax,
  keptThreadsMax,
  threadIdleMs,
} from "../../../../../src/node/library/stores/limits.js";
import type { Stores } from "../../../../../src/node/library/stores/stores.js";
import type { SealedStore } from "../../../../../src/common/repository/object-store.js";
import {
  content,
  keysOf,
  openStores,
  signal,
} from "../../../../support/repository/store-contract.js";
import { scratchDirectory } from "../../../../support/storage/scratch.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { folderStore } from "../../../../../src/node/library/stores/folder-store.js";

async function registered(
  clock = new VirtualClock(),
): Promise<{ root: string; stores: Stores; store: SealedStore }> {
  const root = scratchDirectory();
  const stores = openStores({ folders: [root] }, clock);
  const store = stores.find({ type: "fs", path: "r" });
  await store.write("c/format", content, signal);
  return { root, stores, store };
}

async function expectAllToFail(store: SealedStore, folder: string, text: string): Promise<void> {
  await expect(store.write(`${folder}x`, content, signal)).rejects.toThrow(text);
  await expect(store.read(`${folder}x`, signal)).rejects.toThrow(text);
  await expect(store.delete(`${folder}x`, signal)).rejects.toThrow(text);
  await expect(keysOf(store, folder)).rejects.toThrow(text);
}

describe("a repository in a folder", () => {
  it("keeps nothing of a probe without a format", async () => {
    const root = scratchDirectory();
    const store = openStores({ folders: [root] }).find({ type: "fs", path: "." });
    await store.write("c/probes/a/0", content, signal);
    expect(await keysOf(store, "c/probes/a/")).toEqual(["c/probes/a/0"]);
    await store.delete("c/probes/a/0", signal);
    expect(fs.readdirSync(root)).toEqual([]);
  });

  it("lists the other entries if one disappears while NFS looks up their types", async () => {
    const { root } = await registered();
    const original = nodeFs.readdirSync;
    const failing = (path: string, options?: object): string[] => {
      if (options !== undefined) throw Object.assign(new Error("lstat"), { code: "ENOENT" });
      return [...original(path), "deleted"];
    };
    const replace = (readdirSync: unknown): void => {
      Object.assign(nodeFs, { readdirSync });
      syncBuiltinESMExports();
    };
    const store = folderStore({ type: "fs", root, path: join(root, "r") });
    replace(failing);
    const listing = await store.list({ prefix: "c/", isShallow: false }, signal).finally(() => {
      replace(original);
    });
    expect(listing.keys).toEqual(["c/format"]);
  });

  it("must be inside path_repo", () => {
    const root = join(scratchDirectory(), "allowed");
    const stores = openStores({ folders: [`${root}/`] });
    for (const path of ["..", "a/../../b", `${root}-2`, `${root}/../b`, "a\0"]) {
      expect(() => stores.find({ type: "fs", path }), path).toThrow("path_repo");
    }
    for (const path of [".", "..a", root, `${root}/a/../b/`]) stores.find({ type: "fs", path });
    expect(() => openStores({}).find({ type: "fs", path: root })).toThrow("allows no folder");
  });

  it("follows no key and no symbolic link out of path_repo", async () => {
    const { root, stores, store } = await registered();
    const outside = scratchDirectory();
    fs.writeFileSync(join(outside, "x"), "");
    for (const folder of ["../", "c/../../", `${outside}/`, "c//", "c/.uploads/"]) {
      await expectAllToFail(store, folder, "is not a name");
    }
    fs.symlinkSync(outside, join(root, "r/c/link"));
    await expectAllToFail(store, "c/link/", "symbolic link");
    await expect(keysOf(store, "c/")).rejects.toThrow("symbolic link");
    const linked = stores.find({ type: "fs", path: "r/c/link/new" });
    await expect(linked.write("c/format", content, signal)).rejects.toThrow("symbolic link");
    expect(fs.readdirSync(outside)).toEqual(["x"]);
  });

  it("can be a symbolic link that path_repo lists", async () => {
    const [root, outside] = [scratchDirectory(), scratchDirectory()];
    fs.symlinkSync(outside, join(root, "link"));
    const stores = openStores({ folders: [root, join(root, "link")] });
    await stores.find({ type: "fs", path: "link" }).write("c/format", content, signal);
    expect(fs.readdirSync(outside)).toEqual(["c"]);
  });

  it("reports a vanished mount, and writes nothing in its place", async () => {
    const { root, store } = await registered();
    fs.rmSync(join(root, "r/c"), { recursive: true });
    await expectAllToFail(store, "c/", "is empty or missing");
    fs.rmdirSync(join(root, "r"));
    await expectAllToFail(store, "c/", "is empty or missing");
    fs.rmdirSync(root);
    await expect(store.write("c/format", content, signal)).rejects.toThrow("create or mount it");
  });

  it("hides what a crash has left, and removes old temporary files and emptied folders", async () => {
    const { root, store } = await registered();
    const uploads = join(root, "r/c/.uploads");
    for (const name of ["old", "running"]) fs.writeFileSync(join(uploads, name), "");
    fs.utimesSync(join(uploads, "old"), 1, 1);
    fs.mkdirSync(join(root, "r/c/a/b"), { recursive: true });
    expect(await keysOf(store, "c/", true)).toEqual(["c/format"]);
    await store.write("c/a/b/1", content, signal);
    expect(fs.readdirSync(uploads)).toEqual(["running"]);
    for (const key of await keysOf(store, "c/")) await store.delete(key, signal);
    expect(fs.readdirSync(join(root, "r"))).toEqual([]);
  });

  it("ends the calls of a hanging mount, and serves other repositories meanwhile", async () => {
    const clock = new VirtualClock();
    const { root, stores, store } = await registered(clock);
    const pipe = join(root, "r/c/pipe");
    execFileSync("mkfifo", [pipe]);
    const aborter = new AbortController();
    const calls = [
      store.read("c/pipe", signal),
      store.read("c/format", aborter.signal),
      store.write("c/waiting", content, signal),
    ].map((call) => call.catch(String));
    try {
      for (let at = 0; at < keptThreadsMax; at++) {
        await stores.find({ type: "fs", path: `other-${at}` }).write("c/format", content, signal);
      }
      aborter.abort();
      expect(await calls[1]).toContain("aborted");
      await clock.advance(folderCallMsMax);
      expect(await calls[0]).toContain("has not responded");
      expect(stores.hasCalls()).toBe(true);
    } finally {
      await writeFile(pipe, "");
    }
    expect(await keysOf(store, "c/")).toEqual(["c/format", "c/pipe"]);
    await clock.advance(threadIdleMs);
    await store.read("c/format", signal);
    stores.stop();
    await expectAllToFail(store, "c/", "stopping");
  });
});
