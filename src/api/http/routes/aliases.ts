/** `/_alias` and `/_aliases`: lists, adds and removes the aliases of indices. */
import { type AliasAction, optionsOf } from "../../../state/commands/aliases.js";
import { toMappingTree } from "../../../state/mapping.js";
import type { ClusterState, IndexRecord } from "../../../state/model.js";
import { parseAlias, requireExactFilters } from "../../../state/requested-aliases.js";
import { writeOptions } from "../../grpc/indices.js";
import { actionsOf, addActionOf, type RequestedAction, shownAlias } from "../alias-bodies.js";
import {
  aliasConflictOf,
  aliasMatcher,
  aliasNamesIn,
  missingAliasNames,
  requireAliasName,
  requireNoIndexNamed,
} from "../alias-checks.js";
import { resolveNames } from "../date-math.js";
import { RestError } from "../errors.js";
import {
  eachIndex,
  noSuchIndex,
  requireExplicitIndexNames,
  requireUnblocked,
  selectedIndices,
  selectionParameters,
  selectNamedIndices,
} from "../index-selection.js";
import { LazyJson, type Member, type Step } from "../lazy-json.js";
import { requireFilter } from "../query-check.js";
import {
  changeRoute,
  readRoute,
  type ApiRoute,
  type ChangeRequest,
  type HttpDeps,
  type ReadRequest,
  type RouteResponse,
} from "../route.js";
import {
  acknowledged,
  all,
  flag,
  listOf,
  mapOf,
  object,
  open,
  optionalBody,
  requiredBody,
  responseBody,
  text,
} from "../schema.js";

const aliasOptions = {
  "filter?": open,
  "is_write_index?": flag,
  "is_hidden?": flag,
  ...all(text, "routing? index_routing? search_routing?"),
};
const namedAliases = {
  "index?": text,
  "indices?": listOf(text),
  "alias?": text,
  "aliases?": listOf(text),
};

const nameParameters: readonly string[] = ["index", "name"];

const addAliasRoute: Omit<Parameters<typeof changeRoute>[0], "methods" | "paths"> = {
  permission: "index",
  summary: "Add an alias to indices",
  parameters: nameParameters,
  body: optionalBody(object({ ...aliasOptions, "index?": text, "alias?": text })),
  response: acknowledged,
  respond: (change, deps) => {
    const path = { index: change.part("index"), name: change.part("name") };
    return updateAliases([addActionOf(change.body, path)], change, deps);
  },
};

export const aliasRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: [
      ...["/_alias", "/_aliases", "/:index/_alias", "/:index/_aliases"],
      ...["/_alias/:name", "/:index/_alias/:name", "/:index/_aliases/:name"],
    ],
    summary: "Aliases of indices",
    parameters: [...selectionParameters, ...nameParameters],
    response: responseBody("IndexAliases", mapOf(object({ aliases: mapOf(open) }))),
    respond: aliasesResponse,
  }),
  changeRoute({
    methods: ["POST"],
    paths: ["/_aliases"],
    permission: "index",
    summary: "Add and remove aliases. Either all actions take effect, or none",
    body: requiredBody(
      object({
        actions: listOf(
          object({
            "add?": object({ ...namedAliases, ...aliasOptions }),
            "remove?": object({ ...namedAliases, "must_exist?": flag }),
            "remove_index?": object({ "index?": text, "indices?": listOf(text) }),
          }),
        ),
      }),
    ),
    response: acknowledged,
    respond: (change, deps) => updateAliases(actionsOf(change.body), change, deps),
  }),
  changeRoute({
    ...addAliasRoute,
    methods: ["PUT", "POST"],
    paths: [
      ...["/:index/_alias/:name", "/:index/_aliases/:name"],
      ...["/_alias/:name", "/_aliases/:name"],
    ],
  }),
  changeRoute({
    ...addAliasRoute,
    methods: ["PUT"],
    paths: ["/_alias", "/:index/_alias", "/:index/_aliases"],
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: ["/:index/_alias/:name", "/:index/_aliases/:name"],
    permission: "index",
    summary: "Remove aliases from indices",
    response: acknowledged,
    respond: (change, deps) => {
      const [indices, aliases] = [change.part("index"), change.part("name")].map((names) => {
        return names.split(",").filter((name) => name !== "");
      }) as [string[], string[]];
      return updateAliases(
        [{ kind: "remove", indices, aliases, mustExist: undefined }],
        change,
        deps,
      );
    },
  }),
];

/** If a named alias is missing, the status is 404, but the body still lists the existing ones. */
async function aliasesResponse(request: ReadRequest): Promise<RouteResponse> {
  const indices = await selectedIndices(withHiddenIndices(request), "read");
  const expression = request.part("name");
  const names = aliasNamesIn(expression);
  const isSelected = aliasMatcher(names);
  const foundNames = new Set<string>();
  const found = await request.slicer.runAll(
    (function* (): Generator<undefined, IndexRecord[]> {
      const matching: IndexRecord[] = [];
      for (const index of indices) {
        const selected = Object.keys(index.aliases).filter(isSelected);
        for (const name of selected) foundNames.add(name);
        if (expression === "" || selected.length > 0) matching.push(index);
        yield;
      }
      return matching;
    })(),
  );
  const response = eachIndex(found, (index) => ({ aliases: aliasesOf(index, isSelected) }));
  const missing = missingAliasNames(names, foundNames);
  if (missing.length === 0) return response;
  const { members } = response.body as LazyJson;
  const head: readonly Member[] = [
    ["error", `alias${missing.length > 1 ? "es" : ""} [${missing.join(",")}] missing`],
    ["status", 404],
  ];
  const withError = (function* (): Generator<Step, undefined> {
    yield* head;
    yield* members;
    return undefined;
  })();
  return { ...response, body: new LazyJson("{}", withError), status: 404 };
}

/** Requests for aliases also match hidden indices, unless `expand_wildcards` excludes them. */
export function withHiddenIndices<R extends Pick<ReadRequest, "query">>(request: R): R {
  return { ...request, query: { expand_wildcards: "all", ...request.query } };
}

export function aliasesOf(index: IndexRecord, isSelected: (alias: string) => boolean): object {
  const names = Object.keys(index.aliases).filter(isSelected).sort();
  return Object.fromEntries(names.map((alias) => [alias, aliasOf(index, alias)]));
}

function aliasOf(index: IndexRecord, alias: string): object {
  return shownAlias({ filter: index.aliases[alias] ?? "", options: optionsOf(index, alias) });
}

async function updateAliases(
  requests: readonly RequestedAction[],
  change: ChangeRequest,
  deps: HttpDeps,
): Promise<unknown> {
  const { state } = await change.read();
  const { slicer } = change;
  const actions: AliasAction[] = [];
  for (const request of requests) {
    const names = request.indices.map((name) => resolveNames(name, deps.clock.wallMs()));
    if (request.kind === "removeIndex") requireExplicitIndexNames(names.join(","), state);
    const indices = await slicer.runAll(selectOpenIndices(names, state));
    requireUnblocked(indices, request.kind === "removeIndex" ? "delete" : "write");
    actions.push(...indices.flatMap((index) => actionsFor(request, index)));
  }
  // A request that only removes aliases fails if it matches none, unless `must_exist` is false.
  const allowsNoActions = requests.some(
    (request) => request.kind !== "remove" || request.mustExist === false,
  );
  if (actions.length === 0 && !allowsNoActions) throw missingAliases(requests.flatMap(aliasesIn));
  requireValidActions(actions, state);
  if (actions.length > 0) await write(actions, change, deps);
  return { acknowledged: true };
}

/**
 * Selects indices by their names, not by their aliases. Patterns select only open indices, and a
 * pattern that matches no index, open or closed, is an error.
 *
 * @throws MasterError or RestError
 */
function* selectOpenIndices(
  names: readonly string[],
  state: ClusterState,
): Generator<undefined, readonly IndexRecord[]> {
  const nameWithComma = names.find((name) => name.includes(","));
  if (nameWithComma !== undefined) throw noSuchIndex(nameWithComma);
  const query = { expand_wildcards: "open", allow_no_indices: "false" };
  return yield* selectNamedIndices(names.join(","), query, state);
}

function requireValidActions(actions: readonly AliasAction[], state: ClusterState): void {
  const removed = new Set(
    actions.flatMap((one) => (one.action === "removeIndex" ? [one.indexName] : [])),
  );
  const filters: string[] = [];
  for (const one of actions) {
    if (one.action === "removeIndex") continue;
    const index = state.indices.get(one.indexName);
    if (index === undefined || removed.has(index.name)) {
      const details = { index: one.indexName, index_uuid: index?.uuid ?? "_na_" };
      const text = `no such index [${one.indexName}]: another action of this request deletes it`;
      throw new RestError(404, "index_not_found_exception", text, details);
    }
    if (one.action === "remove") continue;
    requireAliasName(one.alias, state);
    if (!removed.has(one.alias)) requireNoIndexNamed(one.alias, state);
    requireFilter(one.alias, one.filter, () => toMappingTree(index.mappings));
    filters.push(one.filter);
  }
  requireExactFilters(filters, state);
}

async function write(
  actions: readonly AliasAction[],
  { context }: ChangeRequest,
  deps: HttpDeps,
): Promise<void> {
  try {
    await deps.writer.write({ kind: "index.aliases", actions }, writeOptions(context));
  } catch (thrown) {
    throw aliasConflictOf(thrown) ?? thrown;
  }
}

function actionsFor(request: RequestedAction, index: IndexRecord): AliasAction[] {
  const { name: indexName } = index;
  switch (request.kind) {
    case "removeIndex":
      return [{ action: "removeIndex", indexName }];
    case "add":
      return request.aliases.map((alias) => ({
        action: "add",
        indexName,
        alias,
        ...parseAlias(alias, request.options),
      }));
    case "remove": {
      const mustExist = request.mustExist === true;
      const remove = { action: "remove", indexName, mustExist } as const;
      return aliasesToRemove(request, index).map((alias) => ({ ...remove, alias }));
    }
  }
}

function aliasesToRemove(
  { aliases, mustExist }: Extract<RequestedAction, { readonly kind: "remove" }>,
  index: Pick<IndexRecord, "aliases">,
): readonly string[] {
  const known = Object.keys(index.aliases);
  const missing = aliases.filter(
    (name) => !name.startsWith("-") && !known.some(aliasMatcher([name])),
  );
  if (mustExist === true && missing.length > 0) throw missingAliases(missing);
  return known.filter(aliasMatcher(aliases));
}

function aliasesIn(request: RequestedAction): readonly string[] {
  return request.kind === "removeIndex" ? [] : request.aliases;
}

function missingAliases(aliases: readonly string[]): RestError {
  const names = [...new Set(aliases)];
  const resource = {
    "resource.type": "aliases",
    "resource.id": names.length > 1 ? names : names[0],
  };
  const text = `aliases [${names.join(", ")}] missing`;
  return new RestError(404, "aliases_not_found_exception", text, resource);
}
