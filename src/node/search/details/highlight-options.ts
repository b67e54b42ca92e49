/** Parses `highlight`. The options of a field override those beside `fields`. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { ColumnQueries } from "../queries/column-queries.js";
import type { Clause } from "../queries/leaves.js";
import { parseQuery } from "../queries/parse-query.js";
import { choiceOf, listOf, optionsOf, syntaxError, withoutDefaults } from "../queries/syntax.js";
import type { QueryContext } from "../queries/targets.js";
import { preview } from "../request-error.js";
import { type FieldPattern, fieldPatternOf, requireFewFields } from "./field-patterns.js";
import { indexLimitOf, tagLengthMax } from "./limits.js";
import { type Phrase, phrasesOf } from "./marks.js";

export interface HighlightedField extends FieldPattern {
  readonly phrases: readonly Phrase[];
  readonly requiresFieldMatch: boolean;
  readonly type: "unified" | "plain" | "fvh";
  readonly startTag: string;
  readonly endTag: string;
  readonly escapesHtml: boolean;
  readonly boundary: "sentence" | "word";
  /** 0 for whole sentences. */
  readonly fragmentLength: number;
  /** 0 for whole values. */
  readonly fragmentsCount: number;
  readonly isOrderedByScore: boolean;
  readonly noMatchLength: number;
  /** Later words are not highlighted. */
  readonly analyzedLength: number;
  readonly analyzedLengthMax: number;
}

const fieldOptions = `type pre_tags post_tags fragment_size number_of_fragments order no_match_size
  require_field_match highlight_query boundary_scanner max_analyzer_offset force_source`.split(
  /\s+/,
);
const topOptions = [...fieldOptions, "fields", "encoder", "tags_schema"];
const defaults = { fragmenter: "span", phrase_limit: 256, boundary_max_scan: 20 };

/** @throws RequestError */
export function highlightedFieldsOf(
  given: unknown,
  clause: Clause,
  context: QueryContext,
): HighlightedField[] {
  if (given === undefined) return [];
  const common = knownOptionsOf(given, topOptions);
  const entries = listOf(common["fields"]).flatMap((fields) => {
    if (isJsonObject(fields)) return Object.entries(fields);
    throw syntaxError("[highlight.fields] must be an object, or an array of objects");
  });
  requireFewFields("highlight.fields", entries);
  const queries = new ColumnQueries(context);
  const ownPhrasesOf = ({ highlight_query: query }: JsonObject): Phrase[] | undefined =>
    query === undefined ? undefined : phrasesOf(parseQuery(query, queries));
  const phrases = ownPhrasesOf(common) ?? phrasesOf(clause);
  return entries.map(([name, options]) => {
    const own = knownOptionsOf(options, fieldOptions);
    return fieldOf(name, { ...common, ...own }, ownPhrasesOf(own) ?? phrases, context);
  });
}

function knownOptionsOf(given: unknown, allowed: readonly string[]): JsonObject {
  const changed = isJsonObject(given) ? withoutDefaults(given, defaults) : given;
  const options = optionsOf("highlight", changed, allowed);
  if (!("pre_tags" in options) || "post_tags" in options) return options;
  throw syntaxError("[highlight] has [pre_tags] without [post_tags]; set both");
}

function fieldOf(
  name: string,
  options: JsonObject,
  phrases: readonly Phrase[],
  { mapping }: QueryContext,
): HighlightedField {
  const choice = <Word extends string>(key: string, ...words: [Word, ...Word[]]): Word =>
    choiceOf(`highlight.${key}`, key in options ? preview(options[key]) : undefined, words);
  const isStyled = choice("tags_schema", "default", "styled") === "styled";
  // The text always comes from the source.
  choice("force_source", "false", "true");
  return {
    ...fieldPatternOf("highlight.fields", name),
    phrases,
    requiresFieldMatch: choice("require_field_match", "true", "false") === "true",
    type: choice("type", "unified", "plain", "fvh"),
    startTag: tagOf(options, "pre_tags", isStyled ? '<em class="hlt1">' : "<em>"),
    endTag: tagOf(options, "post_tags", "</em>"),
    escapesHtml: choice("encoder", "default", "html") === "html",
    boundary: choice("boundary_scanner", "sentence", "word"),
    fragmentLength: countOf(options, "fragment_size", 100),
    fragmentsCount: countOf(options, "number_of_fragments", 5),
    isOrderedByScore: choice("order", "none", "score") === "score",
    noMatchLength: countOf(options, "no_match_size", 0),
    analyzedLength: countOf(options, "max_analyzer_offset", Infinity),
    analyzedLengthMax: indexLimitOf(mapping.rules.settings, "index.highlight.max_analyzed_offset"),
  };
}

/** Like the default highlighter of OpenSearch, this one uses only the first tag. */
function tagOf(options: JsonObject, key: string, fallback: string): string {
  const [tag] = listOf(options[key] ?? fallback);
  if (typeof tag === "string" && tag.length <= tagLengthMax) return tag;
  throw syntaxError(`[highlight.${key}] needs a string of at most ${tagLengthMax} characters`);
}

function countOf(options: JsonObject, key: string, fallback: number): number {
  const text = preview(options[key] ?? -1);
  if (text === "-1") return fallback;
  if (/^\d{1,10}$/.test(text)) return Number(text);
  throw syntaxError(`[highlight.${key}] must be a whole number, but is [${text}]`);
}
