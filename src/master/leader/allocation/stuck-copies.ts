/**
 * Finds copies that are unassigned or must leave their node, but that no node accepts, so that
 * deleted-indices.ts can free space for them. Each call continues the search where the last one
 * stopped.
 */
import { bestOf } from "../../placement/assignment/placement.js";
import { decideCopy, decideStay } from "../../placement/rules/decider.js";
import { type CopyQuestion, newScope, questionsOf } from "../../placement/rules/decision.js";
import { limits } from "../limits.js";
import type { Session } from "../session.js";

export interface StuckCopiesDeps extends Pick<Session, "view" | "leaderStats"> {
  /**
   * True if the planner (the search for a better placement) found no target for a copy that must
   * leave its node.
   */
  readonly hasStuckMoves: () => boolean;
}

export class StuckCopies {
  readonly #deps: StuckCopiesDeps;
  #remainingShardKeys: Iterator<string, undefined> | undefined;

  constructor(deps: StuckCopiesDeps) {
    this.#deps = deps;
  }

  /**
   * Yields at most one stuck copy per checked shard, together with the shard and the cluster data
   * that the placement rules need (a `CopyQuestion`).
   */
  *next(nowMs: number): Generator<CopyQuestion, undefined> {
    const { view } = this.#deps;
    const scope = newScope(view, this.#deps.leaderStats(nowMs));
    this.#remainingShardKeys ??= this.#allKeys();
    for (let checksCount = 0; checksCount < limits.stuckChecksCountMax; checksCount += 1) {
      const { value: key } = this.#remainingShardKeys.next();
      if (key === undefined) {
        this.#remainingShardKeys = undefined;
        break;
      }
      const question = questionsOf(scope, key).find(needsNode);
      if (question === undefined) continue;
      // `bestOf` searches all data nodes for a target, so each node counts as one check.
      checksCount += view.dataNodes.length;
      const found = bestOf(question);
      if (found.kind === "none" && found.decision.verdict === "no") yield question;
    }
  }

  *#allKeys(): Generator<string, undefined> {
    const { view, hasStuckMoves } = this.#deps;
    yield* view.unassigned;
    for (const { nodeId } of view.dataNodes) if (hasStuckMoves()) yield* view.load(nodeId).held;
  }
}

function needsNode(question: CopyQuestion): boolean {
  const { copy } = question;
  if (copy.state === "UNASSIGNED") return decideCopy(question).verdict === "yes";
  return copy.state === "STARTED" && decideStay(question)?.verdict === "no";
}
