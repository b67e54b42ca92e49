/** Fits the sizes of segments to the memory of the node. */
import { type BlockSizes, defaultBlockSizes } from "../../search/limits.js";
import type { Sizing } from "../sizing.js";

/** A small node builds smaller segments, because each one is built in memory. */
export function blockSizesOf({ segmentShare }: Sizing): BlockSizes {
  const segmentCostBytesMax = Math.floor(segmentShare * defaultBlockSizes.segmentCostBytesMax);
  return { ...defaultBlockSizes, segmentCostBytesMax };
}
