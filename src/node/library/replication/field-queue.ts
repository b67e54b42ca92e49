/**
 * The new fields of one index on their way to the masters. One call runs at a time. The queue
 * remembers the responses for the current version of the index, so that it repeats no useless call.
 */
import type { ResponseOf } from "../../../common/net/protocol/methods.js";
import { Mutex } from "../async.js";
import type { NewField } from "../engine.js";
import {
  answeredFieldsLengthMax,
  queuedFieldsCountMax,
  uselessCallsCountMax,
  guessesCountMax,
  guessesLengthMax,
} from "./limits.js";

export type FieldsResult = ResponseOf<"AddGuessedFields"> | "rejected" | "failed";

export class FieldQueue {
  /** Increases whenever the stores can have new fields that no call will send. */
  generation = 0;
  readonly #call: (fields: readonly NewField[]) => Promise<FieldsResult>;
  readonly #flush = new Mutex().shared(() => this.#sendQueued());
  /** By name. */
  readonly #queued = new Map<string, NewField>();
  /** By name. A scan may read only samples of the values, and then misses that a field is mixed. */
  readonly #postponed = new Map<string, NewField>();
  #running: { readonly keys: ReadonlySet<string>; readonly end: Promise<void> } | undefined;
  /** The fields below describe this version of the index. */
  #version = 0;
  readonly #answered = new Set<string>();
  #answeredLength = 0;
  #uselessCallsCount = 0;
  #isFull = false;

  /** `call` must not reject. */
  constructor(call: (fields: readonly NewField[]) => Promise<FieldsResult>) {
    this.#call = call;
  }

  /** True if writes should cause no further calls. */
  get isQuiet(): boolean {
    return this.#uselessCallsCount >= uselessCallsCountMax;
  }

  noteVersion(version: number): void {
    if (version === this.#version) return;
    this.#version = version;
    this.#answered.clear();
    this.#answeredLength = 0;
    this.#uselessCallsCount = 0;
    this.#isFull = false;
    this.generation += 1;
  }

  /** False if a call with this field would have no effect. */
  isUseful(field: NewField): boolean {
    if (this.#isFull && !field.isMixed) return false;
    return lengthOf(field) <= guessesLengthMax && !this.#answered.has(keyOf(field));
  }

  /** Resolves when the calls for these fields have ended, even if they have failed. */
  send(fields: readonly NewField[]): Promise<void> {
    const running = this.#running;
    const unsent = fields.filter((field) => running?.keys.has(keyOf(field)) !== true);
    if (running !== undefined && unsent.length === 0) return running.end;
    for (const field of unsent) if (!collectField(this.#queued, field)) this.postpone([field]);
    return this.#flush();
  }

  /** Leaves these fields to the next scan. */
  postpone(fields: readonly NewField[]): void {
    this.generation += 1;
    for (const field of fields) if (field.isMixed) collectField(this.#postponed, field);
  }

  /** Like {@link send}, and includes the postponed fields. */
  sendScanned(found: readonly NewField[]): Promise<void> {
    const fields = [...found, ...this.#postponed.values()];
    this.#postponed.clear();
    return this.send(fields.filter((field) => this.isUseful(field)));
  }

  async #sendQueued(): Promise<void> {
    const fields = [...this.#queued.values()];
    this.#queued.clear();
    this.#running = { keys: new Set(fields.map(keyOf)), end: this.#sendAll(fields) };
    await this.#running.end;
    this.#running = undefined;
  }

  async #sendAll(all: readonly NewField[]): Promise<void> {
    for (const part of partsOf(all)) {
      const fields = part.filter((field) => this.isUseful(field));
      if (fields.length === 0) continue;
      const before = this.#version;
      const result = await this.#call(fields);
      if (typeof result === "string" || result.is_deferred) {
        this.postpone(all);
        if (result !== "failed") this.#uselessCallsCount += 1;
        return;
      }
      if (result.index_version !== this.#version) continue;
      this.#isFull = result.is_full;
      if (before !== this.#version) continue;
      this.#uselessCallsCount += Number(
        result.problem !== "" || this.#answeredLength >= answeredFieldsLengthMax,
      );
      this.#remember(fields);
    }
  }

  #remember(fields: readonly NewField[]): void {
    for (const field of fields) {
      if (this.#answeredLength >= answeredFieldsLengthMax) return;
      this.#answered.add(keyOf(field));
      this.#answeredLength += lengthOf(field);
    }
  }
}

/** Keeps the first type of each name. Returns false if there is no space for the field. */
export function collectField(byName: Map<string, NewField>, field: NewField): boolean {
  const known = byName.get(field.name);
  if (known === undefined) {
    if (byName.size >= queuedFieldsCountMax) return false;
    byName.set(field.name, field);
  } else if (field.isMixed && !known.isMixed) byName.set(field.name, { ...known, isMixed: true });
  return true;
}

function* partsOf(fields: readonly NewField[]): Generator<readonly NewField[]> {
  let part: NewField[] = [];
  let length = 0;
  for (const field of fields) {
    if (part.length === guessesCountMax || length + lengthOf(field) > guessesLengthMax) {
      yield part;
      [part, length] = [[], 0];
    }
    part.push(field);
    length += lengthOf(field);
  }
  yield part;
}

function keyOf({ name, mappingJson, isMixed }: NewField): string {
  return JSON.stringify([name, mappingJson, isMixed]);
}

function lengthOf({ name, mappingJson }: NewField): number {
  return name.length + mappingJson.length;
}
