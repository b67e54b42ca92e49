/**
 * Reads a whole file before an import changes anything. An index can hold values that its mapping
 * would reject, because they are older than the mapping. The import repeats that order: it maps
 * such fields after it has written the documents.
 */
import { createHash } from "node:crypto";
import { stat } from "node:fs/promises";

import { isDeeper, isJsonObject, type JsonObject } from "../../common/base/canonical-json.js";
import { counted } from "../../common/base/counted.js";
import { errorText, exitCode, FatalError } from "../../common/base/errors.js";
import { emptyRules } from "../../node/search/fields/index-rules.js";
import { Inspection } from "../../node/search/fields/inspection.js";
import { Mapping } from "../../node/search/fields/mapping.js";
import { propertiesOf } from "../../master/state/mappings/mapping.js";
import { indexSettingsOf, withEmptyForNull } from "../../common/model/setting-values.js";
import { ProgressLines, type RunContext } from "../context.js";
import { documentsOf, type Header, objectIn, readHeader } from "./bulk-file.js";
import type { Definition } from "./definition.js";
import { type Line, lineError } from "./file-lines.js";
import { batchDocumentsCountMax, documentLevelsMax } from "./limits.js";

export interface CheckedFile extends Definition {
  readonly path: string;
  readonly header: Header | undefined;
  readonly documentsCount: number;
  readonly digest: string;
  /** The part of the mapping that accepts all documents. Undefined if the whole mapping does. */
  readonly earlyMappings: JsonObject | undefined;
}

export async function checkFile(
  path: string,
  isForQuidditch: boolean,
  context: RunContext,
): Promise<CheckedFile> {
  if (path === "-" || (await stat(path).catch(() => undefined))?.isFile() === false) {
    const text = `${path} is not a regular file; an import must read its file twice`;
    throw new FatalError(exitCode.usage, text);
  }
  const header = await readHeader(path);
  const { settings = {}, mappings = {} } = header ?? {};
  const inspection = inspectionOf({ settings, mappings }, path);
  const hash = createHash("sha256").update(JSON.stringify([settings, mappings]));
  const lines = new ProgressLines(context);
  const lateFields = new Set<string>();
  let documentsCount = 0;
  for await (const { action, options, source } of documentsOf(path, header)) {
    if (isForQuidditch) requireOnlyId(options, action);
    const document = objectIn(source);
    if (isDeeper(document, documentLevelsMax)) {
      throw lineError(source, `the document has more than ${documentLevelsMax} levels`);
    }
    for (const name of rejectedFields(document, inspection)) {
      // One entry stands for all fields that a strict mapping lacks.
      lateFields.add(Object.hasOwn(propertiesOf(mappings), name) ? name : "");
    }
    hash.update(JSON.stringify(options) + source.text);
    if (++documentsCount % batchDocumentsCountMax === 0) {
      lines.report("check", `checking the file: ${counted(documentsCount, "document")}`);
    }
  }
  const earlyMappings = lateFields.size === 0 ? undefined : withoutFields(mappings, lateFields);
  const digest = hash.digest("base64url");
  return { path, header, settings, mappings, documentsCount, digest, earlyMappings };
}

function requireOnlyId(options: JsonObject, action: Line): void {
  const other = Object.keys(options).find((key) => key !== "_id" && options[key] !== undefined);
  if (other === undefined) return;
  throw lineError(
    action,
    `[${other}] is not supported; remove it if the IDs are unique without it`,
  );
}

function inspectionOf(definition: Definition, path: string): Inspection {
  try {
    const settings = withEmptyForNull(indexSettingsOf(definition.settings, "settings"));
    return new Inspection(new Mapping({ ...emptyRules, mapping: definition.mappings, settings }));
  } catch (thrown) {
    throw lineError({ path, number: 1 }, `invalid settings or mapping: ${errorText(thrown)}`);
  }
}

/** Returns names at the top level of the mapping. */
function rejectedFields(document: JsonObject, inspection: Inspection): readonly string[] {
  const isRejected = (part: JsonObject): boolean => inspection.inspect(part).problem !== undefined;
  if (!isRejected(document)) return [];
  const keys = Object.keys(document);
  const rejected = keys.filter((key) => isRejected({ [key]: document[key] }));
  // Some limits apply only to the sum of the fields.
  return (rejected.length > 0 ? rejected : keys).map((key) => key.split(".")[0] ?? "");
}

/** Also omits the aliases, because an alias needs its target. */
function withoutFields(mappings: JsonObject, names: ReadonlySet<string>): JsonObject {
  const kept = Object.entries(propertiesOf(mappings)).filter(([name]) => !names.has(name));
  return withoutAliases({ ...mappings, dynamic: "false", properties: Object.fromEntries(kept) });
}

function withoutAliases(group: JsonObject): JsonObject {
  if (!isJsonObject(group["properties"])) return group;
  const fields = Object.entries(propertiesOf(group))
    .filter(([, field]) => field["type"] !== "alias")
    .map(([name, field]) => [name, withoutAliases(field)] as const);
  return { ...group, properties: Object.fromEntries(fields) };
}
