/**
 * Finds a node for one shard copy, and reserves nodes for copies that must wait. A reservation
 * exists only in the leader's memory, and counts like a copy in the cost of its node. Nodes with
 * the fewest copies are checked first. Between equal nodes, the lower ID decides, so that equal
 * inputs give equal decisions.
 */
import { prefersLastNode } from "../../state/nodes/mass-loss.js";
import { compareStrings } from "../../../common/base/sorted.js";
import { hasCapability, type NodeRecord } from "../../../common/model/model.js";
import { copyInSlot, shardRefOf } from "../../state/indices/shard-copies.js";
import { isLastResort } from "../rules/coordination.js";
import { decideCopy, decideNode } from "../rules/decider.js";
import { eligibleNodes } from "../rules/node-selection.js";
import type { CopyQuestion, Decision } from "../rules/decision.js";
import { reasonOf } from "../rules/rule-table.js";
import { type Overload, overloadFor } from "../rules/workload.js";
import { limits } from "../limits.js";
import { copyCost, primaryCost } from "../view/loads.js";
import { shardNumberOf } from "../view/pending-shards.js";
import { lacksFormatOf } from "../../state/nodes/disk-formats.js";

export type PlaceFound = NodeFound | NoNodeFound;

export interface NodeFound {
  /** `resume`: the node has the files of the in-sync copy. `place`: the node gets a new copy. */
  readonly kind: "resume" | "place";
  readonly node: NodeRecord;
}

export interface NoNodeFound {
  readonly kind: "none";
  readonly decision: Decision;
  /** Node that may have the copy later, for example once it has a free recovery slot. */
  readonly node: NodeRecord | undefined;
}

/** Work of an allocator run, in checked pairs of copy and node. */
export interface Effort {
  units: number;
}

/**
 * Returns a node for an unassigned copy: the one with its files if possible, or else the best one.
 */
export function findPlace(question: CopyQuestion, effort?: Effort): PlaceFound {
  const resumed = resumableOn(question);
  if (resumed !== undefined) return { kind: "resume", node: resumed };
  const allowed = decideCopy(question);
  if (allowed.verdict === "no" || allowed.verdict === "throttle") {
    return { kind: "none", decision: allowed, node: undefined };
  }
  return findNode(question, effort);
}

function findNode(question: CopyQuestion, effort?: Effort): PlaceFound {
  for (const node of [formerNode(question), reservedNode(question)]) {
    if (node === undefined || isLastResort(question, node.nodeId)) continue;
    if (effort !== undefined) effort.units += 1;
    const decision = decideNode({ ...question, node });
    if (decision.verdict === "no") continue;
    if (decision.verdict === "throttle") return { kind: "none", decision, node };
    return { kind: "place", node };
  }
  return bestOf(question, effort);
}

/**
 * Returns the best node that the rules allow for a copy, or else the most helpful rejection. If
 * `effort` is given, as in an allocator run, rejections by nodes that the index may not use are not
 * considered, to save time.
 */
export function bestOf(question: CopyQuestion, effort?: Effort): PlaceFound {
  const { view, loads } = question;
  const { nodes } = eligibleNodes(question);
  const order = loads.orderOf(nodes);
  const overload = overloadFor(question);
  const search: NodeSearch = {
    question,
    effort,
    overload,
    spare: undefined,
    lastResort: undefined,
    objection: undefined,
  };
  const batchSize = limits.candidatesCountMax;
  // A small batch is searched first, to save time: the nodes with the fewest copies, without those
  // that a new shard would overload.
  const found =
    overload === undefined
      ? (searchAmong(search, order.slice(0, batchSize)) ??
        searchAmong(search, order.slice(batchSize, nodes.length)))
      : (searchAmong(
          search,
          order.first(batchSize, (node) => overload(node) === 0),
        ) ?? searchAmong(search, nodes));
  if (found !== undefined) return found;
  if (search.spare !== undefined) return { kind: "place", node: search.spare };
  if (search.lastResort !== undefined) return search.lastResort;
  if (effort === undefined) {
    for (const node of view.dataNodes) {
      if (!nodes.includes(node)) noteObjection(search, decideNode({ ...question, node }));
    }
  }
  return { kind: "none", decision: search.objection ?? noNodes, node: undefined };
}

interface NodeSearch {
  readonly question: CopyQuestion;
  readonly effort: Effort | undefined;
  readonly overload: Overload | undefined;
  /** Fallback node, which the rules allow but do not prefer. */
  spare: NodeRecord | undefined;
  /** Result for the best node that Go coordination nodes may not reach yet. */
  lastResort: PlaceFound | undefined;
  objection: Decision | undefined;
}

/** Returns the node with the lowest cost that may have the copy, now or later. */
function searchAmong(search: NodeSearch, nodes: readonly NodeRecord[]): PlaceFound | undefined {
  const { question, effort } = search;
  if (effort !== undefined) effort.units += nodes.length / limits.costsPerUnitCount;
  const byCost = nodes.map((node) => ({ node, cost: costOf(search, node) }));
  byCost.sort((a, b) => compareCosts(a.cost, b.cost) || byId(a.node, b.node));
  for (const { node } of byCost) {
    if (effort !== undefined) effort.units += 1;
    const decision = decideNode({ ...question, node });
    if (decision.verdict !== "no" && isLastResort(question, node.nodeId)) {
      const mustWait = decision.verdict === "throttle";
      search.lastResort ??= mustWait ? { kind: "none", decision, node } : { kind: "place", node };
      continue;
    }
    switch (decision.verdict) {
      case "yes":
        return { kind: "place", node };
      // Waiting for the best node is better than another move later.
      case "throttle":
        return { kind: "none", decision, node };
      case "not_preferred":
        search.spare ??= node;
        break;
      case "no":
        noteObjection(search, decision);
    }
  }
  return undefined;
}

/** Returns the node on which an in-sync copy can continue, because the node reported its files. */
function resumableOn(question: CopyQuestion): NodeRecord | undefined {
  const { copy, shard, index, view, leaderStats } = question;
  if (copy.state !== "UNASSIGNED" || !shard.inSync.includes(copy.allocationId)) return undefined;
  const node = view.state.nodes.get(copy.nodeId);
  if (node?.status !== "healthy" || !leaderStats.isReady(node.nodeId)) return undefined;
  if (node.engineKind !== index.engineKind || lacksFormatOf(node, index)) return undefined;
  const ref = shardRefOf(index, shard);
  const held = leaderStats.holds(node.nodeId, { ...ref, allocationId: copy.allocationId });
  return held ? node : undefined;
}

/** Returns the node that still has the files of the copy, which speed up the recovery. */
function formerNode(question: CopyQuestion): NodeRecord | undefined {
  const { copy, view, key } = question;
  if (!prefersLastNode(copy)) return undefined;
  const node = view.state.nodes.get(copy.nodeId);
  if (node === undefined || !hasCapability(node, "peer_recovery")) return undefined;
  return view.load(node.nodeId).returning.has(key) ? node : undefined;
}

function reservedNode({ view, key, copy }: CopyQuestion): NodeRecord | undefined {
  if (copy.state !== "UNASSIGNED") return undefined;
  return view.state.nodes.get(view.reserved.of(key, copy.slot) ?? "");
}

/**
 * Cost of a node, compared from left to right: a penalty if the copy failed there or another copy
 * of the shard has reserved the node, the expected excess workload, and costs for the node's
 * numbers of copies and of primaries.
 */
type Cost = readonly [avoided: number, overload: number, copies: number, role: number];

function costOf({ question, overload }: NodeSearch, node: NodeRecord): Cost {
  const { copy, loads, index } = question;
  const copies = copyCost(loads, node.nodeId, index.name);
  const primaries = primaryCost(loads, node.nodeId, index.name);
  const byRole = copy.role === "primary" ? primaries : -primaries;
  return [avoidancePenalty(question, node), overload?.(node) ?? 0, copies, byRole];
}

function avoidancePenalty({ copy, view, key }: CopyQuestion, { nodeId }: NodeRecord): number {
  const failedHere =
    copy.state === "UNASSIGNED" && copy.failedAttempts > 0 && copy.nodeId === nodeId;
  if (failedHere) return 2;
  for (const [slot, reservedId] of view.reserved.ofShard(key) ?? noReservations) {
    if (reservedId === nodeId && slot !== copy.slot) return 1;
  }
  return 0;
}

function compareCosts(a: Cost, b: Cost): number {
  return a[0] - b[0] || a[1] - b[1] || a[2] - b[2] || a[3] - b[3];
}

function byId(a: NodeRecord, b: NodeRecord): number {
  return compareStrings(a.nodeId, b.nodeId);
}

function noteObjection(search: NodeSearch, decision: Decision): void {
  search.objection = clearer(search.objection, decision);
}

/**
 * Returns the more helpful of two reasons for a rejection. A reason that soon ends automatically is
 * the most helpful.
 */
export function clearer(one: Decision | undefined, other: Decision): Decision {
  return one === undefined || rank(other) < rank(one) ? other : one;
}

function rank({ code, isBrief }: Decision): number {
  return isBrief === true ? -1 : reasonOf(code).rank;
}

const noReservations: ReadonlyMap<number, string> = new Map();

const noNodes: Decision = {
  verdict: "no",
  code: "node_status",
  text: "there are no data nodes",
};

/**
 * Reserves a node for an unassigned replica, for example until its primary has started. If a
 * cheaper node than the chosen one already has a copy of this shard, a reservation of another shard
 * may move from the chosen node to the cheaper one (see {@link exchangePlaces}). Otherwise, the
 * last copies of an index would end up on nodes that already have many copies.
 */
export function reservePlace(question: CopyQuestion, effort: Effort): void {
  const { view, loads, key, copy } = question;
  const current = view.reserved.of(key, copy.slot);
  if (current !== undefined) {
    if (!isForbidden(question, current, effort)) return;
    loads.unreserve({ key, slot: copy.slot });
  }
  if (!mayReserve(question)) return;
  const reservedIds = [...(view.reserved.ofShard(key)?.values() ?? [])];
  // During the search, the rules for zones and hosts count the shard's other reservations as
  // copies.
  for (const nodeId of reservedIds) loads.suppose(key, nodeId, true);
  const found = bestOf(question, effort);
  for (const nodeId of reservedIds) loads.suppose(key, nodeId, false);
  const nodeId = found.node?.nodeId;
  if (nodeId === undefined || reservedIds.includes(nodeId)) return;
  exchangePlaces(question, nodeId, effort);
  loads.reserve({ key, slot: copy.slot, nodeId });
}

/**
 * True for an unassigned replica that may be placed now, or that has no former node to return to
 * and waits for its primary to start.
 */
function mayReserve(question: CopyQuestion): boolean {
  const { copy } = question;
  if (copy.state !== "UNASSIGNED" || copy.role === "primary") return false;
  const { verdict, code } = decideCopy(question);
  if (verdict === "yes" || verdict === "not_preferred") return true;
  return code === "primary_inactive" && copy.nodeId === "";
}

function isForbidden(question: CopyQuestion, nodeId: string, effort: Effort): boolean {
  const node = question.view.state.nodes.get(nodeId);
  if (node === undefined) return true;
  effort.units += 1;
  return decideNode({ ...question, node }).verdict === "no";
}

/**
 * A copy of this shard is about to reserve `nodeId`. If a cheaper node is ruled out because the
 * shard already uses it, this function moves the reservation of another shard from `nodeId` to the
 * cheaper node.
 */
function exchangePlaces(question: CopyQuestion, nodeId: string, effort: Effort): void {
  const { view, loads, index } = question;
  const better = cheaperNodeOfShard(question, nodeId);
  const node = view.state.nodes.get(better ?? "");
  if (better === undefined || node === undefined) return;
  if ((overloadFor(question)?.(node) ?? 0) > 0) return;
  let left = limits.exchangesCountMax;
  for (const [key, slot] of view.reserved.ofIndexOn(nodeId, index.name)) {
    if (left === 0) return;
    left -= 1;
    // The index may not be in the state yet.
    const shard = index.shards[shardNumberOf(key)];
    const copy = shard && copyInSlot(shard, slot);
    if (shard === undefined || copy === undefined) continue;
    if (view.reserved.isReservedFor(key, better)) continue;
    effort.units += 1;
    const { verdict } = decideNode({ ...question, shard, key, copy, node });
    if (verdict !== "yes" && verdict !== "throttle") continue;
    loads.unreserve({ key, slot });
    loads.reserve({ key, slot, nodeId: better });
    return;
  }
}

/**
 * Returns the node with the lowest cost that has a copy of this shard or is reserved for one.
 * Returns undefined unless that cost is below the cost of `nodeId`.
 */
function cheaperNodeOfShard(question: CopyQuestion, nodeId: string): string | undefined {
  const { view, loads, key, index } = question;
  let best: string | undefined;
  let least = copyCost(loads, nodeId, index.name);
  const reservedIds = view.reserved.ofShard(key)?.values() ?? [];
  for (const taken of [...loads.nodesOf(key), ...reservedIds]) {
    const cost = copyCost(loads, taken, index.name);
    if (cost >= least) continue;
    least = cost;
    best = taken;
  }
  return best;
}
