/** Imitates `metadata.managedFields` in the fake API server: the clients that wrote a spec. */

export interface FieldManager {
  readonly manager: string;
  readonly operation: "Update";
  readonly fieldsV1: Readonly<Record<string, object>>;
}

/** Returns `existing` with the writer (query parameter `fieldManager`) as the last entry. */
export function withManager(existing: unknown, query: URLSearchParams): readonly FieldManager[] {
  const manager = query.get("fieldManager") ?? "somebody";
  const entries = (existing ?? []) as readonly FieldManager[];
  const others = entries.filter((entry) => entry.manager !== manager);
  return [...others, { manager, operation: "Update", fieldsV1: { "f:spec": {} } }];
}
