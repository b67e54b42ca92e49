/** Parts of responses that are encoded together, so that large responses are fast. */
import { compactText, TextRun, type Member, type Piece } from "./lazy-json.js";

export function zeros(names: string): Readonly<Record<string, number>> {
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, 0]));
}

/**
 * Encodes the members only once, even if many objects of a response contain them. For objects that
 * {@link joinedMembers} encodes, the result is `text`.
 */
export function constantMembers(
  members: readonly Member[],
  as: "bytes" | "text" = "bytes",
): readonly TextRun[] {
  if (members.length === 0) return [];
  let line: Piece | undefined;
  const encode = (): Piece => {
    const text = compactText("{}", members);
    return as === "text" ? text : Buffer.from(text);
  };
  return [new TextRun(members, () => (line ??= encode()))];
}

/** Encodes small members together. A response with many separate members takes longer. */
export function joinedMembers(members: readonly Member[]): readonly TextRun[] {
  return members.length === 0 ? [] : [new TextRun(members, () => compactText("{}", members))];
}
