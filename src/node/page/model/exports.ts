/** Turns a search into a command, and its hits into CSV. */
import { shellWord, unicodeEscape } from "../../../common/base/text.js";
import { isScalar, joined, type Scalar } from "./json.js";

/** The command has only printable ASCII, so no terminal can take a part of it for a key. */
export function curlOf(url: string, body: object, hasToken: boolean): string {
  const json = JSON.stringify(body).replace(/[^ -~]/g, unicodeEscape);
  const login = hasToken ? ' -u "any:$TOKEN"' : "";
  return `curl -gsS${login} ${shellWord(url)} -H content-type:application/json -d ${shellWord(json)}`;
}

export function csvRowOf(cells: readonly (readonly Scalar[] | undefined)[]): string {
  return `${cells.map(csvCellOf).join(",")}\r\n`;
}

/** An apostrophe keeps a spreadsheet from running a text as a formula. */
function csvCellOf(values: readonly Scalar[] = []): string {
  const text = joined(values);
  if (values.length === 1 && typeof values[0] !== "string" && isScalar(values[0])) return text;
  // With another separator than the comma, a cell can also begin in the middle of this one.
  const safe = text.replace(/(?<=^|[;\t\r\n])(?=[ "\0]*[=+\-@＝＋－＠])/g, "'");
  return `"${safe.replaceAll('"', '""')}"`;
}
