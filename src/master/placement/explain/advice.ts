/**
 * Gives the advice of `shard explain`: finds the smallest set of changes that lets a copy be
 * placed, and tests it in a simulation with the rules of the allocator, which assigns copies to
 * nodes. It prefers sets with fewer changes, then those with less effort for the operator. Data
 * loss is the last resort.
 */
import type { Steps } from "../../../common/base/steps.js";
import { attempt, findFix, isCertain, type Outcome, type Trial } from "./fix-search.js";
import { describeChange, type Change } from "./changes.js";
import { shardKey, type ClusterView } from "../view/cluster-view.js";
import {
  newScope,
  questionsOf,
  yes,
  type CopyQuestion,
  type CopyRef,
  type Decision,
} from "../rules/decision.js";
import { decideStay } from "../rules/decider.js";
import { nextStep, type NextStep, type ShardQuery } from "./explain.js";
import type { LeaderStats } from "../view/leader-stats.js";
import { holdersOfInSync } from "./remedies.js";
import { primaryOf, type ShardCopy, type ShardRecord } from "../../../common/model/model.js";
import { isAbsent } from "../../state/nodes/shards-by-node.js";

export type Advice =
  | { readonly kind: "nothing_to_do"; readonly slot: number; readonly text: string }
  /** The allocator will place the copy without a change. */
  | {
      readonly kind: "will_be_assigned";
      readonly slot: number;
      /** Time on the leader's monotonic clock, or undefined if the copy waits for an event. */
      readonly atMs: number | undefined;
      readonly why: Decision;
      readonly text: string;
    }
  /** All these changes together let the copy be placed. */
  | {
      readonly kind: "fix";
      readonly slot: number;
      readonly why: Decision;
      readonly changes: readonly Change[];
      readonly verified: true;
      /** Node that the copy got in the simulation, or empty if it was removed or still waits. */
      readonly nodeId: string;
      readonly text: string;
    }
  | {
      readonly kind: "cannot";
      readonly slot: number;
      readonly why: Decision;
      readonly text: string;
      readonly missingNodes: readonly string[];
    };

/**
 * Returns advice about the copy in the query or, if it names none, about the copy that needs it
 * most: an unassigned primary, then an unassigned replica, then a copy that must leave its node but
 * cannot. Returns undefined if there is no such shard or slot (the number of a copy within its
 * shard).
 */
export function* adviseInSteps(
  view: ClusterView,
  leaderStats: LeaderStats,
  query: ShardQuery,
): Steps<Advice | undefined> {
  const key = shardKey(query.indexName, query.shard);
  const question = copyToAdvise(questionsOf(newScope(view, leaderStats), key), query.slot);
  return question === undefined ? undefined : yield* adviseCopy(question);
}

function copyToAdvise(
  questions: readonly CopyQuestion[],
  slot: number | undefined,
): CopyQuestion | undefined {
  if (slot !== undefined) return questions.find(({ copy }) => copy.slot === slot);
  const primary = questions.find(({ shard, copy }) => copy === primaryOf(shard));
  if (primary?.copy.state === "UNASSIGNED") return primary;
  return (
    questions.find(({ copy }) => copy.state === "UNASSIGNED") ??
    questions.find((one) => one.copy.state === "STARTED" && decideStay(one)?.verdict === "no") ??
    primary
  );
}

function* adviseCopy(question: CopyQuestion): Steps<Advice> {
  const { view, leaderStats, index, shard, copy } = question;
  const { slot } = copy;
  const step = nextStep(question);
  if (step.kind === "stay" || step.kind === "under_way") {
    return { kind: "nothing_to_do", slot, text: nothingToDoText(copy) };
  }
  const ref: CopyRef = { indexName: index.name, shard: shard.number, slot };
  // The simulation places the other unassigned copies (`rivals`) before this one.
  const trial: Trial = { view, leaderStats, ref, rivals: "before" };
  const unchanged = yield* attempt(trial, []);
  const place = unchanged.simulation.view.place(question.key);
  const primary = place === undefined ? undefined : primaryOf(place.shard);
  if (unchanged.isPlaced && (yield* isCertain(trial, []))) {
    return willBeAssigned(question, step, unchanged);
  }
  const why = step.kind === "wait" ? step.why : (unchanged.why ?? yes);
  const forPrimary = yield* changesForPrimary(question, primary);
  if (forPrimary.kind === "cannot") return { ...forPrimary, slot };
  const fix = yield* findFix(trial, question, forPrimary.changes);
  if (fix === undefined) return cannot(question, why);
  const { changes, nodeId } = fix;
  const text = fixText(changes, question);
  return { kind: "fix", slot, why, changes, verified: true, nodeId, text };
}

function nothingToDoText(copy: ShardCopy): string {
  if (copy.state === "STARTED") return `the copy is started on ${copy.nodeId} and may stay there`;
  return `the copy on ${copy.nodeId} is being created or moved`;
}

/** Returns the changes that the primary needs, because a replica cannot be placed without it. */
function* changesForPrimary(
  { copy, view, leaderStats, index, shard }: CopyQuestion,
  primary: ShardCopy | undefined,
): Steps<
  | { readonly kind: "changes"; readonly changes: readonly Change[] }
  | Extract<Advice, { kind: "cannot" }>
> {
  if (copy.role === "primary" || primary?.state !== "UNASSIGNED") {
    return { kind: "changes", changes: [] };
  }
  const query = { indexName: index.name, shard: shard.number, slot: primary.slot };
  const advice = yield* adviseInSteps(view, leaderStats, query);
  if (advice?.kind === "cannot") return advice;
  return { kind: "changes", changes: advice?.kind === "fix" ? advice.changes : [] };
}

function willBeAssigned(question: CopyQuestion, step: NextStep, outcome: Outcome): Advice {
  const why: Decision = step.kind === "wait" ? step.why : yes;
  const where = outcome.nodeId === "" ? "" : ` on ${outcome.nodeId}`;
  const text =
    why.code === "delayed"
      ? `${why.text}; then a new copy is built${where}`
      : step.kind === "wait"
        ? `it will be placed${where} later: ${why.text}`
        : `the next plan places it${where}`;
  return { kind: "will_be_assigned", slot: question.copy.slot, atMs: why.atMs, why, text };
}

function fixText(changes: readonly Change[], { index, shard, copy }: CopyQuestion): string {
  const steps = changes.map((change) => describeChange(change, index.name)).join("; and ");
  const which = `the ${copy.role} in slot ${String(copy.slot)}`;
  const isRemoved = changes.some((change) => change.kind === "replicas");
  const losesData = changes.some((change) => change.kind === "accept_data_loss");
  const check = losesData ? checkBeforeLoss(shard) : "";
  return `${check}${steps}; then ${which} is ${isRemoved ? "no longer needed" : "placed"}`;
}

/**
 * An in-sync copy that counts as missing may still have its files. Its node may have started
 * without its disk, or the disk may hang or be full.
 */
function checkBeforeLoss({ copies, inSync }: ShardRecord): string {
  const missing = copies.flatMap((copy) =>
    copy.state === "UNASSIGNED" && copy.nodeId !== "" && inSync.includes(copy.allocationId)
      ? [copy]
      : [],
  );
  const failed = missing.find((copy) => copy.reason === "copy_missing" && !isAbsent(copy));
  if (failed !== undefined) {
    return (
      `the in-sync copy on ${failed.nodeId} has failed (${failed.detail}): fix the cause. The shard ` +
      `returns when ${failed.nodeId} runs and can open its files. Only if they are lost or damaged, `
    );
  }
  const emptied = missing.find(isAbsent);
  if (emptied === undefined) return "";
  return (
    `${emptied.nodeId} runs without the files of this shard: is its disk mounted, and is its data ` +
    "directory the right one? The shard returns when the node starts with these files. Only if they are lost, "
  );
}

function cannot(question: CopyQuestion, why: Decision): Advice {
  const { copy } = question;
  const missingNodes =
    copy.role === "primary" ? [...new Set(holdersOfInSync(question))].sort() : [];
  const nodes = missingNodes.join(" or ");
  const text =
    missingNodes.length > 0
      ? `${nodes} must return with its files, because it has a complete copy`
      : `no known change helps: ${why.text}`;
  return { kind: "cannot", slot: copy.slot, why, text, missingNodes };
}
