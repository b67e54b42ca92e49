/**
 * Builds the columns of the fields in some sources, and the list of their paths. Of the paths
 * outside the mapping, only the first ones get columns: the mapping usually gains these a moment
 * later. The signatures omit the others, so a search derives their columns.
 */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { indexersOf, type Shape } from "../fields/indexers.js";
import { keyOfText } from "../fields/keys.js";
import type { Mapping } from "../fields/mapping.js";
import { type Receiver, SourceWalker } from "../fields/source-walker.js";
import type { Cost } from "./collections.js";
import { ColumnsBuilder } from "./columns-builder.js";
import { type DictionaryHead } from "./dictionary.js";
import { type Sample, samplerOf } from "./samples.js";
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

const bytesPerPath = 1000;
const bytesPerIndexer = 2500;

export class FieldsBuilder {
  readonly #mapping: Mapping;
  readonly #cost: Cost;
  readonly #outsidePathsMax: number;
  readonly #walker: SourceWalker;
  readonly #columns: ColumnsBuilder;
  readonly #samples = new Map<string, Sample[]>();
  readonly #signatures = new Signatures();
  /** The paths outside the mapping that get columns. */
  readonly #outside = new Set<string>();

  constructor(mapping: Mapping, cost: Cost, outsidePathsMax: number) {
    this.#mapping = mapping;
    this.#cost = cost;
    this.#outsidePathsMax = outsidePathsMax;
    this.#columns = new ColumnsBuilder(cost);
    this.#walker = new SourceWalker(mapping, (path, shape) => this.#receiverOf(path, shape));
  }

  /** Slots must rise. */
  add(slot: number, source: JsonObject): void {
    this.#columns.slot = slot;
    this.#walker.walk(source);
  }

  write(writer: SegmentWriter, slotsCount: number): FieldsHead {
    const columns = new Map<string, StoredColumn>();
    for (const { id, signature } of this.#signatures.entries()) {
      columns.set(id, { signature, head: this.#columns.write(id, writer, slotsCount) });
    }
    const paths = writeAsJson(writer, this.#samples);
    return { paths, columns: writeAsJson(writer, columns), readsRegions: true };
  }

  #receiverOf(path: string, shape: Shape): Receiver {
    const hasColumns = shape !== "object" && this.#hasColumns(path);
    const indexers = hasColumns ? indexersOf(this.#mapping, path, shape) : [];
    const samples = this.#samples.get(path) ?? [];
    const sample = samples.find(([known]) => known === shape) ?? [shape];
    if (sample.length === 1) {
      this.#samples.set(path, [...samples, sample]);
      this.#signatures.add(path, shape, indexers);
    }
    this.#cost.bytes += bytesPerPath + indexers.length * (bytesPerIndexer + 4 * path.length);
    const note = samplerOf(sample);
    if (!hasColumns) return note;
    const receive = this.#columns.receiverOf(indexers);
    return (value, source) => {
      note(value);
      receive(value, source);
    };
  }

  #hasColumns(path: string): boolean {
    if (!this.#mapping.isOutside(path)) return true;
    if (this.#outside.size < this.#outsidePathsMax) this.#outside.add(path);
    return this.#outside.has(path);
  }
}

function writeAsJson(writer: SegmentWriter, values: ReadonlyMap<string, unknown>): DictionaryHead {
  const byKey = new Map([...values].map(([name, value]) => [keyOfText(name), value]));
  const keys = [...byKey.keys()].sort();
  return writeDictionary(writer, keys, (ordinal) => {
    writer.json(byKey.get(keys[ordinal] ?? ""));
    return 0;
  });
}
