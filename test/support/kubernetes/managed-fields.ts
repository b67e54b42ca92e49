/** Models `metadata.managedFields` for `ModelServer`: the clients that wrote an object's spec. */

export interface FieldManager {
  readonly manager: string;
  readonly operation: "Update";
  readonly fieldsV1: Readonly<Record<string, object>>;
}

/** Returns the managers `before`, with the query's `fieldManager` added or moved to the end. */
export function withManager(before: unknown, query: URLSearchParams): readonly FieldManager[] {
  const manager = query.get("fieldManager") ?? "somebody";
  const entries = (before ?? []) as readonly FieldManager[];
  const others = entries.filter((entry) => entry.manager !== manager);
  return [...others, { manager, operation: "Update", fieldsV1: { "f:spec": {} } }];
}
