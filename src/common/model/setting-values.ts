/**
 * Parses the values of settings. Clients send them as JSON in OpenSearch's format, and the state
 * stores them as text. A {@link SettingForm} parses the text of one kind of value, such as a time.
 */
import { isJsonObject, type JsonObject } from "../base/canonical-json.js";
import { MasterError } from "../base/errors.js";
import { isJsonNumber } from "../base/exact-number.js";
import { jsonStart, keysOf } from "../base/large-json.js";

export interface SettingForm<T> {
  /** Description of the allowed values, which follows the word "use" in error messages. */
  readonly allowed: string;
  /** Upper case is allowed, and stored as lower case. */
  readonly isCaseless?: true;
  parse(text: string): T | undefined;
}

/** A limit on the used space of a disk: a maximum used ratio, or a minimum of free bytes. */
export type Watermark =
  | { readonly kind: "used_ratio"; readonly ratio: number; readonly text: string }
  | { readonly kind: "free_bytes"; readonly freeBytes: number; readonly text: string };

const bytesPerUnit: Readonly<Record<string, number>> = {
  b: 1,
  k: 2 ** 10,
  m: 2 ** 20,
  g: 2 ** 30,
  t: 2 ** 40,
  p: 2 ** 50,
};
const msPerUnit: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** Maps the spellings of each unit to the short spelling that a {@link SettingForm} accepts. */
const writtenUnits: readonly (readonly [written: RegExp, unit: string])[] = [
  [/^(ms|msecs?|millis|milliseconds?)$/, "ms"],
  [/^(s|secs?|seconds?)$/, "s"],
  [/^(m|mins?|minutes?)$/, "m"],
  [/^(h|hrs?|hours?)$/, "h"],
  [/^(d|days?)$/, "d"],
  [/^%$/, "%"],
  [/^ki?b$/, "kb"],
  [/^mi?b$/, "mb"],
  [/^gi?b$/, "gb"],
  [/^ti?b$/, "tb"],
  [/^pi?b$/, "pb"],
];

/**
 * Converts an amount such as `10 GiB`, `5 min` or `85 %` to the short spelling (`10gb`, `5m`,
 * `85%`) that every release can parse. Returns other texts unchanged.
 */
export function plainAmount(text: string): string {
  const [, amount, written = ""] = /^\s*(\d+(?:\.\d+)?)\s*([a-z]+|%)\s*$/i.exec(text) ?? [];
  const unit = writtenUnits.find(([pattern]) => pattern.test(written.toLowerCase()))?.[1];
  return amount === undefined || unit === undefined ? text : `${amount}${unit}`;
}

/** Returns the used space at which a disk of this size reaches the watermark. */
export function watermarkBytes(mark: Watermark, diskTotalBytes: number): number {
  return mark.kind === "used_ratio" ? diskTotalBytes * mark.ratio : diskTotalBytes - mark.freeBytes;
}

export function wordForm<T extends string>(...words: readonly T[]): SettingForm<T> {
  return {
    allowed: `one of [${words.join(", ")}]`,
    isCaseless: true,
    parse: (text) => words.find((word) => word === text.toLowerCase()),
  };
}

export function integerForm(min: number): SettingForm<number> {
  const allowed =
    min < 0
      ? `an integer of at least ${String(min)} (${String(min)} means no limit)`
      : `an integer of at least ${String(min)}`;
  return {
    allowed,
    parse: (text) => {
      const value = /^-?\d{1,9}$/.test(text) ? Number(text) : undefined;
      return value === undefined || value < min ? undefined : value;
    },
  };
}

export function countForm(min: number, max: number): SettingForm<number> {
  return {
    allowed: `an integer from ${String(min)} to ${String(max)}`,
    parse: (text) => {
      const value = /^-?\d{1,10}$/.test(text) ? Number(text) : undefined;
      return value === undefined || value < min || value > max ? undefined : value;
    },
  };
}

export function textForm(lengthMax: number): SettingForm<string> {
  return {
    allowed: `at most ${String(lengthMax)} characters`,
    parse: (text) => (text.length > lengthMax ? undefined : text),
  };
}

export const versionForm: SettingForm<string> = {
  allowed: "three numbers with dots, such as 2.19.0",
  parse: (text) => (/^(?:(?:0|[1-9]\d{0,2})(?:\.(?!$)|$)){3}$/.test(text) ? text : undefined),
};

export const switchForm: SettingForm<boolean> = {
  allowed: "[true] or [false]",
  isCaseless: true,
  parse: (text) => (text === "true" ? true : text === "false" ? false : undefined),
};

export const listForm: SettingForm<readonly string[]> = {
  allowed: "a comma-separated list",
  parse: listOf,
};

/** `max` is Infinity for `all`. */
export interface ReplicaRange {
  readonly min: number;
  readonly max: number;
}

export const replicaRangeForm: SettingForm<ReplicaRange | false> = {
  allowed: "[false], or a range as [0-1] or [0-all]",
  parse: (text) => {
    if (text === "false") return false;
    const [, from, to] = /^(\d{1,10})-(\d{1,10}|all)$/.exec(text) ?? [];
    const [min, max] = [Number(from), to === "all" ? Infinity : Number(to)];
    return min <= max ? { min, max } : undefined;
  },
};

export const watermarkForm: SettingForm<Watermark> = {
  allowed: "used space as [85%] or [0.85], or free space as [10gb]",
  parse: (text) => {
    const ratio = ratioOf(text);
    if (ratio !== undefined) return { kind: "used_ratio", ratio, text };
    const bytes = bytesOf(text);
    return bytes === undefined ? undefined : { kind: "free_bytes", freeBytes: bytes, text };
  },
};

/** A time in milliseconds. */
export function timeForm(maxMs: number): SettingForm<number> {
  return {
    allowed: `a time as [500ms], [60s], [5m], [2h] or [1d], up to ${String(maxMs / 86_400_000)}d`,
    parse: (text) => {
      if (text === "0") return 0;
      const [, digits, unit] = /^(\d{1,12})(ms|s|m|h|d)$/.exec(text.toLowerCase()) ?? [];
      const ms = Number(digits) * (msPerUnit[unit ?? ""] ?? Number.NaN);
      return ms <= maxMs ? ms : undefined;
    },
  };
}

/** A time in milliseconds that is either 0 or at least one second. */
export function delayForm(maxMs: number): SettingForm<number> {
  const time = timeForm(maxMs);
  return {
    allowed: `[0] to disable it, or a time from [1s] to [${String(maxMs / 86_400_000)}d]`,
    parse: (text) => {
      const ms = time.parse(text);
      return ms !== undefined && ms > 0 && ms < 1000 ? undefined : ms;
    },
  };
}

export function listOf(text: string): readonly string[] {
  const words = text.split(",").map((word) => word.trim());
  return words.filter((word) => word !== "");
}

function ratioOf(text: string): number | undefined {
  const [, digits, percent] = /^(\d{1,3}(?:\.\d{1,9})?)(%?)$/.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const ratio = percent === "%" ? Number(digits) / 100 : Number(digits);
  return ratio <= 1 ? ratio : undefined;
}

export function bytesOf(text: string): number | undefined {
  const [, digits, unit] = /^(\d{1,15}(?:\.\d{1,3})?)(b|[kmgtp]b?)$/.exec(text.toLowerCase()) ?? [];
  const bytes = Math.floor(Number(digits) * (bytesPerUnit[unit?.[0] ?? ""] ?? Number.NaN));
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/** Values by flat name, such as `index.blocks.write`. Null resets a setting to its default. */
export type FlatSettings = ReadonlyMap<string, string | null>;

/**
 * Converts JSON settings, which can be nested, flat or mixed, to text by flat name.
 *
 * @param where Name of the object, for messages.
 * @throws MasterError `invalid_argument` with the name of the invalid setting.
 */
export function flatSettings(given: unknown, where: string): FlatSettings {
  if (!isJsonObject(given)) {
    throw settingError(`[${where}] must be an object, not ${valueForMessage(given)}`, where);
  }
  return uniqueNames(withEntries([], given, ""), where);
}

/** Like {@link flatSettings}, for index settings. Their prefix `index.` is optional. */
export function indexSettingsOf(given: unknown, where: string): FlatSettings {
  const named = [...flatSettings(given, where)].map(([name, value]) => {
    const isFull = /^(index|archived)\./.test(name) || name === "*";
    return [isFull ? name : `index.${name}`, value] as const;
  });
  return uniqueNames(named, where);
}

/** Replaces null with an empty text, which is how requests reset an index setting. */
export function withEmptyForNull(flat: FlatSettings): Record<string, string> {
  return Object.fromEntries([...flat].map(([name, value]) => [name, value ?? ""]));
}

function uniqueNames(
  entries: Iterable<readonly [string, string | null]>,
  where: string,
): FlatSettings {
  const flat = new Map<string, string | null>();
  for (const [name, value] of entries) {
    if (flat.has(name)) throw settingError(`setting [${name}] is given twice in [${where}]`, name);
    flat.set(name, value);
  }
  return flat;
}

type Entry = readonly [name: string, value: string | null];

/** Adds the settings in `fields` to `entries`, and returns that list. */
function withEntries(entries: Entry[], fields: JsonObject, prefix: string): Entry[] {
  for (const key of keysOf(fields)) {
    const value = fields[key];
    const name = `${prefix}${key}`;
    if (key === "") throw settingError(`[${prefix}] has a setting without a name`, prefix);
    if (isJsonObject(value)) withEntries(entries, value, `${name}.`);
    else entries.push([name, textOf(value, name)]);
  }
  return entries;
}

/**
 * A list is stored as comma-separated words with a trailing comma, which distinguishes a list from
 * a string. If a word is empty or contains a comma, the list is stored as JSON.
 */
function textOf(value: unknown, name: string): string | null {
  if (value === null) return null;
  if (!Array.isArray(value)) return wordOf(value, name);
  const words = value.map((item) => wordOf(item, name));
  const isPlain = words.every((word) => word !== "" && !word.includes(","));
  return isPlain ? `${words.join(",")},` : JSON.stringify(words);
}

const analysisTextNames =
  /^index\.analysis\..+\.(pattern|replacement|delimiter|(token_)?separator|custom_token_chars)$/;

/** Converts a stored value back to the list or text that the request contained. */
export function listOrText(name: string, text: string): string | readonly string[] {
  if (analysisTextNames.test(name)) return text;
  // An empty text is stored as a space, because "" resets a setting.
  if (text === " ") return "";
  if (text.endsWith(",")) return listOf(text);
  if (!text.startsWith("[") || !text.endsWith("]")) return text;
  try {
    const value: unknown = JSON.parse(text);
    return Array.isArray(value) && value.every((word) => typeof word === "string") ? value : text;
  } catch {
    return text;
  }
}

function wordOf(value: unknown, name: string): string {
  if (typeof value === "string") return value;
  if (isJsonNumber(value) || typeof value === "boolean") return String(value);
  throw settingError(`setting [${name}] does not take ${valueForMessage(value)}`, name);
}

function valueForMessage(value: unknown): string {
  return `[${jsonStart(value, 200)}]`;
}

export function settingError(text: string, setting: string): MasterError {
  return new MasterError("invalid_argument", text, { setting });
}
