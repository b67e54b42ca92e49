/**
 * The disk format that a node may use.
 *
 * Invariant: the data directory has a durable mark before any store in it has format 2.
 */
import { Mutex } from "../async.js";
import { markedFormat, markFormat2 } from "../data-directory.js";
import type { Engine } from "../engine.js";
import type { NodeFiles } from "../files.js";

export class DirectoryFormat {
  /** True if the engine has format 2. */
  readonly isSupported: boolean;
  readonly #files: NodeFiles;
  readonly #path: string;
  readonly #kind: string;
  readonly #writes = new Mutex();
  #format = 1;
  #isAllowed = false;

  constructor(files: NodeFiles, path: string, { kind, formatMax = 1 }: Engine) {
    this.#files = files;
    this.#path = path;
    this.#kind = kind;
    this.isSupported = formatMax >= 2;
  }

  /** The format in the mark, which new stores get. */
  get format(): number {
    return this.#format;
  }

  /** True once the masters have allowed format 2. */
  get isAllowed(): boolean {
    return this.#isAllowed;
  }

  get needsMark(): boolean {
    return this.#isAllowed && this.#format === 1;
  }

  async load(): Promise<void> {
    this.#format = await markedFormat(this.#files, this.#path);
    this.allow(this.#format);
  }

  allow(format = 1): void {
    if (this.isSupported && format >= 2) this.#isAllowed = true;
  }

  /** Does nothing unless {@link needsMark} is true. */
  mark(): Promise<void> {
    return this.#writes.run(async () => {
      if (!this.needsMark) return;
      await markFormat2(this.#files, this.#path, this.#kind);
      this.#format = 2;
    });
  }
}
