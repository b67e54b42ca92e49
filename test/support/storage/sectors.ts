/**
 * The content of a file on a simulated disk (`MemoryDisk`), as a list of immutable sectors. A write
 * replaces whole sectors, so copies of a file share the unchanged ones, and `copy` is fast.
 */
import { isZero } from "../../../src/master/storage/bytes.js";

/** Size of the unit that a disk keeps or loses atomically. */
export const sectorBytes = 512;

/**
 * A sector is a latin1 string with one character per byte. Buffers would use memory outside the
 * heap, which triggers frequent garbage collections when there are many simulated disks.
 */
type Sector = string;

export class Sectors {
  #byteLength = 0;
  /** Each sector has 512 bytes, padded with zeros. Undefined stands for a sector of zeros. */
  #sectors: (Sector | undefined)[] = [];

  static of(bytes: Uint8Array): Sectors {
    const sectors = new Sectors();
    sectors.write(bytes, 0);
    return sectors;
  }

  get byteLength(): number {
    return this.#byteLength;
  }

  copy(): Sectors {
    const copy = new Sectors();
    copy.#byteLength = this.#byteLength;
    copy.#sectors = this.#sectors.slice();
    return copy;
  }

  bytes(): Uint8Array {
    const bytes = new Uint8Array(this.#byteLength);
    this.read(bytes, 0);
    return bytes;
  }

  /** Fills `target` with the content from `position` on. Returns the number of bytes read. */
  read(target: Uint8Array, position: number): number {
    const end = Math.min(position + target.byteLength, this.#byteLength);
    const targetBuffer = Buffer.from(target.buffer, target.byteOffset, target.byteLength);
    for (let at = position; at < end;) {
      const start = at % sectorBytes; // Offset within the sector.
      const length = Math.min(sectorBytes - start, end - at);
      const sector = this.#sectors[(at - start) / sectorBytes];
      if (sector === undefined) targetBuffer.fill(0, at - position, at - position + length);
      else targetBuffer.write(sector.slice(start, start + length), at - position, "latin1");
      at += length;
    }
    return Math.max(0, end - position);
  }

  write(source: Uint8Array, position: number): void {
    this.grow(position + source.byteLength);
    for (let written = 0; written < source.byteLength;) {
      const start = (position + written) % sectorBytes; // Offset within the sector.
      const part = source.subarray(written, written + sectorBytes - start);
      const sectorIndex = (position + written - start) / sectorBytes;
      this.#sectors[sectorIndex] = patchSector(this.#sectors[sectorIndex], part, start);
      written += part.byteLength;
    }
  }

  /** Extends the content with zeros to at least this length. */
  grow(byteLength: number): void {
    this.#byteLength = Math.max(this.#byteLength, byteLength);
  }

  /** Replaces the sector that starts at the byte `offset` with the same sector of another file. */
  copySector(offset: number, from: Sectors): void {
    this.#sectors[offset / sectorBytes] = from.#sectors[offset / sectorBytes];
  }
}

/** Returns a copy of `sector` in which `part` replaces the bytes from offset `start` on. */
function patchSector(
  sector: Sector | undefined,
  part: Uint8Array,
  start: number,
): Sector | undefined {
  const bytes = Buffer.from(part.buffer, part.byteOffset, part.byteLength);
  if (part.byteLength === sectorBytes) return isZero(part) ? undefined : bytes.toString("latin1");
  if (sector === undefined) patchBuffer.fill(0);
  else patchBuffer.write(sector, "latin1");
  patchBuffer.set(part, start);
  return patchBuffer.toString("latin1");
}

/** Reused by `patchSector`, to avoid an allocation for each write. */
const patchBuffer = Buffer.alloc(sectorBytes);
