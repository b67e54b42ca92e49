/**
 * Go coordination nodes call only primaries, and find a new or returned data node late. Until then,
 * their searches silently omit its shards. They do not register, so data nodes report their calls.
 * The state machine uses this file, so a changed rule needs a feature version (versions.ts).
 *
 * The leader waits for coordination nodes to find a data node. The state has the time of each wait,
 * and the time of their last call, which the leader updates at most once per hour. So a new leader
 * continues the waits.
 */
import type { ClusterState, NodeRecord } from "../../../common/model/model.js";
import { addressOf } from "./node-attributes.js";
import type { AddressChange } from "../../../common/model/node-facts.js";
import { clusterSettings, settingValue } from "../../../common/model/settings-table.js";
import { isEnabled } from "../versions.js";

export const coordinationTimes = {
  /** A coordination node looks for new node IDs every 30 s. */
  joinDelayMs: 35_000,
  /** gRPC pauses up to 120 s between connection attempts, plus a fifth at random. */
  returnDelayMsMax: 150_000,
  /** Time after the last call for which the cluster counts as having coordination nodes. */
  activeMs: 86_400_000,
  /** The leader records a call only if it is this much later than the recorded one. */
  recordGapMs: 3_600_000,
} as const;

const { joinDelayMs, returnDelayMsMax, activeMs, recordGapMs } = coordinationTimes;

type Basis = Pick<ClusterState, "settings" | "coordinationCallAtMs">;

/** Returns the wall-clock time until which the delays apply, which is 0 if they are off. */
export function delaysEndMs(state: Basis): number {
  const mode = settingValue(state.settings, clusterSettings.coordinationDelays);
  if (mode === "on") return Infinity;
  const { coordinationCallAtMs: callAtMs } = state;
  return mode === "off" || callAtMs === undefined ? 0 : callAtMs + recordGapMs + activeMs;
}

/** Returns the wall-clock time before which no primary should move to the node, or 0. */
export function primariesAllowedAtMs(state: ClusterState, nodeId: string): number {
  const endMs = delaysEndMs(state);
  const node = endMs === 0 ? undefined : state.nodes.get(nodeId);
  if (node === undefined) return 0;
  return Math.min(endMs, node.reachableAtMs ?? node.joinedAtMs + joinDelayMs);
}

/**
 * gRPC multiplies its pause by 1.6 after each failed attempt. With its random part, the current
 * pause is at most 0.9 times the absence. The 10 s cover the time until a loss is detected.
 */
function returnDelayMs(absentMs: number): number {
  return Math.min(Math.max(joinDelayMs, absentMs + 10_000), returnDelayMsMax);
}

type Arrival = Pick<NodeRecord, "reachableAtMs" | "addressChange">;
type Arriving = Pick<
  NodeRecord,
  "nodeId" | "nodeType" | "bindAddr" | "grpcPort" | "processUuid" | "engineKind"
>;

/**
 * Returns the fields for a node that registers or returns from `offline`, given the state before.
 * Only nodes with an engine report calls. So a cluster without them gets no fields, unless the
 * delays are forced on.
 */
export function arrivalOf(state: ClusterState, node: Arriving, nowMs: number): Arrival {
  const isTracked = node.engineKind !== undefined || delaysEndMs(state) > 0;
  if (!isTracked || node.nodeType !== "data" || !isEnabled(state, "coordinationDelays")) return {};
  const known = state.nodes.get(node.nodeId);
  const absence = state.absences.get(node.nodeId);
  const isSameProcess = node.processUuid !== "" && node.processUuid === known?.processUuid;
  const earlierMs =
    known === undefined ? 0 : (known.reachableAtMs ?? known.joinedAtMs + joinDelayMs);
  const absentMs = nowMs - (absence?.sinceMs ?? nowMs);
  const wasAway = !isSameProcess || absence !== undefined;
  const reachableAtMs = Math.max(earlierMs, wasAway ? nowMs + returnDelayMs(absentMs) : 0);
  const addressChange = addressChangeOf(known ?? absence, node, nowMs);
  return { reachableAtMs, ...(addressChange && { addressChange }) };
}

function addressChangeOf(
  before: Pick<NodeRecord, "bindAddr" | "grpcPort" | "addressChange"> | undefined,
  node: Arriving,
  nowMs: number,
): AddressChange | undefined {
  if (before === undefined || before.bindAddr === "") return undefined;
  if (addressOf(before) === addressOf(node)) return before.addressChange;
  const open = isRecent(before.addressChange, nowMs) ? before.addressChange : undefined;
  const from = open?.from ?? addressOf(before);
  return from === addressOf(node) ? undefined : { from, atMs: nowMs };
}

/** A node without a primary gets no calls, so a change also ends after a day. */
export function isRecent(change: AddressChange | undefined, nowMs: number): boolean {
  return change !== undefined && nowMs < change.atMs + activeMs;
}

/** True if a call at this wall-clock time should replace the recorded one. */
export function isLaterCall(
  { coordinationCallAtMs: recordedMs }: Basis,
  callAtMs: number,
): boolean {
  return recordedMs === undefined || callAtMs >= recordedMs + recordGapMs;
}

export function endsAddressChange({ addressChange }: NodeRecord, callAtMs: number): boolean {
  return addressChange !== undefined && callAtMs >= addressChange.atMs;
}
