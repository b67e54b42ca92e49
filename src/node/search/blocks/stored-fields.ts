/** Finds the fields that stored documents have, and that their mapping lacks. */
import type { NewField } from "../../library/engine.js";
import { Inspection } from "../fields/inspection.js";
import type { Mapping } from "../fields/mapping.js";
import { newFieldsMax } from "../limits.js";
import type { MarkedSegment } from "./marked-segment.js";
import { pathsOf } from "./segment-paths.js";

/** Reads only the samples of the segments. The oldest value of a field decides its type. */
export function newFieldsIn(parts: readonly MarkedSegment[], mapping: Mapping): NewField[] {
  const inspection = new Inspection(mapping);
  const fields = new Map<string, NewField>();
  for (const { segment } of parts) {
    for (const [path, samples] of pathsOf(segment)) {
      if (inspection.isFull && mapping.isOutside(path)) continue;
      const { newFields } = inspection.inspect({ [path]: samples.map(([, ...values]) => values) });
      for (const field of newFields) {
        if (field.isMixed || !fields.has(field.name)) fields.set(field.name, field);
      }
      if (fields.size >= newFieldsMax) return [...fields.values()];
    }
  }
  return [...fields.values()];
}
