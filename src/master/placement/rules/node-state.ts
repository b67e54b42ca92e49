/**
 * Placement rules about the state of a node: its health, its software, its files, and its intents.
 * An intent is an operator's request to drain, exclude, restart or replace the node.
 */
import { limits } from "../../../common/model/limits.js";
import {
  type DanglingShard,
  hasCapability,
  primaryOf,
  type NodeIntent,
  type NodeIntentKind,
  type NodeRecord,
} from "../../../common/model/model.js";
import { prefersLastNode } from "../../state/nodes/mass-loss.js";
import type { NodeAttributes } from "../../../common/model/node-facts.js";
import { shardRefOf } from "../../state/indices/shard-copies.js";
import type { ClusterView } from "../view/cluster-view.js";
import { yes, type DeciderCode, type Decision, type NodeQuestion } from "./decision.js";
import { isEmptying } from "./node-selection.js";
import { sqliteKind } from "../../state/nodes/engine-kind.js";
import { awaitsRestore, startsEmpty } from "../../../common/model/restore-origin.js";

/**
 * Only a healthy data node gets copies, and only after it has reported its shards: before that, the
 * files on its disk are unknown.
 */
export function decideNodeStatus({ node, leaderStats }: NodeQuestion): Decision {
  const { nodeId, status, statusReason } = node;
  const code = "node_status";
  if (node.nodeType !== "data") {
    return { verdict: "no", code, text: `${nodeId} is not a data node` };
  }
  if (status !== "healthy") {
    const reason = statusReason === "" ? "" : `: ${statusReason}`;
    return { verdict: "no", code, text: `${nodeId} is ${status}${reason}` };
  }
  if (leaderStats.isReady(nodeId)) return yes;
  const text = `${nodeId} has not reported its shards since it registered`;
  return { verdict: "no", code: "node_not_reported", text };
}

/**
 * A node with an intent gets no new copies. With `restart` or `exclude`, or as a replacement, the
 * node gets back the copies that it had. The copies of a replaced node may only go to its
 * replacement, which takes no other copies until the replaced node is empty.
 */
export function decideNodeIntent(question: NodeQuestion): Decision {
  const { view, node, copy } = question;
  if (view.state.intents.size === 0) return yes;
  for (const intent of view.intentsOf(node.nodeId)) {
    if (isEmptying(intent) || !isReturning(question)) return rejectedBy(intent);
  }
  if (isReturning(question) && !blocksReplacement(question)) return yes;
  const from = { nodeId: copy.nodeId, isAssigned: copy.state !== "UNASSIGNED" };
  const intent = replaceConflict(view, from, node.nodeId, (nodeId) => {
    const { held, returning } = view.load(nodeId);
    return held.size + returning.size > 0;
  });
  if (intent === undefined) return yes;
  const { nodeId, replacementId } = intent;
  const text =
    nodeId === copy.nodeId
      ? `copies of ${nodeId} may only go to ${replacementId}`
      : `${replacementId} takes only copies of ${nodeId} until ${nodeId} is empty`;
  return rejectedBy(intent, text);
}

export function decideNodeIntentRemain({
  view,
  node,
}: Pick<NodeQuestion, "view" | "node">): Decision {
  if (view.state.intents.size === 0) return yes;
  const intent = view.intentsOf(node.nodeId).find(isEmptying);
  return intent === undefined ? yes : rejectedBy(intent);
}

/**
 * Returns the `replace` intent that forbids a copy from the node `from` to go to the node `to`, if
 * any.
 */
export function replaceConflict(
  view: ClusterView,
  from: { readonly nodeId: string; readonly isAssigned: boolean },
  to: string,
  hasCopies: (nodeId: string) => boolean,
): NodeIntent | undefined {
  if (from.isAssigned) {
    for (const intent of view.intentsOf(from.nodeId)) {
      if (intent.kind === "replace" && intent.replacementId !== to) return intent;
    }
  }
  const replaced = view.intentsWithReplacement(to);
  if (replaced.some((intent) => intent.nodeId === from.nodeId)) return undefined;
  return replaced.findLast((intent) => hasCopies(intent.nodeId));
}

/** True if the node must take this shard from a node that it replaces. */
function blocksReplacement({ view, node, key }: NodeQuestion): boolean {
  return view
    .intentsWithReplacement(node.nodeId)
    .some(({ nodeId }) => view.load(nodeId).held.has(key));
}

function isReturning({ copy, node }: NodeQuestion): boolean {
  return prefersLastNode(copy) && copy.nodeId === node.nodeId;
}

const intentTexts: Readonly<Record<NodeIntentKind, string>> = {
  drain: "is being drained",
  exclude: "is excluded from new copies",
  restart: "is about to restart",
  replace: "is being replaced by",
};

function rejectedBy(intent: NodeIntent, text?: string): Decision {
  const { kind, nodeId, replacementId, owner, reason } = intent;
  const state = `${nodeId} ${intentTexts[kind]}${kind === "replace" ? ` ${replacementId}` : ""}`;
  const request = `requested by ${owner}${reason === "" ? "" : `: ${reason}`}`;
  const code: DeciderCode = `node_${kind}`;
  return { verdict: "no", code, text: `${text ?? state} (${request})` };
}

/**
 * To create a replica or to move a copy, the sending and the receiving node need the capability
 * `peer_recovery` (copying shards between nodes). Without it, a replica would stay empty but look
 * complete, and a moved primary would lose its documents. A restore needs `snapshots`.
 */
export function decideCapabilities({ copy, index, shard, node, view }: NodeQuestion): Decision {
  if (copy.role === "primary" && copy.state === "UNASSIGNED") {
    if (!awaitsRestore(index, shard) || hasCapability(node, "snapshots")) return yes;
    const text = `${node.nodeId} cannot restore snapshots; upgrade that node`;
    return { verdict: "no", code: "no_snapshots", text };
  }
  const code = "no_peer_recovery";
  if (!hasCapability(node, "peer_recovery")) {
    return { verdict: "no", code, text: `${node.nodeId} cannot copy shards from other nodes` };
  }
  const source = view.state.nodes.get(primaryOf(shard)?.nodeId ?? "");
  if (source === undefined || hasCapability(source, "peer_recovery")) return yes;
  const text = `${source.nodeId} has the primary and cannot send it to other nodes`;
  return { verdict: "no", code, text };
}

/** A copy is never sent to a node with older software, which may be unable to read its files. */
export function decideNodeVersion({ copy, shard, node, view }: NodeQuestion): Decision {
  if (copy.role === "primary" && copy.state === "UNASSIGNED") return yes;
  const source = view.state.nodes.get(primaryOf(shard)?.nodeId ?? "");
  if (source === undefined || !mayBeUnreadable(source, node)) return yes;
  const from = `${source.nodeId} has the primary and version ${source.attributes.version}`;
  const to = `${node.nodeId} has the older version ${node.attributes.version}`;
  return { verdict: "no", code: "node_version", text: `${from}, but ${to}` };
}

export function canSendTo(sender: NodeRecord, receiver: NodeRecord): boolean {
  return hasCapability(sender, "peer_recovery") && !mayBeUnreadable(sender, receiver);
}

/** All releases of `quidditch-node` with this engine exchange copies, so a node can go back. */
const stableEngineKind = sqliteKind;

function mayBeUnreadable(sender: NodeRecord, receiver: NodeRecord): boolean {
  return sender.engineKind !== stableEngineKind && isOlder(receiver.attributes, sender.attributes);
}

/** True if `a` has an older version than `b`, and both are semantic versions. */
export function isOlder(
  a: Pick<NodeAttributes, "version">,
  b: Pick<NodeAttributes, "version">,
): boolean {
  if (a.version === b.version) return false;
  const left = versionOf(a);
  const right = versionOf(b);
  if (left === undefined || right === undefined) return false;
  for (const i of [0, 1, 2] as const) {
    if (left.release[i] !== right.release[i]) return left.release[i] < right.release[i];
  }
  return isEarlierPreRelease(left.preRelease, right.preRelease);
}

interface Version {
  readonly release: readonly [number, number, number];
  /** Empty for a release, which is newer than all its pre-releases. */
  readonly preRelease: readonly string[];
}

/** Cache of parsed versions, keyed by a node's attributes, because every copy needs them. */
const versions = new WeakMap<object, { readonly version: Version | undefined }>();

function versionOf(attributes: Pick<NodeAttributes, "version">): Version | undefined {
  let parsed = versions.get(attributes);
  if (parsed === undefined) {
    parsed = { version: parseVersion(attributes.version) };
    versions.set(attributes, parsed);
  }
  return parsed.version;
}

function parseVersion(text: string): Version | undefined {
  const match = /^v?(\d{1,9})(?:\.(\d{1,9}))?(?:\.(\d{1,9}))?(?:-([0-9A-Za-z.-]+))?(?:\+.*)?$/.exec(
    text.trim(),
  );
  if (match === null) return undefined;
  return {
    release: [Number(match[1]), Number(match[2] ?? 0), Number(match[3] ?? 0)],
    preRelease: match[4]?.split(".") ?? [],
  };
}

function isEarlierPreRelease(a: readonly string[], b: readonly string[]): boolean {
  if (a.length === 0 || b.length === 0) return a.length > 0 && b.length === 0;
  for (let i = 0; i < Math.min(a.length, b.length); i += 1) {
    const left = a[i] ?? "";
    const right = b[i] ?? "";
    if (left === right) continue;
    const isLeftNumber = /^\d+$/.test(left);
    const isRightNumber = /^\d+$/.test(right);
    if (isLeftNumber && isRightNumber) return Number(left) < Number(right);
    // Numbers sort before words.
    return isLeftNumber === isRightNumber ? left < right : isLeftNumber;
  }
  return a.length < b.length;
}

/**
 * A node that rejected a shard does not get it again until the rejection expires or the node
 * restarts.
 */
export function decideRefused({ node, index, shard, leaderStats }: NodeQuestion): Decision {
  const { nodeId } = node;
  if (!leaderStats.isRefused(nodeId, shardRefOf(index, shard))) return yes;
  const rejection = `${nodeId} rejected ${index.name}[${String(shard.number)}]`;
  const text = `${rejection}; allocation is retried later, or after ${nodeId} restarts`;
  return { verdict: "no", code: "refused", text };
}

/**
 * A node gets no copies of an index while it has files of another index with the same name: a
 * deleted index (unless {@link separatesIndices}), or dangling shards, which the cluster state does
 * not assign to the node. Nodes without the capability `peer_recovery` keep the files of deleted
 * shards, and would open them as shards of this index.
 */
export function decideStaleFiles(question: NodeQuestion): Decision {
  const { node, index, shard, view, key } = question;
  const { nodeId, dangling } = node;
  // A node with records of indices can keep both, so another index only prevents a new one.
  const keepsBoth = !startsEmpty(index, shard) && hasCapability(node, "index_records");
  const isInTheWay = ({ indexName, indexUuid }: DanglingShard): boolean =>
    indexName === index.name && (!keepsBoth || indexUuid === index.uuid);
  if (dangling.some(isInTheWay)) {
    return staleFiles(`${nodeId} has dangling shards of an index named ${index.name}`);
  }
  const neverDeletesFiles = !hasCapability(node, "peer_recovery");
  const { danglingShardsPerNodeMax: listedMax } = limits;
  if (neverDeletesFiles && dangling.length >= listedMax) {
    const shards = `${String(listedMax)} or more dangling shards, too many to list`;
    return staleFiles(`${nodeId} has ${shards}; delete those that are not needed`);
  }
  const { deleted, superseded } = view.load(nodeId);
  if (deleted.has(index.name) && !separatesIndices(node)) {
    const text = `${nodeId} has files of a deleted index named ${index.name}`;
    const remedy = `; stop ${nodeId}, delete these files, and start it again`;
    return neverDeletesFiles
      ? staleFiles(`${text}${remedy}`)
      : { ...staleFiles(text), isBrief: true };
  }
  // Files of a shard that never started are empty, so they can be used.
  if (neverDeletesFiles && shard.everStarted && superseded.has(key)) {
    return staleFiles(`${nodeId} has files of an earlier copy of this shard`);
  }
  return yes;
}

/** True if files of a deleted index do not block a new index of the same name on the node. */
export function separatesIndices(node: NodeRecord): boolean {
  return hasCapability(node, "peer_recovery") && hasCapability(node, "index_uuids");
}

function staleFiles(text: string): Decision {
  return { verdict: "no", code: "stale_files", text };
}
