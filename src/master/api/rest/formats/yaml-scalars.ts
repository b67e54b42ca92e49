/** Converts YAML scalars to JSON with the rules of OpenSearch, which follow YAML 1.1. */
import type { Scalar } from "yaml";

import { longNumberText } from "../../../../common/base/json-fault.js";
import { bodyNumberLengthMax } from "../../limits.js";

const literals: ReadonlyMap<string, string> = new Map([
  ..."true True TRUE yes Yes YES on On ON".split(" ").map((word) => [word, "true"] as const),
  ..."false False FALSE no No NO off Off OFF".split(" ").map((word) => [word, "false"] as const),
  ...["null", "Null", "NULL", "~", ""].map((word) => [word, "null"] as const),
]);

const integer = /^[-+]?(?:0b_*[01][01_]*|0x_*[\da-fA-F][\da-fA-F_]*|0[0-7_]*|[1-9][\d_]*)$/;
const decimal = /^[-+]?(?:\d[\d_]*(?:\.[\d_]*)?|\._*\d[\d_]*)(?:[eE][-+]?\d+)?$/;
const notFinite = /^(?:[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/;

/** The JSON text of a scalar, or the reason why it has none. */
type Converted = string | { readonly problem: string };

/** A scalar with a tag that JSON lacks, such as `!!timestamp` or `!!binary`, becomes a string. */
export function scalarToJson({ source = "", tag, type }: Scalar): Converted {
  const isUntagged = tag === undefined || tag === "!";
  const converted = isUntagged
    ? type === "PLAIN" && plainToJson(source)
    : taggedToJson(source, tag.replace("tag:yaml.org,2002:", ""));
  return converted === false ? JSON.stringify(source) : converted;
}

/** Like the functions below, returns false for a string. */
function plainToJson(source: string): Converted | false {
  return literals.get(source) ?? numberToJson(source, /[.eE]/.test(source));
}

function taggedToJson(source: string, tag: string): Converted | false {
  if (tag === "null") return "null";
  if (tag === "int" || tag === "float") return numberToJson(source, tag === "float");
  if (tag !== "bool") return false;
  if (/^(?:y|yes|true|on)$/i.test(source)) return "true";
  return /^(?:n|no|false|off)$/i.test(source) && "false";
}

function numberToJson(source: string, allowsFraction: boolean): Converted | false {
  if (notFinite.test(source)) return { problem: `\`${source}\` is not a valid JSON number` };
  const isDecimal = allowsFraction && decimal.test(source);
  if (!isDecimal && !integer.test(source)) return false;
  const sign = source.startsWith("-") ? "-" : "";
  const digits = source.replace(/[-+]?/, "").replaceAll("_", "");
  const text = sign + (isDecimal ? decimalText(digits) : integerText(digits));
  return text.length > bodyNumberLengthMax
    ? { problem: longNumberText(bodyNumberLengthMax) }
    : text;
}

/** An integer with a leading zero is octal. */
function integerText(digits: string): string {
  if (digits.length > bodyNumberLengthMax) return digits;
  return String(BigInt(digits.replace(/^0(?=\d)/, "0o")));
}

/** Converts numbers such as `.5`, `5.` and `007.5`. */
function decimalText(digits: string): string {
  const [, whole = "", fraction = "", exponent = ""] = /^0*(\d*)\.?(\d*)(.*)$/.exec(digits) ?? [];
  const rest = `${fraction && `.${fraction}`}${exponent}`;
  return `${whole || "0"}${rest || ".0"}`;
}
