/**
 * A segment stores each string of a guessed number or date as text, even one that fits. This file
 * separates them. Most fields have only one sort of string, and then need no derived column.
 */
import type { Steps } from "../../../common/base/steps.js";
import { columnIdOf, type Indexer, indexersOf, type Shape, shapeOf } from "../fields/indexers.js";
import { textOfKey } from "../fields/keys.js";
import { hasMembers, isUnmapped, type Mapping } from "../fields/mapping.js";
import type { ColumnName, Rule, Subset } from "../fields/rule.js";
import { type Receiver, SourceWalker } from "../fields/source-walker.js";
import { keyOf } from "../fields/values.js";
import type { Cost } from "./collections.js";
import { scopeOfName } from "./column-scopes.js";
import { ColumnsBuilder, type DerivedColumns } from "./columns-builder.js";
import { longText, type Sample } from "./samples.js";
import { pathsOf } from "./segment-paths.js";
import type { Segment } from "./segment.js";
import { sourcesIn } from "./sources.js";
import type { Column } from "./value-column.js";

interface Fields {
  readonly segment: Segment;
  readonly mapping: Mapping;
  readonly checkTime: () => void;
  column(name: ColumnName): Column | undefined;
}

/** The share of the strings that fit, and for `some` whether `.keyword` has each string. */
type Fitting = "none" | "all" | "some" | "some, in keywords";
/** Each item is one step of work. */
type Strings = Iterable<readonly [slot: number, texts: readonly string[]]>;

/** Returns undefined for an empty column. */
export function subsetColumnOf(
  fields: Fields,
  column: ColumnName,
  subset: Subset,
): Column | undefined {
  const { segment, mapping, checkTime } = fields;
  const { field, is } = subset;
  const key = `${mapping.digest}${columnIdOf(field)}`;
  const load = (): Fitting => fittingOf(fields, field);
  const fitting = segment.bytes.get(`fitting ${key}`, load, () => key.length);
  if (is === "misfits" && fitting === "none") return fields.column(column);
  if (fitting === (is === "misfits" ? "all" : "none")) return undefined;
  const keywords = fitting === "some, in keywords" ? keywordsOf(fields, field) : undefined;
  const strings = (): Strings =>
    keywords === undefined ? stringsInSources(fields, field) : stringsIn(keywords);
  return segment.bytes
    .derived(`${is} ${key}`, checkTime, (cost) => derive(fields, subset, strings(), cost))
    .columns.get(columnIdOf(column));
}

function keywordsOf(fields: Fields, { name }: Rule): Column | undefined {
  return fields.column({ name: `${name}.keyword`, kind: "keyword" });
}

function fittingOf(fields: Fields, field: Rule): Fitting {
  const { name, kind } = field;
  const words = fields.column({ name, kind: "text" });
  if (words === undefined) return "none";
  const samples = samplesOf(fields, name);
  if (samples === undefined) return "some";
  const has = (wanted: Shape): boolean => samples.some(([shape]) => shape === wanted);
  const keywords = completeKeywordsOf(fields, field, samples);
  const isComplete = keywords?.head.documentsCount === words.head.length;
  const some = isComplete ? "some, in keywords" : "some";
  if (kind === "number") {
    if (!has("digits")) return "none";
    return samples.every((sample) => provesNumbers(sample, field)) ? "all" : some;
  }
  const own = fields.column({ name, kind });
  if (own === undefined) return "none";
  // Then each document has one string, and nothing else can have given it its value.
  const hasOnlyStrings = !has("number") && field.nullValue === undefined;
  const counts = [keywords?.head.keysCount, own.head.documentsCount];
  const isOneEach = isComplete && counts.every((count) => count === words.head.length);
  return hasOnlyStrings && isOneEach ? "all" : some;
}

/** One sample stands for all digits that are no safe integer, and "12e4567" fits no number. */
function provesNumbers([shape, ...values]: Sample, field: Rule): boolean {
  const fits = (value: unknown): boolean =>
    Number.isSafeInteger(Number(value)) && keyOf(field, value) !== undefined;
  return shape === "digits" ? values.every(fits) : shape !== "string";
}

/** Returns undefined if the column may omit or change a string. */
function completeKeywordsOf(
  fields: Fields,
  field: Rule,
  samples: readonly Sample[],
): Column | undefined {
  const { mapping } = fields;
  const mayBeCustom = isUnmapped(mapping.fieldAt(field.name)) && mapping.guesses.hasTemplates;
  const hasLongText = samples.some((sample) => sample.includes(longText));
  if (mayBeCustom || hasLongText || field.multiFields.length > 0) return undefined;
  return keywordsOf(fields, field);
}

function givesValuesTo(mapping: Mapping, path: string, name: string): boolean {
  return path === name || mapping.copyTargetsOf(path).includes(name);
}

/** Returns undefined if the list of paths is outdated. */
function samplesOf({ segment, mapping }: Fields, name: string): Sample[] | undefined {
  const found: Sample[] = [];
  for (const [path, samples] of pathsOf(segment, scopeOfName(mapping, name).ranges)) {
    const hidesMembers = samples.some(([shape]) => shape === "whole");
    if (hidesMembers && hasMembers(mapping.fieldAt(path))) return undefined;
    if (givesValuesTo(mapping, path, name)) found.push(...samples);
  }
  return found;
}

function* stringsIn(keywords: Column): Strings {
  const [slots, ordinals] = [keywords.slots(), keywords.ordinals()];
  const keyAt = keywords.keys.reader("cached");
  for (const [at, ordinal] of ordinals.entries()) {
    yield [slots?.[at] ?? at, [textOfKey(keyAt(ordinal))]];
  }
}

function* stringsInSources({ segment, mapping }: Fields, { name }: Rule): Strings {
  const texts: string[] = [];
  const receiverOf =
    (path: string): Receiver =>
    (value) => {
      if (typeof value === "string" && givesValuesTo(mapping, path, name)) texts.push(value);
    };
  const walker = new SourceWalker(mapping, receiverOf, scopeOfName(mapping, name).includes);
  for (const [slot, source] of sourcesIn(segment)) {
    if (source !== undefined) walker.walk(source);
    yield [slot, texts.splice(0)];
  }
}

function* derive(
  { segment, mapping }: Fields,
  { field: { name, kind }, is }: Subset,
  strings: Strings,
  cost: Cost,
): Steps<DerivedColumns> {
  const isOwn = (column: ColumnName): boolean => column.name === name && column.kind === kind;
  const builder = new ColumnsBuilder(cost, (column) =>
    is === "digits" ? isOwn(column) : [name, `${name}.keyword`].includes(column.name),
  );
  const readerOf = (shape: Shape): { own: Indexer | undefined; receive: Receiver } => {
    const isNumber = shape === "digits" && kind === "number";
    const typed = indexersOf(mapping, name, isNumber ? "number" : shape);
    const indexers = is === "digits" ? typed : indexersOf(mapping, name, shape);
    return {
      own: typed.find(({ column }) => isOwn(column)),
      receive: builder.receiverOf(indexers),
    };
  };
  const [forDigits, forOthers] = [readerOf("digits"), readerOf("string")];
  for (const [slot, texts] of strings) {
    builder.slot = slot;
    for (const text of texts) {
      const { own, receive } = shapeOf(text) === "digits" ? forDigits : forOthers;
      const source = { text };
      const fits = typeof own?.convert(text, source) === "string";
      if (fits === (is === "digits")) receive(text, source);
    }
    yield;
  }
  return builder.inMemory(segment.bytes.cache, segment.facts.slotsCount);
}
