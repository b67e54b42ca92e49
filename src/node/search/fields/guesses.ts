/** Guesses the mapping of a new field from a value, by the rules of OpenSearch. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { parseJson } from "../../../common/base/exact-number.js";
import { globOf } from "../../../common/base/glob.js";
import { dateFormatOf, defaultDateFormat } from "../../../common/dates/date-format.js";
import { alternativesOf } from "../../../common/dates/date-formats.js";
import { kindsOfTypes, membersOf, textOf } from "./rule.js";
import { isScalar } from "./scalars.js";
import { isNumeric } from "./values.js";

export interface Detected {
  /** The values of `match_mapping_type`. */
  readonly type: "object" | "string" | "long" | "double" | "boolean" | "date";
  readonly format?: string;
}

const defaultKeywordLengthMax = 256;
export const defaultText: JsonObject = {
  type: "text",
  fields: { keyword: { type: "keyword", ignore_above: defaultKeywordLengthMax } },
};

const defaultFormats = [defaultDateFormat, "yyyy/MM/dd HH:mm:ss||yyyy/MM/dd||epoch_millis"];
const fieldTypes: Readonly<Record<string, string>> = { string: "text", double: "float" };

interface Template {
  readonly matches: (name: string, type: string) => boolean;
  readonly mappingText: string;
}

export class Guesses {
  readonly dateFormats: readonly string[];
  readonly detectsNumbers: boolean;
  readonly #templates: readonly Template[];

  constructor(mapping: JsonObject) {
    const { dynamic_date_formats: formats = defaultFormats, dynamic_templates: named } = mapping;
    const supported = [formats]
      .flat()
      .map(String)
      .filter((format) => dateFormatOf(format) !== undefined);
    this.dateFormats = textOf(mapping["date_detection"]) === "false" ? [] : supported;
    this.detectsNumbers = textOf(mapping["numeric_detection"]) === "true";
    this.#templates = [named]
      .flat()
      .flatMap(membersOf)
      .map(([, json]) => templateOf(json));
  }

  /** The value is neither null nor an array. */
  detect(value: unknown): Detected {
    if (!isScalar(value)) return { type: "object" };
    if (typeof value === "boolean") return { type: "boolean" };
    const text = String(value);
    if (isNumeric(text)) {
      if (typeof value === "string" && !this.detectsNumbers) return { type: "string" };
      return { type: /[.e]/i.test(text) ? "double" : "long" };
    }
    const format = this.dateFormats.find((one) => dateFormatOf(one)?.parse(text) !== undefined);
    return format === undefined ? { type: "string" } : { type: "date", format };
  }

  get hasTemplates(): boolean {
    return this.#templates.length > 0;
  }

  hasTemplate(name: string, { type }: Detected): boolean {
    return this.#templates.some(({ matches }) => matches(name, type));
  }

  mappingOf(name: string, { type, format = defaultDateFormat }: Detected): JsonObject {
    const fieldType = fieldTypes[type] ?? type;
    const template = this.#templates.find(({ matches }) => matches(name, type));
    const given = template && filled(template, lastPartOf(name), fieldType);
    const json = { type: fieldType, ...(given ?? (type === "string" && defaultText)) };
    const kind = kindsOfTypes.get(json.type);
    // A pattern for the values in an object often matches inner objects, too.
    if (type === "object" && kind !== undefined && kind !== "flat") return { type };
    if (format === defaultDateFormat || (kind !== "date" && kind !== "nanos")) return json;
    if ("format" in json) return json;
    return { ...json, format, print_format: alternativesOf(format)[0] };
  }
}

function filled({ mappingText }: Template, name: string, type: string): JsonObject | undefined {
  const json = parseJson(
    mappingText.replace(/\{(?:name|dynamic_type|dynamicType)\}/g, (placeholder) =>
      placeholder === "{name}" ? JSON.stringify(name).slice(1, -1) : type,
    ),
  );
  return isJsonObject(json) ? json : undefined;
}

function templateOf(json: JsonObject): Template {
  const testOf = json["match_pattern"] === "regex" ? expressionOf : globOf;
  const conditions = ["match", "unmatch", "path_match", "path_unmatch"].flatMap((key) => {
    const pattern = textOf(json[key]);
    if (pattern === undefined) return [];
    const [test, isPath, isExcluded] = [
      testOf(pattern),
      key.startsWith("path"),
      key.includes("un"),
    ];
    return (name: string): boolean => test(isPath ? name : lastPartOf(name)) !== isExcluded;
  });
  const wanted = json["match_mapping_type"] ?? "*";
  return {
    matches: (name, type) =>
      (wanted === "*" || wanted === type) && conditions.every((holds) => holds(name)),
    mappingText: JSON.stringify(json["mapping"] ?? {}),
  };
}

/** An expression that only Java knows matches nothing. */
function expressionOf(pattern: string): (name: string) => boolean {
  const rest = pattern.replace(/^\(\?i\)/, "");
  try {
    const expression = new RegExp(`^(?:${rest})$`, rest === pattern ? "" : "i");
    return (name) => expression.test(name);
  } catch {
    return () => false;
  }
}

function lastPartOf(name: string): string {
  return name.slice(name.lastIndexOf(".") + 1);
}
