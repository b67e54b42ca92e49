/** Computes the `fields` and the `highlight` of the hits of one shard. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { parsedSourceOf } from "../blocks/body.js";
import type { Clause } from "../queries/leaves.js";
import type { DetailsRequest } from "../queries/messages.js";
import type { QueryContext } from "../queries/targets.js";
import { DetailsBudget } from "./details-budget.js";
import { highlightedFieldsOf } from "./highlight-options.js";
import { highlightsOf } from "./highlights.js";
import { fieldsOf, type HitDocument, requestedFieldsOf } from "./hit-fields.js";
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
  return (document) => {
    source.read(parsedSourceOf(document.body));
    const fields = fieldsOf(requested, document, source, budget);
    const highlight = highlightsOf(highlighted, source, budget);
    return {
      ...(fields.size > 0 && { fields: Object.fromEntries(fields) }),
      ...(highlight.size > 0 && { highlight: Object.fromEntries(highlight) }),
    };
  };
}
