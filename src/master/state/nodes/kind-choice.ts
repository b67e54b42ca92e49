/**
 * Chooses the kind of node (engine-kind.ts) for an index that has no assigned copy yet. The state
 * machine does not use this file: it accepts any kind for the first assignment.
 */
import { compareStrings } from "../../../common/base/sorted.js";
import { isLeaving } from "./absence.js";
import { allocationSettings, indexAllocationSettings } from "../settings/allocation-settings.js";
import { isBoundToKind } from "./engine-kind.js";
import {
  type ClusterState,
  type IndexRecord,
  type IndexSettings,
  intentKey,
  type NodeRecord,
} from "../../../common/model/model.js";
import { filterObjection, labelOf } from "./node-attributes.js";

type Basis = Pick<ClusterState, "nodes" | "settings" | "intents">;
type Kind = string | undefined;

export type KindSubject = Pick<
  IndexRecord,
  "settings" | "engineKind" | "formats" | "restoredFrom" | "stream"
> &
  Partial<Pick<IndexRecord, "shards">>;

/** Returns the kind of node to which the index is bound, or else the best kind for it. */
export function engineKindFor(state: Basis, index: KindSubject): Kind {
  const { shards, engineKind, settings } = index;
  if (shards?.[0]?.everStarted === true || index.restoredFrom !== undefined) return engineKind;
  if (index.stream !== undefined && engineKind !== undefined) return engineKind;
  const choices = choicesOf(state);
  const { kinds } = choices;
  if (kinds.length <= 1 && kinds[0] === engineKind) return engineKind;
  if (shards !== undefined && isBound(shards)) return engineKind;
  if (kinds.length <= 1) return kinds[0];
  if (!choices.best.has(settings)) choices.best.set(settings, bestKind(state, kinds, settings));
  return choices.best.get(settings);
}

const bound = new WeakMap<IndexRecord["shards"], boolean>();

/** Cached, because the rules need the result for each pair of copy and node. */
function isBound(shards: IndexRecord["shards"]): boolean {
  const result = bound.get(shards) ?? isBoundToKind({ shards });
  bound.set(shards, result);
  return result;
}

interface Choices extends Pick<ClusterState, "settings" | "intents"> {
  /** Kinds of the registered data nodes. */
  readonly kinds: readonly Kind[];
  readonly best: WeakMap<IndexSettings, Kind>;
}

const choicesByNodes = new WeakMap<ClusterState["nodes"], Choices>();

function choicesOf({ nodes, settings, intents }: Basis): Choices {
  const known = choicesByNodes.get(nodes);
  if (known?.settings === settings && known.intents === intents) return known;
  const dataNodes = [...nodes.values()].filter(({ nodeType }) => nodeType === "data");
  const kinds = [...new Set(dataNodes.map(({ engineKind }) => engineKind))];
  const choices = { settings, intents, kinds, best: new WeakMap<IndexSettings, Kind>() };
  choicesByNodes.set(nodes, choices);
  return choices;
}

/**
 * Among the kinds with an allowed node, prefers those with an engine, then the one with the most
 * allowed nodes, then the last name, which is usually the newer format.
 */
function bestKind(state: Basis, kinds: readonly Kind[], settings: IndexSettings): Kind {
  const allowed = [...state.nodes.values()].filter((node) => isAllowed(state, node, settings));
  const ranked = kinds
    .map((kind) => ({ kind, count: allowed.filter((node) => node.engineKind === kind).length }))
    .sort(
      (a, b) =>
        Number(b.count > 0) - Number(a.count > 0) ||
        Number(b.kind !== undefined) - Number(a.kind !== undefined) ||
        b.count - a.count ||
        compareStrings(b.kind ?? "", a.kind ?? ""),
    );
  return ranked[0]?.kind;
}

/** The choice is permanent, so a node that is unhealthy, full or about to restart still counts. */
function isAllowed(state: Basis, node: NodeRecord, settings: IndexSettings): boolean {
  const { nodeId, nodeType, status, attributes } = node;
  if (nodeType !== "data" || status === "offline") return false;
  if (isLeaving(state, nodeId) || state.intents.has(intentKey("exclude", nodeId))) return false;
  const ofCluster = allocationSettings(state.settings);
  const { tiers, filters } = indexAllocationSettings(settings);
  return (
    (tiers.length === 0 || tiers.includes(attributes.storageTier)) &&
    filterObjection(ofCluster.filters, node) === undefined &&
    filterObjection(filters, node) === undefined &&
    ofCluster.awarenessAttributes.every((label) => labelOf(node, label) !== undefined)
  );
}
