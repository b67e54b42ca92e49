/** Finds data streams by names and patterns, in the cluster and in a snapshot. */
import { filterSteps, mapSteps, type Steps } from "../../../../common/base/steps.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { findStream, isStream, type Stream, streamNames } from "../../../state/streams/streams.js";
import { isPattern, matcherOf, requireFewPatterns } from "../snapshots/names.js";

/**
 * Returns the streams in the order of their names, and skips unknown names. An entry that begins
 * with `-` removes earlier matches.
 *
 * @throws MasterError if there are too many patterns.
 */
export function* selectStreams(names: readonly string[], state: ClusterState): Steps<Stream[]> {
  requireFewPatterns(names);
  const all = names.some(isPattern) ? streamNames(state) : [];
  const selected = new Set<string>();
  for (const entry of names) {
    const isExcluded = entry.startsWith("-");
    const name = isExcluded ? entry.slice(1) : entry;
    const matches = isPattern(name) ? yield* filterSteps(all, matcherOf(name)) : [name];
    for (const match of matches) {
      if (isExcluded) selected.delete(match);
      else selected.add(match);
    }
    yield;
  }
  const streams = yield* mapSteps([...selected].sort(), (name) => findStream(state, name));
  return streams.filter((stream) => stream !== undefined);
}

/** Ignores patterns and exclusions. */
export function unknownStreams(names: readonly string[], state: ClusterState): string[] {
  return names.filter(
    (name) => !isPattern(name) && !name.startsWith("-") && !isStream(state, name),
  );
}
