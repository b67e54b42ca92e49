/** Compares the columns of a segment with those that a mapping would give it. */
import { ignoredColumn, indexersOf } from "../fields/indexers.js";
import { keyOfText } from "../fields/keys.js";
import type { Mapping } from "../fields/mapping.js";
import { type ColumnName, guessMarkOf, isDate } from "../fields/rule.js";
import type { ColumnScope } from "./column-scopes.js";
import type { StoredColumn } from "./fields-builder.js";
import { isOutdated } from "./samples.js";
import { pathsOf } from "./segment-paths.js";
import type { Segment } from "./segment.js";
import { Signatures } from "./signatures.js";
import { type ColumnHead, dictionaryOf } from "./value-column.js";

export interface Needed extends ColumnName {
  /** Undefined if the stored column is outdated or missing. */
  readonly head: ColumnHead | undefined;
}

/** Omits empty columns. Returns undefined if even the list of paths is outdated. */
export function neededColumns(
  segment: Segment,
  mapping: Mapping,
  { ranges, includes, isWanted }: ColumnScope,
  checkTime: () => void,
): Needed[] | undefined {
  const signatures = new Signatures();
  for (const [path, samples] of pathsOf(segment, ranges)) {
    checkTime();
    for (const [shape] of samples) {
      if (isOutdated(mapping, path, shape)) return undefined;
      if (includes(path)) signatures.add(path, shape, indexersOf(mapping, path, shape));
    }
  }
  const needed: Needed[] = [];
  for (const { id, column, signature } of signatures.entries(isWanted)) {
    const stored = storedColumnOf(segment, id);
    if (stored?.signature !== signature || mayLackRegions(segment, mapping, column))
      needed.push({ ...column, head: undefined });
    else if (stored.head !== undefined) needed.push({ ...column, head: stored.head });
  }
  return needed;
}

export function storedColumnOf({ bytes, head }: Segment, id: string): StoredColumn | undefined {
  const entry = dictionaryOf(bytes, head.columns).find(keyOfText(id));
  return entry && (JSON.parse(bytes.read(entry.payload).toString()) as StoredColumn);
}

/** A new signature would rebuild all dates. Only a field with a misfit can lack such a time. */
function mayLackRegions(segment: Segment, mapping: Mapping, column: ColumnName): boolean {
  const isIgnoredColumn = column.name === ignoredColumn.name;
  if (segment.head.readsRegions === true || !(isIgnoredColumn || isDate(column))) return false;
  const field = mapping.fieldAt(column.name);
  if (field.is === "value" && guessMarkOf(field.rule.json) === "mixed") return true;
  const ignored = storedColumnOf(segment, `${ignoredColumn.kind}:${ignoredColumn.name}`)?.head;
  if (ignored === undefined || isIgnoredColumn) return ignored !== undefined;
  return dictionaryOf(segment.bytes, ignored.keys).find(keyOfText(column.name)) !== undefined;
}
