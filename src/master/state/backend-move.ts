/**
 * The move of a cluster between its two backends, as a pure function of the state and
 * an event. The state records the request, the cancellation and the deadline, so they survive a new
 * leader and a restart. The source is the backend that the cluster leaves.
 *
 *     source      phase       event    next phase
 *     ----------  ----------  -------  ----------------------------------------------------
 *     raft        (none)      request  copying
 *     raft        copying     close    closed
 *     raft        copying     cancel   cancelled
 *     raft        copying     refuse   refused: the log on the API cannot be replaced
 *     raft        refused     dismiss  (none): the operator has received the reason
 *     raft        closed      cancel   cancelling: the leader must fence the log on the API
 *     raft        finished    cancel   cancelling, only if the operator accepts data loss
 *     raft        cancelling  reopen   cancelled
 *     kubernetes  (none)      request  closed
 *     kubernetes  closed      cancel   cancelled
 *     kubernetes  closed      expire   cancelled: no Raft master took over in time
 *     both        closed, cancelling   finish: finished
 *
 * The source accepts no changes in the phases `closed`, `cancelling` and `finished`. All events
 * except `request` and `cancel` name their move and have one valid phase. So an entry that commits
 * after its timeout cannot undo a later decision.
 */
import { firstNumberOf } from "../../common/base/unused-numbers.js";
import type { BackendMove } from "../../common/model/backend-move-record.js";
import {
  type ClusterState,
  type Backend,
  backendField,
  backendOf,
} from "../../common/model/model.js";
import { rejection, type Rejection } from "./outcome.js";

export type MoveEvent =
  | { readonly step: "request" }
  | { readonly step: "cancel"; readonly acceptsDataLoss?: boolean | undefined }
  | { readonly step: "close"; readonly id: number }
  | { readonly step: "reopen"; readonly id: number }
  | { readonly step: "expire"; readonly id: number }
  | { readonly step: "finish"; readonly id: number }
  | { readonly step: "dismiss"; readonly id: number }
  | { readonly step: "refuse"; readonly id: number; readonly reason: string };

export type MoveFields = Pick<ClusterState, "home" | "backendMove">;

export interface MoveContext {
  /** Backend of the leader in whose epoch the entry was appended. */
  readonly side: Backend;
  readonly nowMs: number;
  /** Version of the state before the event. */
  readonly version: number;
}

/**
 * Time after a cancellation during which no move starts. Older clients follow a move by repeating
 * the request, and such a repeat must not start a new move.
 */
export const cancelledMoveMs = 5000;

/** ID of a move that release 0.5 or older began. The state has no record of such a move. */
export const unrecordedMoveId = 0;

export const moveCancelledText =
  "the move was cancelled: wait a few seconds before you start another one";

/** Stored in the state, so this text must not change without a new feature version. */
const expiredText =
  "no Raft master has taken over the cluster, so it stays on the Kubernetes API: start the first " +
  "one with --from-kubernetes, wait until it follows the log, and repeat this command";

function otherBackend(backend: Backend): Backend {
  return backend === "raft" ? "kubernetes" : "raft";
}

/** True if the source of the move accepts no changes. */
export function isSourceClosed(move: BackendMove | undefined): boolean {
  return move?.phase === "closed" || move?.phase === "cancelling" || move?.phase === "finished";
}

type PendingMove = BackendMove & { readonly phase: "copying" | "closed" | "cancelling" };

/** True until the move has finished or was cancelled. */
export function isPending(move: BackendMove | undefined): move is PendingMove {
  return move?.phase === "copying" || move?.phase === "closed" || move?.phase === "cancelling";
}

/** The last move away from `source`, or undefined if there was none since the cluster arrived. */
export function moveFrom(state: MoveFields, source: Backend): BackendMove | undefined {
  const to = otherBackend(source);
  const recorded = state.backendMove?.to === to ? state.backendMove : undefined;
  const isClosed = backendOf(state) === to;
  if (isClosed === isSourceClosed(recorded)) return recorded;
  return isClosed ? { id: unrecordedMoveId, to, phase: "closed", atMs: 0 } : undefined;
}

/** Returns the fields after the event, which are `state` itself if nothing changes. */
export function afterMoveEvent(
  state: MoveFields,
  event: MoveEvent,
  context: MoveContext,
): MoveFields | Rejection {
  if (event.step === "request") return afterRequest(state, context);
  if (event.step === "cancel") return afterCancel(state, event, context);
  const move = state.backendMove;
  if (move?.id !== event.id || !phasesBefore[event.step].includes(move.phase)) {
    return rejection("version_conflict", `the move has changed before its step "${event.step}"`);
  }
  const atMs = context.nowMs;
  const { id, to } = move;
  switch (event.step) {
    case "close":
      return withMove({ id, to, atMs, phase: "closed" });
    case "reopen":
      return withMove({ id, to, atMs, phase: "cancelled" });
    case "expire":
      return withMove({ id, to, atMs, phase: "cancelled", reason: expiredText });
    case "refuse":
      return withMove({ id, to, atMs, phase: "refused", reason: event.reason });
    case "dismiss":
      return settledAt(otherBackend(to));
    case "finish":
      return withMove({ id, to, atMs, phase: "finished" });
  }
}

type NamedStep = Extract<MoveEvent, { readonly id: number }>["step"];

const phasesBefore: Readonly<Record<NamedStep, readonly BackendMove["phase"][]>> = {
  close: ["copying"],
  refuse: ["copying"],
  dismiss: ["refused"],
  reopen: ["cancelling"],
  expire: ["closed"],
  finish: ["closed", "cancelling"],
};

function afterRequest(
  state: MoveFields,
  { side, nowMs, version }: MoveContext,
): MoveFields | Rejection {
  const move = moveFrom(state, side);
  if (move?.phase === "copying" || isSourceClosed(move)) return state;
  if (move?.phase === "cancelled" && nowMs < move.atMs + cancelledMoveMs) {
    return rejection("wrong_state", move.reason ?? moveCancelledText);
  }
  // A Raft master copies the log on the API before the request, so there is nothing to wait for.
  const phase = side === "raft" ? "copying" : "closed";
  return withMove({ id: version + 1, to: otherBackend(side), phase, atMs: nowMs });
}

function afterCancel(
  state: MoveFields,
  { acceptsDataLoss = false }: { readonly acceptsDataLoss?: boolean | undefined },
  { side, nowMs: atMs }: MoveContext,
): MoveFields {
  const move = moveFrom(state, side);
  if (move === undefined) return state;
  // If the Kubernetes side is lost, the disks of the Raft masters have the only copy.
  const returnsToRaft = move.phase === "finished" && side === "raft" && acceptsDataLoss;
  if (!isPending(move) && !returnsToRaft) return state;
  const { id, to } = move;
  // A takeover would have been appended to the same log, so this entry proves that there was none.
  if (move.phase === "copying" || side === "kubernetes") {
    return withMove({ id, to, atMs, phase: "cancelled" });
  }
  const isRepeat =
    move.phase === "cancelling" && (move.acceptsDataLoss === true || !acceptsDataLoss);
  if (isRepeat) return state;
  return withMove({
    id,
    to,
    atMs,
    phase: "cancelling",
    ...(acceptsDataLoss && { acceptsDataLoss }),
  });
}

function withMove(move: BackendMove): MoveFields {
  return {
    ...backendField(isSourceClosed(move) ? move.to : otherBackend(move.to)),
    backendMove: move,
  };
}

/**
 * Number of versions that a cluster skips when it returns to Raft and accepts data loss. So clients
 * take no new version for a known one, and each log of the lost side is obsolete
 * (kubernetes/log/raft-mark.ts).
 */
export function lostVersionsCount({ version, nowMs }: Omit<MoveContext, "side">): number {
  return firstNumberOf({ highestKnown: version, wallMs: nowMs, random: 0 }) - version;
}

/** A revival of closed Raft masters cancels their move, even if the other side has lost its log. */
export function revivedFields(state: MoveFields): Partial<MoveFields> {
  const move = moveFrom(state, "raft");
  if (move === undefined || move.id === unrecordedMoveId || !isSourceClosed(move)) return {};
  return withMove({ ...move, phase: "cancelling", acceptsDataLoss: true });
}

/** Fields of a state that runs on `backend` and is not moving, as after a rewrite or a restore. */
export function settledAt(backend: Backend): Required<MoveFields> {
  return { ...backendField(backend), backendMove: undefined };
}

/** Fields of the state with which a Raft leader fences the log on the API to cancel `move`. */
export function fencedFields(move: BackendMove): MoveFields {
  return move.id === unrecordedMoveId
    ? settledAt("raft")
    : withMove({ ...move, phase: "cancelled" });
}
