/**
 * Building blocks for the JSON codecs of records and commands.
 *
 * Encoding is canonical: fields have the order of their declaration, and the entries of a `record`
 * are sorted by key. Decoding is strict: if a field is missing, unknown or of another type, the
 * result is undefined, so that a member never acts on a value that it understands only in part.
 */
import { compareStrings } from "../base/sorted.js";

export interface Codec<T> {
  encode(value: T): unknown;
  /**
   * Returns undefined if `json` is not exactly a value of this type. The result reuses the objects
   * of `json`, to save memory. Decoding can modify `json`, so the caller must not use it
   * afterwards.
   */
  decode(json: unknown): T | undefined;
  text(value: T): string;
  /** Returns undefined if `text` is not JSON, or is not exactly a value of this type. */
  parse(text: string): T | undefined;
}

interface Optional<T> extends Codec<T> {
  readonly isOptional: true;
}

/** The codec of each field of `T`. Optional fields are wrapped by {@link optional}. */
export type Fields<T> = {
  readonly [K in keyof T]-?: Partial<Pick<T, K>> extends Pick<T, K>
    ? Optional<Exclude<T[K], undefined>>
    : Codec<T[K]>;
};

/** A codec for values that are their own JSON. */
function scalar<T>(decode: (json: unknown) => T | undefined): Codec<T> {
  return withText({ encode: (value) => value, decode });
}

export const string: Codec<string> = scalar((json) =>
  typeof json === "string" ? json : undefined,
);

export const integer: Codec<number> = withText({
  // Adding 0 turns -0 into 0, as JSON does.
  encode: (value) => value + 0,
  decode: (json) => (Number.isSafeInteger(json) ? (json as number) : undefined),
});

export const natural: Codec<number> = withText({
  encode: (value) => value + 0,
  decode: (json) =>
    Number.isSafeInteger(json) && (json as number) >= 0 ? (json as number) : undefined,
});

export const boolean: Codec<boolean> = scalar((json) =>
  typeof json === "boolean" ? json : undefined,
);

export const trueCodec: Codec<true> = scalar((json) => (json === true ? true : undefined));

export function oneOf<T extends string>(...values: readonly T[]): Codec<T> {
  return scalar((json) => {
    for (const value of values) if (value === json) return value;
    return undefined;
  });
}

export const stringOrNull: Codec<string | null> = scalar((json) =>
  typeof json === "string" || json === null ? json : undefined,
);

/** All empty lists and records share these values to save memory, because most are empty. */
const emptyList: readonly never[] = [];
const emptyRecord: Readonly<Record<string, never>> = Object.freeze({});

export function list<T>(item: Codec<T>): Codec<readonly T[]> {
  return withText({
    encode: (value) => value.map((each) => item.encode(each)),
    decode: (json) => {
      if (!Array.isArray(json)) return undefined;
      const items = json as unknown[];
      if (items.length === 0) return emptyList;
      for (let at = 0; at < items.length; at += 1) {
        const value = item.decode(items[at]);
        if (value === undefined) return undefined;
        if (value !== items[at]) items[at] = value;
      }
      return items as T[];
    },
  });
}

/** A record with any keys, even `__proto__`: `Object.fromEntries` creates it as a normal key. */
export function record<T>(item: Codec<T>): Codec<Readonly<Record<string, T>>> {
  return withText({
    encode: (value) => {
      const keys = Object.keys(value);
      if (keys.length === 0) return emptyRecord;
      return Object.fromEntries(
        keys.sort(compareStrings).map((key) => [key, item.encode(value[key] as T)]),
      );
    },
    decode: (json) => {
      if (!isObject(json)) return undefined;
      const keys = Object.keys(json);
      if (keys.length === 0) return emptyRecord;
      for (const key of keys) {
        const value = item.decode(json[key]);
        if (value === undefined) return undefined;
        if (value !== json[key]) json[key] = value;
      }
      const isSorted = keys.every((key, at) => at === 0 || (keys[at - 1] ?? "") < key);
      const sorted = isSorted
        ? json
        : Object.fromEntries(keys.sort(compareStrings).map((key) => [key, json[key]]));
      return sorted as Record<string, T>;
    },
  });
}

export function optional<T>(codec: Codec<T>): Optional<T> {
  return { ...codec, isOptional: true };
}

export function object<T extends object>(fields: Fields<T>): Codec<T> {
  const known = Object.entries(fields) as readonly (readonly [string, Codec<unknown>])[];
  const declared = known.map(([key, codec]) => ({ key, codec, isOptional: "isOptional" in codec }));
  return withText({
    encode: (value) => {
      const source = value as Readonly<Record<string, unknown>>;
      const json: Record<string, unknown> = {};
      for (const { key, codec } of declared) {
        const field = source[key];
        if (field !== undefined) json[key] = codec.encode(field);
      }
      return json;
    },
    decode: (json) => {
      if (!isObject(json)) return undefined;
      let knownKeyCount = 0;
      for (const { key, codec, isOptional } of declared) {
        const given = json[key];
        if (given === undefined) {
          if (isOptional) continue;
          return undefined;
        }
        const field = codec.decode(given);
        if (field === undefined) return undefined;
        if (field !== given) json[key] = field;
        knownKeyCount += 1;
      }
      return Object.keys(json).length === knownKeyCount ? (json as T) : undefined;
    },
  });
}

/** `variants` has the fields for each value of the field `tag`. */
export function union<T extends object, K extends keyof T & string>(
  tag: K,
  variants: { readonly [V in T[K] & string]: Fields<Extract<T, Readonly<Record<K, V>>>> },
): Codec<T> {
  const entries = Object.entries(variants) as [string, Fields<T>][];
  const byTag = new Map<unknown, Codec<T>>(entries.map(([key, fields]) => [key, object(fields)]));
  return withText({
    encode: (value) => byTag.get(value[tag])?.encode(value),
    decode: (json) => (isObject(json) ? byTag.get(json[tag])?.decode(json) : undefined),
  });
}

/** Looks up the codec only when it is used, which allows recursive types. */
export function lazily<T>(codec: () => Codec<T>): Codec<T> {
  return withText({
    encode: (value) => codec().encode(value),
    decode: (json) => codec().decode(json),
  });
}

export function withText<T>(codec: Pick<Codec<T>, "encode" | "decode">): Codec<T> {
  return {
    ...codec,
    text: (value) => JSON.stringify(codec.encode(value)),
    parse: (text) => {
      const json = parseJson(text);
      return json === undefined ? undefined : codec.decode(json);
    },
  };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}

function isObject(json: unknown): json is Record<string, unknown> {
  return typeof json === "object" && json !== null && !Array.isArray(json);
}
