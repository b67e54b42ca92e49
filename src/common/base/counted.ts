/** Formats a number with its noun: `1 entry`, `12 entries`. The default plural adds an s. */
export function counted(count: number, one: string, many: string = `${one}s`): string {
  return `${String(count)} ${count === 1 ? one : many}`;
}
