/** `_delete_by_query`, `_update_by_query` and `_reindex`. Each request runs as a task. */
import { RestError } from "../../../common/rest/errors.js";
import { syntaxErrorOf } from "../../search/queries/search-syntax.js";
import { denialOf, mayReadDocuments } from "../../../common/security/access/callers.js";
import { QueryChange } from "../changes/query-change.js";
import { parsedBytesOf, switchOf } from "../requests/options.js";
import {
  byQueryOptionsOf,
  byQueryParameters,
  changeParameters,
  type ParsedChange,
  reindexOptionsOf,
} from "./change-options.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";
import { ownerOf } from "../cluster/owners.js";

const changing = { methods: ["POST"], permission: "write_documents" } as const;

export const changeRoutes: readonly Route[] = [
  ...(["delete", "update"] as const).map((kind): Route => ({
    ...changing,
    paths: [`/:index/_${kind}_by_query`],
    parameters: byQueryParameters,
    respond: (request, deps) => respond(request, deps, () => byQueryOptionsOf(kind, request)),
  })),
  {
    ...changing,
    paths: ["/_reindex"],
    parameters: changeParameters,
    respond: (request, deps) => respond(request, deps, () => reindexOptionsOf(request)),
  },
];

/** As in OpenSearch, the change continues if its client disconnects. */
async function respond(
  { caller, body, query, create, hold }: RouteRequest,
  deps: RouteDeps,
  parse: () => ParsedChange,
): Promise<RouteResponse> {
  if (!mayReadDocuments(caller)) {
    throw denialOf(caller, "a change by query", "read_documents");
  }
  const heldBytes = parsedBytesOf(body);
  hold(heldBytes);
  const options = parse();
  const error = syntaxErrorOf({ ...options.search, includesSources: false });
  if (error !== undefined) throw new RestError(400, error.type, error.message);
  if (options.effect.kind === "copy") deps.names.requireAllowed(options.effect.destination);
  const isDetached = switchOf("wait_for_completion", query["wait_for_completion"]) === false;
  const started = Promise.withResolvers<undefined>();
  const change = new QueryChange(deps, {
    ...options,
    indices: await deps.names.forChange(options.expression, query, deps.clock),
    owner: ownerOf(caller),
    heldBytes,
    create,
    onStarted: () => {
      started.resolve(undefined);
    },
  });
  // From here on, the change counts these bytes.
  hold(-heldBytes);
  const task = deps.tasks.start({
    ...titleOf(options),
    owner: deps.taskOwner,
    isDetached,
    status: () => change.status,
    run: (signal) => change.run(signal),
  });
  if (isDetached) {
    await Promise.race([started.promise, task.response]);
    return { text: JSON.stringify({ task: task.id }) };
  }
  const response = await task.response;
  const { kind } = options.effect;
  const fields = {
    ...response,
    created: kind === "copy" ? response.created : undefined,
    updated: kind === "delete" ? undefined : response.updated,
  };
  return { status: response.failures[0]?.status ?? 200, text: JSON.stringify(fields) };
}

function titleOf({ effect, expression }: ParsedChange): Record<"action" | "description", string> {
  if (effect.kind === "copy") {
    const description = `reindex from [${expression}] to [${effect.destination}]`;
    return { action: "indices:data/write/reindex", description };
  }
  const description = `${effect.kind}-by-query [${expression}]`;
  return { action: `indices:data/write/${effect.kind}/byquery`, description };
}
