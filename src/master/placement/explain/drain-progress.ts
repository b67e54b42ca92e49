/**
 * Reports the progress of a drain, which moves all shard copies off a node: the copies that are
 * moving, waiting or stuck. A copy is stuck if no node could take it even if all running recoveries
 * had ended.
 */
import { compareStrings } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import { isRunning } from "../../state/nodes/absence.js";
import { primaryOf, type CopyRole, type NodeIntent } from "../../../common/model/model.js";
import { type Advice, adviseInSteps } from "./advice.js";
import {
  type CopyQuestion,
  type DeciderCode,
  type Decision,
  type NodeQuestion,
  type CopyRef,
  newScope,
  questionsOf,
} from "../rules/decision.js";
import { type ClusterView, shardKey } from "../view/cluster-view.js";
import { isEmptying } from "../rules/node-selection.js";
import { activeCopies, type LastCopy, lostWithout } from "./last-copies.js";
import { decideNode, isOn } from "../rules/decider.js";
import { reasonOf } from "../rules/rule-table.js";
import type { LeaderStats } from "../view/leader-stats.js";
import { limits } from "../limits.js";
import { addTo } from "../view/loads.js";
import { clearer } from "../assignment/placement.js";

export interface DrainRate {
  readonly copiesPerSecond: number;
  /** 0 if unknown. */
  readonly bytesPerSecond: number;
}

export interface LeavingCopy extends CopyRef {
  readonly role: CopyRole;
  /** 0 if unknown. */
  readonly bytes: number;
  /** Number of active in-sync copies on other nodes. Copies with the fewest leave first. */
  readonly otherCopies: number;
}

export interface StuckCopy extends LeavingCopy {
  readonly decision: Decision;
  readonly advice: Advice;
}

export interface DrainProgress {
  readonly nodeId: string;
  /** Copies on the node, including those that are leaving. */
  readonly copiesLeft: number;
  /** Unknown sizes count as 0. */
  readonly bytesLeft: number;
  /** Number of copies on the node when the drain started, or -1 if it was not recorded. */
  readonly copiesAtStart: number;
  /** Fraction (0 to 1) of the bytes that have left or, if sizes are unknown, of the copies. */
  readonly fractionDone: number;
  readonly movingNow: number;
  /** Number of copies that can move but have not started to, by reason. */
  readonly waiting: Readonly<Partial<Record<DeciderCode, number>>>;
  readonly waitingCount: number;
  /** The first few stuck copies, those with the fewest other copies first. */
  readonly stuck: readonly StuckCopy[];
  readonly stuckCount: number;
  /** Copies that may be waiting or stuck, because the check reached its limit of work. */
  readonly uncheckedCount: number;
  /** Undefined if the speed is unknown or a copy is stuck. */
  readonly etaSeconds: number | undefined;
  /**
   * Last complete copies that cannot move: unassigned and dangling ones, and those of deleted
   * indices.
   */
  readonly lastCopies: readonly LastCopy[];
  /** True if nothing is lost when the node is destroyed. */
  readonly isEmpty: boolean;
  /** The next copies to leave, those with the fewest other copies first. */
  readonly riskOrder: readonly LeavingCopy[];
}

/**
 * Returns the progress of the drain that an operator requested with `intent`, for the copies that
 * are on the node when the generator starts. Other work can run between the steps, each of which
 * checks at most one copy, using its shard record from the start and the current nodes.
 */
export function* checkDrainInSteps(
  view: ClusterView,
  leaderStats: LeaderStats,
  intent: NodeIntent,
  rate?: DrainRate,
): Steps<DrainProgress> {
  const { nodeId, copiesAtStart } = intent;
  const left = copiesOn(view, leaderStats, nodeId);
  const bytesLeft = left.reduce((sum, { leaving }) => sum + leaving.bytes, 0);
  const check = new DrainCheck();
  const lastCopies = immovableCopies({ view, leaderStats }, nodeId);
  for (const held of left) {
    yield* check.checkCopy(held);
    yield;
  }
  const sizes = { copiesLeft: left.length + lastCopies.length, bytesLeft };
  return {
    nodeId,
    ...sizes,
    copiesAtStart,
    fractionDone: fractionDone(intent, sizes),
    movingNow: check.movingNow,
    waiting: Object.fromEntries(check.waiting),
    waitingCount: check.waitingCount,
    stuck: check.stuck,
    stuckCount: check.stuckCount,
    uncheckedCount: check.uncheckedCount,
    etaSeconds: check.stuckCount + lastCopies.length > 0 ? undefined : etaSeconds(sizes, rate),
    lastCopies,
    // The first report of a node can show files that the state does not know.
    isEmpty: sizes.copiesLeft === 0 && leaderStats.awaitsReport?.(nodeId) !== true,
    riskOrder: left.slice(0, limits.listedShardsCountMax).map(({ leaving }) => leaving),
  };
}

/** Returns the last complete copies on a node that are not among its assigned copies. */
export function immovableCopies(
  facts: { readonly view: ClusterView; readonly leaderStats: LeaderStats },
  nodeId: string,
): LastCopy[] {
  const { view, leaderStats } = facts;
  // A node that has not reported its shards may have returned with an empty disk.
  const isReliable = (id: string): boolean => staysInCluster(view, id) && leaderStats.isReady(id);
  const { held } = view.load(nodeId);
  return lostWithout(facts, { nodeIds: new Set([nodeId]), isReliable }).filter(
    ({ indexName, shard, isDeleted, isDangling = false }) =>
      isDeleted || isDangling || !held.has(shardKey(indexName, shard)),
  );
}

/** The operator may already have destroyed a node that is down or drained. */
function staysInCluster(view: ClusterView, nodeId: string): boolean {
  return isRunning(view.state, nodeId) && !view.intentsOf(nodeId).some(isEmptying);
}

interface CopyOnNode {
  readonly question: CopyQuestion;
  readonly leaving: LeavingCopy;
}

function copiesOn(view: ClusterView, leaderStats: LeaderStats, nodeId: string): CopyOnNode[] {
  const scope = newScope(view, leaderStats);
  const held: CopyOnNode[] = [];
  for (const key of view.load(nodeId).held) {
    const question = questionsOf(scope, key).find(({ copy }) => isOn(copy, nodeId));
    if (question !== undefined) held.push({ question, leaving: leavingOf(question) });
  }
  return held.sort((a, b) => compareRisk(a.leaving, b.leaving));
}

class DrainCheck {
  readonly waiting: Map<DeciderCode, number> = new Map<DeciderCode, number>();
  readonly stuck: StuckCopy[] = [];
  movingNow = 0;
  waitingCount = 0;
  stuckCount = 0;
  uncheckedCount = 0;
  #checksCount = 0;

  *checkCopy({ question, leaving }: CopyOnNode): Steps<void> {
    const { view, leaderStats, copy, shard } = question;
    if (copy.state === "RELOCATING") {
      this.movingNow += 1;
      return;
    }
    if (this.#checksCount >= limits.drainJudgementsCountMax) {
      this.uncheckedCount += 1;
      return;
    }
    if (copy.state === "INITIALIZING" || primaryOf(shard)?.state === "INITIALIZING") {
      this.#wait("shard_not_active");
      return;
    }
    const best = this.#bestDecision(question);
    if (best.verdict !== "no") {
      this.#wait(best.code);
      return;
    }
    this.stuckCount += 1;
    if (this.stuck.length >= limits.listedShardsCountMax) return;
    const advice = yield* adviseInSteps(view, leaderStats, leaving);
    // The copy may have left since the first step.
    if (advice !== undefined) this.stuck.push({ ...leaving, decision: best, advice });
  }

  #wait(code: DeciderCode): void {
    this.waitingCount += 1;
    addTo(this.waiting, code, 1);
  }

  /**
   * Returns the most favorable decision of the placement rules among all possible targets. A `no`
   * whose reason will soon end counts as `throttle` (yes, but later).
   */
  #bestDecision(question: CopyQuestion): Decision {
    const { nodeId } = question.copy;
    const replacement = question.view.intentsOf(nodeId).find(({ kind }) => kind === "replace");
    let best: Decision = replacement === undefined ? noOtherNode : noReplacement(replacement);
    const initial = best;
    for (const node of question.view.dataNodes) {
      if (node.nodeId === nodeId) continue;
      if (replacement !== undefined && node.nodeId !== replacement.replacementId) continue;
      this.#checksCount += 1;
      const nodeQuestion: NodeQuestion = { ...question, node };
      const decision = decideNode(nodeQuestion);
      if (decision.verdict === "yes" || decision.verdict === "not_preferred") return decision;
      if (decision.verdict === "throttle") best = decision;
      else if (
        best.verdict === "no" &&
        reasonOf(decision.code).isTemporary?.(nodeQuestion, decision) === true
      ) {
        best = { ...decision, verdict: "throttle" };
      } else if (best.verdict === "no") {
        best = best === initial ? decision : clearer(best, decision);
      }
    }
    return best;
  }
}

const noOtherNode: Decision = {
  verdict: "no",
  code: "node_status",
  text: "there is no other data node",
};

function noReplacement({ replacementId }: NodeIntent): Decision {
  const text = `the replacement ${replacementId} is not registered`;
  return { verdict: "no", code: "node_replace", text };
}

function leavingOf({ index, shard, copy, key, leaderStats }: CopyQuestion): LeavingCopy {
  const others = activeCopies(shard).filter((other) => other.slot !== copy.slot);
  const { slot, role } = copy;
  return {
    indexName: index.name,
    shard: shard.number,
    slot,
    role,
    bytes: leaderStats.shardBytes(key),
    otherCopies: others.length,
  };
}

/**
 * If two shards have equally many other copies, the larger shard comes first, because it takes
 * longer to move.
 */
function compareRisk(a: LeavingCopy, b: LeavingCopy): number {
  return (
    a.otherCopies - b.otherCopies ||
    b.bytes - a.bytes ||
    compareStrings(a.indexName, b.indexName) ||
    a.shard - b.shard
  );
}

interface Sizes {
  readonly copiesLeft: number;
  readonly bytesLeft: number;
}

function fractionDone(intent: NodeIntent, { copiesLeft, bytesLeft }: Sizes): number {
  if (copiesLeft === 0) return 1;
  const isByBytes = intent.bytesAtStart > 0 && bytesLeft > 0;
  const [atStart, left] = isByBytes
    ? [intent.bytesAtStart, bytesLeft]
    : [intent.copiesAtStart, copiesLeft];
  if (atStart <= 0) return 0;
  return Math.max(0, 1 - left / atStart);
}

function etaSeconds(
  { copiesLeft, bytesLeft }: Sizes,
  rate: DrainRate | undefined,
): number | undefined {
  if (copiesLeft === 0) return 0;
  if (rate === undefined) return undefined;
  if (rate.bytesPerSecond > 0 && bytesLeft > 0) return bytesLeft / rate.bytesPerSecond;
  return rate.copiesPerSecond > 0 ? copiesLeft / rate.copiesPerSecond : undefined;
}
