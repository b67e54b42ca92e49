/** Collects values in columns, for a segment or for one search. */
import { Buffer } from "node:buffer";
import { columnIdOf, ignoredColumn, type Indexer } from "../fields/indexers.js";
import { keyOfText } from "../fields/keys.js";
import type { ColumnName } from "../fields/rule.js";
import type { Receiver } from "../fields/source-walker.js";
import type { Cost } from "./collections.js";
import type { PartCache } from "./part-cache.js";
import { SegmentBytes } from "./segment-bytes.js";
import { Column, type ColumnHead, ValueColumnBuilder } from "./value-column.js";
import { WordColumnBuilder } from "./word-column.js";
import { SegmentWriter } from "./bytes.js";

/** Columns that exist only in memory. */
export interface DerivedColumns {
  /** By ID. None is empty. */
  readonly columns: ReadonlyMap<string, Column>;
  readonly memoryBytes: number;
}

const bytesPerColumn = 600;

export class ColumnsBuilder {
  /** The slot of the next values. It must not fall. */
  slot = 0;
  readonly #cost: Cost;
  readonly #isWanted: (column: ColumnName) => boolean;
  readonly #values = new Map<string, ValueColumnBuilder>();
  readonly #numberIds = new Set<string>();
  readonly #words = new Map<string, WordColumnBuilder>();

  constructor(cost: Cost, isWanted: (column: ColumnName) => boolean = () => true) {
    this.#cost = cost;
    this.#isWanted = isWanted;
  }

  receiverOf(indexers: readonly Indexer[]): Receiver {
    const receivers = indexers.flatMap((indexer) => this.#receiverOf(indexer) ?? []);
    return (value, source) => {
      for (const receive of receivers) receive(value, source);
    };
  }

  /** Returns undefined for an empty column. */
  write(id: string, writer: SegmentWriter, slotsCount: number): ColumnHead | undefined {
    const use = this.#numberIds.has(id) ? "numbers" : "counts";
    return (this.#values.get(id) ?? this.#words.get(id))?.write(writer, slotsCount, use);
  }

  inMemory(cache: PartCache, slotsCount: number): DerivedColumns {
    const writer = new SegmentWriter();
    const ids = [...this.#values.keys(), ...this.#words.keys()];
    const heads = ids.map((id) => [id, this.write(id, writer, slotsCount)] as const);
    const bytes = SegmentBytes.inMemory(cache, Buffer.from(writer.written));
    const columns = new Map<string, Column>();
    for (const [id, head] of heads)
      if (head !== undefined) columns.set(id, new Column(bytes, head));
    return { columns, memoryBytes: writer.length + bytesPerColumn * columns.size };
  }

  #receiverOf(indexer: Indexer): Receiver | undefined {
    const { column, convert } = indexer;
    const isWanted = this.#isWanted(column);
    const listsMisfits = indexer.listsMisfits && this.#isWanted(ignoredColumn);
    if (!isWanted && !listsMisfits) return undefined;
    let add: ((key: string) => void) | undefined;
    return (value, source) => {
      const result = convert(value, source);
      if (result === undefined) {
        if (listsMisfits)
          this.#valuesOf(columnIdOf(ignoredColumn)).add(this.slot, keyOfText(column.name));
      } else if (result !== null && isWanted) {
        add ??= this.#adderOf(indexer);
        if (typeof result === "string") add(result);
        else for (const key of result) add(key);
      }
    };
  }

  #adderOf({ column, analyzer }: Indexer): (key: string) => void {
    const id = columnIdOf(column);
    if (analyzer === undefined) {
      if (column.kind === "number" || column.kind === "date") this.#numberIds.add(id);
      const values = this.#valuesOf(id);
      return (key) => {
        values.add(this.slot, key);
      };
    }
    const words = this.#words.get(id) ?? new WordColumnBuilder(this.#cost);
    this.#words.set(id, words);
    return (text) => {
      words.add(this.slot, text, analyzer);
    };
  }

  #valuesOf(id: string): ValueColumnBuilder {
    const values = this.#values.get(id) ?? new ValueColumnBuilder(this.#cost);
    this.#values.set(id, values);
    return values;
  }
}
