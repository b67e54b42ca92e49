/** `/_plugins/_sm/policies`: policies that take, test and delete snapshots on a schedule. */
import { MasterError } from "../../../base/errors.js";
import { globOf } from "../../../base/glob.js";
import { illegalArgument, invalidRequest } from "../../../rest/errors.js";
import { choiceOf, type Query } from "../../../rest/parameters.js";
import { changeRoute, readRoute } from "../../rest/route.js";
import type {
  ApiRoute,
  ChangeRequest,
  HttpDeps,
  ReadRequest,
  RouteResponse,
} from "../../rest/route.js";
import {
  acknowledged,
  all,
  count,
  flag,
  listOf,
  object,
  open,
  requiredBody,
  responseBody,
  text,
} from "../../rest/schema.js";
import { policySchema, policySpecOf } from "../requests/snapshot-policy-body.js";
import {
  documentFields,
  explanationBody,
  policyBody,
  policyPrimaryTerm,
} from "../responses/snapshot-policies.js";

const listPath = "/_plugins/_sm/policies";
const policyPath = `${listPath}/:name`;
const defaultPageSize = 20;

const versionFields = { _id: text, ...all(count, "_version _seq_no _primary_term") };
const documentSchema = object({ ...versionFields, sm_policy: policySchema });
const policyResponse = responseBody("SnapshotPolicy", documentSchema);
const explanationSchema = object({
  name: text,
  ...all(open, "creation deletion? restore_test"),
  ...all(count, "restorable_time? policy_seq_no policy_primary_term"),
  enabled: flag,
});

export const snapshotPolicyRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: [listPath],
    summary: "Snapshot policies",
    parameters: ["from", "size", "sortField", "sortOrder", "queryString"],
    response: responseBody(
      "SnapshotPolicies",
      object({ policies: listOf(documentSchema), total_policies: count }),
    ),
    respond: listPolicies,
  }),
  readRoute({
    paths: [policyPath],
    summary: "A snapshot policy",
    response: policyResponse,
    respond: async ({ part, context }, { api }) => {
      const name = part("name");
      const { policies } = await api.call("ListSnapshotPolicies", { names: [name] }, context);
      const policy = policies.find((one) => one.name === name);
      if (policy !== undefined) return { body: policyBody(policy) };
      const reason = `snapshot policy [${name}] not found; GET ${listPath} lists the policies`;
      throw new MasterError("policy_not_found", reason);
    },
  }),
  readRoute({
    paths: [`${policyPath}/_explain`],
    summary: "Last results and next runs of snapshot policies",
    response: responseBody("SnapshotPolicyRuns", object({ policies: listOf(explanationSchema) })),
    respond: async ({ part, context }, { api }) => {
      const names = part("name").split(",");
      const { policies } = await api.call("ListSnapshotPolicies", { names }, context);
      return { body: { policies: policies.map(explanationBody) } };
    },
  }),
  changeRoute({
    methods: ["POST"],
    paths: [policyPath],
    operation: "PutSnapshotPolicy",
    summary: "Create a snapshot policy",
    body: requiredBody(policySchema),
    status: 201,
    response: policyResponse,
    respond: (change, deps) => putPolicy(change, { create_only: true }, deps),
  }),
  changeRoute({
    methods: ["PUT"],
    paths: [policyPath],
    operation: "PutSnapshotPolicy",
    summary: "Replace a snapshot policy",
    parameters: ["if_seq_no", "if_primary_term"],
    body: requiredBody(policySchema),
    response: policyResponse,
    respond: replacePolicy,
  }),
  switchRoute("_start", "Start a snapshot policy"),
  switchRoute("_stop", "Stop a snapshot policy"),
  changeRoute({
    methods: ["DELETE"],
    paths: [policyPath],
    operation: "DeleteSnapshotPolicy",
    summary: "Delete a snapshot policy. Its snapshots stay",
    response: responseBody("SnapshotPolicyDeleted", object({ ...versionFields, result: text })),
    respond: async ({ part, context }, { api }) => ({
      _index: ".opendistro-ism-config",
      ...documentFields(await api.call("DeleteSnapshotPolicy", { name: part("name") }, context)),
      result: "deleted",
      forced_refresh: true,
      _shards: { total: 1, successful: 1, failed: 0 },
    }),
  }),
];

function switchRoute(action: "_start" | "_stop", summary: string): ApiRoute {
  return changeRoute({
    methods: ["POST"],
    paths: [`${policyPath}/${action}`],
    operation: "EnableSnapshotPolicy",
    summary,
    response: acknowledged,
    respond: async ({ part, context }, { api }) => {
      const request = { name: part("name"), enabled: action === "_start" };
      await api.call("EnableSnapshotPolicy", request, context);
      return { acknowledged: true };
    },
  });
}

async function listPolicies(
  { query, context }: ReadRequest,
  { api }: HttpDeps,
): Promise<RouteResponse> {
  const from = countOf(query, "from") ?? 0;
  const size = countOf(query, "size") ?? defaultPageSize;
  const field = choiceOf(query, "sortField", ["sm_policy.name", "sm_policy.last_updated_time"]);
  const order = choiceOf(query, "sortOrder", ["asc", "desc"]);
  const { queryString: pattern = "" } = query;
  if (/[\s:"()?~]/.test(pattern)) {
    throw illegalArgument("[queryString] supports only a name with wildcards, such as [daily*]");
  }
  const matches = globOf(pattern || "*");
  const { policies } = await api.call("ListSnapshotPolicies", {}, context);
  const found = policies.filter(({ name }) => matches(name));
  if (field === "sm_policy.last_updated_time") {
    found.sort((one, other) => one.updated_at_ms - other.updated_at_ms);
  }
  if (order === "desc") found.reverse();
  const page = found.slice(from, from + size);
  return { body: { policies: page.map(policyBody), total_policies: found.length } };
}

function replacePolicy(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const name = change.part("name");
  const seqNo = countOf(change.query, "if_seq_no");
  const term = countOf(change.query, "if_primary_term");
  if (seqNo === undefined || term === undefined) {
    throw invalidRequest(
      `an update needs if_seq_no and if_primary_term from GET ${listPath}/${name}. POST creates a policy`,
    );
  }
  if (term !== policyPrimaryTerm) {
    const reason = `snapshot policy [${name}] does not have the primary term [${term}]; read it again`;
    throw new MasterError("version_conflict", reason);
  }
  return putPolicy(change, { if_seq_no: seqNo }, deps);
}

async function putPolicy(
  change: ChangeRequest,
  condition: { readonly create_only: true } | { readonly if_seq_no: number },
  { api }: HttpDeps,
): Promise<object> {
  const spec = policySpecOf(change.body);
  const { state } = await change.read();
  if (!state.repositories.has(spec.repository)) {
    change.warn([`the policy fails until the repository [${spec.repository}] is registered`]);
  }
  const request = { name: change.part("name"), spec, ...condition };
  return policyBody(await api.call("PutSnapshotPolicy", request, change.context));
}

function countOf(query: Query, name: string): number | undefined {
  const given = query[name];
  if (given === undefined) return undefined;
  if (/^\d+$/.test(given) && Number.isSafeInteger(Number(given))) return Number(given);
  throw illegalArgument(`invalid value [${given}] for [${name}]; use an integer of at least 0`);
}
