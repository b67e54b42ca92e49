/**
 * Builds and updates the views QuidditchNode and QuidditchCluster: read-only objects that show the
 * cluster state in `kubectl`.
 */
import type { KindWriter } from "./object-writer.js";
import {
  type Condition,
  conditionsOf,
  type Fields,
  type Finding,
  type KubeObject,
  mergePatchOf,
  timeText,
  viewLabel,
} from "./kube-object.js";
import type { ObjectMirror } from "./object-mirror.js";
import type { LeaderView } from "../../cluster/control-plane.js";
import { clusterHealth } from "../../state/health.js";
import { type ClusterState, intentKey, type NodeRecord } from "../../../common/model/model.js";
import { limits } from "./limits.js";
import { capitalized } from "../../../common/base/text.js";
import { hostPortText } from "../../../common/base/host-port.js";

export interface ViewContent {
  readonly spec: Fields;
  /** Version of the cluster state that the content is based on. */
  readonly version: number;
  /** Returns the status without `version`, because a change of only that field is not written. */
  readonly statusOf: (object: KubeObject) => Fields;
}

/** Keeps a view up to date, and reverts changes by users. */
export async function reconcileView(
  mirror: ObjectMirror,
  writer: KindWriter,
  name: string,
  content: ViewContent | undefined,
): Promise<void> {
  if (!mirror.isCurrent(name)) return;
  const object = mirror.get(name);
  if (object?.metadata.deletionTimestamp !== undefined) return;
  if (content === undefined) {
    if (object?.metadata.labels?.[viewLabel] === "true") await writer.delete(object);
    return;
  }
  if (object === undefined) {
    await writer.create(name, content.spec);
    return;
  }
  const spec = mergePatchOf((object.spec ?? {}) as Fields, content.spec);
  if (spec !== undefined) {
    await writer.patch(object, { spec });
    return;
  }
  const shown = (object.status ?? {}) as Fields;
  const { version } = shown;
  const status = mergePatchOf(shown, { ...content.statusOf(object), version });
  if (status === undefined) return;
  await writer.patchStatus(object, { ...status, version: content.version });
}

export function clusterStatusOf(
  object: KubeObject,
  found: {
    readonly state: ClusterState;
    readonly leader: LeaderView;
    readonly areIndicesShown: boolean;
    readonly wallMs: number;
  },
): Fields {
  const { state, leader, areIndicesShown, wallMs } = found;
  const { conditions, reportedAt = "" } = (object.status ?? {}) as {
    readonly conditions?: readonly Condition[];
    readonly reportedAt?: string;
  };
  const isRecent = Math.abs(wallMs - Date.parse(reportedAt)) < limits.reportMs / 2;
  const { status, numberOfNodes, redShards, unassignedShards } = clusterHealth(state);
  const observedGeneration = object.metadata.generation ?? 0;
  const isRed = status === "RED";
  const ready: Finding = {
    type: "Ready",
    status: isRed ? "False" : "True",
    observedGeneration,
    reason: isRed ? "PrimariesMissing" : "Serving",
    message: isRed ? `${redShards} shards have lost their primary` : "every shard has a primary",
  };
  const many = `there are ${state.indices.size} indices, more than ${limits.shownIndicesCountMax}`;
  const shown: Finding = {
    type: "IndicesShown",
    status: areIndicesShown ? "True" : "False",
    observedGeneration,
    reason: areIndicesShown ? "FewEnough" : "TooMany",
    message: areIndicesShown
      ? "every index has a QuidditchIndex"
      : `${many}: only those created with kubectl are shown; \`quidditch-admin index list\` shows all`,
  };
  return {
    observedGeneration,
    clusterUuid: state.clusterUuid,
    health: status.toLowerCase(),
    leader: leader.nodeId,
    epoch: leader.epoch,
    nodes: numberOfNodes,
    indices: state.indices.size,
    unassigned: unassignedShards,
    reportedAt: isRecent ? reportedAt : timeText(wallMs),
    conditions: conditionsOf(conditions, [ready, shown], wallMs),
  };
}

export function nodeSpecOf({
  nodeId,
  nodeType,
  bindAddr,
  grpcPort,
  attributes,
}: NodeRecord): Fields {
  const { storageTier: tier, version } = attributes;
  const address = hostPortText({ host: bindAddr, port: grpcPort });
  return { nodeId, nodeType, tier, version, address };
}

/** `copies` is the number of shard copies on the node, or undefined if it is not known yet. */
export function nodeStatusOf(
  object: KubeObject,
  node: NodeRecord,
  found: {
    readonly state: ClusterState;
    readonly copies: number | undefined;
    readonly wallMs: number;
  },
): Fields {
  const { state, copies, wallMs } = found;
  const { conditions } = (object.status ?? {}) as { readonly conditions?: readonly Condition[] };
  const { nodeId, status, statusReason } = node;
  // Older CustomResourceDefinitions reject a new value of `state`.
  const cause = state.nodes.has(nodeId) ? status : "stopped";
  const isReady = status === "healthy";
  const message = isReady ? "it answers" : statusReason;
  const observedGeneration = object.metadata.generation ?? 0;
  const ready = { type: "Ready", status: isReady ? "True" : "False", message } as const;
  const reason = capitalized(cause);
  return {
    observedGeneration,
    state: status.toUpperCase(),
    message: statusReason,
    ...(copies === undefined ? {} : { copies }),
    intent: intentOf(nodeId, state),
    conditions: conditionsOf(conditions, [{ ...ready, reason, observedGeneration }], wallMs),
  };
}

/**
 * Returns what an operator has requested for the node, such as `drain`, or "" if nothing. Of
 * several such requests (intents), it returns the first in `kinds`, which is the most permanent
 * one.
 */
function intentOf(nodeId: string, { intents }: ClusterState): string {
  const kinds = ["replace", "drain", "restart", "exclude"] as const;
  return kinds.find((kind) => intents.has(intentKey(kind, nodeId))) ?? "";
}
