/** Imitates `metadata.managedFields` in the fake API server: the clients that wrote a spec. */

export interface FieldManager {
  readonly manager: string;
  readonly operation: "Update";
  readonly fieldsV1: Readonly<Record<string, object>>; // The owned fields, as `f:NAME`.
}

/** Adds the client in the query parameter `fieldManager` to `existing`, or moves it to the end. */
export function withManager(existing: unknown, query: URLSearchParams): readonly FieldManager[] {
  const manager = query.get("fieldManager") ?? "somebody";
  const entries = (existing ?? []) as readonly FieldManager[];
  const others = entries.filter((entry) => entry.manager !== manager);
  return [...others, { manager, operation: "Update", fieldsV1: { "f:spec": {} } }];
}
