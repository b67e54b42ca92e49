/**
 * The disk format that a node may use.
 *
 * Invariant: the data directory has a durable mark before any store in it has format 2, and
 * before the engine may use format 3.
 */
import { ended, Mutex } from "../async.js";
import { markedFormat, markFormat } from "../data-directory.js";
import type { Engine } from "../engine.js";
import type { NodeFiles } from "../files.js";

export class DirectoryFormat {
  /** True if the engine has format 2. */
  readonly isSupported: boolean;
  readonly #files: NodeFiles;
  readonly #path: string;
  readonly #engine: Engine;
  readonly #writes = new Mutex();
  #format = 1;
  #isAllowed = false;
  #allowsFormat3 = false;
  #raising: Promise<undefined> | undefined;

  constructor(files: NodeFiles, path: string, engine: Engine) {
    this.#files = files;
    this.#path = path;
    this.#engine = engine;
    this.isSupported = (engine.formatMax ?? 1) >= 2;
  }

  /** The format of new stores. */
  get format(): number {
    return Math.min(this.#format, 2);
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
    if (this.#format > 2) this.#engine.useFormat3?.();
  }

  allow(format = 1): void {
    if (this.isSupported && format >= 2) this.#isAllowed = true;
  }

  /** Does nothing unless {@link needsMark} is true. */
  async mark(): Promise<void> {
    if (!this.needsMark) return;
    await this.#writes.run(async () => {
      if (this.needsMark) await this.#write(2);
    });
    await this.raise();
  }

  allowFormat3(): void {
    this.#allowsFormat3 = this.#engine.useFormat3 !== undefined;
  }

  /** Starts to use format 3 if that is allowed, and the directory has format 2. Never throws. */
  async raise(): Promise<void> {
    if (this.#format !== 2 || !this.#allowsFormat3) return;
    const raise = async (): Promise<void> => {
      await this.#writes.run(() => this.#write(3));
      this.#engine.useFormat3?.();
    };
    // After a failure, such as a full disk, the next call tries again.
    await (this.#raising ??= ended(raise()).then(() => (this.#raising = undefined)));
  }

  async #write(format: number): Promise<void> {
    await markFormat(this.#files, this.#path, { format, engine: this.#engine.kind });
    this.#format = format;
  }
}
