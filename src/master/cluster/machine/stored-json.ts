/** Parses the JSON in log entries, snapshots and backups, which may be damaged. */

/** Returns undefined if the text is not valid JSON. */
export function jsonOrUndefined(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns no fields for a value that is not an object, so that the check of each field fails. */
export function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
}
