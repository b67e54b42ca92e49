/** Validates documents against a mapping, and merges partial updates. */
import { isUtf8 } from "node:buffer";
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { isJsonNumber, parseJson, plainNumberOf } from "../../base/exact-number.js";
import { faultText, findJsonFault } from "../../base/json-fault.js";
import { objectOf } from "../../base/large-json.js";
import { ownValue } from "../../base/own-value.js";
import type { Prepare, Prepared, Proposal } from "../../node-library/engine.js";
import { documentFieldsMax, sourceBytesMax, sourceLevelsMax } from "../limits.js";
import { invalidValue, mapperError, RequestError } from "../request-error.js";
import { bodyOf, sourceOf, textOf } from "./body.js";
import { type Treatment, visitValues } from "./fields.js";
import type { Field, Mapping } from "./mapping.js";
import { isScalar } from "./values.js";

const metadataFields: ReadonlySet<string> = new Set(
  "_id _index _source _routing _version _seq_no _field_names _ignored _nested_path".split(" "),
);

export function preparerFor(mapping: Mapping): Prepare {
  return (proposal) => {
    try {
      return prepare(proposal, mapping);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      return { kind: "invalid", type: error.type, reason: error.message };
    }
  };
}

function prepare({ source, mergeInto }: Proposal, mapping: Mapping): Prepared {
  if (mapping.writeProblem !== undefined) {
    const reason = `the mapping has ${mapping.writeProblem}, which is not supported; create the index without it`;
    throw invalidValue(reason);
  }
  const given = parseSource(source);
  if (mergeInto === undefined) {
    return { kind: "body", body: bodyOf(treatmentsOf(given, mapping), source) };
  }
  const present = parseJson(textOf(sourceOf(mergeInto))) as JsonObject;
  const merged = merge(present, given);
  if (isSame(merged, present)) return { kind: "unchanged" };
  const mergedSource = Buffer.from(JSON.stringify(merged));
  checkSize(mergedSource);
  return { kind: "body", body: bodyOf(treatmentsOf(merged, mapping), mergedSource) };
}

function checkSize({ length }: Uint8Array): void {
  if (length <= sourceBytesMax) return;
  throw invalidValue(`the document has ${length} bytes, and the maximum is ${sourceBytesMax}`);
}

function parseSource(source: Uint8Array): JsonObject {
  checkSize(source);
  if (!isUtf8(source)) throw mapperError("failed to parse: the document is not valid UTF-8");
  const text = textOf(source);
  const fault = findJsonFault(text, sourceLevelsMax);
  if (fault !== undefined) throw mapperError(`failed to parse: ${faultText(fault)}`);
  const value = parseJson(text);
  if (!isJsonObject(value)) throw mapperError("failed to parse: a document must be a JSON object");
  const metadata = Object.keys(value).find((key) => metadataFields.has(key));
  if (metadata === undefined) return value;
  throw mapperError(
    `Field [${metadata}] is a metadata field and cannot be added inside a document`,
  );
}

/** Objects are merged recursively. All other values are replaced, including arrays. */
function merge(present: JsonObject, changes: JsonObject): JsonObject {
  const changed = Object.entries(changes).map(([key, value]) => {
    const old = ownValue(present, key);
    return [key, isJsonObject(old) && isJsonObject(value) ? merge(old, value) : value] as const;
  });
  return objectOf([...Object.entries(present), ...changed]);
}

/** As in OpenSearch, 0.5 equals 0.50, but the integer 2 differs from 2.0. */
function isSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (Array.isArray(one) && Array.isArray(other)) {
    return one.length === other.length && one.every((element, at) => isSame(element, other[at]));
  }
  if (isJsonObject(one) && isJsonObject(other)) {
    const keys = Object.keys(one);
    const isSameAt = (key: string): boolean => isSame(one[key], ownValue(other, key));
    return keys.length === Object.keys(other).length && keys.every(isSameAt);
  }
  if (!isJsonNumber(one) || !isJsonNumber(other)) return false;
  const formOf = (text: string): string => `${/[.e]/i.test(text)} ${String(plainNumberOf(text))}`;
  return formOf(String(one)) === formOf(String(other));
}

/** Validates all values, and returns the treatments of the mapped fields. */
function treatmentsOf(source: JsonObject, mapping: Mapping): Map<string, Treatment> {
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
