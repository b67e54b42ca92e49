/**
 * The columns of a segment under the current mapping. A stored column counts only if it has the
 * signature that this mapping would give it. Other columns are derived from the sources.
 */
import { Buffer } from "node:buffer";
import { assertDefined } from "../../../common/base/assert.js";
import { parseJson } from "../../../common/base/exact-number.js";
import { ignoredColumn, indexersOf } from "../fields/indexers.js";
import { keyOfText, type KeyRange, keysWithStart, onlyKey, textOfKey } from "../fields/keys.js";
import { hasMembers, isWithin, type Mapping, parentsOf } from "../fields/mapping.js";
import type { ColumnName } from "../fields/rule.js";
import { parsedSourceOf } from "./body.js";
import { ByteWriter } from "./bytes.js";
import { Dictionary } from "./dictionary.js";
import {
  FieldsBuilder,
  type FieldsHead,
  type Sample,
  type StoredColumn,
} from "./fields-builder.js";
import { SegmentBytes } from "./segment-bytes.js";
import type { Segment } from "./segment.js";
import { Signatures } from "./signatures.js";
import { Column, type ColumnHead } from "./value-column.js";

/** A segment, or the columns that were derived from it. */
interface Fields {
  readonly bytes: SegmentBytes;
  readonly head: FieldsHead;
}

interface Needed extends ColumnName {
  /** Undefined if the stored column is outdated. */
  readonly head: ColumnHead | undefined;
}

const allPaths = [keysWithStart("")];
const bytesPerColumn = 600;

export class SegmentFields {
  readonly #segment: Segment;
  readonly #mapping: Mapping;
  readonly #checkTime: () => void;
  /** A query asks for the same column for each of its words. */
  #last: (ColumnName & { readonly column: Column | undefined }) | undefined;

  constructor(segment: Segment, mapping: Mapping, checkTime: () => void) {
    this.#segment = segment;
    this.#mapping = mapping;
    this.#checkTime = checkTime;
  }

  /** Returns undefined for an empty column. */
  column({ name, kind }: ColumnName): Column | undefined {
    if (this.#last?.name === name && this.#last.kind === kind) return this.#last.column;
    const [column] = this.#columns(name, (one) => one.kind === kind && one.name === name);
    // A derived column is large, so only the cache may keep it.
    if (column?.bytes === this.#segment.bytes) this.#last = { name, kind, column };
    return column;
  }

  /** Returns the columns of a field and of the fields in it. */
  columnsWithin(name: string): Column[] {
    return this.#columns(name, () => true);
  }

  /** False if no document has a value that its field ignores. Derives nothing. */
  mayIgnoreValues(): boolean {
    return this.#neededFor(this.#segment, ignoredColumn.name)?.length !== 0;
  }

  isCurrent(): boolean {
    const needed = this.#needed(this.#segment, allPaths, () => true);
    return needed?.every(({ head }) => head !== undefined) === true;
  }

  #columns(name: string, isWanted: (column: ColumnName) => boolean): Column[] {
    let fields: Fields = this.#segment;
    let needed = this.#neededFor(fields, name)?.filter(isWanted);
    if (needed === undefined || needed.some(({ head }) => head === undefined)) {
      fields = this.#derived(name);
      needed = this.#neededFor(fields, name)?.filter(isWanted);
    }
    const text = "derived columns are current";
    return assertDefined(needed, text).map(
      ({ head }) => new Column(fields.bytes, assertDefined(head, text)),
    );
  }

  #neededFor(fields: Fields, name: string): readonly Needed[] | undefined {
    const load = (): Needed[] | undefined => {
      const ranges = this.#sourcesOf(name)?.flatMap((source) => [
        ...[...parentsOf(source), source].map((path) => onlyKey(keyOfText(path))),
        keysWithStart(keyOfText(`${source}.`)),
      ]);
      return this.#needed(fields, ranges ?? allPaths, (column) => isWithin(column.name, name));
    };
    const bytesOf = (needed: Needed[] = []): number => name.length + bytesPerColumn * needed.length;
    return fields.bytes.get(this.#mapping.digest + name, load, bytesOf);
  }

  /** Omits empty columns. Returns undefined if even the list of paths is outdated. */
  #needed(
    fields: Fields,
    ranges: readonly KeyRange[],
    isWanted: (column: ColumnName) => boolean,
  ): Needed[] | undefined {
    const signatures = new Signatures();
    for (const [path, samples] of pathsOf(fields, ranges)) {
      this.#checkTime();
      const wrongShape = hasMembers(this.#mapping.fieldAt(path)) ? "whole" : "object";
      for (const [shape] of samples) {
        if (shape === wrongShape) return undefined;
        signatures.add(path, shape, indexersOf(this.#mapping, path, shape));
      }
    }
    const columns = new Dictionary(fields.bytes, fields.head.columns);
    const needed: Needed[] = [];
    for (const { id, column, signature } of signatures.entries(isWanted)) {
      const entry = columns.find(keyOfText(id));
      const stored =
        entry && (JSON.parse(fields.bytes.read(entry.payload).toString()) as StoredColumn);
      if (stored?.signature !== signature) needed.push({ ...column, head: undefined });
      else if (stored.head !== undefined) needed.push({ ...column, head: stored.head });
    }
    return needed;
  }

  /** Only the paths at, around and in these ones give values to the field. Undefined means all. */
  #sourcesOf(name: string): string[] | undefined {
    if (name === ignoredColumn.name) return undefined;
    const copied = this.#mapping.copied.filter(({ copyTargets }) =>
      copyTargets.some((target) => areRelated(target, name)),
    );
    return [name, ...copied.map((rule) => rule.name)];
  }

  #derived(name: string): Fields {
    const { bytes, facts } = this.#segment;
    const derive = (): Fields & { readonly length: number } => {
      const sources = this.#sourcesOf(name);
      const includes = (path: string): boolean =>
        sources?.some((one) => areRelated(one, path)) ?? true;
      const builder = new FieldsBuilder(this.#mapping, { bytes: 0 }, includes);
      for (const { page, firstSlot } of this.#segment.pages()) {
        this.#checkTime();
        for (const [at, { body }] of page.documents().entries()) {
          if (body !== undefined) builder.add(firstSlot + at, parsedSourceOf(body));
        }
      }
      const writer = new ByteWriter();
      const head = builder.write(writer, facts.slotsCount);
      const { length } = writer;
      return {
        head,
        length,
        bytes: SegmentBytes.inMemory(bytes.cache, Buffer.from(writer.written)),
      };
    };
    return bytes.get(`derived ${this.#mapping.digest}${name}`, derive, ({ length }) => length);
  }
}

/** Yields each path in these ranges once, with its samples. */
export function* pathsOf(
  { bytes, head }: Fields,
  ranges: readonly KeyRange[] = allPaths,
): Generator<readonly [string, readonly Sample[]]> {
  const paths = new Dictionary(bytes, head.paths);
  let ordinal = 0;
  for (const [start, end] of ranges
    .map((range) => paths.ordinalsOf(range))
    .sort(([a], [b]) => a - b)) {
    for (ordinal = Math.max(ordinal, start); ordinal < end; ordinal++) {
      const samples = parseJson(bytes.read(paths.entryAt(ordinal).payload).toString());
      yield [textOfKey(paths.keyAt(ordinal)), samples as Sample[]];
    }
  }
}

function areRelated(one: string, other: string): boolean {
  return isWithin(one, other) || isWithin(other, one);
}
