/** Implements `-o yaml`, `-o wide` and `-o name` by converting the JSON output of a command. */
import { stringify, type ScalarTag } from "yaml";

import { isJsonObject, type JsonObject } from "../../common/base/canonical-json.js";
import { ExactNumber, parseJson } from "../../common/base/exact-number.js";
import type { OutputForm } from "../command-line/command.js";
import { renderTable } from "./table.js";
import type { Terminal } from "./terminal.js";

/** Fields that can hold the name of a listed object, in order of preference. */
const nameFields = ["index_name", "node_id", "name", "id", "member_id", "file"];

export function withOutputFormat(terminal: Terminal, format: OutputForm): Terminal {
  if (format === "table" || format === "json") return terminal;
  const out = (text: string): void => {
    for (const line of linesOf(parseJson(text), format)) terminal.out(line);
  };
  return {
    out,
    err: (line) => {
      terminal.err(line);
    },
    get interruptNote() {
      return terminal.interruptNote;
    },
    set interruptNote(note) {
      terminal.interruptNote = note;
    },
    ...(terminal.showProgress && { showProgress: terminal.showProgress }),
    ...(terminal.ask && { ask: terminal.ask }),
  };
}

/** Makes YAML print an {@link ExactNumber} with all its digits. */
const exactNumberTag: ScalarTag = {
  tag: "tag:yaml.org,2002:float",
  default: true,
  identify: (value) => value instanceof ExactNumber,
  resolve: (text) => text,
  stringify: ({ value }) => String(value),
};

function linesOf(document: unknown, format: "wide" | "yaml" | "name"): string[] {
  // `---` separates the documents of commands that print several, such as `events`.
  if (format === "yaml")
    return ["---", stringify(document, { customTags: [exactNumberTag] }).trimEnd()];
  const rows = rowsOf(document);
  if (format === "name") return rows.map(nameOf);
  const titles = [...new Set(rows.flatMap((row) => Object.keys(row).filter(isScalarIn(row))))];
  const columns = titles.map((title) => title.toUpperCase());
  return renderTable(
    columns,
    rows.map((row) => titles.map((title) => cellOf(row[title]))),
  );
}

/**
 * Returns the rows for a table: the least nested list of objects in the document. If there is no
 * such list, the document itself is the only row.
 */
function rowsOf(document: unknown): readonly JsonObject[] {
  // An object whose first field is `text` is a message for the user, not a row.
  const isRow = (value: unknown): value is JsonObject =>
    isJsonObject(value) && Object.keys(value)[0] !== "text";
  for (let level = [document]; level.length > 0;) {
    const lists = level.filter((value) => Array.isArray(value) && value.every(isRow));
    const [first] = lists.filter((list) => (list as unknown[]).length > 0);
    if (first !== undefined) return first;
    // An empty list means no rows, unless the document has a name and so describes one object.
    if (
      lists.length > 0 &&
      !(isJsonObject(document) && nameFields.some((name) => document[name]))
    ) {
      return [];
    }
    level = level.flatMap((value) => (isJsonObject(value) ? Object.values(value) : []));
  }
  return isJsonObject(document) ? [document] : [];
}

function isScalarIn(row: JsonObject): (name: string) => boolean {
  return (name) => !isJsonObject(row[name]) && !Array.isArray(row[name]);
}

function nameOf(row: JsonObject): string {
  for (const fields of [row, ...Object.values(row).filter(isJsonObject)]) {
    const field = nameFields.find((name) => fields[name] !== undefined);
    if (field !== undefined) return cellOf(fields[field]);
  }
  const field = Object.keys(row).find(isScalarIn(row));
  return field === undefined ? "-" : cellOf(row[field]);
}

function cellOf(value: unknown): string {
  if (value === undefined || value === null || value === "") return "-";
  return typeof value === "string" ? value : JSON.stringify(value);
}
