/**
 * Decides when the nodes of an engine kind may use disk format 2, which release 0.6 cannot read.
 * The state machine uses this file, so a changed rule needs a feature version (versions.ts).
 */
import { lastResult } from "../../../common/base/last-result.js";
import type { IndexFormats } from "../../../common/model/index-formats.js";
import {
  type ClusterState,
  hasCapability,
  type IndexRecord,
  type NodeRecord,
} from "../../../common/model/model.js";
import type { Rejection } from "../outcome.js";
import { invalid } from "../validation.js";
import { isEnabled, upgradeNeeded, type Versioned } from "../versions.js";

type Basis = Pick<ClusterState, "featureVersion" | "nodes" | "absences">;
type Holder = Pick<NodeRecord, "engineKind" | "capabilities">;
type Subject = Pick<IndexRecord, "engineKind" | "formats">;
type NodeIdsByKind = ReadonlyMap<string | undefined, readonly string[]>;

export const convertedFormats: IndexFormats = { current: 2, created: 1 };
export const createdFormats: IndexFormats = { current: 2, created: 2 };

export function hasFormat2(node: Holder): boolean {
  return node.engineKind !== undefined && hasCapability(node, "disk_format_2");
}

const lastAwaited = lastResult<NodeIdsByKind>();

/**
 * Returns the nodes that delay format 2, for each kind in which another node supports it. A node
 * that is away counts if it had copies, until an operator removes it.
 */
export function nodesWithoutFormat2({ nodes, absences }: Basis): NodeIdsByKind {
  return lastAwaited([nodes, absences], () => {
    const dataNodes = [...nodes.values()].filter(({ nodeType }) => nodeType === "data");
    const awaited = new Map(
      dataNodes.filter(hasFormat2).map((node) => [node.engineKind, [] as string[]]),
    );
    for (const node of dataNodes) {
      if (hasFormat2(node) || absences.get(node.nodeId)?.hadCopies === false) continue;
      awaited.get(node.engineKind)?.push(node.nodeId);
    }
    for (const { nodeId, cause, hadCopies, hadFormat2, engineKind } of absences.values()) {
      if (cause === "stopped" && hadCopies && !hadFormat2) awaited.get(engineKind)?.push(nodeId);
    }
    return awaited;
  });
}

export function isFormat2Allowed(state: Basis, engineKind: string | undefined): boolean {
  if (engineKind === undefined || !isEnabled(state, "diskFormats")) return false;
  return nodesWithoutFormat2(state).get(engineKind)?.length === 0;
}

export function mayUseFormat2(state: Basis, node: Holder): boolean {
  return hasFormat2(node) && isFormat2Allowed(state, node.engineKind);
}

/** Returns the formats of an index whose first copy goes to this node. */
export function firstFormats(state: Basis, node: Holder): Pick<IndexRecord, "formats"> {
  return mayUseFormat2(state, node) ? { formats: createdFormats } : {};
}

/** True if the node has the engine of the index, but cannot read its format. */
export function lacksFormatOf(node: Holder, index: Subject): boolean {
  return index.formats !== undefined && node.engineKind === index.engineKind && !hasFormat2(node);
}

export function olderFormatText(nodeId: string): string {
  return `${nodeId} cannot read disk format 2, which the index has; upgrade that node`;
}

export function formatsProblem({ formats }: Pick<Subject, "formats">): Rejection | undefined {
  if (formats === undefined || (formats.current === 2 && [1, 2].includes(formats.created)))
    return undefined;
  return invalid("disk format", "is unknown to this release; upgrade the masters");
}

export function formatsGate(
  state: Versioned,
  { formats }: Pick<Subject, "formats">,
): Rejection | undefined {
  return formats && upgradeNeeded(state, "diskFormats", "an index in disk format 2");
}
