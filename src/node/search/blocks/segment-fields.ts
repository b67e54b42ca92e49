/**
 * The columns of a segment under the current mapping. A stored column counts only if it has the
 * signature that this mapping would give it. Other columns are derived from the sources.
 */
import type { Steps } from "../../../common/base/steps.js";
import { columnIdOf, ignoredColumn, indexersOf } from "../fields/indexers.js";
import type { Mapping } from "../fields/mapping.js";
import type { ColumnName, Subset } from "../fields/rule.js";
import { SourceWalker } from "../fields/source-walker.js";
import { derivingBytesMax } from "../limits.js";
import { PendingColumnError } from "../request-error.js";
import type { Cost } from "./collections.js";
import { type ColumnScope, scopeOfName, scopeWithin } from "./column-scopes.js";
import { ColumnsBuilder, type DerivedColumns } from "./columns-builder.js";
import { type OutsideValues, outsideValuesOf } from "./outside-values.js";
import { allPaths } from "./segment-paths.js";
import type { Segment } from "./segment.js";
import { sourcesIn } from "./sources.js";
import { type Needed, neededColumns } from "./stored-columns.js";
import { subsetColumnOf } from "./string-subsets.js";
import { type UnmappedPaths, unmappedPathsIn } from "./unmapped-paths.js";
import { Column } from "./value-column.js";
import { wordValuesOf } from "./word-values.js";
import { rememberedByName } from "../fields/remembered.js";

/** The work on some columns. */
interface Request {
  readonly name: string;
  /** Identifies the scope in the cache. */
  readonly key: string;
  readonly scope: () => ColumnScope;
}

const bytesPerColumn = 600;
/** After this share of the limit, the size of a whole derived column is estimated. */
const sampledShare = 1 / 8;
const tooLarge: DerivedColumns = { columns: new Map(), memoryBytes: 0 };

export class SegmentFields {
  readonly segment: Segment;
  readonly mapping: Mapping;
  readonly checkTime: () => void;
  /** A query asks for the same column for each of its words. */
  #last:
    | (ColumnName & { readonly column: Column | undefined; readonly all: readonly Needed[] })
    | undefined;

  constructor(segment: Segment, mapping: Mapping, checkTime: () => void) {
    this.segment = segment;
    this.mapping = mapping;
    this.checkTime = checkTime;
  }

  /** Returns undefined for an empty column. @throws PendingColumnError */
  column({ name, kind, subset }: ColumnName): Column | undefined {
    if (subset !== undefined) return this.#subsetOf({ name, kind }, subset);
    if (this.#last?.name === name && this.#last.kind === kind) return this.#last.column;
    const all =
      this.#last?.name === name ? this.#last.all : this.#needed(requestFor(this.mapping, name));
    const needed = all?.find((one) => one.kind === kind);
    // A derived column is large, so only the cache may keep it.
    if (all === undefined || (needed !== undefined && needed.head === undefined))
      return this.#derived(requestFor(this.mapping, name)).get(columnIdOf({ name, kind }));
    const column = needed?.head && new Column(this.segment.bytes, needed.head);
    this.#last = { name, kind, column, all };
    return column;
  }

  /** Returns the columns of a field and of the fields in it. @throws PendingColumnError */
  columnsWithin(name: string, skipsOutside = false): Column[] {
    const key = `${skipsOutside ? "mapped" : "within"} ${this.mapping.digest}${name}`;
    const request = { name, key, scope: () => scopeWithin(this.mapping, name, skipsOutside) };
    return this.#stored(this.#needed(request)) ?? [...this.#derived(request).values()];
  }

  unmappedPaths(): UnmappedPaths {
    const { segment, mapping, checkTime } = this;
    return segment.bytes.derived(`unmapped ${mapping.digest}`, checkTime, () =>
      unmappedPathsIn(segment, mapping),
    );
  }

  outsideValues(): OutsideValues {
    const { segment, mapping, checkTime } = this;
    return segment.bytes.derived(`outside ${mapping.digest}`, checkTime, (cost) =>
      outsideValuesOf(segment, mapping, cost),
    );
  }

  /** False if no document has a value that its field ignores. Reads no source. */
  mayIgnoreValues(): boolean {
    if (this.#mayIgnoreOutside()) return true;
    return this.#needed(requestFor(this.mapping, ignoredColumn.name))?.length !== 0;
  }

  /** True if a rewrite would not help, which it does not for the paths outside the mapping. */
  isCurrent(checkTime: () => void = this.checkTime): boolean {
    const { segment, mapping } = this;
    const skipsIgnored = new SegmentFields(segment, mapping, checkTime).#mayIgnoreOutside();
    const scope: ColumnScope = {
      ranges: allPaths,
      includes: (path) => !mapping.isOutside(path),
      isWanted: ({ name }) => !skipsIgnored || name !== ignoredColumn.name,
    };
    return this.#stored(neededColumns(segment, mapping, scope, checkTime)) !== undefined;
  }

  #subsetOf(column: ColumnName, subset: Subset): Column | undefined {
    if (subset.is !== "words") return subsetColumnOf(this, column, subset);
    const words = this.column({ name: column.name, kind: "text" });
    return words && wordValuesOf(this, words, this.mapping.digest + column.name);
  }

  #mayIgnoreOutside(): boolean {
    return this.mapping.hasCustomAnalyzers && this.unmappedPaths().outside.length > 0;
  }

  #needed({ key, scope }: Request): readonly Needed[] | undefined {
    const { segment, mapping, checkTime } = this;
    const bytesOf = (needed: Needed[] = []): number => key.length + bytesPerColumn * needed.length;
    return segment.bytes.get(
      key,
      () => neededColumns(segment, mapping, scope(), checkTime),
      bytesOf,
      "guide",
    );
  }

  /** Returns undefined unless the segment has all these columns. */
  #stored(needed: readonly Needed[] | undefined): Column[] | undefined {
    const heads = needed?.map(({ head }) => head);
    if (heads?.every((head) => head !== undefined) !== true) return undefined;
    return heads.map((head) => new Column(this.segment.bytes, head));
  }

  #derived(request: Request): DerivedColumns["columns"] {
    const derived = this.segment.bytes.derived(`derived ${request.key}`, this.checkTime, (cost) =>
      this.#derive(request, cost),
    );
    if (derived === tooLarge) throw new PendingColumnError(request.name);
    return derived.columns;
  }

  /** The steps can outlive this search, so they must not check its time. */
  *#derive({ name, scope }: Request, cost: Cost): Steps<DerivedColumns> {
    const { segment, mapping } = this;
    const { slotsCount } = segment.facts;
    const { isWanted, includes } = scope();
    const builder = new ColumnsBuilder(cost, isWanted);
    const walker = new SourceWalker(
      mapping,
      (path, shape) => builder.receiverOf(indexersOf(mapping, path, shape)),
      includes,
    );
    let awaitsRewrite: boolean | undefined;
    for (const [slot, source] of sourcesIn(segment, keysFor(mapping, name))) {
      builder.slot = slot;
      if (source !== undefined) walker.walk(source);
      const estimatedBytes = (cost.bytes * slotsCount) / (slot + 1);
      if (cost.bytes > sampledShare * derivingBytesMax && estimatedBytes > derivingBytesMax) {
        if ((awaitsRewrite ??= !this.isCurrent(() => undefined))) return tooLarge;
      }
      yield;
    }
    return builder.inMemory(segment.bytes.cache, slotsCount);
  }
}

/** A cache finds the same string much faster than an equal one. */
const requestFor = rememberedByName((mapping, name): Request => ({
  name,
  key: `named ${mapping.digest}${name}`,
  scope: () => scopeOfName(mapping, name),
}));

/** A source gives values to a name outside the mapping only if it has one of these keys. */
function keysFor(mapping: Mapping, name: string): string[] | undefined {
  if (!mapping.isOutside(name) || mapping.copied.length > 0 || name === ignoredColumn.name)
    return undefined;
  const parts = name.split(".");
  // The last parts can name a multi-field. Only a template gives it another name than `keyword`.
  if (mapping.guesses.hasTemplates) return parts.slice(-3);
  return parts.slice(parts.at(-1) === "keyword" ? -2 : -1);
}
