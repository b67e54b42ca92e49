/** The reference for the values that a mapping finds in a source. It uses no code of the product. */

export type Plain = string | number | boolean;

export interface PlainField {
  readonly type?: string;
  /** Only a guessed field has it. */
  readonly meta?: object;
  readonly dynamic?: string;
  readonly ignore_above?: number;
  readonly copy_to?: string;
  readonly fields?: Readonly<Record<string, PlainField>>;
  readonly properties?: Readonly<Record<string, PlainField>>;
}

export interface PlainValue {
  readonly name: string;
  readonly kind: string;
  readonly value: string | number;
  /** True for the text or keyword of digits in a guessed number. */
  readonly isTyped?: boolean;
  /** True for the number that such digits stand for in an unmapped path. A sort ignores it. */
  readonly isRead?: boolean;
}

export function fieldAt(root: PlainField, name: string): PlainField | undefined {
  const [outer = "", inner] = name.split(".");
  const field = root.properties?.[outer];
  return inner === undefined ? field : (field?.properties ?? field?.fields)?.[inner];
}

export function kindOf({ type = "object" }: PlainField): string {
  return ["long", "float", "date"].includes(type) ? "number" : type;
}

export function isDeclaredLeaf(
  field: PlainField | undefined,
): field is PlainField & { type: string } {
  return field !== undefined && field.meta === undefined && kindOf(field) !== "object";
}

const isTime = (value: Plain): boolean => String(value).endsWith("Z");

/** Returns undefined if the value does not fit. */
export function coerced(kind: string, value: Plain): string | number | undefined {
  const text = String(value);
  if (kind === "text" || kind === "keyword") return text;
  if (kind === "boolean") return { true: 1, false: 0 }[text];
  if (isTime(value)) return Date.parse(text);
  return /^-?[\d.]+$/.test(text) ? Number(text) : undefined;
}

export function valuesOf(root: PlainField, source: object, prefix = ""): PlainValue[] {
  return Object.entries(source).flatMap(([key, given]) =>
    ([given].flat() as (Plain | object | null)[]).flatMap((value) => {
      const name = prefix + key;
      const field = fieldAt(root, name);
      if (value === null) return [];
      if (typeof value !== "object")
        return [name, field?.copy_to ?? []].flat().flatMap((one) => valuesAt(root, one, value));
      if (!isDeclaredLeaf(field)) return valuesOf(root, value, `${name}.`);
      return [name, ...Object.keys(field.fields ?? {}).map((inner) => `${name}.${inner}`)].map(
        ignored,
      );
    }),
  );
}

function valuesAt(root: PlainField, name: string, value: Plain): PlainValue[] {
  const field = fieldAt(root, name);
  const byJsonType = typed(name, jsonFieldOf(value), value, true);
  if (field === undefined) {
    const parent = fieldAt(root, name.split(".")[0] ?? "") ?? root;
    return kindOf(parent) === "object" && (parent.dynamic ?? root.dynamic) === "false"
      ? []
      : byJsonType;
  }
  const isGuessed = field.meta !== undefined;
  if (kindOf(field) === "object") return isGuessed ? byJsonType : [ignored(name)];
  return [...typed(name, field, value, isGuessed), ...(isGuessed ? byJsonType : [])];
}

function jsonFieldOf(value: Plain): PlainField {
  if (typeof value === "number" || isTime(value)) return { type: "long" };
  return typeof value === "boolean"
    ? { type: "boolean" }
    : { type: "text", fields: { keyword: { type: "keyword", ignore_above: 256 } } };
}

function typed(name: string, field: PlainField, given: Plain, isGuessed: boolean): PlainValue[] {
  const inner = Object.entries(field.fields ?? {}).flatMap(([key, one]) =>
    typed(`${name}.${key}`, one, given, isGuessed),
  );
  const kind = kindOf(field);
  const value = coerced(kind, given);
  if (value === undefined) return isGuessed ? inner : [ignored(name), ...inner];
  if (String(value).length > (field.ignore_above ?? Infinity)) return inner;
  return [
    { name, kind, value: field.type === "long" && !isGuessed ? Math.trunc(Number(value)) : value },
    ...inner,
  ];
}

function ignored(value: string): PlainValue {
  return { name: "_ignored", kind: "keyword", value };
}

/** A path without a mapping is a number if any document of the shard has a number there. */
export function withTypedDigits<Document extends { readonly values: readonly PlainValue[] }>(
  root: PlainField,
  all: readonly Document[],
): Document[] {
  const numbers = all.flatMap(({ values }) => values.filter(({ kind }) => kind === "number"));
  const numberNames = new Set(numbers.map(({ name }) => name));
  const typedOf = (one: PlainValue): PlainValue[] => {
    const name = one.kind === "keyword" ? one.name.replace(/\.keyword$/, "") : one.name;
    const field = fieldAt(root, name);
    const isUnmapped = kindOf(field ?? {}) === "object";
    const isNumber = isUnmapped ? numberNames.has(name) : kindOf(field ?? {}) === "number";
    const value = typeof one.value === "string" ? coerced("number", one.value) : undefined;
    if (!isNumber || isDeclaredLeaf(field) || value === undefined) return [one];
    const read = isUnmapped ? [{ name, kind: "number", value, isRead: true }] : [];
    return [{ ...one, isTyped: true }, ...read];
  };
  return all.map((document) => ({ ...document, values: document.values.flatMap(typedOf) }));
}
