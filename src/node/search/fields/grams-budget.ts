/**
 * Limits the n-grams of one document, which can be many times as large as its source. The words of
 * other analyzers that multiply a text, such as shingles, count as n-grams.
 */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { invalidValue, type RequestError } from "../request-error.js";
import type { Analyzer } from "../words/analyzers.js";
import { gramsPerTextMax, gramUnitsPerTextMax } from "../words/limits.js";
import type { Rule } from "./rule.js";
import { isScalar } from "./scalars.js";

/** An analyzer omits n-grams only after it has exceeded one of these limits. */
const countMax = gramsPerTextMax - 1;
const lengthMax = gramUnitsPerTextMax / 2;

interface SourceSize {
  valuesCount: number;
  length: number;
}

const noOutput = { count: 0, length: 0 };
const sizes = new WeakMap<JsonObject, SourceSize>();

/**
 * True if a guessed field indexes this value. A value gets an equal share of the limits, or its
 * share of the text in the source if that is larger. So all values get at most twice the limits,
 * and no column depends on the rules of another field. This is part of the disk format.
 */
export function fitsGramsShare(analyzer: Analyzer, text: string, source: JsonObject): boolean {
  const size = sizes.get(source) ?? measure(source, { valuesCount: 0, length: 0 });
  sizes.set(source, size);
  const share = Math.max(1 / size.valuesCount, text.length / Math.max(1, size.length));
  const { count, length } = analyzer.sizeOf?.(text) ?? noOutput;
  return count <= share * countMax && length <= share * lengthMax;
}

function measure(value: unknown, size: SourceSize): SourceSize {
  if (isScalar(value)) {
    size.valuesCount++;
    size.length += String(value).length;
  } else if (Array.isArray(value) || isJsonObject(value)) {
    for (const inner of Object.values(value)) measure(inner, size);
  }
  return size;
}

export class GramsBudget {
  problem: RequestError | undefined;
  #count = 0;
  #length = 0;

  reset(): void {
    this.problem = undefined;
    this.#count = 0;
    this.#length = 0;
  }

  spend({ name, analyzers, multiFields }: Rule, value: unknown): void {
    for (const inner of multiFields) this.spend(inner, value);
    if (this.problem !== undefined || analyzers?.index.makesGrams !== true || !isScalar(value))
      return;
    const { count, length } = analyzers.index.sizeOf?.(String(value)) ?? noOutput;
    this.#count += count;
    this.#length += length;
    if (this.#count <= countMax && this.#length <= lengthMax) return;
    this.problem = invalidValue(
      `with field [${name}], the document exceeds ${countMax} n-grams or ${lengthMax} characters in n-grams; ` +
        "shingles, paths, repeated keywords and replacements count too; use a shorter text or a lower [max_gram]",
    );
  }
}
