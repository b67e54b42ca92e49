/**
 * Commands that set and clear an intent: an operator's request to drain, exclude, restart or
 * replace a node. An intent stays when its node unregisters, because a node that is drained or
 * restarted can be offline for a while.
 */
import { boolean, natural, string } from "../../../common/model/codec.js";
import { inEpoch, type Draft } from "../draft.js";
import { limits } from "../../../common/model/limits.js";
import {
  intentKey,
  intentKindCodec,
  type NodeIntent,
  type NodeIntentKind,
} from "../../../common/model/model.js";
import { done, rejected, rejection, type CommandResult, type Rejection } from "../outcome.js";
import { invalid, naturalProblem, nodeIdProblem, textProblem } from "../validation.js";
import type { CommandTable } from "./definition.js";

/** Sets an intent, or replaces the node's intent of the same kind. */
export interface NodeIntentSet extends Pick<
  NodeIntent,
  "nodeId" | "replacementId" | "owner" | "reason" | "expiresAtMs"
> {
  readonly kind: "node.intent";
  readonly intent: NodeIntentKind;
}

export interface NodeIntentClear {
  readonly kind: "node.intentClear";
  readonly nodeId: string;
  readonly intent: NodeIntentKind;
  /** If true, an intent that has not expired is kept, as the leader's cleanup requires. */
  readonly onlyExpired: boolean;
  /**
   * Epoch (term) of the proposing leader, or 0 for an operator's command, valid under any leader.
   */
  readonly epoch: number;
}

/**
 * Records the shard copies and bytes on a node when an intent begins, as the baseline for measuring
 * the progress of the intent.
 */
export interface NodeIntentNoted {
  readonly kind: "node.intentNoted";
  readonly epoch: number;
  readonly nodeId: string;
  readonly intent: NodeIntentKind;
  readonly copies: number;
  readonly bytes: number;
}

export const nodeIntentCommands: CommandTable<NodeIntentSet | NodeIntentClear | NodeIntentNoted> = {
  "node.intent": {
    codec: {
      nodeId: string,
      intent: intentKindCodec,
      replacementId: string,
      owner: string,
      reason: string,
      expiresAtMs: natural,
    },
    validate: (command) =>
      nodeIdProblem(command.nodeId) ??
      replacementProblem(command) ??
      textProblem("owner", command.owner, limits.ownerLengthMax) ??
      textProblem("reason", command.reason, limits.reasonLengthMax) ??
      naturalProblem("expiry", command.expiresAtMs),
    apply: setIntent,
  },
  "node.intentClear": {
    codec: { nodeId: string, intent: intentKindCodec, onlyExpired: boolean, epoch: natural },
    validate: ({ nodeId, epoch }) => nodeIdProblem(nodeId) ?? naturalProblem("epoch", epoch),
    apply: inEpoch(clearIntent),
  },
  "node.intentNoted": {
    codec: {
      epoch: natural,
      nodeId: string,
      intent: intentKindCodec,
      copies: natural,
      bytes: natural,
    },
    validate: ({ nodeId, epoch, copies, bytes }) =>
      nodeIdProblem(nodeId) ??
      naturalProblem("epoch", epoch) ??
      naturalProblem("copies", copies) ??
      naturalProblem("bytes", bytes),
    apply: inEpoch(recordBaseline),
  },
};

function replacementProblem(command: NodeIntentSet): Rejection | undefined {
  const { intent, nodeId, replacementId } = command;
  if (intent !== "replace") {
    if (replacementId === "") return undefined;
    return invalid("replacement", `is only for [replace]; leave it out of [${intent}]`);
  }
  const problem = nodeIdProblem(replacementId);
  if (problem !== undefined) return invalid("replacement", `has a bad id: ${problem.message}`);
  if (replacementId !== nodeId) return undefined;
  return invalid("replacement", `is node [${nodeId}] itself; name another node`);
}

/**
 * If the same intent is set again, only the owner, the reason and the expiry change. In a new
 * intent, `copiesAtStart` and `bytesAtStart` are -1 until the command `node.intentNoted` sets them.
 */
function setIntent(draft: Draft, command: NodeIntentSet): CommandResult {
  const { nowMs } = draft.context;
  const { nodeId, intent: kind, replacementId, owner, reason, expiresAtMs } = command;
  const key = intentKey(kind, nodeId);
  const known = draft.before.intents.get(key);
  const why =
    expiryProblem(command, nowMs) ??
    leavingReplacementProblem(draft, command) ??
    (known === undefined ? intentLimitProblem(draft) : undefined);
  if (why !== undefined) return rejected(why);
  const isSame =
    known !== undefined && !hasExpired(known, nowMs) && known.replacementId === replacementId;
  const { sinceMs, copiesAtStart, bytesAtStart } = isSame
    ? known
    : { sinceMs: nowMs, copiesAtStart: -1, bytesAtStart: -1 };
  const start = { sinceMs, expiresAtMs, copiesAtStart, bytesAtStart };
  const intent: NodeIntent = { nodeId, kind, replacementId, owner, reason, ...start };
  if (!isSame || !hasSameDetails(known, intent)) draft.setIntent(key, intent);
  return done();
}

function clearIntent(draft: Draft, command: NodeIntentClear): CommandResult {
  const key = intentKey(command.intent, command.nodeId);
  const known = draft.before.intents.get(key);
  if (known === undefined) return done();
  if (command.onlyExpired && !hasExpired(known, draft.context.nowMs)) return done();
  draft.setIntent(key, undefined);
  return done();
}

function recordBaseline(draft: Draft, command: NodeIntentNoted): CommandResult {
  const key = intentKey(command.intent, command.nodeId);
  const known = draft.before.intents.get(key);
  if (known === undefined || known.copiesAtStart >= 0) return done();
  draft.setIntent(key, { ...known, copiesAtStart: command.copies, bytesAtStart: command.bytes });
  return done();
}

function hasExpired(intent: NodeIntent, nowMs: number): boolean {
  return intent.expiresAtMs !== 0 && intent.expiresAtMs <= nowMs;
}

function hasSameDetails(a: NodeIntent, b: NodeIntent): boolean {
  return a.owner === b.owner && a.reason === b.reason && a.expiresAtMs === b.expiresAtMs;
}

function expiryProblem(command: NodeIntentSet, nowMs: number): Rejection | undefined {
  const { expiresAtMs, nodeId } = command;
  if (expiresAtMs === 0 || expiresAtMs > nowMs) return undefined;
  const text = `the expiry of the intent for node [${nodeId}] is in the past; give a later one, or none`;
  return rejection("invalid_argument", text, { nodeId, expiresAtMs, nowMs });
}

function leavingReplacementProblem(draft: Draft, command: NodeIntentSet): Rejection | undefined {
  const { replacementId, nodeId } = command;
  if (replacementId === "") return undefined;
  for (const kind of ["drain", "replace"] as const) {
    const other = draft.before.intents.get(intentKey(kind, replacementId));
    if (other === undefined || hasExpired(other, draft.context.nowMs)) continue;
    const text =
      `node [${replacementId}] cannot replace node [${nodeId}]: it has intent [${kind}] itself; ` +
      `clear that first, or name another node`;
    return rejection("wrong_state", text, { nodeId, replacementId, intent: kind });
  }
  return undefined;
}

function intentLimitProblem(draft: Draft): Rejection | undefined {
  const { size } = draft.before.intents;
  if (size < limits.intentsCountMax) return undefined;
  const text = `the cluster has ${String(size)} node intents, the maximum; clear one first`;
  return rejection("limit_exceeded", text, { limit: limits.intentsCountMax });
}
