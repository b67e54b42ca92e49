/**
 * Caches for the planner the results of the placement rules that depend only on a node and an
 * index. Indices with the same settings form a class. For each class, the rules are checked once
 * per node, and the results are kept until nodes, settings or intents (requests of operators, such
 * as a drain) change. {@link PlacementDraft} checks the rules that depend on other copies,
 * including the disk space that {@link diskBounds} computes.
 */
import { assert } from "../../../common/base/assert.js";
import {
  allocationSettings,
  type AllocationSettings,
  indexAllocationSettings,
} from "../../state/settings/allocation-settings.js";
import {
  hasCapability,
  type IndexRecord,
  initialState,
  type NodeRecord,
} from "../../../common/model/model.js";
import { labelOf } from "../../state/nodes/node-attributes.js";
import { newShard } from "../../state/indices/shard-copies.js";
import { checkedDisk, diskRoom, excessBytes } from "../rules/capacity.js";
import { isAllocationEnabled, isRebalanceEnabled } from "../rules/copy.js";
import { yes } from "../rules/decision.js";
import {
  clusterSettingsAgainst,
  decideFilter,
  decideStorageTierRemain,
  eligibleNodes,
  placementClass,
  type EligibleNodes,
} from "../rules/node-selection.js";
import { decideNodeIntentRemain } from "../rules/node-state.js";
import { ClusterView } from "../view/cluster-view.js";
import { num } from "./cells.js";
import type { IndexColumns } from "./index-columns.js";
import type { Model } from "./model.js";

/** An awareness attribute, such as the zone: the copies of a shard are spread over its values. */
export interface SpreadLabel {
  /** By node number: a number that stands for the node's label value, or -1 if it has none. */
  readonly valueOf: Int32Array;
  /** Number of different values, including those in the setting `awareness.force`. */
  readonly valuesCount: number;
}

/** The rules for a class of indices. Nodes are given by their numbers (see cells.ts). */
export interface IndexRules {
  /**
   * `targets` may receive copies whose data comes from another node, and `newPrimaryTargets` may
   * receive new, empty primaries.
   */
  readonly targets: Int32Array;
  readonly newPrimaryTargets: Int32Array;
  /** By node number: 1 if the node is in `targets`. */
  readonly canPlace: Uint8Array;
  /** By node number: 1 if the copies must leave the node. */
  readonly mustLeave: Uint8Array;
  /** True if `mustLeave` is 1 for any node. */
  readonly isLeaving: boolean;
  /** Nodes that the copies are spread over, including those that accept no copies at the moment. */
  readonly eligible: Int32Array;
  readonly labels: readonly SpreadLabel[];
  /** Maximum number of copies of an index on a node. -1 and 0 mean no limit. */
  readonly copiesPerNodeMax: number;
  readonly placesPrimaries: boolean;
  readonly placesReplicas: boolean;
  readonly placesNewPrimaries: boolean;
  readonly balancesPrimaries: boolean;
  readonly balancesReplicas: boolean;
}

export class CompiledRules {
  readonly settings: AllocationSettings;
  readonly nodesCount: number;
  /**
   * By node number: the number of its storage tier, or -1 if the node takes no part in balancing.
   * Each engine kind has its own tiers, because no copy moves between kinds.
   */
  readonly tierOf: Int32Array;
  readonly tiersCount: number;
  /** By node number: a number that stands for its host, for the setting `same_shard.host`. */
  readonly hostOf: Int32Array;
  readonly hasReplacements: boolean;
  /** The nodes, settings and intents of the model, without copies. */
  readonly view: ClusterView;
  readonly #model: Model;
  readonly #byClass = new Map<string, IndexRules>();
  readonly #byIndex = new WeakMap<IndexColumns, IndexRules>();

  constructor(model: Model) {
    this.#model = model;
    const { records, intents, settings, nodes } = model;
    this.view = new ClusterView({ ...initialState(), nodes: records, intents, settings }, 0);
    this.settings = allocationSettings(settings);
    this.nodesCount = nodes.count;
    this.tierOf = new Int32Array(nodes.count).fill(-1);
    this.hostOf = new Int32Array(nodes.count).fill(-1);
    this.hasReplacements = [...intents.values()].some(({ kind }) => kind === "replace");
    const tiers = new Map<string, number>();
    const hosts = new Map<string, number>();
    for (const [node, { record }] of nodes.entries.entries()) {
      if (record === undefined) continue;
      this.hostOf[node] = numberIn(hosts, record.bindAddr);
      if (!this.#takesPartInBalancing(record)) continue;
      this.tierOf[node] = numberIn(
        tiers,
        JSON.stringify([record.attributes.storageTier, record.engineKind]),
      );
    }
    this.tiersCount = tiers.size;
  }

  of(index: IndexColumns): IndexRules {
    let rules = this.#byIndex.get(index);
    if (rules === undefined) {
      const name =
        placementClass(index.settings) + JSON.stringify([index.engineKind, index.formats?.current]);
      rules = this.#byClass.get(name) ?? this.#compile(index);
      this.#byClass.set(name, rules);
      this.#byIndex.set(index, rules);
    }
    return rules;
  }

  #takesPartInBalancing(node: NodeRecord): boolean {
    return (
      node.nodeType === "data" &&
      node.status === "healthy" &&
      hasCapability(node, "peer_recovery") &&
      hasCapability(node, "fencing") &&
      this.#acceptsCopies(node) &&
      clusterSettingsAgainst(this.#model.settings, node) === undefined
    );
  }

  #acceptsCopies({ nodeId }: NodeRecord): boolean {
    const isReady = this.#model.nodes.find(nodeId)?.ready === true;
    return isReady && this.view.intentsOf(nodeId).length === 0;
  }

  #compile(index: IndexColumns): IndexRules {
    const record = stubRecordOf(index);
    const eligible = eligibleNodes({ view: this.view, index: record });
    const accepting = eligible.nodes.filter((node) => this.#acceptsCopies(node));
    const targets = this.#numbersOf(
      accepting.filter((node) => hasCapability(node, "peer_recovery")),
    );
    const canPlace = new Uint8Array(this.nodesCount);
    for (const node of targets) canPlace[node] = 1;
    const ofIndex = indexAllocationSettings(index.settings);
    const allocation = ofIndex.allocationEnable ?? this.settings.allocationEnable;
    const rebalance = ofIndex.rebalanceEnable ?? this.settings.rebalanceEnable;
    const placesPrimaries = isAllocationEnabled(allocation, "primary", false);
    const placesReplicas = isAllocationEnabled(allocation, "replica", false);
    return {
      targets,
      newPrimaryTargets: this.#numbersOf(accepting),
      canPlace,
      ...this.#mustLeave(record),
      eligible: this.#numbersOf(eligible.nodes),
      labels: this.#labels(eligible),
      copiesPerNodeMax: ofIndex.totalShardsPerNode,
      placesPrimaries,
      placesReplicas,
      placesNewPrimaries: isAllocationEnabled(allocation, "primary", true),
      balancesPrimaries: placesPrimaries && isRebalanceEnabled(rebalance, "primary"),
      balancesReplicas: placesReplicas && isRebalanceEnabled(rebalance, "replica"),
    };
  }

  #numbersOf(nodes: readonly NodeRecord[]): Int32Array {
    return Int32Array.from(nodes, ({ nodeId }) => this.#model.nodes.numberOf(nodeId));
  }

  #mustLeave(index: IndexRecord): Pick<IndexRules, "mustLeave" | "isLeaving"> {
    const { view } = this;
    const mustLeave = new Uint8Array(this.nodesCount);
    let isLeaving = false;
    for (const node of view.dataNodes) {
      const question = { view, index, node };
      const rules = [decideFilter, decideStorageTierRemain, decideNodeIntentRemain];
      if (rules.every((rule) => rule(question) === yes)) continue;
      mustLeave[this.#model.nodes.numberOf(node.nodeId)] = 1;
      isLeaving = true;
    }
    return { mustLeave, isLeaving };
  }

  #labels(eligible: EligibleNodes): SpreadLabel[] {
    const { awarenessAttributes, awarenessForced } = this.settings;
    return awarenessAttributes.map((attribute) => {
      const numbers = new Map<string, number>();
      const valueOf = new Int32Array(this.nodesCount).fill(-1);
      for (const [node, { record }] of this.#model.nodes.entries.entries()) {
        const value = record === undefined ? undefined : labelOf(record, attribute);
        if (value !== undefined) valueOf[node] = numberIn(numbers, value);
      }
      const values = new Set(eligible.valuesOf(attribute));
      for (const value of awarenessForced.get(attribute) ?? []) values.add(value);
      return { valueOf, valuesCount: values.size };
    });
  }
}

/**
 * The started shard binds the stub to the recorded kind of node. If the index is new, the allocator
 * may choose another kind, and then ignores the planned nodes.
 */
function stubRecordOf({ name, uuid, settings, engineKind, formats }: IndexColumns): IndexRecord {
  assert(name !== "", "an index has a name");
  return {
    name,
    uuid,
    settings,
    version: 0,
    mappings: {},
    aliases: {},
    state: "open",
    createdAtMs: 0,
    engineKind,
    formats,
    shards: [{ ...newShard(0, 0, 0), everStarted: true }],
  };
}

export function numberIn(numbers: Map<string, number>, key: string): number {
  const number = numbers.get(key) ?? numbers.size;
  numbers.set(key, number);
  return number;
}

/** Disk space before the plan, per node number. */
export interface DiskBounds {
  readonly areChecked: boolean;
  /**
   * Bytes that still fit on the disk before it reaches the low watermark (see {@link diskRoom}).
   * Infinite for a node whose disk is not checked.
   */
  readonly belowLowBytes: Float64Array;
  readonly belowHighBytes: Float64Array;
  /**
   * Bytes that must leave a disk that is too full, in addition to those that are already leaving.
   */
  readonly excessBytes: Float64Array;
  readonly hasExcess: boolean;
}

export function diskBounds({ nodes }: Model, { settings, view }: CompiledRules): DiskBounds {
  const { entries, count, arrivingBytes, leavingBytes } = nodes;
  const belowLowBytes = new Float64Array(count).fill(Infinity);
  const belowHighBytes = new Float64Array(count).fill(Infinity);
  const excess = new Float64Array(count);
  let areChecked = false;
  let hasExcess = false;
  for (const [node, entry] of entries.entries()) {
    const disk = checkedDisk(view, entry.disk);
    if (disk === undefined) continue;
    areChecked = true;
    const room = diskRoom(disk, settings);
    belowLowBytes[node] = room.belowLowBytes;
    belowHighBytes[node] = room.belowHighBytes;
    const bytes = excessBytes(disk, settings, {
      arrivingBytes: () => num(arrivingBytes, node),
      leavingBytes: () => num(leavingBytes, node),
    });
    if (bytes === undefined) continue;
    // A disk that is exactly at the watermark must also lose a copy.
    excess[node] = Math.max(1, bytes);
    hasExcess = true;
  }
  return { areChecked, belowLowBytes, belowHighBytes, excessBytes: excess, hasExcess };
}
