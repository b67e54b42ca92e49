/** Finds data streams and their backing indices. */
import { sortedBy } from "../../../common/base/sorted.js";
import { aliasNames, indexNamesOfAlias } from "../health.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { backingIndexName, backingPrefix, type StreamMark } from "../../../common/model/stream.js";

export interface BackingIndex extends IndexRecord {
  readonly stream: StreamMark;
}

/** The fields of the mark are those of the write index. */
export interface Stream extends StreamMark {
  /** Oldest first. */
  readonly indices: readonly BackingIndex[];
  readonly writeIndex: BackingIndex;
}

/** Takes constant time. */
export function isStream(state: ClusterState, name: string): boolean {
  const [first] = indexNamesOfAlias(state, name);
  return first !== undefined && state.indices.get(first)?.stream?.name === name;
}

export function findStream(state: ClusterState, name: string): Stream | undefined {
  if (!isStream(state, name)) return undefined;
  const indices = indexNamesOfAlias(state, name)
    .map((indexName) => state.indices.get(indexName))
    .filter((index): index is BackingIndex => index?.stream !== undefined)
    .sort((a, b) => a.stream.generation - b.stream.generation);
  const writeIndex = indices.at(-1);
  return writeIndex && { ...writeIndex.stream, indices, writeIndex };
}

/** Sorted. */
export function streamNames(state: ClusterState): readonly string[] {
  const names = [...aliasNames(state)].filter((name) => isStream(state, name));
  return sortedBy(names, (name) => name);
}

/**
 * Returns the generation of the next backing index. It skips those whose name is in use. It also
 * exceeds the dangling ones, which restored masters have forgotten, so that an operator can adopt
 * them without moving the writes.
 */
export function nextGeneration(state: ClusterState, stream: string): number {
  const isTaken = (name: string): boolean =>
    state.indices.has(name) || indexNamesOfAlias(state, name).length > 0;
  const present = findStream(state, stream)?.generation ?? 0;
  let generation = Math.max(present, highestDangling(state, stream)) + 1;
  while (isTaken(backingIndexName(stream, generation))) generation += 1;
  return generation;
}

function highestDangling({ nodes, absences }: ClusterState, stream: string): number {
  const prefix = `${backingPrefix}${stream}-`;
  let highest = 0;
  for (const { dangling = [] } of [...nodes.values(), ...absences.values()]) {
    for (const { indexName } of dangling) {
      if (!indexName.startsWith(prefix)) continue;
      const digits = indexName.slice(prefix.length);
      if (/^\d{6,9}$/.test(digits)) highest = Math.max(highest, Number(digits));
    }
  }
  return highest;
}
