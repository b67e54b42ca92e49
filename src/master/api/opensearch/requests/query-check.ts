/**
 * Checks that the filter of an alias is a valid query, and reports the same errors as OpenSearch.
 * Coordination nodes, which run searches, would reject every search in an alias with an invalid
 * filter.
 */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { parseJsonSteps } from "../../../../common/base/exact-number.js";
import { findJsonFault } from "../../../../common/base/json-fault.js";
import type { Steps } from "../../../../common/base/steps.js";
import { limits } from "../../../../common/model/limits.js";
import { words } from "../../../state/mappings/field-types.js";
import { type MappingTree, typeOf } from "../../../state/mappings/mapping.js";
import { fieldAt } from "../../../state/mappings/requested-mapping.js";
import { shown } from "../../rest/body.js";
import { illegalArgument, RestError, type ErrorCause } from "../../../../common/rest/errors.js";
import {
  failureBecauseOf,
  type Fields,
  flagField,
  parseFailure,
  parseObject,
  textOrNumberField,
} from "./object-parser.js";

const queryNames: ReadonlySet<string> = new Set(
  `bool boosting combined_fields common constant_score dis_max distance_feature exists
    field_masking_span function_score fuzzy geo_bounding_box geo_distance geo_polygon geo_shape
    has_child has_parent hybrid ids intervals knn match match_all match_bool_prefix match_none
    match_phrase match_phrase_prefix more_like_this multi_match nested neural neural_sparse
    parent_id percolate prefix query_string range rank_feature regexp script script_score
    simple_query_string span_containing span_first span_gap span_multi span_near span_not span_or
    span_term span_within template term terms terms_set wildcard wrapper xy_shape`.split(/\s+/),
);

/** Allowed parameters, by query name, of queries like `{"term": {"user": {"value": "kim"}}}`. */
const fieldQueryOptions: Readonly<Record<string, readonly string[] | undefined>> = {
  fuzzy: words("value fuzziness prefix_length max_expansions transpositions rewrite"),
  match: words(
    "query operator minimum_should_match fuzziness prefix_length max_expansions analyzer lenient " +
      "zero_terms_query fuzzy_transpositions fuzzy_rewrite auto_generate_synonyms_phrase_query " +
      "cutoff_frequency",
  ),
  prefix: words("value rewrite case_insensitive"),
  range: words("from to include_lower include_upper gt gte lt lte format time_zone relation"),
  regexp: words("value flags flags_value max_determinized_states rewrite case_insensitive"),
  term: words("value case_insensitive"),
  wildcard: words("value wildcard rewrite case_insensitive"),
};

const requiredKeyByQuery: Readonly<Record<string, string | undefined>> = {
  boosting: "positive",
  constant_score: "filter",
  dis_max: "queries",
  exists: "field",
  multi_match: "query",
  query_string: "query",
  simple_query_string: "query",
};

const subqueryKeys: Readonly<Record<string, readonly string[] | undefined>> = {
  boosting: ["positive", "negative"],
  constant_score: ["filter"],
  dis_max: ["queries"],
  function_score: ["query"],
  has_child: ["query"],
  has_parent: ["query"],
  nested: ["query"],
  script_score: ["query"],
};

/**
 * Checks the filter of an alias, which is JSON text, or empty for no filter. `mapping` returns the
 * mapping of the index to which the filter applies.
 *
 * @throws RestError if the filter of this alias is not a valid query
 */
export function* requireFilter(
  alias: string,
  filter: string,
  mapping: () => MappingTree,
): Steps<void> {
  if (filter === "") return;
  try {
    const query = yield* queryOf(filter);
    new QueryCheck(filter).check(query);
    yield;
    if (filter.includes('"nested"')) requireNestedFields(query, mapping());
  } catch (thrown) {
    const what = `failed to parse filter for alias [${alias}]`;
    throw failureBecauseOf("illegal_argument_exception", what, thrown);
  }
}

function* queryOf(filter: string): Steps<JsonObject> {
  const fault = findJsonFault(filter, limits.jsonDepthMax);
  yield;
  const query = fault === undefined ? yield* parseJsonSteps(filter) : undefined;
  if (isJsonObject(query)) return query;
  throw illegalArgument(`a filter must be a query as a JSON object, not ${shown(filter)}`);
}

class QueryCheck {
  readonly #text: string;
  readonly #boolFields: Fields;

  constructor(text: string) {
    this.#text = text;
    const clauses = {
      kinds: ["object", "list"],
      parse: (given: unknown): void => {
        for (const one of [given].flat()) this.check(one);
      },
    } as const;
    this.#boolFields = {
      must: clauses,
      must_not: clauses,
      mustNot: clauses,
      should: clauses,
      filter: clauses,
      minimum_should_match: textOrNumberField,
      adjust_pure_negative: flagField,
      boost: textOrNumberField,
      _name: textOrNumberField,
    };
  }

  check(query: unknown): void {
    const [first, second] = isJsonObject(query) ? Object.entries(query) : [];
    if (first === undefined) {
      throw illegalArgument(`query malformed, empty clause found: ${shown(query)}`);
    }
    const [name, body] = first;
    if (!isJsonObject(body)) {
      throw this.#parsingError(
        name,
        `[${name}] query malformed: it must be an object, not ${shown(body)}`,
      );
    }
    if (!queryNames.has(name)) {
      const cause = { type: "named_object_not_found_exception", reason: `unknown field [${name}]` };
      throw this.#parsingError(name, `unknown query [${name}]`, cause);
    }
    this.#checkBody(name, body);
    if (second === undefined) return;
    const text = `[${name}] malformed query: [${second[0]}] must be a separate query; combine both in [bool]`;
    throw this.#parsingError(second[0], text);
  }

  #checkBody(name: string, body: JsonObject): void {
    const parameters = fieldQueryOptions[name];
    if (parameters !== undefined) this.#checkField(name, body, parameters);
    for (const key of subqueryKeys[name] ?? []) {
      for (const one of [body[key] ?? []].flat()) this.check(one);
    }
    switch (name) {
      case "bool":
        parseObject("bool", body, this.#boolFields);
        break;
      case "match_all":
      case "match_none":
        this.#requireKnown(name, body, ["boost", "_name"]);
        break;
      case "exists":
        this.#requireKnown(name, body, ["field", "boost", "_name"]);
        break;
      case "terms":
        this.#checkTerms(body);
        break;
      case "nested":
        this.#checkNested(body);
        break;
      default:
        break;
    }
    const key = requiredKeyByQuery[name];
    if (key === undefined || body[key] !== undefined) return;
    throw this.#parsingError(name, `[${name}] must be provided with [${key}]`);
  }

  #checkField(name: string, body: JsonObject, parameters: readonly string[]): void {
    const [first, second] = Object.entries(body);
    if (first === undefined) {
      const text = `[${name}] must be provided with a field`;
      throw name === "match" ? this.#parsingError(name, text) : illegalArgument(text);
    }
    const [field, value] = first;
    if (second !== undefined) {
      const text = `[${name}] query doesn't support multiple fields, found [${field}] and [${second[0]}]`;
      throw this.#parsingError(second[0], text);
    }
    if (isJsonObject(value)) this.#requireKnown(name, value, [...parameters, "boost", "_name"]);
    else if (value === null) throw illegalArgument(`[${name}] has no value for field [${field}]`);
    else if (Array.isArray(value)) {
      throw this.#parsingError(
        field,
        `[${name}] query does not support array of values; use [terms]`,
      );
    } else if (name === "range") {
      throw this.#parsingError(
        field,
        `[range] query does not support [${field}]; use [gte] or [lt]`,
      );
    }
  }

  #checkTerms(body: JsonObject): void {
    const options = ["boost", "_name", "value_type"];
    const [first, second] = Object.entries(body).filter(([key]) => !options.includes(key));
    if (first === undefined) {
      throw this.#parsingError(
        "terms",
        "[terms] query requires a field name, followed by a list of terms",
      );
    }
    const [field, value] = first;
    if (!Array.isArray(value) && !isJsonObject(value)) {
      throw this.#parsingError(
        field,
        `[terms] query does not support [${field}]: its terms must be a list`,
      );
    }
    if (second === undefined) return;
    throw this.#parsingError(second[0], "[terms] query does not support multiple fields");
  }

  #checkNested(body: JsonObject): void {
    if (typeof body["path"] !== "string") throw illegalArgument("[nested] requires 'path' field");
    if (body["query"] === undefined) throw illegalArgument("[nested] requires 'query' field");
  }

  #requireKnown(name: string, fields: JsonObject, known: readonly string[]): void {
    const unknown = Object.keys(fields).find((key) => !known.includes(key));
    if (unknown === undefined) return;
    const text = `[${name}] query does not support [${unknown}]; use [${known.join(", ")}]`;
    // Only the errors of `match_all` and `match_none` have a `caused_by`.
    if (!name.startsWith("match_")) throw this.#parsingError(unknown, text);
    const { type, message: reason } = parseFailure(text);
    throw this.#parsingError(unknown, text, { type, reason });
  }

  /** The error has the position of `key` in the compact JSON of the filter, as in OpenSearch. */
  #parsingError(key: string, reason: string, cause?: ErrorCause): RestError {
    const column = this.#text.indexOf(`${JSON.stringify(key)}:`) + 1;
    const position = { line: 1, col: column };
    const details = cause === undefined ? position : { ...position, caused_by: cause };
    return new RestError(400, "parsing_exception", reason, details);
  }
}

function subqueriesOf(name: string, body: JsonObject): readonly JsonObject[] {
  const keys =
    name === "bool" ? ["must", "filter", "should", "must_not", "mustNot"] : subqueryKeys[name];
  return (keys ?? []).flatMap((key) => [body[key] ?? []].flat() as JsonObject[]);
}

function requireNestedFields(query: JsonObject, mapping: MappingTree): void {
  // If a query cannot match, OpenSearch does not check its nested paths.
  if (cannotMatch(query, mapping)) return;
  for (const [name, body] of Object.entries(query) as [string, JsonObject][]) {
    if (name === "nested") requireNested(body, mapping);
    for (const part of subqueriesOf(name, body)) requireNestedFields(part, mapping);
  }
}

function requireNested(query: JsonObject, mapping: MappingTree): void {
  const { path, ignore_unmapped: isLenient } = query as {
    readonly path: string;
    readonly ignore_unmapped?: unknown;
  };
  const field = fieldAt(mapping, path.split("."));
  if (String(isLenient) === "true" || (field !== undefined && typeOf(field) === "nested")) return;
  const text = `[nested] failed to find nested object under path [${path}]; add it to the mapping`;
  throw new RestError(400, "illegal_state_exception", text);
}

/** True if the query cannot match a document, because it requires a field that does not exist. */
function cannotMatch(query: JsonObject, mapping: MappingTree): boolean {
  const [name = "", body] = (Object.entries(query) as [string, JsonObject][])[0] ?? [];
  if (name === "bool") {
    const required = [body?.["must"] ?? [], body?.["filter"] ?? []].flat() as JsonObject[];
    return required.some((one) => cannotMatch(one, mapping));
  }
  const isUnmapped = (path: string): boolean => fieldAt(mapping, path.split(".")) === undefined;
  if (name === "exists") return isUnmapped(String(body?.["field"]));
  const [field = ""] = Object.keys(body ?? {});
  const isFieldQuery =
    name === "terms" || (name !== "match" && fieldQueryOptions[name] !== undefined);
  return isFieldQuery && isUnmapped(field);
}
