/**
 * Helpers that speed up large statistics responses: they build objects of zeros, and encode several
 * members (properties of a JSON object) at once, as a `TextRun`.
 */
import {
  compactText,
  TextRun,
  type Member,
  type Piece,
} from "../../../../common/rest/lazy-json.js";

export function zeros(names: string): Readonly<Record<string, number>> {
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, 0]));
}

/**
 * Encodes the members only once, even if many objects of a response contain them. `as` must be
 * "text" if the result is nested in a value that is passed to {@link joinedMembers}, because that
 * function joins strings.
 */
export function constantMembers(
  members: readonly Member[],
  as: "bytes" | "text" = "bytes",
): readonly TextRun[] {
  if (members.length === 0) return [];
  let encoded: Piece | undefined;
  const encode = (): Piece => {
    const text = compactText("{}", members);
    return as === "text" ? text : Buffer.from(text);
  };
  return [new TextRun(members, () => (encoded ??= encode()))];
}

/** Encodes small members together as one `TextRun`, which is faster than encoding each one. */
export function joinedMembers(members: readonly Member[]): readonly TextRun[] {
  return members.length === 0 ? [] : [new TextRun(members, () => compactText("{}", members))];
}
