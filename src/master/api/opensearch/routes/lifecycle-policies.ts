/** `/_plugins/_ism/policies`: policies that roll over, move and delete indices. */
import { assert } from "../../../../common/base/assert.js";
import { jsonTextSteps } from "../../../../common/base/large-json.js";
import { methodFacts } from "../../../../common/net/protocol/methods.js";
import { invalidRequest } from "../../../../common/rest/errors.js";
import { durationMsOf } from "../../../../common/rest/parameters.js";
import { findPolicy } from "../../operations/lifecycle/selection.js";
import { policyDocument } from "../../operations/lifecycle/print-policy.js";
import { apiRoute, changeRoute, readRoute } from "../../rest/route.js";
import type { ApiRoute, HttpDeps, RouteRequest, RouteResponse } from "../../rest/route.js";
import {
  all,
  count,
  described,
  listOf,
  object,
  open,
  requiredBody,
  responseBody,
  text,
} from "../../rest/schema.js";
import { expectedSeqNoOf, listedPolicies, listParameters } from "../requests/policy-parameters.js";
import { deletionFields, policyPrimaryTerm } from "../responses/snapshot-policies.js";

const listPath = "/_plugins/_ism/policies";
const policyPath = `${listPath}/:name`;
const sortFields = ["policy.policy_id.keyword", "policy.last_updated_time"] as const;

const policy = object({
  ...all(text, "description? default_state"),
  states: listOf(object({ name: text, ...all(listOf(open), "actions? transitions?") })),
  "ism_template?": described({}, "One object with `index_patterns` and `priority`, or a list"),
});
const versions = { _id: text, ...all(count, "_version _seq_no _primary_term") };
const documentSchema = object({ ...versions, policy });

export const lifecyclePolicyRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: [listPath],
    summary: "Lifecycle policies",
    parameters: listParameters,
    response: responseBody(
      "LifecyclePolicies",
      object({ policies: listOf(documentSchema), total_policies: count }),
    ),
    respond: ({ query, view }) => {
      const stored = Array.from(view.state.lifecyclePolicies.sortedValues(), (one) => ({
        ...one,
        updated_at_ms: one.updatedAtMs,
      }));
      const { page, totalCount } = listedPolicies(stored, query, sortFields);
      const policies = page.map((one) => ({ ...versionFields(one), ...policyDocument(one) }));
      return { body: { policies, total_policies: totalCount } };
    },
  }),
  readRoute({
    paths: [policyPath],
    summary: "A lifecycle policy",
    response: responseBody("LifecyclePolicy", documentSchema),
    respond: ({ part, view }) => {
      const found = findPolicy(part("name"), view.state);
      return { body: { ...versionFields(found), ...policyDocument(found) } };
    },
  }),
  // A `changeRoute` cannot choose between two statuses.
  apiRoute({
    methods: ["PUT"],
    paths: [policyPath],
    permission: methodFacts.PutLifecyclePolicy.permission,
    summary: "Create a lifecycle policy, or replace it with `if_seq_no`, which returns 200",
    parameters: ["if_seq_no", "if_primary_term", "refresh", "timeout"],
    body: requiredBody(object({ policy })),
    status: 201,
    response: responseBody(
      "LifecyclePolicyStored",
      object({ ...versions, policy: object({ policy }), "warnings?": listOf(text) }),
    ),
    respond: (deps) => (request) => putPolicy(request, deps),
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: [policyPath],
    operation: "DeleteLifecyclePolicy",
    summary: "Delete a lifecycle policy that no index uses",
    parameters: ["refresh"],
    response: responseBody("LifecyclePolicyDeleted", object({ ...versions, result: text })),
    respond: async ({ part, context }, { api }) => {
      const deleted = await api.call("DeleteLifecyclePolicy", { name: part("name") }, context);
      return deletionFields(versionFields(deleted));
    },
  }),
];

async function putPolicy(
  { part, query, body, slicer, context }: RouteRequest,
  { api }: HttpDeps,
): Promise<RouteResponse> {
  const name = part("name");
  durationMsOf(query, "timeout");
  const seqNo = expectedSeqNoOf(query, `policy [${name}]`);
  if (seqNo === undefined && (query["if_seq_no"] ?? query["if_primary_term"]) !== undefined) {
    throw invalidRequest(
      `a change needs if_seq_no and if_primary_term from GET ${listPath}/${name}`,
    );
  }
  const request = {
    name,
    policy_json: await slicer.runAll(jsonTextSteps(body)),
    ...(seqNo === undefined ? { create_only: true } : { if_version: seqNo }),
  };
  const response = await api.call("PutLifecyclePolicy", request, context);
  const { policy: stored, warnings } = response;
  assert(stored !== null, "the response must contain the stored policy");
  return {
    status: response.is_new ? 201 : 200,
    warnings,
    body: {
      ...versionFields(stored),
      // As in OpenSearch, this field contains a second `policy`.
      policy: JSON.parse(stored.policy_json) as unknown,
      // curl hides headers, and these warnings can announce a deletion.
      ...(warnings.length > 0 && { warnings }),
    },
  };
}

function versionFields({ name, version }: { name: string; version: number }): object {
  return { _id: name, _version: version + 1, _seq_no: version, _primary_term: policyPrimaryTerm };
}
