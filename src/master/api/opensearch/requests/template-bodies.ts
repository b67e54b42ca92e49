/**
 * Converts templates between OpenSearch's format and the form in which the state stores them. The
 * "part" of a template is its settings, mappings and aliases: at the top level of a legacy
 * template, and under the key `template` in the other kinds.
 */
import { canonicalJsonSteps, type JsonObject } from "../../../../common/base/canonical-json.js";
import { MasterError } from "../../../../common/base/errors.js";
import { asInteger, isJsonNumber, parseJsonSteps } from "../../../../common/base/exact-number.js";
import { keysOf, objectSteps } from "../../../../common/base/large-json.js";
import { mapSteps, type Steps } from "../../../../common/base/steps.js";
import { limits } from "../../../../common/model/limits.js";
import { parseAlias } from "../../../state/indices/requested-aliases.js";
import { isEmptyCollection } from "../../../state/mappings/requested-mapping.js";
import { withEmptyForNull, indexSettingsOf } from "../../../../common/model/setting-values.js";
import type { Template, TemplateKind } from "../../../../common/model/template.js";
import { shownAlias } from "./alias-bodies.js";
import { objectAt, requireKnown, shown } from "../../rest/body.js";
import { illegalArgument, invalidRequest, RestError } from "../../../../common/rest/errors.js";
import {
  anyObject,
  failureBecauseOf,
  type Fields,
  integerField,
  parseObject,
  textsField,
} from "./object-parser.js";
import { flagOf, type Query } from "../../../../common/rest/parameters.js";
import { requireShortTemplateLists, requireSmallIndexParts } from "./request-sizes.js";
import { nestedSettings } from "../responses/settings.js";

const partFields = { settings: anyObject, mappings: anyObject, aliases: anyObject };

const componentFields: Fields = {
  template: {
    kinds: ["object"],
    parse: (given) => parseObject("template", given, partFields),
  },
  version: integerField,
  _meta: anyObject,
};

const indexTemplateFields: Fields = {
  index_patterns: textsField,
  ...componentFields,
  composed_of: textsField,
  priority: integerField,
  data_stream: {
    kinds: ["object"],
    parse: (given) => {
      const { timestamp_field: field = { name: "@timestamp" } } = given as JsonObject;
      return { timestamp_field: field };
    },
  },
};

const partKeys = ["settings", "mappings", "aliases"] as const;
const legacyKeys = ["index_patterns", "template", "order", "version", ...partKeys];

/**
 * Converts a request body to the form in which it is stored. `order` is the query parameter of that
 * name, which only legacy templates use.
 *
 * @throws MasterError or RestError
 */
export function* templateBodyOf(
  kind: TemplateKind,
  given: unknown,
  order?: string,
): Steps<JsonObject> {
  requireShortTemplateLists(given);
  if (kind === "legacy") return yield* legacyBody(objectAt(given, "request body"), order);
  const required = kind === "component" ? "template" : "index_patterns";
  const fields = kind === "component" ? componentFields : indexTemplateFields;
  const parsed = parseObject(`${kind}_template`, given, fields) as {
    readonly template?: JsonObject;
  };
  const body: JsonObject =
    parsed.template === undefined
      ? parsed
      : { ...parsed, template: yield* partOf(parsed.template) };
  if (body[required] === undefined) throw illegalArgument(`Required [${required}]`);
  if (kind === "component") return body;
  const { index_patterns: patterns, priority = 0, template } = body;
  if ((patterns as readonly string[]).length === 0) {
    throw illegalArgument("There must be at least one pattern in [index_patterns], zero given");
  }
  if (Number(priority) < 0) throw invalidRequest("index template priority must be >= 0");
  return template === undefined ? body : { composed_of: [], ...body };
}

/** @throws MasterError if the template is too long, or nested too deeply */
export function* templateText(body: JsonObject): Steps<string> {
  const text = yield* canonicalJsonSteps(body, limits.jsonDepthMax);
  if (text === undefined) {
    throw new MasterError("invalid_argument", "the template is nested too deeply");
  }
  const limit = limits.commandBytesMax;
  if (text.length <= limit) return text;
  const problem = `the template has ${String(text.length)} characters; use at most ${String(limit)}`;
  throw new MasterError("invalid_argument", problem, { limit });
}

/** In a legacy template, the key `template` is another name for `index_patterns`. */
function* legacyBody(given: JsonObject, queryOrder: string | undefined): Steps<JsonObject> {
  requireKnown(given, legacyKeys, "");
  const { template, index_patterns: patterns = template, order, version, ...rest } = given;
  if (version !== undefined && !isJsonNumber(version)) {
    throw illegalArgument(`Malformed [version] value, should be an integer, not ${shown(version)}`);
  }
  const content = yield* partOf(Object.fromEntries(partKeys.map((key) => [key, rest[key] ?? {}])));
  return {
    order: orderOf(order, queryOrder),
    ...(version === undefined ? {} : { version: integerField.parse(version) }),
    index_patterns: legacyPatterns(patterns),
    mappings: {},
    ...content,
  };
}

function orderOf(order: unknown, queryOrder = "0"): number {
  if (order === undefined || order === null) {
    try {
      return integerOf(queryOrder);
    } catch (thrown) {
      const what = `Failed to parse int parameter [order] with value [${queryOrder}]`;
      throw failureBecauseOf("illegal_argument_exception", what, thrown);
    }
  }
  if (typeof order === "string") return integerOf(order);
  const value = asInteger(order);
  if (Number.isSafeInteger(value)) return Number(value);
  throw illegalArgument(`${shown(order)} is not an integer value; use an integer for [order]`);
}

function integerOf(text: string): number {
  if (/^[-+]?\d{1,9}$/.test(text)) return Number(text);
  throw new RestError(400, "number_format_exception", `${shown(text)} is not an integer`);
}

function legacyPatterns(given: unknown): readonly string[] {
  const patterns: readonly unknown[] = Array.isArray(given) ? given : [given ?? []].flat();
  if (patterns.length === 0) throw invalidRequest("index patterns are missing");
  if (Array.isArray(given) || typeof given === "string") return patterns.map(String);
  const text = "Malformed [index_patterns] value, should be a string or a list of strings";
  throw illegalArgument(`${text}, not ${shown(given)}`);
}

function* partOf({ settings, mappings, aliases }: JsonObject): Steps<JsonObject> {
  yield* requireSmallIndexParts({ settings, aliases });
  return {
    ...(settings === undefined ? {} : { settings: settingsOf(settings) }),
    ...(mappings === undefined || isEmptyCollection(mappings) ? {} : { mappings }),
    ...(aliases === undefined ? {} : { aliases: yield* aliasesOf(objectAt(aliases, "aliases")) }),
  };
}

function settingsOf(given: unknown): JsonObject {
  return nestedSettings(Object.fromEntries(indexSettingsOf(given, "settings")));
}

/**
 * Validates the aliases, and returns them in the form that OpenSearch shows.
 *
 * @throws MasterError
 */
export function* aliasesOf(given: JsonObject): Steps<JsonObject> {
  const toEntry = (name: string): [string, object] => [
    name,
    shownAlias(parseAlias(name, given[name])),
  ];
  return yield* objectSteps(yield* mapSteps(keysOf(given), toEntry));
}

export function* shownTemplate({ kind, body }: Template, query: Query): Steps<JsonObject> {
  const stored = (yield* parseJsonSteps(body)) as JsonObject;
  if (kind !== "legacy") {
    const { template } = stored as { readonly template?: JsonObject };
    return template === undefined ? stored : { ...stored, template: yield* shownPart(template) };
  }
  const shown = yield* shownPart(stored);
  if (!flagOf(query, "flat_settings")) return shown;
  return {
    ...shown,
    settings: withEmptyForNull(indexSettingsOf(stored["settings"] ?? {}, "settings")),
  };
}

/** Normalizes the aliases, because older releases stored them exactly as the client sent them. */
function* shownPart(part: JsonObject): Steps<JsonObject> {
  const { aliases } = part as { readonly aliases?: JsonObject };
  return aliases === undefined ? part : { ...part, aliases: yield* aliasesOf(aliases) };
}
