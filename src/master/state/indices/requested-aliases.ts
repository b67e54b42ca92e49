/** Parses the aliases of requests and templates from OpenSearch's format. */
import { isDeeper, isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { MasterError, throwIfRejected } from "../../../common/base/errors.js";
import { isJsonNumber } from "../../../common/base/exact-number.js";
import { keysOf } from "../../../common/base/large-json.js";
import type { AliasOptions, ClusterState } from "../../../common/model/model.js";
import { limits } from "../../../common/model/limits.js";
import { exactNumberProblem } from "../versions.js";

export interface GivenAlias {
  /** A query as JSON, or empty for no filter. */
  readonly filter: string;
  readonly options: AliasOptions;
}

const aliasParameters: readonly string[] = [
  "filter",
  "routing",
  "index_routing",
  "search_routing",
  "is_write_index",
  "is_hidden",
];

/** @throws MasterError `invalid_argument` with the invalid field. */
export function parseAlias(name: string, given: unknown): GivenAlias {
  const definition = given ?? {};
  if (!isJsonObject(definition)) throw aliasError(name, "must be described by an object");
  const unknown = keysOf(definition).find((key) => !aliasParameters.includes(key));
  if (unknown !== undefined) throw aliasError(name, `has the unknown field [${unknown}]`);
  const routing = routingOf(name, definition, "routing");
  const indexRouting = routingOf(name, definition, "index_routing") ?? routing;
  const searchRouting = routingOf(name, definition, "search_routing") ?? routing;
  if (indexRouting?.includes(",") === true) {
    throw aliasError(name, "has several index routing values, but only one is allowed");
  }
  const isWriteIndex = flagOf(name, definition, "is_write_index");
  const isHidden = flagOf(name, definition, "is_hidden");
  return {
    filter: filterOf(name, definition),
    options: {
      ...(indexRouting ? { indexRouting } : {}),
      ...(searchRouting ? { searchRouting } : {}),
      ...(isWriteIndex === undefined ? {} : { isWriteIndex }),
      ...(isHidden === undefined ? {} : { isHidden }),
    },
  };
}

/** @throws MasterError `invalid_argument` with the invalid field. */
export function parseAliases(given: JsonObject): {
  readonly aliases: Readonly<Record<string, string>>;
  readonly aliasOptions?: Readonly<Record<string, AliasOptions>>;
} {
  const parsed = Object.entries(given).map(([name, one]) => [name, parseAlias(name, one)] as const);
  const options = parsed.filter(([, one]) => Object.keys(one.options).length > 0);
  const aliases = Object.fromEntries(parsed.map(([name, { filter }]) => [name, filter]));
  if (options.length === 0) return { aliases };
  return { aliases, aliasOptions: Object.fromEntries(options.map(([n, one]) => [n, one.options])) };
}

/**
 * Rejects filters with numbers that masters of an older release would round.
 *
 * @throws MasterError `wrong_state`
 */
export function requireExactFilters(
  filters: readonly string[],
  state: Pick<ClusterState, "featureVersion">,
): void {
  for (const filter of filters) throwIfRejected(exactNumberProblem(state, filter));
}

function filterOf(name: string, { filter }: { readonly filter?: unknown }): string {
  if (filter === undefined || filter === null) return "";
  if (typeof filter === "string") return filter;
  if (!isJsonObject(filter)) throw aliasError(name, "has a [filter] that is not a query");
  if (isDeeper(filter, limits.jsonDepthMax)) {
    throw aliasError(name, "has a [filter] that is nested too deeply");
  }
  // The filter is not stored as canonical JSON, so that clients get its keys back in the order in
  // which they sent them.
  return Object.keys(filter).length === 0 ? "" : JSON.stringify(filter);
}

function routingOf(name: string, definition: JsonObject, key: string): string | undefined {
  const value = definition[key];
  if (value === undefined || value === null) return undefined;
  if (typeof value === "string" || isJsonNumber(value)) return String(value);
  throw aliasError(name, `has a [${key}] that is not a string`);
}

function flagOf(name: string, definition: JsonObject, key: string): boolean | undefined {
  const value = definition[key];
  if (value === undefined || value === null) return undefined;
  if (value === true || value === "true") return true;
  if (value === false || value === "false") return false;
  throw aliasError(name, `has a [${key}] that is neither true nor false`);
}

function aliasError(alias: string, text: string): MasterError {
  return new MasterError("invalid_argument", `alias [${alias}] ${text}`, { alias });
}
