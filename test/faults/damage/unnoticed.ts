/**
 * Damage that a member ran on without a word is fine in two places only, and only with a proof: in
 * a snapshot that was not read, when reading it finds the damage; and in a table or the log of the
 * state store, when everything that the store holds reads the same with it and without.
 */
import { cpSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { createDisk } from "../../../src/master/storage/disk.js";
import { verifySnapshot } from "../../../src/master/storage/inspect.js";
import type { KeyValuePair } from "../../../src/common/host/key-value.js";
import { openLevel } from "../../../src/common/host/level-key-value.js";
import { applyFlip, type Flip } from "./flip.js";
import { failed, type Verdict } from "./verdict.js";

const pageCount = 1000;

/** `dataDir` is the member's directory as it was before the flip; nothing in it is changed. */
export async function judgeUnnoticed(dataDir: string, flip: Flip): Promise<Verdict> {
  const scratch = mkdtempSync(join(tmpdir(), "quidditch-unnoticed-"));
  try {
    const folder = dirname(flip.file);
    const [whole, damaged] = [join(scratch, "whole"), join(scratch, "damaged")];
    for (const copy of [whole, damaged]) {
      cpSync(join(dataDir, folder), join(copy, folder), { recursive: true });
    }
    applyFlip(damaged, { ...flip, afterPowerCut: false });
    if (flip.kind === "snapshot" && (await isFoundWhenRead(join(damaged, flip.file)))) {
      return { outcome: "not needed", bytes: "an older snapshot, where reading it finds them" };
    }
    // A record of the store's own log may be all that wrote a key which later ones wrote again.
    const isStore = flip.file.endsWith(".ldb") || flip.file.endsWith(".log");
    if (isStore && (await readAlike(join(whole, folder), join(damaged, folder)))) {
      return { outcome: "not needed", bytes: "the state store, where all reads the same" };
    }
    return failed("damage went unnoticed");
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

async function isFoundWhenRead(snapshot: string): Promise<boolean> {
  const isNewest = readdirSync(dirname(snapshot)).sort().at(-1) === basename(snapshot);
  return !isNewest && (await verifySnapshot(createDisk(), snapshot)).length > 0;
}

async function readAlike(whole: string, damaged: string): Promise<boolean> {
  const expected = await pairsOf(whole, []);
  const keys = expected.map(([key]) => key);
  return JSON.stringify(await pairsOf(damaged, keys)) === JSON.stringify(expected);
}

/** All that a store holds; `keys` must be found one by one as well. */
async function pairsOf(path: string, keys: readonly string[]): Promise<readonly KeyValuePair[]> {
  const store = await openLevel(path, "existing");
  try {
    const pairs: KeyValuePair[] = [];
    for await (const page of store.pages(pageCount)) pairs.push(...page);
    const isThere = await store.hasMany(keys);
    return isThere.every(Boolean) ? pairs : [];
  } finally {
    await store.close();
  }
}
