/** The fields of the chosen indices, and those among them that a log line usually has. */
import type { Scalar } from "./json.js";
import type { Filter } from "./view.js";

export interface Field {
  readonly name: string;
  /** Several if the indices differ. */
  readonly types: readonly string[];
  /** The field that has the whole values, such as `host.keyword`. Only it can be counted. */
  readonly exact: string | undefined;
  /** True if some indices have the whole values in the field, and all others in its `.keyword`. */
  readonly isSplit: boolean;
}

export interface Fields {
  readonly all: ReadonlyMap<string, Field>;
  /** Undefined if the documents are listed by relevance. */
  readonly time: string | undefined;
  readonly message: string | undefined;
  /** Indices can differ in the field that they use. */
  readonly levels: readonly Field[];
  /** The fields for the host, and those for the service. */
  readonly origins: readonly (readonly string[])[];
}

/** The types of each field, each with its indices. The list is empty if all indices are alike. */
export type FieldTypes = ReadonlyMap<string, Readonly<Record<string, readonly string[]>>>;

/** Earlier names have priority. */
const usualNames = {
  time: "@timestamp timestamp time ts timegenerated timereported",
  message: "message msg MESSAGE log body text line title",
  level: "log.level level severity severity_text severityText levelname loglevel PRIORITY",
  host: "host.name host.hostname hostname host HOST kubernetes.pod.name kubernetes.pod_name",
  service: "service.name service app application container.name programname PROGRAM",
};
const countable = [
  /^(constant_)?keyword$/,
  /^(byte|short|integer|(unsigned_)?long|double|(half_|scaled_)?float)$/,
  /^boolean$/,
  /^ip$/,
];
/** A guessed `.keyword` omits longer values. */
const keywordLengthMax = 256;
/** A longer phrase could have more words than a query may have. */
const filterLengthMax = 1000;

/** @param chosenTime See `View.time`. */
export function fieldsOf(types: FieldTypes, chosenTime: string): Fields {
  const all = new Map<string, Field>();
  for (const name of [...types.keys()].sort()) {
    const field = fieldOf(name, types);
    const isInner = name.endsWith(".keyword") && types.get(shownName(name))?.["text"] !== undefined;
    if (!isInner && !field.types.every((type) => /^(_|object$|nested$)/.test(type)))
      all.set(name, field);
  }
  const among = (names: string): Field[] => names.split(" ").flatMap((name) => all.get(name) ?? []);
  const time = chosenTime === "" ? among(usualNames.time).find(isDate)?.name : chosenTime;
  return {
    all,
    time: time === "_score" ? undefined : time,
    message: among(usualNames.message)[0]?.name,
    levels: among(usualNames.level),
    origins: [usualNames.host, usualNames.service].map((names) =>
      among(names).map(({ name }) => name),
    ),
  };
}

function fieldOf(name: string, all: FieldTypes): Field {
  const own = all.get(name) ?? {};
  const types = Object.keys(own).filter((type) => type !== "unmapped");
  const { keyword: inner, unmapped: lacking = [] } = all.get(`${name}.keyword`) ?? {};
  const texts = own["text"] ?? [];
  const isLacking =
    texts.length === 0 ? lacking.length > 0 : texts.some((index) => lacking.includes(index));
  const hasInner = inner !== undefined && !isLacking;
  const isCountable = countable.some((kind) => types.every((type) => kind.test(type)));
  const ofText = hasInner && types.join() === "text" ? `${name}.keyword` : undefined;
  const isSplit = hasInner && types.toSorted().join() === "keyword,text";
  return { name, types, exact: isCountable ? name : ofText, isSplit };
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
  return new Map([...types].map(([name, [type = ""]]) => [name, { [type]: [] }]));
}

/** Returns undefined if no query can select the value. */
export function filterFor(fields: Fields, name: string, value: Scalar): Filter | undefined {
  if (value === null) return ["-", "exists", name, null];
  const length = typeof value === "string" ? value.length : 0;
  if (length > filterLengthMax) return undefined;
  const { exact, isSplit } = fields.all.get(name) ?? {};
  if (isSplit === true && length <= keywordLengthMax) return ["+", "split_term", name, value];
  const isExact = exact !== undefined && (exact === name || length <= keywordLengthMax);
  return isExact ? ["+", "term", exact, value] : ["+", "match_phrase", name, value];
}

/** Returns the fields that a query string or a filter names, but that no index has. */
export function unknownFields({ all }: Fields, q: string, filters: readonly Filter[]): string[] {
  const withoutValues = q.replaceAll(/"(?:\\.|[^"\\])*"|[[{][^\]}]*/g, " ");
  const typed = [...withoutValues.matchAll(/(?:^|[\s(])[-+]?([a-z@][\w.@-]*):/gi)].map(
    ([, name = ""]) => name,
  );
  const isKnown = (name: string): boolean =>
    all.has(name) || (name.includes(".") && isKnown(name.replace(/\.[^.]*$/, "")));
  return [...new Set([...typed, ...filters.map(([, , name]) => name)])].filter(
    (name) => !isKnown(name),
  );
}

export function inverted([sign, ...subject]: Filter): Filter {
  return [sign === "+" ? "-" : "+", ...subject];
}
