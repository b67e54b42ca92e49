/** Limits the memory of all running requests together, on both ports. */
import { RestError } from "../../../common/rest/errors.js";
import { reservedHeldBytes, smallRequestBytesMax } from "../limits.js";
import { ownSizing } from "../sizing.js";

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
  readonly #bytesMax = ownSizing().heldBytesMax;
  readonly #requestBytesMax = ownSizing().requestBytesMax;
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
        if (bytes > 0 && ownBytes + bytes > this.#requestBytesMax)
          throw exceedsMemory("request", this.#requestBytesMax);
        if (isReleased || (bytes > 0 && !this.#hasSpace(bytes, ownBytes)))
          throw overloaded(this.#bytesMax);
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
    const bytesMax = this.#bytesMax + (isSmall ? reservedHeldBytes : 0);
    return this.#heldBytes + bytes <= bytesMax || this.#heldBytes - ownBytes <= reservedHeldBytes;
  }
}

function overloaded(bytesMax: number): RestError {
  const text = `the running requests of this node exceed ${bytesMax} bytes; wait, and repeat this one`;
  return new RestError(429, "rejected_execution_exception", text);
}

/** Status 429 keeps a shipper from dropping its data before the operator has acted. */
export function exceedsMemory(what: "request" | "document", bytesMax: number): RestError {
  const text =
    `this ${what} needs more than ${bytesMax} bytes, the maximum for the memory of this node; ` +
    `send smaller ${what}s, or give the node 1 GiB of memory`;
  return new RestError(429, "circuit_breaking_exception", text);
}
