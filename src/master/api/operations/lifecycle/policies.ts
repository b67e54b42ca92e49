/** Handlers that store, list and delete lifecycle policies. */
import { invalidField, MasterError, throwIfRejected } from "../../../../common/base/errors.js";
import { mapSteps, type Steps } from "../../../../common/base/steps.js";
import type { LifecyclePolicyInfo__Output as PolicyInfo } from "../../../../common/generated/quidditch/master/LifecyclePolicyInfo.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import { requireValid } from "../../../state/commands.js";
import type { LifecyclePolicySet } from "../../../state/commands/lifecycle-policies.js";
import type {
  LifecyclePolicy,
  LifecyclePolicySpec,
} from "../../../../common/model/lifecycle-policy.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { policiesGate } from "../../../state/policies/policy-checks.js";
import type { CallContext } from "../../call-context.js";
import { runInSlicesIfLong } from "../../slicer.js";
import { type WriteDeps, writeOptions } from "../indices.js";
import type { AtLeader } from "../leader-calls.js";
import { doAnyOverlap } from "../pattern-overlap.js";
import { isPattern, selectByName } from "../snapshots/names.js";
import { type Basis, currentBasis } from "./basis.js";
import { parsePolicy } from "./parse-policy.js";
import { policyDocument } from "./print-policy.js";
import { findPolicy, managedIndices } from "./selection.js";
import { attachingWarnings, storingWarnings } from "./warnings.js";

type PutRequest = HandlerRequest<"PutLifecyclePolicy">;
type PutResponse = ResponseOf<"PutLifecyclePolicy">;

export async function putLifecyclePolicy(
  request: PutRequest,
  { context }: AtLeader,
  deps: WriteDeps,
): Promise<PutResponse> {
  const { name, policy_json: json } = request;
  const { state } = deps.controlPlane.local();
  const command = await runInSlicesIfLong(storeCommand(name, json, state), deps.clock);
  await deps.writer.write({ ...command, ...conditionOf(request) }, writeOptions(context));
  const stored = await runInSlicesIfLong(storedResponse(name, currentBasis(deps)), deps.clock);
  return { ...stored, is_new: !state.lifecyclePolicies.has(name) };
}

function conditionOf(request: PutRequest): Pick<LifecyclePolicySet, "expectedVersion"> {
  const { name, create_only: mustBeNew, if_version: version } = request;
  if (version === undefined) return mustBeNew ? { expectedVersion: 0 } : {};
  if (mustBeNew) throw invalidField("if_version", "a new policy has no version; omit if_version");
  if (version > 0) return { expectedVersion: version };
  const text = `policy [${name}] has no sequence number [${String(version)}]; read it again`;
  throw new MasterError("version_conflict", text);
}

/** @throws MasterError */
export function* storeCommand(
  name: string,
  json: string,
  state: ClusterState,
): Steps<LifecyclePolicySet> {
  throwIfRejected(policiesGate(state));
  const command = { kind: "lifecyclePolicy.set", policy: parsePolicy(name, json) } as const;
  requireValid(command);
  for (const other of state.lifecyclePolicies.sortedValues()) {
    if (other.name !== name) yield* requireNoTie(command.policy, other);
  }
  return command;
}

function* requireNoTie(policy: LifecyclePolicySpec, other: LifecyclePolicySpec): Steps<void> {
  for (const { indexPatterns, priority } of policy.templates) {
    const rivals = other.templates.filter((one) => one.priority === priority);
    const patterns = rivals.flatMap((one) => one.indexPatterns);
    if (!(yield* doAnyOverlap(patterns, indexPatterns))) continue;
    const field = "policy.ism_template.priority";
    const text =
      `[${field}] is ${String(priority)}, like that of policy [${other.name}], which can match ` +
      "the same indices; choose another priority";
    throw invalidField(field, text);
  }
  yield;
}

function* storedResponse(name: string, basis: Basis): Steps<Omit<PutResponse, "is_new">> {
  const policy = findPolicy(name, basis.state);
  const indices = yield* managedIndices(basis.state, name);
  const ofIndices = yield* attachingWarnings(indices, basis);
  const warnings = [...ofIndices, ...(yield* storingWarnings(policy, basis))];
  return { policy: policyInfo(policy, indices.length), warnings };
}

export async function listLifecyclePolicies(
  { names }: HandlerRequest<"ListLifecyclePolicies">,
  context: CallContext,
  { reader, clock }: WriteDeps,
): Promise<ResponseOf<"ListLifecyclePolicies">> {
  const { state } = await reader.read("linearizable", context);
  for (const name of names) if (!isPattern(name)) findPolicy(name, state);
  const { selected } = selectByName(state.lifecyclePolicies.sortedValues(), names);
  const users = Map.groupBy(state.indices.values(), ({ lifecycle }) => lifecycle?.policy);
  const infos = mapSteps(selected, (one) => policyInfo(one, users.get(one.name)?.length ?? 0));
  return { policies: await runInSlicesIfLong(infos, clock) };
}

export async function deleteLifecyclePolicy(
  { name }: HandlerRequest<"DeleteLifecyclePolicy">,
  context: CallContext,
  { reader, writer }: WriteDeps,
): Promise<PolicyInfo> {
  const { state } = await reader.read("linearizable", context);
  const policy = findPolicy(name, state);
  await writer.write({ kind: "lifecyclePolicy.delete", name }, writeOptions(context));
  return policyInfo(policy, 0);
}

function policyInfo(policy: LifecyclePolicy, indicesCount: number): PolicyInfo {
  return {
    name: policy.name,
    policy_json: JSON.stringify(policyDocument(policy)),
    version: policy.version,
    updated_at_ms: policy.updatedAtMs,
    description: policy.description,
    index_patterns: policy.templates.flatMap(({ indexPatterns }) => indexPatterns),
    managed_indices: indicesCount,
  };
}
