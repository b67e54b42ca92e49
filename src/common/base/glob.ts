/**
 * Returns a test for a pattern such as `logs-*`. It avoids regular expressions, which can backtrack
 * for very long if there are many stars.
 */
export function globOf(pattern: string): (name: string) => boolean {
  const [start = "", ...rest] = pattern.split("*");
  const end = rest.pop();
  if (end === undefined) return (name) => name === pattern;
  const middle = rest.filter((part) => part !== "");
  return (name) => {
    if (!name.startsWith(start) || !name.endsWith(end)) return false;
    const until = name.length - end.length;
    let at = start.length;
    for (const part of middle) {
      const found = name.indexOf(part, at);
      if (found < 0) return false;
      at = found + part.length;
    }
    return at <= until;
  };
}
