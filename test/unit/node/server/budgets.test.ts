/** The limits that all requests, or all copies, of a node share. */
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";

import { describe, expect, it, onTestFinished } from "vitest";

import { filtered } from "../../../../src/common/rest/filter-path.js";
import { payloadOf, withItems } from "../../../../src/node/server/http/responses.js";
import {
  fullResidentBytesMin,
  heldBytesMax,
  reservedHeldBytes,
  smallRequestBytesMax,
  unmeasuredBytesMax,
} from "../../../../src/node/server/limits.js";
import { MemoryBudget } from "../../../../src/node/server/requests/memory-budget.js";
import { newDocumentId } from "../../../../src/node/server/requests/writes.js";
import { useResources } from "../../../../src/node/server/sizing.js";
import { WalBudget, type WalOwner } from "../../../../src/node/server/sqlite/wal-budget.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

describe("the memory of requests", () => {
  it("rejects a large request while it is full, but not a small one", async () => {
    const budget = new MemoryBudget();
    const request = (bytes: number): Promise<void> =>
      budget.holding((hold) => Promise.resolve(bytes).then(hold));
    const first = budget.lease();
    first.hold(heldBytesMax);
    await expect(request(smallRequestBytesMax + 1)).rejects.toMatchObject({ statusCode: 429 });
    await request(smallRequestBytesMax);
    first.release();
    await request(2 * heldBytesMax);
    expect(budget.heldBytes).toBe(0);
  });

  it("rejects a request that is too large for a small node, even if it runs alone", () => {
    useResources({ memoryBytes: 2 ** 29, threadsCount: 1 });
    onTestFinished(() => {
      useResources({ memoryBytes: 2 ** 30, threadsCount: 2 });
    });
    const { hold } = new MemoryBudget().lease();
    hold(64 * 2 ** 20);
    expect(() => {
      hold(1);
    }).toThrow("give the node 1 GiB");
  });

  it.each([
    [1, 2 ** 12],
    [1, 2 ** 22],
    [8, 2 ** 22],
  ])("stops growing when a node of %d GiB is nearly full, in steps of %d bytes", (gibs, step) => {
    useResources({ memoryBytes: gibs * 2 ** 30, threadsCount: 2 });
    onTestFinished(() => {
      useResources({ memoryBytes: 2 ** 30, threadsCount: 2 });
    });
    const spaceBytes = 4 * reservedHeldBytes;
    let keptBytes = gibs * fullResidentBytesMin - spaceBytes;
    const budget: MemoryBudget = new MemoryBudget(() => keptBytes + budget.heldBytes);
    const [first, second] = [budget.lease(), budget.lease()];
    first.hold(2 * reservedHeldBytes);
    expect(() => {
      for (;;) second.hold(step);
    }).toThrow("nearly full");
    expect(Math.abs(budget.heldBytes - spaceBytes)).toBeLessThanOrEqual(unmeasuredBytesMax);

    budget.lease().hold(smallRequestBytesMax);
    keptBytes -= spaceBytes;
    second.hold(step);
    keptBytes += 2 * spaceBytes;
    second.release();
    first.hold(heldBytesMax);
    expect(budget.heldBytes).toBe(2 * reservedHeldBytes + smallRequestBytesMax + heldBytesMax);
  });

  it("reports the end of the last large request once, and no end of a small one", () => {
    let count = 0;
    const budget = new MemoryBudget(undefined, () => (count += 1));
    const [small, first, last] = [budget.lease(), budget.lease(), budget.lease()];
    small.hold(smallRequestBytesMax);
    for (const large of [first, last]) large.hold(2 * reservedHeldBytes);
    const counts = [first, last, last, small].map(({ release }) => {
      release();
      return count;
    });
    expect(counts).toEqual([0, 1, 1, 1]);
  });

  it("counts nothing for a request that has ended", () => {
    const budget = new MemoryBudget();
    const { hold, force, release } = budget.lease();
    release();
    force(1);
    expect(() => {
      hold(1);
    }).toThrow("wait, and repeat");
    expect(budget.heldBytes).toBe(0);
  });
});

describe.each([3, 3000])("a response with %d items", (count) => {
  const items = Array.from({ length: count }, (_, at) => ({ at, t: "😀]".repeat(200), o: [{}] }));
  const whole = { took: 1, hits: { total: [7], hits: items } };

  it.each(["", "took", "hits.hits.at", "-hits.hits.t", "hits.total", "**.none", "hits"])(
    "has the right content with filter_path=%s",
    async (filter) => {
      const head = JSON.stringify({ ...whole, hits: { ...whole.hits, hits: [] } });
      const content = withItems(
        head,
        items.map((item) => JSON.stringify(item)),
      );
      const query = filter === "" ? {} : { filter_path: filter };
      const deps = { clock: new VirtualClock(), lease: new MemoryBudget().lease() };
      const payload = await payloadOf(content, query, deps);
      expect(content.items !== undefined).toBe(count > 3);
      expect(payload instanceof Readable ? await text(payload) : String(payload)).toBe(
        JSON.stringify(filtered(whole, query)),
      );
    },
  );
});

it("the write-ahead logs are reset in the background, and block writes at twice their limit", () => {
  const budget = new WalBudget({ copyBytesMax: 10, nodeBytesMax: 30 });
  const resets: number[] = [];
  const ownerOf = (at: number): WalOwner => ({
    resetWal: () => new Promise(() => resets.push(at)),
  });
  const owners = Array.from({ length: 7 }, (_, at) => ownerOf(at));
  const waits = (at: number, bytes: number): boolean => {
    const owner = owners[at] ?? ownerOf(-1);
    budget.note(owner, bytes);
    return budget.beforeWrite(owner) !== undefined;
  };
  expect([waits(0, 8), waits(1, 10), waits(2, 9), resets]).toEqual([false, false, false, []]);
  expect([waits(3, 4), resets]).toEqual([false, [1]]);
  expect([waits(0, 11), waits(0, 21), resets]).toEqual([false, true, [1, 0]]);
  expect([waits(4, 9), waits(5, 9), waits(6, 1)]).toEqual([false, true, false]);
});

it("generated IDs share nothing but their time", () => {
  const randomParts = Array.from({ length: 1000 }, () => newDocumentId().slice(8, 16));
  expect(new Set(randomParts).size).toBe(1000);
});
