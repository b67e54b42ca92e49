/**
 * A program that creates indices and deletes them later, like a client of the API. It is a separate
 * process, so only the master can delay it.
 */
import { setTimeout as pause } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { MasterClient } from "../../support/master-client.js";

/** Writes start at this interval, even if earlier writes are still running. */
const writeIntervalMs = 20;
/** Indices that were written and are not deleted yet. */
const indicesKeptCount = 20;

const client = new MasterClient(assertDefined(process.argv[2], "the address of a master"));
/** The oldest first. */
const indices: string[] = [];
let count = 0;

/** Returns the latency of each write, measured from its scheduled time. */
async function write(lastsMs: number): Promise<readonly number[]> {
  const writes: Promise<number>[] = [];
  const beganMs = performance.now();
  for (let dueMs = beganMs; dueMs < beganMs + lastsMs; dueMs += writeIntervalMs) {
    const waitMs = dueMs - performance.now();
    if (waitMs > 0) await pause(waitMs);
    writes.push(next().then(() => performance.now() - dueMs));
  }
  return Promise.all(writes);
}

async function next(): Promise<void> {
  const oldest = indices.length > indicesKeptCount ? indices.shift() : undefined;
  if (oldest !== undefined) {
    await client.deleteIndex(oldest);
    return;
  }
  count += 1;
  const name = `written-${String(count)}`;
  await client.createIndex(name, { replicas: 1 });
  indices.push(name);
}

process.on("message", (lastsMs: number) => {
  write(lastsMs).then(
    (writesMs) => process.send?.(writesMs),
    (thrown: unknown) => {
      throw thrown;
    },
  );
});
