/**
 * The part of an allocator run that assigns unassigned copies to nodes, starting with the shards
 * that have the fewest copies left. Copies that must wait get a reserved node. A checked shard is
 * parked in `view.pending`: it is not due again until the time or event that it waits for. The file
 * also chooses nodes for an index that is being created, and flags new shards for which no node is
 * allowed.
 */
import {
  initializingReplicas,
  newShard,
  versionedRefOf,
} from "../../state/indices/shard-copies.js";
import { allocationSettings } from "../../state/settings/allocation-settings.js";
import type { Assignment, NewCopyPlace } from "../../state/commands/shard-assign.js";
import type { IndexCreate } from "../../state/commands/indices.js";
import type { NoPlaceItem } from "../../state/commands/shard-reports.js";
import {
  hasCapability,
  type IndexRecord,
  primaryOf,
  type ShardCopy,
  type UnassignedCopy,
} from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import { type ClusterView, shardKey, type IndexAndShard } from "../view/cluster-view.js";
import { decideRetry } from "../rules/copy.js";
import {
  type Effort,
  findPlace,
  type NodeFound,
  type NoNodeFound,
  reservePlace,
} from "./placement.js";
import { decideNode } from "../rules/decider.js";
import { rules } from "../rules/rule-table.js";
import type { CopyQuestion, Decision, RuleScope } from "../rules/decision.js";
import type { LeaderStats } from "../view/leader-stats.js";
import { limits } from "../limits.js";
import { Loads, type Placement } from "../view/loads.js";
import { anyRecovery, anyCapacity, type Parking } from "../view/pending-shards.js";
import { firstSourceOf, startsEmpty } from "../../../common/model/restore-origin.js";

export interface PlanScope extends RuleScope {
  readonly newId: () => string;
  readonly effort: Effort;
  /**
   * Collects changes of the flag `noPlace`, which marks new primaries for which no node is allowed.
   */
  readonly noPlace: NoPlaceItem[];
}

export interface PlannedAssignment {
  readonly reason: string;
  /** ID of the planner's result that this assignment carries out, or empty if there is none. */
  readonly plan: string;
  readonly key: string;
  readonly assignment: Assignment;
}

/**
 * Returns assignments for the shards that are due for a check. All their replicas get a reserved
 * node before any replica is assigned, because a later shard can still move the reservation of an
 * earlier one to another node.
 */
export function placeUnassigned(scope: PlanScope): PlannedAssignment[] {
  const { view, effort, noPlace } = scope;
  const decided: PlannedAssignment[] = [];
  const tasks: ShardTask[] = [];
  for (let key = view.pending.next(); key !== undefined; key = view.pending.next()) {
    // The other half of the limit is for the second loop, which assigns the replicas.
    if (effort.units >= limits.evaluationsPerPlanCountMax / 2) break;
    if (tasks.length >= limits.assignmentsPerCommandCountMax) break;
    effort.units += 1;
    const place = view.place(key);
    if (place === undefined) {
      view.pending.forget(key);
      continue;
    }
    const task = { scope, place, key };
    tasks.push(task);
    view.pending.park(key, untilChanged);
    const primary = placePrimary(task);
    if (primary !== undefined) decided.push(primary);
    reserveReplicas(task);
  }
  const primaryByKey = new Map(decided.map((primary) => [primary.key, primary]));
  for (const task of tasks) {
    const primary = primaryByKey.get(task.key);
    if (primary !== undefined) {
      decided.push(...placeEmptyReplicas(task, primary));
      continue;
    }
    if (effort.units >= limits.evaluationsPerPlanCountMax) {
      view.pending.touch(task.key);
      continue;
    }
    const cancellation = cancelEmptyReplica(task);
    if (cancellation !== undefined) {
      decided.push(cancellation);
      continue;
    }
    const outcome = placeShard(task);
    view.pending.park(task.key, outcome.parking);
    if (outcome.decided !== undefined) decided.push(outcome.decided);
    if (outcome.noPlace !== undefined) noPlace.push(outcome.noPlace);
  }
  return decided;
}

/** Returns assignments for an index that is not in the state yet. */
function placeNewShards(scope: PlanScope, index: IndexRecord): PlannedAssignment[] {
  const tasks = index.shards.map((shard) => {
    return { scope, place: { index, shard }, key: shardKey(index.name, shard.number) };
  });
  const primaries: (readonly [ShardTask, PlannedAssignment])[] = [];
  for (const task of tasks) {
    const primary = placePrimary(task);
    if (primary !== undefined) primaries.push([task, primary]);
    reserveReplicas(task);
  }
  const replicas = primaries.flatMap(([task, primary]) => placeEmptyReplicas(task, primary));
  // Removes the reservations, because the creation of the index can still fail.
  for (const { key } of tasks) scope.view.reserved.forget(key);
  return [...primaries.map(([, primary]) => primary), ...replicas];
}

interface ShardTask {
  readonly scope: PlanScope;
  readonly place: IndexAndShard;
  readonly key: string;
}

/**
 * Parks a shard without a timer or a node to wait for: the shard is checked again after the
 * allocator's decision about it was applied or rejected.
 */
const untilChanged: Parking = { waitsFor: [], atMs: undefined };

function questionOf({ scope, place, key }: ShardTask, copy: ShardCopy): CopyQuestion {
  const { view, loads, leaderStats } = scope;
  return { view, loads, leaderStats, key, index: place.index, shard: place.shard, copy };
}

function placePrimary(task: ShardTask): PlannedAssignment | undefined {
  const primary = primaryOf(task.place.shard);
  if (primary?.state !== "UNASSIGNED") return undefined;
  const question = questionOf(task, primary);
  const found = findPlace(question, task.scope.effort);
  return found.kind === "none" ? undefined : assignTo(task, question, found);
}

function reserveReplicas(task: ShardTask): void {
  for (const copy of unassignedOf(task.place.shard.copies)) {
    reservePlace(questionOf(task, copy), task.scope.effort);
  }
}

/** Assigns the replicas of a shard without documents together with its primary. */
function placeEmptyReplicas(
  task: ShardTask,
  { assignment }: PlannedAssignment,
): PlannedAssignment[] {
  const { scope, place, key } = task;
  const { view } = scope;
  if (!startsEmpty(place.index, place.shard) || !isEnabled(view.state, "emptyReplicas")) return [];
  if (assignment.action !== "assign" || !takesEmptyReplicas(view, assignment.nodeId)) return [];
  return unassignedOf(place.shard.copies).flatMap((copy) => {
    const nodeId = view.reserved.of(key, copy.slot) ?? "";
    const node = view.state.nodes.get(nodeId);
    if (copy.role === "primary" || node === undefined) return [];
    if (!takesEmptyReplicas(view, nodeId)) return [];
    const question = questionOf(task, copy);
    const answers = [decideRetry(question), decideNode({ ...question, node })];
    if (answers.some(({ verdict }) => verdict === "no" || verdict === "throttle")) return [];
    return [assignTo(task, question, { kind: "place", node })];
  });
}

/**
 * Cancels an empty replica whose new primary has lost its node, and has found no other. The replica
 * waits for that primary, and may occupy the only node that can take it.
 */
function cancelEmptyReplica({
  place: { index, shard },
  key,
}: ShardTask): PlannedAssignment | undefined {
  if (shard.everStarted || primaryOf(shard)?.state !== "UNASSIGNED") return undefined;
  const [replica] = initializingReplicas(shard);
  if (replica === undefined) return undefined;
  const assignment: Assignment = {
    action: "cancel",
    ...versionedRefOf({ index, shard }),
    slot: replica.slot,
  };
  return { reason: "its primary needs a node", plan: "", key, assignment };
}

/** An empty replica needs this capability on its own node and on the node of its primary. */
function takesEmptyReplicas({ state }: ClusterView, nodeId: string): boolean {
  const node = state.nodes.get(nodeId);
  return node !== undefined && hasCapability(node, "empty_replicas");
}

/**
 * Assigns at most one copy of the shard or, if none can be placed, returns the events to wait for.
 */
function placeShard(task: ShardTask): {
  readonly decided: PlannedAssignment | undefined;
  readonly parking: Parking;
  readonly noPlace?: NoPlaceItem | undefined;
} {
  const waits: NoNodeFound[] = [];
  let noPlace: NoPlaceItem | undefined;
  for (const copy of unassignedOf(task.place.shard.copies)) {
    const question = questionOf(task, copy);
    const found = findPlace(question, task.scope.effort);
    if (found.kind !== "none") {
      return { decided: assignTo(task, question, found), parking: untilChanged };
    }
    waits.push(found);
    noPlace ??= noPlaceUpdate(question, found);
  }
  return { decided: undefined, parking: parkingOf(task, waits), noPlace };
}

function unassignedOf(copies: readonly ShardCopy[]): UnassignedCopy[] {
  const waiting = copies.filter((copy) => copy.state === "UNASSIGNED");
  return waiting.sort((a, b) => Number(b.role === "primary") - Number(a.role === "primary"));
}

function parkingOf(task: ShardTask, waits: readonly NoNodeFound[]): Parking {
  const waitsFor = new Set<string>();
  let atMs: number | undefined;
  for (const { decision, node } of waits) {
    if (decision.atMs !== undefined) atMs = Math.min(atMs ?? Infinity, decision.atMs);
    else if (node !== undefined) waitsFor.add(blockerOf(task, node.nodeId));
    else if (lacksCapacity(decision)) waitsFor.add(anyCapacity);
  }
  return { waitsFor: [...waitsFor], atMs };
}

/**
 * Returns the node on which a recovery must end before the copy gets a recovery slot: the receiving
 * node, or the node with the primary. If only one of the two is at its limit, the free slot of the
 * other is offered to other waiting shards. If neither is at its limit, returns
 * {@link anyRecovery}.
 */
function blockerOf({ scope, place, key }: ShardTask, toNode: string): string {
  const { view, loads } = scope;
  const settings = allocationSettings(view.state.settings);
  const primary = primaryOf(place.shard);
  if (primary?.state === "UNASSIGNED") return toNode;
  const source = primary?.nodeId ?? "";
  const isTargetFull = loads.incoming(toNode) >= settings.nodeIncomingRecoveries;
  const isSourceFull = loads.outgoing(source) >= settings.nodeOutgoingRecoveries;
  if (!isTargetFull && !isSourceFull) return anyRecovery;
  // Parks this shard first, so that `passOn` does not offer the slot back to it.
  view.pending.park(key, untilChanged);
  if (!isTargetFull) view.pending.passOn(toNode);
  if (!isSourceFull) view.pending.passOn(source);
  return isTargetFull ? toNode : source;
}

function lacksCapacity(decision: Decision): boolean {
  return decision.verdict === "no" && !nodeIndependentCodes.has(decision.code);
}

/**
 * Reasons for a `no` that more capacity on a node cannot remove. A shard with such a reason is
 * checked again when its record changes.
 */
const nodeIndependentCodes: ReadonlySet<string> = new Set(
  Object.values(rules).flatMap(({ canAllocate, reasons }) =>
    canAllocate === undefined ? [] : Object.keys(reasons),
  ),
);

function assignTo(
  { scope, key }: ShardTask,
  question: CopyQuestion,
  found: NodeFound,
): PlannedAssignment {
  const { index, shard, copy } = question;
  const { nodeId } = found.node;
  const primary = copy.role === "primary";
  const empty = primary || !shard.everStarted;
  const base = { ...versionedRefOf({ index, shard }), slot: copy.slot };
  scope.loads.unreserve({ key, slot: copy.slot });
  scope.loads.place({ nodeId, indexName: index.name, key, primary, empty });
  if (found.kind === "resume") {
    const reason = `in-sync copies found on node ${nodeId}`;
    return { reason, plan: "", key, assignment: { ...base, action: "resume" } };
  }
  const assignment: Assignment = {
    ...base,
    action: "assign",
    nodeId,
    allocationId: scope.newId(),
    source: empty ? firstSourceOf(index) : "peer",
  };
  return { reason: reasonOf(copy, nodeId), plan: "", key, assignment };
}

function reasonOf(copy: ShardCopy, toNode: string): string {
  if (copy.state !== "UNASSIGNED") return "placed";
  switch (copy.reason) {
    case "index_created":
      return "index created";
    case "index_adopted":
      return "index adopted";
    case "index_restored":
      return "index restored from a snapshot";
    case "replica_added":
      return "replica added";
    case "node_left":
      if (copy.nodeId === toNode) return `node ${toNode} returned`;
      return copy.nodeId === "" ? "node left" : `node ${copy.nodeId} left`;
    case "copy_missing":
      return `copy missing on node ${copy.nodeId}`;
    case "allocation_failed":
      return "an earlier attempt failed";
    case "primary_failed":
      return "the primary reported the copy failed";
    case "relocation_cancelled":
      return "a relocation was cancelled";
    case "allocation_cancelled":
      return "an earlier assignment was cancelled";
  }
}

interface NewIndexInputs {
  readonly leaderStats: LeaderStats;
  readonly newId: () => string;
  /** Copies of other new indices, whose log entries are proposed but not applied yet. */
  readonly underWay: Iterable<Placement>;
}

interface PlacedIndex {
  readonly places: readonly NewCopyPlace[];
  readonly placements: readonly Placement[];
}

/**
 * Chooses nodes for a new index, so that the log entry that creates it also assigns its copies.
 * Omits copies for which no node is allowed, and all copies of an index that has too many.
 */
export function placeNewIndex(
  view: ClusterView,
  { name, settings }: IndexCreate,
  { leaderStats, newId, underWay }: NewIndexInputs,
): PlacedIndex {
  const places: NewCopyPlace[] = [];
  const placements: Placement[] = [];
  const { numberOfShards, numberOfReplicas } = settings;
  const copiesCount = numberOfShards * (1 + numberOfReplicas);
  if (copiesCount > limits.copiesPlacedAtCreationCountMax) return { places, placements };
  const index: IndexRecord = {
    name,
    uuid: "",
    version: 0,
    settings,
    mappings: {},
    aliases: {},
    state: "open",
    createdAtMs: 0,
    shards: Array.from({ length: numberOfShards }, (_, n) => newShard(n, numberOfReplicas, 0)),
  };
  const loads = new Loads(view, leaderStats);
  for (const placement of underWay) loads.place(placement);
  const scope = { view, loads, leaderStats, newId, effort: { units: 0 }, noPlace: [] };
  for (const { assignment } of placeNewShards(scope, index)) {
    if (assignment.action !== "assign") continue;
    const { shard, slot, nodeId, allocationId } = assignment;
    places.push({ shard, slot, nodeId, allocationId });
    const key = shardKey(name, shard);
    placements.push({ nodeId, indexName: name, key, primary: slot === 0, empty: true });
  }
  return { places, placements };
}

/**
 * For the primary of a shard that has never started, returns an update of the flag `noPlace`: it is
 * set if the rules reject all nodes, and cleared once they allow one. The flag makes the health of
 * the shard red, although no data was lost. Returns undefined if the flag is already correct or the
 * shard is red for another reason. The flag is not set until all healthy nodes have reported their
 * shards.
 */
function noPlaceUpdate(question: CopyQuestion, found: NoNodeFound): NoPlaceItem | undefined {
  const { view, index, shard, copy } = question;
  if (copy.state !== "UNASSIGNED" || copy.role !== "primary" || shard.everStarted) return undefined;
  if (copy.failedAttempts > 0 || !isEnabled(view.state, "noPlace")) return undefined;
  const { verdict, isBrief } = found.decision;
  const hasPlace = verdict !== "no" || isBrief === true;
  if (hasPlace === (copy.noPlace === undefined)) return undefined;
  if (!hasPlace && !haveAllReported(question)) return undefined;
  return { ...versionedRefOf({ index, shard }), hasPlace };
}

/**
 * For a cluster without a healthy data node, returns updates that set the flag `noPlace` on the new
 * shards that lack it. Checks only the shards that are due in `view.pending`, and a limited number
 * of them. Callers must repeat the call while `view.pending.hasReady` is true.
 */
export function shardsWithoutNodes(view: ClusterView): readonly NoPlaceItem[] {
  const items: NoPlaceItem[] = [];
  for (let count = 0; count < limits.assignmentsPerCommandCountMax; count += 1) {
    const key = view.pending.next();
    if (key === undefined) break;
    view.pending.park(key, untilChanged);
    const place = view.place(key);
    const primary = place && primaryOf(place.shard);
    if (place === undefined || primary?.state !== "UNASSIGNED") continue;
    const { index, shard } = place;
    const isRed = shard.everStarted || primary.failedAttempts > 0 || primary.noPlace === true;
    if (!isRed) items.push({ ...versionedRefOf({ index, shard }), hasPlace: false });
  }
  return items;
}

function haveAllReported({ view, leaderStats }: CopyQuestion): boolean {
  const healthy = view.dataNodes.filter(({ status }) => status === "healthy");
  return healthy.length > 0 && healthy.every(({ nodeId }) => leaderStats.isReady(nodeId));
}
