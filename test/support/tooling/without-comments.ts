/** Lets checks that read tests as text ignore their comments. */

/** Removes block comments that start a line, and line comments. The `//` of a URL stays. */
export function withoutComments(source: string): string {
  return source.replace(/^\s*\/\*[^]*?\*\/|(?:^|\s)\/\/.*/gm, "");
}
