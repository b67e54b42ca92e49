/**
 * The write-ahead log that a Raft member uses in production. Batches (groups of appends) are
 * encoded on the calling thread, and written and synced in the background with one system call
 * each. At startup, a separate thread reads the log, because reading can take a long time.
 */
import { Worker } from "node:worker_threads";
import { assert } from "../../../common/base/assert.js";
import { FatalError, exitCode } from "../../../common/base/errors.js";
import { threadProgram } from "../../../common/host/thread-program.js";
import { type BackgroundDisk, createDisk, workInBackground } from "../disk.js";
import { assertWalState } from "../invariants.js";
import { failureFrom, type OpeningReply, WalEngine, type WalOptions } from "./engine.js";
import { TrackedWal, type OpenedWal, type Wal, type WalTransport } from "./wal.js";
import { WalWriter } from "./writer.js";

/**
 * Opens the log, or creates it if there is none.
 *
 * @throws FatalError (data refused) if it is damaged or incomplete, or belongs to another member.
 */
export async function openWal(options: WalOptions): Promise<OpenedWal> {
  assert(options.identity.memberId > 0, "a log belongs to a member");
  const reply = await openInThread(options);
  if (reply.kind === "failed") throw failureFrom(reply.failure);
  const { recovered, position } = reply;
  const entryCount = recovered.lastLogIndex - recovered.floorLogIndex;
  assert(recovered.entries.length === entryCount, "all retained entries are present");
  const writer = new WalWriter(options, position);
  const disk = createDisk().background;
  return { wal: backgroundWal(writer, { disk, monotonicMs: () => performance.now() }), recovered };
}

export function backgroundWal(
  writer: WalWriter,
  { disk, monotonicMs }: { readonly disk: BackgroundDisk; readonly monotonicMs: () => number },
): Wal {
  assert(writer.segmentCount > 0, "an open log has a segment");
  assertWalState(writer.state);
  const engine = new WalEngine(writer, monotonicMs);
  return new TrackedWal(
    monotonicMs,
    writer.segmentCount,
    (wal) => new BackgroundTransport(engine, wal, disk),
  );
}

function openInThread(options: WalOptions): Promise<OpeningReply> {
  const { url, options: program } = threadProgram("worker", import.meta.url);
  const worker = new Worker(url, { ...program, workerData: options });
  return new Promise((resolve, reject) => {
    const onEnd = (why: string): void => {
      const text = `the thread that opens the write-ahead log ended: ${why}`;
      reject(new FatalError(exitCode.bug, text));
    };
    worker.once("message", resolve);
    worker.once("error", (error: unknown) => {
      onEnd(String(error));
    });
    worker.once("exit", () => {
      onEnd("no result was sent");
    });
  });
}

/**
 * Does the disk work of the log in the background, with at most one batch and one chore at a time.
 * A chore is a step of file maintenance, which deletes old segments (log files) or prepares the
 * next one.
 */
class BackgroundTransport implements WalTransport {
  readonly #engine: WalEngine;
  readonly #wal: TrackedWal;
  readonly #disk: BackgroundDisk;
  #isWriting = false;
  #writeLoop: Promise<void> = Promise.resolve();
  #isDoingChores = false;
  #choreLoop: Promise<void> = Promise.resolve();
  /** True while the log is closing, or while a batch waits to start a new segment. */
  #mustChoresEnd = false;

  constructor(engine: WalEngine, wal: TrackedWal, disk: BackgroundDisk) {
    assert(!engine.hasWork, "a log starts with an empty queue");
    this.#engine = engine;
    this.#wal = wal;
    this.#disk = disk;
  }

  send(records: readonly Uint8Array[]): void {
    this.#engine.enqueue(records);
    assert(this.#engine.hasWork, "new records are in the queue");
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#writeLoop = this.#writeBatches();
  }

  async close(): Promise<void> {
    await this.#writeLoop;
    this.#mustChoresEnd = true;
    await this.#choreLoop;
    assert(!this.#isWriting, "the last batch is written before the log is closed");
    assert(!this.#isDoingChores, "file maintenance ends before the log is closed");
    if (!this.#wal.hasFailed) await workInBackground(this.#disk, this.#engine.close());
  }

  async #writeBatches(): Promise<void> {
    assert(this.#isWriting, "one loop writes the batches");
    try {
      while (this.#engine.hasWork && !this.#wal.hasFailed) {
        if (this.#engine.needsNewSegment) await this.#endChores();
        const report = await workInBackground(this.#disk, this.#engine.commitOnce());
        this.#wal.settle(report);
        this.#startChores();
      }
    } catch (error) {
      this.#wal.fail(error);
    }
    this.#isWriting = false;
  }

  #startChores(): void {
    assert(!this.#mustChoresEnd, "file maintenance starts after the new segment is renamed");
    if (this.#isDoingChores) return;
    this.#isDoingChores = true;
    this.#choreLoop = this.#doChores();
  }

  async #endChores(): Promise<void> {
    assert(this.#isWriting, "only a batch that needs a new segment waits for file maintenance");
    this.#mustChoresEnd = true;
    await this.#choreLoop;
    assert(!this.#isDoingChores, "file maintenance ends before a new segment is started");
    this.#mustChoresEnd = false;
  }

  async #doChores(): Promise<void> {
    assert(this.#isDoingChores, "one maintenance loop runs");
    try {
      while (!this.#mustChoresEnd && !this.#wal.hasFailed) {
        if (!(await workInBackground(this.#disk, this.#engine.choreStep()))) break;
      }
    } catch (error) {
      this.#wal.fail(error);
    }
    this.#isDoingChores = false;
  }
}
