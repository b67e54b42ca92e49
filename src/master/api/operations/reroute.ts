/**
 * Handlers of Reroute and RetryFailed, with which operators move, allocate or retry single shard
 * copies. Each command of a Reroute request becomes an `OperatorRequest`, and all of them are
 * proposed together as one state machine command, `shard.assign`.
 */
import {
  OperatorRequestChecker,
  type RequestResult,
  type OperatorRequest,
} from "../../placement/assignment/operator-requests.js";
import { counted } from "../../../common/base/counted.js";
import { invalidField, MasterError } from "../../../common/base/errors.js";
import { dryRun } from "../../state/commands.js";
import { limits } from "../../../common/model/limits.js";
import type { ShardAssign } from "../../state/commands/shard-assign.js";
import type { ClusterState, ShardRecord, ShardRef } from "../../../common/model/model.js";
import { shardRefOf } from "../../state/indices/shard-copies.js";
import type { RerouteAnswer__Output as RerouteAnswer } from "../../../common/generated/quidditch/master/RerouteAnswer.js";
import type { RerouteCommand__Output } from "../../../common/generated/quidditch/master/RerouteCommand.js";
import type { HandlerRequest, ResponseOf } from "../../../common/net/protocol/methods.js";
import {
  operatorTextLengthMax,
  rerouteCommandsMax,
  retryShardsPerCommandMax,
  shardsPerRequestMax,
} from "../limits.js";
import { requireShard, type ShardName, toDecision } from "./allocation-convert.js";
import type { AllocationDeps } from "./allocation-deps.js";
import type { CallContext } from "../call-context.js";
import { writeOptions } from "./indices.js";
import type { AtLeader } from "./leader-calls.js";
import { requireCount, requireText } from "./convert.js";
import { Slicer } from "../slicer.js";
import { forcedPrimaryWarnings } from "./forced-primary-warnings.js";

/** Executes the commands only if all are accepted and this is not a dry run. */
export async function reroute(
  request: HandlerRequest<"Reroute">,
  { context, leader }: AtLeader,
  deps: AllocationDeps,
): Promise<ResponseOf<"Reroute">> {
  const operatorRequests = toOperatorRequests(request.commands);
  const checker = new OperatorRequestChecker(leader.view, leader.leaderStats, deps.newId);
  const checked = operatorRequests.map((operatorRequest) => checker.check(operatorRequest));
  const command = commandOf(checked, request);
  const outcomes = dryRunOutcomes(checked, command, leader.view.state, deps);
  const isAccepted = outcomes.every((outcome) => outcome.ok);
  const { nowMs } = leader.leaderStats;
  const warnings = await forcedPrimaryWarnings(checked, leader.view.state, deps);
  const answersOf = (results: readonly Outcome[]): RerouteAnswer[] =>
    checked.map((one, position) => {
      const losses = warnings.get(one) ?? [];
      return answerOf(one, results[position], { nowMs, losses });
    });
  if (request.dry_run || !isAccepted) {
    return {
      answers: answersOf(outcomes),
      is_accepted: isAccepted,
      dry_run: request.dry_run,
      cluster_version: leader.view.state.version,
    };
  }
  const { version, items } = await deps.writer.write(command, writeOptions(context));
  const logFields = {
    reason: command.reason,
    orders: operatorRequests.length,
    origin: context.origin,
  };
  deps.log.info({ event: "copies-ordered", ...logFields }, "manual reroute accepted");
  return {
    answers: answersOf(items),
    is_accepted: items.every((item) => item.ok),
    dry_run: false,
    cluster_version: version,
  };
}

/** Retries failed copies immediately: those of the named shards or, without names, all. */
export async function retryFailed(
  request: HandlerRequest<"RetryFailed">,
  context: CallContext,
  deps: AllocationDeps,
): Promise<ResponseOf<"RetryFailed">> {
  if (request.shards.length > shardsPerRequestMax) {
    const text = `shards has ${counted(request.shards.length, "entry", "entries")}, the limit is`;
    throw new MasterError("invalid_argument", `${text} ${String(shardsPerRequestMax)}`);
  }
  const { state } = await deps.reader.read("linearizable", context);
  const failed =
    request.shards.length === 0
      ? await allFailed(state, deps)
      : request.shards.flatMap(({ index_name: indexName, shard_id: shard }) => {
          const found = requireShard(state.indices, { indexName, shard });
          return hasFailed(found.shard) ? [shardRefOf(found.index, found.shard)] : [];
        });
  let version = state.version;
  for (let from = 0; from < failed.length; from += retryShardsPerCommandMax) {
    const shards = failed.slice(from, from + retryShardsPerCommandMax);
    ({ version } = await deps.writer.write({ kind: "shard.retry", shards }, writeOptions(context)));
  }
  const logFields = { shards: failed.length, origin: context.origin };
  deps.log.info({ event: "failed-copies-retried", ...logFields }, "retrying failed shard copies");
  return { shards_count: failed.length, cluster_version: version };
}

/**
 * Applies `command` to a copy of the state, and returns one outcome for each request. A request
 * that the placement rules have rejected is not part of `command`, and its outcome is that
 * rejection.
 */
function dryRunOutcomes(
  checked: readonly RequestResult[],
  command: ShardAssign,
  state: ClusterState,
  deps: Pick<AllocationDeps, "newId" | "controlPlane">,
): readonly Outcome[] {
  const nowMs = Math.max(0, Math.round(deps.controlPlane.nowMs()));
  const { epoch } = deps.controlPlane.leader();
  const { result } = dryRun(state, command, { nowMs, uuid: deps.newId(), epoch });
  let position = 0;
  return checked.map((one) => {
    if (one.assignment === undefined) return { ok: false, message: one.text };
    if (!result.ok) return result;
    const item = result.items[position];
    position += 1;
    return item ?? { ok: false, message: "the result of this command is unknown" };
  });
}

type Outcome = { readonly ok: true } | { readonly ok: false; readonly message: string };

function commandOf(
  checked: readonly RequestResult[],
  request: HandlerRequest<"Reroute">,
): ShardAssign {
  const { owner, reason } = request;
  const assignments = checked.flatMap(({ assignment }) => assignment ?? []);
  return operatorCommand(assignments, {
    reason: reason === "" ? manualReason : requireShort(reason, "reason"),
    origin: originOf(owner),
  });
}

export const manualReason = "ordered by hand";

/** Epoch 0 marks a command from an operator, which is valid under any leader. */
export function operatorCommand(
  assignments: ShardAssign["assignments"],
  { reason, origin = originOf(""), plan = "" }: { reason: string; origin?: string; plan?: string },
): ShardAssign {
  return { kind: "shard.assign", epoch: 0, reason, plan, origin, assignments };
}

export function originOf(owner: string): string {
  const origin = owner === "" ? "operator" : `operator ${requireShort(owner, "owner")}`;
  return origin.slice(0, limits.originLengthMax).replace(/\p{Surrogate}$/u, "");
}

function requireShort(text: string, field: string): string {
  if (text.length <= operatorTextLengthMax) return text;
  const most = String(operatorTextLengthMax);
  throw invalidField(field, `${field} is longer than ${most} characters`);
}

function answerOf(
  checked: RequestResult,
  outcome: Outcome | undefined,
  { nowMs, losses }: { readonly nowMs: number; readonly losses: readonly string[] },
): RerouteAnswer {
  const { request, answers, text, fromNode, toNode } = checked;
  const isAccepted = outcome?.ok === true;
  const warned = [...losses, text].filter((part) => part !== "").join("; ");
  const why = outcome === undefined || outcome.ok ? warned : outcome.message;
  return {
    is_accepted: isAccepted,
    text: why,
    decisions: answers.map(({ decider, decision }) => toDecision(decision, nowMs, decider)),
    shard: { index_name: request.indexName, shard_id: request.shard },
    from_node: fromNode,
    to_node: toNode,
  };
}

function toOperatorRequests(commands: readonly RerouteCommand__Output[]): OperatorRequest[] {
  if (commands.length === 0) throw invalidField("commands", "commands is empty");
  if (commands.length > rerouteCommandsMax) {
    const most = String(rerouteCommandsMax);
    const text = `commands has ${counted(commands.length, "entry", "entries")}, the limit is ${most}`;
    throw invalidField("commands", text);
  }
  return commands.map((command, position) => {
    const request = toOperatorRequest(command);
    if (request !== undefined) return request;
    const text = `commands[${String(position)}] is unknown to this release`;
    throw invalidField("commands", text);
  });
}

function toOperatorRequest(command: RerouteCommand__Output): OperatorRequest | undefined {
  const { move, cancel, allocate_replica: replica, swap_primary: swap } = command;
  const { allocate_stale_primary: stale, allocate_empty_primary: empty } = command;
  if (move) {
    const fromNode = requireText(move.from_node, "from_node");
    return {
      kind: "move",
      ...shardOf(move),
      fromNode,
      toNode: requireText(move.to_node, "to_node"),
    };
  }
  if (cancel) return { kind: "cancel", ...shardOf(cancel), nodeId: nodeOf(cancel) };
  if (replica) return { kind: "allocateReplica", ...shardOf(replica), nodeId: nodeOf(replica) };
  if (swap) return { kind: "swapPrimary", ...shardOf(swap), nodeId: swap.node_id };
  const primary = stale ?? empty;
  if (!primary) return undefined;
  return {
    kind: stale ? "stalePrimary" : "emptyPrimary",
    ...shardOf(primary),
    nodeId: stale && !stale.replaces_active ? stale.node_id : nodeOf(primary),
    acceptDataLoss: primary.accept_data_loss,
    replacesActive: primary.replaces_active,
  };
}

function shardOf(named: { readonly index_name: string; readonly shard_id: number }): ShardName {
  return {
    indexName: requireText(named.index_name, "index_name"),
    shard: requireCount(named.shard_id, "shard_id"),
  };
}

function nodeOf(named: { readonly node_id: string }): string {
  return requireText(named.node_id, "node_id");
}

async function allFailed(
  state: ClusterState,
  deps: Pick<AllocationDeps, "clock">,
): Promise<ShardRef[]> {
  const slicer = new Slicer(deps.clock);
  const found: ShardRef[] = [];
  for (const index of state.indices.sortedValues()) {
    for (const shard of index.shards) if (hasFailed(shard)) found.push(shardRefOf(index, shard));
    if (slicer.due()) await slicer.pause();
  }
  return found;
}

function hasFailed(shard: ShardRecord): boolean {
  return shard.copies.some((copy) => copy.state === "UNASSIGNED" && copy.failedAttempts > 0);
}
