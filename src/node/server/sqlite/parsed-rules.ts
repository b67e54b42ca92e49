/** The rules of an index in the forms that the engine needs. Each form is created at its first use. */
import { parseJson } from "../../../common/base/exact-number.js";
import type { IndexRules } from "../../search/fields/index-rules.js";
import { Mapping } from "../../search/fields/mapping.js";
import { Mapping as Format1Mapping } from "../format-1/mapping.js";
import { searchedMappingsCountMax } from "../limits.js";
import type { RangesCommand } from "../points/commands.js";
import { type RequiredRange, requiredRangesOf } from "../../search/matching/required-ranges.js";

export class ParsedRules {
  /** By their text, the oldest first. */
  static readonly #received = new Map<string, ParsedRules>();

  readonly rules: IndexRules;
  #text: string | undefined;
  #mapping: Mapping | undefined;
  #ranges: { readonly text: string; readonly all: readonly RequiredRange[] } | undefined;
  #format1Mapping: Format1Mapping | undefined;

  static ofText(text: string): ParsedRules {
    const received = ParsedRules.#received;
    const parsed = received.get(text) ?? new ParsedRules(parseJson(text) as IndexRules);
    received.set(text, parsed);
    const [oldest = ""] = received.keys();
    if (received.size > searchedMappingsCountMax) received.delete(oldest);
    return parsed;
  }

  constructor(rules: IndexRules) {
    this.rules = rules;
  }

  /** For another thread. */
  get text(): string {
    return (this.#text ??= JSON.stringify(this.rules));
  }

  get mapping(): Mapping {
    return (this.#mapping ??= new Mapping(this.rules));
  }

  /** The daily indices of one template share their rules, and get the same command. */
  rangesOf(command: RangesCommand): readonly RequiredRange[] {
    const text = JSON.stringify(command);
    if (this.#ranges?.text !== text)
      this.#ranges = { text, all: requiredRangesOf(command.queries, this.mapping, command.nowMs) };
    return this.#ranges.all;
  }

  get format1Mapping(): Format1Mapping {
    return (this.#format1Mapping ??= new Format1Mapping(this.rules));
  }
}
