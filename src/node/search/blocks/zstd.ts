/**
 * Runs zstd on whole frames. Setting it up takes longer than a page does, above all with a
 * dictionary, and the documented functions of Node.js repeat that in each call. So this file keeps
 * the context of a stream, and calls it directly. If that is missing or fails, it uses those
 * functions. The bytes are the same.
 */
import { Buffer } from "node:buffer";
import {
  constants,
  createZstdCompress,
  createZstdDecompress,
  type ZstdCompress,
  zstdCompressSync,
  zstdDecompressSync,
  type ZstdOptions,
} from "node:zlib";

type Range = [bytes: Uint8Array, start: number, length: number];

interface Internals {
  readonly _handle?: { writeSync?(flush: number, ...ranges: [...Range, ...Range]): void } | null;
  /** After a call: the unused length of the output, and that of the input. */
  readonly _writeState?: Uint32Array;
}

const params = { [constants.ZSTD_c_compressionLevel]: 1 };

/** Has one stream without a dictionary, and one for the last dictionary. */
class Contexts {
  readonly #create: (options: ZstdOptions) => ZstdCompress;
  readonly #streams: (ZstdCompress | undefined)[] = [undefined, undefined];
  #dictionary: Buffer | undefined;

  constructor(create: (options: ZstdOptions) => ZstdCompress) {
    this.#create = create;
  }

  /** Returns the length of the result, or undefined after a failure. The output must be longer. */
  run(input: Uint8Array, output: Uint8Array, dictionary: Buffer | undefined): number | undefined {
    const at = dictionary === undefined ? 0 : 1;
    if (dictionary !== undefined && dictionary !== this.#dictionary) this.#close(at);
    this.#dictionary = dictionary ?? this.#dictionary;
    const stream = (this.#streams[at] ??= this.#create({ ...(dictionary && { dictionary }) }).on(
      "error",
      () => undefined,
    ));
    const { _handle: handle, _writeState: state } = stream as Internals;
    state?.fill(0);
    handle?.writeSync?.(constants.ZSTD_e_end, input, 0, input.length, output, 0, output.length);
    const [unusedLength = 0, unreadLength] = state ?? [];
    if (unusedLength > 0 && unreadLength === 0 && !stream.destroyed)
      return output.length - unusedLength;
    this.#close(at);
    return undefined;
  }

  /** A stream can have stopped within a frame. */
  reset(): void {
    for (const at of this.#streams.keys()) this.#close(at);
  }

  #close(at: number): void {
    this.#streams[at]?.close();
    this.#streams[at] = undefined;
  }
}

const compressors = new Contexts((options) => createZstdCompress({ ...options, params }));
const decompressors = new Contexts(createZstdDecompress);
const reused = Buffer.allocUnsafeSlow(2 ** 16);

/** The next call can overwrite the result. */
export function frameOf(bytes: Uint8Array, dictionary: Buffer | undefined): Buffer {
  const lengthMax = bytes.length + (bytes.length >> 7) + 128;
  const output = lengthMax <= reused.length ? reused : Buffer.allocUnsafeSlow(lengthMax);
  // After its first frame, a stream writes no frame for an empty input.
  const length = bytes.length > 0 ? compressors.run(bytes, output, dictionary) : undefined;
  if (length !== undefined) return output.subarray(0, length);
  return zstdCompressSync(bytes, { params, ...(dictionary && { dictionary }) });
}

/** @throws Error if the frame is invalid */
export function contentOf(frame: Buffer, length: number, dictionary: Buffer | undefined): Buffer {
  const output = Buffer.allocUnsafeSlow(length + 1);
  if (decompressors.run(frame, output, dictionary) === length) return output.subarray(0, length);
  decompressors.reset();
  return zstdDecompressSync(frame, { ...(dictionary && { dictionary }) });
}
