/** Collects values in columns, for a segment or for one search. */
import { Buffer } from "node:buffer";
import { columnIdOf, ignoredColumn, type Indexer } from "../fields/indexers.js";
import { keyOfText } from "../fields/keys.js";
import type { ColumnName } from "../fields/rule.js";
import type { Receiver } from "../fields/source-walker.js";
import type { Cost } from "./collections.js";
import type { ColumnValues, NewSlots } from "./indexed-fields.js";
import type { PartCache } from "./part-cache.js";
import { SegmentBytes } from "./segment-bytes.js";
import { Column, type ColumnHead, type ColumnUse, ValueColumnBuilder } from "./value-column.js";
import { WordColumnBuilder } from "./word-column.js";
import { SegmentWriter } from "./bytes.js";

/** Columns that exist only in memory. */
export interface DerivedColumns {
  /** By ID. None is empty. */
  readonly columns: ReadonlyMap<string, Column>;
  readonly memoryBytes: number;
}

interface Collected {
  builder: ValueColumnBuilder | WordColumnBuilder | undefined;
  readonly use: ColumnUse;
  /** True while it ignores the values in sources. */
  isCopied: boolean;
}

const bytesPerColumn = 600;

export class ColumnsBuilder {
  /** The slot of the next values. It must not fall. */
  slot = 0;
  readonly #cost: Cost;
  readonly #isWanted: (column: ColumnName) => boolean;
  readonly #columns = new Map<string, Collected>();

  constructor(cost: Cost, isWanted: (column: ColumnName) => boolean = () => true) {
    this.#cost = cost;
    this.#isWanted = isWanted;
  }

  receiverOf(indexers: readonly Indexer[]): Receiver {
    const receivers = indexers.flatMap((indexer) => this.#receiverOf(indexer) ?? []);
    if (receivers.length === 1 && receivers[0] !== undefined) return receivers[0];
    return (value, source) => {
      for (const receive of receivers) receive(value, source);
    };
  }

  /** The column ignores the values in sources, until {@link copy} gives it those. */
  awaitCopy(name: ColumnName): void {
    this.#collectedOf(name).isCopied = true;
  }

  copy(name: ColumnName, values: ColumnValues | undefined, newSlots: NewSlots): void {
    const column = this.#collectedOf(name);
    column.isCopied = false;
    if (values === undefined) return;
    (name.kind === "text" ? this.#wordsOf(column) : this.#valuesOf(column)).copy(values, newSlots);
  }

  /** Returns undefined for an empty column. It frees the memory of the column. */
  write(id: string, writer: SegmentWriter, slotsCount: number): ColumnHead | undefined {
    const column = this.#columns.get(id);
    const head = column?.builder?.write(writer, slotsCount, column.use);
    if (column !== undefined) column.builder = undefined;
    return head;
  }

  /** Returns undefined for an empty column. */
  valuesOf(id: string): ColumnValues | undefined {
    return this.#columns.get(id)?.builder?.collected();
  }

  inMemory(cache: PartCache, slotsCount: number): DerivedColumns {
    const writer = new SegmentWriter();
    const ids = [...this.#columns.keys()];
    const heads = ids.map((id) => [id, this.write(id, writer, slotsCount)] as const);
    const bytes = SegmentBytes.inMemory(cache, Buffer.from(writer.written));
    const columns = new Map<string, Column>();
    for (const [id, head] of heads)
      if (head !== undefined) columns.set(id, new Column(bytes, head));
    return { columns, memoryBytes: writer.length + bytesPerColumn * columns.size };
  }

  #receiverOf({ column: name, convert, analyzer, listsMisfits }: Indexer): Receiver | undefined {
    const isListed = listsMisfits && this.#isWanted(ignoredColumn);
    const own = this.#isWanted(name) ? this.#collectedOf(name) : undefined;
    const ignored = isListed ? this.#collectedOf(ignoredColumn) : undefined;
    if (own === undefined && ignored === undefined) return undefined;
    const add = (column: Collected, key: string): void => {
      if (analyzer === undefined) this.#valuesOf(column).add(this.slot, key);
      else this.#wordsOf(column).add(this.slot, key, analyzer);
    };
    return (value, source) => {
      if (!isOpen(own) && !isOpen(ignored)) return;
      const result = convert(value, source);
      if (result === undefined) {
        if (isOpen(ignored)) this.#valuesOf(ignored).add(this.slot, keyOfText(name.name));
      } else if (result !== null && isOpen(own)) {
        if (typeof result === "string") add(own, result);
        else for (const key of result) add(own, key);
      }
    };
  }

  #collectedOf(name: ColumnName): Collected {
    const use = name.kind === "number" || name.kind === "date" ? "numbers" : "counts";
    const id = columnIdOf(name);
    const column = this.#columns.get(id) ?? { builder: undefined, use, isCopied: false };
    this.#columns.set(id, column);
    return column;
  }

  /** The kind in the ID of a column decides which of these two builders it has. */
  #valuesOf(column: Collected): ValueColumnBuilder {
    return (column.builder ??= new ValueColumnBuilder(this.#cost)) as ValueColumnBuilder;
  }

  #wordsOf(column: Collected): WordColumnBuilder {
    return (column.builder ??= new WordColumnBuilder(this.#cost)) as WordColumnBuilder;
  }
}

function isOpen(column: Collected | undefined): column is Collected & { isCopied: false } {
  return column !== undefined && !column.isCopied;
}
