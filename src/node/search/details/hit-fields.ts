/** `fields`, `docvalue_fields` and `stored_fields`. All three take their values from the source. */
import { isJsonObject } from "../../../common/base/canonical-json.js";
import type { Mapping } from "../fields/mapping.js";
import { isDate, type Rule, textOf } from "../fields/rule.js";
import type { DetailsRequest } from "../queries/messages.js";
import { optionsOf, scalarOf, syntaxError } from "../queries/syntax.js";
import { invalidValue } from "../request-error.js";
import type { DetailsBudget } from "./details-budget.js";
import { type FieldPattern, fieldPatternOf, requireFewFields } from "./field-patterns.js";
import { indexLimitOf } from "./limits.js";
import { type FieldValue, mappedRuleOf, type SourceValues } from "./source-values.js";
import { columnPrinterOf, sourcePrinterOf } from "./value-printers.js";

export interface HitDocument {
  readonly id: string;
  readonly sequence: number;
  readonly body: Uint8Array;
}

type Option = "fields" | "docvalue_fields" | "stored_fields";

interface RequestedField extends FieldPattern {
  readonly option: Option;
  readonly format: string | undefined;
}

const unsupportedMetadata = ["_index", "_version", "_routing", "_source", "_ignored"];

/** @throws RequestError */
export function requestedFieldsOf(request: DetailsRequest, mapping: Mapping): RequestedField[] {
  const columns = parseFields("docvalue_fields", request.docvalueFields);
  const countMax = indexLimitOf(mapping.rules.settings, "index.max_docvalue_fields_search");
  if (columns.length > countMax) {
    throw invalidValue(
      "Trying to retrieve too many docvalue_fields. " +
        `Must be less than or equal to: [${countMax}] but was [${columns.length}]. This limit ` +
        "can be set by changing the [index.max_docvalue_fields_search] index level setting.",
    );
  }
  const all = [
    ...parseFields("stored_fields", request.storedFields),
    ...columns,
    ...parseFields("fields", request.fields),
  ];
  for (const field of all) requireReadable(field, mapping);
  return all;
}

/** @throws RequestError */
export function fieldsOf(
  requested: readonly RequestedField[],
  { id, sequence }: HitDocument,
  source: SourceValues,
  budget: DetailsBudget,
): Map<string, unknown[]> {
  const fields = new Map<string, unknown[]>();
  for (const field of requested) {
    const isColumn = field.option === "docvalue_fields";
    if (isColumn && field.pattern === "_id") fields.set("_id", [id]);
    if (isColumn && field.pattern === "_seq_no") fields.set("_seq_no", [sequence]);
    for (const [name, values] of source.select(field)) {
      const printed = printedValuesOf(field, values, budget);
      if (printed.length === 0) continue;
      budget.spend(name.length);
      // As in OpenSearch, only `docvalue_fields` adds to the values of an earlier entry.
      fields.set(name, isColumn ? (fields.get(name) ?? []).concat(printed) : printed);
    }
  }
  return fields;
}

function parseFields(option: Option, given: unknown = []): RequestedField[] {
  if (!Array.isArray(given)) throw syntaxError(`[${option}] must be an array`);
  requireFewFields(option, given);
  return given.map((entry: unknown) => {
    const options = isJsonObject(entry) ? entry : { field: entry };
    const { field, format = null } = optionsOf(option, options, ["field", "format"]);
    const isDefault = format === null || format === "use_field_mapping";
    return {
      ...fieldPatternOf(option, field),
      option,
      format: isDefault ? undefined : String(scalarOf("format", format)),
    };
  });
}

/** Finds the errors that do not depend on the hits. */
function requireReadable(requested: RequestedField, mapping: Mapping): void {
  const { option, pattern } = requested;
  const field = mapping.fieldAt(pattern);
  if (field.is === "stored" && field.problem !== undefined) {
    throw invalidValue(`[${option}] cannot read [${pattern}] in ${field.problem}; use [_source]`);
  }
  if (option === "stored_fields" && field.is === "object" && pattern !== "") {
    throw invalidValue(`field [${pattern}] isn't a leaf field`);
  }
  if (option === "docvalue_fields" && unsupportedMetadata.includes(pattern)) {
    throw invalidValue(`[${option}] does not support the metadata field [${pattern}]; remove it`);
  }
  const rule = mappedRuleOf(pattern, mapping);
  if (rule !== undefined) printerOf(requested, rule);
}

function printerOf({ option, format }: RequestedField, rule: Rule): (value: FieldValue) => unknown {
  const { name, type } = rule;
  const isColumn = option === "docvalue_fields";
  if (format !== undefined && !isDate(rule) && !(isColumn && rule.kind === "number")) {
    throw invalidValue(`Field [${name}] of type [${type}] doesn't support formats.`);
  }
  if (!isColumn) return sourcePrinterOf(rule, format);
  if (!["text", "flat", "other"].includes(rule.kind)) return columnPrinterOf(rule, format);
  throw invalidValue(`[${option}] cannot read field [${name}] of type [${type}]; use [fields]`);
}

function printedValuesOf(
  field: RequestedField,
  values: FieldValue[],
  budget: DetailsBudget,
): unknown[] {
  const rule = values.find(({ isMisfit }) => !isMisfit)?.rule;
  if (field.option === "stored_fields" && textOf(rule?.json["store"]) !== "true") return [];
  const print = rule && printerOf(field, rule);
  return (field.option === "docvalue_fields" ? asInColumn(values) : values).map((value) => {
    const printed = print === undefined || value.isMisfit ? value.given : print(value);
    budget.spend(JSON.stringify(printed).length + 1);
    return printed;
  });
}

/** Sorts the values, and removes repeated keywords and addresses. */
function asInColumn(values: readonly FieldValue[]): FieldValue[] {
  const sorted = values
    .filter(({ isMisfit }) => !isMisfit)
    .sort((one, other) => Number(one.key > other.key) - Number(one.key < other.key));
  return sorted.filter(
    ({ rule, key }, at) => key !== sorted[at - 1]?.key || !["keyword", "ip"].includes(rule.kind),
  );
}
