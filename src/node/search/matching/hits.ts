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
import type { Candidate } from "./top-hits.js";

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
  { mapping, keys, scoreAt, score: sharedScore, detailsOf }: HitOptions,
): Hit[] {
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
    const sort = keys.map((key, at) =>
      key.by === "_doc" ? sequence : sortValueOf(key, candidate.keyAt(at)),
    );
    for (const value of sort) if (typeof value === "string") keysBytes += value.length;
    if (Math.max(sourcesBytes, keysBytes) > resultBytesMax) throw tooLarge();
    const score =
      scoreAt < 0 ? sharedScore : shortFloatOf(Number(numberOfKey(candidate.keyAt(scoreAt) ?? "")));
    const { source, rawSource } = reader.sourceOf(body);
    const hit = { id, sequence, term, version, score, sort, source, rawSource, details };
    const ignored = ignoring.has(part) ? ignoredIn(parsedSourceOf(body)) : [];
    hits.push(ignored.length === 0 ? hit : { ...hit, ignored });
  }
  return hits;
}

function textOfDetails(details: object): string | undefined {
  const text = JSON.stringify(details);
  return text === "{}" ? undefined : text;
}
