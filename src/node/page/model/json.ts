/** Reads JSON without rounding a number, and turns its values into texts. */

/** `JSON.stringify` writes such a number with all its digits. */
interface ExactNumber {
  readonly rawJSON: string;
}

export type Scalar = string | number | boolean | null | ExactNumber;
export type Source = Readonly<Record<string, unknown>>;

const raw = JSON as {
  readonly rawJSON?: (text: string) => ExactNumber;
  readonly isRawJSON?: (value: unknown) => boolean;
};

export const keepsDigits: boolean = raw.rawJSON !== undefined;

/** A reviver is slow, so it runs only if the text can have a number that a double would change. */
export function parseExactly(text: string): unknown {
  if (!/[:,[]\s*-?[\d.]{16}|\d[eE]\+?\d{3}[,\]}\s]/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_key, value: unknown, context?: { readonly source?: string }) => {
    const source = typeof value === "number" ? context?.source : undefined;
    return source === undefined || source === String(value) ? value : raw.rawJSON?.(source);
  });
}

export function isScalar(value: unknown): value is Scalar {
  return typeof value !== "object" || value === null || raw.isRawJSON?.(value) === true;
}

export function textOf(value: unknown): string {
  if (value === undefined) return "";
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Yields each value of a document with the name of its field, such as `host.name`. */
export function* entriesOf(value: unknown, name = ""): Generator<readonly [string, Scalar]> {
  if (isScalar(value)) yield [name, value];
  else if (Array.isArray(value)) for (const item of value) yield* entriesOf(item, name);
  else {
    const prefix = name === "" ? "" : `${name}.`;
    for (const key of Object.keys(value as Source))
      yield* entriesOf((value as Source)[key], prefix + key);
  }
}

/** Reads only the keys that can lead to the field. Each of them can contain dots. */
export function valuesAt(value: unknown, name: string | undefined): Scalar[] {
  if (name === undefined) return [];
  if (Array.isArray(value)) return value.flatMap((item) => valuesAt(item, name));
  if (isScalar(value)) return name === "" ? [value] : [];
  const parts = name.split(".");
  return parts.flatMap((_, at) => {
    const key = parts.slice(0, at + 1).join(".");
    const rest = name.slice(key.length + 1);
    return Object.hasOwn(value as Source, key) ? valuesAt((value as Source)[key], rest) : [];
  });
}

export function namesIn(sources: readonly Source[]): Set<string> {
  const names = new Set<string>();
  for (const source of sources) for (const [name] of entriesOf(source)) names.add(name);
  return names;
}

export function joined(values: readonly Scalar[] = []): string {
  return values.map(textOf).join(", ");
}
