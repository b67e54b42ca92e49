/**
 * The worker thread that background-wal.ts starts to open the log. It reads and repairs the log,
 * returns the result, and ends.
 */
import { parentPort, workerData } from "node:worker_threads";
import { assert } from "../../../common/base/assert.js";
import { createDisk } from "../disk.js";
import { failureReport, type OpeningReply, type WalOptions } from "./engine.js";
import { openLog } from "./recovery.js";

run(workerData as WalOptions);

function run(options: WalOptions): void {
  const port = parentPort;
  assert(port !== null, "this runs in a separate thread");
  const reply = open(options);
  port.postMessage(reply, reply.kind === "opened" ? transferListOf(reply) : []);
}

function open(options: WalOptions): OpeningReply {
  assert(options.identity.memberId > 0, "a log belongs to a member");
  assert(options.segmentBytes > 0, "segment size is positive");
  try {
    const disk = createDisk();
    return { kind: "opened", ...openLog({ ...options, snapshot: options.snapshot, disk }) };
  } catch (error) {
    return { kind: "failed", failure: failureReport(error) };
  }
}

/** The memory of the entries is moved, not copied. Many entries share one buffer. */
function transferListOf({ recovered }: OpeningReply & { readonly kind: "opened" }): ArrayBuffer[] {
  const { entries, lastLogIndex, floorLogIndex } = recovered;
  assert(entries.length === lastLogIndex - floorLogIndex, "all retained entries are present");
  const buffers = new Set<ArrayBuffer>();
  for (const { data } of entries) {
    if (data.buffer instanceof ArrayBuffer) buffers.add(data.buffer);
  }
  return [...buffers];
}
