/** Builds the columns of the fields in some sources, and the list of their paths. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import {
  columnIdOf,
  ignoredColumn,
  type Indexer,
  indexersOf,
  type Shape,
} from "../fields/indexers.js";
import { keyOfText } from "../fields/keys.js";
import type { Mapping } from "../fields/mapping.js";
import { isScalar } from "../fields/scalars.js";
import { type Receiver, SourceWalker } from "../fields/source-walker.js";
import type { ByteWriter } from "./bytes.js";
import type { Cost } from "./collections.js";
import { type DictionaryHead, writeDictionary } from "./dictionary.js";
import { Signatures } from "./signatures.js";
import { type ColumnHead, ValueColumnBuilder } from "./value-column.js";
import { WordColumnBuilder } from "./word-column.js";

export interface FieldsHead {
  /** The payload of a path is a list of {@link Sample}s, as JSON. */
  readonly paths: DictionaryHead;
  /** The payload of a column's ID is a {@link StoredColumn}, as JSON. */
  readonly columns: DictionaryHead;
}

/** The first value of a path with this shape, and some later ones that may not fit its type. */
export type Sample = [shape: Shape, ...values: unknown[]];

export interface StoredColumn {
  readonly signature: string;
  /** Undefined for an empty column. */
  readonly head: ColumnHead | undefined;
}

const sampleLengthMax = 64;
const samplesCountMax = 8;
const bytesPerPath = 1000;
const bytesPerIndexer = 2500;

export class FieldsBuilder {
  readonly #mapping: Mapping;
  readonly #cost: Cost;
  readonly #walker: SourceWalker;
  readonly #samples = new Map<string, Sample[]>();
  readonly #signatures = new Signatures();
  readonly #values = new Map<string, ValueColumnBuilder>();
  readonly #words = new Map<string, WordColumnBuilder>();
  #slot = 0;

  /** @param includes Selects the paths to read. Default: all. */
  constructor(mapping: Mapping, cost: Cost, includes?: (path: string) => boolean) {
    this.#mapping = mapping;
    this.#cost = cost;
    this.#walker = new SourceWalker(
      mapping,
      (path, shape) => this.#receiverOf(path, shape),
      includes,
    );
  }

  /** Slots must rise. */
  add(slot: number, source: JsonObject): void {
    this.#slot = slot;
    this.#walker.walk(source);
  }

  write(writer: ByteWriter, slotsCount: number): FieldsHead {
    const columns = new Map<string, StoredColumn>();
    for (const { id, signature } of this.#signatures.entries()) {
      const head = (this.#values.get(id) ?? this.#words.get(id))?.write(writer, slotsCount);
      columns.set(id, { signature, head });
    }
    return { paths: writeAsJson(writer, this.#samples), columns: writeAsJson(writer, columns) };
  }

  #receiverOf(path: string, shape: Shape): Receiver {
    const indexers = indexersOf(this.#mapping, path, shape);
    const samples = this.#samples.get(path) ?? [];
    const sample = samples.find(([known]) => known === shape) ?? [shape];
    if (sample.length === 1) {
      this.#samples.set(path, [...samples, sample]);
      this.#signatures.add(path, shape, indexers);
    }
    this.#cost.bytes += bytesPerPath + indexers.length * (bytesPerIndexer + 4 * path.length);
    const receivers = indexers.map((indexer) => this.#columnReceiverOf(indexer));
    let seenTraits = 0;
    return (value, source) => {
      const trait = traitOf(value, shape);
      if ((seenTraits & trait) === 0 && sample.length <= samplesCountMax)
        sample.push(sampleOf(value));
      seenTraits |= trait;
      for (const receive of receivers) receive(value, source);
    };
  }

  #columnReceiverOf(indexer: Indexer): Receiver {
    const { column, convert, listsMisfits } = indexer;
    let add: ((key: string) => void) | undefined;
    return (value, source) => {
      const result = convert(value, source);
      if (result === undefined) {
        if (listsMisfits)
          this.#valuesOf(columnIdOf(ignoredColumn)).add(this.#slot, keyOfText(column.name));
      } else if (result !== null) {
        add ??= this.#adderOf(indexer);
        if (typeof result === "string") add(result);
        else for (const key of result) add(key);
      }
    };
  }

  #adderOf({ column, analyzer }: Indexer): (key: string) => void {
    const id = columnIdOf(column);
    if (analyzer === undefined) {
      const values = this.#valuesOf(id);
      return (key) => {
        values.add(this.#slot, key);
      };
    }
    const words = this.#words.get(id) ?? new WordColumnBuilder(this.#cost);
    this.#words.set(id, words);
    return (text) => {
      words.add(this.#slot, text, analyzer);
    };
  }

  #valuesOf(id: string): ValueColumnBuilder {
    const values = this.#values.get(id) ?? new ValueColumnBuilder(this.#cost);
    this.#values.set(id, values);
    return values;
  }
}

/** Returns one bit. Values with different bits often fit different types. */
function traitOf(value: unknown, shape: Shape): number {
  if (shape === "number" || shape === "digits") return Number.isSafeInteger(Number(value)) ? 1 : 2;
  if (typeof value !== "string") return 1;
  // The separators of a date, and of the time after it.
  if (value.charAt(4) === "-") return value.charAt(10) === " " ? 2 : 4;
  return value.charAt(4) === "/" ? 8 : 1;
}

function sampleOf(value: unknown): unknown {
  if (!isScalar(value)) return value === null ? null : {};
  if (String(value).length <= sampleLengthMax) return value;
  return typeof value === "string" ? "a long text" : 0.5;
}

function writeAsJson(writer: ByteWriter, values: ReadonlyMap<string, unknown>): DictionaryHead {
  const byKey = new Map([...values].map(([name, value]) => [keyOfText(name), value]));
  const keys = [...byKey.keys()].sort();
  return writeDictionary(writer, keys, (ordinal) => {
    writer.json(byKey.get(keys[ordinal] ?? ""));
    return 0;
  });
}
