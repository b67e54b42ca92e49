/** `_field_caps`: the types of fields in several indices, and their uses in searches. */
import { illegalArgument } from "../../../common/rest/errors.js";
import { selectionParameters } from "../../../common/rest/index-expressions.js";
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { globOf } from "../../../common/base/glob.js";
import type { Steps } from "../../../common/base/steps.js";
import { capabilitiesOf, type Capability } from "../../search/details/capabilities.js";
import { requestedFieldsMax } from "../../search/details/limits.js";
import { type Mapping, parentsOf } from "../../search/fields/mapping.js";
import { itemBytes, textBytesPerCharacter } from "../limits.js";
import type { SearchedIndex } from "../requests/index-names.js";
import type { Hold } from "../requests/memory-budget.js";
import { parsedBytesOf, requestOf, requireKeys, switchOf } from "../requests/options.js";
import { searchShards, shardsOf } from "../requests/searches.js";
import { runSliced } from "../requests/sliced.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";

export const fieldCapsRoute: Route = {
  methods: ["GET", "POST"],
  paths: ["/_field_caps", "/:index/_field_caps"],
  permission: "read_documents",
  parameters: [...selectionParameters, "fields", "include_unmapped"],
  respond,
};

/** A field in the indices that share a mapping. */
interface Use extends Capability {
  readonly indices: readonly string[];
}

type Matcher = (name: string) => boolean;

const unmapped = { type: "unmapped", isSearchable: false, isAggregatable: false, meta: {} };

async function respond(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  const { query, hold } = request;
  const matches = matcherOf(query["fields"]);
  const listsUnmapped = switchOf("include_unmapped", query["include_unmapped"]) === true;
  const groups = new Map<Mapping, string[]>();
  for (const { index } of await indicesOf(request, deps)) {
    if (index.format === 1) {
      throw illegalArgument(
        `[_field_caps] needs disk format 2, but index [${index.name}] has format 1; ` +
          "run `quidditch-admin upgrade finish` and wait for the conversion",
      );
    }
    const mapping = await deps.mappings.parsed(index);
    groups.set(mapping, [...(groups.get(mapping) ?? []), index.name]);
  }
  const indices = [...groups.values()].flat().sort();
  const uses = await runSliced(usesOf(groups, matches, hold), deps.clock);
  const fields = await runSliced(textOf(uses, listsUnmapped ? indices : [], hold), deps.clock);
  return { text: `{"indices":${JSON.stringify(indices)},"fields":${fields}}` };
}

function matcherOf(fields = ""): Matcher {
  if (fields === "") throw illegalArgument("[fields] is missing; add names or patterns");
  const globs = fields.split(",").map(globOf);
  if (globs.length <= requestedFieldsMax) return (name) => globs.some((one) => one(name));
  throw illegalArgument(`[fields] has more than ${requestedFieldsMax} names; use patterns`);
}

/** `index_filter` removes the indices in which no document matches. */
async function indicesOf(request: RouteRequest, deps: RouteDeps): Promise<SearchedIndex[]> {
  request.hold(parsedBytesOf(request.body));
  const body = requestOf(request.body);
  requireKeys(body, ["index_filter"]);
  const all = await deps.names.forSearch(request.index || "_all", request.query);
  const { index_filter: query } = body;
  if (query === undefined) return all;
  const matching: SearchedIndex[] = [];
  for (const one of all) {
    const counting = { query, size: 0, totalMax: 1, includesSources: false };
    const { total, failures } = await searchShards(deps, shardsOf([one]), counting, request);
    const [failure] = failures;
    if (failure !== undefined) throw failure.error;
    if (total > 0) matching.push(one);
  }
  return matching;
}

/** The result also has the objects around each matching field. */
function* usesOf(
  groups: ReadonlyMap<Mapping, readonly string[]>,
  matches: Matcher,
  hold: Hold,
): Steps<Map<string, Use[]>> {
  const uses = new Map<string, Use[]>();
  for (const [mapping, indices] of groups) {
    const all = new Map(capabilitiesOf(mapping));
    const isObject = (name: string): boolean => /^(object|nested)$/.test(all.get(name)?.type ?? "");
    const selected = new Set<string>();
    for (const name of all.keys()) {
      yield;
      if (isObject(name) || !matches(name)) continue;
      for (const one of [name, ...parentsOf(name).filter(isObject)]) selected.add(one);
    }
    for (const [name, capability] of all) {
      if (!selected.has(name)) continue;
      hold(itemBytes);
      const list = uses.get(name) ?? [];
      list.push({ ...capability, indices });
      uses.set(name, list);
    }
  }
  return uses;
}

/** @param expected The indices to list as `unmapped` if they lack a field. */
function* textOf(fields: Map<string, Use[]>, expected: string[], hold: Hold): Steps<string> {
  const members: string[] = [];
  for (const [name, uses] of fields) {
    const mapped = new Set(uses.flatMap((use) => use.indices));
    const indices = expected.filter((index) => !mapped.has(index));
    const all = indices.length === 0 ? uses : [...uses, { ...unmapped, indices }];
    const groups = [...Map.groupBy(all, ({ type }) => type)];
    const types = groups.map(([type, some]) => [type, summaryOf(type, some, groups.length > 1)]);
    const member = `${JSON.stringify(name)}:${JSON.stringify(Object.fromEntries(types))}`;
    hold(textBytesPerCharacter * member.length);
    members.push(member);
    yield;
  }
  return `{${members.join()}}`;
}

function summaryOf(type: string, uses: readonly Use[], hasOtherTypes: boolean): JsonObject {
  const namesOf = (some: readonly Use[]): string[] => some.flatMap((use) => use.indices).sort();
  const exceptionsOf = (key: "isSearchable" | "isAggregatable"): string[] | undefined => {
    const without = uses.filter((use) => !use[key]);
    return without.length === 0 || without.length === uses.length ? undefined : namesOf(without);
  };
  const entries = uses.flatMap((use) => Object.entries(use.meta));
  const meta = [...Map.groupBy(entries, ([key]) => key)].map(([key, some]) => {
    return [key, [...new Set(some.map(([, value]) => String(value)))].sort()] as const;
  });
  return {
    type,
    searchable: uses.every((use) => use.isSearchable),
    aggregatable: uses.every((use) => use.isAggregatable),
    indices: hasOtherTypes ? namesOf(uses) : undefined,
    non_searchable_indices: exceptionsOf("isSearchable"),
    non_aggregatable_indices: exceptionsOf("isAggregatable"),
    meta: meta.length === 0 ? undefined : Object.fromEntries(meta),
  };
}
