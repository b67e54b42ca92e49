/** Shows if the copies of an index in disk format 2 have sealed segments and recent rows. */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

import { eventually } from "../processes.js";
import { copiesIn } from "./stored-contents.js";

export interface StoredRows {
  readonly hasSegments: boolean;
  readonly hasRecentRows: boolean;
}

/** Returns one entry for each copy. Can throw while a node writes to a copy. */
export async function storedRows(
  dataDirs: readonly string[],
  index: string,
): Promise<StoredRows[]> {
  const copies = (await Promise.all(dataDirs.map(copiesIn))).flat();
  return copies.filter((copy) => copy.index === index).map(({ folder }) => rowsIn(folder));
}

export async function untilSealed(dataDirs: readonly string[], index: string): Promise<void> {
  const isSealed = async (): Promise<true | undefined> => {
    const copies = await storedRows(dataDirs, index);
    const areSealed = copies.every((copy) => copy.hasSegments && !copy.hasRecentRows);
    return (copies.length > 0 && areSealed) || undefined;
  };
  await eventually(`all copies of ${index} have sealed their rows`, isSealed, 60_000);
}

/** Reads a duplicate, because opening a database can lock or change its files. */
function rowsIn(folder: string): StoredRows {
  const duplicate = mkdtempSync(join(tmpdir(), "quidditch-store-"));
  try {
    cpSync(join(folder, "store"), duplicate, { recursive: true });
    const database = new DatabaseSync(join(duplicate, "shard-v2.db"));
    const hasRows = (table: string): boolean =>
      database.prepare(`SELECT 1 FROM ${table} LIMIT 1`).get() !== undefined;
    try {
      return { hasSegments: hasRows("chunks"), hasRecentRows: hasRows("recent") };
    } finally {
      database.close();
    }
  } finally {
    rmSync(duplicate, { recursive: true, force: true });
  }
}
