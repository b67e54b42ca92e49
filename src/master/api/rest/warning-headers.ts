/**
 * Encodes warnings for the header `Warning`. Clients limit the number and the size of headers, and
 * treat a response beyond their limit as a failure although the change was applied.
 */
import { counted } from "../../../common/base/counted.js";

/** Size of all `Warning` lines of a response, with their names and line ends. */
const warningsBytesMax = 2_048;
/** Space that is kept for the last line, which counts the omitted warnings. */
const summaryBytes = 128;
const lineOverheadBytes = "warning: \r\n".length;

/** Returns one header value for each distinct warning that fits, and one that counts the others. */
export function warningHeaders(warnings: readonly string[]): string[] {
  const distinct = new Set(warnings);
  const values: string[] = [];
  let freeBytes = warningsBytesMax - summaryBytes;
  for (const text of distinct) {
    const value = headerValue(text);
    freeBytes -= value.length + lineOverheadBytes;
    if (freeBytes >= 0) {
      values.push(value);
      continue;
    }
    // Escaping at most doubles a text, so this part of the first warning always fits.
    if (values.length === 0) values.push(headerValue(`${text.slice(0, 900)}...`));
    break;
  }
  const omittedCount = distinct.size - values.length;
  if (omittedCount === 0) return values;
  return [...values, headerValue(`and ${counted(omittedCount, "more warning")}`)];
}

/** Encodes a warning as in RFC 7234. Characters that are not allowed in a header become `?`. */
function headerValue(text: string): string {
  const plain = text.replace(/[^\x20-\x7e]/g, "?").replace(/["\\]/g, "\\$&");
  return `299 quidditch-master "${plain}"`;
}
