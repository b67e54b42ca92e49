/** Limits the memory of all running requests together, on both ports. */
import { RestError } from "../../../common/rest/errors.js";
import {
  fullResidentBytesMin,
  reservedHeldBytes,
  smallRequestBytesMax,
  uncheckedRequestBytesMax,
  unmeasuredBytesMax,
} from "../limits.js";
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
  readonly #residentBytesMax = ownSizing().share * fullResidentBytesMin;
  readonly #readResidentBytes: () => number;
  readonly #onIdle: (() => void) | undefined;
  #heldBytes = 0;
  /** Added by large requests since the node last had space. */
  #unmeasuredBytes = 0;

  /** `onIdle` is called when a large request ends, and the others hold little. */
  constructor(readResidentBytes: () => number = () => 0, onIdle?: () => void) {
    this.#onIdle = onIdle;
    this.#readResidentBytes = readResidentBytes;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  lease(): Lease {
    let ownBytes = 0;
    let wasLarge = false;
    let isReleased = false;
    const force = (bytes: number): void => {
      if (isReleased) return;
      this.#heldBytes += bytes;
      ownBytes += bytes;
      wasLarge ||= ownBytes > uncheckedRequestBytesMax;
    };
    return {
      force,
      hold: (bytes) => {
        if (bytes > 0 && ownBytes + bytes > this.#requestBytesMax)
          throw exceedsMemory("request", this.#requestBytesMax);
        if (isReleased) throw overloaded(this.#bytesMax);
        if (bytes > 0) this.#requireSpace(bytes, ownBytes);
        force(bytes);
      },
      release: () => {
        force(-ownBytes);
        if (wasLarge && !isReleased && this.#heldBytes <= reservedHeldBytes) this.#onIdle?.();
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
  #requireSpace(bytes: number, ownBytes: number): void {
    if (this.#heldBytes - ownBytes <= reservedHeldBytes) return;
    const isSmall = ownBytes + bytes <= smallRequestBytesMax;
    const bytesMax = this.#bytesMax + (isSmall ? reservedHeldBytes : 0);
    if (this.#heldBytes + bytes > bytesMax) throw overloaded(this.#bytesMax);
    if (!isSmall) this.#requireResidentSpace(bytes);
  }

  /** After large requests, the heaps and the allocator keep memory that no lease counts. */
  #requireResidentSpace(bytes: number): void {
    this.#unmeasuredBytes += bytes;
    if (this.#unmeasuredBytes <= unmeasuredBytesMax) return;
    if (this.#readResidentBytes() + bytes > this.#residentBytesMax)
      throw rejected(
        "the memory of this node is nearly full, and other large requests are running",
      );
    this.#unmeasuredBytes = 0;
  }
}

/** For memory that a request frees early. A second lease would count as another request. */
export function partOf(whole: Lease): Lease {
  let partBytes = 0;
  let isReleased = false;
  return {
    hold: (bytes) => {
      if (isReleased) throw rejected("this part of the request has ended");
      whole.hold(bytes);
      partBytes += bytes;
    },
    force: (bytes) => {
      if (isReleased) return;
      whole.force(bytes);
      partBytes += bytes;
    },
    release: () => {
      if (!isReleased) whole.force(-partBytes);
      isReleased = true;
    },
  };
}

function overloaded(bytesMax: number): RestError {
  return rejected(`the running requests of this node exceed ${bytesMax} bytes`);
}

function rejected(reason: string): RestError {
  return new RestError(429, "rejected_execution_exception", `${reason}; wait, and repeat this one`);
}

/** Status 429 keeps a shipper from dropping its data before the operator has acted. */
export function exceedsMemory(what: "request" | "document", bytesMax: number): RestError {
  const text =
    `this ${what} needs more than ${bytesMax} bytes, the maximum for the memory of this node; ` +
    `send smaller ${what}s, or give the node 1 GiB of memory`;
  return new RestError(429, "circuit_breaking_exception", text);
}
