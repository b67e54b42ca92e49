/** Chooses and builds the next change of a copy's segments. It only reads the database. */
import {
  cleanupOf,
  compactionOf,
  rebuild,
  type Rebuilt,
  recentBlocksOf,
  sealingOf,
  type Task,
  uncheckedEndOf,
  updateOf,
  conversionOf,
} from "../../search/blocks/rebuilds.js";
import type { ShardView } from "../../search/blocks/shard-view.js";
import type { Mapping } from "../../search/fields/mapping.js";
import type { BlockSizes } from "../../search/limits.js";
import type { Connection } from "../database/connection.js";
import { forgetView, viewOf } from "./views.js";
import { buildSegment } from "../../search/blocks/segment-builder.js";
import type { SegmentFormat } from "../../search/blocks/bytes.js";

/** The rebuilds that a copy needs, apart from those after a change of its mapping. */
export interface Backlog {
  /** The size of the recent rows, in blocks. */
  readonly recentBlocks: number;
  readonly needsCompaction: boolean;
  readonly hasSegments: boolean;
  readonly hasOldSegments: boolean;
  /** Replaced and removed documents in the segments. */
  readonly marksCount: number;
  /** The keys of the recent rows. */
  readonly recentStart: number;
  readonly recentEnd: number;
}

export type Goal =
  | { readonly is: "sealing" | "compaction" | "conversion" }
  /** The segments that begin at this number or later are known to fit the mapping. */
  | { readonly is: "update"; readonly belowNumber: number }
  /** The segments that begin at this number or later have at most this share of marked bytes. */
  | { readonly is: "cleanup"; readonly belowNumber: number; readonly shareMax: number };

export interface BuildOptions {
  readonly sizes: BlockSizes;
  readonly format: SegmentFormat;
}

export interface Built {
  readonly rebuilt: Rebuilt;
  /** The next `belowNumber` of the goal. */
  readonly belowNumber: number;
}

export function backlogOf(view: ShardView, sizes: BlockSizes): Backlog {
  return {
    recentBlocks: recentBlocksOf(view, sizes),
    needsCompaction: compactionOf(view, sizes) !== undefined,
    hasSegments: view.sealed.length > 0,
    hasOldSegments: conversionOf(view) !== undefined,
    marksCount: view.sealed.reduce((sum, { marksCount }) => sum + marksCount, 0),
    recentStart: view.root.recentStart,
    recentEnd: view.root.recentEnd,
  };
}

/**
 * Returns undefined if the goal is reached. It holds no transaction while it builds, so the
 * write-ahead log can be reset. Its rows stay, because only a rebuild removes rows.
 */
export function build(
  connection: Connection,
  goal: Goal,
  mapping: Mapping,
  { sizes, format }: BuildOptions,
): Built | undefined {
  try {
    const { view } = viewOf(connection);
    const task = taskOf(view, goal, mapping, sizes);
    if (task === undefined) return undefined;
    const rebuilt = rebuild(view, task, (pages) => buildSegment(pages, mapping, sizes, format));
    return { rebuilt, belowNumber: uncheckedEndOf(view, task, rebuilt) };
  } finally {
    forgetView(connection);
  }
}

function taskOf(
  view: ShardView,
  goal: Goal,
  mapping: Mapping,
  sizes: BlockSizes,
): Task | undefined {
  if (goal.is === "update") return updateOf(view, mapping, goal.belowNumber);
  if (goal.is === "cleanup") return cleanupOf(view, goal.shareMax, goal.belowNumber);
  if (goal.is === "conversion") return conversionOf(view);
  return goal.is === "sealing" ? sealingOf(view) : compactionOf(view, sizes);
}
