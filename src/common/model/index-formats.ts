/**
 * The parts of an index record that only an index in disk format 2 has.
 *
 * A request requires only the last version of its index that was not a guess. Otherwise, masters
 * that stop right after a guess would leave each node unusable that has missed it.
 */
import { type Codec, natural, object } from "./codec.js";

export interface IndexFormats {
  readonly current: number;
  /** 1 for a converted index. */
  readonly created: number;
}

export const indexFormatsCodec: Codec<IndexFormats> = object({
  current: natural,
  created: natural,
});

/** Between these two versions of an index, only guessed fields were added or marked. */
export interface GuessSpan {
  readonly from: number;
  readonly to: number;
}

export const guessSpanCodec: Codec<GuessSpan> = object({ from: natural, to: natural });

/** Returns the version of the last change that was not a guess. A data node needs no later one. */
export function declaredVersionOf(index: {
  readonly version: number;
  readonly guessSpan?: GuessSpan | undefined;
}): number {
  return index.guessSpan?.to === index.version ? index.guessSpan.from : index.version;
}
