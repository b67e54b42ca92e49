/**
 * Placement rules that do not depend on the target node: whether an unassigned copy may be placed
 * now, and whether a started copy may be moved to balance the cluster.
 */
import { doubledMs } from "../../../common/base/backoff.js";
import { counted } from "../../../common/base/counted.js";
import { isRemoved, isRunning } from "../../state/nodes/absence.js";
import {
  allocationSettings,
  indexAllocationSettings,
  type AllocationSettings,
} from "../../state/settings/allocation-settings.js";
import { canWaitLonger, massLossDelayMs, prefersLastNode } from "../../state/nodes/mass-loss.js";
import {
  isActive,
  isRelocationTarget,
  type CopyRole,
  type UnassignedCopy,
} from "../../../common/model/model.js";
import { clusterSettings, indexSettings } from "../../../common/model/settings-table.js";
import { activePrimary } from "../../state/indices/shard-copies.js";
import { limits } from "../limits.js";
import type { ClusterView } from "../view/cluster-view.js";
import type { Loads } from "../view/loads.js";
import { yes, type CopyQuestion, type Decision } from "./decision.js";
import { lostReplicas } from "../../state/indices/lost-replicas.js";

const allowRebalance = clusterSettings.allowRebalance.key;
const maxRetries = indexSettings.maxRetries.key;
const delayedTimeout = indexSettings.delayedTimeout.key;

/**
 * A replica waits for an active primary, from which it is copied. A primary that was started before
 * is never created empty: it waits for a node that has an in-sync copy.
 */
export function decideRecoverable(question: CopyQuestion): Decision {
  const { copy, shard, view, leaderStats } = question;
  if (copy.role === "primary") {
    if (!shard.everStarted || copy.state !== "UNASSIGNED") return yes;
    const nodeIds = [copy, ...lostReplicas(shard)].map(({ nodeId }) => nodeId);
    const text =
      copy.nodeId === ""
        ? "no copy is known to have all documents"
        : `waiting for a node with an in-sync copy, last seen on ${nodeIds.join(" and ")}`;
    return { verdict: "no", code: "no_valid_copy", text };
  }
  const primary = activePrimary(shard);
  if (primary === undefined)
    return { verdict: "no", code: "primary_inactive", text: "waiting for the primary to start" };
  // A new copy could replace a lost replica: in the in-sync set, or on the disk of its node.
  const isKept =
    lostReplicas(shard).length > 0 &&
    leaderStats.isSilentSince?.(primary.nodeId, view.lastLossMs(question)) === true;
  if (!isKept) return yes;
  const text = `waiting until ${primary.nodeId}, which has the primary, responds or is lost`;
  return { verdict: "no", code: "primary_inactive", text };
}

export function decideEnable({ view, index, copy, shard }: CopyQuestion): Decision {
  const ofIndex = indexAllocationSettings(index.settings).allocationEnable;
  const enable = ofIndex ?? allocationSettings(view.state.settings).allocationEnable;
  const isNew = copy.state === "UNASSIGNED" && !shard.everStarted;
  if (isAllocationEnabled(enable, copy.role, isNew)) return yes;
  const setting = (ofIndex === undefined ? clusterSettings : indexSettings).allocationEnable.key;
  const text = `${disabledTexts[enable]} [${setting}=${enable}]`;
  return { verdict: "no", code: "allocation_disabled", text, setting };
}

/**
 * True if `enable` allows a copy of this role, where `isNew` means that the shard has never
 * started.
 */
export function isAllocationEnabled(
  enable: AllocationSettings["allocationEnable"],
  role: CopyRole,
  isNew: boolean,
): boolean {
  switch (enable) {
    case "all":
      return true;
    case "primaries":
      return role === "primary";
    case "new_primaries":
      return role === "primary" && isNew;
    case "none":
      return false;
  }
}

const disabledTexts: Readonly<Record<AllocationSettings["allocationEnable"], string>> = {
  all: "",
  primaries: "replicas are not placed",
  new_primaries: "only primaries of new shards are placed",
  none: "no copies are placed",
};

/**
 * A copy that failed is retried after a growing delay. After `index.allocation.max_retries`
 * failures, it waits for an operator or for a change of nodes or settings.
 */
export function decideRetry({ copy, view, key, index, leaderStats }: CopyQuestion): Decision {
  if (copy.state !== "UNASSIGNED" || copy.failedAttempts === 0) return yes;
  const sinceMs = view.unassignedSinceMs(key, copy.slot);
  const limit = indexAllocationSettings(index.settings).maxRetries;
  if (copy.failedAttempts >= limit && view.topologyAtMs <= sinceMs) {
    const waits = "waiting for a manual retry or a change of nodes or settings";
    const text = `${failureText(copy)}; ${waits} [${maxRetries}=${String(limit)}]`;
    return { verdict: "no", code: "retry_limit", text, setting: maxRetries };
  }
  const atMs = sinceMs + retryDelayMs(copy.failedAttempts, copy.allocationId);
  if (leaderStats.nowMs >= atMs) return yes;
  const text = `${failureText(copy)}; it will be retried`;
  return { verdict: "throttle", code: "retry_backoff", text, atMs };
}

function failureText({ failedAttempts, detail }: UnassignedCopy): string {
  return `failed ${counted(failedAttempts, "time")}, last error: ${detail}`;
}

/**
 * Returns an exponential backoff. A hash of the allocation ID shortens it by up to half, so that
 * copies that failed together are retried at different times.
 */
export function retryDelayMs(failedAttempts: number, allocationId: string): number {
  const delayMs = doubledMs(limits.retryBaseMs, failedAttempts - 1, limits.retryMaxMs);
  let hash = 0;
  for (let i = 0; i < allocationId.length; i += 1) {
    hash = (Math.imul(hash, 31) + allocationId.charCodeAt(i)) >>> 0;
  }
  return Math.floor(delayMs / 2 + (hash % 1024) * (delayMs / 2048));
}

/**
 * A replica whose node left waits for that node to return, because a restart is faster than
 * building a new copy. The normal delay (`delayed_timeout`) starts again after a change of leader,
 * but the longer delay after the loss of many nodes at once (state/nodes/mass-loss.ts) does not. If
 * an operator announced a restart of the node, the replica waits until the announcement expires or
 * is cancelled. Each of these waits ends early when the node has returned and reported its shards.
 */
export function decideDelayed(question: CopyQuestion): Decision {
  const { copy, view } = question;
  if (copy.state !== "UNASSIGNED") return yes;
  const { nodeId } = copy;
  if (copy.role === "primary" || nodeId === "" || isRemoved(view.state, nodeId)) return yes;
  // Before the feature `absences`, the loss of the node does not change this reason.
  const isFailed = copy.reason === "primary_failed";
  if (isFailed && isRunning(view.state, nodeId)) return awaitProbe(question);
  return isFailed || prefersLastNode(copy) ? awaitNode(question) : yes;
}

function awaitNode(question: CopyQuestion): Decision {
  const { copy, view, index, shard, key, leaderStats } = question;
  const { nodeId } = copy;
  const isBack = view.state.nodes.get(nodeId)?.status === "healthy" && leaderStats.isReady(nodeId);
  if (isBack) return yes;
  const restart = view.intentsOf(nodeId).find((intent) => intent.kind === "restart");
  if (restart !== undefined) {
    const text = `waiting for ${nodeId} to restart, as announced by ${restart.owner}`;
    return { verdict: "throttle", code: "delayed", text };
  }
  const { delayedTimeoutMs } = index.settings;
  const atMs = view.unassignedSinceMs(key, copy.slot) + delayedTimeoutMs;
  const massLossEndMs = view.lostNodes.massLossEnd(nodeId)?.atMs ?? atMs;
  if (massLossEndMs <= atMs || !canWaitLonger(index, shard)) {
    return waitFor(question, { atMs, why: "", setting: delayedTimeout, ms: delayedTimeoutMs });
  }
  return waitFor(question, {
    atMs: massLossEndMs,
    why: ", because many nodes were lost at once",
    setting: clusterSettings.massLossDelay.key,
    ms: massLossDelayMs(view.state.settings),
  });
}

/**
 * A primary gives up on a replica before the leader gives up on its node. So the copy waits until
 * the node responds or is lost. A node that sends heartbeats but responds to no call is never lost,
 * so the wait has a limit.
 */
function awaitProbe({ copy, view, index, key, leaderStats }: CopyQuestion): Decision {
  const { nodeId, slot } = copy;
  const sinceMs = view.unassignedSinceMs(key, slot);
  if (leaderStats.isSilentSince?.(nodeId, sinceMs) !== true) return yes;
  const waitMsMax = Math.max(index.settings.delayedTimeoutMs, limits.probeWaitMs);
  if (leaderStats.nowMs - sinceMs >= waitMsMax) return yes;
  const text = `waiting until ${nodeId} responds or is lost, because the primary could not write to it`;
  return {
    verdict: "throttle",
    code: "delayed",
    text,
    atMs: leaderStats.nowMs + limits.probeCheckMs,
  };
}

interface Wait {
  readonly atMs: number;
  readonly why: string;
  readonly setting: string;
  readonly ms: number;
}

function waitFor({ copy, leaderStats }: CopyQuestion, { atMs, why, setting, ms }: Wait): Decision {
  const leftMs = atMs - leaderStats.nowMs;
  if (leftMs <= 0) return yes;
  const wait = `waiting ${String(Math.ceil(leftMs / 1_000))} s for ${copy.nodeId} to return`;
  const text = `${wait}${why} [${setting}=${String(ms)}ms]`;
  return { verdict: "throttle", code: "delayed", text, atMs, setting };
}

/**
 * Applies the setting `rebalance.enable`, which does not stop copies that must leave their node.
 */
export function decideRebalanceEnable({ view, index, copy }: CopyQuestion): Decision {
  const ofIndex = indexAllocationSettings(index.settings).rebalanceEnable;
  const enable = ofIndex ?? allocationSettings(view.state.settings).rebalanceEnable;
  if (isRebalanceEnabled(enable, copy.role)) return yes;
  const setting = (ofIndex === undefined ? clusterSettings : indexSettings).rebalanceEnable.key;
  const copies = copy.role === "primary" ? "primaries" : "replicas";
  const text = `${copies} are not rebalanced [${setting}=${enable}]`;
  return { verdict: "no", code: "rebalance_disabled", text, setting };
}

export function isRebalanceEnabled(
  enable: AllocationSettings["rebalanceEnable"],
  role: CopyRole,
): boolean {
  if (enable === "all") return true;
  return enable === (role === "primary" ? "primaries" : "replicas");
}

/**
 * A shard is rebalanced only while all its copies are active. Until then, its primary is needed to
 * send data to the missing copies.
 */
export function decideRebalanceActive({ index, shard }: CopyQuestion): Decision {
  for (const copy of shard.copies) {
    if (isActive(copy) || isRelocationTarget(copy)) continue;
    const name = `${index.name}[${String(shard.number)}]`;
    const state = copy.state === "UNASSIGNED" ? "unassigned" : "not started yet";
    const text = `the ${copy.role} in slot ${String(copy.slot)} of ${name} is ${state}`;
    return { verdict: "no", code: "shard_not_active", text };
  }
  return yes;
}

export function decideAllowRebalance({ view, loads }: CopyQuestion): Decision {
  const allow = allocationSettings(view.state.settings).allowRebalance;
  const isAllowed = isRebalanceAllowed(allow, {
    areCopiesActive: () => view.unassigned.size === 0 && view.initializing === 0,
    arePrimariesActive: () => arePrimariesActive(view, loads),
  });
  if (isAllowed) return yes;
  const inactive = allow === "indices_all_active" ? "copies" : "primaries";
  const text = `no rebalancing while some ${inactive} are inactive [${allowRebalance}=${allow}]`;
  return { verdict: "no", code: "rebalance_not_allowed", text, setting: allowRebalance };
}

export function isRebalanceAllowed(
  allow: AllocationSettings["allowRebalance"],
  cluster: { readonly areCopiesActive: () => boolean; readonly arePrimariesActive: () => boolean },
): boolean {
  if (allow === "always") return true;
  return allow === "indices_all_active" ? cluster.areCopiesActive() : cluster.arePrimariesActive();
}

/** Cached for one allocator run, because the check visits all unassigned shards. */
const primariesActive = new WeakMap<Loads, boolean>();

function arePrimariesActive(view: ClusterView, loads: Loads): boolean {
  let areActive = primariesActive.get(loads);
  if (areActive === undefined) {
    areActive = !hasUnassignedPrimary(view) && !hasNewPrimary(view);
    primariesActive.set(loads, areActive);
  }
  return areActive;
}

function hasUnassignedPrimary(view: ClusterView): boolean {
  for (const key of view.unassigned) {
    for (const copy of view.place(key)?.shard.copies ?? []) {
      if (copy.role === "primary" && copy.state === "UNASSIGNED") return true;
    }
  }
  return false;
}

function hasNewPrimary(view: ClusterView): boolean {
  return view.dataNodes.some((node) => view.load(node.nodeId).initialPrimaries > 0);
}
