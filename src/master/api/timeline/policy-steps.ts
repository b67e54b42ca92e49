/** Describes the steps of lifecycle policies for the journal and for the audit log. */
import { assert } from "../../../common/base/assert.js";
import type { AuditEntry } from "../../../common/security/audit/audit-log.js";
import type { StateDelta } from "../../state/changes.js";
import { actionText } from "../../state/lifecycle/texts.js";
import type { IndexLifecycle, SnapshotRef } from "../../../common/model/index-lifecycle.js";
import type { Action } from "../../../common/model/lifecycle-policy.js";
import { policyOf, positionOf } from "../../state/policies/position.js";
import type { Step } from "../../state/policies/step.js";

export interface TakenStep {
  readonly indexName: string;
  readonly policy: string;
  /** Such as "set 1 replica". */
  readonly text: string;
}

type Describe = (after: IndexLifecycle | undefined, action: Action | undefined) => string;

const descriptions: Readonly<Record<Step["kind"], Describe>> = {
  action: (_, action) =>
    action === undefined || action.kind === "rollover" ? "skip the rollover" : actionText(action),
  rollover: () => "roll over",
  transition: (after) => `enter state ${after?.state ?? ""}`,
  announce: () => "announce a late deletion",
  blockWrites: () => "block writes before the deletion",
  beginSnapshot: (after) => `start snapshot ${labelOf(after?.pendingSnapshot)}`,
  snapshot: (after) => `finish snapshot ${labelOf(after?.snapshot)}`,
  prove: (after) => `verify snapshot ${labelOf(after?.snapshot)}`,
  delete: () => "delete",
};

function labelOf(snapshot: SnapshotRef | undefined): string {
  return snapshot === undefined ? "" : `${snapshot.repository}:${snapshot.name}`;
}

/** Returns undefined unless a policy has made the change. */
export function takenStep({ before, after, policyStep }: StateDelta): TakenStep | undefined {
  if (policyStep === undefined) return undefined;
  const { indexName, kind } = policyStep;
  const lifecycle = before.indices.get(indexName)?.lifecycle;
  const policy = policyOf(before, { lifecycle });
  assert(lifecycle !== undefined && policy !== undefined, "only a managed index takes a step");
  const action = positionOf(policy, lifecycle)?.action;
  const text = descriptions[kind as Step["kind"]](after.indices.get(indexName)?.lifecycle, action);
  return { indexName, policy: policy.name, text };
}

export function auditEntryOf({ indexName, policy, text }: TakenStep, version: number): AuditEntry {
  return {
    caller: { name: policy, via: "policy", roles: [] },
    from: `policy ${policy}`,
    call: "lifecycle.step",
    request: { index: indexName, action: text },
    outcome: "allowed",
    version,
  };
}
