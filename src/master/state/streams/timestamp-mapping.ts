/** Maps the timestamp field of a data stream. */
import { MasterError } from "../../../common/base/errors.js";
import { lastSteps, type Steps } from "../../../common/base/steps.js";
import { type MappingTree, typeOf } from "../mappings/mapping.js";
import { fieldAt, mappingOfTemplate, overlaid } from "../mappings/requested-mapping.js";

const lastMapped = lastSteps<MappingTree>();

/**
 * Adds the field as `date`, unless the mapping has it.
 *
 * @throws MasterError if the field has a type that is no date.
 */
export function withTimestamp(mapping: MappingTree, field: string): Steps<MappingTree> {
  return lastMapped([mapping, field], function* () {
    const known = fieldAt(mapping, field.split("."));
    if (known === undefined) {
      const added = yield* mappingOfTemplate({ properties: { [field]: { type: "date" } } });
      return yield* overlaid(mapping, added);
    }
    const type = typeOf(known);
    if (type === "date" || type === "date_nanos") return mapping;
    const text =
      `the timestamp field [${field}] of a data stream has the type [${type}]; ` +
      "map it as [date] in the template";
    throw new MasterError("invalid_argument", text, { field });
  });
}
