/** Finds the paths that can give values to some columns, so that no search reads all paths. */
import { ignoredColumn } from "../fields/indexers.js";
import { keyOfText, type KeyRange, keysWithStart, onlyKey } from "../fields/keys.js";
import { hasMembers, isWithin, type Mapping, parentsOf } from "../fields/mapping.js";
import type { ColumnName } from "../fields/rule.js";
import { allPaths } from "./segment-paths.js";

export interface ColumnScope {
  readonly isWanted: (column: ColumnName) => boolean;
  /** They contain all included paths. */
  readonly ranges: readonly KeyRange[];
  /** Also true for the objects around an included path. */
  readonly includes: (path: string) => boolean;
}

/** The columns of all kinds that have this name. */
export function scopeOfName(mapping: Mapping, name: string): ColumnScope {
  const isWanted = (column: ColumnName): boolean => column.name === name;
  if (name === ignoredColumn.name) {
    const includes = (path: string): boolean =>
      mapping.hasCustomAnalyzers || !mapping.isOutside(path);
    return { isWanted, ranges: allPaths, includes };
  }
  const sources = sourcesOf(mapping, name);
  // A path in a field without members, such as a `flat_object`, gives its values to that field.
  const wholes = sources.filter((source) => !hasMembers(mapping.fieldAt(source)));
  return { isWanted, ...pathsAround(sources, wholes) };
}

/** The columns of a field and of the fields in it. */
export function scopeWithin(mapping: Mapping, name: string, skipsOutside: boolean): ColumnScope {
  if (name === ignoredColumn.name) return scopeOfName(mapping, name);
  const sources = sourcesOf(mapping, name);
  const { ranges, includes } = pathsAround(sources, sources);
  return {
    isWanted: (column) => isWithin(column.name, name),
    ranges,
    includes: (path) => includes(path) && !(skipsOutside && mapping.isOutside(path)),
  };
}

function sourcesOf({ copied }: Mapping, name: string): string[] {
  const isRelated = (target: string): boolean => isWithin(target, name) || isWithin(name, target);
  const copying = copied.filter(({ copyTargets }) => copyTargets.some(isRelated));
  return [name, ...copying.map((rule) => rule.name)];
}

/** Selects the sources, the paths around them, and the paths in `opened`. */
function pathsAround(
  sources: readonly string[],
  opened: readonly string[],
): Pick<ColumnScope, "ranges" | "includes"> {
  const paths = new Set(sources.flatMap((source) => [...parentsOf(source), source]));
  return {
    ranges: [
      ...[...paths].map((path) => onlyKey(keyOfText(path))),
      ...opened.map((path) => keysWithStart(keyOfText(`${path}.`))),
    ],
    includes: (path) => paths.has(path) || opened.some((one) => isWithin(path, one)),
  };
}
