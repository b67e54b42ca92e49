/**
 * Placement rules about the capacity of a node: its number of shards, its disk and its CPU.
 * Rules whose names end in `Remain` decide whether a copy may stay on its node, and the others
 * whether a node may get a copy.
 */
import { bytesText } from "../../../common/base/text.js";
import { counted } from "../../../common/base/counted.js";
import {
  allocationSettings,
  indexAllocationSettings,
  type AllocationSettings,
} from "../../state/settings/allocation-settings.js";
import { watermarkBytes } from "../../../common/model/setting-values.js";
import { clusterSettings, indexSettings } from "../../../common/model/settings-table.js";
import { shardRefOf } from "../../state/indices/shard-copies.js";
import { limits } from "../limits.js";
import type { ClusterView } from "../view/cluster-view.js";
import type { DiskStats, LeaderStats, NodeCpuLoad } from "../view/leader-stats.js";
import type { Loads } from "../view/loads.js";
import { yes, type Decision, type NodeQuestion } from "./decision.js";
import { eligibleNodes, type EligibleNodes } from "./node-selection.js";
import { startsEmpty } from "../../../common/model/restore-origin.js";

export function isFull(count: number, limit: number): boolean {
  return limit > 0 && count >= limit;
}

function isOverfull(count: number, limit: number): boolean {
  return limit > 0 && count > limit;
}

export function decideMaxShards({ node, loads }: NodeQuestion): Decision {
  const { maxShards } = node.attributes;
  const held = loads.held(node.nodeId);
  if (!isFull(held, maxShards)) return yes;
  const text = `${node.nodeId} holds ${counted(held, "shard")}, its configured maximum`;
  return { verdict: "no", code: "max_shards", text: `${text} (max_shards=${String(maxShards)})` };
}

/** Copies that are leaving still count against the `total_shards_per_node` limits. */
export function decideShardsPerNode({ view, index, node, loads }: NodeQuestion): Decision {
  const { nodeId } = node;
  const limit = allocationSettings(view.state.settings).totalShardsPerNode;
  const held = loads.held(nodeId);
  if (isFull(held, limit)) return tooManyShards(nodeId, held, { limit });
  const indexLimit = indexAllocationSettings(index.settings).totalShardsPerNode;
  if (indexLimit <= 0) return yes;
  const ofIndex = loads.indexHeld(nodeId, index.name);
  if (!isFull(ofIndex, indexLimit)) return yes;
  return tooManyShards(nodeId, ofIndex, { limit: indexLimit, indexName: index.name });
}

/**
 * A copy must leave a node that exceeds a `total_shards_per_node` limit even without the copies
 * that are leaving.
 */
export function decideShardsPerNodeRemain({ view, index, node, loads }: NodeQuestion): Decision {
  const { nodeId } = node;
  const limit = allocationSettings(view.state.settings).totalShardsPerNode;
  const staying = loads.copies(nodeId);
  if (isOverfull(staying, limit)) return tooManyShards(nodeId, staying, { limit });
  const indexLimit = indexAllocationSettings(index.settings).totalShardsPerNode;
  const ofIndex = loads.indexCopies(nodeId, index.name);
  if (!isOverfull(ofIndex, indexLimit)) return yes;
  return tooManyShards(nodeId, ofIndex, { limit: indexLimit, indexName: index.name });
}

function tooManyShards(
  nodeId: string,
  count: number,
  { limit, indexName }: { readonly limit: number; readonly indexName?: string },
): Decision {
  const setting = (indexName === undefined ? clusterSettings : indexSettings).totalShardsPerNode
    .key;
  const shards = `${counted(count, "shard")}${indexName === undefined ? "" : ` of index ${indexName}`}`;
  const maximum = count > limit ? "more than the maximum" : "the maximum";
  const text = `${nodeId} holds ${shards}, ${maximum} [${setting}=${String(limit)}]`;
  return { verdict: "no", code: "total_shards_per_node", text, setting };
}

/** Bytes that fit on a disk until it reaches each watermark, negative if it is already above. */
export interface DiskRoom {
  /** For copies that need new disk space. */
  readonly belowLowBytes: number;
  /** For copies that need none: new primaries, and copies whose files are already on the disk. */
  readonly belowHighBytes: number;
}

type Watermarks = Pick<AllocationSettings, "diskLow" | "diskHigh">;

export function diskRoom(
  { usedBytes, totalBytes }: DiskStats,
  { diskLow, diskHigh }: Watermarks,
): DiskRoom {
  return {
    belowLowBytes: watermarkBytes(diskLow, totalBytes) - usedBytes,
    belowHighBytes: watermarkBytes(diskHigh, totalBytes) - usedBytes,
  };
}

/**
 * Returns the bytes that must leave a disk in addition to those that are already leaving, or
 * undefined if no copy must leave. Copies start to leave at the high watermark, and continue until
 * the disk is below the low watermark. Otherwise, the disk would soon reach the high watermark
 * again.
 */
export function excessBytes(
  disk: DiskStats,
  watermarks: Watermarks,
  moving: { readonly arrivingBytes: () => number; readonly leavingBytes: () => number },
): number | undefined {
  const { belowLowBytes, belowHighBytes } = diskRoom(disk, watermarks);
  if (belowLowBytes > 0) return undefined;
  const leavingBytes = moving.leavingBytes();
  if (belowHighBytes > 0 && leavingBytes === 0) return undefined;
  const excess = moving.arrivingBytes() - leavingBytes - belowLowBytes;
  return excess < 0 ? undefined : excess;
}

/**
 * Returns the disk if the watermarks apply to it. They do not apply if they are disabled, if the
 * node reports no disk usage, or if it is the only data node.
 */
export function checkedDisk(view: ClusterView, disk: DiskStats | undefined): DiskStats | undefined {
  const { diskThresholdEnabled } = allocationSettings(view.state.settings);
  if (!diskThresholdEnabled || view.dataNodes.length <= 1) return undefined;
  return disk === undefined || disk.totalBytes <= 0 ? undefined : disk;
}

/**
 * A copy must not bring a disk above the low watermark. A copy that needs no new disk space is
 * allowed up to the high watermark. Copies that the node is still receiving count as used space.
 */
export function decideDisk(question: NodeQuestion): Decision {
  const { view, node, loads, leaderStats, key } = question;
  const disk = checkedDisk(view, leaderStats.disk(node.nodeId));
  if (disk === undefined) return yes;
  const { belowLowBytes, belowHighBytes } = diskRoom(disk, allocationSettings(view.state.settings));
  const needsSpace = !needsNoDiskSpace(question);
  const arrivingBytes =
    loads.arrivingBytes(node.nodeId) + (needsSpace ? leaderStats.shardBytes(key) : 0);
  if (arrivingBytes < (needsSpace ? belowLowBytes : belowHighBytes)) {
    return needsSpace ? decideUnmeasured(question, belowLowBytes - arrivingBytes) : yes;
  }
  const usedBytes = disk.usedBytes + arrivingBytes;
  return tooFull(question, {
    disk,
    usedBytes,
    mark: needsSpace ? "low" : "high",
    uses: "would use",
  });
}

/**
 * An unassigned copy waits for the next disk usage if the node's newest copies may fill the room.
 */
function decideUnmeasured({ copy, node, leaderStats }: NodeQuestion, roomBytes: number): Decision {
  const unmeasuredBytes = leaderStats.unmeasuredBytes?.(node.nodeId) ?? 0;
  if (copy.state !== "UNASSIGNED" || unmeasuredBytes < roomBytes) return yes;
  const text = `${node.nodeId} has just received a copy, and has not reported its disk usage since`;
  const atMs = leaderStats.nowMs + limits.diskReportWaitMs;
  return { verdict: "throttle", code: "held_back", text, atMs };
}

export function decideDiskRemain(question: NodeQuestion): Decision {
  const { view, node, loads, leaderStats } = question;
  const disk = checkedDisk(view, leaderStats.disk(node.nodeId));
  if (disk === undefined) return yes;
  const watermarks = allocationSettings(view.state.settings);
  const excess = excessBytes(disk, watermarks, {
    arrivingBytes: () => loads.arrivingBytes(node.nodeId),
    leavingBytes: () => loads.leavingBytes(node.nodeId),
  });
  if (excess === undefined) return yes;
  const usedBytes = watermarkBytes(watermarks.diskLow, disk.totalBytes) + excess;
  if (diskRoom(disk, watermarks).belowHighBytes <= 0) {
    return tooFull(question, { disk, usedBytes, mark: "high", uses: "uses" });
  }
  const uses = "is moving copies away, but still uses";
  return tooFull(question, { disk, usedBytes, mark: "low", uses });
}

function needsNoDiskSpace({ copy, shard, index, node, leaderStats }: NodeQuestion): boolean {
  if (copy.state !== "UNASSIGNED") return false;
  if (copy.role === "primary") return startsEmpty(index, shard);
  if (copy.nodeId !== node.nodeId) return false;
  const ref = shardRefOf(index, shard);
  return leaderStats.holds(node.nodeId, { ...ref, allocationId: copy.allocationId });
}

function tooFull(
  { node, view }: NodeQuestion,
  details: {
    readonly disk: DiskStats;
    readonly usedBytes: number;
    readonly mark: "low" | "high";
    readonly uses: string;
  },
): Decision {
  const { disk, usedBytes, mark, uses } = details;
  const name = mark === "low" ? "diskLow" : "diskHigh";
  const setting = clusterSettings[name].key;
  const value = allocationSettings(view.state.settings)[name];
  const percent = ((100 * usedBytes) / disk.totalBytes).toFixed(1);
  const usage = `${uses} ${percent} % of its ${bytesText(disk.totalBytes)} disk`;
  const text = `${node.nodeId} ${usage}, above the ${mark} watermark [${setting}=${value.text}]`;
  return { verdict: "no", code: `disk_${mark}_watermark`, text, setting };
}

/** Highest watermark that a disk has reached, or `roomy` if it is below all of them. */
export type DiskStage = "roomy" | "low" | "high" | "flood";

export function diskStage(
  { usedBytes, totalBytes }: DiskStats,
  clusterSettings: Readonly<Record<string, string>>,
): DiskStage {
  const { diskLow, diskHigh, diskFlood } = allocationSettings(clusterSettings);
  if (usedBytes >= watermarkBytes(diskFlood, totalBytes)) return "flood";
  if (usedBytes >= watermarkBytes(diskHigh, totalBytes)) return "high";
  return usedBytes >= watermarkBytes(diskLow, totalBytes) ? "low" : "roomy";
}

export function isBusy(cpuLoad: NodeCpuLoad | undefined): boolean {
  return cpuLoad !== undefined && cpuLoad.cpuPercent >= limits.hotCpuPercentMin;
}

export function areCalm(meanPercent: number): boolean {
  return meanPercent < limits.calmCpuPercentMax;
}

export function meanCpuPercent(cpuLoads: Iterable<NodeCpuLoad | undefined>): number {
  let sum = 0;
  let count = 0;
  for (const cpuLoad of cpuLoads) {
    if (cpuLoad === undefined) continue;
    sum += cpuLoad.cpuPercent;
    count += 1;
  }
  return count === 0 ? 0 : sum / count;
}

/**
 * A node with a busy CPU gets a copy only as a last resort, unless the mean CPU usage of the nodes
 * that the index may use is also high.
 */
export function decideNodeCpuLoad(question: NodeQuestion): Decision {
  const { node, leaderStats, loads } = question;
  const cpuLoad = leaderStats.cpuLoad(node.nodeId);
  if (cpuLoad === undefined || !isBusy(cpuLoad)) return yes;
  const mean = cachedMean(loads, eligibleNodes(question), leaderStats);
  if (!areCalm(mean)) return yes;
  const usage = `${node.nodeId} uses ${cpuLoad.cpuPercent.toFixed(0)} % of its CPU`;
  const text = `${usage}; the nodes eligible for this index use ${mean.toFixed(0)} % on average`;
  return { verdict: "not_preferred", code: "node_heat", text };
}

/** Mean CPU usage of a set of nodes, cached for one allocator run because every copy needs it. */
const means = new WeakMap<Loads, WeakMap<EligibleNodes, number>>();

function cachedMean(loads: Loads, eligible: EligibleNodes, leaderStats: LeaderStats): number {
  let byNodes = means.get(loads);
  if (byNodes === undefined) {
    byNodes = new WeakMap();
    means.set(loads, byNodes);
  }
  let mean = byNodes.get(eligible);
  if (mean === undefined) {
    mean = meanCpuPercent(eligible.nodes.map(({ nodeId }) => leaderStats.cpuLoad(nodeId)));
    byNodes.set(eligible, mean);
  }
  return mean;
}
