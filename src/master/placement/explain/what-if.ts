/**
 * Implements `quidditch-admin plan`: calculates the effects of hypothetical changes, such as a
 * drain, new or lost nodes, or other settings, and converts such a plan into commands. It uses the
 * same rules and the same planner (the search for the best placement) as the leader.
 * {@link planRebalance} calculates the moves for a rebalance that an operator has requested.
 */
import { ownValue } from "../../../common/base/own-value.js";
import { sortedStrings } from "../../../common/base/sorted.js";
import type { Assignment } from "../../state/commands/shard-assign.js";
import { type Command, dryRun } from "../../state/commands.js";
import type { ClusterState, NodeRecord } from "../../../common/model/model.js";
import type { PlannedBatch } from "../assignment/plan.js";
import { addToList } from "../view/intent-index.js";
import { freeNodeId, hypotheticalNode } from "./changes.js";
import { lostWithout } from "./last-copies.js";
import { ClusterView, shardKey } from "../view/cluster-view.js";
import { isOlder } from "../rules/node-state.js";
import type { Hypothetical, WhatIfResponse, WhatIfPlan, WhatIfStep } from "./what-if-types.js";
import { labelOf } from "../../state/nodes/node-attributes.js";
import { versionedRefOf } from "../../state/indices/shard-copies.js";
import { type LeaderStats, noLeaderStats } from "../view/leader-stats.js";
import { limits } from "../limits.js";
import { Rehearsal } from "./step-simulation.js";
import type { Simulation } from "./simulation.js";
import { decideNode } from "../rules/decider.js";
import { newScope, questionAt } from "../rules/decision.js";
import { addTo } from "../view/loads.js";
import { type DesiredMove, feedOfState } from "../balancer/planner-port.js";
import { Planner } from "../balancer/planner.js";

export type PlanApplication =
  | {
      readonly ok: true;
      /** Commands for the hypothetical changes, which must be proposed before the batches. */
      readonly commands: readonly Command[];
      /**
       * Assignments by round, where each batch must wait until the copies of the previous batch
       * have arrived.
       */
      readonly batches: readonly PlannedBatch[];
    }
  | {
      readonly ok: false;
      readonly problem: string;
      readonly stale: readonly { readonly indexName: string; readonly shard: number }[];
    };

/** `createPlanner` must return a new, empty planner. */
export function planWhatIf(
  view: ClusterView,
  leaderStats: LeaderStats,
  hypothetical: Hypothetical,
  createPlanner: () => Planner,
): WhatIfResponse {
  const rehearsal = new Rehearsal(view, leaderStats);
  const problem = applyHypothetical(rehearsal.simulation, hypothetical);
  if (problem !== undefined) return { ok: false, problem };
  const lost = lostWithout({ view, leaderStats }, { nodeIds: lostNodes(view, hypothetical) });
  const lostDeletedShardsCount = lost.filter(({ isDeleted }) => isDeleted).length;
  const outcome = { ...rehearsal.run(createPlanner), lostDeletedShardsCount };
  const { version } = view.state;
  const id = fingerprint(JSON.stringify([version, hypothetical, outcome.steps]));
  return { ok: true, plan: { id, version, hypothetical, ...outcome } };
}

/**
 * Converts a plan into commands, and into assignments for only the first step of each shard. Fails
 * if a shard in the plan has changed, if the plan needs a node that is not registered, or if it
 * assumes the loss of a node that is still registered.
 */
export function applyPlan(
  view: ClusterView,
  plan: WhatIfPlan,
  newId: () => string,
): PlanApplication {
  const { hypothetical, steps } = plan;
  const missing = steps.find((step) => !view.state.nodes.has(step.toNode));
  if (missing !== undefined) {
    const problem = `the plan needs ${missing.toNode}, which is not registered`;
    return { ok: false, problem, stale: [] };
  }
  const gone = [...lostNodes(view, hypothetical)].sort()[0];
  if (gone !== undefined) {
    return { ok: false, problem: `the plan assumes that ${gone} has left the cluster`, stale: [] };
  }
  const firsts = firstSteps(steps);
  const stale = [...firsts.values()].filter(({ indexName, indexUuid, shard, shardVersion }) => {
    const place = view.place(shardKey(indexName, shard));
    return place?.index.uuid !== indexUuid || place.shard.version !== shardVersion;
  });
  if (stale.length > 0) {
    const shards = stale.map(({ indexName, shard }) => ({ indexName, shard }));
    return { ok: false, problem: "shards have changed since the plan was created", stale: shards };
  }
  const commands = commandsOf(hypothetical);
  const updated = withVersionsAfter(view.state, commands, [...firsts.values()]);
  return { ok: true, commands, batches: batchesOf(plan.id, updated, newId) };
}

/**
 * Predicts the versions of the shards after the commands, because a new number of replicas changes
 * them. If another command commits first, the changed shards are left to the allocator.
 */
function withVersionsAfter(
  before: ClusterState,
  commands: readonly Command[],
  steps: readonly WhatIfStep[],
): WhatIfStep[] {
  const context = { nowMs: 0, uuid: "", epoch: 0 };
  const { indices } = commands
    .filter(({ kind }) => kind !== "node.intent")
    .reduce((state, command) => dryRun(state, command, context).state, before);
  return steps.map((step) => ({
    ...step,
    shardVersion: indices.get(step.indexName)?.shards[step.shard]?.version ?? step.shardVersion,
  }));
}

/** Returns the commands for the settings and drains, because adding or losing a node has none. */
function commandsOf(hypothetical: Hypothetical): Command[] {
  const { drain, settings, indexSettings } = hypothetical;
  const commands: Command[] = [];
  if (Object.keys(settings).length > 0) {
    commands.push({ kind: "cluster.settings", changes: settings });
  }
  for (const name of sortedStrings(Object.keys(indexSettings))) {
    const { [replicasKey]: replicas, ...custom } = ownValue(indexSettings, name) ?? {};
    const numberOfReplicas =
      typeof replicas === "string" ? { numberOfReplicas: Number(replicas) } : {};
    commands.push({ kind: "index.settings", name, patch: { custom, ...numberOfReplicas } });
  }
  for (const nodeId of drain) {
    commands.push({
      kind: "node.intent",
      nodeId,
      intent: "drain",
      replacementId: "",
      owner: "plan",
      reason: "",
      expiresAtMs: 0,
    });
  }
  return commands;
}

const replicasKey = "index.number_of_replicas";

function applyHypothetical(simulation: Simulation, hypothetical: Hypothetical): string | undefined {
  const { drain, removeNodes } = hypothetical;
  for (const nodeId of [...drain, ...removeNodes]) {
    if (!simulation.view.state.nodes.has(nodeId)) return `node not found: ${nodeId}`;
  }
  const added = hypothetical.addNodes.reduce((sum, { count }) => sum + count, 0);
  if (added > limits.supposedNodesCountMax) {
    return `at most ${String(limits.supposedNodesCountMax)} nodes can be added in one plan`;
  }
  for (const { count, tier, labels, diskBytes } of hypothetical.addNodes) {
    for (let number = 0; number < count; number += 1) {
      const nodeId = freeNodeId(simulation.view.state);
      const node = hypotheticalNode(nodeId, {
        tier,
        labels,
        version: newestVersion(simulation.view),
        engineKind: usualEngineKind(simulation.view),
      });
      if (!simulation.register(node)) return "invalid tier or labels of an added node";
      // The disk is set even if its size is unknown (0), so that the simulation counts the bytes
      // that arrive.
      simulation.setDisk(nodeId, { totalBytes: diskBytes, usedBytes: 0 });
    }
  }
  for (const command of commandsOf(hypothetical)) {
    const refusal = simulation.refusalOf(command);
    if (refusal !== undefined) return refusal;
  }
  const zone = hypothetical.removeZone;
  if (zone !== undefined && zoneNodes(simulation.view, zone).length === 0) {
    return `no data node has the label ${zone.attribute}=${zone.value}`;
  }
  for (const nodeId of sortedStrings(lostNodes(simulation.view, hypothetical))) {
    const refusal = simulation.refusalOf({ kind: "node.unregister", nodeId });
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

function lostNodes(view: ClusterView, hypothetical: Hypothetical): Set<string> {
  const { removeNodes, removeZone } = hypothetical;
  const named = removeNodes.filter((nodeId) => view.state.nodes.has(nodeId));
  return new Set([...named, ...(removeZone === undefined ? [] : zoneNodes(view, removeZone))]);
}

function zoneNodes(
  { dataNodes }: ClusterView,
  { attribute, value }: NonNullable<Hypothetical["removeZone"]>,
): string[] {
  const nodes = dataNodes.filter((node) => labelOf(node, attribute) === value);
  return nodes.map((node) => node.nodeId);
}

/**
 * Returns the newest version of any data node, which new nodes get so that they can receive all
 * copies.
 */
function newestVersion(view: ClusterView): string {
  let newest: NodeRecord["attributes"] | undefined;
  for (const { attributes } of view.dataNodes) {
    if (newest === undefined || isOlder(newest, attributes)) newest = attributes;
  }
  return newest?.version ?? "";
}

function firstSteps(steps: readonly WhatIfStep[]): Map<string, WhatIfStep> {
  const firsts = new Map<string, WhatIfStep>();
  for (const step of steps) {
    const key = shardKey(step.indexName, step.shard);
    if (!firsts.has(key)) firsts.set(key, step);
  }
  return firsts;
}

function batchesOf(
  plan: string,
  steps: readonly WhatIfStep[],
  newId: () => string,
): PlannedBatch[] {
  const rounds = new Map<number, Assignment[]>();
  for (const step of steps) addToList(rounds, step.round, assignmentOf(step, newId));
  const reason = `plan ${plan} applied`;
  return [...rounds.values()].map((assignments) => ({ reason, plan, assignments }));
}

function assignmentOf(step: WhatIfStep, newId: () => string): Assignment {
  const { indexName, indexUuid, shard, slot, toNode: nodeId, shardVersion } = step;
  const base = { indexName, indexUuid, shard, slot, expectedShardVersion: shardVersion };
  switch (step.kind) {
    case "swap":
      return { ...base, action: "swapPrimary" };
    case "relocate":
      return { ...base, action: "relocate", nodeId, allocationId: newId() };
    case "place": {
      if (step.isResumed) return { ...base, action: "resume" };
      const firstSource = step.isRestored ? "snapshot" : "empty";
      const source = step.role === "primary" ? firstSource : "peer";
      return { ...base, action: "assign", nodeId, allocationId: newId(), source };
    }
  }
}

/** This hash is not suitable for security. */
function fingerprint(text: string): string {
  let digits = "";
  for (const start of [0x811c9dc5, 0x9e3779b9]) {
    let hash = start;
    for (let i = 0; i < text.length; i += 1) {
      hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
    }
    digits += (hash >>> 0).toString(16).padStart(8, "0");
  }
  return digits;
}

export interface PlannedRelocation {
  readonly fromNode: string;
  readonly order: Omit<Extract<Assignment, { action: "relocate" }>, "allocationId">;
}

/**
 * Plans moves for the whole cluster, and returns those of the named indices, or all if there are no
 * names. Works on any master, because it needs only the cluster state. Returns at most one move per
 * shard, and only as many as can start now, so that a very uneven cluster takes several rounds.
 */
export function planRebalance(
  state: ClusterState,
  indexNames: readonly string[],
): PlannedRelocation[] {
  const view = new ClusterView(state, 0);
  const scope = newScope(view, noLeaderStats);
  const requested = new Set(indexNames);
  const seen = new Set<string>();
  const relocations: PlannedRelocation[] = [];
  for (const move of desiredMoves(view)) {
    if (relocations.length >= limits.listedRelocationsCountMax) break;
    const { indexName, slot, fromNode, toNode } = move;
    const key = shardKey(indexName, move.shard);
    if (move.kind !== "relocate" || seen.has(key)) continue;
    if (requested.size > 0 && !requested.has(indexName)) continue;
    const question = questionAt(scope, key, slot);
    const node = state.nodes.get(toNode);
    if (question?.copy.state !== "STARTED" || node === undefined) continue;
    const { verdict } = decideNode({ ...question, node });
    if (verdict === "no" || verdict === "throttle") continue;
    seen.add(key);
    const primary = question.copy.role === "primary";
    scope.loads.move({ nodeId: fromNode, indexName, key, primary }, toNode);
    const ref = versionedRefOf(question);
    relocations.push({ fromNode, order: { action: "relocate", ...ref, slot, nodeId: toNode } });
  }
  return relocations;
}

/**
 * Runs the planner with all data nodes counted as ready, because only the leader knows which of
 * them can get copies.
 */
function desiredMoves({ state, dataNodes }: ClusterView): readonly DesiredMove[] {
  const planner = new Planner();
  planner.feed(feedOfState(state, 0));
  planner.feed(dataNodes.map(({ nodeId }) => ({ kind: "ready", nodeId, isReady: true })));
  planner.begin({ nowMs: 0 });
  planner.step(limits.orderedSearchUnitsCountMax);
  return planner.result().moves;
}

/** Added nodes get the engine that most nodes with an engine have. */
function usualEngineKind({ dataNodes }: ClusterView): string | undefined {
  const counts = new Map<string, number>();
  for (const { engineKind } of dataNodes) {
    if (engineKind !== undefined) addTo(counts, engineKind, 1);
  }
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0];
}
