/** `/_plugins/_sm/policies`: policies that take, test and delete snapshots on a schedule. */
import { MasterError } from "../../../../common/base/errors.js";
import { invalidRequest } from "../../../../common/rest/errors.js";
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
import { expectedSeqNoOf, listedPolicies, listParameters } from "../requests/policy-parameters.js";
import { policySchema, policySpecOf } from "../requests/snapshot-policy-body.js";
import {
  deletionFields,
  documentFields,
  explanationBody,
  policyBody,
} from "../responses/snapshot-policies.js";

const listPath = "/_plugins/_sm/policies";
const policyPath = `${listPath}/:name`;
const sortFields = ["sm_policy.name", "sm_policy.last_updated_time"] as const;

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
    parameters: listParameters,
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
    respond: async ({ part, context }, { api }) => {
      const deleted = await api.call("DeleteSnapshotPolicy", { name: part("name") }, context);
      return deletionFields(documentFields(deleted));
    },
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
  const { policies } = await api.call("ListSnapshotPolicies", {}, context);
  const { page, totalCount } = listedPolicies(policies, query, sortFields);
  return { body: { policies: page.map(policyBody), total_policies: totalCount } };
}

function replacePolicy(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const name = change.part("name");
  const seqNo = expectedSeqNoOf(change.query, `snapshot policy [${name}]`);
  if (seqNo === undefined) {
    throw invalidRequest(
      `an update needs if_seq_no and if_primary_term from GET ${listPath}/${name}. POST creates a policy`,
    );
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
