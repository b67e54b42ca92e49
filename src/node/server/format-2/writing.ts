/** Applies a batch or the result of a rebuild, each in one transaction. */
import { type DraftedBatch, writeDocuments } from "../../search/blocks/batches.js";
import type { Root } from "../../search/blocks/layout.js";
import { type Rebuilt, writeRebuilt } from "../../search/blocks/rebuilds.js";
import type { BlockSizes } from "../../search/limits.js";
import type { Connection } from "../database/connection.js";
import { shrink } from "../database/shrinking.js";
import { discardImageParts, storeImagePart } from "./images.js";
import { changeLog } from "./log.js";
import { RowWriter, writeState } from "./rows.js";
import type { State } from "./schema.js";
import { viewOf } from "./views.js";

/** Each rebuild frees pages and uses them again, so only a quiet copy returns most of them. */
const quietFreeShareMax = 1 / 50;

export function applyBatch(connection: Connection, batch: DraftedBatch, sizes: BlockSizes): State {
  return connection.transaction("IMMEDIATE", () => {
    const { state: stored, view } = viewOf(connection);
    const { imagePart, progress } = batch;
    const before =
      imagePart === undefined
        ? discardImageParts(connection, stored)
        : storeImagePart(connection, stored, imagePart);
    const changes = imagePart === undefined && {
      ...changeLog(connection, before, batch),
      root: writeDocuments(view, new RowWriter(connection, before), batch, sizes),
    };
    const state = { ...before, ...changes, progress, batchesCount: before.batchesCount + 1 };
    writeState(connection, state);
    if ((batch.dropLogAfter ?? batch.dropLogThrough) !== undefined) shrink(connection);
    return state;
  });
}

export function applyRebuilt(connection: Connection, rebuilt: Rebuilt, pinned?: Root): State {
  return connection.transaction("IMMEDIATE", () => {
    const { state: before, view } = viewOf(connection);
    const writer = new RowWriter(connection, before, pinned);
    const root = writeRebuilt(view, writer, rebuilt);
    const state = { ...before, root, nextChunk: writer.nextChunk };
    writeState(connection, state);
    shrink(connection);
    return state;
  });
}

/** Returns some free pages to the file system. Returns false if too few are left for that. */
export function shrinkQuietCopy(connection: Connection): boolean {
  return connection.transaction("IMMEDIATE", () => shrink(connection, quietFreeShareMax));
}
