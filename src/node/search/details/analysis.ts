/** Shows the words that an analyzer finds in a text, for `_analyze`. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import type { Steps } from "../../../common/base/steps.js";
import { defaultText } from "../fields/guesses.js";
import type { Mapping } from "../fields/mapping.js";
import { type Rule, textOf } from "../fields/rule.js";
import { choiceOf, listOf, optionsOf, scalarOf } from "../queries/syntax.js";
import { invalidValue, preview } from "../request-error.js";
import { type Analyzer, Analyzers } from "../words/analyzers.js";
import { gramsPerTextMax, gramUnitsPerTextMax, wordLengthDefault } from "../words/limits.js";
import {
  analyzedFiltersMax,
  analyzedWordsLengthMax,
  analyzedWordsMax,
  indexLimitOf,
} from "./limits.js";
import { mappedRuleOf } from "./source-values.js";

/** The name or the definition of a part of an analyzer. */
type Part = readonly [kind: "char_filter" | "tokenizer" | "filter", given: unknown];

/** An analyzer, or the parts of an analyzer up to the named one. */
interface Stage {
  readonly name: string;
  readonly isCharFilter?: boolean;
  readonly analyzer: Omit<Analyzer, "signature">;
}

const keys = "text analyzer field normalizer tokenizer filter char_filter explain".split(" ");

/** The types of the words of the standard tokenizer. The first match counts. */
const wordTypes = Object.entries({
  "<NUM>": /^[\p{Nd}\p{P}]+$/u,
  "<IDEOGRAPHIC>": /^\p{sc=Han}/u,
  "<HIRAGANA>": /^\p{sc=Hiragana}/u,
  "<KATAKANA>": /^\p{scx=Katakana}+$/u,
  "<HANGUL>": /^\p{sc=Hangul}+$/u,
  "<SOUTHEAST_ASIAN>": /^[\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}]/u,
  "<EMOJI>": /[\p{Extended_Pictographic}\p{Regional_Indicator}]/u,
});

/** Returns the body of the response. @throws RequestError */
export function* analysisOf(given: JsonObject, mapping: Mapping): Steps<JsonObject> {
  const request = optionsOf("_analyze", given, keys);
  const texts = listOf(request["text"]).map((text) => String(scalarOf("text", text)));
  const explain = choiceOf("explain", preview(request["explain"] ?? false), ["false", "true"]);
  const parts = partsOf(request);
  const stages = parts.length > 0 ? customStages(parts, mapping) : [namedStage(request, mapping)];
  const countMax = indexLimitOf(mapping.rules.settings, "index.analyze.max_token_count");
  const results: JsonObject[] = [];
  const charfilters: JsonObject[] = [];
  // Each stage runs also without `explain`, so that no filter receives too many words.
  for (const { name, analyzer, isCharFilter = false } of stages) {
    if (isCharFilter) charfilters.push({ name, filtered_text: filteredTexts(texts, analyzer) });
    else results.push({ name, tokens: tokensOf(texts, analyzer, countMax) });
    yield;
  }
  if (explain === "false") return { tokens: results.at(-1)?.["tokens"] };
  const [first, ...tokenfilters] = results;
  if (parts.length === 0) return { detail: { custom_analyzer: false, analyzer: first } };
  return { detail: { custom_analyzer: true, charfilters, tokenizer: first, tokenfilters } };
}

/** Returns the parts in the order of their use, if the request has any. */
function partsOf(request: JsonObject): Part[] {
  const listed = (kind: Part[0]): Part[] => {
    const list = listOf(request[kind]);
    if (list.length <= analyzedFiltersMax) return list.map((given) => [kind, given]);
    throw invalidValue(`[${kind}] has more than ${analyzedFiltersMax} filters; use fewer`);
  };
  const tokenizer: Part = ["tokenizer", request["tokenizer"] ?? "keyword"];
  const parts = [...listed("char_filter"), tokenizer, ...listed("filter")];
  if (request["tokenizer"] === undefined && parts.length === 1) return [];
  const named = ["analyzer", "normalizer", "field"].find((key) => key in request);
  if (named === undefined) return parts;
  throw invalidValue(
    `[${named}] excludes [tokenizer] and [filter], and also [char_filter]; remove one of them`,
  );
}

function* customStages(parts: readonly Part[], mapping: Mapping): Generator<Stage> {
  const prefix = "index.analysis.analyzer._request";
  const settings: Record<string, string> = {
    ...mapping.rules.settings,
    [`${prefix}.tokenizer`]: "keyword",
  };
  const names: Record<Part[0], string[]> = { char_filter: [], tokenizer: [], filter: [] };
  for (const [at, [kind, part]] of parts.entries()) {
    const name = isJsonObject(part) ? `_${at}` : String(scalarOf(kind, part));
    for (const [key, value] of Object.entries(isJsonObject(part) ? part : {})) {
      const text = textOf(value) ?? JSON.stringify(listOf(value).map(textOf));
      settings[`index.analysis.${kind}.${name}.${key}`] = text;
    }
    names[kind].push(name);
    settings[`${prefix}.${kind}`] = kind === "tokenizer" ? name : JSON.stringify(names[kind]);
    const analyzer = new Analyzers(settings).analyzer("_request");
    if ("problem" in analyzer) throw unsupported(analyzer.problem);
    const shown = isJsonObject(part) ? `__anonymous__${preview(part["type"])}` : name;
    yield { name: shown, analyzer, isCharFilter: kind === "char_filter" };
  }
}

function filteredTexts(texts: string[], { filterText }: Stage["analyzer"]): string[] {
  let length = 0;
  return texts.map((given) => {
    const text = filterText?.(given) ?? given;
    length += text.length;
    requireFewWords(0, length, 0);
    return text;
  });
}

function namedStage(request: JsonObject, mapping: Mapping): Stage {
  const { name: field, kind, json, problem, analyzers, normalizer } = ruleFor(request, mapping);
  if (problem !== undefined) throw unsupported(problem);
  const name = textOf(json["analyzer"] ?? json["normalizer"]) ?? "default";
  if (analyzers !== undefined) {
    const positionGap = Number(json["position_increment_gap"] ?? analyzers.index.positionGap);
    return { name, analyzer: { ...analyzers.index, positionGap } };
  }
  if (kind !== "keyword") {
    throw invalidValue(`field [${field}] has no analyzer; use a text or keyword field`);
  }
  const analyze: Analyzer["analyze"] = (text, onWord) => {
    onWord(normalizer?.normalize(text) ?? text, 0, 0, text.length);
    return 1;
  };
  return { name, analyzer: { analyze, positionGap: 0 } };
}

function ruleFor({ analyzer, normalizer, field = "" }: JsonObject, mapping: Mapping): Rule {
  if (analyzer !== undefined) {
    return mapping.guessedRule("", { type: "text", analyzer: scalarOf("analyzer", analyzer) });
  }
  if (normalizer !== undefined) {
    const json = { type: "keyword", normalizer: scalarOf("normalizer", normalizer) };
    return mapping.guessedRule("", json);
  }
  const name = String(scalarOf("field", field));
  return mappedRuleOf(name, mapping) ?? mapping.guessedRule(name, defaultText);
}

function unsupported(problem: string): Error {
  return invalidValue(`[_analyze] does not support ${problem}; check its name and its options`);
}

function tokensOf(texts: string[], analyzer: Stage["analyzer"], countMax: number): JsonObject[] {
  const tokens: JsonObject[] = [];
  let [offset, firstPosition, length] = [0, 0, 0];
  requireSmallOutput(texts, analyzer);
  for (const text of texts) {
    const positionsCount = analyzer.analyze(text, (token, position, start, end) => {
      length += token.length;
      requireFewWords(tokens.length + 1, length, countMax);
      const original = analyzer.filterText === undefined ? text.slice(start, end) : token;
      tokens.push({
        token,
        start_offset: offset + start,
        end_offset: offset + end,
        type: analyzer.hasStandardWords === true ? typeOf(original) : "word",
        position: firstPosition + position,
      });
    });
    offset += text.length + 1;
    firstPosition += positionsCount + analyzer.positionGap;
  }
  return tokens;
}

/** A filter can remove most words of a named analyzer, so the result alone does not limit the work. */
function requireSmallOutput(texts: string[], { makesGrams, sizeOf }: Stage["analyzer"]): void {
  if (makesGrams !== true || sizeOf === undefined || texts.length === 1) return;
  let [count, length] = [0, 0];
  for (const text of texts) {
    const size = sizeOf(text);
    count += size.count;
    length += size.length;
    if (count > gramsPerTextMax || length > gramUnitsPerTextMax) {
      throw invalidValue(
        "the analyzer creates too many words for these texts; use a shorter [text]",
      );
    }
  }
}

function typeOf(word: string): string {
  const start = word.slice(0, wordLengthDefault);
  return wordTypes.find(([, expression]) => expression.test(start))?.[0] ?? "<ALPHANUM>";
}

function requireFewWords(count: number, length: number, countMax: number): void {
  if (count > countMax) {
    throw invalidValue(
      "The number of tokens produced by calling _analyze has exceeded the allowed maximum of " +
        `[${countMax}]. This limit can be set by changing the [index.analyze.max_token_count] ` +
        "index level setting.",
    );
  }
  if (count <= analyzedWordsMax && length <= analyzedWordsLengthMax) return;
  throw invalidValue(
    `the result has more than ${analyzedWordsMax} words or ${analyzedWordsLengthMax} ` +
      "characters; use a shorter [text]",
  );
}
