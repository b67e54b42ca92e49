/** The handler that adds, changes, removes or resumes the policy of existing indices. */
import { invalidField, MasterError, throwIfRejected } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import type { LifecycleFailure__Output as Failure } from "../../../../common/generated/quidditch/master/LifecycleFailure.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import { unsupportedReason } from "../../../state/lifecycle/support.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { policiesGate } from "../../../state/policies/policy-checks.js";
import { runInSlicesIfLong } from "../../slicer.js";
import { counted } from "../../words.js";
import { requireText } from "../convert.js";
import { type WriteDeps, writeOptions } from "../indices.js";
import type { AtLeader } from "../leader-calls.js";
import { currentBasis } from "./basis.js";
import { batchIndicesCountMax } from "./limits.js";
import { findPolicy, namedIndices, recordsIn } from "./selection.js";
import { attachingWarnings } from "./warnings.js";

type Request = HandlerRequest<"UpdateIndexLifecycle">;

/** A command without its indices. */
type Update =
  | { readonly kind: "lifecycle.add"; readonly policy: string }
  | { readonly kind: "lifecycle.change"; readonly policy: string; readonly state?: string }
  | { readonly kind: "lifecycle.retry"; readonly state?: string }
  | { readonly kind: "lifecycle.remove" };

export async function updateIndexLifecycle(
  request: Request,
  { context }: AtLeader,
  deps: WriteDeps,
): Promise<ResponseOf<"UpdateIndexLifecycle">> {
  const { state } = deps.controlPlane.local();
  throwIfRejected(policiesGate(state));
  const update = updateOf(request);
  const { targets, failures } = await runInSlicesIfLong(select(request, state), deps.clock);
  const updated: IndexRecord[] = [];
  for (let from = 0; from < targets.length; from += batchIndicesCountMax) {
    const batch = targets.slice(from, from + batchIndicesCountMax);
    const indices = batch.map(({ name, uuid, version }) => ({
      name,
      expectedUuid: uuid,
      // The index must not leave the selected state before the change.
      ...(request.include_states.length > 0 && { expectedVersion: version }),
    }));
    const written = deps.writer.write({ ...update, indices }, writeOptions(context));
    const { items } = await written.catch((thrown: unknown) => {
      throw errorAfter(updated.length, thrown);
    });
    for (const [at, index] of batch.entries()) {
      const item = items[at];
      if (item?.ok === false) failures.push(failureOf(index, item.message));
      else updated.push(index);
    }
  }
  const basis = currentBasis(deps);
  const records = await runInSlicesIfLong(recordsIn(basis.state, updated), deps.clock);
  const warnings = await runInSlicesIfLong(attachingWarnings(records, basis), deps.clock);
  if (updated.length + failures.length === 0) warnings.push("the request selects no index");
  return { updated_indices: updated.length, failures, warnings };
}

function updateOf(request: Request): Update {
  const { action, policy, state } = request;
  const start = state === "" ? {} : { state };
  switch (action) {
    case "add":
      requireAbsent(request, ["state", "include_states"]);
      return { kind: "lifecycle.add", policy: requireText(policy, "policy") };
    case "change_policy":
      return { kind: "lifecycle.change", policy: requireText(policy, "policy"), ...start };
    case "retry":
      requireAbsent(request, ["policy", "include_states"]);
      return { kind: "lifecycle.retry", ...start };
    case "remove":
      requireAbsent(request, ["policy", "state", "include_states"]);
      return { kind: "lifecycle.remove" };
    default:
      throw invalidField("action", "action must be one of [add, change_policy, remove, retry]");
  }
}

function requireAbsent(request: Request, fields: readonly (keyof Request)[]): void {
  const given = fields.find((field) => request[field].length > 0);
  if (given === undefined) return;
  throw invalidField(given, `the action [${request.action}] has no ${given}; omit the field`);
}

function* select(
  request: Request,
  state: ClusterState,
): Steps<{ readonly targets: IndexRecord[]; readonly failures: Failure[] }> {
  const policy = request.policy === "" ? undefined : findPolicy(request.policy, state);
  const included = new Set<string | undefined>(request.include_states);
  const targets: IndexRecord[] = [];
  const failures: Failure[] = [];
  for (const index of yield* namedIndices(request.indices, state)) {
    yield;
    if (included.size > 0 && !included.has(index.lifecycle?.state)) continue;
    const reason = policy && unsupportedReason(state, index, policy);
    if (reason === undefined) targets.push(index);
    else failures.push(failureOf(index, reason));
  }
  return {
    targets: request.action === "retry" ? retryTargets(targets, request) : targets,
    failures,
  };
}

/** A stream or a pattern usually also selects indices that need no retry. They are no failures. */
function retryTargets(selected: IndexRecord[], { indices }: Request): IndexRecord[] {
  const named = new Set(indices.join().split(","));
  const targets = selected.filter(({ name, lifecycle }) => lifecycle?.paused ?? named.has(name));
  return targets.length > 0 ? targets : selected;
}

function failureOf({ name, uuid }: IndexRecord, reason: string): Failure {
  return { index_name: name, index_uuid: uuid, reason };
}

/** Most errors promise that nothing has changed, and some make clients repeat the call. */
function errorAfter(updatedCount: number, thrown: unknown): unknown {
  if (updatedCount === 0 || !(thrown instanceof MasterError)) return thrown;
  const text =
    `the request has stopped after ${counted(updatedCount, "index", "indices")}; ` +
    `repeat it for the others: ${thrown.message}`;
  return new MasterError("leader_lost", text, thrown.details);
}
