/** Validates a document against a mapping. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { isScalar } from "../../search/fields/scalars.js";
import { documentFieldsMax } from "../../search/limits.js";
import { invalidValue, mapperError, RequestError } from "../../search/request-error.js";
import { type Treatment, visitValues } from "./fields.js";
import type { Field, Mapping } from "./mapping.js";

/** Validates all values, and returns the treatments of the mapped fields. */
export function treatmentsOf(source: JsonObject, mapping: Mapping): Map<string, Treatment> {
  const treatments = new Map<string, Treatment>();
  // Finding the field of a long name is slow, and an array can repeat the name a million times.
  const fields = new Map<string, Field>();
  const treat = (name: string, value: unknown): Treatment | undefined => {
    const field = fields.get(name) ?? mapping.sourceField(name);
    if (fields.set(name, field).size > documentFieldsMax) {
      throw invalidValue(`the document has more than ${documentFieldsMax} fields`);
    }
    const treatment = treatmentOf(name, value, field);
    if (treatment !== undefined) treatments.set(name, treatment);
    return treatment;
  };
  visitValues(source, treat, () => undefined);
  return treatments;
}

function treatmentOf(name: string, value: unknown, field: Field): Treatment | undefined {
  if (field.is === "indexed") return field.rule;
  if (field.is === "stored") return "stored";
  if (field.is === "object" && isScalar(value)) {
    throw mapperError(`field [${name}] is mapped as an object, but has a concrete value`);
  }
  if (field.is !== "forbidden") return undefined;
  const { parent, isStrict } = field;
  if (!isStrict) throw mapperError(`cannot add field [${name}]: [${parent}] is not an object`);
  const [key, within] = parent === "" ? [name, "_doc"] : [name.slice(parent.length + 1), parent];
  throw new RequestError(
    "strict_dynamic_mapping_exception",
    `mapping set to strict, dynamic introduction of [${key}] within [${within}] is not allowed`,
  );
}
