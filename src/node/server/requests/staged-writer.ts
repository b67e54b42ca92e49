/**
 * Applies the updates for which a primary has no single operation. Each attempt is a conditional
 * write, and is repeated after a conflict. So an update is atomic with a primary of any release.
 */
import { setImmediate as nextIteration } from "node:timers/promises";

import { assertDefined } from "../../../common/base/assert.js";
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { parseJsonSteps } from "../../../common/base/exact-number.js";
import { jsonTextSteps } from "../../../common/base/large-json.js";
import { mergeSteps } from "../../../common/base/merge-json.js";
import type { Steps } from "../../../common/base/steps.js";
import { nodeClock } from "../../library/async.js";
import type { Failure, Operation, Outcome, ReadResult } from "../../library/documents.js";
import { shardOf } from "../../library/routing/routing.js";
import { sourceTextOf, textOf } from "../../search/blocks/body.js";
import { largeTextLength, multiGetPartCount, textBytesPerCharacter } from "../limits.js";
import { itemError } from "./errors.js";
import type { Hold } from "./memory-budget.js";
import { runSliced } from "./sliced.js";

/** Each conflict means that another write has succeeded. */
const attemptsCountMax = 100;
const roundWritesCountMax = 2000;

export interface UpdateOptions {
  /** The source of a new document, if the ID has none. */
  readonly upsert?: Uint8Array | undefined;
  /** True if an update without an effect still creates a version. */
  readonly skipsNoopCheck?: boolean;
  /** Present if the response has the updated source. Takes and returns JSON. */
  readonly selectSource?: ((source: string) => Steps<string>) | undefined;
}

type StagedWrite = Operation & UpdateOptions;
export type StagedOutcome = Outcome & { readonly sourceText?: string | undefined };

export interface StagedIndex {
  readonly shardsCount: number;
  readonly write: (operations: readonly Operation[]) => Promise<Outcome[]>;
  readonly read: (ids: readonly string[], onBytes: Hold) => Promise<ReadResult[]>;
}

interface Progress {
  readonly write: StagedWrite;
  /** The operation of the next attempt. */
  operation: Operation;
  sourceText?: string | undefined;
  outcome?: Outcome | undefined;
}

export function isStaged(write: StagedWrite): boolean {
  return write.upsert !== undefined || needsRead(write);
}

function needsRead({ skipsNoopCheck = false, selectSource }: StagedWrite): boolean {
  return skipsNoopCheck || selectSource !== undefined;
}

/** For the writes of one request to one index. */
export class StagedWriter {
  readonly #index: StagedIndex;
  readonly #hold: Hold;
  /** By shard. Later writes must neither wait again, nor overtake one with an unknown outcome. */
  readonly #failures = new Map<number, Failure>();
  /** Memory that only the current attempt needs. */
  #attemptBytes = 0;

  constructor(index: StagedIndex, hold: Hold = () => undefined) {
    this.#index = index;
    this.#hold = hold;
  }

  /** Returns one outcome for each write. Writes of one ID apply in their order. */
  async apply(writes: readonly StagedWrite[]): Promise<StagedOutcome[]> {
    const outcomes: StagedOutcome[] = [];
    for (const round of roundsOf(writes)) {
      const all = round.map((write): Progress => ({ write, operation: write }));
      for (let count = 1; all.some(isOpen); count++) {
        await this.#attempt(all.filter(isOpen), count >= attemptsCountMax);
      }
      for (const { outcome, sourceText } of all) {
        outcomes.push({ ...assertDefined(outcome, "each write has ended"), sourceText });
      }
    }
    return outcomes;
  }

  async #attempt(open: readonly Progress[], isLast: boolean): Promise<void> {
    const shardIn = ({ write }: Progress): number => shardOf(write.id, this.#index.shardsCount);
    for (const one of open) one.outcome = this.#failures.get(shardIn(one));
    await this.#read(open.filter((one) => isOpen(one) && needsRead(one.write)));
    const sent = open.filter(isOpen);
    const operations = sent.map(({ operation }) => operation);
    // Without a write, nothing else would let other requests run.
    const outcomes = await (sent.length > 0 ? this.#index.write(operations) : nextIteration([]));
    for (const [at, one] of sent.entries()) {
      advance(one, assertDefined(outcomes[at], "each write has an outcome"), isLast);
    }
    for (const one of open) {
      const { outcome } = one;
      if (outcome?.result !== "unavailable" && outcome?.result !== "unknown") continue;
      this.#failures.set(shardIn(one), { ...outcome, result: "unavailable" });
    }
    this.#hold(-this.#attemptBytes);
    this.#attemptBytes = 0;
  }

  async #read(open: readonly Progress[]): Promise<void> {
    if (open.length === 0) return;
    const ids = open.map(({ write }) => write.id);
    try {
      const results = await this.#index.read(ids, (bytes) => {
        // The present source, and the merged one.
        this.#hold(2 * bytes);
        this.#attemptBytes += 2 * bytes;
      });
      const bytes = open.reduce((sum, { write }) => sum + sizeOf(write), this.#attemptBytes);
      await runSliced(this.#planAll(open, results), nodeClock, bytes > largeTextLength);
    } catch (error) {
      // Earlier writes of the request are applied, so a lack of memory must not fail all of it.
      const reason = itemError(error).message;
      for (const one of open) one.outcome = { result: "unavailable", reason, isOverloaded: true };
    }
  }

  *#planAll(open: readonly Progress[], results: readonly ReadResult[]): Steps<void> {
    for (const [at, one] of open.entries()) {
      const text = yield* plan(one, assertDefined(results[at], "each read has a result"));
      if (text === undefined || one.write.selectSource === undefined) continue;
      const selected = yield* one.write.selectSource(text);
      this.#hold(textBytesPerCharacter * (selected.length - (one.sourceText?.length ?? 0)));
      one.sourceText = selected;
    }
  }
}

function isOpen({ outcome }: Progress): boolean {
  return outcome === undefined;
}

function sizeOf({ source, upsert }: StagedWrite): number {
  return (source?.length ?? 0) + (upsert?.length ?? 0);
}

/** In a round, a staged write shares its ID with no other write. */
function* roundsOf(writes: readonly StagedWrite[]): Generator<StagedWrite[]> {
  const round: StagedWrite[] = [];
  const lastWrites = new Map<string, StagedWrite>();
  let readsCount = 0;
  for (const write of writes) {
    const last = lastWrites.get(write.id);
    const isFull = readsCount === multiGetPartCount || round.length === roundWritesCountMax;
    if (isFull || (last !== undefined && (isStaged(last) || isStaged(write)))) {
      yield round.splice(0);
      lastWrites.clear();
      readsCount = 0;
    }
    round.push(write);
    lastWrites.set(write.id, write);
    if (needsRead(write)) readsCount++;
  }
  yield round;
}

/** Sets the outcome, or sets the next operation and returns the source after it. */
function* plan(one: Progress, found: ReadResult): Steps<string | undefined> {
  const { id, action, upsert, expected, skipsNoopCheck = false } = one.write;
  const changes = assertDefined(one.write.source, "an update has a source");
  if ("reason" in found) {
    one.outcome = found;
    return undefined;
  }
  if (found.result === "missing") {
    const source = action === "upsert" ? changes : upsert;
    if (source === undefined) one.outcome = { result: "missing", sequence: 0, term: 0, version: 0 };
    else one.operation = { action: "create", id, source };
    return source && textOf(source);
  }
  const { sequence, term, version } = found;
  if (expected !== undefined && (expected.sequence !== sequence || expected.term !== term)) {
    one.outcome = { result: "conflict", sequence, term, version };
    return undefined;
  }
  const present = (yield* parseJsonSteps(sourceTextOf(found.body))) as JsonObject;
  const given = (yield* parseJsonSteps(textOf(changes))) as JsonObject;
  const text = yield* jsonTextSteps(yield* mergeSteps(present, given));
  one.operation = skipsNoopCheck
    ? { action: "index", id, source: Buffer.from(text), expected: { sequence, term } }
    : { action: "update", id, source: changes, expected: { sequence, term } };
  return text;
}

/** Sets the outcome, unless the write needs another attempt. */
function advance(one: Progress, outcome: Outcome, isLast: boolean): void {
  const { write } = one;
  if (!isStaged(write) || (outcome.result !== "conflict" && outcome.result !== "missing")) {
    one.outcome = outcome;
  } else if (isLast) {
    one.outcome = { ...outcome, result: "conflict" };
  } else if (outcome.result === "missing" && write.upsert !== undefined) {
    one.operation = { action: "create", id: write.id, source: write.upsert };
  } else {
    one.operation = write;
  }
}
