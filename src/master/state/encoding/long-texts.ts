/**
 * Encodes the longest items in pieces, so that other work can run in between. A deleted index is
 * one item with all its shards, and can have several megabytes.
 */
import type { Steps } from "../../../common/base/steps.js";
import {
  type IndexRecord,
  shardCodec,
  type Tombstone,
  tombstoneCodec,
} from "../../../common/model/model.js";

export interface ValueText {
  (): string;
  /** Set only for a long value. Yields the same text in short pieces. */
  readonly pieces?: () => Iterable<string>;
}

/** About 1 ms of encoding. */
const copiesPerPieceCount = 512;

export function tombstoneText(tombstone: Tombstone): ValueText {
  const text = (): string => tombstoneCodec.text(tombstone);
  const { kept } = tombstone;
  if (kept === undefined) return text;
  const copiesPerShardCount = kept.settings.numberOfReplicas + 1;
  const shardsCount = Math.ceil(copiesPerPieceCount / copiesPerShardCount);
  if (kept.shards.length <= shardsCount) return text;
  return Object.assign(text, { pieces: () => tombstonePieces(tombstone, kept, shardsCount) });
}

function* tombstonePieces(
  tombstone: Tombstone,
  restorable: IndexRecord,
  shardsCount: number,
): Generator<string> {
  const textWith = (count: number): string =>
    tombstoneCodec.text({
      ...tombstone,
      kept: { ...restorable, shards: restorable.shards.slice(0, count) },
    });
  const [frame, withOne] = [textWith(0), textWith(1)];
  // The two texts first differ where the shards begin.
  let at = 0;
  while (frame.charCodeAt(at) === withOne.charCodeAt(at)) at += 1;
  yield frame.slice(0, at);
  for (let from = 0; from < restorable.shards.length; from += shardsCount) {
    const texts = restorable.shards
      .slice(from, from + shardsCount)
      .map((one) => shardCodec.text(one));
    yield `${from === 0 ? "" : ","}${texts.join(",")}`;
  }
  yield frame.slice(at);
}

const piecesPerStepCount = 4;

/** A short value is cheaper to encode directly than with {@link textSteps}. */
export function isLong(text: ValueText | undefined): boolean {
  return text?.pieces !== undefined;
}

/** Pauses only within a long value. An item that does not exist has an empty text. */
export function* textSteps(text: ValueText | undefined): Steps<string> {
  if (text?.pieces === undefined) return text?.() ?? "";
  const pieces: string[] = [];
  for (const piece of text.pieces()) {
    if (pieces.push(piece) % piecesPerStepCount === 0) yield;
  }
  return pieces.join("");
}
