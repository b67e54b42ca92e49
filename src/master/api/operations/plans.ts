/**
 * Handlers of PlanAllocation and ApplyPlan. The first simulates a change, such as a drain or a new
 * setting, and returns the resulting moves. The second makes that change. The simulated change is
 * called the hypothetical, and each of its parts is an assumption.
 */
import {
  applyPlan as applicationOf,
  type PlanApplication,
} from "../../placement/explain/what-if.js";
import type { Hypothetical, WhatIfPlan } from "../../placement/explain/what-if-types.js";
import { counted } from "../../../common/base/counted.js";
import { invalidField, MasterError, throwIfRejected } from "../../../common/base/errors.js";
import { type Command, requireValid } from "../../state/commands.js";
import { limits } from "../../../common/model/limits.js";
import { textProblem } from "../../state/validation.js";
import type { ItemResult } from "../../state/outcome.js";
import { type ClusterState, intentKey } from "../../../common/model/model.js";
import type { AllocationPlan } from "../../../common/generated/quidditch/master/AllocationPlan.js";
import type { Hypothetical__Output } from "../../../common/generated/quidditch/master/Hypothetical.js";
import type { RerouteAnswer } from "../../../common/generated/quidditch/master/RerouteAnswer.js";
import type { HandlerRequest, HandlerResponse } from "../../../common/net/protocol/methods.js";
import { rejectedCommandsListedMax, planAssumptionsMax } from "../limits.js";
import { requireShard, toDecision } from "./allocation-convert.js";
import { isEnabled } from "../../state/versions.js";
import { authorOf } from "./cluster-settings.js";
import type { AllocationDeps } from "./allocation-deps.js";
import { operatorCommand, originOf } from "./reroute.js";
import type { CallContext } from "../call-context.js";
import {
  checkClusterSettings,
  checkWhatIfSettings,
} from "../../state/settings/requested-settings.js";
import { writeOptions } from "./indices.js";
import type { AtLeader } from "./leader-calls.js";
import { requireCount, requireNode, requireText } from "./convert.js";
import { sortedBy } from "../../../common/base/sorted.js";
import { commandFor, commandLine } from "../../../common/base/text.js";
import { indexFields, indexSettings } from "../../../common/model/settings-table.js";
import type { LastingChange } from "../../../common/generated/quidditch/master/LastingChange.js";
import { settingCommand } from "../admin-commands.js";

export async function planAllocation(
  request: HandlerRequest<"PlanAllocation">,
  { context, leader: { view, leaderStats } }: AtLeader,
  deps: Pick<AllocationDeps, "plans" | "whatIf">,
): Promise<HandlerResponse<"PlanAllocation">> {
  const { state } = view;
  const hypothetical = withCheckedSettings(toHypothetical(request.hypothetical), state);
  requireValidHypothetical(hypothetical, state);
  const response = await deps.whatIf.plan({ state, leaderStats, hypothetical }, context.signal);
  if (!response.ok) throw new MasterError("invalid_argument", response.problem);
  deps.plans.keep(response.plan);
  const changes = lastingChanges(hypothetical, state);
  return { plan: { ...toPlan(response.plan, leaderStats.nowMs), changes } };
}

/**
 * Applies the drains and settings that the plan assumed, and starts the plan's first round (batch)
 * of moves.
 */
export async function applyPlan(
  request: HandlerRequest<"ApplyPlan">,
  { context, leader }: AtLeader,
  deps: AllocationDeps,
): Promise<HandlerResponse<"ApplyPlan">> {
  const planId = requireText(request.plan_id, "plan_id");
  // An invalid owner must fail before the first write, or the plan would be applied only in part.
  throwIfRejected(textProblem("owner", request.owner, limits.ownerLengthMax));
  const plan = deps.plans.find(planId);
  if (plan === undefined) {
    const text = `there is no plan ${planId}: the leader keeps plans for half an hour. Create a new plan`;
    throw new MasterError("wrong_state", text, { planId });
  }
  const application = applicationOf(leader.view, plan, deps.newId);
  if (!application.ok) throw notApplicable(planId, application);
  const changes = lastingChanges(plan.hypothetical, leader.view.state);
  let { version } = leader.view.state;
  for (const command of application.commands) {
    version = Math.max(version, await applyAssumption(command, { plan, request, context }, deps));
  }
  const responses: RerouteAnswer[] = [];
  let acceptedCount = 0;
  // Later rounds depend on the result of the first, so the leader plans them automatically.
  const [first] = application.batches;
  if (first !== undefined) {
    const { reason, assignments } = first;
    const origin = originOf(request.owner);
    const command = operatorCommand(assignments, { reason, origin, plan: first.plan });
    const committed = await deps.writer.write(command, writeOptions(context));
    ({ version } = committed);
    for (const [position, item] of committed.items.entries()) {
      if (item.ok) acceptedCount += 1;
      else responses.push(toRejectedResponse(item, assignments[position]));
    }
  }
  const logFields = { planId, accepted: acceptedCount, origin: context.origin };
  deps.log.info({ event: "plan-applied", ...logFields }, "an operator applied a plan");
  return {
    plan_id: planId,
    accepted_count: acceptedCount,
    refused: responses.slice(0, rejectedCommandsListedMax),
    refused_count: responses.length,
    cluster_version: version,
    changes,
  };
}

/**
 * Proposes a change that the plan assumed, with the operator as its author. Returns the new cluster
 * version, or 0 if the change is an intent (an order for a node, such as a drain) that already
 * exists.
 */
async function applyAssumption(
  command: Command,
  by: {
    readonly plan: WhatIfPlan;
    readonly request: HandlerRequest<"ApplyPlan">;
    readonly context: CallContext;
  },
  deps: AllocationDeps,
): Promise<number> {
  const { plan, request, context } = by;
  const { state } = deps.controlPlane.local();
  if (command.kind !== "node.intent") {
    const isRecorded = command.kind === "cluster.settings" && isEnabled(state, "settingsHistory");
    const withAuthor = isRecorded
      ? { ...command, author: authorOf(request.owner, context) }
      : command;
    return (await deps.writer.write(withAuthor, writeOptions(context))).version;
  }
  if (state.intents.has(intentKey(command.intent, command.nodeId))) return 0;
  const owner = request.owner === "" ? command.owner : request.owner;
  const intent = { ...command, owner, reason: `plan ${plan.id}` };
  return (await deps.writer.write(intent, writeOptions(context))).version;
}

function canBeApplied({ addNodes, removeNodes, removeZone }: Hypothetical): boolean {
  return addNodes.length === 0 && removeNodes.length === 0 && removeZone === undefined;
}

function notApplicable(
  planId: string,
  { problem, stale }: Extract<PlanApplication, { ok: false }>,
): MasterError {
  if (stale.length === 0) {
    const text = `plan ${planId} cannot be applied: ${problem}`;
    return new MasterError("wrong_state", text, { planId });
  }
  const shown = stale.slice(0, 3).map((ref) => `[${ref.indexName}][${String(ref.shard)}]`);
  const more =
    stale.length > shown.length ? ` and ${String(stale.length - shown.length)} more` : "";
  const text = `plan ${planId} is out of date: ${shown.join(", ")}${more} changed since; plan again`;
  return new MasterError("version_conflict", text, { planId, shards: stale.length });
}

function toRejectedResponse(
  item: Extract<ItemResult, { ok: false }>,
  assignment: { readonly indexName: string; readonly shard: number } | undefined,
): RerouteAnswer {
  const { indexName = "", shard = 0 } = assignment ?? {};
  return {
    is_accepted: false,
    text: item.message,
    shard: { index_name: indexName, shard_id: shard },
  };
}

function toHypothetical(given: Hypothetical__Output | null): Hypothetical {
  if (given === null) throw invalidField("hypothetical", "hypothetical is required");
  const zone = given.remove_zone;
  const indexSettings = new Map<string, Map<string, string | null>>();
  for (const { index_name: name, key, value } of bounded(given.index_settings, "index_settings")) {
    const ofIndex = indexSettings.get(name) ?? new Map<string, string | null>();
    indexSettings.set(requireText(name, "index_settings.index_name"), ofIndex);
    ofIndex.set(requireText(key, "index_settings.key"), value ?? null);
  }
  return {
    drain: bounded(given.drain, "drain"),
    addNodes: bounded(given.add_nodes, "add_nodes").map((nodes) => ({
      count: requireCount(nodes.count, "add_nodes.count"),
      tier: nodes.tier,
      labels: nodes.labels,
      diskBytes: requireCount(nodes.disk_bytes, "add_nodes.disk_bytes"),
    })),
    settings: Object.fromEntries(
      bounded(given.settings, "settings").map(({ key, value }) => [
        requireText(key, "settings.key"),
        value ?? null,
      ]),
    ),
    indexSettings: Object.fromEntries(
      [...indexSettings].map(([name, ofIndex]) => [name, Object.fromEntries(ofIndex)]),
    ),
    ...(zone === null
      ? {}
      : {
          removeZone: {
            attribute: requireText(zone.attribute, "remove_zone.attribute"),
            value: requireText(zone.value, "remove_zone.value"),
          },
        }),
    removeNodes: bounded(given.remove_nodes, "remove_nodes"),
  };
}

/**
 * Validates the settings that the plan assumes, and expands short names, such as
 * `number_of_replicas` to `index.number_of_replicas`.
 */
function withCheckedSettings(given: Hypothetical, state: ClusterState): Hypothetical {
  const indexSettings = Object.entries(given.indexSettings).map(([name, changes]) => {
    const { index } = requireShard(state.indices, { indexName: name, shard: 0 });
    return [name, checkWhatIfSettings(changes, index.settings, state)] as const;
  });
  return {
    ...given,
    settings: checkClusterSettings(given.settings, state).changes,
    indexSettings: Object.fromEntries(indexSettings),
  };
}

function requireValidHypothetical(hypothetical: Hypothetical, state: ClusterState): void {
  const { drain, removeNodes, settings, indexSettings } = hypothetical;
  for (const nodeId of [...drain, ...removeNodes]) requireNode(state, nodeId);
  if (Object.keys(settings).length > 0)
    requireValid({ kind: "cluster.settings", changes: settings });
  for (const [name, custom] of Object.entries(indexSettings)) {
    requireValid({ kind: "index.settings", name, patch: { custom } });
  }
}

function bounded<T>(list: readonly T[], field: string): readonly T[] {
  if (list.length <= planAssumptionsMax) return list;
  const text = `${field} has ${counted(list.length, "entry", "entries")}, the limit is`;
  throw invalidField(field, `${text} ${String(planAssumptionsMax)}`);
}

function toPlan(plan: WhatIfPlan, nowMs: number): AllocationPlan {
  const { steps } = plan;
  return {
    plan_id: plan.id,
    cluster_version: plan.version,
    steps: steps.map((step) => ({
      round: step.round,
      kind: step.kind,
      cause: step.cause,
      index_name: step.indexName,
      shard_id: step.shard,
      slot: step.slot,
      is_primary: step.role === "primary",
      from_node: step.fromNode,
      to_node: step.toNode,
      bytes: step.bytes,
      redundancy: step.activeCopiesLeast,
    })),
    steps_omitted_count: Math.max(0, plan.stepsCount - steps.length),
    rounds: plan.rounds.map((round) => ({
      round: round.round,
      steps_count: round.steps,
      bytes: round.bytes,
      redundancy: round.activeCopiesLeast,
      shards_at_risk_count: round.shardsAtRiskCount,
    })),
    bytes_total: plan.bytesTotal,
    nodes: plan.nodes.map((node) => ({
      node_id: node.nodeId,
      copies: node.copies,
      primaries: node.primaries,
      bytes_at_end: node.bytesAtEnd,
      bytes_peak: node.bytesPeak,
      disk_total_bytes: node.diskTotalBytes,
    })),
    unassigned: plan.unassigned.map((copy) => ({
      index_name: copy.indexName,
      shard_id: copy.shard,
      slot: copy.slot,
      is_primary: copy.role === "primary",
      why: toDecision(copy.why, nowMs),
    })),
    unassigned_count: plan.unassignedCount,
    unusable_shards_count: plan.unusableShardsCount,
    lost_deleted_shards_count: plan.lostDeletedShardsCount,
    imbalance_before: plan.imbalanceBefore,
    imbalance_after: plan.imbalanceAfter,
    is_complete: plan.isComplete,
    can_be_applied: canBeApplied(plan.hypothetical),
  };
}

/**
 * Lists the settings that the plan changes and the drains that it starts, each with the CLI command
 * that undoes it. Clients show the list before and after they apply the plan.
 */
function lastingChanges(
  { settings, indexSettings: ofIndices, drain }: Hypothetical,
  state: ClusterState,
): LastingChange[] {
  const changes: LastingChange[] = [];
  for (const [what, to] of sortedEntries(settings)) {
    const from = state.settings[what] ?? "";
    const undo = settingCommand(what, from === "" ? null : from);
    changes.push({ what, of: "", from, to: to ?? "", undo });
  }
  for (const [name, ofIndex] of sortedEntries(ofIndices)) {
    for (const [what, to] of sortedEntries(ofIndex)) {
      const from = indexSettingValue(state, name, what);
      changes.push({
        what,
        of: name,
        from,
        to: to ?? "",
        undo: commandLine`index settings ${name} ${what}=${from}`,
      });
    }
  }
  const effective = changes.filter(({ from, to }) => from !== to);
  const drains = drain
    .filter((nodeId) => !state.intents.has(intentKey("drain", nodeId)))
    .map((of) => ({ what: "drain", of, from: "", to: "", undo: commandFor("node undrain", of) }));
  return [...effective, ...drains];
}

function sortedEntries<Value>(record: Readonly<Record<string, Value>>): [string, Value][] {
  return sortedBy(Object.entries(record), ([key]) => key);
}

function indexSettingValue({ indices }: ClusterState, name: string, key: string): string {
  const settings = indices.get(name)?.settings;
  if (settings === undefined) return "";
  if (key === indexFields.numberOfReplicas.key) return String(settings.numberOfReplicas);
  if (key === indexSettings.delayedTimeout.key) return `${String(settings.delayedTimeoutMs)}ms`;
  return settings.custom[key] ?? "";
}
