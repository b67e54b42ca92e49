/** Models `metadata.managedFields` for `ModelServer`: the clients that wrote an object's spec. */

export interface FieldManager {
  readonly manager: string;
  readonly operation: "Update";
  readonly fieldsV1: Readonly<Record<string, object>>;
}

/** Returns the managers after a change of the spec. The request's query names the new manager. */
export function withManager(before: unknown, query: URLSearchParams): readonly FieldManager[] {
  const manager = query.get("fieldManager") ?? "somebody";
  const others = ((before ?? []) as readonly FieldManager[]).filter(
    (entry) => entry.manager !== manager,
  );
  return [...others, { manager, operation: "Update", fieldsV1: { "f:spec": {} } }];
}
