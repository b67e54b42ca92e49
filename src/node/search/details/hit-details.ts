/** Computes the `fields` and the `highlight` of the hits of one shard. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { runToEnd } from "../../../common/base/steps.js";
import { parsedSourceOf } from "../blocks/body.js";
import type { Clause } from "../queries/leaves.js";
import type { DetailsRequest } from "../queries/messages.js";
import { listOf } from "../queries/syntax.js";
import type { QueryContext } from "../queries/targets.js";
import { DetailsBudget } from "./details-budget.js";
import { highlightedFieldsOf } from "./highlight-options.js";
import { highlightsOf } from "./highlights.js";
import { fieldsOf, type HitDocument, requestedFieldsOf } from "./hit-fields.js";
import { selectedFields, type SourcePatterns } from "./source-selection.js";
import { SourceValues } from "./source-values.js";

/**
 * The fields can contain an `ExactNumber`. All calls of the result share one limit of their size.
 *
 * @throws RequestError, also from the returned function
 */
export function detailsFinderOf(
  request: DetailsRequest,
  clause: Clause,
  context: QueryContext,
  checkTime: () => void,
): (document: HitDocument) => { fields?: JsonObject; highlight?: JsonObject } {
  const requested = requestedFieldsOf(request, context.mapping);
  const highlighted = highlightedFieldsOf(request.highlight, clause, context);
  const hasHighlights = highlighted.some((one) => one.phrases.length + one.noMatchLength > 0);
  if (requested.length === 0 && !hasHighlights) return () => ({});
  const budget = new DetailsBudget(checkTime);
  const source = new SourceValues(
    context.mapping,
    budget,
    requested.length === 0 ? highlighted : undefined,
  );
  // As in OpenSearch, `fields` has only what `_source` can have.
  const patterns = patternsOf(context.mapping.rules.mapping);
  const limited = patterns ? requested.filter(({ option }) => option === "fields") : [];
  const unlimited = requested.filter((field) => !limited.includes(field));
  return (document) => {
    const whole = parsedSourceOf(document.body);
    source.read(whole);
    const fields = fieldsOf(unlimited, document, source, budget);
    const highlight = highlightsOf(highlighted, source, budget);
    if (patterns !== undefined && limited.length > 0) {
      source.read(runToEnd(selectedFields(whole, patterns)));
      for (const [name, values] of fieldsOf(limited, document, source, budget))
        fields.set(name, values);
    }
    return {
      ...(fields.size > 0 && { fields: Object.fromEntries(fields) }),
      ...(highlight.size > 0 && { highlight: Object.fromEntries(highlight) }),
    };
  };
}

function patternsOf({ _source: source }: JsonObject): SourcePatterns | undefined {
  if (!isJsonObject(source)) return undefined;
  const [includes, excludes] = [listOf(source["includes"]), listOf(source["excludes"])];
  if (includes.length + excludes.length === 0) return undefined;
  return { includes: includes.map(String), excludes: excludes.map(String) };
}
