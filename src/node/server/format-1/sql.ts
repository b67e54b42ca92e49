/** Builds SQL from templates. A value in a template always becomes a parameter, never SQL text. */
import type { SqlValue } from "../database/connection.js";
import type { Value } from "./values.js";
import type { IndexedField } from "./clause.js";

export interface Sql {
  readonly text: string;
  readonly parameters: readonly SqlValue[];
}

/** Returns undefined if no document of the shard has the field. */
export type FieldNumberOf = (field: IndexedField) => number | undefined;

/** A search ignores later documents, which were written after it began. */
export const lastIndexedNumber =
  "((SELECT max(number) FROM documents) - (SELECT unindexed_count FROM state))";

export function sql(texts: TemplateStringsArray, ...parts: readonly (Sql | SqlValue)[]): Sql {
  const fragments = parts.map((part) =>
    typeof part === "object" && part !== null && "text" in part
      ? part
      : { text: "?", parameters: [part] },
  );
  return {
    text: texts.map((text, position) => text + (fragments[position]?.text ?? "")).join(""),
    parameters: fragments.flatMap(({ parameters }) => parameters),
  };
}

/** For SQL text that the program itself has chosen. */
export function raw(text: string): Sql {
  return { text, parameters: [] };
}

export function joined(parts: readonly Sql[], separator: string): Sql {
  return {
    text: parts.map(({ text }) => text).join(separator),
    parameters: parts.flatMap(({ parameters }) => parameters),
  };
}

/** Strings are stored as bytes, so that they can contain any character. */
export function storedValueOf(value: Value | Uint8Array | null): SqlValue {
  return typeof value === "string" ? Buffer.from(value) : value;
}
