/** Sizes with which a few documents fill several pages, blocks and segments. */
import type { BlockSizes } from "../../../src/node/search/limits.js";

export const tinyBlocks: BlockSizes = {
  pageBytesTarget: 150,
  sampleBytes: 100,
  blockChangesCount: 4,
  blockBytes: 4000,
  segmentSlotsMax: 16,
  segmentCostBytesMax: 2 ** 20,
  mergedSegmentsCount: 3,
  outsidePathsMax: 100,
  layoutStepsMax: 200,
  draftDocumentsMin: 2,
  draftCostBytesMax: 2 ** 19,
};
