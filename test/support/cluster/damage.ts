/** Damages a stopped Raft member's data directory, as a disk fault or an operator's error would. */
import { cpSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import {
  buildMachineState,
  collectState,
  decodeMeta,
  encodeMeta,
  hashText,
} from "../../../src/master/cluster/machine/machine-codec.js";
import { apply, type Command } from "../../../src/master/state/commands.js";
import { hashItems } from "../../../src/master/state/encoding/hash.js";
import { itemsOf } from "../../../src/master/state/encoding/items.js";
import { createDisk } from "../../../src/master/storage/disk.js";
import {
  type DataPaths,
  readBootstrapRecord,
  readIdentity,
} from "../../../src/master/storage/data-directory.js";
import { openLevel } from "../../../src/common/host/level-key-value.js";
import { sectorBytes } from "../../../src/master/storage/limits.js";
import { isRecord, readSmallFile, writeSmallFile } from "../../../src/master/storage/small-file.js";
import { openStateStore, readBootId } from "../../../src/master/storage/state-store.js";
import { loadItems } from "../storage/load-items.js";
import { encodeAppend } from "../../../src/master/storage/wal/record.js";
import { openBlockingLog } from "../storage/wal-fixtures.js";

/** Writes garbage into the sector after the end of the Raft log. No power loss can cause this. */
export function damageTail(paths: DataPaths): void {
  const { file, end } = logEnd(paths);
  const bytes = readFileSync(file);
  const nextSectorOffset = Math.ceil(end / sectorBytes) * sectorBytes;
  bytes.fill(0xa5, nextSectorOffset, nextSectorOffset + 100);
  writeFileSync(file, bytes);
}

/** Flips a bit in the log's last batch of records. That batch was synced and acknowledged. */
export function damageLastBatch(paths: DataPaths): void {
  const { file, end } = logEnd(paths);
  flipBit(file, end - 1);
}

/** Appends a batch with a zeroed sector, as if power was lost before the batch was synced. */
export function tearTail(paths: DataPaths): void {
  const disk = createDisk();
  const { directory, wal } = paths;
  const { memberId } = assertDefined(readIdentity(disk, directory), "an identity exists");
  const { clusterUuid } = assertDefined(readBootstrapRecord(disk, directory), "a cluster exists");
  const { end, file } = logEnd(paths);
  const { writer, recovered } = openBlockingLog({
    disk,
    directory: wal,
    identity: { memberId, clusterUuid },
    witnesses: [], // Log positions that must exist, according to other files.
    segmentBytes: statSync(file).size,
    snapshot: undefined,
  });
  const { term } = recovered.hardState;
  const data = new Uint8Array(4 * sectorBytes).fill(1);
  const entry = { logIndex: recovered.lastLogIndex + 1, term, kind: "normal", data } as const;
  writer.append(encodeAppend({ seq: 1, entries: [entry] }));
  writer.close();
  const bytes = readFileSync(file);
  const secondSectorOffset = Math.ceil(end / sectorBytes + 1) * sectorBytes;
  assert(bytes[secondSectorOffset] !== 0, "the batch has a second sector");
  bytes.fill(0, secondSectorOffset, secondSectorOffset + sectorBytes);
  writeFileSync(file, bytes);
}

/** Returns the log's newest segment file, and the offset after the file's last non-zero byte. */
export function logEnd(paths: DataPaths): { readonly file: string; readonly end: number } {
  const name = readdirSync(paths.wal)
    .filter((entry) => entry.endsWith(".wal"))
    .sort()
    .at(-1);
  const file = join(paths.wal, assertDefined(name, "the log has a segment"));
  const bytes = readFileSync(file);
  let end = bytes.byteLength;
  while (end > 0 && bytes[end - 1] === 0) end -= 1;
  return { file, end };
}

export function flipBit(path: string, offset: number): void {
  const bytes = readFileSync(path);
  bytes[offset] = (bytes[offset] ?? 0) ^ 1;
  writeFileSync(path, bytes);
}

/** Makes the state store (the cluster state on disk) appear unclosed, from an earlier boot. */
export function simulateUncleanReboot(paths: DataPaths): void {
  const disk = createDisk();
  const sessionFormat = { name: "state session", version: 1, remedy: "none" };
  const path = join(paths.state, "session");
  const session = readSmallFile(disk, path, sessionFormat);
  assert(isRecord(session), "the state store has a session file");
  writeSmallFile(disk, path, sessionFormat, { ...session, bootId: "another", clean: false });
}

/** Copies a directory. The returned function resets the directory to that copy. */
export function backUpDirectory(directory: string): () => void {
  const copy = `${directory}-copy`;
  rmSync(copy, { recursive: true, force: true });
  cpSync(directory, copy, { recursive: true });
  return () => {
    rmSync(directory, { recursive: true, force: true });
    cpSync(copy, directory, { recursive: true });
  };
}

/** Applies a command to the stored state, but not to the log. Stores the matching state hash. */
export async function alterStoredState(paths: DataPaths, command: Command): Promise<void> {
  const disk = createDisk();
  const bootId = readBootId(disk);
  const store = await openStateStore({
    disk,
    directory: paths.state,
    bootId,
    openKeyValue: openLevel,
  });
  const loaded = await loadItems(store, (items) => hashItems(items, hashText));
  assert(loaded.kind === "loaded", "the store of a stopped member is intact");
  const meta = assertDefined(decodeMeta(loaded.applied.meta, []), "the metadata is intact");
  const neverPause = (): Promise<void> => Promise.resolve();
  const collected = await collectState({ pages: () => [[...loaded.items]] }, neverPause);
  const restored = buildMachineState(loaded.applied, meta, collected);
  assert(typeof restored !== "string", "the items decode to a state, not to an error message");
  const context = { nowMs: restored.timeMs, uuid: "a".repeat(22), epoch: restored.leader.epoch };
  const { state, result } = apply(restored.cluster, command, context);
  assert(result.ok, "the command applies");
  const hash = hashItems(itemsOf(state), hashText);
  const alteredMeta = encodeMeta({ ...meta, hash, version: state.version });
  await store.replaceAll(itemsOf(state), { ...loaded.applied, hash, meta: alteredMeta });
  await store.close();
}
