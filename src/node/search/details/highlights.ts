/** Selects the best fragments of the fields of a hit, and puts tags around their matches. */
import { textOfKey } from "../fields/keys.js";
import { type Rule, textOf } from "../fields/rule.js";
import { invalidValue } from "../request-error.js";
import type { DetailsBudget } from "./details-budget.js";
import { beginningOf, type Fragment, fragmentsOf } from "./fragments.js";
import type { HighlightedField } from "./highlight-options.js";
import { marksOf } from "./marks.js";
import type { FieldValue, SourceValues } from "./source-values.js";

interface Passage extends Fragment {
  /** The whole value. */
  readonly text: string;
  /** Total length of the earlier values of the field. */
  readonly offset: number;
}

/** Parameters of BM25, with which the fragments of a field compete like documents. */
const [saturation, lengthWeight, usualLength] = [1.2, 0.75, 87];

const entities: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "'": "&#x27;",
  "/": "&#x2F;",
};

/** @throws RequestError */
export function highlightsOf(
  fields: readonly HighlightedField[],
  source: SourceValues,
  budget: DetailsBudget,
): Map<string, string[]> {
  const highlights = new Map<string, string[]>();
  for (const field of fields) {
    for (const [name, values] of source.select(field)) {
      const texts = values.filter(({ rule }) => rule.kind === "text" || rule.kind === "keyword");
      const tagged = passagesOf(texts, field, budget).map((one) => withTags(one, field, budget));
      // The last entry that matches a field decides.
      if (tagged.length > 0) highlights.set(name, tagged);
      else highlights.delete(name);
    }
  }
  return highlights;
}

function passagesOf(
  values: FieldValue[],
  field: HighlightedField,
  budget: DetailsBudget,
): Passage[] {
  const passages: Passage[] = [];
  let offset = 0;
  for (const value of values) {
    const text = shownTextOf(value, field);
    for (const fragment of matchingFragmentsOf({ text, offset }, value.rule, field, budget)) {
      passages.push({ ...fragment, text, offset });
    }
    offset += text.length + 1;
  }
  if (passages.length > 0) return bestOf(passages, offset - 1, field);
  const first = values.find(({ key }) => key !== "");
  if (first === undefined || field.noMatchLength === 0) return [];
  const text = shownTextOf(first, field);
  return [{ ...beginningOf(text, field.noMatchLength), text, offset: 0 }];
}

function shownTextOf({ rule, key }: FieldValue, field: HighlightedField): string {
  if (rule.kind === "keyword") return textOfKey(key);
  return field.type === "plain" ? key.slice(0, field.analyzedLength) : key;
}

function matchingFragmentsOf(
  { text, offset }: Pick<Passage, "text" | "offset">,
  rule: Rule,
  field: HighlightedField,
  budget: DetailsBudget,
): Fragment[] {
  const phrases = field.phrases.filter(
    ({ column, standsFor }) =>
      !field.requiresFieldMatch || (standsFor?.(rule) ?? column.name === rule.name),
  );
  if (phrases.length === 0) return [];
  requireShort(offset + text.length, rule, field);
  const startMax = field.analyzedLength - offset;
  const marks = marksOf({ text, rule, startMax }, phrases, budget);
  if (marks.length === 0) return [];
  const isWhole = field.fragmentsCount === 0 || rule.kind === "keyword";
  return isWhole ? [{ start: 0, end: text.length, marks }] : fragmentsOf(text, marks, field);
}

/** As in OpenSearch, the limit does not apply to a field whose mapping has offsets. */
function requireShort(length: number, { name, json }: Rule, field: HighlightedField): void {
  if (Math.min(length, field.analyzedLength) <= field.analyzedLengthMax) return;
  const options = [json["index_options"], json["term_vector"]];
  if (field.type !== "plain" && options.some((one) => textOf(one)?.includes("offsets"))) return;
  throw invalidValue(
    `cannot highlight field [${name}]: it has more than ${field.analyzedLengthMax} characters; ` +
      "set [max_analyzer_offset], or raise [index.highlight.max_analyzed_offset]",
  );
}

/** Prefers rare words, short fragments, and the start of the field. */
function bestOf(passages: Passage[], fieldLength: number, field: HighlightedField): Passage[] {
  if (passages.length === 1) return passages;
  const all = Map.groupBy(
    passages.flatMap(({ marks }) => marks),
    ({ key }) => key,
  );
  const scored = passages.map((passage, at) => {
    const { start, end, marks, offset } = passage;
    const damping = saturation * (1 - lengthWeight + (lengthWeight * (end - start)) / usualLength);
    let sum = 0;
    for (const [key, { length: count }] of Map.groupBy(marks, (mark) => mark.key)) {
      const rarity = (1.5 + fieldLength / usualLength) / (0.5 + (all.get(key)?.length ?? 0));
      sum += (Math.log1p(rarity) * count) / (count + damping);
    }
    return { passage, at, score: sum * (1 + 1 / Math.log(usualLength + offset + start)) };
  });
  scored.sort((one, other) => other.score - one.score);
  const best = field.fragmentsCount === 0 ? scored : scored.slice(0, field.fragmentsCount);
  if (!field.isOrderedByScore) best.sort((one, other) => one.at - other.at);
  return best.map(({ passage }) => passage);
}

function withTags(passage: Passage, field: HighlightedField, budget: DetailsBudget): string {
  const { startTag, endTag, escapesHtml } = field;
  const piece = (start: number, end: number): string => {
    const plain = passage.text.slice(start, end);
    const text = escapesHtml ? plain.replace(/[&<>"'/]/g, (one) => entities[one] ?? "") : plain;
    budget.spend(text.length);
    return text;
  };
  let tagged = "";
  let from = passage.start;
  for (const { start, end } of passage.marks) {
    budget.spend(startTag.length + endTag.length);
    tagged += piece(from, start) + startTag + piece(start, end) + endTag;
    from = end;
  }
  tagged += piece(from, passage.end);
  return field.type === "plain" ? tagged : tagged.trim();
}
