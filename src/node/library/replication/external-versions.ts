/**
 * Operations with a version from the client. They have their own actions on the wire, which an
 * older primary rejects. It would ignore a new field.
 */
import type { ExternalVersion } from "../documents.js";
import type { WireOperation } from "./messages.js";

const versionedActions: ReadonlyMap<string, string> = new Map([
  ["index_above", "index"],
  ["index_from", "index"],
  ["delete_above", "delete"],
  ["delete_from", "delete"],
]);

export function withVersion(
  operation: WireOperation,
  { type, value }: ExternalVersion,
): WireOperation {
  const action = `${operation.action}_${type === "external" ? "above" : "from"}`;
  return { ...operation, action, version: value };
}

/** Returns the action without its condition. An operation with an invalid version keeps its name. */
export function baseActionOf({ action, version }: WireOperation): string {
  if (version === undefined) return action;
  const isValid = Number.isSafeInteger(version) && version >= 0;
  return (
    (isValid ? versionedActions.get(action) : undefined) ?? `${action} with version ${version}`
  );
}

/** @param present The version of the document, or of the marker of its deletion. */
export function isOutdated(
  { action, version = Infinity }: WireOperation,
  present: number,
): boolean {
  return action.endsWith("_above") ? version <= present : version < present;
}

/** True for the reason with which a primary of release 0.7 rejects such an operation. */
export function isFromOlderPrimary(reason: string): boolean {
  return versionedActions.has(reason.replace(/^unknown action: /, ""));
}
