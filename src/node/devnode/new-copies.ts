/**
 * Stores the records (index, role and state) of shard copies without documents as lines of one
 * file, so that many copies are created with one write and one sync. A copy gets its own folder
 * before its first document is acknowledged.
 */
import { dirname } from "node:path";
import { crc32 } from "node:zlib";

import { Mutex } from "../library/async.js";
import type { NodeFiles, OpenFile } from "../library/files.js";
import { obsoleteLinesMax } from "./limits.js";

/** A new or changed copy, or a removed copy if `record` is missing. */
interface Line {
  readonly name: string;
  readonly record?: unknown;
}

/**
 * Maps the name of each copy's future folder to its record, which this class does not interpret.
 */
export class NewCopies {
  /** Number of unreadable lines, because of a crash or damage. */
  readonly unreadableCount: number = 0;
  readonly #files: NodeFiles;
  readonly #path: string;
  readonly #writes = new Mutex();
  readonly #records = new Map<string, unknown>();
  /** Undefined if the next write must replace the file. */
  #file: OpenFile | undefined;
  #sizeBytes = 0;
  /** Number of lines in the file, including obsolete ones. */
  #linesCount = 0;
  #pending: Line[] = [];
  readonly #flush = this.#writes.shared(() => this.#writePending());

  private constructor(files: NodeFiles, path: string, text: string) {
    this.#files = files;
    this.#path = path;
    for (const line of text.split("\n")) {
      const json = line.slice(checksum("").length + 1);
      if (line === `${checksum(json)} ${json}`) this.#apply(JSON.parse(json) as Line);
      else if (line !== "") this.unreadableCount += 1;
    }
  }

  static async open(files: NodeFiles, path: string): Promise<NewCopies> {
    const bytes = await files.read(path);
    return new NewCopies(files, path, bytes?.toString("utf8") ?? "");
  }

  all(): readonly (readonly [name: string, record: unknown])[] {
    return [...this.#records];
  }

  /** Resolves when the change is durable. */
  put(name: string, record: unknown): Promise<void> {
    return this.#append({ name, record });
  }

  /** Resolves when the removal is durable. */
  drop(name: string): Promise<void> {
    return this.#append({ name });
  }

  async close(): Promise<void> {
    await this.#writes.idle();
    await this.#file?.close();
  }

  /** All lines that arrive during a sync of the file become durable together, in the next sync. */
  #append(line: Line): Promise<void> {
    this.#pending.push(line);
    return this.#flush();
  }

  async #writePending(): Promise<void> {
    const lines = this.#pending.splice(0);
    const file = this.#file;
    const needsCompaction = this.#linesCount > this.#records.size + obsoleteLinesMax;
    try {
      if (file === undefined || needsCompaction) {
        await this.#replace(lines);
      } else {
        const bytes = bytesOf(lines);
        await file.write(bytes, this.#sizeBytes);
        await file.sync();
        this.#sizeBytes += bytes.length;
        this.#linesCount += lines.length;
      }
    } catch (error) {
      // The content of the disk is unknown, so the next write replaces the file.
      this.#file = undefined;
      // Removals still apply in memory, so that the new file does not contain the removed copies.
      for (const { name, record } of lines) if (record === undefined) this.#records.delete(name);
      await file?.close();
      throw error;
    }
    for (const line of lines) this.#apply(line);
  }

  #apply({ name, record }: Line): void {
    if (record === undefined) this.#records.delete(name);
    else this.#records.set(name, record);
  }

  async #replace(lines: readonly Line[]): Promise<void> {
    const oldFile = this.#file;
    const all = [...[...this.#records].map(([name, record]) => ({ name, record })), ...lines];
    const bytes = bytesOf(all);
    const temporary = `${this.#path}.tmp`;
    const file = await this.#files.open(temporary);
    try {
      await file.truncate(0);
      await file.write(bytes, 0);
      await file.sync();
      await this.#files.rename(temporary, this.#path);
      await this.#files.syncDirectory(dirname(this.#path));
    } catch (error) {
      await file.close();
      throw error;
    }
    this.#file = file;
    this.#sizeBytes = bytes.length;
    this.#linesCount = all.length;
    await oldFile?.close();
  }
}

function bytesOf(lines: readonly Line[]): Buffer {
  const texts = lines.map((line) => {
    const json = JSON.stringify(line);
    return `${checksum(json)} ${json}\n`;
  });
  return Buffer.from(texts.join(""));
}

function checksum(json: string): string {
  return crc32(json).toString(16).padStart(8, "0");
}
