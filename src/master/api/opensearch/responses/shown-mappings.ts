/**
 * Formats mappings for responses. As in OpenSearch, empty sections and redundant `"type": "object"`
 * entries are omitted. A group is a field of type `object` or `nested`, which contains other
 * fields.
 */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { entriesOf, objectSteps } from "../../../../common/base/large-json.js";
import type { Steps } from "../../../../common/base/steps.js";
import { withDefaults } from "../../../state/mappings/field-types.js";
import {
  isGroup,
  mappingTreeSteps,
  propertiesOf,
  multiFieldsOf,
  type MappingTree,
} from "../../../state/mappings/mapping.js";
import { metadataFields } from "../../../state/mappings/requested-mapping.js";
import type { Mappings } from "../../../../common/model/model.js";
import { markOf, withMark } from "../../../state/mappings/guess-marks.js";

/** Matches the JSON text of every mapping from which `tidyMapping` would remove something. */
const mayNeedTidying = /"type":"object"|"guessed":"true"|"(?:_source|_routing|properties)":\{\}/;

export function* shownMapping(mappings: Mappings): Steps<JsonObject> {
  const tree = yield* mappingTreeSteps(mappings);
  return typeof mappings === "string" && !mayNeedTidying.test(mappings)
    ? tree
    : yield* tidyMapping(tree);
}

export function* tidyMapping(tree: MappingTree): Steps<JsonObject> {
  const {
    _source: source,
    _routing: routing,
    ...others
  } = (yield* tidyGroup(tree)) as {
    readonly _source?: object;
    readonly _routing?: object;
  };
  return {
    ...others,
    ...(isEmpty(source) ? {} : { _source: source }),
    ...(isEmpty(routing) ? {} : { _routing: routing }),
  };
}

function isEmpty(value: object | undefined): boolean {
  return value === undefined || Object.keys(value).length === 0;
}

/**
 * At every level, omits an empty `properties`, and omits `"type": "object"` from groups that have
 * fields. Only a mixed field shows that it is guessed, so that a copy of the mapping stays lenient.
 */
function* tidyGroup(parent: JsonObject): Steps<JsonObject> {
  const others = Object.fromEntries(Object.entries(parent).filter(([key]) => key !== "properties"));
  const fields: [string, JsonObject][] = [];
  for (const [name, stored] of entriesOf(propertiesOf(parent))) {
    const field = markOf(stored) === "true" ? withMark(stored, undefined) : stored;
    fields.push([name, isGroup(field) ? withoutImpliedType(yield* tidyGroup(field)) : field]);
    yield;
  }
  return fields.length === 0 ? others : { ...others, properties: yield* objectSteps(fields) };
}

function withoutImpliedType({ type = "object", ...rest }: JsonObject): JsonObject {
  return type === "object" && rest["properties"] !== undefined ? rest : { type, ...rest };
}

export interface FieldView {
  readonly full_name: string;
  /**
   * The field's definition under the last part of its name, or empty for an unset metadata field.
   */
  readonly mapping: JsonObject;
}

/**
 * Returns the fields whose full names pass `isSelected`. A group is never returned, only the fields
 * inside it.
 */
export function* selectedFields(
  mappings: Mappings,
  isSelected: (name: string) => boolean,
  includeDefaults: boolean,
): Steps<Readonly<Record<string, FieldView>>> {
  const tree = yield* shownMapping(mappings);
  const selected = [...metadataFields].filter(isSelected).map((name): [string, FieldView] => {
    const parameters = tree[name];
    return [
      name,
      { full_name: name, mapping: parameters === undefined ? {} : { [name]: parameters } },
    ];
  });
  for (const [name, field] of fieldsIn(tree, "")) {
    yield;
    if (!isSelected(name)) continue;
    const last = name.slice(name.lastIndexOf(".") + 1);
    const mapping = { [last]: includeDefaults ? withDefaults(field) : field };
    selected.push([name, { full_name: name, mapping }]);
  }
  return yield* objectSteps(selected);
}

function* fieldsIn(
  group: JsonObject,
  path: string,
): Generator<readonly [string, JsonObject], undefined> {
  for (const [name, field] of entriesOf(propertiesOf(group))) {
    if (!isGroup(field)) yield [path + name, field];
    yield* fieldsIn(isGroup(field) ? field : multiFieldsOf(field), `${path}${name}.`);
  }
}
