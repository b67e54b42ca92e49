/**
 * The cluster state as a limited token sees it: without forbidden indices and aliases. A route that
 * lists or counts the indices of this state cannot reveal any other.
 */
import { PersistentMap } from "../../../common/base/persistent-map.js";
import type { Steps } from "../../../common/base/steps.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { type Caller, isLimited } from "../../../common/security/access/callers.js";
import { IndexLimit } from "../../../common/security/access/index-limit.js";
import type { ReadView } from "../../cluster/control-plane.js";
import type { Slicer } from "../slicer.js";
import { catalogOf } from "./index-catalog.js";

interface LimitedState extends ClusterState {
  readonly limit?: IndexLimit;
}

/** @param state Must have all indices. */
export function limitFor(caller: Caller, state: ClusterState): IndexLimit | undefined {
  return isLimited(caller) ? new IndexLimit(caller, catalogOf(state)) : undefined;
}

/** Returns undefined unless the state is from {@link viewFor}, for a limited token. */
export function limitIn({ limit }: LimitedState): IndexLimit | undefined {
  return limit;
}

export function viewFor(
  caller: Caller,
  view: ReadView,
  slicer: Slicer,
): ReadView | Promise<ReadView> {
  const limit = limitFor(caller, view.state);
  return limit === undefined ? view : slicer.runAll(limitedView(view, limit));
}

/** Checks the names in a list that a route does not pass to `resolveExpression`. */
export function requireAllowedNames(names: readonly string[], state: ClusterState): void {
  for (const name of names) if (!/^(_all)?$|^-|\*/.test(name)) limitIn(state)?.require(name);
}

function* limitedView(view: ReadView, limit: IndexLimit): Steps<ReadView> {
  const verdicts = new Map<string, boolean>();
  const allows = (alias: string): boolean => {
    if (!verdicts.has(alias)) verdicts.set(alias, limit.allows(alias));
    return verdicts.get(alias) === true;
  };
  let indices = PersistentMap.empty<IndexRecord>();
  for (const [name, index] of view.state.indices.entries()) {
    if (limit.allowsIndex(name, index)) indices = indices.set(name, withAliases(index, allows));
    yield;
  }
  const state: LimitedState = { ...view.state, indices, limit };
  return { ...view, state };
}

function withAliases(index: IndexRecord, allows: (alias: string) => boolean): IndexRecord {
  const all = Object.entries(index.aliases);
  const kept = all.filter(([alias]) => allows(alias));
  return kept.length === all.length ? index : { ...index, aliases: Object.fromEntries(kept) };
}
