/** Checks the timestamp that each document of a data stream must have. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { ownValue } from "../../../common/base/own-value.js";
import { mapperError, preview } from "../request-error.js";
import { type Mapping, parentsOf } from "./mapping.js";
import { keyOf } from "./values.js";

/** `ignore_malformed` does not apply to a timestamp. @throws RequestError */
export function requireTimestamp(source: JsonObject, name: string, mapping: Mapping): void {
  const values = valuesAt(source, name);
  if (values.length !== 1) {
    throw mapperError(
      `a document of a data stream needs exactly one date in the field [${name}], ` +
        `but this one has ${values.length === 0 ? "none" : `${values.length} values`}`,
    );
  }
  const field = mapping.fieldAt(name);
  if (field.is === "value" && typeof keyOf(field.rule, values[0]) === "string") return;
  throw mapperError(
    `failed to parse the timestamp field [${name}]: invalid value [${preview(values[0])}]; ` +
      "send a date in the format of its mapping",
  );
}

/** Omits nulls. Each dot of the path can be part of a key, or lead into an object. */
function valuesAt(value: unknown, path: string): unknown[] {
  if (Array.isArray(value)) return value.flatMap((element) => valuesAt(element, path));
  if (path === "") return value === undefined || value === null ? [] : [value];
  if (!isJsonObject(value)) return [];
  return [...parentsOf(path), path].flatMap((key) =>
    valuesAt(ownValue(value, key), path.slice(key.length + 1)),
  );
}
