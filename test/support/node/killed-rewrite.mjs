/**
 * A program that rewrites the old segments of a store, and kills itself while it commits one. Its
 * arguments are the store, the number of earlier commits, and a delay in ms.
 */
import { ThreadPool } from "../../../src/node/server/sqlite/thread-pool.js";
import { rewritingEngine } from "./converted-store.js";

const [folder, commitsCount, delayMs] = process.argv.slice(2);
const { call } = ThreadPool.prototype;
let commitsLeft = Number(commitsCount);
ThreadPool.prototype.call = function (sent) {
  const reply = call.call(this, sent);
  if (sent.name === "applyRebuilt" && commitsLeft-- === 0) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(delayMs));
    process.kill(process.pid, "SIGKILL");
  }
  return reply;
};
await rewritingEngine().open(folder);
setTimeout(() => process.exit(1), 30_000);
