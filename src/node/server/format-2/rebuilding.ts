/** Chooses and builds the next change of a copy's segments. It only reads the database. */
import {
  compactionOf,
  rebuild,
  type Rebuilt,
  recentBlocksOf,
  sealingOf,
  updateOf,
} from "../../search/blocks/rebuilds.js";
import type { ShardView } from "../../search/blocks/shard-view.js";
import type { Mapping } from "../../search/fields/mapping.js";
import type { BlockSizes } from "../../search/limits.js";
import type { Connection } from "../database/connection.js";
import { forgetView, viewOf } from "./views.js";

/** The rebuilds that a copy needs, apart from those after a change of its mapping. */
export interface Backlog {
  /** The size of the recent rows, in blocks. */
  readonly recentBlocks: number;
  readonly needsCompaction: boolean;
  readonly hasSegments: boolean;
}

export type Goal =
  | { readonly is: "sealing" | "compaction" }
  /** The segments that begin at this number or later are known to fit the mapping. */
  | { readonly is: "update"; readonly belowNumber: number };

export interface Built {
  readonly rebuilt: Rebuilt;
  /** The first number of the replaced segments. */
  readonly firstNumber: number;
}

export function backlogOf(view: ShardView, sizes: BlockSizes): Backlog {
  return {
    recentBlocks: recentBlocksOf(view, sizes),
    needsCompaction: compactionOf(view, sizes) !== undefined,
    hasSegments: view.sealed.length > 0,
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
  sizes: BlockSizes,
): Built | undefined {
  try {
    const { view } = viewOf(connection);
    const taskOf = goal.is === "sealing" ? sealingOf : compactionOf;
    const task =
      goal.is === "update" ? updateOf(view, mapping, goal.belowNumber) : taskOf(view, sizes);
    if (task === undefined) return undefined;
    return {
      rebuilt: rebuild(view, task, mapping, sizes),
      firstNumber: view.layout[task.start]?.firstNumber ?? 0,
    };
  } finally {
    forgetView(connection);
  }
}
