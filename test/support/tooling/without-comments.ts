/** Removes comments from source code, for checks that search the text of test files. */

/** Removes block comments that start a line, and line comments. The `//` of a URL stays. */
export function withoutComments(source: string): string {
  return source.replace(/^\s*\/\*[^]*?\*\/|(?:^|\s)\/\/.*/gm, "");
}
