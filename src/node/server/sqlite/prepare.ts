/** Validates documents against a mapping, and merges partial updates. */
import { isUtf8 } from "node:buffer";
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { isJsonNumber, plainNumberOf } from "../../../common/base/exact-number.js";
import { faultText } from "../../../common/base/json-fault.js";
import { mergeSteps } from "../../../common/base/merge-json.js";
import { ownValue } from "../../../common/base/own-value.js";
import { runToEnd } from "../../../common/base/steps.js";
import { parseStrictJson } from "../../../common/base/strict-json.js";
import type { Prepare, Prepared, Proposal } from "../../library/engine.js";
import { bodyOf, parsedSourceOf, textOf } from "../../search/blocks/body.js";
import { Inspection } from "../../search/fields/inspection.js";
import { requireTimestamp } from "../../search/fields/timestamp.js";
import { invalidValue, mapperError, RequestError } from "../../search/request-error.js";
import { writeProblemOf } from "../../search/fields/missing-features.js";
import { bodyOf as format1BodyOf } from "../format-1/body.js";
import { treatmentsOf } from "../format-1/treatments.js";
import { sourceBytesMax, sourceLevelsMax } from "../limits.js";
import type { ParsedRules } from "./parsed-rules.js";

/** @throws RequestError */
type Accept = (fields: JsonObject, source: Uint8Array) => Prepared;

const metadataFields: ReadonlySet<string> = new Set(
  "_id _index _source _routing _version _seq_no _field_names _ignored _nested_path".split(" "),
);

/** Gets each accepted document of format 2. `isUsual` is true if its inspection has found nothing. */
export type OnAccepted = (fields: JsonObject, isUsual: boolean) => void;

/** The result is for one batch, in which the first value of a new field decides its type. */
export function preparerFor(parsed: ParsedRules, onAccepted?: OnAccepted): Prepare {
  const problem = writeProblemOf(parsed.rules.mapping);
  const { format, timestampField } = parsed.rules;
  const acceptFields = format === 1 ? format1Acceptance(parsed) : acceptance(parsed, onAccepted);
  const accept: Accept = (fields, source) => {
    // This check is first, so that a rejected document decides no type of a new field.
    if (timestampField !== undefined) requireTimestamp(fields, timestampField, parsed.mapping);
    return acceptFields(fields, source);
  };
  return (proposal) => {
    try {
      if (problem === undefined) return prepare(proposal, accept);
      throw invalidValue(
        `the mapping has ${problem}, which is not supported; create the index without it`,
      );
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      return { kind: "invalid", type: error.type, reason: error.message };
    }
  };
}

function format1Acceptance({ format1Mapping }: ParsedRules): Accept {
  return (fields, source) => ({
    kind: "body",
    body: format1BodyOf(treatmentsOf(fields, format1Mapping), source),
  });
}

function acceptance(parsed: ParsedRules, onAccepted: OnAccepted | undefined): Accept {
  const inspection = new Inspection(parsed.mapping);
  return (fields, source) => {
    const { problem, newFields } = inspection.inspect(fields);
    if (problem !== undefined) {
      if (!parsed.mapping.isConverted) throw problem;
      // A converted index rejects only a document that format 1 rejects, too.
      treatmentsOf(fields, parsed.format1Mapping);
    }
    onAccepted?.(fields, problem === undefined && newFields.length === 0);
    const body = bodyOf(source);
    return newFields.length === 0 ? { kind: "body", body } : { kind: "body", body, newFields };
  };
}

function prepare({ source, mergeInto }: Proposal, accept: Accept): Prepared {
  const given = parseSource(source);
  if (mergeInto === undefined) return accept(given, source);
  const present = parsedSourceOf(mergeInto);
  const merged = runToEnd(mergeSteps(present, given));
  if (isSame(merged, present)) return { kind: "unchanged" };
  const mergedSource = Buffer.from(JSON.stringify(merged));
  checkSize(mergedSource);
  return accept(merged, mergedSource);
}

function checkSize({ length }: Uint8Array): void {
  if (length <= sourceBytesMax) return;
  throw invalidValue(`the document has ${length} bytes, and the maximum is ${sourceBytesMax}`);
}

function parseSource(source: Uint8Array): JsonObject {
  checkSize(source);
  if (!isUtf8(source)) throw mapperError("failed to parse: the document is not valid UTF-8");
  const { value, fault } = parseStrictJson(textOf(source), sourceLevelsMax);
  if (fault !== undefined) throw mapperError(`failed to parse: ${faultText(fault)}`);
  if (!isJsonObject(value)) throw mapperError("failed to parse: a document must be a JSON object");
  const metadata = Object.keys(value).find((key) => metadataFields.has(key));
  if (metadata === undefined) return value;
  throw mapperError(
    `Field [${metadata}] is a metadata field and cannot be added inside a document`,
  );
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
