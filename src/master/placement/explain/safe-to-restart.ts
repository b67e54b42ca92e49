/**
 * Finds the data nodes that may restart, alone or together, while every shard keeps an active
 * in-sync copy. Callers must repeat the check before each restart, because nothing is reserved. The
 * load of the remaining nodes is not considered.
 */
import { counted } from "../../../common/base/counted.js";
import { sortedStrings } from "../../../common/base/sorted.js";
import { type IndexRecord, type ShardRecord, type Tombstone } from "../../../common/model/model.js";
import { activePrimary } from "../../state/indices/shard-copies.js";
import { type ClusterView, shardKey } from "../view/cluster-view.js";
import type { LeaderStats } from "../view/leader-stats.js";
import { addToList } from "../view/intent-index.js";
import { addTo } from "../view/loads.js";
import {
  activeCopies,
  completeHolders,
  type LastCopy,
  type LastCopyFacts,
  lostWithout,
  type Outage,
} from "./last-copies.js";
import { limits } from "../limits.js";
import { assert, assertDefined } from "../../../common/base/assert.js";
import type { Steps } from "../../../common/base/steps.js";

/** A shard that would have no active in-sync copy, or that has none now. */
export interface ShardAtRisk {
  readonly indexName: string;
  readonly shard: number;
  readonly why:
    /** `last_in_sync_copy`: the other copies are not started, or their nodes are not reliable. */
    "last_in_sync_copy" | "no_replicas" | "already_down";
}

export interface NodeRestart {
  readonly nodeId: string;
  readonly isSafe: boolean;
  readonly why: string;
  /** The first few shards at risk, sorted by index name. */
  readonly shardsAtRisk: readonly ShardAtRisk[];
  readonly shardsAtRiskCount: number;
  /** Set if any shard at risk has replicas. */
  readonly hasReplicatedRisk?: true | undefined;
  /** A node that is still opening its copy of a shard at risk. */
  readonly openingNodeId?: string | undefined;
  /** Time until Go coordination nodes reach all replicas that would replace its primaries. */
  readonly waitMs?: number;
}

export interface RestartAdvice {
  /** Sorted IDs of nodes that may restart at the same time: the largest such set that was found. */
  readonly together: readonly string[];
  /** True if it is certain that there is no larger set. */
  readonly isLargest: boolean;
  /** All candidates, sorted by node ID. */
  readonly nodes: readonly NodeRestart[];
  /** The first few shards without an active copy, sorted by index name. */
  readonly alreadyDown: readonly ShardAtRisk[];
  readonly alreadyDownCount: number;
  /** A node that is opening the copy of a shard without an active copy. */
  readonly openingNodeId?: string | undefined;
}

/**
 * Checks which `candidates` (by default, all data nodes) can restart safely, alone and together. A
 * copy counts only if its node is reliable: healthy or degraded, and with its shards reported. A
 * copy that its node still opens does not count. A node whose restart an operator has announced
 * (the intent `restart`) is reliable only if it is a candidate. A deleted index never makes a restart
 * unsafe, because its files stay. A node is also unsafe while its restart could promote a replica
 * that Go coordination nodes do not reach yet. Other work can run between the steps, each of which
 * checks one index.
 */
export function* checkRestartInSteps(
  view: ClusterView,
  leaderStats: LeaderStats,
  candidates?: readonly string[],
): Steps<RestartAdvice> {
  const candidateIds = sortedStrings(
    new Set(candidates ?? view.dataNodes.map((node) => node.nodeId)),
  );
  const check = new RestartCheck(view, leaderStats, candidateIds);
  const { indices, tombstones } = view.state;
  for (const index of indices.sortedValues()) {
    check.add(index);
    yield;
  }
  for (const tombstone of tombstones.values()) {
    check.addDeleted(tombstone);
    yield;
  }
  return check.advice();
}

interface Risks {
  readonly first: ShardAtRisk[];
  count: number;
  hasReplicatedRisk?: true;
  openingNodeId?: string | undefined;
}

interface Wait {
  readonly nodeId: string;
  readonly waitMs: number;
}

/**
 * Candidates that together have all reliable copies of a shard, so they must not all restart.
 * `holders` contains their positions in the list of candidates.
 */
interface Group {
  readonly holders: readonly number[];
  readonly indexName: string;
  readonly shard: number;
}

class RestartCheck {
  readonly #candidates: readonly string[];
  readonly #positions: ReadonlyMap<string, number>;
  readonly #facts: LastCopyFacts;
  readonly #outage: Outage;
  readonly #known: ReadonlySet<string>;
  readonly #risks: readonly Risks[];
  readonly #copies: Uint32Array;
  /** Number of shards of deleted indices that no other node can restore, by node ID. */
  readonly #deletedCounts = new Map<string, number>();
  /** Nodes that Go coordination nodes do not reach yet, by their IDs. */
  readonly #unreached = new Map<string, Wait>();
  /** By node ID: the longest wait for a replica of one of its primaries. */
  readonly #waits = new Map<string, Wait>();
  readonly #down: Risks = { first: [], count: 0 };
  readonly #groups = new Map<string, Group>();

  constructor(view: ClusterView, leaderStats: LeaderStats, candidateIds: readonly string[]) {
    this.#candidates = candidateIds;
    this.#facts = { view, leaderStats };
    this.#positions = new Map(candidateIds.map((nodeId, position) => [nodeId, position]));
    this.#risks = candidateIds.map(() => ({ first: [], count: 0 }));
    this.#copies = new Uint32Array(candidateIds.length);
    const nodes = view.dataNodes;
    this.#known = new Set(nodes.map((node) => node.nodeId));
    for (const { nodeId } of nodes) {
      const waitMs = leaderStats.primaryWaitMs?.(nodeId) ?? 0;
      if (waitMs > 0) this.#unreached.set(nodeId, { nodeId, waitMs });
    }
    const reliable = nodes.filter(
      ({ nodeId, status }) =>
        (status === "healthy" || status === "degraded") &&
        leaderStats.isReady(nodeId) &&
        (this.#positions.has(nodeId) ||
          !view.intentsOf(nodeId).some((intent) => intent.kind === "restart")),
    );
    const reliableIds = new Set(reliable.map((node) => node.nodeId));
    const isReliable = (nodeId: string): boolean => reliableIds.has(nodeId);
    this.#outage = { nodeIds: new Set(candidateIds), isReliable, isRestart: true };
  }

  add(index: IndexRecord): void {
    for (const shard of index.shards) {
      if (this.#unreached.size > 0) this.#noteWaits(shard);
      const usable = activeCopies(shard);
      if (usable.length === 0) {
        addRisk(this.#down, { indexName: index.name, shard: shard.number, why: "already_down" });
        this.#down.openingNodeId ??= this.#openingNode(index, shard, completeHolders(shard));
      }
      for (const { nodeId } of usable) {
        const position = this.#positions.get(nodeId);
        if (position !== undefined) this.#copies[position] = (this.#copies[position] ?? 0) + 1;
      }
    }
    for (const lost of lostWithout(this.#facts, this.#outage, index)) {
      for (const nodeIds of lost.nodeSets) if (nodeIds.length > 1) this.#noteGroup(lost, nodeIds);
      for (const nodeId of soleHolders(lost)) this.#noteRisk(index, lost.shard, nodeId);
    }
  }

  addDeleted(tombstone: Tombstone): void {
    for (const nodeId of lostWithout(this.#facts, this.#outage, tombstone).flatMap(soleHolders)) {
      addTo(this.#deletedCounts, nodeId, 1);
    }
  }

  /** A recovering replica counts too, because it can start before the restart. */
  #noteWaits(shard: ShardRecord): void {
    const primary = activePrimary(shard);
    if (primary === undefined) return;
    for (const copy of shard.copies) {
      if (copy === primary || copy.state === "UNASSIGNED") continue;
      const wait = this.#unreached.get(copy.nodeId);
      if (wait === undefined || wait.waitMs <= (this.#waits.get(primary.nodeId)?.waitMs ?? 0))
        continue;
      this.#waits.set(primary.nodeId, wait);
    }
  }

  #noteGroup({ indexName, shard }: LastCopy, nodeIds: readonly string[]): void {
    const holders = nodeIds.map((id) => this.#positions.get(id) ?? -1).sort((a, b) => a - b);
    const name = holders.join();
    if (!this.#groups.has(name)) this.#groups.set(name, { holders, indexName, shard });
  }

  #noteRisk(index: IndexRecord, number: number, nodeId: string): void {
    const risks = at(this.#risks, this.#positions.get(nodeId) ?? -1);
    const why = index.settings.numberOfReplicas === 0 ? "no_replicas" : "last_in_sync_copy";
    addRisk(risks, { indexName: index.name, shard: number, why });
    if (why !== "no_replicas") risks.hasReplicatedRisk = true;
    const shard = at(index.shards, number);
    const usable = activeCopies(shard);
    if (usable.length < 2) return;
    risks.openingNodeId ??= this.#openingNode(
      index,
      shard,
      usable.map((copy) => copy.nodeId),
    );
  }

  #openingNode(index: IndexRecord, shard: ShardRecord, nodeIds: string[]): string | undefined {
    const key = shardKey(index.name, shard.number);
    return nodeIds.find((nodeId) => this.#facts.leaderStats.isOpening?.(nodeId, key) === true);
  }

  advice(): RestartAdvice {
    const restarts = this.#candidates.map((nodeId, position) => this.#restartOf(nodeId, position));
    // Renumbers the candidates that are safe alone from 0, for the search in `largestSet`.
    const members = restarts.flatMap(({ isSafe }, position) => (isSafe ? [position] : []));
    const numbers = new Map(members.map((position, number) => [position, number]));
    const groups = [...this.#groups.values()]
      .filter(({ holders }) => holders.every((position) => numbers.has(position)))
      .map(({ holders }) => holders.map((position) => numbers.get(position) ?? 0));
    const found = largestSet(members.length, groups);
    const together = new Set(found.members.map((number) => members[number] ?? -1));
    const conflicts = this.#conflictsWith(together);
    return {
      together: [...together].map((position) => this.#candidates[position] ?? ""),
      isLargest: found.isLargest,
      nodes: restarts.map((restart, position) => {
        if (!restart.isSafe) return restart;
        const why = conflicts.get(position) ?? restart.why;
        return { ...restart, why: why + deletedNote(this.#deletedCounts.get(restart.nodeId) ?? 0) };
      }),
      alreadyDown: this.#down.first,
      alreadyDownCount: this.#down.count,
      openingNodeId: this.#down.openingNodeId,
    };
  }

  /**
   * Returns a message for each candidate that cannot restart with the set `together`, keyed by the
   * candidate's position. The message names a shard that would be down.
   */
  #conflictsWith(together: ReadonlySet<number>): Map<number, string> {
    const conflicts = new Map<number, string>();
    for (const { holders, indexName, shard } of this.#groups.values()) {
      const outside = holders.filter((position) => !together.has(position));
      const [only] = outside;
      if (only === undefined || outside.length > 1 || conflicts.has(only)) continue;
      const others = holders.filter((position) => position !== only);
      const names = others.map((position) => this.#candidates[position] ?? "").join(", ");
      const lost = `[${indexName}][${String(shard)}] would have no active in-sync copy`;
      conflicts.set(only, `safe to restart alone, but not together with ${names}: ${lost}`);
    }
    return conflicts;
  }

  #restartOf(nodeId: string, position: number): NodeRestart {
    const { first, count, ...causes } = this.#risks[position] ?? { first: [], count: 0 };
    const wait = this.#waits.get(nodeId);
    const isSafe = count === 0 && this.#known.has(nodeId) && wait === undefined;
    return {
      nodeId,
      isSafe,
      why: this.#why(nodeId, count, this.#copies[position] ?? 0),
      shardsAtRisk: first,
      shardsAtRiskCount: count,
      ...causes,
      ...(wait && { waitMs: wait.waitMs }),
    };
  }

  #why(nodeId: string, risks: number, held: number): string {
    if (!this.#known.has(nodeId)) return "data node not found";
    if (risks > 0) {
      const shards = counted(risks, "shard has its", "shards have their");
      return `${shards} only active in-sync copy on this node`;
    }
    const wait = this.#waits.get(nodeId);
    if (wait !== undefined) {
      const seconds = String(Math.ceil(wait.waitMs / 1_000));
      return `wait ${seconds} s: ${wait.nodeId} could become primary, and Go coordination nodes may not reach it yet`;
    }
    if (held === 0) return "the node has no active copy";
    return "every shard on this node has an active in-sync copy on another node";
  }
}

/** Returns the nodes that must not restart even alone. */
function soleHolders({ nodeSets }: LastCopy): string[] {
  const found: string[] = [];
  for (const nodeIds of nodeSets) {
    if (nodeIds.length === 1 && !found.includes(at(nodeIds, 0))) found.push(at(nodeIds, 0));
  }
  return found;
}

function deletedNote(shardsCount: number): string {
  if (shardsCount === 0) return "";
  return `; a restore of deleted indices would need ${counted(shardsCount, "shard")} from this node`;
}

function addRisk(risks: Risks, shard: ShardAtRisk): void {
  risks.count += 1;
  if (risks.first.length < limits.listedShardsCountMax) risks.first.push(shard);
}

interface LargestSet {
  readonly members: readonly number[];
  readonly isLargest: boolean;
}

/**
 * Searches for a large set of the members 0 to `count` - 1 that does not contain all members of any
 * group. Each group has at least two members.
 */
export function largestSet(count: number, groups: readonly (readonly number[])[]): LargestSet {
  for (const group of groups) assert(group.length >= 2, "a group has at least two members");
  const members = greedySet(count, groups);
  return { members, isLargest: members.length === boundOf(count, groups) };
}

/**
 * Returns an upper bound for the size of the set. In a clique (members of which each pair is a
 * group), only one member can be in the set. Each group that shares no member with the cliques and
 * groups counted so far lowers the bound by one more.
 */
function boundOf(count: number, groups: readonly (readonly number[])[]): number {
  const partners = Array.from({ length: count }, () => new Set<number>());
  for (const [a = 0, b = 0, third] of groups) {
    if (third !== undefined) continue;
    partners[a]?.add(b);
    partners[b]?.add(a);
  }
  const used = new Set<number>();
  let bound = count;
  for (let member = 0; member < count; member += 1) {
    if (used.has(member)) continue;
    let open = [...at(partners, member)].filter((other) => !used.has(other));
    for (let [next] = open; next !== undefined; [next] = open) {
      used.add(member).add(next);
      bound -= 1;
      const allowed = at(partners, next);
      open = open.filter((other) => allowed.has(other));
    }
  }
  for (const group of groups) {
    if (group.some((member) => used.has(member))) continue;
    for (const member of group) used.add(member);
    bound -= 1;
  }
  return bound;
}

/**
 * First adds the members that are in the fewest groups. Then replaces one member by two others for
 * as long as that is possible.
 */
function greedySet(count: number, groups: readonly (readonly number[])[]): number[] {
  const chosen = new ChosenSet(groups);
  const members = Array.from({ length: count }, (_, member) => member);
  const byGroups = [...members].sort(
    (a, b) => chosen.groupsOf(a).length - chosen.groupsOf(b).length || a - b,
  );
  for (const member of byGroups) if (chosen.mayTake(member)) chosen.take(member);
  let steps = 0;
  for (let improved = true; improved && steps < limits.restartSearchStepsCountMax;) {
    improved = false;
    for (const member of byGroups) {
      if (!chosen.has(member)) continue;
      steps += count;
      if (steps >= limits.restartSearchStepsCountMax) break;
      if (replaceByTwo(chosen, byGroups, member)) improved = true;
    }
  }
  return members.filter((member) => chosen.has(member));
}

function replaceByTwo(chosen: ChosenSet, order: readonly number[], member: number): boolean {
  chosen.drop(member);
  const taken: number[] = [];
  for (const other of order) {
    if (other === member || chosen.has(other) || !chosen.mayTake(other)) continue;
    chosen.take(other);
    taken.push(other);
  }
  if (taken.length >= 2) return true;
  for (const other of taken) chosen.drop(other);
  chosen.take(member);
  return false;
}

class ChosenSet {
  readonly #groups: readonly (readonly number[])[];
  readonly #groupsByMember = new Map<number, number[]>();
  readonly #members = new Set<number>();
  readonly #chosenByGroup: Uint32Array;

  constructor(groups: readonly (readonly number[])[]) {
    this.#groups = groups;
    this.#chosenByGroup = new Uint32Array(groups.length);
    for (const [number, group] of groups.entries()) {
      for (const member of group) addToList(this.#groupsByMember, member, number);
    }
  }

  has(member: number): boolean {
    return this.#members.has(member);
  }

  groupsOf(member: number): readonly number[] {
    return this.#groupsByMember.get(member) ?? [];
  }

  mayTake(member: number): boolean {
    return this.groupsOf(member).every(
      (group) => (this.#chosenByGroup[group] ?? 0) + 1 < at(this.#groups, group).length,
    );
  }

  take(member: number): void {
    assert(!this.#members.has(member), "a member is added once");
    this.#members.add(member);
    for (const group of this.groupsOf(member)) {
      this.#chosenByGroup[group] = (this.#chosenByGroup[group] ?? 0) + 1;
    }
  }

  drop(member: number): void {
    assert(this.#members.delete(member), "the member to drop is in the set");
    for (const group of this.groupsOf(member)) {
      this.#chosenByGroup[group] = (this.#chosenByGroup[group] ?? 0) - 1;
    }
  }
}

function at<T>(list: readonly T[], position: number): T {
  return assertDefined(list[position], "positions are within the list");
}
