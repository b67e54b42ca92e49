/** Describes the rules with which the columns of a segment are built from its paths. */
import { digestOf } from "../fields/index-rules.js";
import { columnIdOf, ignoredColumn, type Indexer, type Shape } from "../fields/indexers.js";
import type { ColumnName } from "../fields/rule.js";

export class Signatures {
  readonly #columns = new Map<string, { readonly column: ColumnName; readonly parts: string[] }>();

  /** Must be called once for each path and shape. */
  add(path: string, shape: Shape, indexers: readonly Indexer[]): void {
    for (const { column, signature, listsMisfits } of indexers) {
      const part = JSON.stringify([path, shape, columnIdOf(column), signature]);
      this.#addTo(column, part);
      if (listsMisfits) this.#addTo(ignoredColumn, part);
    }
  }

  *entries(
    isWanted: (column: ColumnName) => boolean = () => true,
  ): Generator<{ id: string; column: ColumnName; signature: string }> {
    for (const [id, { column, parts }] of this.#columns) {
      if (isWanted(column)) yield { id, column, signature: digestOf(parts.sort().join()) };
    }
  }

  #addTo({ name, kind }: ColumnName, part: string): void {
    const column = { name, kind };
    const known = this.#columns.get(columnIdOf(column));
    if (known === undefined) this.#columns.set(columnIdOf(column), { column, parts: [part] });
    else known.parts.push(part);
  }
}
