/**
 * A stand-in is one rule for the values of all paths outside the mapping that get the same guess.
 * So a search in thousands of such paths needs only a few clauses.
 */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { defaultText, type Detected } from "./guesses.js";
import { digestOf } from "./index-rules.js";
import type { Shape } from "./indexers.js";
import type { Mapping } from "./mapping.js";
import { isDate, type Rule } from "./rule.js";

export class StandIns {
  /** For the digits of a path that also has numbers. */
  readonly number: Rule;
  readonly #mapping: Mapping;
  /** By the JSON of their guess. */
  readonly #rules = new Map<string, Rule>();
  /** Without templates, the path does not matter. */
  readonly #byShape = new Map<Shape, readonly Rule[]>();

  constructor(mapping: Mapping) {
    this.#mapping = mapping;
    this.number = this.#ruleOf({ type: "long" });
  }

  /** Returns each stand-in that a call has used. Their names have no dot. */
  get used(): Rule[] {
    return [...this.#rules.values()];
  }

  /** A value belongs to the first of these that it fits. */
  candidatesFor(path: string, shape: Shape): readonly Rule[] {
    if (this.#mapping.guesses.hasTemplates) return this.#guess(path, shape);
    const rules = this.#byShape.get(shape) ?? this.#guess(path, shape);
    this.#byShape.set(shape, rules);
    return rules;
  }

  #guess(path: string, shape: Shape): Rule[] {
    const { guesses, rules } = this.#mapping;
    const guess = (detected: Detected): Rule => this.#ruleOf(guesses.mappingOf(path, detected));
    if (shape === "boolean") return [guess({ type: shape }), this.#ruleOf({ type: shape })];
    if (shape === "number") return [guess({ type: "long" }), this.number];
    if (shape !== "string" && shape !== "digits") return [];
    const isNumber = shape === "digits" && guesses.detectsNumbers;
    const [format] = shape === "string" && rules.format > 1 ? guesses.dateFormats : [];
    return [
      ...(format === undefined ? [] : [guess({ type: "date", format })].filter(isDate)),
      guess({ type: isNumber ? "long" : "string" }),
      this.#ruleOf(defaultText),
    ];
  }

  /** Omits the parameters that can repeat the name of a field, and have no effect on its values. */
  #ruleOf({ meta: _meta, copy_to: _targets, ...json }: JsonObject): Rule {
    const text = JSON.stringify(json);
    const rule =
      this.#rules.get(text) ?? this.#mapping.guessedRule(`unmapped field ${digestOf(text)}`, json);
    this.#rules.set(text, rule);
    return rule;
  }
}
