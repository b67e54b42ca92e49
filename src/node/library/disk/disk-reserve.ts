/**
 * A copy must store a new term before it serves again, as after a restart. So on a full disk, a
 * reserved file lends the space for replacing a small record. It gets that space back afterwards.
 */
import { randomBytes } from "node:crypto";
import { join } from "node:path";

import { ended, Mutex } from "../async.js";
import { type NodeFiles, temporaryEnd } from "../files.js";
import { reserveBytes, reserveStepBytes } from "../limits.js";

export interface ReservingFiles extends NodeFiles {
  /** Creates the file, as far as the disk has space. Never throws. */
  readonly fillReserve: () => Promise<void>;
}

export function withReserve(files: NodeFiles, dataDir: string): ReservingFiles {
  const reserve = new Reserve(files, join(dataDir, "disk-reserve"));
  const { writeSynced } = files;
  const isReplacing = async (path: string): Promise<boolean> =>
    path.endsWith(temporaryEnd) &&
    (await files.sizeBytes(path.slice(0, -temporaryEnd.length))) !== undefined;
  return {
    ...files,
    fillReserve: () => reserve.fill(),
    rename: async (from, to) => {
      await files.rename(from, to);
      if (reserve.isShort) await reserve.fill();
    },
    ...(writeSynced && {
      writeSynced: (path, bytes) =>
        writeSynced(path, bytes).catch(async (error: unknown) => {
          const mayBorrow = isFullDisk(error) && bytes.length <= reserveStepBytes;
          if (!mayBorrow || !(await isReplacing(path))) throw error;
          await reserve.lend(() => writeSynced(path, bytes));
        }),
    }),
  };
}

function isFullDisk(error: unknown): boolean {
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  return code === "ENOSPC" || code === "EDQUOT";
}

class Reserve {
  isShort = false;
  readonly #files: NodeFiles;
  readonly #path: string;
  readonly #turns = new Mutex();

  constructor(files: NodeFiles, path: string) {
    this.#files = files;
    this.#path = path;
  }

  lend(write: () => Promise<void>): Promise<void> {
    return this.#turns.run(async () => {
      this.isShort = true;
      await this.#resize((bytes) => Math.max(0, bytes - reserveStepBytes));
      await write();
    });
  }

  fill(): Promise<void> {
    return ended(
      this.#turns.run(async () => {
        this.isShort = true;
        await this.#resize(() => reserveBytes);
        this.isShort = false;
      }),
    );
  }

  async #resize(sizeAfter: (bytes: number) => number): Promise<void> {
    const before = (await this.#files.sizeBytes(this.#path)) ?? 0;
    const after = sizeAfter(before);
    if (after === before) return;
    const file = await this.#files.open(this.#path);
    try {
      // A file system that compresses would not reserve zeros.
      await (after < before
        ? file.truncate(after)
        : file.write(randomBytes(after - before), before));
      await file.sync();
    } finally {
      await file.close();
    }
  }
}
