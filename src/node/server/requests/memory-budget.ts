/** Limits the memory of all running requests together, on both ports. */
import { RestError } from "../../../common/rest/errors.js";
import { heldBytesMax, reservedHeldBytes, smallRequestBytesMax } from "../limits.js";

/** Counts more bytes as used, or fewer if the number is negative. @throws RestError with status 429 */
export type Hold = (bytes: number) => void;

/** The memory of one request. */
export interface Lease {
  readonly hold: Hold;
  /** Never throws. For a request that has had an effect, and so can no longer be rejected. */
  readonly force: (bytes: number) => void;
  /** Frees all bytes. From then on, `hold` throws, which ends the remaining work of the request. */
  readonly release: () => void;
}

export class MemoryBudget {
  #heldBytes = 0;

  get heldBytes(): number {
    return this.#heldBytes;
  }

  lease(): Lease {
    let ownBytes = 0;
    let isReleased = false;
    const force = (bytes: number): void => {
      if (isReleased) return;
      this.#heldBytes += bytes;
      ownBytes += bytes;
    };
    return {
      force,
      hold: (bytes) => {
        if (isReleased || (bytes > 0 && !this.#hasSpace(bytes, ownBytes))) throw overloaded();
        force(bytes);
      },
      release: () => {
        force(-ownBytes);
        isReleased = true;
      },
    };
  }

  async holding<Result>(use: (hold: Hold) => Promise<Result>): Promise<Result> {
    const { hold, release } = this.lease();
    try {
      return await use(hold);
    } finally {
      release();
    }
  }

  /** Small requests have a reserve. A large one that runs nearly alone has only its own limits. */
  #hasSpace(bytes: number, ownBytes: number): boolean {
    const isSmall = ownBytes + bytes <= smallRequestBytesMax;
    const bytesMax = heldBytesMax + (isSmall ? reservedHeldBytes : 0);
    return this.#heldBytes + bytes <= bytesMax || this.#heldBytes - ownBytes <= reservedHeldBytes;
  }
}

function overloaded(): RestError {
  const text = `the running requests of this node exceed ${heldBytesMax} bytes; wait, and repeat this one`;
  return new RestError(429, "rejected_execution_exception", text);
}
