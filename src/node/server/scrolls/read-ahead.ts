/**
 * Reads the next page of a fast scroll while its client works on the last one. A page depends only
 * on the points and the positions, so reading it early, or in vain, changes no result.
 */
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { readAheadCountMax, readAheadLengthMax, readAheadMs } from "../limits.js";
import type { Hold, Lease, MemoryBudget } from "../requests/memory-budget.js";
import type { Found, SearchScope } from "../requests/searches.js";
import type { Scroll } from "./scroll.js";

interface Page {
  readonly found: Found;
  readonly positions: Scroll["positions"];
  readonly heldBytes: number;
}

interface Expected {
  /** Resolves to undefined if it fails or is large. The request then reads its page itself. */
  readonly page: Promise<Page | undefined> | undefined;
  readonly lease: Lease;
  readonly aborter: AbortController;
  readonly timer: TimerHandle;
}

export class ReadAhead {
  readonly #expected = new Map<string, Expected>();
  readonly #clock: Pick<Clock, "after">;
  readonly #budget: Pick<MemoryBudget, "lease">;

  constructor(clock: Pick<Clock, "after">, budget: Pick<MemoryBudget, "lease">) {
    this.#clock = clock;
    this.#budget = budget;
  }

  /** Like {@link Scroll.next}. */
  async next(scroll: Scroll, { hold, signal }: SearchScope): Promise<Found> {
    const key = keyOf(scroll);
    const expected = this.#expected.get(key);
    expected?.timer.cancel();
    const forget = (): void => {
      this.#forget(key);
    };
    signal?.addEventListener("abort", forget);
    const page = await expected?.page;
    signal?.removeEventListener("abort", forget);
    forget();
    // A client that has disconnected would never get this page.
    if (page !== undefined && signal?.aborted !== true) {
      hold(page.heldBytes);
      scroll.positions = page.positions;
      // This search also renews the points, in place of the one that the request has saved.
      this.#expect(scroll, true);
      return page.found;
    }
    const found = await scroll.next(hold, signal);
    // A client that uses the nodes in turn never comes back for the next page.
    if (this.#expected.size < readAheadCountMax && isSmall(found))
      this.#expect(scroll, expected !== undefined);
    return found;
  }

  #expect(scroll: Scroll, reads: boolean): void {
    const key = keyOf(scroll);
    this.#forget(key);
    const lease = this.#budget.lease();
    const timer = this.#clock.after(readAheadMs, () => {
      this.#forget(key);
    });
    const aborter = new AbortController();
    const page = reads ? pageOf(scroll.copy(), lease, aborter.signal) : undefined;
    this.#expected.set(key, { page, lease, aborter, timer });
  }

  #forget(key: string): void {
    const expected = this.#expected.get(key);
    expected?.timer.cancel();
    expected?.aborter.abort();
    expected?.lease.release();
    this.#expected.delete(key);
  }
}

function keyOf({ shards, positions }: Scroll): string {
  return JSON.stringify([shards[0]?.point, positions]);
}

function isSmall({ hits }: Found): boolean {
  let length = 0;
  for (const { source = "", details = "" } of hits) length += source.length + details.length;
  return length <= readAheadLengthMax;
}

async function pageOf(
  scroll: Scroll,
  lease: Lease,
  signal: AbortSignal,
): Promise<Page | undefined> {
  let heldBytes = 0;
  const hold: Hold = (bytes) => {
    lease.hold(bytes);
    heldBytes += bytes;
  };
  const found = await scroll.next(hold, signal).catch(() => undefined);
  if (found !== undefined && isSmall(found))
    return { found, positions: scroll.positions, heldBytes };
  lease.release();
  return undefined;
}
