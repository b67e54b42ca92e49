/**
 * JSON numbers without loss. A JavaScript number has 53 bits and no trailing zeros, so it would
 * turn 1524753829371840599 into 1524753829371840500, 1.0 into 1, and 1e400 into null.
 */

/**
 * A JSON number that a JavaScript number cannot represent digit by digit. All other JSON numbers
 * stay plain numbers. `JSON.stringify` and `String` return the original text.
 */
export class ExactNumber {
  /** The number as it was written, in a public field so that deep comparisons include it. */
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): string {
    return this.text;
  }

  toJSON(): unknown {
    return sourceJson.rawJSON(this.text);
  }
}

export function isJsonNumber(value: unknown): value is number | ExactNumber {
  return typeof value === "number" || value instanceof ExactNumber;
}

/** Converts a number such as 1.0 to 1, as OpenSearch does where it expects an integer. */
export function asInteger(value: unknown): unknown {
  if (!(value instanceof ExactNumber)) return value;
  const [, digits] = /^(-?\d+)\.0+$/.exec(value.text) ?? [];
  return digits === undefined ? value : parseJson(digits);
}

/**
 * Functions of the global `JSON` that access source text, which TypeScript does not declare yet.
 */
interface SourceJson {
  parse(
    text: string,
    reviver: (key: string, value: unknown, context: { readonly source?: string }) => unknown,
  ): unknown;
  rawJSON(text: string): unknown;
}
const sourceJson = JSON as unknown as SourceJson;

/**
 * Matches every JSON text that contains an {@link ExactNumber}, and few other texts. Such a number
 * begins with `-0` or `0.000000`, ends with a zero after the point, or has an exponent or at least
 * 16 characters.
 */
const mayNeedExactNumbers =
  /(?:^|[[,:])\s*-?(?:(?<=-)0|0\.0{6}|\d[\d.]{15}|\d+\.\d*0(?!\d)|[\d.]+[eE])/;

/**
 * Like `JSON.parse`, but keeps every digit.
 *
 * @param onExact - receives each {@link ExactNumber}, in the order of the text.
 * @throws SyntaxError
 */
export function parseJson(text: string, onExact?: (number: ExactNumber) => void): unknown {
  if (!mayNeedExactNumbers.test(text)) return JSON.parse(text) as unknown;
  return sourceJson.parse(text, (_key, value, { source }) => {
    const isLossless = typeof value !== "number" || JSON.stringify(value) === source;
    if (isLossless || source === undefined) return value;
    const number = new ExactNumber(source);
    onExact?.(number);
    return number;
  });
}

/** The first {@link ExactNumber} in a text; undefined if there is none, or the text is not JSON. */
export function exactNumberIn(text: string): ExactNumber | undefined {
  if (!mayNeedExactNumbers.test(text)) return undefined;
  const found: ExactNumber[] = [];
  try {
    parseJson(text, (number) => found.push(number));
  } catch {
    return undefined;
  }
  return found[0];
}

/**
 * Replaces each {@link ExactNumber} by a plain number if only its spelling changes, as from 1.0 to
 * 1. Older releases store numbers in this form.
 */
export function withPlainNumbers(value: unknown): unknown {
  if (value instanceof ExactNumber) {
    const plain = Number(value.text);
    return decimalOf(value.text) === decimalOf(String(plain)) ? plain : value;
  }
  if (Array.isArray(value)) return value.map(withPlainNumbers);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, member]) => [name, withPlainNumbers(member)]),
  );
}

/** Normalizes the text of a number, so that equal values have equal texts: `1.50` gives `15e-1`. */
function decimalOf(text: string): string {
  const parts = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([-+]?\d+))?$/.exec(text) ?? [];
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = parts;
  const digits = `${whole}${fraction}`.replace(/^0+/, "");
  const significant = digits.replace(/0+$/, "");
  if (significant === "") return "0";
  const zerosCount = digits.length - significant.length;
  return `${sign}${significant}e${String(Number(exponent) - fraction.length + zerosCount)}`;
}
