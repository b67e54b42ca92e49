/** Reads the documents that a search has selected. */
import { Buffer } from "node:buffer";
import { assertDefined } from "../../../common/base/assert.js";
import { parsedSourceOf } from "../blocks/body.js";
import { numberOfKey } from "../fields/keys.js";
import type { Mapping } from "../fields/mapping.js";
import { ignoredFieldsFinder } from "../fields/source-walker.js";
import { resultBytesMax } from "../limits.js";
import { type Hit, type ShardRequest, tooLarge } from "../queries/messages.js";
import { type SortKey, sortValueOf } from "../queries/sort-keys.js";
import { shortFloatOf } from "../queries/sort-syntax.js";
import { HitReader } from "./hit-reader.js";
import { Candidate } from "./top-hits.js";
import type { Part } from "./plan.js";

type FoundDocument = Pick<Hit, "id" | "sequence"> & { readonly body: Uint8Array };

export interface HitOptions {
  readonly mapping: Mapping;
  /** The keys of the request. */
  readonly keys: readonly SortKey[];
  /** The position of the score among the keys of a candidate. If it is -1, each hit has `score`. */
  readonly scoreAt: number;
  readonly score: number | null;
  /** Returns further members of a hit. */
  readonly detailsOf?: ((hit: Candidate, document: FoundDocument) => object) | undefined;
}

/** @throws RequestError if the hits are too large */
export function hitsOf(
  candidates: readonly Candidate[],
  request: ShardRequest,
  options: HitOptions,
): Hit[] {
  const { mapping, detailsOf } = options;
  const { includesSources, hitsBytesMax = Infinity } = request;
  const reader = new HitReader(candidates, request);
  const parts = [...new Set(candidates.map(({ part }) => part))];
  const ignoring = new Set(parts.filter(({ fields }) => fields.mayIgnoreValues()));
  const ignoredIn = ignoredFieldsFinder(mapping);
  const hits: Hit[] = [];
  let [sourcesBytes, keysBytes] = [0, 0];
  for (const candidate of candidates) {
    const { part } = candidate;
    part.checkTime();
    const { id, sequence, term, version, body: stored } = reader.documentOf(candidate);
    const body = assertDefined(stored, "a search finds no marker");
    const details = detailsOf && textOfDetails(detailsOf(candidate, { id, sequence, body }));
    if (details !== undefined) sourcesBytes += Buffer.byteLength(details);
    if (includesSources) sourcesBytes += body.length;
    if (sourcesBytes > hitsBytesMax) break;
    const { score, sort } = placeOf(candidate, options);
    keysBytes += bytesOf(sort);
    if (Math.max(sourcesBytes, keysBytes) > resultBytesMax) throw tooLarge();
    const { source, rawSource } = reader.sourceOf(body);
    const hit = { id, sequence, term, version, score, sort, source, rawSource, details };
    const ignored = ignoring.has(part) ? ignoredIn(parsedSourceOf(body)) : [];
    hits.push(ignored.length === 0 ? hit : { ...hit, ignored });
  }
  return hits;
}

/** Reads no document. @throws RequestError if the sort values are too large */
export function briefHitsOf(candidates: readonly Candidate[], options: HitOptions): Hit[] {
  let keysBytes = 0;
  return candidates.map((candidate) => {
    const { score, sort } = placeOf(candidate, options);
    if ((keysBytes += bytesOf(sort)) > resultBytesMax) throw tooLarge();
    const sequence = candidate.part.marked.segment.numberAt(candidate.slot);
    return { id: "", sequence, term: 0, version: 0, score, sort };
  });
}

/** Also finds replaced documents. Returns undefined if a rebuild has dropped one. */
export function candidatesWith(
  parts: readonly Part[],
  numbers: readonly number[],
): Candidate[] | undefined {
  const candidates: Candidate[] = [];
  for (const number of numbers) {
    const part = parts.findLast(({ marked }) => marked.segment.facts.firstNumber <= number);
    const slot = part?.marked.segment.slotOf(number);
    if (part === undefined || slot === undefined) return undefined;
    candidates.push(new Candidate(part, slot, [], []));
  }
  return candidates;
}

function placeOf(
  candidate: Candidate,
  { keys, scoreAt, score }: HitOptions,
): Pick<Hit, "score" | "sort"> {
  return {
    score: scoreAt < 0 ? score : shortFloatOf(Number(numberOfKey(candidate.keyAt(scoreAt) ?? ""))),
    sort: keys.map((key, at) => sortValueOf(key, candidate.keyAt(at))),
  };
}

function bytesOf(sort: Hit["sort"]): number {
  return sort.reduce<number>(
    (sum, value) => sum + (typeof value === "string" ? value.length : 0),
    0,
  );
}

function textOfDetails(details: object): string | undefined {
  const text = JSON.stringify(details);
  return text === "{}" ? undefined : text;
}
