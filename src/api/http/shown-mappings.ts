/**
 * Formats mappings for responses. As in OpenSearch, empty sections and redundant `"type": "object"`
 * entries are omitted. A group is a field of type `object` or `nested`, which contains other
 * fields.
 */
import type { JsonObject } from "../../base/canonical-json.js";
import { withDefaults } from "../../state/field-types.js";
import { isGroup, type MappingTree, propertiesOf, toMappingTree } from "../../state/mapping.js";
import type { Mappings } from "../../state/model.js";

/** Matches the JSON text of every mapping from which `tidyMapping` would remove something. */
const mayNeedTidying = /"type":"object"|"(?:_source|_routing|properties)":\{\}/;

export function shownMapping(mappings: Mappings): JsonObject {
  const tree = toMappingTree(mappings);
  return typeof mappings === "string" && !mayNeedTidying.test(mappings) ? tree : tidyMapping(tree);
}

export function tidyMapping(tree: MappingTree): JsonObject {
  const {
    _source: source,
    _routing: routing,
    ...others
  } = tidyGroup(tree) as {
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
 * fields.
 */
function tidyGroup(parent: JsonObject): JsonObject {
  const others = Object.fromEntries(Object.entries(parent).filter(([key]) => key !== "properties"));
  const fields = Object.entries(propertiesOf(parent)).map(([name, field]) => {
    if (!isGroup(field)) return [name, field] as const;
    const { type = "object", ...rest } = tidyGroup(field);
    const isPlain = type === "object" && rest["properties"] !== undefined;
    return [name, isPlain ? rest : { type, ...rest }] as const;
  });
  return fields.length === 0 ? others : { ...others, properties: Object.fromEntries(fields) };
}

export interface FieldView {
  readonly full_name: string;
  /**
   * The field's definition under the last part of its name, or empty for an unset metadata field.
   */
  readonly mapping: JsonObject;
}

const metadataFields: readonly string[] = [
  ...["_data_stream_timestamp", "_doc_count", "_field_names", "_id", "_ignored", "_index"],
  ...["_nested_path", "_routing", "_seq_no", "_source", "_version"],
];

/**
 * Returns the fields whose full names pass `isSelected`. A group is never returned, only the fields
 * inside it.
 */
export function selectedFields(
  mappings: Mappings,
  isSelected: (name: string) => boolean,
  includeDefaults: boolean,
): Readonly<Record<string, FieldView>> {
  const tree = shownMapping(mappings);
  const metadata = metadataFields.map((name) => {
    const parameters = tree[name];
    return [name, parameters === undefined ? {} : { [name]: parameters }] as const;
  });
  const fields = [...fieldsIn(propertiesOf(tree), "")].map(([name, field]) => {
    const last = name.slice(name.lastIndexOf(".") + 1);
    return [name, { [last]: includeDefaults ? withDefaults(field) : field }] as const;
  });
  const selected = [...metadata, ...fields].filter(([name]) => isSelected(name));
  return Object.fromEntries(
    selected.map(([name, mapping]) => [name, { full_name: name, mapping }]),
  );
}

function* fieldsIn(
  fields: Readonly<Record<string, JsonObject>>,
  path: string,
): Generator<readonly [string, JsonObject], undefined> {
  for (const [name, field] of Object.entries(fields)) {
    const { fields: multiFields } = field as { readonly fields?: unknown };
    if (!isGroup(field)) yield [path + name, field];
    yield* fieldsIn(
      propertiesOf(isGroup(field) ? field : { properties: multiFields }),
      `${path}${name}.`,
    );
  }
  return undefined;
}
