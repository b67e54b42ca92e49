/**
 * The mark of a backing index. The state has no list of data streams: a stream is an alias whose
 * indices all have this mark.
 */
import { type Codec, natural, object, string } from "./codec.js";

export interface StreamMark {
  /** Name of the stream, and of its alias. */
  readonly name: string;
  /** From 1. The index with the highest generation is the write index. */
  readonly generation: number;
  readonly timestampField: string;
  /** Name of the index template from which this index was created. */
  readonly template: string;
}

export const streamMarkCodec: Codec<StreamMark> = object<StreamMark>({
  name: string,
  generation: natural,
  timestampField: string,
  template: string,
});

export const backingPrefix = ".ds-";

export function backingIndexName(stream: string, generation: number): string {
  return `${backingPrefix}${stream}-${String(generation).padStart(6, "0")}`;
}

/** The list of snapshots has only the names of indices, so this recognizes streams by them. */
export function groupByStream(indexNames: Iterable<string>): ReadonlyMap<string, string[]> {
  const groups = new Map<string, string[]>();
  for (const name of indexNames) {
    const stream = /^\.ds-(.+)-\d{6,}$/.exec(name)?.[1];
    if (stream === undefined) continue;
    const group = groups.get(stream);
    if (group === undefined) groups.set(stream, [name]);
    else group.push(name);
  }
  return groups;
}
