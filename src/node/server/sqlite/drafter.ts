/**
 * Sends sources to the threads that validate and index them, and finds their drafts again when a
 * batch has their bodies. The library passes bodies on unchanged, so their identity shows that a
 * draft belongs to the documents of a batch.
 */
import type { Prepared, StoredDocument } from "../../library/engine.js";
import type { PlacedDraft } from "../../search/blocks/batches.js";
import { bodyOf } from "../../search/blocks/body.js";
import type { BlockSizes } from "../../search/limits.js";
import { errorOf } from "../database/failures.js";
import { backgroundSourceBytesMin, draftSourcesBytesMax } from "../limits.js";
import type { Name, Rest, Result } from "./calls.js";
import { packedBytes } from "./packed-documents.js";
import type { ParsedRules } from "./parsed-rules.js";
import { lengthOf, type SharedBuffers } from "./shared-buffers.js";
import type { ThreadPool } from "./thread-pool.js";

interface Draft {
  readonly bodies: readonly Uint8Array[];
  readonly bytes: Uint8Array;
}

type Range = readonly [start: number, end: number];

export class Drafter {
  readonly #pool: ThreadPool;
  readonly #buffers: SharedBuffers;
  readonly #sizes: BlockSizes;
  /** By the first body. */
  readonly #drafts = new WeakMap<Uint8Array, Draft>();

  constructor(pool: ThreadPool, buffers: SharedBuffers, sizes: BlockSizes) {
    this.#buffers = buffers;
    this.#pool = pool;
    this.#sizes = sizes;
  }

  /** @param owner Those with different owners share the threads fairly. */
  async prepareAll(
    owner: string,
    sources: readonly Uint8Array[],
    rules: ParsedRules,
  ): Promise<(Prepared | undefined)[]> {
    const results = new Array<Prepared | undefined>(sources.length);
    const calls = this.#rangesOf(sources, draftSourcesBytesMax).map(async ([start, end]) => {
      const some = sources.slice(start, end);
      const { findings, draft } = await this.#call("draftSources", owner, some, rules);
      const bodies: Uint8Array[] = [];
      some.forEach((source, at) => {
        const finding = findings.get(at);
        if (finding !== undefined && "kind" in finding) results[start + at] = finding;
        else {
          const body = bodyOf(source);
          bodies.push(body);
          results[start + at] =
            finding === undefined
              ? { kind: "body", body }
              : { kind: "body", body, newFields: finding };
        }
      });
      if (bodies[0] && draft) this.#drafts.set(bodies[0], { bodies, bytes: draft });
    });
    await Promise.all(calls);
    return results;
  }

  /** Returns the drafts whose documents are all in the batch, one after the other. */
  takeDraftsOf(documents: readonly StoredDocument[]): PlacedDraft[] {
    const placed: PlacedDraft[] = [];
    for (let start = 0; start < documents.length; start++) {
      const first = documents[start]?.body;
      const draft = first && this.#drafts.get(first);
      if (first === undefined || draft === undefined) continue;
      this.#drafts.delete(first);
      if (draft.bodies.some((body, at) => documents[start + at]?.body !== body)) continue;
      placed.push({ start, end: start + draft.bodies.length, bytes: draft.bytes });
      start += draft.bodies.length - 1;
    }
    return placed;
  }

  /** For documents that a primary has validated. */
  async createDraftsOf(
    owner: string,
    documents: readonly StoredDocument[],
    rules: ParsedRules,
  ): Promise<PlacedDraft[]> {
    const bodies = documents.map(({ body }) => body);
    // The batch waits for these calls, so smaller ones run at the same time.
    const calls = this.#rangesOf(bodies, draftSourcesBytesMax / 4).map(async ([start, end]) => {
      const some = bodies.slice(start, end).filter((body) => body !== undefined);
      const bytes = await this.#call("draftBodies", owner, some, rules);
      return bytes === undefined ? [] : [{ start, end, bytes }];
    });
    return (await Promise.all(calls)).flat();
  }

  /** Returns the runs of small documents that are long enough. */
  #rangesOf(parts: readonly (Uint8Array | undefined)[], bytesMax: number): Range[] {
    const ranges: Range[] = [];
    for (let start = 0, end = 0, bytes = 0; end <= parts.length; end++) {
      const length = parts[end]?.length ?? Infinity;
      const isSkipped = length >= backgroundSourceBytesMin;
      if (isSkipped || bytes >= bytesMax) {
        if (end - start >= this.#sizes.draftDocumentsMin) ranges.push([start, end]);
        [start, bytes] = [isSkipped ? end + 1 : end, 0];
      }
      if (!isSkipped) bytes += length;
    }
    return ranges;
  }

  async #call<N extends Name & `draft${string}`>(
    name: N,
    path: string,
    parts: readonly Uint8Array[],
    { text }: ParsedRules,
  ): Promise<Result<N>> {
    const reply = await this.#buffers.lending(lengthOf(parts), (allocate) => {
      const rest: Rest<"draftSources"> = [packedBytes(parts, allocate), text, this.#sizes];
      return this.#pool.call({ name, path, rest });
    });
    if ("failure" in reply) throw errorOf(reply.failure);
    return reply.result as Result<N>;
  }
}
