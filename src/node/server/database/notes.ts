/**
 * Two small files beside a database, which remember what a damaged database cannot.
 *
 * SQLite takes a damaged frame for the end of its write-ahead log, and silently drops all later
 * transactions. So one file has the number of committed batches. It is written after each commit
 * and never synced: after a power failure it can be too low, but never too high.
 *
 * The other file has the first damage that was found, so that a restart does not hide it.
 */
import { closeSync, constants, existsSync, openSync, readFileSync } from "node:fs";
import { writeFileSync, writeSync } from "node:fs";
import { dirname, join } from "node:path";
import { crc32 } from "node:zlib";
import { DamagedStoreError } from "../../library/engine.js";
import { formatOf } from "./files.js";

export const batchesName = "batches.txt";
export const damageName = "damage.txt";

/** All lines have the same length, so a full disk can still take a new one. */
function lineOf(path: string, batchesCount: number): string {
  const digits = String(batchesCount).padStart(16, "0");
  // At the end of a conversion, the old database must ignore the line of the new one.
  return `${digits} ${crc32(digits, formatOf(path) - 1)
    .toString(16)
    .padStart(8, "0")}\n`;
}

function readNote(path: string, name: string): string | undefined {
  const file = join(dirname(path), name);
  return existsSync(file) ? readFileSync(file, "utf8") : undefined;
}

export function noteBatches(path: string, batchesCount: number): void {
  const file = openSync(join(dirname(path), batchesName), constants.O_WRONLY | constants.O_CREAT);
  try {
    writeSync(file, lineOf(path, batchesCount), 0);
  } finally {
    closeSync(file);
  }
}

/** Returns 0 if the file is missing or damaged. */
export function notedBatchesCount(path: string): number {
  const line = readNote(path, batchesName) ?? "";
  const count = Number.parseInt(line, 10);
  return line === lineOf(path, count) ? count : 0;
}

export function noteDamage(path: string, text: string): void {
  try {
    writeFileSync(join(dirname(path), damageName), text, { flag: "wx" });
  } catch {
    // An earlier finding stays. On a full disk, a later read or check finds the damage again.
  }
}

/** @throws DamagedStoreError */
export function requireNoNotedDamage(path: string): void {
  const text = readNote(path, damageName);
  if (text === undefined) return;
  throw new DamagedStoreError(
    `${text}; to use it with missing documents, remove ${damageName} and ${batchesName} and restart`,
  );
}
