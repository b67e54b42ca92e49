/** Reads the settings and the mapping of an index, and adapts the settings to a new index. */
import { isJsonObject, type JsonObject } from "../../common/base/canonical-json.js";
import { FatalError, refusedExit } from "../../common/base/errors.js";
import { fieldAt } from "../../master/state/mappings/requested-mapping.js";
import { knownSetting } from "../../master/state/opensearch/known-settings.js";
import { isAcceptedSetting } from "../../master/state/settings/requested-settings.js";
import { listOf } from "../../common/model/setting-values.js";
import { pathOf, type RestClient } from "./rest-client.js";

export interface Definition {
  /** By full name. */
  readonly settings: JsonObject;
  readonly mappings: JsonObject;
}

export interface ExistingIndex extends Definition {
  readonly name: string;
  readonly uuid: string;
}

interface IndexBody extends Partial<Definition> {
  readonly data_stream?: string;
}

/** `givenName` can be an alias of one index. */
export async function readIndex(client: RestClient, givenName: string): Promise<ExistingIndex> {
  const route = `GET ${pathOf(givenName)}?flat_settings=true`;
  const found = Object.entries(await client.call<Record<string, IndexBody>>(route));
  const [name = "", { settings, mappings = {}, data_stream: stream } = {}] = found[0] ?? [];
  if (found.length === 1 && settings !== undefined) {
    const own = { ...settings };
    // Only its stream hides a backing index, and an imported copy is outside the stream.
    if (stream !== undefined) delete own["index.hidden"];
    return { name, uuid: String(settings["index.uuid"]), settings: own, mappings };
  }
  throw new FatalError(
    refusedExit,
    `${givenName} stands for ${found.length} indices; name only one`,
  );
}

export function hasSourceFilter({ mappings: { _source: source } }: Definition): boolean {
  if (!isJsonObject(source)) return false;
  return [source["includes"] ?? [], source["excludes"] ?? []].flat().length > 0;
}

/** These describe the history or the state of one index. */
const internalSettings =
  /^index\.(uuid|creation_date|provided_name|version|history|resize|shrink|blocks|routing\.allocation\.initial_recovery)(\.|$)/;
/** These name nodes, pipelines or policies of the old cluster. */
const localSettings =
  /^archived\.|_pipeline$|^index\.(plugins|opendistro|routing\.allocation\.(require|include|exclude))\./;

export function withoutInternalSettings(settings: JsonObject): JsonObject {
  const kept = Object.entries(settings).filter(
    ([name]) => !internalSettings.test(name) && knownSetting("index", name)?.changes !== "private",
  );
  return Object.fromEntries(kept);
}

/**
 * Returns the settings for a new index, and the names of omitted ones that a user had set.
 *
 * @param firstMappings The part of the mapping with which the index is created.
 */
export function importedSettings(
  definition: Definition,
  firstMappings: JsonObject,
): {
  readonly settings: JsonObject;
  readonly omitted: readonly string[];
} {
  const settings: Record<string, unknown> = {};
  const omitted: string[] = [];
  const sortPaths = listOf(
    [definition.settings["index.sort.field"] ?? []].flat().map(String).join(),
  );
  const canSort = sortPaths.every((path) => fieldAt(firstMappings, path.split(".")) !== undefined);
  for (const [name, value] of Object.entries(withoutInternalSettings(definition.settings))) {
    const isKnown =
      knownSetting("index", name) !== undefined || isAcceptedSetting("index", name, String(value));
    const isPossible = canSort || !name.startsWith("index.sort.");
    if (isKnown && isPossible && !localSettings.test(name)) settings[name] = value;
    else omitted.push(name);
  }
  // Guessed fields do not count when a client extends a mapping, but their copies are declared.
  const limit = "index.mapping.total_fields.limit";
  const count = fieldsCount(definition.mappings);
  if (count > Number(settings[limit] ?? knownSetting("index", limit)?.fallback)) {
    settings[limit] = count;
  }
  return { settings, omitted };
}

function fieldsCount({ properties, fields }: JsonObject): number {
  const children = [properties, fields].filter(isJsonObject).flatMap((one) => Object.values(one));
  return children.filter(isJsonObject).reduce((sum, child) => sum + 1 + fieldsCount(child), 0);
}

/** Unlike `indexSettingsOf`, this keeps lists. */
export function withFullNames(settings: JsonObject, prefix = ""): JsonObject {
  const entries = Object.entries(settings).flatMap(([key, value]): [string, unknown][] => {
    const name = prefix + key;
    if (isJsonObject(value)) return Object.entries(withFullNames(value, `${name}.`));
    return [[/^(index|archived)\./.test(name) ? name : `index.${name}`, value]];
  });
  return Object.fromEntries(entries);
}
