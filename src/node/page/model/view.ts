/** A view is all that the page shows, apart from the documents. The address contains all of it. */
import { isScalar, parseExactly, type Scalar } from "./json.js";
import { resolved } from "./times.js";

/** Has all parts of its query, so that a shared address does not depend on the mapping. */
export type Filter = readonly [
  sign: "+" | "-",
  /** `split_term` is a `term` on `.keyword` where that exists, and else on the field. */
  query: "term" | "split_term" | "match_phrase" | "exists",
  field: string,
  value: Scalar,
];

/** The sort values of a line: its time or score, its index, and its ID. */
export type Place = readonly [first: Scalar, index: string, id: string];

export interface View {
  readonly index: string;
  readonly q: string;
  readonly from: string;
  readonly to: string;
  /** The range before the first drag, with which the page compares the current one. */
  readonly around: readonly [from: string, to: string] | undefined;
  /** The field for the time. Empty to find one, and `_score` to list by relevance. */
  readonly time: string;
  readonly filters: readonly Filter[];
  readonly columns: readonly string[];
  /** The line whose neighbours are shown. */
  readonly context: Place | undefined;
  /** True if the context has all services of the host. */
  readonly wholeHost: boolean;
  readonly utc: boolean;
  readonly wrap: boolean;
  readonly follow: boolean;
}

export const firstView: View = {
  index: "",
  q: "",
  from: "now-1h",
  to: "now",
  around: undefined,
  time: "",
  filters: [],
  columns: [],
  context: undefined,
  wholeHost: false,
  utc: false,
  wrap: false,
  follow: false,
};

type Check = (value: unknown) => boolean;

const isText: Check = (value) => typeof value === "string";
const isTime: Check = (value) => typeof value === "string" && !Number.isNaN(resolved(value, 0));
const isFlag: Check = (value) => typeof value === "boolean";

function oneOf(...words: readonly unknown[]): Check {
  return (value) => words.includes(value);
}

function listOf(check: Check): Check {
  return (value) => Array.isArray(value) && value.every(check);
}

function tupleOf(...checks: readonly Check[]): Check {
  return (value) =>
    Array.isArray(value) &&
    value.length === checks.length &&
    checks.every((check, at) => check(value[at]));
}

const checks: Readonly<Record<keyof View, Check>> = {
  index: isText,
  q: isText,
  from: isTime,
  to: isTime,
  around: tupleOf(isTime, isTime),
  time: isText,
  filters: listOf(
    tupleOf(
      oneOf("+", "-"),
      oneOf("term", "split_term", "match_phrase", "exists"),
      isText,
      isScalar,
    ),
  ),
  columns: listOf(isText),
  context: tupleOf(isScalar, isText, isText),
  wholeHost: isFlag,
  utc: isFlag,
  wrap: isFlag,
  follow: isFlag,
};
const names = Object.keys(checks) as (keyof View)[];

/** Texts are written as they are, and other values as JSON. */
export function addressOf(view: View): string {
  const query = new URLSearchParams();
  for (const name of names) {
    const [value, json] = [view[name], JSON.stringify(view[name])];
    if (json !== JSON.stringify(firstView[name]))
      query.set(name, isText(value) ? (value as string) : json);
  }
  return `#${query.toString()}`;
}

/** `ignored` names the invalid parts, for example of an address that a chat program has cut. */
export function viewAt(address: string): { view: View; ignored: string[] } {
  const query = new URLSearchParams(address.slice("#".length));
  const view: Record<string, unknown> = { ...firstView };
  const ignored: string[] = [];
  for (const name of names) {
    const text = query.get(name);
    if (text === null) continue;
    const value = isText(firstView[name]) ? text : parsed(text);
    if (checks[name](value)) view[name] = value;
    else ignored.push(name);
  }
  return { view: view as unknown as View, ignored };
}

function parsed(text: string): unknown {
  try {
    return parseExactly(text);
  } catch {
    return undefined;
  }
}

/** Replaces a filter for the same value, whatever its sign. */
export function withFilter(filters: readonly Filter[], added: Filter): Filter[] {
  const subjectOf = (filter: Filter): string => JSON.stringify(filter.slice(1));
  return [...filters.filter((one) => subjectOf(one) !== subjectOf(added)), added];
}
