/** Lists the operations that have begun and not ended, from the cluster state. */
import { counted } from "../../common/base/counted.js";
import { compareStrings } from "../../common/base/sorted.js";
import type { WaitingMaster } from "../cluster/member.js";
import type { PendingOperation__Output as PendingOperation } from "../../common/generated/quidditch/master/PendingOperation.js";
import { isEmptying } from "../placement/rules/node-selection.js";
import { type ClusterState, intentKey, type NodeIntent } from "../../common/model/model.js";
import { parseRollout, recordPrefix } from "../../common/model/rollout-record.js";
import { isTransientMark } from "../state/settings/transient-settings.js";
import { lastChangeOf } from "../../common/model/settings-history.js";
import { cancelCommand, settingCommand } from "./admin-commands.js";

export type { PendingOperation };

/** The oldest first. `isMoving` is needed because the state of a move's destination does not show its end. */
export function pendingOperations(
  state: ClusterState,
  isMoving: boolean,
  waitingMasters: readonly WaitingMaster[] = [],
): PendingOperation[] {
  return [
    ...rolloutOf(state),
    ...[...state.intents.values()].map((intent) => intentOperation(intent, state)),
    ...expiringSettings(state),
    ...waitingMasters.map(returnOperation),
    ...(isMoving && state.backendMove !== undefined ? [moveOperation(state.backendMove)] : []),
  ].sort((a, b) => a.since_ms - b.since_ms || compareStrings(a.text, b.text));
}

function rolloutOf({ settings }: ClusterState): PendingOperation[] {
  const stored = new Map(Object.entries(settings).filter(([key]) => key.startsWith(recordPrefix)));
  if (stored.size === 0) return [];
  const record = parseRollout(stored);
  const size = record === undefined ? "" : ` of ${counted(record.processes.size, "data node")}`;
  return [
    {
      kind: "rollout",
      subject: "",
      text: `rollout${size}; if its command has ended, run it again to continue`,
      owner: record?.owner ?? "",
      since_ms: record?.startedAtMs ?? 0,
      ends_at_ms: 0,
      cancel_command: "node rollout --cancel",
    },
  ];
}

function intentOperation(intent: NodeIntent, { intents }: ClusterState): PendingOperation {
  const { kind, nodeId, replacementId } = intent;
  const texts = {
    drain: `drain of ${nodeId}`,
    exclude: `exclusion of ${nodeId}`,
    restart: `restart of ${nodeId}`,
    replace: `replacement of ${nodeId} by ${replacementId}`,
  };
  const endsBoth =
    !isEmptying(intent) &&
    intents.has(intentKey("exclude", nodeId)) &&
    intents.has(intentKey("restart", nodeId));
  return {
    kind,
    subject: nodeId,
    text: `${texts[kind]}${endsBoth ? "; the command cancels both its restart and its exclusion" : ""}`,
    owner: intent.owner,
    since_ms: intent.sinceMs,
    ends_at_ms: intent.expiresAtMs,
    cancel_command: cancelCommand(intent),
  };
}

function expiringSettings({ settings, settingsHistory }: ClusterState): PendingOperation[] {
  const { expiries } = settingsHistory;
  const shown = Object.entries(expiries).filter(([key]) => !isTransientMark(key));
  return shown.map(([key, { atMs, value }]) => {
    const change = lastChangeOf(settingsHistory, key);
    return {
      kind: "expiring_setting",
      subject: key,
      text: `${key} is ${settings[key] ?? "unset"}, and returns to ${value ?? "its default"}`,
      owner: change?.owner ?? "",
      since_ms: change?.atMs ?? 0,
      ends_at_ms: atMs,
      cancel_command: settingCommand(key, value),
    };
  });
}

/** No command of `quidditch-admin` cancels it, so the text says how. */
function returnOperation({ nodeId, sinceMs, untilMs = 0 }: WaitingMaster): PendingOperation {
  return {
    kind: "master_return",
    subject: nodeId,
    text: `return of ${nodeId} with an empty disk; to cancel it, run 'systemctl stop quidditch-master' there`,
    owner: nodeId,
    since_ms: sinceMs,
    ends_at_ms: untilMs,
    cancel_command: "",
  };
}

function moveOperation({ to, atMs }: NonNullable<ClusterState["backendMove"]>): PendingOperation {
  return {
    kind: "move",
    subject: to,
    text: `move of the cluster to ${to === "raft" ? "Raft" : "Kubernetes"}`,
    owner: "",
    since_ms: atMs,
    ends_at_ms: 0,
    cancel_command: "cluster move --cancel",
  };
}
