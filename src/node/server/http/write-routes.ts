/** The routes that write one document. */
import { invalidRequest } from "../../../common/rest/errors.js";
import { assertDefined } from "../../../common/base/assert.js";
import { largeTextLength } from "../limits.js";
import { runSliced } from "../requests/sliced.js";
import { applyWrites, newDocumentId } from "../requests/writes.js";
import { countOf, requiredBody, switchOf, wordOf } from "../requests/options.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";
import { filterOfQuery, sourceParameters } from "./source-filter.js";
import { versionKeys } from "./version-options.js";
import { type Change, conditionOf, requireShortId, statusOf, updateOf } from "./write-format.js";
import { writeOptionsOf, writeParameters, writtenText } from "./write-format.js";
import { permittedWrite } from "../requests/shipped-writes.js";

const parameters = [...writeParameters, "if_seq_no", "if_primary_term", ...versionKeys];

export const writeRoutes: readonly Route[] = [
  {
    permission: "write_documents",
    methods: ["PUT", "POST"],
    paths: ["/:index/_doc/:id"],
    parameters: [...parameters, "op_type"],
    respond: (request, deps) => {
      const action = actionOf(request, ["index", "create"]) ?? "index";
      return write(request, deps, { action, source: requiredBody(request) });
    },
  },
  {
    permission: "write_documents",
    methods: ["POST"],
    paths: ["/:index/_doc"],
    parameters: [...parameters, "op_type"],
    respond: (request, deps) => {
      actionOf(request, ["index", "create"]);
      const operation = {
        action: "create",
        source: requiredBody(request),
        hasNewId: true,
      } as const;
      return write({ ...request, id: newDocumentId() }, deps, operation);
    },
  },
  {
    permission: "write_documents",
    methods: ["PUT", "POST"],
    paths: ["/:index/_create/:id"],
    parameters: [...parameters, "op_type"],
    respond: (request, deps) => {
      actionOf(request, ["create"]);
      return write(request, deps, { action: "create", source: requiredBody(request) });
    },
  },
  {
    permission: "write_documents",
    methods: ["POST"],
    paths: ["/:index/_update/:id"],
    parameters: [...parameters, "retry_on_conflict", ...sourceParameters],
    respond: async (request, deps) => {
      const steps = updateOf(request.body, filterOfQuery(request.query));
      request.hold(request.body.length);
      const isLarge = request.body.length > largeTextLength;
      return write(request, deps, await runSliced(steps, deps.clock, isLarge));
    },
  },
  {
    methods: ["DELETE"],
    paths: ["/:index/_doc/:id"],
    permission: "write_documents",
    parameters,
    respond: (request, deps) => write(request, deps, { action: "delete" }),
  },
];

function actionOf<Action extends string>(
  { query }: RouteRequest,
  actions: readonly Action[],
): Action | undefined {
  return wordOf("op_type", query["op_type"]?.toLowerCase(), actions);
}

async function write(
  request: RouteRequest,
  deps: RouteDeps,
  operation: Change,
): Promise<RouteResponse> {
  const { index, id, query } = request;
  if (id === "") throw invalidRequest("id is missing");
  if (operation.action !== "delete") requireShortId(id);
  const requiresAlias = switchOf("require_alias", query["require_alias"]) === true;
  const one = { ...operation, ...conditionOf(operation, query, countOf), index, id, requiresAlias };
  const [first] = await applyWrites(
    deps,
    [permittedWrite(one, deps.names.limit)],
    writeOptionsOf(request),
  );
  const result = assertDefined(first, "the write has a result");
  if ("error" in result) throw result.error;
  const response = {
    status: statusOf(result),
    text: writtenText(id, result, { query, isBulk: false }),
  };
  if (result.result !== "created") return response;
  const location = `/${encodeURIComponent(result.index.name)}/_doc/${encodeURIComponent(id)}`;
  return { ...response, location };
}
