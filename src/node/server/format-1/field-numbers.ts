/** Translates fields to their numbers in one copy. An instance is valid for one transaction. */
import { visitValuesOfBody } from "./body.js";
import type { OnValue } from "./fields.js";
import { tokensOf, wordsOf } from "./words.js";
import type { IndexedField } from "./clause.js";
import { DamagedStoreError } from "../../library/engine.js";
import type { Connection } from "../database/connection.js";

/** This token separates the values of a document, so that no phrase spans two of them. */
const gap = " 0 ";

export class FieldNumbers {
  readonly #connection: Connection;
  readonly #known = new Map<string, number>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  find({ name, kind }: IndexedField): number | undefined {
    const key = `${kind} ${name}`;
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const select = "SELECT number FROM fields WHERE name = ? AND kind = ?";
    const number = this.#connection.value(select, Buffer.from(name), kind) as number | undefined;
    if (number !== undefined) this.#known.set(key, number);
    return number;
  }

  findOrAdd(field: IndexedField): number {
    const insert = "INSERT INTO fields (name, kind) VALUES (?, ?)";
    return this.find(field) ?? this.#connection.run(insert, Buffer.from(field.name), field.kind);
  }

  /**
   * Returns the row of the table `words` for a document.
   *
   * @param onValue Called first for each value. After it, a text field must have a number.
   */
  tokensOf(body: Uint8Array, onValue?: OnValue): string {
    const parts: string[] = [];
    visitValuesOfBody(body, (field) => {
      onValue?.(field);
      if (field.kind !== "text") return;
      const number = this.find(field);
      if (number === undefined) throw new DamagedStoreError("a field of a document is missing");
      parts.push(tokensOf(number, wordsOf(String(field.value))));
    });
    return parts.join(gap);
  }
}
