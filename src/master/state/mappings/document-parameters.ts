/** Checks and normalizes the top-level parameters of a mapping, such as `dynamic` and `_source`. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { dateFormatProblem } from "../../../common/dates/date-formats.js";
import { booleanOf, illegalArgument, mappingError, unsupported } from "./field-types.js";
import { MasterError } from "../../../common/base/errors.js";
import { keysOf } from "../../../common/base/large-json.js";
import { mapSteps, type Steps } from "../../../common/base/steps.js";

/** For each parameter, a function that returns its normalized value or throws a MasterError. */
const checks: Readonly<Record<string, (value: unknown, name: string) => unknown>> = {
  _data_stream_timestamp: nonDefaultFlags({ enabled: false }),
  _field_names: (value) => value,
  _meta: objectOf,
  _routing: nonDefaultFlags({ required: false }),
  _size: (value) => value,
  _source: sourceOf,
  date_detection: parseFlagSetting,
  derived: objectOf,
  dynamic: (value) => dynamicOf(value, "dynamic"),
  dynamic_date_formats: dateFormatsOf,
  dynamic_templates: dynamicTemplatesOf,
  enabled: parseFlagSetting,
  numeric_detection: parseFlagSetting,
};

export const rootParameterNames: readonly string[] = Object.keys(checks);

/**
 * Returns the normalized top-level parameters of a mapping, without `properties`.
 *
 * @throws MasterError for an invalid parameter
 */
export function* checkedRootParameters(given: JsonObject): Steps<JsonObject> {
  const unknown = keysOf(given).filter(
    (name) => name !== "properties" && !Object.hasOwn(checks, name),
  );
  const [first] = unknown;
  if (first !== undefined) {
    if (["_id", "_index", "_version", "_seq_no"].includes(first)) {
      throw mappingError(`${first} is not configurable`);
    }
    throw unsupported("Root mapping definition", given, unknown);
  }
  const normalized = Object.entries(given).flatMap(([name, value]): [string, unknown][] => {
    const check = checks[name];
    return check === undefined ? [] : [[name, check(value, name)]];
  });
  const parameters = Object.fromEntries(normalized);
  const templates = parameters["dynamic_templates"] as readonly unknown[] | undefined;
  if (templates === undefined) return parameters;
  return { ...parameters, dynamic_templates: yield* mapSteps(templates, namedTemplateOf) };
}

function dateFormatsOf(value: unknown): readonly unknown[] {
  const formats: readonly unknown[] = Array.isArray(value) ? value : [value];
  for (const format of formats) {
    const [text, cause] = dateFormatProblem(String(format)) ?? [];
    if (text !== undefined) throw illegalArgument(text, cause);
  }
  return formats;
}

export function dynamicOf(value: unknown, name: string): string {
  const text = String(value);
  return ["strict", "strict_allow_templates"].includes(text)
    ? text
    : String(parseFlagSetting(value, `${name}.dynamic`));
}

/** Parses a boolean parameter, whose path `name` appears in the error. @throws MasterError */
export function parseFlagSetting(value: unknown, name: string): boolean {
  try {
    return booleanOf(value);
  } catch (thrown) {
    const { message } = MasterError.from(thrown);
    const text = `Could not convert [${name}] to boolean`;
    throw illegalArgument(text, message);
  }
}

function objectOf(value: unknown, name: string): JsonObject {
  if (isJsonObject(value)) return value;
  throw mappingError(`[${name}] must be an object, not [${String(value)}]`);
}

function unknownParameter(name: string, key: string): MasterError {
  return mappingError(`unknown parameter [${key}] on mapper [${name}] of type [null]`);
}

/** Returns a check for an object of booleans that removes those with their default value. */
function nonDefaultFlags(
  defaults: Readonly<Record<string, boolean>>,
): (value: unknown, name: string) => JsonObject {
  return (value, name) => {
    const flags = Object.entries(parametersOf(value, name)).map(([key, flag]) => {
      if (!Object.hasOwn(defaults, key)) throw unknownParameter(name, key);
      return [key, booleanOf(flag)] as const;
    });
    return Object.fromEntries(flags.filter(([key, flag]) => flag !== defaults[key]));
  };
}

function parametersOf(value: unknown, name: string): JsonObject {
  if (isJsonObject(value)) return value;
  throw illegalArgument(`[${name}] must be an object`);
}

function sourceOf(given: unknown, name: string): JsonObject {
  const parameters = Object.entries(parametersOf(given, name)).flatMap(
    ([key, value]): [string, unknown][] => {
      if (key === "enabled") return booleanOf(value) ? [] : [[key, false]];
      if (key !== "includes" && key !== "excludes") throw unknownParameter(name, key);
      const paths = Array.isArray(value) ? value.map(String) : [String(value)];
      return paths.length === 0 ? [] : [[key, paths]];
    },
  );
  return Object.fromEntries(parameters);
}

const patternParameters = ["match", "path_match", "match_mapping_type"];
const templateParameters = [
  ...patternParameters,
  "unmatch",
  "path_unmatch",
  "match_pattern",
  "mapping",
];
const valueTypes = ["object", "string", "long", "double", "boolean", "date", "binary"];

function dynamicTemplatesOf(given: unknown): readonly unknown[] {
  if (!Array.isArray(given)) {
    const text = "Dynamic template syntax error. An array of named objects is expected.";
    throw mappingError(text);
  }
  return given;
}

function namedTemplateOf(named: unknown): JsonObject {
  const [name, other] = isJsonObject(named) ? keysOf(named) : [];
  if (name === undefined || other !== undefined) {
    throw mappingError("A dynamic template must be defined with a name");
  }
  return Object.fromEntries([[name, checkedTemplate(name, (named as JsonObject)[name])]]);
}

function checkedTemplate(name: string, given: unknown): JsonObject {
  const template = objectOf(given, name);
  const unknown = keysOf(template).find((key) => !templateParameters.includes(key));
  if (unknown !== undefined)
    throw illegalArgument(`Illegal dynamic template parameter: [${unknown}]`);
  if (!patternParameters.some((key) => template[key] !== undefined)) {
    const text = "template must have match, path_match or match_mapping_type set";
    throw mappingError(`${text} ${JSON.stringify(template)}`);
  }
  if (template["mapping"] === undefined) throw mappingError("template must have mapping set");
  const { match_mapping_type: type = "*", match_pattern: pattern = "simple" } = template;
  if (type !== "*" && !valueTypes.includes(String(type))) {
    const list = valueTypes.join(", ");
    throw illegalArgument(
      `No field type matched on [${String(type)}], possible values are [${list}]`,
    );
  }
  if (pattern !== "simple" && pattern !== "regex") {
    throw illegalArgument(`No matching pattern matched on [${String(pattern)}]`);
  }
  const parameters = Object.entries(template);
  return Object.fromEntries(
    parameters.filter(([key, value]) => key !== "match_pattern" || value !== "simple"),
  );
}
