/** The write that each kind of change by query sends for a hit. */
import { assertDefined } from "../../../common/base/assert.js";
import type { Steps } from "../../../common/base/steps.js";
import type { ExternalVersion } from "../../library/documents.js";
import type { FoundHit } from "../requests/best-hits.js";
import type { Write } from "../requests/writes.js";

export type Effect =
  | { readonly kind: "delete" }
  | { readonly kind: "update" }
  | {
      readonly kind: "copy";
      /** An index, an alias or a data stream. */
      readonly destination: string;
      readonly action: "index" | "create";
      /** If set, each copy gets the version of its original. */
      readonly versionType?: ExternalVersion["type"] | undefined;
      /** Takes and returns JSON. */
      readonly filter?: ((source: string) => Steps<string>) | undefined;
    };

/** @param target The index or data stream of the copies. */
export function* writesOf(
  hits: readonly FoundHit[],
  effect: Effect,
  target: string | undefined,
): Steps<Write[]> {
  const writes: Write[] = [];
  for (const hit of hits) {
    writes.push(yield* writeOf(hit, effect, target ?? hit.indexName));
    yield;
  }
  return writes;
}

function* writeOf(hit: FoundHit, effect: Effect, index: string): Steps<Write> {
  const { id, sequence, term } = hit;
  const expected = { sequence, term };
  if (effect.kind === "delete") return { action: "delete", index, id, expected };
  const text = assertDefined(hit.source, "the scroll returns sources");
  if (effect.kind === "update") {
    return { action: "index", index, id, source: Buffer.from(text), expected };
  }
  const selected = effect.filter === undefined ? text : yield* effect.filter(text);
  const { action, versionType: type } = effect;
  const version = type && { version: { type, value: hit.version } };
  return { action, index, id, source: Buffer.from(selected), ...version };
}
