/** The store follows the applied state: one batch at a time, each with the mark of its items. */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { storeFlushDelayMs } from "../../../../../src/master/cluster/limits.js";
import {
  StoreWriter,
  type ItemStore,
} from "../../../../../src/master/cluster/raft-backend/persistence/store-writer.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

interface Write {
  readonly puts: Record<string, string>;
  readonly deletes: readonly string[];
  readonly logIndex: number;
  readonly sync: boolean;
  readonly finish: () => void;
  readonly fail: (error: unknown) => void;
}

function harness(): {
  readonly clock: VirtualClock;
  readonly writer: StoreWriter;
  readonly writes: Write[];
  readonly errors: unknown[];
  readonly apply: (puts: Record<string, string>, deletes?: readonly string[]) => void;
} {
  const clock = new VirtualClock();
  const writes: Write[] = [];
  const errors: unknown[] = [];
  let logIndex = 0;
  let busy = false;
  const store: ItemStore = {
    write: (batch, { sync }) => {
      expect(busy).toBe(false);
      busy = true;
      return new Promise((resolve, reject) => {
        writes.push({
          puts: Object.fromEntries(batch.puts) as Record<string, string>,
          deletes: batch.deletes,
          logIndex: batch.applied.logIndex,
          sync,
          finish: () => {
            busy = false;
            resolve();
          },
          fail: reject,
        });
      });
    },
  };
  const writer = new StoreWriter(store, {
    clock,
    withMark: (use) => {
      use({ logIndex, term: 1, hash: "h", meta: "" });
    },
    onError: (error) => errors.push(error),
  });
  return {
    clock,
    writer,
    writes,
    errors,
    apply: (puts, deletes = []) => {
      logIndex += 1;
      writer.onItems({ puts: Object.entries(puts), deletes });
      writer.onApplied();
    },
  };
}

async function turn(): Promise<void> {
  await new Promise((resolve) => {
    setImmediate(resolve);
  });
}

function last(writes: readonly Write[]): Write {
  return assertDefined(writes.at(-1), "there is a write");
}

describe("the writer of the state database", () => {
  it("writes only the newest value of each key, after a batching delay", async () => {
    const { clock, writes, apply } = harness();
    apply({ a: "1", b: "1" });
    apply({ a: "2" }, ["b"]);
    clock.advanceSync(storeFlushDelayMs - 1);
    await turn();
    expect(writes).toEqual([]);
    clock.advanceSync(1);
    await turn();
    expect(writes).toMatchObject([{ puts: { a: "2" }, deletes: ["b"], logIndex: 2, sync: false }]);
  });

  it("writes only one batch at a time", async () => {
    const { clock, writes, apply } = harness();
    apply({ a: "1" });
    clock.advanceSync(storeFlushDelayMs);
    await turn();
    apply({ b: "1" });
    clock.advanceSync(storeFlushDelayMs);
    apply({ c: "1" });
    clock.advanceSync(storeFlushDelayMs);
    await turn();
    expect(writes).toHaveLength(1);
    last(writes).finish();
    await turn();
    expect(last(writes)).toMatchObject({ puts: { b: "1" }, logIndex: 2 });
    last(writes).finish();
    await turn();
    expect(last(writes)).toMatchObject({ puts: { c: "1" }, logIndex: 3 });
    expect(writes).toHaveLength(3);
  });

  it("saves the log position even if an entry changed no keys", async () => {
    const { clock, writer, writes } = harness();
    writer.onApplied();
    clock.advanceSync(storeFlushDelayMs);
    await turn();
    expect(writes).toMatchObject([{ puts: {}, deletes: [] }]);
  });

  it("performs a synced flush even if no changes are pending", async () => {
    const { writer, writes } = harness();
    const flushed = writer.flush({ sync: true });
    await turn();
    expect(writes).toMatchObject([{ sync: true }]);
    last(writes).finish();
    await flushed;
  });

  it("writes no batch while a snapshot replaces the database's content", async () => {
    const { clock, writer, writes, apply } = harness();
    apply({ old: "1" });
    writer.suspend();
    clock.advanceSync(storeFlushDelayMs * 3);
    await writer.flush({ sync: true });
    expect(writes).toEqual([]);
    let end: (() => void) | undefined;
    const replaced = writer.replaceAll(
      () =>
        new Promise((resolve) => {
          end = resolve;
        }),
    );
    await turn();
    apply({ young: "1" });
    clock.advanceSync(storeFlushDelayMs * 3);
    await turn();
    expect(writes).toEqual([]);
    end?.();
    await replaced;
    clock.advanceSync(storeFlushDelayMs);
    await turn();
    // Data gathered earlier belongs to the discarded state.
    expect(writes).toMatchObject([{ puts: { young: "1" }, deletes: [] }]);
  });

  it("writes nothing between two back-to-back snapshot installations", async () => {
    const { clock, writer, writes, apply } = harness();
    const ends: (() => void)[] = [];
    const replace = (): Promise<void> =>
      writer.replaceAll(
        () =>
          new Promise((resolve) => {
            ends.push(resolve);
          }),
      );
    const first = replace();
    await turn();
    apply({ between: "1" });
    writer.suspend();
    ends[0]?.();
    await first;
    clock.advanceSync(storeFlushDelayMs * 3);
    await turn();
    expect(writes).toEqual([]);
    const second = replace();
    await turn();
    apply({ young: "1" });
    ends[1]?.();
    await second;
    clock.advanceSync(storeFlushDelayMs);
    await turn();
    expect(writes).toMatchObject([{ puts: { young: "1" }, deletes: [] }]);
  });

  it("finishes the batch in progress before a snapshot replaces the database's content", async () => {
    const { clock, writer, writes, apply } = harness();
    apply({ a: "1" });
    clock.advanceSync(storeFlushDelayMs);
    await turn();
    let replacing = false;
    const replaced = writer.replaceAll(() => {
      replacing = true;
      return Promise.resolve();
    });
    await turn();
    expect(replacing).toBe(false);
    last(writes).finish();
    await replaced;
    expect(replacing).toBe(true);
  });

  it("writes its pending changes as a final batch when it is closed", async () => {
    const { clock, writer, writes, apply } = harness();
    let end: (() => void) | undefined;
    const replaced = writer.replaceAll(
      () =>
        new Promise((resolve) => {
          end = resolve;
        }),
    );
    await turn();
    apply({ young: "1" });
    const closed = writer.close();
    end?.();
    await replaced;
    await turn();
    expect(writes).toMatchObject([{ puts: { young: "1" }, sync: true }]);
    last(writes).finish();
    await closed;
    apply({ late: "1" });
    await writer.replaceAll(() => Promise.reject(new Error("a closed store")));
    clock.advanceSync(storeFlushDelayMs * 3);
    await turn();
    expect(writes).toHaveLength(1);
  });

  it("writes nothing if it is closed while paused for a snapshot installation", async () => {
    const { writer, writes, apply } = harness();
    apply({ a: "1" });
    writer.suspend();
    await writer.close();
    expect(writes).toEqual([]);
  });

  it("passes a failed disk write to its error handler", async () => {
    const { clock, writes, errors, apply } = harness();
    apply({ a: "1" });
    clock.advanceSync(storeFlushDelayMs);
    await turn();
    last(writes).fail(new Error("disk"));
    await turn();
    expect(errors).toHaveLength(1);
  });
});
