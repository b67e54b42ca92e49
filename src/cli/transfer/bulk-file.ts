/** Parses an export, or a plain bulk file, which has no header in its first line. */
import { isJsonObject, type JsonObject } from "../../common/base/canonical-json.js";
import { errorText, exitCode, FatalError } from "../../common/base/errors.js";
import { asInteger, parseJson } from "../../common/base/exact-number.js";
import { type Definition, withFullNames } from "./definition.js";
import { type Line, lineError, linesOf } from "./file-lines.js";

export interface Header extends Definition {
  readonly documentsCount?: number | undefined;
}

export interface BulkDocument {
  readonly action: Line;
  /** Options of the action, such as `_id`. */
  readonly options: JsonObject;
  readonly source: Line;
}

/** Returns undefined if the file begins with an action. */
export async function readHeader(path: string): Promise<Header | undefined> {
  const lines = linesOf(path);
  const { value: line } = await lines.next();
  await lines.return(undefined);
  if (line === undefined) throw new FatalError(exitCode.dataRefused, `${path} is empty`);
  const first = objectIn(line);
  if (!("settings" in first || "mappings" in first)) return undefined;
  const { documents, settings = {}, mappings = {}, ...others } = first;
  if (documents === null) throw lineError(line, "the export is incomplete; repeat 'index export'");
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) throw lineError(line, `[${unknown}] is not supported; remove it`);
  const documentsCount = documents === undefined ? undefined : Number(asInteger(documents));
  if (Number.isNaN(documentsCount) || !isJsonObject(settings) || !isJsonObject(mappings)) {
    throw lineError(line, "[settings] and [mappings] must be objects, and [documents] a number");
  }
  return { documentsCount, settings: withFullNames(settings), mappings };
}

export async function* documentsOf(
  path: string,
  header: Header | undefined,
): AsyncGenerator<BulkDocument> {
  const lines = linesOf(path);
  if (header !== undefined) await lines.next();
  let firstIndex: unknown;
  let count = 0;
  for await (const action of lines) {
    const { _index: index = firstIndex, ...options } = optionsIn(action);
    firstIndex ??= index;
    if (index !== firstIndex) {
      throw lineError(action, "the actions name several indices; use one file for each index");
    }
    const { value: source } = await lines.next();
    if (source === undefined) {
      throw lineError(action, "the file is truncated after this action; copy it again");
    }
    count++;
    // Files from Elasticsearch name a type, which OpenSearch rejects.
    yield { action, options: { ...options, _type: undefined }, source };
  }
  const { documentsCount = count } = header ?? {};
  if (count === documentsCount) return;
  const text =
    `${path} is truncated or edited: it has ${count} documents instead of ${documentsCount}. ` +
    "Copy it again, or correct [documents] in its first line";
  throw new FatalError(exitCode.dataRefused, text);
}

function optionsIn(line: Line): JsonObject {
  const action = objectIn(line);
  const options = action["index"] ?? action["create"];
  if (isJsonObject(options)) return options;
  const [found = ""] = Object.keys(action);
  throw lineError(line, `expected an action such as {"index":{"_id":"1"}}, but found [${found}]`);
}

export function objectIn(line: Line): JsonObject {
  const advice = "each line must be one JSON object";
  let value: unknown;
  try {
    value = parseJson(line.text);
  } catch (thrown) {
    throw lineError(line, `the line is truncated or invalid (${errorText(thrown)}); ${advice}`);
  }
  if (isJsonObject(value)) return value;
  throw lineError(line, advice);
}
