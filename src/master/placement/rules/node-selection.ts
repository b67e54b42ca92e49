/**
 * Rules that select the nodes of an index: engine kinds, storage tiers, filters and labels. Copies
 * of the index are spread over the nodes that pass them; see {@link eligibleNodes}.
 */
import type { PersistentMap } from "../../../common/base/persistent-map.js";
import { compareStrings } from "../../../common/base/sorted.js";
import {
  allocationSettings,
  indexAllocationSettings,
  type NodeFilters,
} from "../../state/settings/allocation-settings.js";
import { engineText, isBoundToKind, otherKindText } from "../../state/nodes/engine-kind.js";
import { engineKindFor } from "../../state/nodes/kind-choice.js";
import type {
  ClusterState,
  IndexRecord,
  IndexSettings,
  NodeIntent,
  NodeRecord,
} from "../../../common/model/model.js";
import { filterObjection, labelOf } from "../../state/nodes/node-attributes.js";
import { clusterSettings } from "../../../common/model/settings-table.js";
import type { ClusterView } from "../view/cluster-view.js";
import { yes, type Decision, type IndexNodeQuestion } from "./decision.js";
import { lacksFormatOf, olderFormatText } from "../../state/nodes/disk-formats.js";

export const awarenessSetting: string = clusterSettings.awarenessAttributes.key;

/** All copies of an index stay on one kind of node (engine-kind.ts) that reads its format. */
export function decideEngineKind({ view, index, node }: IndexNodeQuestion): Decision {
  const engineKind = engineKindFor(view.state, index);
  if (lacksFormatOf(node, index))
    return { verdict: "no", code: "disk_format", text: olderFormatText(node.nodeId) };
  if (node.engineKind === engineKind) return yes;
  const text = isBoundToKind(index)
    ? otherKindText(node, index)
    : `${node.nodeId} has ${engineText(node)}, but the new index ${index.name} goes to nodes ` +
      `with ${engineText({ engineKind })}; to choose other nodes, give it an allocation filter`;
  return { verdict: "no", code: "engine_kind", text };
}

/**
 * An index with a tier preference uses the first of its tiers that has a healthy data node of its
 * kind. If no tier has such a node, the copies of the index wait.
 */
export function decideStorageTier(question: IndexNodeQuestion): Decision {
  const { view, index, node } = question;
  const { tiers } = indexAllocationSettings(index.settings);
  if (tiers.length === 0) return yes;
  const current = currentTier(view, index, tiers);
  const isCurrent = current >= 0 && tiers[current] === node.attributes.storageTier;
  return isCurrent ? yes : wrongTier(question);
}

/**
 * If the preferred tier of an index has no healthy node, new copies go to a later tier of its list.
 * Existing copies may stay on the preferred tier: if they left, they would have to move back when
 * the tier recovers.
 */
export function decideStorageTierRemain(question: IndexNodeQuestion): Decision {
  const { view, index, node } = question;
  const { tiers } = indexAllocationSettings(index.settings);
  if (tiers.length === 0) return yes;
  const own = tiers.indexOf(node.attributes.storageTier);
  const current = currentTier(view, index, tiers);
  return own >= 0 && (current < 0 || own <= current) ? yes : wrongTier(question);
}

/** Returns the position in `tiers` of the first tier with a healthy data node, or -1. */
function currentTier(view: ClusterView, index: IndexRecord, tiers: readonly string[]): number {
  const healthy = cacheOf(view, index).healthyTiers;
  for (let i = 0; i < tiers.length; i += 1) if (healthy.has(tiers[i] ?? "")) return i;
  return -1;
}

function wrongTier({ view, index, node }: IndexNodeQuestion): Decision {
  const { tiers, tiersSetting } = indexAllocationSettings(index.settings);
  const current = tiers[currentTier(view, index, tiers)];
  const need =
    current === undefined
      ? `but no tier of index ${index.name} has a healthy data node`
      : `but index ${index.name} needs tier ${current}`;
  const { storageTier } = node.attributes;
  const tier = `${node.nodeId} has ${storageTier === "" ? "no tier" : `tier ${storageTier}`}`;
  const text = `${tier}, ${need} [${tiersSetting}=${tiers.join(",")}]`;
  return { verdict: "no", code: "storage_tier", text, setting: tiersSetting };
}

/**
 * Operators can select nodes by name, address, tier or label, for the cluster and for an index. A
 * node must match one of the `include` filters if there are any, all `require` filters, and no
 * `exclude` filter. A copy must leave a node that no longer matches.
 */
export function decideFilter({ view, index, node }: IndexNodeQuestion): Decision {
  const decision = decideFilters(allocationSettings(view.state.settings).filters, node);
  if (decision !== yes) return decision;
  return decideFilters(indexAllocationSettings(index.settings).filters, node);
}

function decideFilters(filters: NodeFilters, node: NodeRecord): Decision {
  const objection = filterObjection(filters, node);
  if (objection === undefined) return yes;
  const { key, text } = objection;
  return { verdict: "no", code: "filter", text, setting: key };
}

/** A node gets no copies if it lacks a label that zone awareness uses, such as `zone`. */
export function decideLabels(settings: ClusterState["settings"], node: NodeRecord): Decision {
  const { awarenessAttributes } = allocationSettings(settings);
  for (const name of awarenessAttributes) {
    if (labelOf(node, name) !== undefined) continue;
    const setting = `${awarenessSetting}=${awarenessAttributes.join(",")}`;
    const text = `${node.nodeId} has no label ${name} [${setting}]`;
    return { verdict: "no", code: "awareness", text, setting: awarenessSetting };
  }
  return yes;
}

/** Returns the reason if the cluster settings forbid all copies on the node, or else undefined. */
export function clusterSettingsAgainst(
  settings: ClusterState["settings"],
  node: NodeRecord,
): string | undefined {
  const filters = decideFilters(allocationSettings(settings).filters, node);
  const decision = filters === yes ? decideLabels(settings, node) : filters;
  return decision === yes ? undefined : decision.text;
}

/** Returns the reason if the filters of an index forbid its copies on the node, or undefined. */
export function indexFiltersAgainst(
  { settings }: Pick<IndexRecord, "settings">,
  node: NodeRecord,
): string | undefined {
  const decision = decideFilters(indexAllocationSettings(settings).filters, node);
  return decision === yes ? undefined : decision.text;
}

export function isEmptying({ kind }: NodeIntent): boolean {
  return kind === "drain" || kind === "replace";
}

/** Nodes that may have copies of an index, whether or not they have free capacity now. */
export interface EligibleNodes {
  readonly nodes: readonly NodeRecord[];
  /** Ignores nodes that lack one of the awareness labels, because they get no copies. */
  valuesOf(attribute: string): ReadonlySet<string>;
}

/**
 * Returns the healthy data nodes that have the kind, tier and filters of an index and are not being
 * drained or replaced. Returns the same object until nodes, settings or intents (requests of
 * operators for a node) change, so that callers can use it as a cache key.
 */
export function eligibleNodes({
  view,
  index,
}: Pick<IndexNodeQuestion, "view" | "index">): EligibleNodes {
  const cache = cacheOf(view, index);
  let eligible = cache.bySettings.get(index.settings);
  if (eligible === undefined) {
    const name = placementClass(index.settings);
    eligible = cache.byClass.get(name) ?? findEligible(view, index);
    cache.byClass.set(name, eligible);
    cache.bySettings.set(index.settings, eligible);
  }
  return eligible;
}

/** Cached results for the indices of one engine kind and disk format. */
interface KindCache {
  readonly healthyTiers: ReadonlySet<string>;
  readonly bySettings: WeakMap<IndexSettings, EligibleNodes>;
  readonly byClass: Map<string, EligibleNodes>;
}

/**
 * Cached results of {@link eligibleNodes}, valid while the state has the same objects for nodes,
 * settings and intents.
 */
interface EligibleCache {
  readonly settings: Readonly<Record<string, string>>;
  readonly intents: PersistentMap<NodeIntent>;
  readonly byKind: Map<string | undefined, KindCache>;
}

const caches = new WeakMap<PersistentMap<NodeRecord>, EligibleCache>();

function cacheOf(view: ClusterView, index: IndexRecord): KindCache {
  const { nodes, settings, intents } = view.state;
  let cache = caches.get(nodes);
  if (cache?.settings !== settings || cache.intents !== intents) {
    cache = { settings, intents, byKind: new Map() };
    caches.set(nodes, cache);
  }
  const kind = engineKindFor(view.state, index);
  const key = index.formats !== undefined && kind === index.engineKind ? `${kind ?? ""}\n2` : kind;
  let ofKind = cache.byKind.get(key);
  if (ofKind === undefined) {
    const healthy = view.dataNodes.filter(
      ({ status, engineKind }) => status === "healthy" && engineKind === kind,
    );
    const healthyTiers = new Set(healthy.map((node) => node.attributes.storageTier));
    ofKind = { healthyTiers, bySettings: new WeakMap(), byClass: new Map() };
    cache.byKind.set(key, ofKind);
  }
  return ofKind;
}

/** Returns a key that is equal for indices with the same default tier and routing settings. */
export function placementClass({ tiering, custom }: IndexSettings): string {
  const rules = Object.entries(custom).filter(([key]) => key.startsWith("index.routing."));
  rules.sort(([a], [b]) => compareStrings(a, b));
  return JSON.stringify([tiering.defaultTier, rules]);
}

function findEligible(view: ClusterView, index: IndexRecord): EligibleNodes {
  const nodes = view.dataNodes.filter((node) => {
    const question = { view, index, node };
    return (
      node.status === "healthy" &&
      decideEngineKind(question) === yes &&
      decideStorageTier(question) === yes &&
      decideFilter(question) === yes &&
      !view.intentsOf(node.nodeId).some(isEmptying)
    );
  });
  const values = new Map<string, ReadonlySet<string>>();
  return {
    nodes,
    valuesOf: (attribute) => {
      let ofLabel = values.get(attribute);
      if (ofLabel === undefined) {
        const labelled = nodes.filter((node) => decideLabels(view.state.settings, node) === yes);
        const found = labelled.map((node) => labelOf(node, attribute));
        ofLabel = new Set(found.filter((value) => value !== undefined));
        values.set(attribute, ofLabel);
      }
      return ofLabel;
    },
  };
}
