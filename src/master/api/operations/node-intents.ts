/**
 * Handlers of SetNodeIntent, ClearNodeIntent and ListNodeIntents. An intent is an operator's order
 * to drain, replace, restart or exclude a data node.
 */
import { limits } from "../../placement/limits.js";
import { isEmptying } from "../../placement/rules/node-selection.js";
import {
  type DrainRate,
  type LeavingCopy,
  checkDrainInSteps,
} from "../../placement/explain/drain-progress.js";
import { invalidField, MasterError } from "../../../common/base/errors.js";
import { sortedBy } from "../../../common/base/sorted.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import type { NodeIntentSet } from "../../state/commands/node-intents.js";
import { type ClusterState, intentKey, type NodeIntent } from "../../../common/model/model.js";
import type { DrainProgress__Output as DrainProgress } from "../../../common/generated/quidditch/master/DrainProgress.js";
import type { LeavingCopy__Output as LeavingCopyMessage } from "../../../common/generated/quidditch/master/LeavingCopy.js";
import type { NodeIntentStatus__Output as NodeIntentStatus } from "../../../common/generated/quidditch/master/NodeIntentStatus.js";
import type {
  HandlerRequest,
  HandlerResponse,
  ResponseOf,
} from "../../../common/net/protocol/methods.js";
import { intentsWithProgressMax } from "../limits.js";
import { intentKindOf, toAdvice, toDecision, toIntent } from "./allocation-convert.js";
import type { AllocationDeps } from "./allocation-deps.js";
import type { CallContext } from "../call-context.js";
import { writeOptions } from "./indices.js";
import type { AtLeader, LeaderContext } from "./leader-calls.js";
import { requireCount, requireText } from "./convert.js";
import { Slicer } from "../slicer.js";

/** Runs on the leader, because the expiry of the intent is computed from the leader's clock. */
export async function setNodeIntent(
  request: HandlerRequest<"SetNodeIntent">,
  { context }: AtLeader,
  deps: AllocationDeps,
): Promise<HandlerResponse<"SetNodeIntent">> {
  const command = toCommand(request, deps.controlPlane.nowMs());
  const { version } = await (request.replaces_reason === undefined
    ? deps.writer.write(command, writeOptions(context))
    : writeIfNoConflict(command, { replaces: request.replaces_reason, context }, deps));
  const { nodeId, intent: kind } = command;
  const origin = context.origin;
  const fields = { event: "node-intent-set", nodeId, kind, owner: command.owner, origin };
  deps.log.info({ ...fields, reason: command.reason }, "a node intent was set");
  const { state } = deps.controlPlane.local();
  const intent = state.intents.get(intentKey(kind, nodeId));
  return {
    intent: intent === undefined ? null : toIntent(intent),
    cluster_version: version,
    is_registered: state.nodes.has(nodeId),
  };
}

/** The latest write of `writeIfNoConflict` on each member, for which the next one waits. */
const conditionalWrites = new WeakMap<ControlPlane, Promise<unknown>>();

/**
 * Sets the intent only if the node has no intent of this kind, or if the reason of the existing
 * intent equals `replaces` or the reason in `command`. This condition is not part of the replicated
 * command, because members of older releases would ignore it and compute a different state.
 * Instead, the leader checks it and runs these writes one at a time, and a write fails if the
 * leader has changed since the check.
 */
function writeIfNoConflict(
  command: NodeIntentSet,
  { replaces, context }: { readonly replaces: string; readonly context: CallContext },
  { controlPlane, writer }: AllocationDeps,
): Promise<{ readonly version: number }> {
  const { nodeId, intent: kind } = command;
  const options = { ...writeOptions(context), epoch: controlPlane.leader().epoch };
  const write = (): Promise<{ readonly version: number }> => {
    const known = controlPlane.local().state.intents.get(intentKey(kind, nodeId));
    if (known !== undefined && known.reason !== replaces && known.reason !== command.reason) {
      const text = `node [${nodeId}] has another intent [${kind}], set by [${known.owner}]`;
      throw new MasterError("wrong_state", `${text}; wait until it ends`, { nodeId });
    }
    return writer.write(command, options);
  };
  const written = (conditionalWrites.get(controlPlane) ?? Promise.resolve()).then(write, write);
  conditionalWrites.set(controlPlane, written);
  return written;
}

export async function clearNodeIntent(
  request: HandlerRequest<"ClearNodeIntent">,
  context: CallContext,
  deps: AllocationDeps,
): Promise<HandlerResponse<"ClearNodeIntent">> {
  const nodeId = requireText(request.node_id, "node_id");
  const kind = intentKindOf(request.kind);
  const { state } = await deps.reader.read("linearizable", context);
  const cleared = intentsOf(state, nodeId).filter((one) => kind === undefined || one.kind === kind);
  let { version } = state;
  for (const { kind: intent } of cleared) {
    ({ version } = await deps.writer.write(
      { kind: "node.intentClear", nodeId, intent, onlyExpired: false, epoch: 0 },
      writeOptions(context),
    ));
    const fields = { event: "node-intent-cleared", nodeId, kind: intent, origin: context.origin };
    deps.log.info(fields, "a node intent was removed");
  }
  return { cluster_version: version, cleared: cleared.map(toIntent) };
}

export async function listNodeIntents(
  request: HandlerRequest<"ListNodeIntents">,
  { leader }: Pick<AtLeader, "leader">,
  deps: Pick<AllocationDeps, "clock" | "controlPlane" | "progress">,
): Promise<ResponseOf<"ListNodeIntents">> {
  const { state } = leader.view;
  const nodeId = request.node_id;
  const listed = nodeId === "" ? [...state.intents.values()] : intentsOf(state, nodeId);
  const { epoch } = deps.controlPlane.leader();
  const slicer = new Slicer(deps.clock);
  const intents: NodeIntentStatus[] = [];
  let withProgressCount = 0;
  for (const intent of sortedBy(listed, (one) => `${one.nodeId} ${one.kind}`)) {
    const hasProgress = isEmptying(intent) && withProgressCount < intentsWithProgressMax;
    if (hasProgress) withProgressCount += 1;
    intents.push({
      intent: toIntent(intent),
      is_registered: state.nodes.has(intent.nodeId),
      progress: hasProgress
        ? await deps.progress.get(JSON.stringify([epoch, intent]), () =>
            progressOf(intent, leader, deps),
          )
        : null,
    });
    if (slicer.due()) await slicer.pause();
  }
  return { intents, cluster_version: state.version };
}

function intentsOf(state: ClusterState, nodeId: string): NodeIntent[] {
  return [...state.intents.values()].filter((intent) => intent.nodeId === nodeId);
}

function toCommand(request: HandlerRequest<"SetNodeIntent">, nowMs: number): NodeIntentSet {
  const intent = intentKindOf(request.kind);
  if (intent === undefined) {
    throw invalidField("kind", "kind is required: drain, exclude, restart or replace");
  }
  const expiresInMs = requireCount(request.expires_in_ms, "expires_in_ms");
  if (intent === "restart" && expiresInMs === 0) {
    const text = "a restart requires expires_in_ms, the maximum time that copies wait for the node";
    throw invalidField("expires_in_ms", text);
  }
  const expiresAtMs = expiresInMs === 0 ? 0 : Math.round(nowMs) + expiresInMs;
  return {
    kind: "node.intent",
    nodeId: requireText(request.node_id, "node_id"),
    intent,
    replacementId: request.replacement_id,
    owner: request.owner,
    reason: request.reason,
    expiresAtMs: requireCount(expiresAtMs, "expires_in_ms"),
  };
}

async function progressOf(
  intent: NodeIntent,
  leader: LeaderContext,
  { clock, controlPlane }: Pick<AllocationDeps, "clock" | "controlPlane">,
): Promise<DrainProgress> {
  const { view, leaderStats } = leader;
  const rate = rateOf(intent, leader, controlPlane.nowMs());
  const steps = checkDrainInSteps(view, leaderStats, intent, rate);
  const progress = await new Slicer(clock).runAll(steps);
  return {
    copies_left: progress.copiesLeft,
    bytes_left: progress.bytesLeft,
    ...(progress.copiesAtStart < 0 ? {} : { copies_at_start: progress.copiesAtStart }),
    fraction_done: progress.fractionDone,
    moving_count: progress.movingNow,
    waiting: { ...progress.waiting },
    waiting_count: progress.waitingCount,
    stuck: progress.stuck.map((copy) => ({
      copy: toLeaving(copy),
      decision: toDecision(copy.decision, leaderStats.nowMs),
      advice: toAdvice(copy.advice, copy, leaderStats.nowMs),
    })),
    stuck_count: progress.stuckCount,
    unchecked_count: progress.uncheckedCount,
    ...(progress.etaSeconds === undefined ? {} : { eta_seconds: progress.etaSeconds }),
    is_empty: progress.isEmpty,
    last_copies: progress.lastCopies.slice(0, limits.listedShardsCountMax).map((copy) => ({
      index_name: copy.indexName,
      index_uuid: copy.indexUuid,
      shard_id: copy.shard,
      is_deleted: copy.isDeleted,
      is_outdated: copy.isOutdated,
      is_dangling: copy.isDangling === true,
    })),
    last_copies_count: progress.lastCopies.length,
    next: progress.riskOrder.map(toLeaving),
  };
}

/** Returns the average rate since the intent was set. Undefined if no copy has left yet. */
function rateOf(
  intent: NodeIntent,
  { view, leaderStats }: LeaderContext,
  nowMs: number,
): DrainRate | undefined {
  const { held } = view.load(intent.nodeId);
  const seconds = (nowMs - intent.sinceMs) / 1000;
  const copies = intent.copiesAtStart - held.size;
  if (intent.copiesAtStart < 0 || copies <= 0 || seconds <= 0) return undefined;
  let bytesLeft = 0;
  for (const key of held) bytesLeft += leaderStats.shardBytes(key);
  const bytes = Math.max(0, intent.bytesAtStart - bytesLeft);
  return { copiesPerSecond: copies / seconds, bytesPerSecond: bytes / seconds };
}

function toLeaving(copy: LeavingCopy): LeavingCopyMessage {
  return {
    index_name: copy.indexName,
    shard_id: copy.shard,
    slot: copy.slot,
    is_primary: copy.role === "primary",
    bytes: copy.bytes,
    other_copies_count: copy.otherCopies,
  };
}
