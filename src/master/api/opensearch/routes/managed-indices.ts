/** `/_plugins/_ism`: attaches policies to indices, and shows their present and coming steps. */
import { jsonTextSteps, objectSteps } from "../../../../common/base/large-json.js";
import { filterSteps, mapSteps } from "../../../../common/base/steps.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import { illegalArgument } from "../../../../common/rest/errors.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import { indexNamesOfAlias } from "../../../state/health.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { type CallContext, withLimits } from "../../call-context.js";
import { pageIndicesCountMax } from "../../operations/lifecycle/limits.js";
import { policyDocument } from "../../operations/lifecycle/print-policy.js";
import { changeRoute, readRoute } from "../../rest/route.js";
import type { ApiRoute, HttpDeps, ReadRequest, RouteResponse } from "../../rest/route.js";
import {
  all,
  count,
  flag,
  listOf,
  object,
  open,
  optionalBody,
  type RequestBody,
  requiredBody,
  responseBody,
  text,
} from "../../rest/schema.js";
import { BodySection } from "../requests/body-section.js";
import { pageOf } from "../requests/policy-parameters.js";
import { explanationBody, missingIndexBody, simulationBody } from "../responses/managed-indices.js";

const base = "/_plugins/_ism";

const changeSchema = object({
  ...all(text, "policy_id state?"),
  "include?": listOf(object({ state: text })),
  // Terraform always sends it. OpenSearch computes it itself, whatever a request says.
  "is_safe?": flag,
});
const simulateSchema = object({ "policy_id?": text, "policy?": open, indices: listOf(text) });
const updateResponse = responseBody(
  "ManagedIndicesUpdated",
  object({
    updated_indices: count,
    failures: flag,
    failed_indices: listOf(object(all(text, "index_name index_uuid reason"))),
    "warnings?": listOf(text),
  }),
);

export const managedIndexRoutes: readonly ApiRoute[] = [
  updateRoute("add", "Attach a policy to indices", requiredBody(object({ policy_id: text }))),
  updateRoute("change_policy", "Replace the policy of indices", requiredBody(changeSchema)),
  updateRoute("remove", "Detach the policy from indices", optionalBody(object({}))),
  updateRoute("retry", "Resume paused indices", optionalBody(object({ "state?": text }))),
  readRoute({
    methods: ["GET", "POST"],
    paths: [`${base}/explain`, `${base}/explain/:index`],
    summary: "The state, the wait and the coming steps of managed indices",
    parameters: ["from", "size", "show_policy"],
    body: optionalBody(object({})),
    response: responseBody("ManagedIndices", object({ total_managed_indices: count })),
    respond: explain,
  }),
  readRoute({
    methods: ["POST"],
    paths: [`${base}/simulate`],
    summary: "The steps that a stored or a given policy would take for indices",
    body: requiredBody(simulateSchema),
    response: responseBody(
      "SimulatedPolicy",
      object({ simulate_results: listOf(open), "warnings?": listOf(text) }),
    ),
    respond: simulate,
  }),
];

function updateRoute(action: string, summary: string, body: RequestBody): ApiRoute {
  return changeRoute({
    methods: ["POST"],
    paths: [`${base}/${action}/:index`],
    operation: "UpdateIndexLifecycle",
    summary,
    body,
    response: updateResponse,
    respond: async (change, { api }) => {
      const given = new BodySection(change.body, body.schema);
      const policy = given.text("policy_id") ?? "";
      if (body.required && policy === "") throw illegalArgument("[policy_id] is missing");
      const request = {
        action,
        indices: [change.part("index")],
        policy,
        state: given.text("state") ?? "",
        include_states: given.sections("include").map((one) => one.text("state") ?? ""),
      };
      const response = await api.call("UpdateIndexLifecycle", request, change.context);
      const { failures, warnings } = response;
      change.warn(warnings);
      return {
        updated_indices: response.updated_indices,
        failures: failures.length > 0,
        failed_indices: failures,
        ...(warnings.length > 0 && { warnings }),
      };
    },
  });
}

async function explain(request: ReadRequest, deps: HttpDeps): Promise<RouteResponse> {
  const { part, query, view, context, slicer } = request;
  if (new BodySection(request.body, object({ filter: open })).has("filter")) {
    throw illegalArgument("[filter] is not supported; select the indices in the path");
  }
  const indices = part("index") === "" ? [] : [part("index")];
  const { from, size } = pageOf(query);
  const limit = indices.length > 0 && query["size"] === undefined ? Infinity : size;
  const found = await explainAll({ indices, offset: from, limit }, context, deps);
  const shownPolicies = flagOf(query, "show_policy") ? view.state.lifecyclePolicies : undefined;
  const entries = await slicer.runAll(
    mapSteps(found.indices, (info) => {
      const policy = shownPolicies?.get(info.policy);
      const body = { ...explanationBody(info), ...(policy && policyDocument(policy)) };
      return [info.index_name, body] as const;
    }),
  );
  const total = ["total_managed_indices", found.total_managed] as const;
  return { body: await slicer.runAll(objectSteps<unknown>([...entries, total])) };
}

async function simulate(
  { body, view: { state }, context, slicer }: ReadRequest,
  deps: HttpDeps,
): Promise<RouteResponse> {
  const given = new BodySection(body, simulateSchema);
  const policy = given.text("policy_id") ?? "";
  const inline = given.object("policy");
  if (policy === "" && inline === undefined) throw illegalArgument("set [policy_id] or [policy]");
  const names = given.names("indices");
  if (names.length === 0) throw illegalArgument("[indices] is missing; name at least one index");
  const missing = new Set(await slicer.runAll(filterSteps(names, (one) => isMissing(one, state))));
  const indices = names.filter((name) => !missing.has(name));
  const request = {
    // An empty list would select the indices of the policy.
    indices: indices.length > 0 ? indices : ["*", "-*"],
    policy,
    policy_json: inline ? await slicer.runAll(jsonTextSteps({ policy: inline })) : "",
    offset: 0,
    limit: Infinity,
  };
  const { indices: found, warnings } = await explainAll(request, context, deps);
  const results = [
    ...(await slicer.runAll(mapSteps(found, (info) => simulationBody(info, state)))),
    ...Array.from(missing, (name) => missingIndexBody(name, policy)),
  ];
  return { body: { simulate_results: results, ...(warnings.length > 0 && { warnings }) } };
}

function isMissing(name: string, state: ClusterState): boolean {
  const isExpression = /^[-_]|[*,]/.test(name);
  return !isExpression && !state.indices.has(name) && indexNamesOfAlias(state, name).length === 0;
}

/** Joins pages until it has `limit` indices. Each page gets the full timeout. */
async function explainAll(
  request: Partial<HandlerRequest<"ExplainLifecycle">> & { offset: number; limit: number },
  context: CallContext,
  { api, clock }: HttpDeps,
): Promise<ResponseOf<"ExplainLifecycle">> {
  const budgetMs = context.deadlineMs - clock.monotonicMs();
  const limit = Math.max(1, Math.min(request.limit, pageIndicesCountMax));
  const offset = Math.min(request.offset, 2 ** 32 - 1);
  const first = await api.call("ExplainLifecycle", { ...request, offset, limit }, context);
  const indices = [...first.indices];
  let token = first.next_page_token;
  while (token !== "" && indices.length < request.limit) {
    const next = { ...request, offset: 0, limit, page_token: token };
    const deadlineMs = clock.monotonicMs() + budgetMs;
    const page = await api.call("ExplainLifecycle", next, withLimits(context, { deadlineMs }));
    indices.push(...page.indices);
    token = page.next_page_token;
  }
  return { ...first, indices: indices.slice(0, request.limit) };
}
