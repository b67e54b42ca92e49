/**
 * Simulates the loss of each data node and of each zone, with the current and with the predicted
 * sizes of shards and disks, so that `status` can warn of missing capacity. It uses the placement
 * rules, but places only the lost copies. So checking all nodes costs about as much as one run of
 * `quidditch-admin plan`.
 */
import { PersistentMap } from "../../../common/base/persistent-map.js";
import { allocationSettings } from "../../state/settings/allocation-settings.js";
import type { Change } from "../../state/changes.js";
import { isUnassignedByNodeLoss, zoneLabels } from "../../state/nodes/mass-loss.js";
import { isActive, type NodeRecord, type ShardRecord } from "../../../common/model/model.js";
import { engineText } from "../../state/nodes/engine-kind.js";
import { labelOf } from "../../state/nodes/node-attributes.js";
import { activePrimary, copyInSlot, loseCopy } from "../../state/indices/shard-copies.js";
import { numberIn } from "../balancer/compiled-rules.js";
import { checkedDisk, diskRoom } from "../rules/capacity.js";
import { allAnswers, decideNode } from "../rules/decider.js";
import { type CopyQuestion, yes } from "../rules/decision.js";
import { eligibleNodes } from "../rules/node-selection.js";
import { reasonOf } from "../rules/rule-table.js";
import { decideAwareness } from "../rules/spread.js";
import { ClusterView, type IndexAndShard, shardKey } from "../view/cluster-view.js";
import { type DiskStats, type LeaderStats, noLeaderStats } from "../view/leader-stats.js";
import { addTo, Loads } from "../view/loads.js";
import {
  type Forecast,
  forecastOf,
  measureUsage,
  type Sizes,
  type Usage,
  type UsageSample,
} from "./growth.js";
import { lostWithout } from "./last-copies.js";

/**
 * Maximum number of times that one search checks whether a node can take a copy. That many checks
 * take a few minutes.
 */
const searchChecksCountMax = 20_000_000;
/**
 * Step size for the round-robin over the sorted nodes: a prime, so that the steps visit all nodes,
 * and mix the zones even if the nodes of a zone have similar IDs.
 */
const nodeStride = 2_654_435_761;

export interface Loss {
  /** Name of the node label that defines the zone, or empty for the loss of a single node. */
  readonly label: string;
  /** Value of the label, or node ID. */
  readonly name: string;
}

export interface Harm {
  /** Shards with a copy for which no node has capacity. */
  readonly unplacedCount: number;
  /** Number of shards that have several active copies, and would lose all of them. */
  readonly destroyedCount: number;
  /**
   * Sorted names of the deleted indices that could no longer be restored completely. They alone
   * are no harm, because their copies do not move, so that an operator could not end the warning.
   */
  readonly deletedIndexNames: readonly string[];
  /** Reason why a node rejects the first copy that `unplacedCount` counts, or empty. */
  readonly reason: string;
  /** True if the search ended early, so that `unplacedCount` may be too low. */
  readonly isCut: boolean;
}

/** The loss that would cause harm at the earliest date. */
export interface LossRisk extends Loss, Harm {
  /**
   * Days until the loss would do harm, or undefined if it would do harm now. 0 means at the next
   * daily peak of the disk usage.
   */
  readonly days: number | undefined;
  /**
   * True if the harm is the normal result of losing a zone: copies stay unassigned, but their
   * shards keep a copy in each remaining zone.
   */
  readonly isExpected: boolean;
  /** Other losses that do harm within the forecast, the earliest first. */
  readonly others: readonly Loss[];
}

export interface LossReport {
  readonly zone: LossRisk | undefined;
  readonly node: LossRisk | undefined;
  readonly usage: Usage;
  /** Undefined if the history was too short, so that only the current sizes were checked. */
  readonly forecastDays: number | undefined;
  readonly isComplete: boolean;
}

type SizesWithDeleted = Sizes & Pick<LeaderStats, "deletedBytes">;

export function checkLosses(
  actualView: ClusterView,
  actualSizes: SizesWithDeleted,
  history: readonly UsageSample[],
  checksCountMax: number = searchChecksCountMax,
): LossReport {
  const view = withoutRestarts(actualView);
  const sizes = afterPurges(view, actualSizes);
  const usage = measureUsage(view, sizes);
  const forecast = forecastOf(view, sizes, {
    usage,
    history: [...history.filter(({ hoursAgo }) => hoursAgo > 0), { hoursAgo: 0, usage }],
  });
  const search = new RiskSearch(view, { sizes, forecast, checksCountMax });
  const zones = zonesOf(view);
  const zone =
    search.first(zones, false) ?? (search.sawExpected ? search.first(zones, true) : undefined);
  const nodes = view.dataNodes.map((one) => ({ label: "", name: one.nodeId, nodes: [one] }));
  const node = search.first(nodes, false);
  return { zone, node, usage, forecastDays: forecast?.daysMax, isComplete: search.isComplete };
}

/** Omits the files of deleted indices, because the leader purges them if a copy needs the space. */
function afterPurges({ dataNodes }: ClusterView, sizes: SizesWithDeleted): Sizes {
  const disks = new Map<string, DiskStats>();
  for (const { nodeId } of dataNodes) {
    const disk = sizes.disk(nodeId);
    if (disk === undefined) continue;
    const usedBytes = Math.max(0, disk.usedBytes - (sizes.deletedBytes?.(nodeId) ?? 0));
    disks.set(nodeId, { ...disk, usedBytes });
  }
  return { disk: (nodeId) => disks.get(nodeId), shardBytes: (key) => sizes.shardBytes(key) };
}

/**
 * Returns the view without the restarts that operators have announced, because these nodes will
 * soon accept copies again.
 */
function withoutRestarts(view: ClusterView): ClusterView {
  const { state } = view;
  const otherIntents = [...state.intents.entries()].filter(([, { kind }]) => kind !== "restart");
  if (otherIntents.length === state.intents.size) return view;
  return new ClusterView({ ...state, intents: PersistentMap.from(otherIntents) }, 0);
}

interface LostNodes extends Loss {
  readonly nodes: readonly NodeRecord[];
}

/** Lists the zones with more than one running node, because single nodes are checked anyway. */
function zonesOf({ state, dataNodes }: ClusterView): LostNodes[] {
  const running = dataNodes.filter(({ status }) => status !== "offline");
  return zoneLabels(state.settings).flatMap((label) => {
    const names = new Set(running.flatMap((node) => labelOf(node, label) ?? []));
    return [...names]
      .map((name) => ({ label, name, nodes: running.filter((n) => labelOf(n, label) === name) }))
      .filter(({ nodes }) => nodes.length > 1);
  });
}

interface SearchInputs {
  readonly sizes: Sizes;
  readonly forecast: Forecast | undefined;
  readonly checksCountMax: number;
}

/** Day number that stands for the current sizes, because day 0 stands for the next daily peak. */
const currentDay = -1;

class RiskSearch {
  isComplete = true;
  /** True if an unplaced copy was found whose shard keeps a copy in each remaining zone. */
  sawExpected = false;
  readonly #view: ClusterView;
  readonly #inputs: SearchInputs;
  /** Nodes with the same values of all awareness labels have the same number. */
  readonly #groups = new Map<string, number>();

  constructor(view: ClusterView, inputs: SearchInputs) {
    this.#view = view;
    this.#inputs = inputs;
    const { awarenessAttributes } = allocationSettings(view.state.settings);
    const numbers = new Map<string, number>();
    for (const node of view.dataNodes) {
      const values = JSON.stringify(awarenessAttributes.map((name) => labelOf(node, name)));
      this.#groups.set(node.nodeId, numberIn(numbers, values));
    }
  }

  /**
   * Returns the loss that would do harm earliest, or undefined if none would. Expected harm (see
   * {@link LossRisk.isExpected}) counts only if `isExpected` is true.
   */
  first(losses: readonly LostNodes[], isExpected: boolean): LossRisk | undefined {
    const budget = { checksCount: this.#inputs.checksCountMax };
    const found: { loss: LostNodes; day: number; destroyedCount: number }[] = [];
    for (const loss of losses) {
      const scenario = simulateLoss(this.#view, loss);
      const day = this.#firstHarmfulDay(scenario, { budget, isExpected, isCounting: false });
      if (day !== undefined) found.push({ loss, day, destroyedCount: scenario.destroyedCount });
      if (budget.checksCount > 0) continue;
      this.isComplete = false;
      break;
    }
    found.sort((a, b) => a.day - b.day || b.destroyedCount - a.destroyedCount);
    const [worst, ...others] = found;
    if (worst === undefined) return undefined;
    const { loss, day } = worst;
    budget.checksCount = this.#inputs.checksCountMax;
    const options = { budget, isExpected, isCounting: true };
    return {
      ...this.#harmOn(simulateLoss(this.#view, loss), day, options),
      label: loss.label,
      name: loss.name,
      days: day === currentDay ? undefined : day,
      isExpected,
      others: others.map(({ loss: { label, name } }) => ({ label, name })),
    };
  }

  /** Returns the first day on which the loss would do harm, by binary search, or else undefined. */
  #firstHarmfulDay(scenario: Scenario, options: TrialOptions): number | undefined {
    if (scenario.destroyedCount > 0) return currentDay;
    const harms = (day: number): boolean => this.#harmOn(scenario, day, options).unplacedCount > 0;
    let harmful = this.#inputs.forecast?.daysMax ?? currentDay;
    if (!harms(harmful)) return undefined;
    if (harmful === currentDay || harms(currentDay)) return currentDay;
    for (let safe = currentDay; harmful - safe > 1;) {
      const day = Math.floor((safe + harmful) / 2);
      if (harms(day)) harmful = day;
      else safe = day;
    }
    return harmful;
  }

  #harmOn(scenario: Scenario, day: number, options: TrialOptions): Harm {
    const { sizes, forecast } = this.#inputs;
    const trial = new Trial(scenario.view, {
      sizes: day === currentDay || forecast === undefined ? sizes : forecast.after(day),
      groups: this.#groups,
      budget: options.budget,
    });
    let unplacedCount = 0;
    let reason = "";
    for (const damaged of scenario.damaged) {
      if (options.budget.checksCount <= 0) break;
      const refusal = trial.repair(damaged);
      if (refusal === undefined) continue;
      this.sawExpected ||= damaged.isExpected;
      if (damaged.isExpected && !options.isExpected && !options.isCounting) continue;
      unplacedCount += 1;
      reason ||= refusal;
      if (!options.isCounting) break;
    }
    const { destroyedCount, deletedIndexNames } = scenario;
    const isCut = options.budget.checksCount <= 0;
    return { unplacedCount, destroyedCount, deletedIndexNames, reason, isCut };
  }
}

interface Budget {
  checksCount: number;
}

interface TrialOptions {
  readonly budget: Budget;
  readonly isExpected: boolean;
  /**
   * True to count all shards with a copy that no node can take, as `quidditch-admin plan` does.
   * False to stop at the first harm.
   */
  readonly isCounting: boolean;
}

/**
 * A shard that loses a copy but keeps an active primary, with its record after the loss in `shard`.
 */
interface Damaged extends IndexAndShard {
  readonly key: string;
  readonly before: ShardRecord;
  readonly activeCount: number;
  readonly isExpected: boolean;
}

interface Scenario extends Pick<Harm, "destroyedCount" | "deletedIndexNames"> {
  /** A view in which the lost nodes are offline, but the shard records are unchanged. */
  readonly view: ClusterView;
  /** In the order of the allocator: shards with the fewest active copies first. */
  readonly damaged: readonly Damaged[];
}

/** Simulates a loss without state commands, because each command would scan all shards. */
function simulateLoss(base: ClusterView, { label, nodes: lost }: LostNodes): Scenario {
  const view = base.fork();
  let { nodes } = base.state;
  const changes = lost.map((before): Change => {
    const after = { ...before, status: "offline" } as const;
    nodes = nodes.set(before.nodeId, after);
    return { kind: "node", nodeId: before.nodeId, before, after };
  });
  view.apply({ before: base.state, after: { ...base.state, nodes }, changes }, 0);
  const lostIds = new Set(lost.map(({ nodeId }) => nodeId));
  const damaged: Damaged[] = [];
  for (const key of new Set(lost.flatMap(({ nodeId }) => [...base.load(nodeId).held]))) {
    const place = base.place(key);
    if (place === undefined) continue;
    const { index, shard: before } = place;
    const shard = withoutNodes(before, lostIds);
    if (activePrimary(shard) === undefined) continue;
    const eligible = eligibleNodes({ view, index });
    const holders = shard.copies.filter(isActive).flatMap(({ nodeId }) => nodes.get(nodeId) ?? []);
    const zonesCount = new Set(holders.map((node) => labelOf(node, label))).size;
    const isExpected = label !== "" && zonesCount >= eligible.valuesOf(label).size;
    damaged.push({ key, index, shard, before, activeCount: holders.length, isExpected });
  }
  damaged.sort((a, b) => a.activeCount - b.activeCount);
  const lastCopies = lostWithout({ view: base, leaderStats: noLeaderStats }, { nodeIds: lostIds });
  const destroyed = lastCopies.filter(({ indexName, shard, isDeleted, isOutdated }) => {
    const place = isDeleted || isOutdated ? undefined : base.place(shardKey(indexName, shard));
    if (place === undefined || place.shard.copies.filter(isActive).length < 2) return false;
    return eligibleNodes({ view, index: place.index }).nodes.length > 0;
  });
  const deleted = new Set(lastCopies.filter((one) => one.isDeleted).map((one) => one.indexName));
  return { view, damaged, destroyedCount: destroyed.length, deletedIndexNames: [...deleted] };
}

function withoutNodes(before: ShardRecord, lostIds: ReadonlySet<string>): ShardRecord {
  let shard = before;
  for (const { slot, nodeId } of before.copies) {
    const copy = lostIds.has(nodeId) ? copyInSlot(shard, slot) : undefined;
    if (copy !== undefined)
      shard = loseCopy(shard, copy, { reason: "node_left", nowMs: 0, detail: "" });
  }
  return shard;
}

interface TrialInputs {
  readonly sizes: Sizes;
  readonly groups: ReadonlyMap<string, number>;
  readonly budget: Budget;
}

/**
 * Places the lost copies of one scenario round-robin, with the shard and disk sizes of today or of
 * one day of the forecast. Recoveries take no time here, so throttling has no effect.
 */
class Trial {
  readonly #view: ClusterView;
  readonly #inputs: TrialInputs;
  readonly #leaderStats: LeaderStats;
  readonly #loads: Loads;
  readonly #addedBytes = new Map<string, number>();
  readonly #freeBytes = new Map<string, number>();
  readonly #groupsCounts = new Map<readonly NodeRecord[], number>();
  #turn = 0;

  constructor(view: ClusterView, inputs: TrialInputs) {
    const { sizes } = inputs;
    this.#view = view;
    this.#inputs = inputs;
    this.#leaderStats = {
      ...noLeaderStats,
      shardBytes: (key) => sizes.shardBytes(key),
      disk: (nodeId) => {
        const disk = sizes.disk(nodeId);
        const addedBytes = this.#addedBytes.get(nodeId) ?? 0;
        return disk && { totalBytes: disk.totalBytes, usedBytes: disk.usedBytes + addedBytes };
      },
    };
    this.#loads = new Loads(view, this.#leaderStats);
  }

  /** Places the lost copies of a shard. Returns the reason if there is no capacity for one. */
  repair({ key, index, shard, before }: Damaged): string | undefined {
    const [view, loads, leaderStats] = [this.#view, this.#loads, this.#leaderStats];
    for (const { nodeId } of before.copies) loads.suppose(key, nodeId, false);
    for (const { nodeId, state } of shard.copies) {
      if (state === "STARTED" || state === "INITIALIZING") loads.suppose(key, nodeId, true);
    }
    for (const copy of shard.copies) {
      if (!isUnassignedByNodeLoss(copy) || before.copies.includes(copy)) continue;
      const question = { view, loads, leaderStats, key, index, shard, copy };
      if (!this.#place(question)) return this.#lackOfCapacity(question);
    }
    return undefined;
  }

  #place(question: CopyQuestion): boolean {
    const { key, index } = question;
    const bytes = this.#leaderStats.shardBytes(key);
    const node = this.#find(question, (one) => {
      if (bytes >= this.#freeBytesOf(one.nodeId)) return false;
      this.#inputs.budget.checksCount -= 1;
      return decideNode({ ...question, node: one }).verdict !== "no";
    });
    if (node === undefined) return false;
    const { nodeId } = node;
    this.#loads.place({ nodeId, indexName: index.name, key, primary: false, empty: true });
    addTo(this.#addedBytes, nodeId, bytes);
    this.#freeBytes.delete(nodeId);
    return true;
  }

  /**
   * Finds a node on which the rules reject the copy only for lack of capacity, and returns the
   * reason, or undefined if there is no such node.
   */
  #lackOfCapacity(question: CopyQuestion): string | undefined {
    let reason: string | undefined;
    this.#find(question, (node) => {
      this.#inputs.budget.checksCount -= 1;
      const answers = allAnswers({ ...question, node }).map(({ decision }) => decision);
      const refusals = answers.filter(({ verdict }) => verdict === "no");
      if (refusals.every(({ code }) => reasonOf(code).kind === "capacity"))
        reason = refusals[0]?.text;
      return reason !== undefined;
    });
    if (reason === undefined) return undefined;
    const hasOtherKind = this.#view.dataNodes.some(
      (node) => node.engineKind !== question.index.engineKind,
    );
    return hasOtherKind
      ? `${reason}; only nodes with ${engineText(question.index)} can take it`
      : reason;
  }

  /**
   * Returns the next node in round-robin order that passes zone awareness and the test. Awareness
   * is checked once for each group of nodes with the same label values.
   */
  #find(question: CopyQuestion, test: (node: NodeRecord) => boolean): NodeRecord | undefined {
    const { nodes } = eligibleNodes(question);
    const allowed: (boolean | undefined)[] = [];
    const stride = nodeStride % nodes.length;
    let groupsLeft = this.#groupsCountOf(nodes);
    for (let left = nodes.length; left > 0 && groupsLeft > 0; left -= 1) {
      this.#turn += 1;
      const node = nodes[(this.#turn * stride) % nodes.length];
      if (node === undefined) continue;
      const group = this.#inputs.groups.get(node.nodeId) ?? 0;
      if (allowed[group] === undefined) {
        allowed[group] = decideAwareness({ ...question, node }) === yes;
        if (!allowed[group]) groupsLeft -= 1;
      }
      if (allowed[group] && test(node)) return node;
    }
    return undefined;
  }

  #groupsCountOf(nodes: readonly NodeRecord[]): number {
    const { groups } = this.#inputs;
    const count =
      this.#groupsCounts.get(nodes) ?? new Set(nodes.map(({ nodeId }) => groups.get(nodeId))).size;
    this.#groupsCounts.set(nodes, count);
    return count;
  }

  /**
   * Cached free space below the low watermark, with which the search skips full disks without the
   * cost of the rules.
   */
  #freeBytesOf(nodeId: string): number {
    let bytes = this.#freeBytes.get(nodeId);
    if (bytes === undefined) {
      const disk = checkedDisk(this.#view, this.#leaderStats.disk(nodeId));
      const watermarks = allocationSettings(this.#view.state.settings);
      bytes = disk === undefined ? Infinity : diskRoom(disk, watermarks).belowLowBytes;
      this.#freeBytes.set(nodeId, bytes);
    }
    return bytes;
  }
}
