/**
 * Records of data nodes that are away. They do not depend on the copies of a node, which are
 * rebuilt elsewhere, so every leader knows when and why each node has left.
 */
import { boolean, natural, object, oneOf, string, type TextCodec, withText } from "./codec.js";
import {
  type ClusterState,
  intentKey,
  type NodeAttributes,
  nodeAttributesCodec,
  type NodeRecord,
} from "./model.js";

/** A registration of the node deletes this record, and so does its return from `offline`. */
export interface Absence {
  readonly nodeId: string;
  /**
   * - `lost`: the node is registered, and offline.
   * - `stopped`: the node has unregistered.
   * - `removed`: an operator has declared that the node will not return.
   */
  readonly cause: "lost" | "stopped" | "removed";
  /** Time at which the node left. A later stop or removal does not change it. */
  readonly sinceMs: number;
  /** True if copies were assigned to the node at that time. */
  readonly hadCopies: boolean;
  readonly bindAddr: string;
  readonly grpcPort: number;
  readonly attributes: NodeAttributes;
}

export const absenceCodec: TextCodec<Absence> = withText(
  object<Absence>({
    nodeId: string,
    cause: oneOf("lost", "stopped", "removed"),
    sinceMs: natural,
    hadCopies: boolean,
    bindAddr: string,
    grpcPort: natural,
    attributes: nodeAttributesCodec,
  }),
);

export function isRemoved({ absences }: Pick<ClusterState, "absences">, nodeId: string): boolean {
  return absences.get(nodeId)?.cause === "removed";
}

/**
 * Returns the record of a stopped node while the cluster expects it back: its restart was
 * announced, or `isAwaited` says that unassigned copies were on it.
 */
export function expectedBack(
  { absences, intents }: ClusterState,
  nodeId: string,
  isAwaited: (nodeId: string) => boolean,
): Absence | undefined {
  const absence = absences.get(nodeId);
  if (absence?.cause !== "stopped") return undefined;
  return intents.has(intentKey("restart", nodeId)) || isAwaited(nodeId) ? absence : undefined;
}

export function allExpectedBack(
  state: ClusterState,
  isAwaited: (nodeId: string) => boolean,
): Absence[] {
  return state.absences
    .sortedValues()
    .flatMap(({ nodeId }) => expectedBack(state, nodeId, isAwaited) ?? []);
}

/** For lists that show stopped nodes beside the registered ones. */
export function asNodeRecord({ nodeId, bindAddr, grpcPort, attributes }: Absence): NodeRecord {
  return {
    nodeId,
    nodeType: "data",
    bindAddr,
    grpcPort,
    attributes,
    capabilities: [],
    status: "offline",
    statusReason: "stopped",
    incarnation: 0,
    processUuid: "",
    joinedAtMs: 0,
    dangling: [],
  };
}
