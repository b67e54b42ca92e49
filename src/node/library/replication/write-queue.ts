/**
 * Applies the writes of a primary in batches. A batch is durable on the primary before any replica
 * receives it, so a primary that restarts has all entries of its term.
 */
import { status } from "@grpc/grpc-js";

import { assertDefined } from "../../../common/base/assert.js";
import { CallError } from "../call-error.js";
import type { IndexIdentity, Prepare } from "../engine.js";
import { EarlyPreparation, type EarlyResults } from "./early-preparation.js";
import { isLargeWrite, LargeWriteTurns } from "./large-write-turns.js";
import { commitWaitMsMax, queuedBytesMax, requestMsMax } from "./limits.js";
import { decodeEntry, type Request, type Response, type WireOutcome } from "./messages.js";
import { RecentIds } from "./recent-ids.js";
import type { RecoveringCopies } from "./recovering-copies.js";
import { notPrimary, type ReplicaGroup } from "./replica-group.js";
import { memoryBytes, requestBytes, WriteBatch } from "./write-batch.js";
import { within } from "../../../common/host/pause.js";

type Refusal = Response<"Write">["refusal"];

interface Decided {
  readonly outcomes: WireOutcome[];
  /** The response must wait until this position is committed. */
  readonly position: number;
  /** If false, the request has only read documents. */
  readonly isLogged: boolean;
  /** Set if the request has new fields, for which its response waits. Never rejects. */
  readonly mapped?: Promise<void> | undefined;
}

interface Queued {
  readonly request: Request<"Write">;
  readonly bytes: number;
  readonly early: EarlyPreparation;
  readonly resolve: (verdict: Decided | Refusal) => void;
  readonly reject: (error: unknown) => void;
}

const keepSource: Prepare = ({ source }) => ({ kind: "body", body: source });

export class WriteQueue {
  readonly #group: ReplicaGroup;
  readonly #recovering: RecoveringCopies;
  readonly #runId: string;
  readonly #isActive: () => boolean;
  readonly #queue: Queued[] = [];
  readonly #recent = new RecentIds();
  readonly #largeTurns: LargeWriteTurns;
  #heldBytes = 0;
  #isRunning = false;
  /** The end of the log before the last batch. */
  #previousPosition: number;

  constructor(
    group: ReplicaGroup,
    recovering: RecoveringCopies,
    runId: string,
    isActive: () => boolean,
  ) {
    this.#recovering = recovering;
    this.#group = group;
    this.#runId = runId;
    this.#largeTurns = new LargeWriteTurns(group.deps.clock);
    this.#isActive = isActive;
    this.#previousPosition = group.log.progress.end.position;
  }

  async write(request: Request<"Write">): Promise<Response<"Write">> {
    const { deps, globalCheckpoint } = this.#group;
    const bytes = requestBytes(request.operations);
    const heldBytes = memoryBytes(request.operations);
    const isLarge = isLargeWrite(request.operations);
    const hasSpace = this.#heldBytes < queuedBytesMax && deps.budgets.writes.hasSpaceFor(heldBytes);
    if (!hasSpace || (isLarge && !this.#largeTurns.take(request.request_id))) {
      return refusalOf("REFUSAL_BUSY", globalCheckpoint);
    }
    this.#heldBytes += heldBytes;
    try {
      return await deps.budgets.writes.holding(heldBytes, () => this.#write(request, bytes));
    } finally {
      this.#heldBytes -= heldBytes;
      if (isLarge) this.#largeTurns.release();
    }
  }

  get #index(): IndexIdentity {
    const { indexName: name, indexUuid: uuid } = this.#group.copy.record;
    return { name, uuid };
  }

  async #write(request: Request<"Write">, bytes: number): Promise<Response<"Write">> {
    const group = this.#group;
    const verdict = await this.#enqueue(request, bytes);
    if (typeof verdict === "string") return refusalOf(verdict, group.globalCheckpoint);
    const { outcomes, position, isLogged } = verdict;
    await (isLogged
      ? group.committed(position, commitWaitMsMax)
      : group.confirmed(position, commitWaitMsMax));
    if (verdict.mapped !== undefined) await verdict.mapped;
    const committed = Math.max(position, group.globalCheckpoint);
    return { refusal: "REFUSAL_NONE", outcomes, committed_position: committed };
  }

  #enqueue(request: Request<"Write">, bytes: number): Promise<Decided | Refusal> {
    return new Promise((resolve, reject) => {
      const early = new EarlyPreparation(this.#group.deps, this.#index, request.operations);
      this.#queue.push({ request, bytes, early, resolve, reject });
      if (this.#isRunning) return;
      this.#isRunning = true;
      this.#run().catch(reject);
    });
  }

  async #run(): Promise<void> {
    const group = this.#group;
    while (this.#queue.length > 0) {
      try {
        // Replicas store one batch while the primary stores the next, but they lag no further. The
        // first batch waits until all replicas have the log of this primary.
        await group.committed(this.#previousPosition, commitWaitMsMax);
      } catch {
        const refusal = this.#isActive() ? "REFUSAL_BUSY" : "REFUSAL_NOT_PRIMARY";
        for (const { resolve } of this.#take(Infinity)) resolve(refusal);
        break;
      }
      await this.#recovering.pace();
      const preparing = this.#queue[0]?.early.ended;
      if (preparing !== undefined) await preparing;
      const batch = this.#take(this.#readyBytes());
      try {
        await this.#apply(batch);
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
    }
    this.#isRunning = false;
  }

  /** The size of the next batch, which ends before a request that is still being prepared. */
  #readyBytes(): number {
    const { batchBytesTarget } = this.#group.deps.tuning;
    let sum = 0;
    for (const { bytes, early } of this.#queue) {
      if (!early.isReady) return Math.min(batchBytesTarget, Math.max(1, sum));
      if ((sum += bytes) >= batchBytesTarget) break;
    }
    return batchBytesTarget;
  }

  #take(bytesTarget: number): Queued[] {
    let count = 0;
    let bytes = 0;
    for (; count < this.#queue.length && bytes < bytesTarget; count += 1) {
      bytes += this.#queue[count]?.bytes ?? 0;
    }
    return this.#queue.splice(0, count);
  }

  async #apply(queued: readonly Queued[]): Promise<void> {
    const { deps, copy, log, term } = this.#group;
    const prepare = await this.#preparer();
    const results = queued.map(({ early }) => early.resultsFor(this.#index, prepare));
    const prepared = deps.engine.prepareAll === undefined ? [] : await Promise.all(results);
    const { verdicts, written } = await log.exclusively(async () => {
      const timeMs = Math.floor(deps.clock.wallMs());
      const bytesTarget = deps.tuning.batchBytesTarget;
      const context = { log, prepare, term, timeMs, bytesTarget, slices: deps.slices };
      const batch = new WriteBatch({ ...context, runId: this.#runId });
      const decided = await this.#decide(
        batch,
        queued.map(({ request }) => request),
        prepared,
      );
      if (!this.#isActive()) throw notPrimary(copy.key);
      if (batch.entries.length === 0) return { verdicts: decided };
      this.#previousPosition = log.progress.end.position;
      await deps.stats.timeWrite(copy, () => log.change({ entries: batch.entries }));
      this.#recent.add(batch.entries);
      return { verdicts: decided, written: batch };
    });
    this.#group.wake(written?.entries);
    const fields = [...(written?.newFields.values() ?? [])];
    const mapped = fields.length === 0 ? undefined : deps.fields.add(copy, fields);
    for (const [at, { request, resolve }] of queued.entries()) {
      const verdict = assertDefined(verdicts[at], "each request has a verdict");
      const waits =
        typeof verdict !== "string" && written?.guessingIds.has(request.request_id) === true;
      resolve(waits ? { ...verdict, mapped } : verdict);
    }
  }

  async #preparer(): Promise<Prepare> {
    const { deps } = this.#group;
    if (deps.engine.preparerOf === undefined) return keepSource;
    const { name, uuid } = this.#index;
    const preparing = Promise.resolve(deps.engine.preparerOf({ name, uuid }));
    const prepare = await within(deps.clock, requestMsMax, preparing);
    if (prepare !== undefined) return prepare;
    throw new CallError(status.UNAVAILABLE, `the engine is not ready for the documents of ${name}`);
  }

  async #decide(
    batch: WriteBatch,
    requests: readonly Request<"Write">[],
    prepared: readonly EarlyResults[],
  ): Promise<(Decided | Refusal)[]> {
    const { log } = this.#group;
    const recent = this.#recent;
    recent.continueAt(log.progress.end.position);
    const requestIds: string[] = [];
    const documentIds: string[] = [];
    for (const { request_id: requestId, after_position: position, operations } of requests) {
      if (!recent.isUnusedAfter(position, requestId)) requestIds.push(requestId);
      // Even a generated ID can exist, because another client can have guessed it.
      for (const { id } of operations) documentIds.push(id);
    }
    const [records] = await Promise.all([
      requestIds.length === 0 ? [] : log.use((store) => store.findRequests(requestIds)),
      batch.load(documentIds),
    ]);
    const logged = new Map<string, Decided>();
    for (const { requestId, position, bytes } of records) {
      const { outcomes } = decodeEntry(bytes).entry;
      logged.set(requestId, { outcomes, position, isLogged: true });
    }
    const verdicts: (Decided | Refusal)[] = [];
    for (const [at, request] of requests.entries()) {
      let verdict = logged.get(request.request_id) ?? this.#refusalOf(request, batch);
      if (verdict === undefined) {
        const before = batch.end.position;
        const outcomes = await batch.add(request, prepared[at]);
        verdict = { outcomes, position: batch.end.position, isLogged: batch.end.position > before };
        if (verdict.isLogged) logged.set(request.request_id, verdict);
      }
      verdicts.push(verdict);
    }
    return verdicts;
  }

  #refusalOf(
    { after_position: position }: Request<"Write">,
    batch: WriteBatch,
  ): Refusal | undefined {
    const { copy, log, deps } = this.#group;
    const { floor, end } = log.progress;
    if (copy.writeBlocked) return "REFUSAL_BLOCKED";
    if (position < floor.position || position > end.position) return "REFUSAL_OLD_POSITION";
    // Small updates of large documents can make a batch much larger than its requests.
    const isFull = batch.end.bytes - end.bytes > 2 * deps.tuning.batchBytesTarget;
    return isFull ? "REFUSAL_BUSY" : undefined;
  }
}

export function refusalOf(refusal: Refusal, committedPosition: number): Response<"Write"> {
  return { refusal, outcomes: [], committed_position: committedPosition };
}
