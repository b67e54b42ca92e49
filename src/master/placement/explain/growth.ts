/**
 * Measures the disk usage of each storage tier, and predicts it from hourly samples, so that
 * loss-check.ts can warn before capacity runs out. It compares only the means of whole days, so
 * daily cycles do not count as growth.
 */
import { allocationSettings } from "../../state/settings/allocation-settings.js";
import { isRelocationTarget, primaryOf, type ShardRecord } from "../../../common/model/model.js";
import { diskRoom } from "../rules/capacity.js";
import { type ClusterView, shardKey } from "../view/cluster-view.js";
import type { DiskStats, LeaderStats } from "../view/leader-stats.js";
import { addTo } from "../view/loads.js";
import { addToList } from "../view/intent-index.js";

/** With fewer days of samples, a single bulk import of data would look like steady growth. */
const historyDaysMin = 4;
/** With eight days, the first and the last are the same day of the week. */
export const historyDaysMax = 8;
/** A day with fewer samples may have missed its peak. */
const samplesPerDayMin = 18;

/** Neither figure changes when copies move, or when nodes join or leave. */
interface TierUsage {
  /** Total size of the shard copies in the tier, including unassigned ones. */
  readonly copiesBytes: number;
  /** Mean size of all other files on a node. */
  readonly otherBytes: number;
}

/** By storage tier. */
export type Usage = ReadonlyMap<string, TierUsage>;

export interface UsageSample {
  readonly hoursAgo: number;
  readonly usage: Usage;
}

export type Sizes = Pick<LeaderStats, "disk" | "shardBytes">;

export function measureUsage(view: ClusterView, sizes: Sizes): Usage {
  const copies = new Map<string, number>();
  for (const { name, shards } of view.state.indices.values()) {
    for (const shard of shards) {
      const count = shard.copies.filter((copy) => !isRelocationTarget(copy)).length;
      addTo(copies, tierOf(view, shard), count * sizes.shardBytes(shardKey(name, shard.number)));
    }
  }
  const usage = new Map<string, TierUsage>();
  for (const [tier, disks] of disksByTier(view, sizes)) {
    const otherBytes = sum(disks, (disk) => disk.usedBytes - disk.copiesBytes) / disks.length;
    usage.set(tier, { copiesBytes: copies.get(tier) ?? 0, otherBytes });
  }
  return usage;
}

export interface Trend {
  /** Bytes by which the daily peak is expected to exceed the current usage. */
  readonly riseBytes: number;
  readonly perDayBytes: number;
}

const noTrend: Trend = { riseBytes: 0, perDayBytes: 0 };

/** Estimates the growth of disk usage from `days`: the sampled bytes of each day, newest first. */
export function trendOf(days: readonly (readonly number[])[], currentBytes: number): Trend {
  if (days.length < historyDaysMin) return noTrend;
  const means = days.map((samples) => sum(samples, (bytes) => bytes) / samples.length);
  const steps = means.slice(1).map((mean, day) => (means[day] ?? mean) - mean);
  // `steps` are the changes of the mean from day to day. A single import can raise two steps, so
  // the growth per day is capped at the third largest step.
  const third = steps.toSorted((a, b) => b - a)[2] ?? 0;
  // The mean step also caps the growth, because it is zero if weekly deletions remove the new data.
  const meanStep = sum(steps, (step) => step) / steps.length;
  const perDayBytes = Math.min(lowerMedian(steps), third, meanStep);
  // The rise to the daily peak is capped at the usual range within a day, because usage does not
  // return to the last peak after data was deleted.
  const swingBytes = lowerMedian(
    days.map((samples) => Math.max(...samples) - Math.min(...samples)),
  );
  const riseBytes = Math.min(Math.max(...(days[0] ?? [])) - currentBytes, swingBytes);
  return { riseBytes: Math.max(0, riseBytes), perDayBytes: Math.max(0, perDayBytes) };
}

/** Returns the samples of each day, up to the first day with too few of them. */
function wholeDays(history: readonly UsageSample[]): UsageSample[][] {
  const days: UsageSample[][] = [];
  for (let day = 0; day < historyDaysMax; day += 1) {
    const samples = history.filter(({ hoursAgo }) => Math.floor(hoursAgo / 24) === day);
    if (samples.length < samplesPerDayMin) break;
    days.push(samples);
  }
  return days;
}

export interface Forecast {
  /**
   * Number of days that the forecast covers: twice the span of the history, so 6 to 14. A longer
   * forecast would be unreliable, because the error of the estimated growth adds up each day.
   */
  readonly daysMax: number;
  /** Returns the sizes at the daily peak after a number of days. */
  readonly after: (days: number) => Sizes;
}

/**
 * Forecasts the disk usage, or returns undefined if the history is too short. All shards of a tier
 * grow by the same factor.
 */
export function forecastOf(
  view: ClusterView,
  sizes: Sizes,
  { usage, history }: { readonly usage: Usage; readonly history: readonly UsageSample[] },
): Forecast | undefined {
  const days = wholeDays(history);
  if (days.length < historyDaysMin) return undefined;
  const tiers = [...disksByTier(view, sizes)].map(([tier, disks]) => {
    const now = usage.get(tier) ?? { copiesBytes: 0, otherBytes: 0 };
    const trend = (field: keyof TierUsage): Trend => {
      const values = days.map((day) => day.flatMap((one) => one.usage.get(tier)?.[field] ?? []));
      return trendOf(
        values.filter(({ length }) => length >= samplesPerDayMin),
        now[field],
      );
    };
    return { tier, disks, now, copies: trend("copiesBytes"), other: trend("otherBytes") };
  });
  const cache = new Map<number, Sizes>();
  const sizesAfter = (daysCount: number): Sizes => {
    const grown = ({ riseBytes, perDayBytes }: Trend): number =>
      riseBytes + daysCount * perDayBytes;
    const growthRatios = new Map<string, number>();
    const all = new Map<string, DiskStats>();
    for (const { tier, disks, now, copies, other } of tiers) {
      const ratio = now.copiesBytes > 0 ? grown(copies) / now.copiesBytes : 0;
      growthRatios.set(tier, ratio);
      const filled = distributeGrowth(
        view,
        disks,
        (disk) => ratio * disk.copiesBytes + grown(other),
      );
      for (const disk of filled) all.set(disk.nodeId, disk);
    }
    return {
      disk: (nodeId) => all.get(nodeId),
      shardBytes: (key) => {
        const shard = view.place(key)?.shard;
        const ratio = shard === undefined ? 0 : (growthRatios.get(tierOf(view, shard)) ?? 0);
        return sizes.shardBytes(key) * (1 + ratio);
      },
    };
  };
  const after = (daysCount: number): Sizes => {
    const found = cache.get(daysCount) ?? sizesAfter(daysCount);
    cache.set(daysCount, found);
    return found;
  };
  return { daysMax: 2 * (days.length - 1), after };
}

interface NodeDisk extends DiskStats {
  readonly nodeId: string;
  readonly copiesBytes: number;
}

/**
 * Returns the disks with their predicted growth added. Growth that would bring a disk above the low
 * watermark is spread over the other disks, because new and moved copies would go there.
 */
function distributeGrowth(
  view: ClusterView,
  disks: readonly NodeDisk[],
  growthOf: (disk: NodeDisk) => number,
): NodeDisk[] {
  const watermarks = allocationSettings(view.state.settings);
  const parts = disks.map((disk) => {
    const roomBytes = Math.max(0, diskRoom(disk, watermarks).belowLowBytes);
    const ownBytes = Math.min(roomBytes, growthOf(disk));
    return { disk, ownBytes, leftBytes: roomBytes - ownBytes };
  });
  const excessBytes = sum(parts, ({ disk, ownBytes }) => growthOf(disk) - ownBytes);
  const spareBytes = sum(parts, (part) => part.leftBytes);
  const filledFraction = Math.min(1, excessBytes / Math.max(1, spareBytes));
  return parts.map(({ disk, ownBytes, leftBytes }) => ({
    ...disk,
    usedBytes: disk.usedBytes + ownBytes + filledFraction * leftBytes,
  }));
}

function disksByTier(view: ClusterView, sizes: Sizes): Map<string, NodeDisk[]> {
  const tiers = new Map<string, NodeDisk[]>();
  for (const { nodeId, status, attributes } of view.dataNodes) {
    const disk = sizes.disk(nodeId);
    if (status === "offline" || disk === undefined || disk.totalBytes <= 0) continue;
    const copiesBytes = sum([...view.load(nodeId).held], (key) => sizes.shardBytes(key));
    addToList(tiers, attributes.storageTier, { ...disk, nodeId, copiesBytes });
  }
  return tiers;
}

function tierOf({ state }: ClusterView, shard: ShardRecord): string {
  return state.nodes.get(primaryOf(shard)?.nodeId ?? "")?.attributes.storageTier ?? "";
}

function lowerMedian(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? 0;
}

function sum<T>(items: readonly T[], valueOf: (item: T) => number): number {
  return items.reduce((total, item) => total + valueOf(item), 0);
}
