/** Tests if two index patterns can match the same name, to find templates that overlap. */

export function doOverlap(one: string, other: string): boolean {
  if (!canPrefixesMatch(one, other) || !canSuffixesMatch(one, other)) return false;
  // Reads `one` character by character. `reached` holds the length of each prefix of `other` that
  // can match the same text as the characters read so far.
  let reached = skipStars(new Set([0]), other);
  for (const character of one) {
    const next =
      character === "*" ? afterStar(reached, other) : afterCharacter(character, reached, other);
    reached = skipStars(next, other);
  }
  return reached.has(other.length);
}

/**
 * Returns the positions in `pattern` that are reachable after {@link doOverlap} reads a `*`, which
 * can consume any text: every position from the lowest of `positions` to the end.
 */
function afterStar(positions: ReadonlySet<number>, pattern: string): Set<number> {
  const first = Math.min(...positions, pattern.length + 1);
  return new Set(Array.from({ length: pattern.length + 1 - first }, (_, more) => first + more));
}

function afterCharacter(
  character: string,
  positions: ReadonlySet<number>,
  pattern: string,
): Set<number> {
  const next = new Set<number>();
  for (const at of positions) {
    if (pattern[at] === "*") next.add(at);
    else if (pattern[at] === character) next.add(at + 1);
  }
  return next;
}

/** `*` matches an empty text, so the position after it is also reached. */
function skipStars(positions: Set<number>, pattern: string): Set<number> {
  for (const at of positions) if (pattern[at] === "*") positions.add(at + 1);
  return positions;
}

/** Fast check that decides most cases: compares the text before the first `*` of both patterns. */
function canPrefixesMatch(one: string, other: string): boolean {
  const [a = "", b = ""] = [one.split("*", 1)[0], other.split("*", 1)[0]];
  return a.startsWith(b) || b.startsWith(a);
}

function canSuffixesMatch(one: string, other: string): boolean {
  const [a, b] = [one.slice(one.lastIndexOf("*") + 1), other.slice(other.lastIndexOf("*") + 1)];
  return a.endsWith(b) || b.endsWith(a);
}
