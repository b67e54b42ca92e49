/** Limits the n-grams of one document, which can be many times as large as its source. */
import { invalidValue, type RequestError } from "../request-error.js";
import { gramsPerTextMax, gramUnitsPerTextMax } from "../words/limits.js";
import type { Rule } from "./rule.js";
import { isScalar } from "./scalars.js";

/** An analyzer omits n-grams only after it has exceeded one of these limits. */
const countMax = gramsPerTextMax - 1;
const lengthMax = gramUnitsPerTextMax / 2;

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
    analyzers.index.analyze(String(value), ({ length }) => {
      this.#count++;
      this.#length += length;
    });
    if (this.#count <= countMax && this.#length <= lengthMax) return;
    this.problem = invalidValue(
      `with field [${name}], the document exceeds ${countMax} n-grams or ${lengthMax} characters in n-grams; ` +
        "use a shorter text or a lower [max_gram]",
    );
  }
}
