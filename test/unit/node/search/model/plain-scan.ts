/** The reference for searches: it tests each document, and sorts all matches. */
import { phraseTestOf, simplerQueryOf, termTestOf } from "./plain-patterns.js";
import { coerced, fieldAt, isDeclaredLeaf, kindOf } from "./plain-values.js";
import type { Plain, PlainField, PlainValue } from "./plain-values.js";

export interface PlainDocument {
  readonly id: string;
  readonly sequence: number;
  readonly values: readonly PlainValue[];
}

export interface PlainSortKey {
  readonly name: string;
  readonly order: string;
  readonly missing?: string;
  readonly mode?: string;
}

/** Null stands for a missing value. */
export type PlainSortValue = string | number | null;
type Test = (document: PlainDocument) => boolean;
type Bool = Partial<Record<"must" | "filter" | "should" | "must_not", object[]>> & {
  minimum_should_match?: number;
};

/** The search must be rejected. */
export class Rejection extends Error {}

const onlyEntryOf = (object: unknown): [string, unknown] =>
  Object.entries(object as object)[0] ?? ["", {}];
const wordsOf = (text: Plain): string[] =>
  String(text)
    .toLowerCase()
    .match(/[\w.]+/g) ?? [];
const termsOf = ({ kind, value }: PlainValue): (string | number)[] =>
  kind === "text" ? wordsOf(value) : [value];
const compare = (one: string | number, other: string | number): number =>
  Number(one > other) - Number(one < other);

/** @param isFound True if a pattern has found the field of the query. */
export function testOf(root: PlainField, query: object, isFound = false): Test {
  const [type, body] = onlyEntryOf(query);
  const [name, given] = onlyEntryOf(body);
  const simpler = simplerQueryOf(type, body);
  if (simpler !== undefined) return testOf(root, simpler);
  if (type === "lenient") return lenientTest(root, body as object);
  if (type === "everywhere") return everywhereTest(root, body as object);
  if (type === "match_all") return () => true;
  if (type === "bool") return boolTest(root, body as Bool);
  if (type === "ids") return ({ id }) => (given as string[]).includes(id);
  if (type === "exists") {
    const field = given as string;
    const isLeaf = isDeclaredLeaf(fieldAt(root, field));
    return ({ values }) =>
      values.some((one) => one.name === field || (!isLeaf && one.name.startsWith(`${field}.`)));
  }
  return fieldTest(root, { type, name, given }, isFound);
}

function fieldTest(
  root: PlainField,
  { type, name, given }: { type: string; name: string; given: unknown },
  isFound: boolean,
): Test {
  const field = fieldAt(root, name);
  if (isDeclaredLeaf(field)) {
    const test = columnTest(type, name, kindOf(field), given);
    if (test === undefined) throw new Rejection();
    return test;
  }
  const tests = ["number", "boolean", "keyword", "text"].map((kind) => {
    if (type !== "range" || kind !== "text") return columnTest(type, name, kind, given);
    const isText = name !== "time" && typeof onlyEntryOf(given)[1] === "string";
    return isText ? columnTest(type, `${name}.keyword`, "keyword", given) : undefined;
  });
  const seesTyped =
    !isFound && (name.endsWith(".keyword") || termTestOf(type, given) !== undefined);
  return (document) => {
    const values = document.values.filter(({ isTyped }) => seesTyped || isTyped !== true);
    return tests.some((test) => test?.({ ...document, values }) === true);
  };
}

/** The query has the field `*`. It must hold for one field of the document. */
function everywhereTest(root: PlainField, query: object): Test {
  const [type, body] = onlyEntryOf(query);
  const given = onlyEntryOf(body)[1];
  return (document) =>
    document.values.some(
      ({ name }) =>
        name !== "_ignored" && lenientTest(root, { [type]: { [name]: given } }, true)(document),
    );
}

function lenientTest(root: PlainField, query: object, isFound = false): Test {
  try {
    return testOf(root, query, isFound);
  } catch (error) {
    if (error instanceof Rejection) return () => false;
    throw error;
  }
}

function boolTest(root: PlainField, bool: Bool): Test {
  const testsOf = (queries: object[] = []): Test[] => queries.map((query) => testOf(root, query));
  const required = [...testsOf(bool.must), ...testsOf(bool.filter)];
  const [optional, excluded] = [testsOf(bool.should), testsOf(bool.must_not)];
  const countMin =
    bool.minimum_should_match ?? Number(required.length === 0 && optional.length > 0);
  return (document) => {
    const holds = (test: Test): boolean => test(document);
    return (
      required.every(holds) && !excluded.some(holds) && optional.filter(holds).length >= countMin
    );
  };
}

const signs: Readonly<Record<string, number[]>> = { gt: [1], gte: [0, 1], lt: [-1], lte: [-1, 0] };

/** Returns undefined if the query does not fit the kind. */
function columnTest(type: string, name: string, kind: string, given: unknown): Test | undefined {
  const own = ({ values }: PlainDocument): PlainValue[] =>
    values.filter((one) => one.name === name && one.kind === kind);
  const hasTerm =
    (holds: (term: string | number) => boolean): Test =>
    (document) =>
      own(document).flatMap(termsOf).some(holds);
  const termTest = termTestOf(type, given);
  if (termTest !== undefined) {
    return ["text", "keyword"].includes(kind)
      ? hasTerm((term) => termTest(String(term)))
      : undefined;
  }
  const phraseTest = phraseTestOf(type, given);
  if (phraseTest !== undefined)
    return (document) => own(document).some(({ value }) => phraseTest(wordsOf(value)));
  const { query, operator } = given as { query?: Plain; operator?: string };
  if (query !== undefined && kind === "text") {
    const phrases = type === "match" ? wordsOf(query) : [wordsOf(query).join(" ")];
    return (document) =>
      phrases[operator === "and" ? "every" : "some"]((phrase) =>
        own(document).some(({ value }) => ` ${wordsOf(value).join(" ")} `.includes(` ${phrase} `)),
      );
  }
  const values = (query === undefined ? Object.values(given as Plain[]) : [query]).map((one) =>
    coerced(kind, one),
  );
  if (!values.every((value) => value !== undefined)) return undefined;
  if (type !== "range") return hasTerm((term) => values.includes(term));
  return hasTerm((term) =>
    Object.keys(given as object).every((key, at) =>
      signs[key]?.includes(compare(term, values[at] ?? 0)),
    ),
  );
}

export function sortValueReader(
  root: PlainField,
  all: readonly PlainDocument[],
  { name, order, mode }: PlainSortKey,
): (document: PlainDocument) => PlainSortValue {
  if (name === "_id") return ({ id }) => id;
  if (name === "_doc") return ({ sequence }) => sequence;
  const valuesIn = ({ values }: PlainDocument, kind: string | undefined): (string | number)[] =>
    values
      .filter((one) => one.name === name && one.kind === kind && one.isRead !== true)
      .map(({ value }) => value);
  const present = ["keyword", "number", "boolean", "text"].filter((kind) =>
    all.some((one) => valuesIn(one, kind).length > 0),
  );
  const kinds = [kindOf(fieldAt(root, name) ?? {}), ...present];
  const kind = kinds.find((one) => one !== "object" && one !== "text");
  if (kind === undefined && kinds.includes("text")) throw new Rejection();
  const takesHighest = mode === undefined ? order === "desc" : mode === "max";
  return (document) =>
    valuesIn(document, kind)
      .sort(compare)
      .at(takesHighest ? -1 : 0) ?? null;
}

export function compareSortValues(
  one: readonly PlainSortValue[],
  other: readonly PlainSortValue[],
  keys: readonly PlainSortKey[],
): number {
  for (const [at, { order, missing }] of keys.entries()) {
    const [first = null, second = null] = [one[at], other[at]];
    if (first === second) continue;
    if (first === null || second === null)
      return (first === null) === (missing === "_first") ? -1 : 1;
    return order === "asc" ? compare(first, second) : compare(second, first);
  }
  return 0;
}
