/**
 * Searches for the changes, such as a setting or a new node, that let a copy be placed and that
 * advice.ts recommends to an operator. The candidates come from the rules that reject each node,
 * including a hypothetical new node. If a set of changes is not enough, the search adds changes for
 * the remaining rejections.
 */
import type { Steps } from "../../../common/base/steps.js";
import { isActive } from "../../../common/model/model.js";
import { type Change, changeKey, freeNodeId, suppose } from "./changes.js";
import { allAnswers, copyAnswers, isOn } from "../rules/decider.js";
import type { CopyQuestion, CopyRef, Decision, NodeQuestion } from "../rules/decision.js";
import { limits } from "../limits.js";
import { bestOf } from "../assignment/placement.js";
import { holdersOfInSync, newNodeFor, remediesFor } from "./remedies.js";
import { Simulation } from "./simulation.js";
import { type ClusterView, shardKey } from "../view/cluster-view.js";
import { nextStep } from "./explain.js";
import type { LeaderStats } from "../view/leader-stats.js";
import { nodesWithRemainingCopy } from "../view/remaining-copies.js";
import { nextDecisions } from "../assignment/plan.js";

export interface Fix {
  readonly changes: readonly Change[];
  readonly nodeId: string;
}

/**
 * Returns the smallest set of changes that places the copy and includes the changes in `first`, or
 * undefined if none is found.
 */
export function* findFix(
  trial: Trial,
  question: CopyQuestion,
  first: readonly Change[],
): Steps<Fix | undefined> {
  if (first.length > 0) {
    const outcome = yield* attempt(trial, first);
    if (outcome.isPlaced && (yield* isCertain(trial, first))) {
      return { changes: first, nodeId: outcome.nodeId };
    }
  }
  // Prefers changes that help even if other unassigned copies are placed first. If there are no
  // such changes, searches again without those copies.
  const alone: Trial = { ...trial, rivals: "none" };
  return (
    (yield* new FixSearch(trial, first).run()) ??
    (yield* new FixSearch(alone, first).run()) ??
    (yield* lastResort(alone, question, first))
  );
}

interface Proposal {
  readonly changes: readonly Change[];
  readonly cost: number;
  /** Node on which the changes are meant to allow the copy. */
  readonly nodeId: string;
  readonly extensions: number;
}

/** Effort of each change for an operator, which decides between sets with equally many changes. */
const costs: Readonly<Record<Change["kind"], number>> = {
  retry: 1,
  clear_intent: 2,
  add_labels: 3,
  setting: 4,
  raise_max_shards: 6,
  free_disk: 8,
  return_node: 10,
  resolve_dangling: 11,
  add_node: 12,
  replicas: 100,
  accept_data_loss: 1_000,
};

function costOf(changes: readonly Change[]): number {
  let cost = 0;
  for (const change of changes) cost += costs[change.kind] + settingCost(change);
  return cost;
}

/**
 * Returns the extra cost of changing a setting, which is 0 except for zone awareness (the change
 * disables a rule) and the tier preference (the change moves a whole index).
 */
function settingCost(change: Change): number {
  if (change.kind !== "setting") return 0;
  if (change.key.endsWith("._tier_preference")) return 1.5;
  return change.key.endsWith("awareness.attributes") ? 1 : 0;
}

class FixSearch {
  readonly #trial: Trial;
  readonly #first: readonly Change[];
  readonly #untried: Proposal[] = [];
  readonly #seen = new Set<string>();

  constructor(trial: Trial, first: readonly Change[]) {
    this.#trial = trial;
    this.#first = first;
  }

  *run(): Steps<Fix | undefined> {
    const outcome = yield* attempt(this.#trial, this.#first);
    for (const { nodeId } of outcome.simulation.view.dataNodes) {
      this.#propose(outcome.simulation, { changes: this.#first, cost: 0, nodeId, extensions: 0 });
      yield;
    }
    this.#proposeNewNode(outcome.simulation);
    for (let tries = 0; tries < limits.adviceTrialsCountMax; tries += 1) {
      const proposal = this.#cheapest();
      if (proposal === undefined) return undefined;
      const tried = yield* attempt(this.#trial, proposal.changes);
      if (proposal.extensions < limits.adviceExtensionsCountMax) {
        this.#propose(tried.simulation, proposal);
        this.#proposeAnotherNode(proposal);
      }
      if (tried.isPlaced && (yield* isCertain(this.#trial, proposal.changes))) {
        return { changes: proposal.changes, nodeId: tried.nodeId };
      }
    }
    return undefined;
  }

  /**
   * Queues new proposals, each with the changes of `from` plus one remedy for every rule that still
   * rejects the copy on `from.nodeId`.
   */
  #propose(simulation: Simulation, from: Proposal): void {
    const question = simulation.question(this.#trial.ref);
    const node = simulation.view.state.nodes.get(from.nodeId);
    if (question === undefined || node === undefined) return;
    const nodeQuestion: NodeQuestion = { ...question, node };
    const options: (readonly Change[])[] = [];
    for (const objection of objectionsTo(nodeQuestion) ?? []) {
      const remedies = remediesFor(nodeQuestion, objection);
      if (remedies.length === 0) return;
      options.push(remedies);
    }
    if (options.length === 0) return;
    for (const chosen of combinations(options)) {
      this.#add(withChanges(from.changes, chosen), from);
    }
  }

  /** Queues `from` with one more new node, in case other copies fill the nodes that `from` adds. */
  #proposeAnotherNode(from: Proposal): void {
    const changes = from.changes.map((change): Change =>
      change.kind === "add_node" ? { ...change, count: change.count + 1 } : change,
    );
    this.#add(changes, from);
  }

  #proposeNewNode(simulation: Simulation): void {
    const question = simulation.question(this.#trial.ref);
    if (question === undefined) return;
    const nodeId = freeNodeId(simulation.view.state);
    const changes = withChanges(this.#first, [newNodeFor(question)]);
    this.#add(changes, { changes, cost: 0, nodeId, extensions: 0 });
  }

  #add(changes: readonly Change[], { nodeId, extensions }: Proposal): void {
    const key = changes.map(changeKey).sort().join();
    if (this.#seen.has(key)) return;
    this.#seen.add(key);
    this.#untried.push({ changes, cost: costOf(changes), nodeId, extensions: extensions + 1 });
  }

  #cheapest(): Proposal | undefined {
    let best = 0;
    for (const [position, proposal] of this.#untried.entries()) {
      const other = this.#untried[best];
      if (other !== undefined && isBefore(proposal, other)) best = position;
    }
    return this.#untried.splice(best, 1)[0];
  }
}

function isBefore(a: Proposal, b: Proposal): boolean {
  if (a.changes.length !== b.changes.length) return a.changes.length < b.changes.length;
  return a.cost < b.cost;
}

/**
 * Returns the objections of the rules to this node that will not end without a change. Undefined if
 * no change can help, because the copy is on this node and an operator is draining or replacing the
 * node.
 */
function objectionsTo(question: NodeQuestion): Decision[] | undefined {
  const { copy, node } = question;
  const answers = copy.state === "UNASSIGNED" ? copyAnswers(question) : [];
  const decisions = [...answers, ...allAnswers(question)].map((answer) => answer.decision);
  const blocking = decisions.filter(
    ({ verdict, code }) => verdict === "no" || (verdict === "throttle" && code !== "held_back"),
  );
  const lasting = blocking.filter((decision) => !isTransient(question, decision));
  // The copy must leave this node, so advice to cancel the drain would defeat the operator's goal.
  const isBeingEmptied = lasting.some(
    ({ code }) => code === "node_drain" || code === "node_replace",
  );
  return isOn(copy, node.nodeId) && isBeingEmptied ? undefined : lasting;
}

/**
 * `options` lists the remedies for each rejection. Returns the set that has the first remedy of
 * each list, and all sets that differ from it in one remedy.
 */
function combinations(options: readonly (readonly Change[])[]): Change[][] {
  const firsts = options.map((remedies) => remedies.slice(0, 1));
  const found = [firsts.flat()];
  for (const [position, remedies] of options.entries()) {
    for (const other of remedies.slice(1)) {
      found.push(firsts.flatMap((one, at) => (at === position ? [other] : one)));
    }
  }
  return found;
}

function withChanges(before: readonly Change[], more: readonly Change[]): Change[] {
  const all = new Map(before.map((change) => [subjectOf(change), change]));
  for (const change of more) {
    const known = all.get(subjectOf(change));
    all.set(subjectOf(change), known === undefined ? change : merged(known, change));
  }
  return [...all.values()];
}

function subjectOf(change: Change): string {
  const nodeId = "nodeId" in change ? change.nodeId : "";
  if (change.kind === "add_node") return changeKey({ ...change, count: 0 });
  const what = change.kind === "setting" ? change.key : "intent" in change ? change.intent : "";
  return `${change.kind} ${nodeId} ${what}`;
}

/** Combines two changes of the same thing, where `change` assumes that `known` was applied. */
function merged(known: Change, change: Change): Change {
  if (known.kind === "setting" && change.kind === "setting") return { ...change, from: known.from };
  if (known.kind === "raise_max_shards" && change.kind === "raise_max_shards") {
    return { ...change, from: known.from };
  }
  if (known.kind === "free_disk" && change.kind === "free_disk") {
    return { ...change, bytes: known.bytes + change.bytes };
  }
  if (known.kind === "add_node" && change.kind === "add_node") {
    return { ...change, count: known.count + change.count };
  }
  return change;
}

/** Proposes to remove a replica or, if the data of a primary cannot return, to accept its loss. */
function* lastResort(
  trial: Trial,
  question: CopyQuestion,
  first: readonly Change[],
): Steps<Fix | undefined> {
  const changes =
    question.copy.role === "replica" ? fewerReplicas(question) : dataLossOptions(question);
  for (const more of changes) {
    const all = [...first, ...more];
    const tried = yield* attempt(trial, all);
    if (tried.isPlaced) return { changes: all, nodeId: tried.nodeId };
  }
  return undefined;
}

function fewerReplicas({ copy, index }: CopyQuestion): readonly (readonly Change[])[] {
  const from = index.settings.numberOfReplicas;
  if (copy.state !== "UNASSIGNED" || from === 0) return [];
  return [[{ kind: "replicas", from, to: from - 1 }]];
}

/**
 * Proposes data loss only if no node with a complete copy can return. An older copy is better than
 * an empty one.
 */
function dataLossOptions(question: CopyQuestion): readonly (readonly Change[])[] {
  const { copy, shard, view } = question;
  if (copy.state !== "UNASSIGNED" || !shard.everStarted) return [];
  if (holdersOfInSync(question).length > 0 || shard.copies.some(isActive)) return [];
  const { slot } = copy;
  const losses = nodesWithRemainingCopy(question).map((nodeId): Change[] => [
    { kind: "accept_data_loss", action: "stalePrimary", nodeId, slot },
  ]);
  const best = bestOf(question);
  if (best.kind === "place") {
    const { nodeId } = best.node;
    losses.push([{ kind: "accept_data_loss", action: "emptyPrimary", nodeId, slot }]);
  }
  const nodeId = freeNodeId(view.state);
  const added = newNodeFor(question);
  losses.push([added, { kind: "accept_data_loss", action: "emptyPrimary", nodeId, slot }]);
  return losses;
}

/** Input of a simulation: the actual cluster, and in `ref` the copy that must be placed. */
export interface Trial {
  readonly view: ClusterView;
  readonly leaderStats: LeaderStats;
  readonly ref: CopyRef;
  /**
   * Other unassigned copies may need the same capacity, so the simulation places them before, among
   * or after the copies of this shard. With `none`, it ignores them.
   */
  readonly rivals: "before" | "among" | "after" | "none";
}

export interface Outcome {
  readonly simulation: Simulation;
  /** Also true if the copy was removed, or only waits for something that ends without a change. */
  readonly isPlaced: boolean;
  /** Empty if the node is unknown, or if the copy was removed. */
  readonly nodeId: string;
  /** Reason for waiting, or undefined if the copy does not wait or a change was rejected. */
  readonly why: Decision | undefined;
}

/**
 * Makes the changes in a simulation, completes the running recoveries, and runs the allocator. The
 * view may change between the steps, but this does not affect a running simulation.
 */
export function* attempt(trial: Trial, changes: readonly Change[]): Steps<Outcome> {
  yield;
  const simulation = new Simulation(trial.view, trial.leaderStats);
  for (const change of changes) {
    if (suppose(simulation, change, trial.ref)) continue;
    return { simulation, isPlaced: false, nodeId: "", why: undefined };
  }
  yield* finishRecoveries(simulation);
  yield* runAllocator(simulation, trial);
  return { simulation, ...outcomeOf(simulation, trial.ref) };
}

/**
 * Returns true if the changes help, no matter in which order the unassigned copies are placed.
 * Another copy could otherwise use the capacity first.
 */
export function* isCertain(trial: Trial, changes: readonly Change[]): Steps<boolean> {
  const orders = trial.rivals === "none" ? noRivals : anyOrder;
  for (const rivals of orders) {
    const { isPlaced } = yield* attempt({ ...trial, rivals }, changes);
    if (!isPlaced) return false;
  }
  return true;
}

const noRivals: readonly Trial["rivals"][] = ["none"];
const anyOrder: readonly Trial["rivals"][] = ["before", "among", "after", "none"];

/**
 * Returns true if the copy only waits for running recoveries, or for requests of the previous
 * leader to expire (`held_back`).
 */
function isTransient(question: CopyQuestion, decision: Decision): boolean {
  if (decision.verdict !== "throttle") return false;
  if (decision.code === "held_back") return true;
  if (decision.code !== "throttled") return false;
  const { view, loads } = question;
  if (loads.recoveries() > 0) return true;
  return view.dataNodes.some((node) => loads.initialPrimaries(node.nodeId) > 0);
}

function outcomeOf(
  simulation: Simulation,
  ref: CopyRef,
): Pick<Outcome, "isPlaced" | "nodeId" | "why"> {
  const question = simulation.question(ref);
  if (question === undefined) return { isPlaced: true, nodeId: "", why: undefined };
  const step = nextStep(question);
  switch (step.kind) {
    case "resume":
    case "place":
    case "move":
    case "under_way":
      return { isPlaced: true, nodeId: step.nodeId, why: undefined };
    case "stay":
      return { isPlaced: true, nodeId: question.copy.nodeId, why: undefined };
    case "wait":
      return { isPlaced: isTransient(question, step.why), nodeId: "", why: step.why };
  }
}

/** Completes the running recoveries, up to a limit, which frees their recovery slots. */
function* finishRecoveries(simulation: Simulation): Steps<void> {
  let count = 0;
  for (const { nodeId } of simulation.view.dataNodes) {
    for (const key of [...simulation.view.load(nodeId).incoming]) {
      count += 1;
      if (count > limits.supposedRecoveriesCountMax) return;
      simulation.startAll(key);
      yield;
    }
  }
}

/**
 * Runs the allocator until it has no decisions, because another copy may use the new capacity.
 * Considers only some of the other unassigned shards.
 */
function* runAllocator(simulation: Simulation, trial: Trial): Steps<void> {
  const { view, leaderStats } = simulation;
  const ownKey = shardKey(trial.ref.indexName, trial.ref.shard);
  simulation.startAll(ownKey);
  // The allocator checks equally urgent shards in the order of the `include` calls.
  if (trial.rivals === "after") view.include(ownKey);
  let rivalsLeft = trial.rivals === "none" ? 0 : limits.supposedRivalsCountMax;
  for (const key of trial.view.unassigned) {
    if (rivalsLeft === 0) break;
    rivalsLeft -= 1;
    simulation.startAll(key);
    if (key !== ownKey || trial.rivals === "among") view.include(key);
  }
  if (trial.rivals === "before") view.pending.forget(ownKey);
  if (trial.rivals !== "among" || !view.unassigned.has(ownKey)) view.include(ownKey);
  const newId = (): string => simulation.freshId();
  yield;
  for (let round = 0; round < limits.supposedPlansCountMax; round += 1) {
    const { batches, more } = nextDecisions(view, { leaderStats, newId });
    if (batches.length === 0 && !more) return;
    yield;
    for (const { assignments } of batches) {
      for (const assignment of assignments) {
        simulation.assign(assignment);
        simulation.startAll(shardKey(assignment.indexName, assignment.shard));
        yield;
      }
    }
  }
}
