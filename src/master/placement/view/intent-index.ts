/** Finds the intents of a node without a scan of all intents. */
import type { NodeIntent } from "../../../common/model/model.js";

/**
 * Lookup tables for intents: requests of operators for a node, such as a drain. They are rebuilt
 * after each change, because there are few intents.
 */
export interface IntentIndex {
  readonly byNode: ReadonlyMap<string, readonly NodeIntent[]>;
  readonly byReplacement: ReadonlyMap<string, readonly NodeIntent[]>;
}

export function indexIntents(intents: Iterable<NodeIntent>): IntentIndex {
  const byNode = new Map<string, NodeIntent[]>();
  const byReplacement = new Map<string, NodeIntent[]>();
  for (const intent of intents) {
    addToList(byNode, intent.nodeId, intent);
    if (intent.kind === "replace") addToList(byReplacement, intent.replacementId, intent);
  }
  return { byNode, byReplacement };
}

export function addToList<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}
