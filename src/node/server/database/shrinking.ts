/** Returns the free pages of a database to the file system. */
import type { Connection } from "./connection.js";

const freePagesMin = 256;

/** For one batch. More than a batch frees when it trims the log. */
const shrinkPagesMax = 2048;

/**
 * SQLite reuses free pages, so the file shrinks only if more than this share of it is free. Returns
 * true if it has shrunk.
 */
export function shrink(connection: Connection, freeShareMax: number = 1 / 4): boolean {
  const freeCount = Number(connection.value("PRAGMA freelist_count"));
  if (freeCount <= freePagesMin) return false;
  const excessCount = Math.ceil(
    (freeCount - freeShareMax * Number(connection.value("PRAGMA page_count"))) / (1 - freeShareMax),
  );
  if (excessCount <= 0) return false;
  const count = Math.min(Math.max(excessCount, freePagesMin), shrinkPagesMax);
  connection.database.exec(`PRAGMA incremental_vacuum(${count})`);
  return true;
}
