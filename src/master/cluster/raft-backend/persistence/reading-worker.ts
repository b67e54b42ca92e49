/**
 * Worker thread that reads a large state store for restore.ts: sends the items (key-value pairs) in
 * pages, and computes the hash with which the main thread verifies them. It pauses while the main
 * thread has too many unhandled pages.
 */
import { parentPort, workerData } from "node:worker_threads";
import { assert } from "../../../../common/base/assert.js";
import { ItemSum } from "../../../state/encoding/hash.js";
import { openLevel } from "../../../../common/host/level-key-value.js";
import { ItemReading, reasonOf } from "../../../storage/sealed-items.js";
import { hashText } from "../../machine/machine-codec.js";
import { pagesAheadCountMax } from "../../limits.js";
import type { ReadingReply } from "./restore.js";

assert(parentPort !== null, "this program runs in a worker thread");
const port = parentPort;
let unhandledPagesCount = 0;
let onPageHandled = (): void => undefined;
port.on("message", () => {
  unhandledPagesCount -= 1;
  onPageHandled();
});
read(workerData as string).then(
  (reply) => {
    send(reply);
    port.close();
  },
  (thrown: unknown) => {
    throw thrown;
  },
);

async function read(path: string): Promise<ReadingReply> {
  try {
    const content = await openLevel(path, "existing");
    try {
      const reading = new ItemReading(content, { isHashed: true });
      const sum = new ItemSum(hashText);
      for await (const page of reading.pages()) {
        for (const [key, value] of page) sum.add(key, value);
        send({ kind: "page", texts: page.flat() });
        unhandledPagesCount += 1;
        while (unhandledPagesCount >= pagesAheadCountMax) {
          await new Promise<void>((resolve) => {
            onPageHandled = resolve;
          });
        }
      }
      return { kind: "read", record: reading.record, hash: sum.hash };
    } finally {
      await content.close();
    }
  } catch (error) {
    return { kind: "failed", reason: reasonOf(error) };
  }
}

function send(reply: ReadingReply): void {
  port.postMessage(reply);
}
