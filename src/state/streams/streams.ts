/** Finds data streams and their backing indices. */
import { sortedBy } from "../../base/sorted.js";
import { aliasNames, indexNamesOfAlias } from "../health.js";
import type { ClusterState, IndexRecord } from "../model/model.js";
import { backingIndexName, type StreamMark } from "../model/stream.js";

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

/** Returns the generation of the next backing index. It skips those whose name is in use. */
export function nextGeneration(state: ClusterState, stream: string): number {
  const isTaken = (name: string): boolean =>
    state.indices.has(name) || indexNamesOfAlias(state, name).length > 0;
  let generation = (findStream(state, stream)?.generation ?? 0) + 1;
  while (isTaken(backingIndexName(stream, generation))) generation += 1;
  return generation;
}
