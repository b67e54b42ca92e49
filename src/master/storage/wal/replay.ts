/**
 * Rebuilds the entries and the state (term, vote and log positions) of a write-ahead log from its
 * batches, for scan.ts and salvage.ts. It checks that each record can follow the previous one.
 */
import { assert } from "../../../common/base/assert.js";
import type { Entry } from "../../raft/types.js";
import { assertWalState } from "../invariants.js";
import type { DecodedBatch } from "./batch.js";
import {
  advancedState,
  decodeEntries,
  decodeRecord,
  recordHeaderBytes,
  recordLength,
  type RecordProblem,
} from "./record.js";
import type { WalState } from "./types.js";

/** Starts from the state of the log before the first batch to apply, as in a segment header. */
export class Replay {
  #state: WalState;
  #entries: Entry[] = [];
  /** Position of the first entry in memory, or of the next one if there are none. */
  #firstLogIndex: number;

  constructor(state: WalState) {
    this.#state = state;
    this.#firstLogIndex = state.lastLogIndex + 1;
  }

  get state(): WalState {
    return this.#state;
  }

  /** Term at the last position, or 0 if neither an entry nor a snapshot is known there. */
  get lastTerm(): number {
    const { lastLogIndex, marker } = this.#state;
    assert(
      marker.logIndex <= lastLogIndex,
      "an installed snapshot is not after the end of the log",
    );
    const lastEntry = this.#entries.at(-1);
    if (lastEntry !== undefined) return lastEntry.term;
    return marker.logIndex === lastLogIndex ? marker.term : 0;
  }

  /**
   * All replayed entries that no later record has replaced, including those up to the floor
   * (`floorLogIndex`, the position up to which the log is truncated).
   */
  get held(): readonly Entry[] {
    return this.#entries;
  }

  /** Returns undefined if an entry after the floor is missing. */
  entriesAboveFloor(): Entry[] | undefined {
    const { floorLogIndex, lastLogIndex } = this.#state;
    assert(
      this.#firstLogIndex + this.#entries.length === this.#state.lastLogIndex + 1,
      "entries end at the last position",
    );
    if (this.#firstLogIndex > floorLogIndex + 1) return undefined;
    const entriesAbove = this.#entries.slice(floorLogIndex + 1 - this.#firstLogIndex);
    assert(
      entriesAbove.length === lastLogIndex - floorLogIndex,
      "all retained entries are present",
    );
    return entriesAbove;
  }

  apply(batch: DecodedBatch): RecordProblem | undefined {
    let rest = batch.records;
    for (let n = 0; n < batch.recordCount; n += 1) {
      const length = recordLength(rest);
      if (length === undefined) return broken("a record is longer than its batch");
      const problem = this.#applyRecord(rest.subarray(0, length));
      if (problem !== undefined) return problem;
      rest = rest.subarray(length);
    }
    if (rest.byteLength > 0) return broken("bytes follow the batch's last record");
    if (batch.lastLogIndex !== this.#state.lastLogIndex) {
      return broken(`the log ends at ${this.#state.lastLogIndex}, not ${batch.lastLogIndex}`);
    }
    return undefined;
  }

  #applyRecord(bytes: Uint8Array): RecordProblem | undefined {
    assert(this.#firstLogIndex > 0, "positions are counted from 1");
    assert(bytes.byteLength >= recordHeaderBytes, "a record has a header");
    const record = decodeRecord(bytes);
    if ("kind" in record) return record;
    const next = advancedState(this.#state, record);
    if (typeof next === "string") return broken(next);
    const entries = decodeEntries(bytes, record);
    if (!Array.isArray(entries)) return entries;
    if (record.snapshot !== undefined) {
      this.#entries = [];
      this.#firstLogIndex = record.snapshot.logIndex + 1;
    }
    this.#replaceFrom(record.firstLogIndex, entries);
    this.#state = next;
    assertWalState(next);
    const nextLogIndex = this.#firstLogIndex + this.#entries.length;
    assert(nextLogIndex === next.lastLogIndex + 1, "entries end at the last position");
    return undefined;
  }

  #replaceFrom(firstLogIndex: number, entries: readonly Entry[]): void {
    assert(firstLogIndex <= this.#firstLogIndex + this.#entries.length, "the log has no gaps");
    if (entries.length === 0) return;
    if (firstLogIndex < this.#firstLogIndex) {
      this.#entries = [];
      this.#firstLogIndex = firstLogIndex;
    } else {
      this.#entries.length = firstLogIndex - this.#firstLogIndex;
    }
    for (const entry of entries) this.#entries.push(entry);
  }
}

function broken(problem: string): RecordProblem {
  return { kind: "broken", problem };
}
