/**
 * The file `index.json` in the folder of a copy. It has the record of the index, from which masters
 * can restore the index after they have lost their data. The masters send a missing or damaged
 * record again.
 */
import { join } from "node:path";

import type { StoredIndex__Output } from "../../../common/generated/quidditch/data/StoredIndex.js";
import { type NodeFiles, readCheckedFile, writeCheckedFile } from "../files.js";

export type StoredIndex = StoredIndex__Output;

/** Keeps only the version in memory, because mappings can be large. */
export class IndexFile {
  readonly #files: NodeFiles;
  readonly #path: string;
  #version = 0;

  constructor(files: NodeFiles, folder: string) {
    this.#files = files;
    this.#path = join(folder, "index.json");
  }

  /** 0 if no intact record is known. */
  get version(): number {
    return this.#version;
  }

  /** Returns undefined if the file is missing, damaged or unreadable. */
  async read(): Promise<StoredIndex | undefined> {
    const before = this.#version;
    const record = await readCheckedFile(this.#files, this.#path).catch(() => undefined);
    const index = isStoredIndex(record) ? record : undefined;
    if (this.#version === before) this.#version = index?.version ?? 0;
    return index;
  }

  /** Ignores a record that is not newer. Calls must not overlap. */
  async write(
    { version, mapping_json, metadata_json }: StoredIndex,
    writeFile: typeof writeCheckedFile = writeCheckedFile,
  ): Promise<void> {
    if (version <= this.#version) return;
    await writeFile(this.#files, this.#path, { version, mapping_json, metadata_json });
    this.#version = version;
  }
}

function isStoredIndex(value: unknown): value is StoredIndex {
  const found = (value ?? {}) as Readonly<Partial<Record<keyof StoredIndex, unknown>>>;
  return (
    Number.isSafeInteger(found.version) &&
    typeof found.mapping_json === "string" &&
    typeof found.metadata_json === "string"
  );
}
