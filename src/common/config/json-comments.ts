/** Removes comments from a JSON configuration file, because the YAML parser reads them as keys. */

const stringOrComment = /"(?:[^"\\\n]|\\.)*"|\/\/[^\r\n]*|\/\*[^]*?\*\//g;

/**
 * Replaces each comment by spaces, so that all positions stay the same. Returns `text` unchanged if
 * the result is not JSON, because slashes in YAML can be part of a value without quotes.
 */
export function withoutJsonComments(text: string): string {
  const result = text.replace(stringOrComment, (part) =>
    part.startsWith('"') ? part : part.replace(/[^\r\n]/g, " "),
  );
  try {
    // Editors on Windows can start a file with a byte order mark.
    JSON.parse(result.trimStart());
    return result;
  } catch {
    return text;
  }
}
