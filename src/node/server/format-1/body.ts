/**
 * The stored form of a document: a header, a line feed, and the source as the client sent it. The
 * header is a JSON object with the treatment of each mapped field that the document has. So all
 * copies index a document identically, whichever version of the mapping they know.
 */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { parseJson } from "../../../common/base/exact-number.js";
import { ownValue } from "../../../common/base/own-value.js";
import { textOf } from "../../search/blocks/body.js";
import { type OnValue, type Treatment, visitValues } from "./fields.js";
import type { FieldType } from "./values.js";

/** A rule without parameters is shortened to its type. */
type Header = Readonly<Record<string, Treatment | FieldType>>;

export function bodyOf(treatments: ReadonlyMap<string, Treatment>, source: Uint8Array): Uint8Array {
  const members = [...treatments].map(([name, treatment]) => {
    const isPlain = treatment !== "stored" && Object.keys(treatment).length === 1;
    return [name, isPlain ? treatment.type : treatment] as const;
  });
  return Buffer.concat([Buffer.from(`${JSON.stringify(Object.fromEntries(members))}\n`), source]);
}

export function visitValuesOfBody(body: Uint8Array, onValue: OnValue): void {
  const text = textOf(body);
  const headerEnd = text.indexOf("\n");
  // A body of format 2 means that this copy is converted before its next search.
  if (headerEnd === 0) return;
  const header = parseJson(text.slice(0, headerEnd)) as Header;
  const treatmentOf = (name: string): Treatment | undefined => {
    const treatment = ownValue(header, name);
    return typeof treatment === "string" && treatment !== "stored"
      ? { type: treatment }
      : treatment;
  };
  visitValues(parseJson(text.slice(headerEnd + 1)) as JsonObject, treatmentOf, onValue);
}
