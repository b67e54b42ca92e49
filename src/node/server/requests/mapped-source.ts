/**
 * Applies `_source.includes` and `_source.excludes` of a mapping. Only responses to clients use
 * this, so everything that copies or changes a document has its whole source.
 */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { parseJsonSteps } from "../../../common/base/exact-number.js";
import { jsonTextSteps } from "../../../common/base/large-json.js";
import type { Steps } from "../../../common/base/steps.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import { selectedFields, type SourcePatterns } from "../../search/details/source-selection.js";
import { largeTextLength } from "../limits.js";

/** Takes and returns JSON. */
type Selector = (source: string) => Steps<string>;

export function selectorOf(patterns: SourcePatterns): Selector {
  return function* (source) {
    const fields = yield* selectedFields((yield* parseJsonSteps(source)) as JsonObject, patterns);
    return source.length > largeTextLength ? yield* jsonTextSteps(fields) : JSON.stringify(fields);
  };
}

export function* visibleSourceOf(source: string, { sourceFilter }: IndexView): Steps<string> {
  return sourceFilter === undefined ? source : yield* selectorOf(sourceFilter)(source);
}

/** Returns the same filter unless the mapping has one, too. */
export function withMappedFilter<Absent extends false | undefined>(
  filter: Selector | Absent,
  index: IndexView | undefined,
): Selector | Absent {
  if (typeof filter !== "function" || index?.sourceFilter === undefined) return filter;
  return function* (source) {
    return yield* filter(yield* visibleSourceOf(source, index));
  };
}
