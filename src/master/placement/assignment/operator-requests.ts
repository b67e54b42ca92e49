/**
 * Checks operator requests: manual commands of operators about single copies, such as those of the
 * API call `Reroute`. Converts them into assignments, which the caller proposes to the Raft log.
 * Requests may override preferences and delays, but not rules that protect data. {@link
 * planPlacement} serves the API call `AllocateShard`, which, unlike a request, names a copy by its
 * role and may leave the choice of the node to the master.
 */
import { counted } from "../../../common/base/counted.js";
import {
  activePrimary,
  copyInSlot,
  versionedRefOf,
  shardRefOf,
} from "../../state/indices/shard-copies.js";
import { type ClusterView, shardKey } from "../view/cluster-view.js";
import { allAnswers, decideCopy, decideNode, isOn } from "../rules/decider.js";
import { decidePrimaryOn } from "../rules/coordination.js";
import {
  type Answer,
  type CopyQuestion,
  type DeciderCode,
  type Decision,
  newScope,
  type RuleScope,
  yes,
} from "../rules/decision.js";
import { reasonOf } from "../rules/rule-table.js";
import type { LeaderStats } from "../view/leader-stats.js";
import type { Assignment } from "../../state/commands/shard-assign.js";
import {
  isRelocationTarget,
  primaryOf,
  type ShardCopy,
  type ShardRecord,
} from "../../../common/model/model.js";
import { bestOf } from "./placement.js";
import { knownTermField, nodesWithRemainingCopy } from "../view/remaining-copies.js";
import { firstSourceOf } from "../../../common/model/restore-origin.js";

export type OperatorRequest = {
  readonly indexName: string;
  readonly shard: number;
} & (
  | { readonly kind: "move"; readonly fromNode: string; readonly toNode: string }
  | { readonly kind: "cancel"; readonly nodeId: string }
  | { readonly kind: "allocateReplica"; readonly nodeId: string }
  | {
      readonly kind: "stalePrimary" | "emptyPrimary";
      readonly nodeId: string;
      readonly acceptDataLoss: boolean;
      /**
       * True if the copies in use are replaced by a dangling copy: one that the node has, but that
       * the shard's record does not list.
       */
      readonly replacesActive: boolean;
    }
  /** If `nodeId` is empty, any suitable replica becomes the primary. */
  | { readonly kind: "swapPrimary"; readonly nodeId: string }
);

export interface RequestResult {
  readonly request: OperatorRequest;
  /** Undefined if the request is rejected. */
  readonly assignment: Assignment | undefined;
  /** Reason for the rejection or, for an accepted request, a warning or an empty string. */
  readonly text: string;
  /** Decision of each placement rule about the target node, or empty if none was checked. */
  readonly answers: readonly Answer[];
  readonly fromNode: string;
  readonly toNode: string;
}

interface RequestContext extends Omit<CopyQuestion, "copy"> {
  readonly request: OperatorRequest;
}

/** Checks the requests of one call, counting the copies of its earlier requests as placed. */
export class OperatorRequestChecker {
  readonly #scope: RuleScope;
  readonly #newId: () => string;
  readonly #usedShardKeys = new Set<string>();

  constructor(view: ClusterView, leaderStats: LeaderStats, newId: () => string) {
    this.#scope = newScope(view, leaderStats);
    this.#newId = newId;
  }

  check(request: OperatorRequest): RequestResult {
    const { indexName, shard: number } = request;
    const index = this.#scope.view.state.indices.get(indexName);
    if (index === undefined) return refused(request, `index not found: ${indexName}`);
    const shard = index.shards[number];
    if (shard === undefined) {
      const count = counted(index.shards.length, "shard");
      return refused(request, `index ${indexName} has no shard ${String(number)}, only ${count}`);
    }
    const key = shardKey(indexName, number);
    if (this.#usedShardKeys.has(key)) {
      return refused(
        request,
        "another order in this request is for the same shard; send it separately",
      );
    }
    this.#usedShardKeys.add(key);
    return this.#check({ ...this.#scope, request, index, shard, key });
  }

  #check(context: RequestContext): RequestResult {
    const { request } = context;
    switch (request.kind) {
      case "move":
        return this.#move(context, request);
      case "cancel":
        return cancel(context, request.nodeId);
      case "allocateReplica":
        return this.#allocateReplica(context, request);
      case "stalePrimary":
      case "emptyPrimary":
        return this.#allocatePrimary(context, request);
      case "swapPrimary":
        return swapPrimary(context, request.nodeId);
    }
  }

  #move(
    context: RequestContext,
    request: Extract<OperatorRequest, { kind: "move" }>,
  ): RequestResult {
    const { view, loads, shard, index, key } = context;
    const { fromNode, toNode } = request;
    const copy = shard.copies.find((one) => isOn(one, fromNode));
    if (copy === undefined) return refused(request, `no copy of the shard is on node ${fromNode}`);
    if (copy.state !== "STARTED") {
      const text = `the copy on node ${fromNode} is ${copy.state}; only a started one can be moved`;
      return refused(request, text);
    }
    const node = view.state.nodes.get(toNode);
    if (node === undefined) return refused(request, unknownNode(toNode));
    const question = { ...context, copy, node };
    const answers = allAnswers(question);
    const decision = decideNode(question);
    if (decision.verdict === "no") return refused(request, decision.text, answers);
    const primary = copy.role === "primary";
    loads.move({ nodeId: fromNode, indexName: index.name, key, primary }, toNode);
    const allocationId = this.#newId();
    const move = { slot: copy.slot, nodeId: toNode, allocationId };
    return {
      ...accepted(request, { ...versionedRefOf(context), action: "relocate", ...move }, decision),
      answers,
      fromNode,
      toNode,
    };
  }

  #allocateReplica(
    context: RequestContext,
    request: Extract<OperatorRequest, { kind: "allocateReplica" }>,
  ): RequestResult {
    const { view, loads, shard, index, key } = context;
    const { nodeId } = request;
    const copy = shard.copies.find((one) => one.role === "replica" && one.state === "UNASSIGNED");
    if (copy === undefined) return refused(request, "no replica of the shard is unassigned");
    const node = view.state.nodes.get(nodeId);
    if (node === undefined) return refused(request, unknownNode(nodeId));
    const question = { ...context, copy };
    const copyDecision = decideCopy(question);
    const onNode = { ...question, node };
    const answers = allAnswers(onNode);
    if (copyDecision.verdict === "no" && reasonOf(copyDecision.code).kind !== "delay") {
      return refused(request, copyDecision.text, answers);
    }
    const decision = decideNode(onNode);
    if (decision.verdict === "no") return refused(request, decision.text, answers);
    loads.place({ nodeId, indexName: index.name, key, primary: false, empty: false });
    const target = { slot: copy.slot, nodeId, allocationId: this.#newId() };
    const assignment = { ...versionedRefOf(context), action: "assign" as const, ...target };
    const result = accepted(request, { ...assignment, source: "peer" }, decision);
    return { ...result, answers, toNode: nodeId };
  }

  #allocatePrimary(
    context: RequestContext,
    request: Extract<OperatorRequest, { kind: "stalePrimary" | "emptyPrimary" }>,
  ): RequestResult {
    const { view, loads, shard, index, key } = context;
    const { kind, acceptDataLoss, replacesActive } = request;
    const nodeId = request.nodeId || nodesWithRemainingCopy(context)[0];
    if (nodeId === undefined)
      return refused(request, "no running node has a usable copy of the shard");
    const copy = primaryOf(shard);
    if (copy === undefined) return refused(request, "the primary is not unassigned: it is gone");
    const problem = replacementProblem(
      copy,
      { ...request, nodeId },
      this.#isDangling(context, nodeId),
    );
    if (problem !== undefined) return refused(request, problem);
    if (!acceptDataLoss) {
      const text =
        "this discards documents that exist only on the lost copies; " +
        "if none of these copies can return, set accept_data_loss";
      return refused(request, text);
    }
    const node = view.state.nodes.get(nodeId);
    if (node === undefined) return refused(request, unknownNode(nodeId));
    const answers = allAnswers({ ...context, copy, node });
    const rejection = mandatoryRejection(answers, kind);
    if (rejection !== undefined) return refused(request, rejection.text, answers);
    const lack = kind === "stalePrimary" ? filesProblem(context, nodeId) : undefined;
    if (lack !== undefined) return refused(request, lack, answers);
    loads.place({ nodeId, indexName: index.name, key, primary: true, empty: true });
    const target = { slot: copy.slot, nodeId, allocationId: this.#newId(), acceptDataLoss };
    const assignment = { ...versionedRefOf(context), ...target, ...knownTermField(context) };
    const result = accepted(
      request,
      replacesActive
        ? { ...assignment, action: "stalePrimary", replacesActive }
        : { ...assignment, action: kind },
    );
    return { ...result, answers, text: overrideWarning(answers), toNode: nodeId };
  }

  #isDangling({ view, index, shard }: RequestContext, nodeId: string): boolean {
    const dangling = view.state.nodes.get(nodeId)?.dangling ?? [];
    return dangling.some((one) => one.indexUuid === index.uuid && one.shard === shard.number);
  }
}

/** Without the files, the node would reject the order after the command has succeeded. */
function filesProblem(context: RequestContext, nodeId: string): string | undefined {
  const { view, leaderStats, index, shard } = context;
  const hasFiles = (id: string): boolean | undefined =>
    leaderStats.hasFiles?.(id, shardRefOf(index, shard));
  if (!shard.everStarted || hasFiles(nodeId) !== false) return undefined;
  const running = view.dataNodes.map((node) => node.nodeId).filter((id) => hasFiles(id) === true);
  const away = [...shard.copies, ...shard.superseded]
    .map((copy) => copy.nodeId)
    .filter((id) => id !== "" && hasFiles(id) === undefined);
  return [
    `node ${nodeId} has no files of the shard`,
    running.length === 0 ? "no running node has any" : `they are on ${running.join(", ")}`,
    ...(away.length === 0 ? [] : [`start ${[...new Set(away)].join(" or ")}, which had them`]),
  ].join("; ");
}

/**
 * If a request for a lost primary overrides another rule, the allocator may move the copy later.
 */
function mandatoryRejection(
  answers: readonly Answer[],
  kind: "stalePrimary" | "emptyPrimary",
): Decision | undefined {
  const isMandatory = (code: DeciderCode): boolean =>
    // Old files on the node block an empty primary, but not a stale primary, which uses them.
    reasonOf(code).kind === "mandatory" || (kind === "emptyPrimary" && code === "stale_files");
  return answers.find(({ decision }) => decision.verdict !== "yes" && isMandatory(decision.code))
    ?.decision;
}

function overrideWarning(answers: readonly Answer[]): string {
  const texts = answers
    .filter(({ decision }) => decision.verdict === "no" && decision.code !== "no_valid_copy")
    .map(({ decision }) => decision.text);
  return texts.length === 0 ? "" : `overrides these rules: ${texts.join("; ")}`;
}

/** Cancels the recovery on a node. For a move, `nodeId` can be the source or the target. */
function cancel(context: RequestContext, nodeId: string): RequestResult {
  const { request, shard } = context;
  const copy = shard.copies.find((one) => isOn(one, nodeId));
  if (copy === undefined) return refused(request, `no copy of the shard is on node ${nodeId}`);
  if (copy.state === "STARTED") {
    return refused(request, `the copy on node ${nodeId} is started, so there is nothing to cancel`);
  }
  const slot = copy.state === "RELOCATING" ? copy.targetSlot : copy.slot;
  const target = copyInSlot(shard, slot);
  const result = accepted(request, { ...versionedRefOf(context), action: "cancel", slot });
  return { ...result, fromNode: target?.nodeId ?? nodeId };
}

function swapPrimary(context: RequestContext, nodeId: string): RequestResult {
  const { request, shard, leaderStats } = context;
  const primary = activePrimary(shard);
  if (primary === undefined) return refused(request, "the shard has no active primary");
  const candidates = shard.copies.filter(
    (one) =>
      one.role === "replica" &&
      one.state === "STARTED" &&
      shard.inSync.includes(one.allocationId) &&
      (nodeId === "" || one.nodeId === nodeId),
  );
  const copy =
    candidates.find((one) => decidePrimaryOn(leaderStats, one.nodeId) === yes) ?? candidates[0];
  if (copy === undefined) {
    const where = nodeId === "" ? "" : ` on node ${nodeId}`;
    return refused(request, `the shard has no started in-sync replica${where}`);
  }
  const result = accepted(
    request,
    { ...versionedRefOf(context), action: "swapPrimary", slot: copy.slot },
    decidePrimaryOn(leaderStats, copy.nodeId),
  );
  return { ...result, fromNode: primary.nodeId, toNode: copy.nodeId };
}

function refused(
  request: OperatorRequest,
  text: string,
  answers: readonly Answer[] = [],
): RequestResult {
  return { request, assignment: undefined, text, answers, fromNode: "", toNode: "" };
}

function accepted(
  request: OperatorRequest,
  assignment: Assignment,
  decision?: Decision,
): RequestResult {
  const text = decision === undefined || decision.verdict === "yes" ? "" : decision.text;
  return { request, assignment, text, answers: [], fromNode: "", toNode: "" };
}

function unknownNode(nodeId: string): string {
  return `node not found: ${nodeId}`;
}

export interface PlacementRequest {
  readonly indexName: string;
  readonly shard: number;
  readonly primary: boolean;
  /** If empty, the best node is chosen. */
  readonly preferredNodeId: string;
}

export type PlacementResponse =
  | { readonly kind: "assign"; readonly nodeId: string; readonly assignment: Assignment }
  | { readonly kind: "assigned"; readonly copy: ShardCopy }
  | { readonly kind: "not_found"; readonly text: string }
  | { readonly kind: "refused"; readonly decision: Decision };

/**
 * Assigns an unassigned copy, or moves a started copy to the preferred node. Because an operator
 * requested the copy, the retry limit and all verdicts `throttle`, such as the delays after a
 * failure or the loss of a node, do not block it.
 */
export function planPlacement(
  { view, leaderStats }: Pick<CopyQuestion, "view" | "leaderStats">,
  request: PlacementRequest,
  newId: () => string,
): PlacementResponse {
  const index = view.state.indices.get(request.indexName);
  if (index === undefined) return { kind: "not_found", text: "the index does not exist" };
  const shard = index.shards[request.shard];
  if (shard === undefined) return { kind: "not_found", text: "the shard does not exist" };
  const copy = copyToPlace(shard, request);
  if (copy === undefined) return { kind: "not_found", text: "the shard has no copy of this role" };
  const stays = request.preferredNodeId === "" || copy.nodeId === request.preferredNodeId;
  if (copy.state !== "UNASSIGNED" && (stays || copy.state !== "STARTED")) {
    return { kind: "assigned", copy };
  }
  const key = shardKey(index.name, shard.number);
  const question = { ...newScope(view, leaderStats), key, index, shard, copy };
  return placeOrMove(question, request.preferredNodeId, newId);
}

function copyToPlace(shard: ShardRecord, request: PlacementRequest): ShardCopy | undefined {
  const role = request.primary ? "primary" : "replica";
  const ofRole = shard.copies.filter((copy) => copy.role === role && !isRelocationTarget(copy));
  return (
    ofRole.find((copy) => copy.state === "UNASSIGNED") ??
    ofRole.find((copy) => copy.nodeId === request.preferredNodeId) ??
    ofRole[0]
  );
}

function placeOrMove(
  question: CopyQuestion,
  preferredNodeId: string,
  newId: () => string,
): PlacementResponse {
  const { copy, index, shard, view } = question;
  const copyDecision = decideCopy(question);
  if (copy.state === "UNASSIGNED" && copyDecision.verdict === "no") {
    if (copyDecision.code !== "retry_limit") return { kind: "refused", decision: copyDecision };
  }
  let nodeId = preferredNodeId;
  if (nodeId === "") {
    const found = bestOf(question);
    if (found.kind === "none") return { kind: "refused", decision: found.decision };
    nodeId = found.node.nodeId;
  } else {
    const node = view.state.nodes.get(nodeId);
    if (node === undefined) return { kind: "not_found", text: "the node does not exist" };
    const decision = decideNode({ ...question, node });
    if (decision.verdict === "no") return { kind: "refused", decision };
  }
  const base = {
    ...versionedRefOf({ index, shard }),
    slot: copy.slot,
    nodeId,
    allocationId: newId(),
  };
  if (copy.state === "STARTED") {
    return { kind: "assign", nodeId, assignment: { ...base, action: "relocate" } };
  }
  const source = copy.role === "primary" ? firstSourceOf(index) : "peer";
  return { kind: "assign", nodeId, assignment: { ...base, action: "assign", source } };
}

/** Only a dangling copy can replace a primary that is assigned. */
function replacementProblem(
  copy: ShardCopy,
  {
    kind,
    nodeId,
    replacesActive,
  }: Extract<OperatorRequest, { kind: "stalePrimary" | "emptyPrimary" }>,
  isDangling: boolean,
): string | undefined {
  if (replacesActive && (kind === "emptyPrimary" || !isDangling)) {
    return (
      `only a dangling copy can replace copies in use, and ${nodeId} has none; ` +
      "to list dangling copies: quidditch-admin shard explain"
    );
  }
  if (copy.state === "UNASSIGNED" || replacesActive) return undefined;
  const text = `the primary is not unassigned: it is ${copy.state} on node ${copy.nodeId}`;
  const hint = "; to replace it: quidditch-admin shard allocate-stale-primary --replace-active";
  return isDangling ? `${text}${hint}` : text;
}
