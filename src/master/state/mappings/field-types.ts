/**
 * Types of fields in mappings, with their parameters in OpenSearch 2.19. Checks a field, and
 * converts it to the form that OpenSearch returns: without parameters that have their default
 * value.
 */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { MasterError } from "../../../common/base/errors.js";
import { isJsonNumber, parseJson } from "../../../common/base/exact-number.js";
import { jsonStart, keysOf } from "../../../common/base/large-json.js";
import { dateFormatProblem } from "../../../common/dates/date-formats.js";

/**
 * Parameters of a type: `NAME:KIND`, followed by `=DEFAULT` if responses omit the parameter while
 * it has that value. KIND is a key of {@link kinds}, or the allowed words separated by `|`. A
 * parameter without `=DEFAULT` is returned whenever the request sets it.
 */
const indexed = "index:bool=true doc_values:bool=true store:bool=false";
const numbers = `${indexed} coerce:bool ignore_malformed:bool`;
const dates = `${indexed} boost:float=1 format:date_format ignore_malformed:bool=false locale:text`;
const ranges = `${indexed} boost:float=1 coerce:bool ignore_malformed:bool=false`;
const texts = `index:bool=true store:bool=false boost:float=1 analyzer:text search_analyzer:text
  search_quote_analyzer:text similarity:similarity eager_global_ordinals:bool=false
  fielddata:bool=false fielddata_frequency_filter:frequencies index_phrases:bool=false
  index_prefixes:prefixes position_increment_gap:int=-1 term_vector:vectors=no`;

const parameterTexts: Readonly<Record<string, string>> = {
  text: `${texts} norms:bool=true index_options:positions|docs|freqs|offsets=positions`,
  match_only_text: `${texts} norms:bool=false index_options:docs=docs`,
  keyword: `${indexed} boost:float=1 eager_global_ordinals:bool=false ignore_above:int=2147483647
    index_options:docs|freqs=docs normalizer:text norms:bool=false null_value:text
    similarity:similarity split_queries_on_whitespace:bool=false`,
  long: `${numbers} null_value:integer`,
  integer: `${numbers} null_value:integer`,
  short: `${numbers} null_value:integer`,
  byte: `${numbers} null_value:integer`,
  unsigned_long: `${numbers} null_value:integer`,
  double: `${numbers} null_value:float`,
  float: `${numbers} null_value:float`,
  half_float: `${numbers} null_value:float`,
  scaled_float: `${numbers} null_value:float scaling_factor:float`,
  date: `${dates} null_value:text print_format:text`,
  date_nanos: `${dates} null_value:text print_format:text`,
  date_range: `${ranges} format:date_format locale:text`,
  long_range: ranges,
  integer_range: ranges,
  double_range: ranges,
  float_range: ranges,
  ip_range: ranges,
  boolean: `${indexed} boost:float=1 null_value:bool`,
  ip: `${indexed} ignore_malformed:bool=false null_value:text`,
  binary: "store:bool=false doc_values:bool=false",
  completion: `analyzer:text search_analyzer:text preserve_separators:bool
    preserve_position_increments:bool max_input_length:int contexts:any`,
  wildcard: "doc_values:bool ignore_above:int=2147483647 normalizer:text null_value:text",
  geo_point: `${indexed} boost:float=1 ignore_malformed:bool ignore_z_value:bool null_value:any`,
};

/** Types whose fields must have all of the listed parameters, and no others. */
const strictTypes: ReadonlyMap<string, readonly string[]> = new Map([
  ["alias", ["path"]],
  ["constant_keyword", ["value"]],
  ["flat_object", []],
]);

/** Types of modules and plugins, whose parameters are not checked. */
const otherTypes: ReadonlySet<string> = new Set(
  words(`annotated_text derived geo_shape hll icu_collation_keyword join knn_vector murmur3 percolator
    rank_feature rank_features search_as_you_type semantic semantic_version sparse_vector star_tree
    token_count version xy_point xy_shape`),
);

/** These parameters are ignored, not rejected, if {@link parameterTexts} omits them for a type. */
const ignoredParameters = new Set(words("boost doc_values index index_options similarity store"));

/** Parameters that responses always contain, by type, with their defaults. */
const alwaysShown: Readonly<Record<string, JsonObject>> = {
  completion: {
    analyzer: "simple",
    preserve_separators: true,
    preserve_position_increments: true,
    max_input_length: 50,
  },
};

interface Parameter {
  readonly kind: string;
  readonly fallback: string | undefined;
}

const parametersOfType: ReadonlyMap<string, ReadonlyMap<string, Parameter>> = new Map(
  Object.entries(parameterTexts).map(([type, text]) => [type, parametersIn(text)]),
);

function parametersIn(text: string): ReadonlyMap<string, Parameter> {
  return new Map(
    words(text).map((word) => {
      const [name = "", kind = "", fallback] = word.split(/[:=]/);
      return [name, { kind, fallback }] as const;
    }),
  );
}

export function words(text: string): string[] {
  return text.split(/\s+/);
}

export function fieldTypeNames(): string[] {
  return [...parametersOfType.keys(), ...strictTypes.keys(), ...otherTypes];
}

/** Returns the parameters of all types whose parameters are checked. */
export function fieldParameterNames(): string[] {
  const ofTypes = [...parametersOfType.values(), sharedParameters].flatMap((one) => [
    ...one.keys(),
  ]);
  return [...ofTypes, ...[...strictTypes.values()].flat(), ...ignoredParameters];
}

export function isFieldType(type: string): boolean {
  return parametersOfType.has(type) || strictTypes.has(type) || otherTypes.has(type);
}

interface FieldRef {
  readonly name: string;
  readonly type: string;
}

/**
 * Checks the parameters of a field, except its multi-fields (`fields`), and omits parameters that
 * have their default value.
 *
 * @throws MasterError with the type of OpenSearch's error
 */
export function checkedField(name: string, type: string, field: JsonObject): JsonObject {
  const ref = { name, type };
  const known = parametersOfType.get(type);
  if (known === undefined) {
    requireStrict(ref, field);
    return field;
  }
  const shown = keysOf(field).flatMap((key): [string, unknown][] => {
    if (key === "type") return [[key, type]];
    const parameter = known.get(key) ?? sharedParameters.get(key);
    if (parameter === undefined) {
      if (ignoredParameters.has(key)) return [];
      throw mappingError(`unknown parameter [${key}] on mapper [${name}] of type [${type}]`);
    }
    const checked = checkedValue(parameter.kind, field[key], { ...ref, key });
    return checked === undefined || isDefault(checked, parameter) ? [] : [[key, checked]];
  });
  return withAnalyzers({ ...alwaysShown[type], ...Object.fromEntries(shown) });
}

function isDefault(value: unknown, { fallback }: Parameter): boolean {
  if (fallback === undefined) return false;
  return isJsonNumber(value) ? Number(value) === Number(fallback) : String(value) === fallback;
}

const sharedParameters = parametersIn("copy_to:names fields:any meta:meta");

function requireStrict({ name, type }: FieldRef, field: JsonObject): void {
  const allowed = strictTypes.get(type);
  if (allowed === undefined) return;
  const missing = allowed.find((key) => field[key] === undefined || field[key] === null);
  if (missing !== undefined && type === "alias") {
    throw mappingError(`The [path] property must be specified for field [${name}].`);
  }
  if (missing !== undefined) {
    const text = `Field [${name}] is missing required parameter [${missing}]`;
    throw mappingError(text, "parse_exception");
  }
  const unknown = keysOf(field).find((key) => key !== "type" && !allowed.includes(key));
  if (unknown !== undefined)
    throw unsupported(`Mapping definition for [${name}]`, field, [unknown]);
}

/**
 * Adds the analyzers that OpenSearch also returns: `analyzer` if a field sets `search_analyzer`,
 * and both of these if it sets `search_quote_analyzer`.
 */
function withAnalyzers(field: JsonObject): JsonObject {
  const { analyzer, search_analyzer: search, search_quote_analyzer: quote } = field;
  if (search === undefined && quote === undefined) return field;
  const base = analyzer ?? "default";
  return {
    ...field,
    analyzer: base,
    ...(quote === undefined ? {} : { search_analyzer: search ?? base }),
  };
}

interface ParameterRef extends FieldRef {
  readonly key: string;
}

const defaultFrequencies = { min: 0, max: 2_147_483_647, min_segment_size: 0 };

/** Defaults for {@link withDefaults}, for parameters without one in {@link parameterTexts}. */
const impliedValues: JsonObject = {
  coerce: true,
  doc_values: false,
  fielddata_frequency_filter: defaultFrequencies,
  format: "strict_date_optional_time||epoch_millis",
  ignore_malformed: false,
  ignore_z_value: true,
  index_prefixes: null,
  locale: "",
  meta: {},
  normalizer: "default",
  null_value: null,
  print_format: "strict_date_optional_time",
  similarity: null,
};

/** Values that OpenSearch reports as defaults, although they do not apply to these types. */
const shownDefaults: ReadonlyMap<string, JsonObject> = new Map([
  ["flat_object", { boost: 1, index: true, doc_values: true, store: false, meta: {} }],
  ["match_only_text", { index_options: "positions", norms: true }],
]);

/** Adds all omitted parameters to a field, as OpenSearch does it for `include_defaults`. */
export function withDefaults(field: JsonObject): JsonObject {
  const { type, analyzer = "default" } = field;
  const shown = shownDefaults.get(String(type));
  const known = parametersOfType.get(String(type));
  if (known === undefined) return { ...shown, ...field };
  const { search_analyzer: search = analyzer } = field;
  const analyzers: JsonObject = {
    analyzer,
    search_analyzer: search,
    search_quote_analyzer: search,
  };
  const defaults = [...known, ["meta", { kind: "meta", fallback: undefined }] as const].flatMap(
    ([key, { kind, fallback }]): [string, unknown][] => {
      if (fallback !== undefined) return [[key, valueOf(kind, fallback)]];
      const implied = analyzers[key] ?? impliedValues[key];
      return implied === undefined ? [] : [[key, implied]];
    },
  );
  return { ...Object.fromEntries(defaults), ...shown, ...field };
}

function valueOf(kind: string, text: string): unknown {
  if (kind === "bool") return text === "true";
  return kind === "int" || kind === "float" ? Number(text) : text;
}

/** Returns undefined for a value that is equivalent to an omitted parameter. */
function checkedValue(kind: string, value: unknown, ref: ParameterRef): unknown {
  const { key, name, type } = ref;
  if (value === null) {
    if (nullableKinds.has(kind) || key === "null_value") return undefined;
    const text = `[${key}] on mapper [${name}] of type [${type}] must not have a [null] value`;
    throw mappingError(text);
  }
  const check = kinds[kind];
  return check === undefined ? oneOf(kind.split("|"), value, key) : check(value, ref);
}

const termVectors = [
  "no",
  "yes",
  "with_positions",
  "with_offsets",
  "with_positions_offsets",
  "with_positions_payloads",
  "with_positions_offsets_payloads",
];

const nullableKinds = new Set(["similarity", "prefixes"]);

const kinds: Readonly<Record<string, (value: unknown, ref: ParameterRef) => unknown>> = {
  any: (value) => value,
  text: String,
  date_format: (value, ref) => {
    const problem = dateFormatProblem(String(value));
    if (problem === undefined) return String(value);
    const [invalid = "", cause] = problem;
    if (ref.type === "date_range") throw illegalArgument(invalid, cause);
    const text = `Error parsing [format] on field [${ref.name}]: ${invalid}`;
    throw illegalArgument(text, problem.join("\n"));
  },
  similarity: String,
  bool: booleanOf,
  int: numberOf,
  float: numberOf,
  integer: (value) => {
    const number = numberOf(value);
    if (/\.0*[1-9]/.test(String(number))) {
      throw illegalArgument(`Value [${String(value)}] has a decimal part`);
    }
    return number;
  },
  names: (value) => (Array.isArray(value) ? value.map(String) : [String(value)]),
  meta: (value, { name }) => {
    if (!isJsonObject(value)) {
      throw mappingError(`[meta] must be an object, got [${String(value)}] for field [${name}]`);
    }
    const other = keysOf(value)
      .map((key) => value[key])
      .find((one) => typeof one !== "string");
    if (other === undefined) return value;
    const text = `[meta] values can only be strings, but got [${textOf(other)}] for field [${name}]`;
    throw mappingError(text);
  },
  vectors: (value, { key }) => oneOf(termVectors, value, key),
  prefixes: (value, ref) => ({ min_chars: 2, max_chars: 5, ...objectOf(value, ref) }),
  frequencies: (value, ref) => ({ ...defaultFrequencies, ...objectOf(value, ref) }),
};

export function booleanOf(value: unknown): boolean {
  if (typeof value === "boolean") return value;
  if (value === "true" || value === "false") return value === "true";
  const text = `Failed to parse value [${String(value)}] as only [true] or [false] are allowed.`;
  throw illegalArgument(text);
}

function numberOf(value: unknown): unknown {
  if (isJsonNumber(value)) return value;
  const text = String(value);
  if (/^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$/.test(text)) return parseJson(text);
  throw mappingError(`For input string: "${text}"`, "number_format_exception");
}

function objectOf(value: unknown, { key, name }: ParameterRef): JsonObject {
  if (isJsonObject(value)) return value;
  throw mappingError(`[${key}] of field [${name}] must be an object, not [${String(value)}]`);
}

function oneOf(allowed: readonly string[], value: unknown, key: string): string {
  const text = String(value);
  if (allowed.includes(text)) return text;
  const list = allowed.join(", ");
  throw mappingError(`Unknown value [${text}] for field [${key}] - accepted values are [${list}]`);
}

export function textOf(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

const listedParametersMax = 100;
const shownLengthMax = 1_000;

/** `keys` are the unsupported parameters in `given`. */
export function unsupported(
  where: string,
  given: JsonObject,
  keys: readonly string[],
): MasterError {
  const listed = keys.slice(0, listedParametersMax);
  const list = listed.map((key) => `[${key} : ${jsonStart(given[key], shownLengthMax)}]`).join(" ");
  return mappingError(`${where} has unsupported parameters:  ${list}`);
}

/**
 * `type` is OpenSearch's name of the error. `cause` is the message of the underlying error, which
 * an error response shows in `caused_by`. Each further line of `cause` becomes a nested
 * `caused_by`.
 */
export function mappingError(
  text: string,
  type = "mapper_parsing_exception",
  cause?: string,
): MasterError {
  const more = cause === undefined ? {} : { cause };
  return new MasterError("invalid_argument", text, { field: "mappings", type, ...more });
}

export function illegalArgument(text: string, cause?: string): MasterError {
  return mappingError(text, "illegal_argument_exception", cause);
}
