/** The fields of the chosen indices, and those among them that a log line usually has. */
import type { Scalar } from "./json.js";
import type { Filter } from "./view.js";

export interface Field {
  readonly name: string;
  /** Several if the indices differ. */
  readonly types: readonly string[];
  /** The field that has the whole values, such as `host.keyword`. Only it can be counted. */
  readonly exact: string | undefined;
}

export interface Fields {
  readonly all: ReadonlyMap<string, Field>;
  /** Undefined if the documents are listed by relevance. */
  readonly time: string | undefined;
  readonly message: string | undefined;
  readonly level: Field | undefined;
  /** The fields for the host and the service, whose values the context of a line shares. */
  readonly origin: readonly string[];
}

export type FieldTypes = ReadonlyMap<string, readonly string[]>;

/** The first name that exists is used. */
const usualNames = {
  time: "@timestamp timestamp time ts timegenerated timereported",
  message: "message msg MESSAGE log body text line title",
  level: "log.level level severity severity_text severityText levelname loglevel PRIORITY",
  host: "host.name host.hostname hostname host HOST kubernetes.pod.name kubernetes.pod_name",
  service: "service.name service app application container.name programname PROGRAM",
};
const countable =
  /^(keyword|constant_keyword|boolean|ip|byte|short|integer|(unsigned_)?long|double|(half_|scaled_)?float)$/;
/** A guessed `.keyword` omits longer values. */
const keywordLengthMax = 256;
/** A longer phrase could have more words than a query may have. */
const filterLengthMax = 1000;

/** @param chosenTime See `View.time`. */
export function fieldsOf(types: FieldTypes, chosenTime: string): Fields {
  const all = new Map<string, Field>();
  const isCountable = (name: string): boolean =>
    types.get(name)?.every((type) => countable.test(type)) === true;
  for (const [name, own] of [...types].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const isInner = name.endsWith(".keyword") && types.get(shownName(name))?.includes("text");
    if (isInner === true || own.every((type) => /^(_|object$|nested$)/.test(type))) continue;
    // If a field is a keyword in some indices, only the others have `.keyword`.
    const exact = own.join() === "text" ? `${name}.keyword` : name;
    all.set(name, { name, types: own, exact: isCountable(exact) ? exact : undefined });
  }
  const find = (names: string, fits: (field: Field) => boolean = () => true): Field | undefined =>
    names
      .split(" ")
      .map((name) => all.get(name))
      .find((field) => field !== undefined && fits(field));
  const time = chosenTime === "" ? find(usualNames.time, isDate)?.name : chosenTime;
  return {
    all,
    time: time === "_score" ? undefined : time,
    message: find(usualNames.message)?.name,
    level: find(usualNames.level),
    origin: [usualNames.host, usualNames.service].flatMap((names) => find(names)?.name ?? []),
  };
}

export function isDate({ types }: Field): boolean {
  return types.some((type) => type.startsWith("date") && type !== "date_range");
}

export function shownName(name: string): string {
  return name.replace(/\.keyword$/, "");
}

/** Guesses the types from the `fields` of some hits, which include inner fields. */
export function typesOfValues(
  hits: readonly Readonly<Record<string, readonly unknown[]>>[],
): FieldTypes {
  const types = new Map<string, string[]>();
  for (const [name, [value]] of hits.flatMap((hit) => Object.entries(hit))) {
    if (typeof value !== "string")
      types.set(name, [typeof value === "boolean" ? "boolean" : "long"]);
    else if (/^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(value)) types.set(name, ["date"]);
    else types.set(name, [/\s/.test(value) && !name.endsWith(".keyword") ? "text" : "keyword"]);
  }
  for (const [name, [type]] of types)
    if (type === "keyword" && types.has(`${name}.keyword`)) types.set(name, ["text"]);
  return types;
}

/** Returns undefined if no query can select the value. */
export function filterFor(fields: Fields, name: string, value: Scalar): Filter | undefined {
  if (value === null) return ["-", "exists", name, null];
  const length = typeof value === "string" ? value.length : 0;
  if (length > filterLengthMax) return undefined;
  const exact = fields.all.get(name)?.exact;
  const isExact = exact !== undefined && (exact === name || length <= keywordLengthMax);
  return isExact ? ["+", "term", exact, value] : ["+", "match_phrase", name, value];
}

export function inverted([sign, ...subject]: Filter): Filter {
  return [sign === "+" ? "-" : "+", ...subject];
}

export const levels = ["error", "warning", "other"] as const;
export type Level = (typeof levels)[number];

/** Knows the names of most loggers, and the numbers of syslog (0 to 7) and pino (10 to 60). */
export function levelOf(text: string): Level {
  if (/^(err|fatal|crit|alert|emerg|severe|panic|[0-3]$|[56]0$|[ef]$)/i.test(text)) return "error";
  return /^(warn|4$|40$|w$)/i.test(text) ? "warning" : "other";
}
