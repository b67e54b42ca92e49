/** Finds the columns for the fields of aggregations on one shard. */
import { keyOfText } from "../../fields/keys.js";
import { fielddataOf, isDate, type Rule, textOf } from "../../fields/rule.js";
import { integerRanges } from "../../fields/values.js";
import type { Part } from "../../matching/plan.js";
import { type QueryContext, targetOf } from "../../queries/targets.js";
import { pinnedBytesMax } from "../limits.js";
import type { Field } from "./aggregation.js";
import { repeatsOf } from "./repeats.js";
import { type FieldType, hasNumbers, type Source, type ValueKind } from "./source.js";
import { valueFormatOf } from "./value-format.js";
import { constantValues, type Values, valuesOfColumn, withAdded, withMissing } from "./values.js";

/** An estimate for the lists that aggregations derive from the keys of a column. */
const bytesPerKey = 8;
const bytesPerColumn = 1000;

export class ShardFields {
  readonly #context: QueryContext;
  readonly #indexName: string;
  #pinnedBytes = 0;

  constructor(context: QueryContext, indexName: string) {
    this.#context = context;
    this.#indexName = indexName;
  }

  /** @throws RequestError or DateError */
  fieldOf(source: Source): Field {
    const rule = this.#ruleOf(source.name);
    const type = rule === undefined ? source.unmappedType : typeOf(rule, source);
    const format = valueFormatOf(source, type, this.#context.nowMs);
    const missing = source.missing === undefined ? undefined : format.keyOf(source.missing);
    const countsRepeats = source.countsRepeats === true && hasNumbers(type);
    return {
      format,
      hasEqualKeys: rule?.kind === "nanos",
      valuesIn: this.#pinning((part) => {
        const values = rule && this.#valuesOf(rule, part, countsRepeats);
        if (missing === undefined) return values;
        return values ? withMissing(values, missing) : constantValues(missing, part.slotsCount);
      }),
    };
  }

  #ruleOf(name: string): Rule | undefined {
    const { mapping } = this.#context;
    if (name === "_id") return mapping.guessedRule(name, { type: "keyword" });
    if (name === "_index")
      return mapping.guessedRule(name, { type: "constant_keyword", value: this.#indexName });
    const rule = targetOf(name, this.#context)?.rule;
    return rule && (fielddataOf(rule) ?? rule);
  }

  #valuesOf(rule: Rule, part: Part, countsRepeats: boolean): Values | undefined {
    if (rule.type === "constant_keyword") {
      return constantValues(keyOfText(textOf(rule.json["value"]) ?? ""), part.slotsCount);
    }
    const column = rule.name === "_id" ? part.marked.segment.ids : part.fields.column(rule);
    if (column === undefined) return undefined;
    const values = valuesOfColumn(column, part.slotsCount, rule.kind === "nanos");
    const repeats = countsRepeats ? repeatsOf(part, column, rule, this.#context.mapping) : [];
    return repeats.length === 0 ? values : withAdded(values, repeats);
  }

  /** A sub-aggregation visits each segment again for each bucket. */
  #pinning(load: Field["valuesIn"]): Field["valuesIn"] {
    const pinned = new Map<Part, Values | undefined>();
    return (part) => {
      part.checkTime();
      if (pinned.has(part)) return pinned.get(part);
      const values = load(part);
      this.#pinnedBytes += values === undefined ? 0 : bytesOf(values);
      if (this.#pinnedBytes <= pinnedBytesMax) pinned.set(part, values);
      return values;
    };
  }
}

function bytesOf({ ordinals, starts, keysCount }: Values): number {
  return bytesPerColumn + ordinals.byteLength + (starts?.byteLength ?? 0) + bytesPerKey * keysCount;
}

function typeOf(rule: Rule, { kinds, options, name }: Source): FieldType {
  const kind = kindOf(rule);
  if (kind !== undefined && kinds.includes(kind)) {
    return { kind, isMapped: true, format: rule.format };
  }
  const example = rule.multiFields.find((one) => kinds.some((known) => known === kindOf(one)));
  const advice = example ? `[${example.name}]` : `a field of type [${kinds[0]}]`;
  throw options.invalid(
    `Field [${name}] of type [${rule.type}] is not supported for aggregation ` +
      `[${options.owner.type}]; use ${advice}`,
  );
}

function kindOf(rule: Rule): ValueKind | undefined {
  const { kind, type } = rule;
  if (kind === "keyword" || kind === "ip" || kind === "boolean") return kind;
  if (kind !== "number") return isDate(rule) ? "date" : undefined;
  if (type === "unsigned_long") return "unsigned";
  return integerRanges.has(type) ? "long" : "double";
}
