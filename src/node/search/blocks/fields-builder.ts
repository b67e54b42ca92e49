/**
 * Builds the columns of the fields in some sources, and the list of their paths. Of the paths
 * outside the mapping, only the first ones get columns: the mapping usually gains these a moment
 * later. The signatures omit the others, so a search derives their columns.
 */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { parseJson } from "../../../common/base/exact-number.js";
import { ignoredColumn, type Indexer, indexersOf, type Shape } from "../fields/indexers.js";
import { keyOfText } from "../fields/keys.js";
import { LayoutWalker, type ValueCheckOf } from "../fields/layout-walker.js";
import { type Mapping, parentsOf } from "../fields/mapping.js";
import type { ColumnName } from "../fields/rule.js";
import { type Receiver, SourceWalker } from "../fields/source-walker.js";
import { type BlockSizes, defaultBlockSizes } from "../limits.js";
import type { Cost } from "./collections.js";
import { ColumnsBuilder } from "./columns-builder.js";
import { type DictionaryHead } from "./dictionary.js";
import type { ColumnValues, IndexedColumn, IndexedFields, NewSlots } from "./indexed-fields.js";
import { keepShapeOf } from "./kept-shapes.js";
import { KeyList } from "./key-list.js";
import { isOutdated, type Sample, samplerOf } from "./samples.js";
import { Signatures } from "./signatures.js";
import type { ColumnHead } from "./value-column.js";
import { writeDictionary } from "./key-dictionary.js";
import type { SegmentWriter } from "./bytes.js";

export interface FieldsHead {
  /** The payload of a path is a list of {@link Sample}s, as JSON. */
  readonly paths: DictionaryHead;
  /** The payload of a column's ID is a {@link StoredColumn}, as JSON. */
  readonly columns: DictionaryHead;
  /** Omitted by release 0.7, for which a time with a zone such as `Europe/Paris` was no date. */
  readonly readsRegions?: true;
}

export interface StoredColumn {
  readonly signature: string;
  /** Undefined for an empty column. */
  readonly head: ColumnHead | undefined;
}

/** Collects the documents of one earlier segment. */
export interface Copying {
  /** The estimated memory for the columns of all its documents. */
  readonly costBytes: number;
  /** If false, `add` is not needed for these documents. */
  readonly needsSources: boolean;
  finish(newSlots: NewSlots): void;
}

export interface CollectedFields {
  readonly paths: Paths;
  readonly columns: readonly {
    readonly id: string;
    readonly signature: string;
    readonly values: ColumnValues | undefined;
  }[];
}

interface PathShape {
  readonly indexers: readonly Indexer[];
  readonly note: (value: unknown) => void;
}

type Paths = readonly (readonly [path: string, samples: readonly Sample[]])[];

const bytesPerPath = 1000;
const bytesPerIndexer = 2500;

export class FieldsBuilder {
  readonly #mapping: Mapping;
  readonly #cost: Cost;
  readonly #outsidePathsMax: number;
  readonly #walker: SourceWalker;
  readonly #layouts: LayoutWalker;
  readonly #columns: ColumnsBuilder;
  readonly #samples = new Map<string, Sample[]>();
  /** By shape and path. */
  readonly #shapes = new Map<string, PathShape>();
  readonly #signatures = new Signatures();
  /** The paths outside the mapping that get columns. */
  readonly #outside = new Set<string>();

  /** @param checkOf For sources that are not validated yet. */
  constructor(
    mapping: Mapping,
    cost: Cost,
    { outsidePathsMax, layoutStepsMax }: BlockSizes,
    checkOf: ValueCheckOf = () => () => true,
  ) {
    this.#mapping = mapping;
    this.#cost = cost;
    this.#outsidePathsMax = outsidePathsMax;
    this.#columns = new ColumnsBuilder(cost);
    const receiverOf = this.#receiverOf.bind(this);
    this.#walker = new SourceWalker(mapping, receiverOf);
    this.#layouts = new LayoutWalker(mapping, receiverOf, checkOf, layoutStepsMax);
    keepShapeOf(FieldsBuilder, () => new FieldsBuilder(mapping, { bytes: 0 }, defaultBlockSizes));
  }

  /** Slots must rise. With its text, the source is an example for {@link addSimilar}. */
  add(slot: number, source: JsonObject, text?: string): void {
    this.#columns.slot = slot;
    this.#walker.walk(source);
    if (text !== undefined) this.#layouts.learn(text, source);
  }

  /** Like {@link add}. Returns false unless the source has the layout of an example. */
  addSimilar(slot: number, text: string): boolean {
    this.#columns.slot = slot;
    return this.#layouts.walk(text);
  }

  addValid(slot: number, text: string): void {
    if (!this.addSimilar(slot, text)) this.add(slot, parseJson(text) as JsonObject, text);
  }

  /**
   * Copies each column that has the current rules. The result equals that of {@link add}. Unless
   * all documents stay, only their sources show which paths remain.
   */
  copyFrom(indexed: IndexedFields, isWhole: boolean): Copying {
    const paths = [...indexed.paths()];
    const { current, isComplete } = this.#currentColumnsOf(indexed, paths);
    const needsSources = !isWhole || !isComplete;
    const copied = current.filter(([, { hasRepeats }]) => !needsSources || !hasRepeats);
    for (const [name] of copied) this.#columns.awaitCopy(name);
    for (const [path, samples] of needsSources ? [] : paths) {
      for (const [shape, ...values] of samples) values.forEach(this.#shapeAt(path, shape).note);
    }
    return {
      costBytes: copied.reduce((sum, [, { costBytes }]) => sum + costBytes, 0),
      needsSources,
      finish: (newSlots) => {
        for (const [name, { read }] of copied) this.#columns.copy(name, read?.(), newSlots);
      },
    };
  }

  write(writer: SegmentWriter, slotsCount: number): FieldsHead {
    const columns = new Map<string, StoredColumn>();
    const entries = [...this.#signatures.entries()];
    for (const { id, signature } of entries.sort((one, other) => (one.id < other.id ? -1 : 1))) {
      columns.set(id, { signature, head: this.#columns.write(id, writer, slotsCount) });
    }
    const paths = writeAsJson(writer, this.#samples);
    return { paths, columns: writeAsJson(writer, columns), readsRegions: true };
  }

  /** Replaces {@link write}, and sorts nothing. */
  collected(): CollectedFields {
    const columns = [...this.#signatures.entries()].map(({ id, signature }) => ({
      id,
      signature,
      values: this.#columns.valuesOf(id),
    }));
    return { paths: [...this.#samples], columns };
  }

  #currentColumnsOf(
    indexed: IndexedFields,
    paths: Paths,
  ): { current: (readonly [ColumnName, IndexedColumn])[]; isComplete: boolean } {
    const mapping = this.#mapping;
    if (paths.some(([path, samples]) => samples.some(([one]) => isOutdated(mapping, path, one))))
      return { current: [], isComplete: false };
    const isNewOutside = ([path, samples]: Paths[number]): boolean =>
      mapping.isOutside(path) && !this.#outside.has(path) && samples.some(hasValues);
    // Otherwise, the order of the sources decides which of these paths get columns.
    const hasSpace =
      this.#outside.size + paths.filter(isNewOutside).length <= this.#outsidePathsMax;
    const signatures = new Signatures();
    for (const [path, samples] of paths) {
      if (!hasSpace && mapping.isOutside(path)) continue;
      for (const [shape] of samples) {
        const known = this.#shapes.get(`${shape} ${path}`)?.indexers ?? [];
        signatures.add(path, shape, known.length > 0 ? known : indexersOf(mapping, path, shape));
      }
    }
    const names = [...signatures.entries()].filter(
      ({ column }) => hasSpace || !this.#mayHaveOutsideValues(column),
    );
    const current = names.flatMap(({ column: name, signature }) => {
      const column = indexed.column(name, signature);
      return column === undefined ? [] : [[name, column] as const];
    });
    return { current, isComplete: hasSpace && current.length === names.length };
  }

  #mayHaveOutsideValues({ name }: ColumnName): boolean {
    const paths = [name, ...parentsOf(name)];
    return name === ignoredColumn.name || paths.some((path) => this.#mapping.isOutside(path));
  }

  #receiverOf(path: string, shape: Shape): Receiver {
    // A source can spell one path in many ways.
    const isRepeated = this.#shapes.has(`${shape} ${path}`);
    const { indexers, note } = this.#shapeAt(path, shape);
    if (isRepeated) this.#cost.bytes += bytesPerPath * (1 + indexers.length);
    if (indexers.length === 0) return note;
    const receive = this.#columns.receiverOf(indexers);
    return (value, source) => {
      note(value);
      receive(value, source);
    };
  }

  #shapeAt(path: string, shape: Shape): PathShape {
    const known = this.#shapes.get(`${shape} ${path}`);
    if (known !== undefined) return known;
    const hasColumns = shape !== "object" && this.#hasColumns(path);
    const indexers = hasColumns ? indexersOf(this.#mapping, path, shape) : [];
    const sample: Sample = [shape];
    this.#samples.set(path, [...(this.#samples.get(path) ?? []), sample]);
    this.#signatures.add(path, shape, indexers);
    this.#cost.bytes += bytesPerPath + indexers.length * (bytesPerIndexer + 4 * path.length);
    const added = { indexers, note: samplerOf(sample) };
    this.#shapes.set(`${shape} ${path}`, added);
    return added;
  }

  #hasColumns(path: string): boolean {
    if (!this.#mapping.isOutside(path)) return true;
    if (this.#outside.size < this.#outsidePathsMax) this.#outside.add(path);
    return this.#outside.has(path);
  }
}

function hasValues([shape]: Sample): boolean {
  return shape !== "object";
}

function writeAsJson(writer: SegmentWriter, values: ReadonlyMap<string, unknown>): DictionaryHead {
  const byKey = new Map([...values].map(([name, value]) => [keyOfText(name), value]));
  const keys = [...byKey.keys()].sort();
  return writeDictionary(writer, KeyList.of(keys), (ordinal) => {
    writer.json(byKey.get(keys[ordinal] ?? ""));
    return 0;
  });
}
