/** `/_alias` and `/_aliases`: lists, adds and removes the aliases of indices. */
import { objectSteps } from "../../../../common/base/large-json.js";
import { filterSteps, mapSteps, type Steps } from "../../../../common/base/steps.js";
import { optionsOf } from "../../../state/commands/aliases.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import { writeOptions } from "../../operations/indices.js";
import { resolveActions } from "../requests/alias-actions.js";
import {
  actionsOf,
  addActionOf,
  type RequestedAction,
  shownAlias,
} from "../requests/alias-bodies.js";
import {
  aliasConflictOf,
  aliasMatcher,
  aliasNamesIn,
  missingAliasNames,
} from "../requests/alias-checks.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import { eachIndexInSteps, selectedIndices, shownAliasNames } from "../requests/index-selection.js";
import { LazyJson, chained, type Member } from "../../../../common/rest/lazy-json.js";
import {
  changeRoute,
  readRoute,
  type ApiRoute,
  type ChangeRequest,
  type HttpDeps,
  type ReadRequest,
  type RouteResponse,
} from "../../rest/route.js";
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
} from "../../rest/schema.js";
import { requireAllowedNames } from "../../operations/limited-state.js";
import { limitOfChange, withoutForbiddenNames } from "../requests/limited-changes.js";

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
  operation: "UpdateIndexSettings",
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
      "/_alias",
      "/_aliases",
      "/:index/_alias",
      "/:index/_aliases",
      "/_alias/:name",
      "/:index/_alias/:name",
      "/:index/_aliases/:name",
    ],
    summary: "Aliases of indices",
    parameters: [...selectionParameters, ...nameParameters],
    response: responseBody("IndexAliases", mapOf(object({ aliases: mapOf(open) }))),
    respond: aliasesResponse,
  }),
  changeRoute({
    methods: ["POST"],
    paths: ["/_aliases"],
    operation: "UpdateIndexSettings",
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
    respond: async (change, deps) =>
      updateAliases(await change.slicer.runAll(actionsOf(change.body)), change, deps),
  }),
  changeRoute({
    ...addAliasRoute,
    methods: ["PUT", "POST"],
    paths: ["/:index/_alias/:name", "/:index/_aliases/:name", "/_alias/:name", "/_aliases/:name"],
  }),
  changeRoute({
    ...addAliasRoute,
    methods: ["PUT"],
    paths: ["/_alias", "/:index/_alias", "/:index/_aliases"],
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: ["/:index/_alias/:name", "/:index/_aliases/:name"],
    operation: "UpdateIndexSettings",
    summary: "Remove aliases from indices",
    response: acknowledged,
    respond: (change, deps) => {
      const namesIn = (part: string): string[] => change.part(part).split(",").filter(Boolean);
      const names = { indices: namesIn("index"), aliases: namesIn("name") };
      return updateAliases([{ kind: "remove", ...names, mustExist: undefined }], change, deps);
    },
  }),
];

/** If a named alias is missing, the status is 404, but the body still lists the existing ones. */
async function aliasesResponse(request: ReadRequest): Promise<RouteResponse> {
  // Requests for aliases also match hidden indices, unless `expand_wildcards` excludes them.
  const indices = await selectedIndices({ ...request, hasStreams: false }, "read", {
    expand_wildcards: "all",
  });
  const expression = request.part("name");
  const names = aliasNamesIn(expression);
  requireAllowedNames(names, request.view.state);
  const isSelected = aliasMatcher(names);
  const foundNames = new Set<string>();
  const found = await request.slicer.runAll(
    (function* (): Generator<undefined, IndexRecord[]> {
      const matching: IndexRecord[] = [];
      for (const index of indices) {
        const selected = yield* filterSteps(shownAliasNames(index), isSelected);
        for (const name of selected) foundNames.add(name);
        if (expression === "" || selected.length > 0) matching.push(index);
        yield;
      }
      return matching;
    })(),
  );
  const response = eachIndexInSteps(found, function* (index) {
    return { aliases: yield* aliasesOf(index, (name) => foundNames.has(name)) };
  });
  const missing = await request.slicer.runAll(missingAliasNames(names, foundNames));
  if (missing.length === 0) return response;
  const { members } = response.body as LazyJson;
  const head: readonly Member[] = [
    ["error", `alias${missing.length > 1 ? "es" : ""} [${missing.join(",")}] missing`],
    ["status", 404],
  ];
  return { body: new LazyJson("{}", chained(head, members)), status: 404 };
}

export function* aliasesOf(
  index: IndexRecord,
  isSelected: (alias: string) => boolean,
): Steps<object> {
  const names = shownAliasNames(index).filter(isSelected).sort();
  return yield* objectSteps(
    yield* mapSteps(names, (alias) => [alias, aliasOf(index, alias)] as const),
  );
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
  const actions = await change.slicer.runAll(resolveActions(requests, state, deps.clock.wallMs()));
  try {
    const command = { kind: "index.aliases", actions } as const;
    if (actions.length > 0) await deps.writer.write(command, writeOptions(change.context));
  } catch (thrown) {
    const error = withoutForbiddenNames(thrown, limitOfChange(change, deps));
    throw aliasConflictOf(error) ?? error;
  }
  return { acknowledged: true };
}
